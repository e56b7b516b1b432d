/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/with_statement.h"

#include "sql/test/access_fixture.h"
#include "sql/test/kinds_fixture.h"
#include "sql/test/rivals_fixture.h"

TEST(with_statement, a_change_reads_the_queries_before_it)
{
    static const char *const cases[][2] = {
        {"WITH _data (k, v) AS (VALUES ('a'::text, 10), ('c', 20)) UPDATE t AS x SET v = x.v + "
         "_data.v FROM _data WHERE x.k = _data.k" T_ROWS,
         "UPDATE 2\n1a11 1b2 2a13"},
        {"WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 3), s AS "
         "(SELECT max(n) FROM r) INSERT INTO t SELECT " DAY(3) ", 'c', max FROM s RETURNING v",
         "3"},
        {"WITH t AS (SELECT 'b' AS k) DELETE FROM t WHERE k IN (SELECT k FROM t)" T_ROWS,
         "DELETE 1\n1a11 2a13 3c3"},
        {"WITH unread AS (SELECT 1 / (v - v) FROM t) DELETE FROM t WHERE v = 3", "DELETE 1"},
        {"CREATE SEQUENCE s; WITH x AS (SELECT nextval('s')) UPDATE t SET v = (TABLE x) WHERE v = "
         "11 RETURNING v, (TABLE x); SELECT nextval('s')",
         "CREATE SEQUENCE\n1|1\n2"},
        {"WITH x AS (SELECT 7) INSERT INTO u VALUES (1) ON CONFLICT (n) DO UPDATE SET s = (TABLE x)"
         "; WITH x AS (SELECT 7) INSERT INTO u VALUES (1) ON CONFLICT (n) DO UPDATE SET s = "
         "(TABLE x) RETURNING *",
         "INSERT 0 1\n1|7"},
        {"CREATE VIEW w AS SELECT n FROM u; WITH u AS (SELECT 5 AS n) UPDATE t SET v = n FROM w "
         "RETURNING v",
         "CREATE VIEW\n1\n1"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(with_statement, changes_run_once_on_one_snapshot_and_all_or_none)
{
    static const char *const cases[][2] = {
        {"WITH d AS (DELETE FROM t WHERE v = 1 RETURNING v, k) INSERT INTO u TABLE d; TABLE "
         "u" T_ROWS,
         "INSERT 0 1\n1|a\n1b2 2a3"},
        {"WITH x (n) AS (UPDATE t SET v = v * 2 RETURNING v) SELECT (SELECT sum(v) FROM t), "
         "sum(a.n), count(*) FROM x a, x b" T_ROWS,
         "5|20|4\n1b4 2a6"},
        {"WITH x AS (UPDATE t SET v = v + 1) SELECT 1 LIMIT 0" T_ROWS, "1b5 2a7"},
        {"WITH d AS (DELETE FROM t) INSERT INTO u VALUES (1)", "ERROR 23505"},
        {"WITH d AS (DELETE FROM t RETURNING v) SELECT 1 / (v - 7) FROM d", "ERROR 22012"},
        {"BEGIN; WITH d AS (DELETE FROM t RETURNING 1) SELECT count(*) FROM d; ROLLBACK" T_ROWS,
         "BEGIN\n2\nROLLBACK\n1b5 2a7"},
        {"WITH d AS (DELETE FROM t RETURNING *) INSERT INTO t SELECT ts, k, -v FROM d" T_ROWS,
         "INSERT 0 2\n1b-5 2a-7"},
        {"WITH i AS (WITH q AS (SELECT generate_series(2, 3000)) INSERT INTO u TABLE q RETURNING "
         "n) "
         "SELECT sum(n) FROM i",
         "4501499"},
        {"CREATE TABLE c (n int REFERENCES u); WITH i AS (INSERT INTO c VALUES (0)) INSERT INTO u "
         "VALUES (0)",
         "CREATE TABLE\nINSERT 0 1"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(with_statement, a_row_changes_once_and_new_rows_are_spared)
{
    static const char *const cases[][2] = {
        {"WITH x AS (UPDATE t SET v = 7 WHERE v = 1) UPDATE t SET v = v + 10 WHERE v < 3 RETURNING "
         "v" T_ROWS,
         "12\n1a7 1b12 2a3"},
        {"WITH x AS (DELETE FROM t WHERE v = 7) UPDATE t SET v = 0 WHERE k = 'a'" T_ROWS,
         "UPDATE 1\n1b12 2a0"},
        {"SET CLUSTER SETTING xact_logged_delete_rows = 0", "SET CLUSTER SETTING"},
        {"INSERT INTO t VALUES (" DAY(4) ", 'a', 4); WITH x AS (INSERT INTO t VALUES (" DAY(
             3) ", 'a', 5)) DELETE FROM t" T_ROWS,
         "INSERT 0 1\nDELETE 3\n3a5"},
        {"INSERT INTO u VALUES (1, 'old'); WITH x AS (DELETE FROM u RETURNING n) INSERT INTO u "
         "SELECT n, 'new' FROM x ON CONFLICT (n) DO UPDATE SET s = 'updated'; TABLE u",
         "INSERT 0 1\nINSERT 0 1\n1|new"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(with_statement, parts_change_neighbours_in_a_hypertable)
{
    static const char *const cases[][2] = {
        {"INSERT INTO t SELECT " DAY(1) ", 'a', generate_series(4, 5)", "INSERT 0 2"},
        {"WITH x AS (UPDATE t SET v = 6 WHERE v = 4), y AS (INSERT INTO t VALUES (" DAY(
             1) ", 'a', 7)) DELETE FROM t WHERE v = 5" T_ROWS,
         "DELETE 1\n1a1 1a6 1a7 1b2 2a3"},
        {"WITH x AS (UPDATE t SET v = v + 1 WHERE v > 5) DELETE FROM t WHERE v = 7" T_ROWS,
         "DELETE 0\n1a1 1a7 1a8 1b2 2a3"},
        {"WITH x AS (UPDATE t SET v = 8 WHERE v = 7), y AS (DELETE FROM t WHERE v = 8) UPDATE t "
         "SET "
         "v = 0 WHERE v IN (1, 8)" T_ROWS,
         "UPDATE 1\n1a0 1a8 1b2 2a3"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    kinds_create(c, HYPERTABLE);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

#define DELETION "WITH d AS (DELETE FROM t RETURNING v) "

TEST(with_statement, changes_are_refused_where_postgresql_refuses_them)
{
    static const char *const cases[][2] = {
        {"SELECT * FROM (" DELETION "TABLE d) x", "ERROR 0A000"},
        {"WITH x AS (" DELETION "TABLE d) TABLE x", "ERROR 0A000"},
        {"CREATE VIEW w AS " DELETION "TABLE d", "ERROR 0A000"},
        {"DECLARE c CURSOR WITH HOLD FOR " DELETION "TABLE d", "ERROR 0A000"},
        {"WITH d AS (DELETE FROM t) TABLE d", "ERROR 0A000"},
        {"WITH d (a, b) AS (DELETE FROM t RETURNING v) TABLE d", "ERROR 42P10"},
        {DELETION ", d AS (SELECT 1) TABLE d", "ERROR 42712"},
        {"WITH x AS (TABLE d), d AS (DELETE FROM t RETURNING v) TABLE x", "ERROR 42P01"},
        {"BEGIN READ ONLY; " DELETION "TABLE d", "BEGIN\nERROR 25006"},
        {"ROLLBACK" T_ROWS, "ROLLBACK\n1a1 1b2 2a3"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(with_statement, a_parameter_gets_its_type_from_any_part)
{
    static const char *const cases[][2] = {
        {"PREPARE p AS WITH i AS (INSERT INTO u VALUES ($3)), d AS (DELETE FROM t WHERE v = $2 "
         "RETURNING v) SELECT v + $1 FROM d",
         "PREPARE"},
        {"EXECUTE p (10, 1, 1); EXECUTE p (20, 2, 2); SELECT sum(n) FROM u" T_ROWS,
         "11\n22\n3\n2a3"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(with_statement, explain_changes_rows_only_with_analyze)
{
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    kinds_create(c, HYPERTABLE);
    EXPECT_CONTAINS(session_run(c, "EXPLAIN " DELETION "INSERT INTO u TABLE d"), "With Scan d");
    EXPECT_CONTAINS(session_run(c, "EXPLAIN WITH x AS (TABLE t) INSERT INTO u SELECT v FROM x"),
                    "Scan on t");
    EXPECT_CONTAINS(session_run(c, "EXPLAIN UPDATE t SET v = 0"), "UPDATE\n  ");
    EXPECT_RUN(c, "EXPLAIN INSERT INTO u VALUES (1); TABLE u" T_ROWS, "INSERT\n1a1 1b2 2a3");
    EXPECT_RUN(c, "BEGIN READ ONLY; EXPLAIN ANALYZE DELETE FROM t", "BEGIN\nERROR 25006");
    EXPECT_RUN(c, "ROLLBACK", "ROLLBACK");
    EXPECT_CONTAINS(session_run(c, "EXPLAIN ANALYZE " DELETION "INSERT INTO u TABLE d"),
                    "WITH d: DELETE (rows=3)");
    EXPECT_RUN(c, "SELECT count(*) FROM u" T_ROWS, "3\nNULL");
    session_fixture_close(&f);
}

TEST(with_statement, each_part_needs_its_own_rights)
{
    static const char *const cases[][2] = {
        {"WITH d AS (DELETE FROM u) SELECT 1", "ERROR 42501"},
        {"WITH d AS (DELETE FROM t) UPDATE u SET n = 1", "ERROR 42501"},
        {"WITH d AS (DELETE FROM t RETURNING v) INSERT INTO u TABLE d", "ERROR 42501"},
        {"WITH d AS (DELETE FROM t) INSERT INTO u SELECT v FROM t", "ERROR 42501"},
        {"EXPLAIN DELETE FROM u", "ERROR 42501"},
        {"WITH d AS (DELETE FROM t WHERE v = 1) INSERT INTO u VALUES (1)", "INSERT 0 1"},
        {"WITH d AS (DELETE FROM p) INSERT INTO u VALUES (2)", "INSERT 0 1"},
    };
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_OK(raise_cluster_version(&f.node.store, 3));
    PREPARE(&f.root, "DROP TABLE t, u");
    kinds_create(&f.root, REPLACING);
    PREPARE(&f.root,
            "CREATE TABLE p (n int PRIMARY KEY); INSERT INTO p VALUES (1);"
            "CREATE TABLE c (n int REFERENCES p ON DELETE CASCADE); INSERT INTO c TABLE p");
    PREPARE(&f.root, "GRANT DELETE ON t, p TO ann; GRANT INSERT ON u TO ann");
    EXPECT_CASES(&f.ann, cases);
    EXPECT_RUN(&f.root, "TABLE c" T_ROWS, "1b2 2a3");
    access_fixture_close(&f);
}

TEST(with_statement, a_rerun_repeats_all_parts)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.b, "BEGIN; UPDATE p SET n = 5 WHERE id = 1");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a,
               "WITH x AS (UPDATE p SET n = n + 1 WHERE id = 1 RETURNING n) INSERT INTO c TABLE x "
               "RETURNING id; SELECT count(*) FROM c",
               "6\n2");
    EXPECT_DONE(&r.b, "BEGIN; SELECT FROM p WHERE id = 1 FOR UPDATE");
    EXPECT_RUN(&r.a,
               "WITH job AS (SELECT id FROM p ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) DELETE "
               "FROM p USING job WHERE p.id = job.id RETURNING job.id",
               "2");
    rivals_close(&r);
}
