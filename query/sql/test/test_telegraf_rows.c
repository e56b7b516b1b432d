/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

#define AT "2030-01-01,"

static const char *copy(struct session_client *c, const char *columns, const char *rows)
{
    char text[100];
    (void)snprintf(text, sizeof text, "COPY cpu (time, %s) FROM STDIN CSV", columns);
    c->copy_input = bytes_str(rows);
    return session_run(c, text);
}

static struct session_client *begin(struct session_fixture *f)
{
    struct session_client *c = session_fixture_open(f);
    PREPARE(c, "CREATE TABLE cpu (time timestamptz, d text, n int, tag_id int8, v int) "
               "TAGS (h text NULL, site text) PRIMARY TAGS (h) WITH (joins_rows)");
    PREPARE(c, "SET application_name = telegraf");
    return c;
}

TEST(telegraf_rows, series_that_would_replace_each_other_are_refused)
{
    struct session_fixture f;
    struct session_client *c = begin(&f);
    EXPECT_CONTAINS(copy(c, "h, d, v", AT "h,a,1\n" AT "i,a,1\n" AT "h,b,1\n"), "23505");
    EXPECT_CONTAINS(copy(c, "d, v", AT "a,1\n" AT ",2\n"), "23505");
    EXPECT_CONTAINS(copy(c, "n, h, v", AT "1,h,1\n" AT "2,h,1\n"), "23505");
    EXPECT_CONTAINS(copy(c, "site, v", AT "a,1\n" AT "b,1\n"), "23505");
    EXPECT_CONTAINS(copy(c, "tag_id, v", AT "1,1\n" AT "2,1\n"), "23505");
    EXPECT_CONTAINS(copy(c, "d, v", AT "a,1\n"), "COPY 1");
    PREPARE(c, "BEGIN; ALTER TABLE cpu ADD w text");
    EXPECT_CONTAINS(copy(c, "d, v, w", AT "b,1,w\n"), "23505");
    session_fixture_close(&f);
}

TEST(telegraf_rows, repeats_fields_and_other_clients_pass)
{
    struct session_fixture f;
    struct session_client *c = begin(&f);
    for (int i = 0; i < 2; i++) {
        EXPECT_CONTAINS(copy(c, "d, v", AT ",1\n" AT "a,\n"), "COPY 2");
    }
    EXPECT_CONTAINS(copy(c, "d, v", AT "a,2\n"), "COPY 1");
    EXPECT_CONTAINS(copy(c, "v, d", AT "3,b\n"), "COPY 1");
    PREPARE(c, "SET application_name = other");
    EXPECT_CONTAINS(copy(c, "d, v", AT "c,4\n"), "COPY 1");
    PREPARE(c, "SET application_name = telegraf; COMMENT ON COLUMN cpu.d IS 'field'");
    EXPECT_CONTAINS(copy(c, "d, v", AT "d,5\n"), "COPY 1");
    session_fixture_close(&f);
}
