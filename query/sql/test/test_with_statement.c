/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/with_statement.h"

#include "sql/test/access_fixture.h"
#include "sql/test/kinds_fixture.h"
#include "sql/test/rivals_fixture.h"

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
    struct session_client *c = session_fixture_open(&f);
    kinds_create(c, HYPERTABLE);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

#define DELETION "WITH d AS (DELETE FROM t RETURNING v) "

TEST(with_statement, explain_changes_rows_only_with_analyze)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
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
