/* SPDX-License-Identifier: Apache-2.0 */
/* TRUNCATE of tables with keys and sequences. */
#include "sql/test/tables_fixture.h"

TEST(truncate, a_parent_goes_only_with_its_children)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE p (id int PRIMARY KEY, up int REFERENCES p);"
               "CREATE TABLE t (ts timestamptz, p int REFERENCES p, PRIMARY KEY (ts, p));"
               "INSERT INTO p VALUES (1, 1); INSERT INTO t VALUES (now(), 1)");
    uint32_t version = stored_table(&f, "t")->version;
    EXPECT_RUN(c, "TRUNCATE p", "ERROR 0A000");
    EXPECT_RUN(c, "BEGIN; TRUNCATE p, t, p; ROLLBACK; SELECT count(*) FROM p, t",
               "BEGIN\nTRUNCATE TABLE\nROLLBACK\n1");
    EXPECT_RUN(c, "TRUNCATE p CASCADE", "NOTICE 00000\nTRUNCATE TABLE");
    EXPECT_UINT(stored_table(&f, "t")->version, version + 1);
    EXPECT_RUN(c, "SELECT count(*) FROM t; INSERT INTO p VALUES (1)", "0\nINSERT 0 1");
    session_fixture_close(&f);
}

TEST(truncate, restarts_the_sequences_of_its_tables_only_on_request)
{
    static const char *const cases[][2] = {
        {"TRUNCATE t; INSERT INTO t DEFAULT VALUES RETURNING *", "TRUNCATE TABLE\n2|8"},
        {"BEGIN; TRUNCATE t RESTART IDENTITY; ROLLBACK; INSERT INTO t DEFAULT VALUES RETURNING *",
         "BEGIN\nTRUNCATE TABLE\nROLLBACK\n3|9"},
        {"TRUNCATE t, m RESTART IDENTITY; INSERT INTO t DEFAULT VALUES; TABLE t",
         "TRUNCATE TABLE\nINSERT 0 1\n1|7"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (a serial, b int GENERATED ALWAYS AS IDENTITY (START 7));"
               "INSERT INTO t DEFAULT VALUES");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
