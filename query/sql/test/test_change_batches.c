/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/dml/change_batches.h"

#include "sql/test/tables_fixture.h"

#define TIME "timestamptz '2020-01-01' + i * interval '1 s'"
#define TOTALS "; SELECT count(*), sum(v) FROM t"

static const char *const tables[] = {
    "CREATE TABLE t (ts timestamptz, k int, v int, s text, PRIMARY KEY (ts, k))",
    "CREATE TABLE t (ts timestamptz, k int, v int, s text, UNIQUE (ts, k)) WITH (tsdb.hypertable)",
    "CREATE TABLE t (ts timestamptz, k int, v int, s text, UNIQUE (ts, k))",
};
enum { REPLACING, HYPERTABLE, ORDINARY };

/* Ten rows with v from 1 to 10, and batches of three rows. */
static struct session_client *open_with(struct session_fixture *f, const char *table)
{
    struct session_client *c = session_fixture_open(f);
    PREPARE(c, table);
    PREPARE(c, "INSERT INTO t SELECT " TIME ", 1, i FROM generate_series(1, 10) i");
    PREPARE(c, "SET atomic_changes = off; SET change_batch_rows = 3");
    return c;
}

TEST(change_batches, a_statement_reads_one_snapshot_and_changes_each_row_once)
{
    static const char *const cases[][2] = {
        {"UPDATE t SET v = v + (SELECT max(v) FROM t)" TOTALS, "UPDATE 10\n10|155"},
        {"INSERT INTO t SELECT ts, k + 1, v FROM t" TOTALS, "INSERT 0 10\n20|310"},
        {"DELETE FROM t WHERE v > 13 AND k = 2" TOTALS, "DELETE 7\n13|191"},
        {"INSERT INTO t SELECT ts, 2, 1 FROM t ON CONFLICT DO NOTHING" TOTALS,
         "INSERT 0 7\n20|198"},
        {"INSERT INTO t SELECT ts, k + 1, 1 FROM t ON CONFLICT (ts, k) DO UPDATE SET v = t.v + "
         "1" TOTALS,
         "INSERT 0 20\n30|218"},
        {"UPDATE t SET v = 0 WHERE k = 1 AND v < 15 RETURNING v", "0\n0\n0\n0"},
        {"SET change_batch_rows = 0", "ERROR 22023"},
    };
    for (size_t i = 0; i < SQL_COUNT(tables); i++) {
        struct session_fixture f;
        struct session_client *c = open_with(&f, tables[i]);
        EXPECT_CASES(c, cases);
        session_fixture_close(&f);
    }
}

TEST(change_batches, an_error_says_how_many_rows_are_committed)
{
    for (size_t i = 0; i < SQL_COUNT(tables); i++) {
        struct session_fixture f;
        struct session_client *c = open_with(&f, tables[i]);
        PREPARE(c, "ALTER TABLE t ADD CHECK (v <> -8)");
        EXPECT_RUN(c, "BEGIN; UPDATE t SET v = -v", "BEGIN\nERROR 23514");
        EXPECT_RUN(c, "ROLLBACK" TOTALS, "ROLLBACK\n10|55");
        EXPECT_RUN(c, "UPDATE t SET v = -v", "ERROR 23514");
        EXPECT_CONTAINS(c->message, "\"t_v_check\"; 6 rows are committed");
        EXPECT_RUN(c, "SELECT count(*) FROM t WHERE v < 0", "6");
        EXPECT_RUN(c, "INSERT INTO t SELECT " TIME ", 2, -i FROM generate_series(5, 8) i",
                   "ERROR 23514");
        EXPECT_CONTAINS(c->message, "; 3 rows are committed");
        EXPECT_RUN(c,
                   "INSERT INTO t SELECT " TIME ", 1, 0 FROM unnest(ARRAY[1, 2, 3, 1]) i "
                   "ON CONFLICT (ts, k) DO UPDATE SET v = t.v + 100",
                   "ERROR 21000");
        EXPECT_RUN(c, "SELECT count(*), max(v) FROM t WHERE v > 50", "3|99");
        session_fixture_close(&f);
    }
}

TEST(change_batches, moved_rows_of_a_hypertable_do_not_hide_those_of_later_batches)
{
    static const char *const cases[][2] = {
        {"UPDATE t SET ts = ts + interval '2 s', v = v + 2" TOTALS, "UPDATE 10\n10|75"},
        {"UPDATE t SET ts = '2020-01-01', v = v % 2" TOTALS, "UPDATE 10\n10|5"},
        {"UPDATE t SET v = v + 1" TOTALS, "UPDATE 10\n10|15"},
        {"DELETE FROM t WHERE v = 1" TOTALS, "DELETE 5\n5|10"},
    };
    struct session_fixture f;
    struct session_client *c =
        open_with(&f, "CREATE TABLE t (ts timestamptz, k int, v int) WITH (tsdb.hypertable)");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

struct rival {
    struct session_client client;
    const char *text;
};

static void run_rival(void *rival)
{
    struct rival *r = rival;
    PREPARE(&r->client, r->text);
}

/* The rival's statement commits just before the first batch. */
static void expect_with_rival(size_t table, const char *text, const char *outcome,
                              const char *totals)
{
    struct session_fixture f;
    struct rival rival = {.text = text};
    struct session_client *c = open_with(&f, tables[table]);
    session_connect(&rival.client, &f.node);
    f.node.before_proposal = run_rival;
    f.node.context = &rival;
    EXPECT_RUN(c, "UPDATE t SET v = v + 100", outcome);
    EXPECT_RUN(c, "SELECT count(*), sum(v) FROM t", totals);
    session_disconnect(&rival.client);
    session_fixture_close(&f);
}

TEST(change_batches, a_concurrent_change_of_a_selected_row_is_not_lost)
{
    for (size_t i = 0; i < SQL_COUNT(tables); i++) {
        expect_with_rival(i, "UPDATE t SET v = 0 WHERE v = 8", "ERROR 40003", "10|647");
        expect_with_rival(i, "INSERT INTO t VALUES ('2021-01-01', 1, 0)", "UPDATE 10", "11|1055");
    }
    expect_with_rival(REPLACING, "DELETE FROM t WHERE v = 8", "ERROR 40003", "9|647");
    expect_with_rival(HYPERTABLE, "DELETE FROM t WHERE v = 8", "ERROR 40003", "9|647");
    expect_with_rival(ORDINARY, "DELETE FROM t WHERE v = 8", "UPDATE 9", "9|947");
}

TEST(change_batches, each_batch_checks_its_foreign_keys)
{
    struct session_fixture f;
    struct session_client *c = open_with(&f, tables[ORDINARY]);
    PREPARE(c, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1), (2);"
               "ALTER TABLE t ADD FOREIGN KEY (k) REFERENCES p ON DELETE CASCADE");
    EXPECT_RUN(c, "INSERT INTO t SELECT " TIME ", 2 + i / 8 FROM generate_series(1, 9) i",
               "ERROR 23503");
    EXPECT_CONTAINS(c->message, "; 6 rows are committed");
    EXPECT_RUN(c, "SET change_batch_rows = 1; DELETE FROM p" TOTALS, "SET\nDELETE 2\n0|NULL");
    session_fixture_close(&f);
}

TEST(change_batches, a_change_that_is_too_large_fails_early_and_names_the_cure)
{
    static const char insert[] =
        "INSERT INTO t SELECT " TIME ", 2, nextval('q'), repeat('x', 65000) "
        "FROM generate_series(1, 1400) i";
    struct session_fixture f;
    struct session_client *c = open_with(&f, tables[HYPERTABLE]);
    PREPARE(c, "RESET ALL; CREATE SEQUENCE q");
    EXPECT_RUN(c, insert, "ERROR 54000");
    EXPECT_CONTAINS(c->message, "80 MiB");
    EXPECT_CONTAINS(c->hint, "SET atomic_changes = off");
    PREPARE(c, "SET atomic_changes = off");
    EXPECT_RUN(c, insert, "INSERT 0 1400");
    f.node.pool.limit = (size_t)128 * LIMIT_MIB;
    EXPECT_RUN(c, "UPDATE t SET v = 0", "UPDATE 1410");
    EXPECT_RUN(c, "BEGIN; UPDATE t SET v = 1", "BEGIN\nERROR 53200");
    EXPECT_CONTAINS(c->hint, "because it is inside a transaction block");
    PREPARE(c, "ROLLBACK; RESET ALL");
    EXPECT_RUN(c, "UPDATE t SET v = 1", "ERROR 53200");
    EXPECT_CONTAINS(c->hint, "SET atomic_changes = off");
    session_fixture_close(&f);
}
