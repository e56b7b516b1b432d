/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

static const char *copy(struct session_client *c, const char *rows)
{
    c->copy_input = bytes_str(rows);
    return session_run(c, "COPY cpu (time, host, v) FROM STDIN CSV");
}

TEST(key_guard, a_row_is_compared_with_its_request_and_with_committed_rows)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE cpu (time timestamptz, host text, v int) "
               "TAGS (dc text NULL) PRIMARY TAGS (dc)");
    PREPARE(c, "SET application_name = telegraf");
    EXPECT_CONTAINS(copy(c, "2030-01-01,a,1\n2030-01-01,b,2\n"), "23505");
    EXPECT_CONTAINS(copy(c, "2030-01-01,a,1\n2030-01-02,b,2\n"), "COPY 2");
    EXPECT_CONTAINS(copy(c, "2030-01-02,a,3\n"), "23505");
    EXPECT_CONTAINS(copy(c, "2030-01-02,b,3\n"), "COPY 1");
    session_fixture_close(&f);
}
