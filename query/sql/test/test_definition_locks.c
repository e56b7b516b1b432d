/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/sql/statement_pairs.py compares many more pairs with PostgreSQL. */
#include "sql/test/kinds_fixture.h"
#include "sql/test/rivals_fixture.h"

#define NEW_ROW "INSERT INTO t VALUES ('2020-01-03Z', 'c', 4)"

TEST(definition_locks, ddl_waits_for_an_open_insert)
{
    for (int kind = 0; kind < TESTED_KIND_COUNT; kind++) {
        struct rivals r;
        rivals_open(&r, "");
        kinds_create(&r.a, kind);
        EXPECT_DONE(&r.b, "BEGIN; " NEW_ROW);
        while_a_waits(&r, "COMMIT");
        EXPECT_RUN(&r.a, "ALTER TABLE t RENAME v TO w; SELECT max(w) FROM t", "ALTER TABLE\n4");
        rivals_close(&r);
    }
}

/* A program may send these on a second connection, and commit only afterwards. */
TEST(definition_locks, harmless_ddl_on_a_plain_table_does_not_wait)
{
    static const char *const statements[] = {
        "CREATE INDEX i ON t (v); DROP INDEX i",
        "COMMENT ON TABLE t IS 'c'",
        "SELECT add_retention_policy('t', interval '200 years')",
        "ALTER TABLE t KEEP ROWS FOR 200y, 1d FOREVER",
    };
    for (size_t i = 0; i < SQL_COUNT(statements); i++) {
        struct rivals r;
        rivals_open(&r, "");
        EXPECT_DONE(&r.a, "CREATE TABLE t (ts timestamptz, k text, v int, PRIMARY KEY (ts, k))");
        EXPECT_DONE(&r.b, "BEGIN; " NEW_ROW);
        EXPECT_DONE(&r.a, statements[i]);
        EXPECT_RUN(&r.b, "COMMIT; SELECT v FROM t", "COMMIT\n4");
        rivals_close(&r);
    }
}

TEST(definition_locks, a_view_of_a_hypertable_with_rows_does_not_wait)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "CREATE TABLE t (ts timestamptz, k text, v int) WITH (tsdb.hypertable)");
    EXPECT_DONE(&r.b, NEW_ROW);
    EXPECT_DONE(&r.b, "BEGIN; " NEW_ROW);
    EXPECT_DONE(&r.a, "CREATE MATERIALIZED VIEW sums AS SELECT time_bucket('1h', ts), k, sum(v) "
                      "FROM t GROUP BY 1, 2 WITH NO DATA");
    EXPECT_RUN(&r.b, "COMMIT; SELECT sum FROM sums", "COMMIT\n8");
    rivals_close(&r);
}

TEST(definition_locks, an_insert_that_has_waited_uses_the_new_definition)
{
    for (int kind = 0; kind < TESTED_KIND_COUNT; kind++) {
        struct rivals r;
        rivals_open(&r, "");
        kinds_create(&r.a, kind);
        EXPECT_DONE(&r.b, "BEGIN; ALTER TABLE t ALTER v SET DEFAULT 9");
        while_a_waits(&r, "COMMIT");
        EXPECT_RUN(&r.a, "INSERT INTO t SELECT ts, 'c' FROM t LIMIT 1 RETURNING v", "9");
        rivals_close(&r);
    }
}

TEST(definition_locks, a_lone_insert_takes_no_lock_and_runs_again)
{
    struct rivals r;
    rivals_open(&r, "");
    kinds_create(&r.a, HYPERTABLE);
    before_a_proposes(&r, "ALTER TABLE t ADD w int");
    EXPECT_RUN(&r.a, NEW_ROW, "INSERT 0 1");
    EXPECT_RUN(&r.a, "SELECT count(*), count(w) FROM t", "4|0");
    rivals_close(&r);
}

TEST(definition_locks, a_replacing_insert_conflicts_only_after_a_read_of_such_a_table)
{
    static const char *const cases[][2] = {
        {"BEGIN; TABLE u; INSERT INTO u VALUES (1); " NEW_ROW, "COMMIT"},
        {"BEGIN; TABLE t; " NEW_ROW, "ERROR 40001"}};
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct rivals r;
        rivals_open(&r, "");
        kinds_create(&r.a, REPLACING);
        EXPECT_DONE(&r.a, cases[i][0]);
        EXPECT_DONE(&r.b, NEW_ROW);
        rivals_checkpoint(&r);
        EXPECT_RUN(&r.a, "COMMIT", cases[i][1]);
        rivals_close(&r);
    }
}
