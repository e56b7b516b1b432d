/* SPDX-License-Identifier: Apache-2.0 */
/* UPDATE and DELETE with joins, and UPDATE of keys. */
#include "sql/test/kinds_fixture.h"

TEST(edit_query, equal_rows_of_a_hypertable_each_change_once)
{
    static const char *const cases[][2] = {
        {"INSERT INTO t VALUES (" DAY(1) ", 'a', 1), (" DAY(1) ", 'a', 4)", "INSERT 0 2"},
        {"UPDATE t SET v = 7 FROM generate_series(1, 3) WHERE v = 1 RETURNING v" T_ROWS,
         "7\n7\n1a4 1a7 1a7 1b2 2a3"},
        {"DELETE FROM t USING generate_series(1, 3) WHERE v = 7" T_ROWS, "DELETE 2\n1a4 1b2 2a3"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    kinds_create(c, HYPERTABLE);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(edit_query, a_moved_row_replaces_another_under_every_rule)
{
    static const char *const rules[] = {"SET CLUSTER SETTING ts.dedup.rule = 'override'",
                                        "SET CLUSTER SETTING ts.dedup.rule = 'merge'",
                                        "SET CLUSTER SETTING ts.dedup.rule = 'discard'"};
    for (size_t i = 0; i < SQL_COUNT(rules); i++) {
        struct session_fixture f;
        struct session_client *c = session_fixture_open(&f);
        test_context("%s", rules[i]);
        PREPARE(c, rules[i]);
        PREPARE(c, "CHECKPOINT");
        kinds_create(c, REPLACING);
        PREPARE(c,
                "CREATE MATERIALIZED VIEW w AS SELECT time_bucket('1 day', ts), count(*), sum(v) "
                "FROM t GROUP BY 1");
        EXPECT_RUN(c, "UPDATE t SET ts = " DAY(2) ", v = NULL WHERE v = 1" T_ROWS,
                   "UPDATE 1\n1b2 2a");
        EXPECT_RUN(c, "UPDATE t SET ts = " DAY(2) ", k = 'a'" T_ROWS, "UPDATE 2\n2a2");
        EXPECT_RUN(c, "UPDATE t SET ts = NULL", "ERROR 23502");
        PREPARE(c, "CHECKPOINT");
        EXPECT_RUN(c, "SELECT count, sum FROM w" T_ROWS, "1|2\n2a2");
        session_fixture_close(&f);
    }
}

TEST(edit_query, xmax_is_right_in_a_replacing_table)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (ts timestamptz NOT NULL, v int) TAGS (k int NOT NULL) PRIMARY "
               "TAGS (k)");
    PREPARE(c, "INSERT INTO t VALUES (to_timestamp(2), 0, 1)");
    EXPECT_RUN(
        c,
        "WITH x AS (INSERT INTO t SELECT to_timestamp(n), n, 1 FROM generate_series(1, 3) n ON "
        "CONFLICT (ts, k) DO UPDATE SET v = 2 RETURNING v, xmax) TABLE x ORDER BY v",
        "1|0\n2|1\n3|0");
    session_fixture_close(&f);
}
