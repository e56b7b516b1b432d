/* SPDX-License-Identifier: Apache-2.0 */
/* READ COMMITTED, row locks, and definitions among concurrent changes. */
#include "sql/test/rivals_fixture.h"

#define INCREMENT "UPDATE p SET n = n + 1 WHERE id = 1"

TEST(sql_read_committed, each_statement_sees_the_commits_before_it_and_its_own_changes)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "BEGIN; INSERT INTO p VALUES (4); DELETE FROM p WHERE id = 3");
    for (int checkpoints = 0; checkpoints < 3; checkpoints++) {
        EXPECT_DONE(&r.b, INCREMENT);
        rivals_checkpoint(&r);
    }
    EXPECT_RUN(&r.a, "SELECT * FROM p ORDER BY id", "1|3\n2|0\n4|0");
    EXPECT_DONE(&r.b, INCREMENT);
    EXPECT_RUN(&r.a, INCREMENT " RETURNING n; COMMIT", "5\nCOMMIT");
    rivals_close(&r);
}

TEST(sql_read_committed, the_snapshot_stays_after_reading_a_replacing_table_or_when_asked)
{
    static const char *const beginnings[] = {"BEGIN; SELECT count(*) FROM m",
                                             "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE c"};
    for (size_t i = 0; i < SQL_COUNT(beginnings); i++) {
        struct rivals r;
        rivals_open(&r, "");
        EXPECT_DONE(&r.a, beginnings[i]);
        EXPECT_DONE(&r.b, INCREMENT);
        EXPECT_RUN(&r.a, "SELECT n FROM p WHERE id = 1; UPDATE p SET n = 1 WHERE id = 2",
                   "0\nUPDATE 1");
        EXPECT_RUN(&r.a, INCREMENT, "ERROR 40001");
        rivals_close(&r);
    }
}

TEST(sql_read_committed, a_sequence_is_not_part_of_the_snapshot)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "CREATE SEQUENCE s");
    EXPECT_DONE(&r.a,
                "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM p; SELECT setval('s', 7)");
    EXPECT_RUN(&r.a, "SELECT last_value FROM s", "7");
    EXPECT_RUN(&r.a, "ALTER SEQUENCE s MAXVALUE 5", "ERROR 22023");
    rivals_close(&r);
}

TEST(sql_read_committed, two_updates_of_a_row_wait_for_each_other)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.b, "BEGIN; " INCREMENT);
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "BEGIN; " INCREMENT " RETURNING n; COMMIT", "BEGIN\n2\nCOMMIT");
    EXPECT_DONE(&r.b, "BEGIN; " INCREMENT);
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "UPDATE p SET n = 9 WHERE n = 2", "UPDATE 0");
    rivals_close(&r);
}

TEST(sql_read_committed, for_update_waits_refuses_or_skips)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.b, "BEGIN; " INCREMENT "; SELECT FROM p WHERE id = 2 FOR SHARE");
    EXPECT_RUN(&r.a, "SELECT id FROM p ORDER BY id FOR UPDATE NOWAIT", "ERROR 55P03");
    EXPECT_RUN(&r.a, "SELECT id FROM p ORDER BY id LIMIT 1 FOR SHARE SKIP LOCKED", "2");
    EXPECT_RUN(&r.a,
               "UPDATE p SET n = 7 WHERE id = (SELECT id FROM p ORDER BY id FOR UPDATE SKIP LOCKED"
               " LIMIT 1) RETURNING id",
               "3");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "BEGIN; SELECT n FROM p JOIN c ON c.p = p.id FOR UPDATE OF p", "BEGIN\n1");
    EXPECT_RUN(&r.b, "SELECT id FROM c FOR UPDATE NOWAIT", "10");
    EXPECT_RUN(&r.b, "SELECT id FROM p ORDER BY id FOR UPDATE SKIP LOCKED", "2\n3");
    EXPECT_RUN(&r.b, "SELECT FROM m FOR UPDATE", "ERROR 0A000");
    EXPECT_RUN(&r.b, "SELECT count(*) FROM p FOR UPDATE", "ERROR 0A000");
    EXPECT_RUN(&r.b, "BEGIN READ ONLY; SELECT FROM c FOR UPDATE", "BEGIN\nERROR 25006");
    rivals_close(&r);
}

TEST(sql_read_committed, a_writer_that_waited_for_a_definition_obeys_it)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.b, "BEGIN; ALTER TABLE p ADD CHECK (n < 5)");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (4, 5)", "ERROR 23514");
    EXPECT_DONE(&r.b, "BEGIN; INSERT INTO p VALUES (4, 4)");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "ALTER TABLE p ADD CHECK (n < 4)", "ERROR 23514");
    EXPECT_RUN(&r.b, "INSERT INTO p VALUES (5, 4)", "INSERT 0 1");
    rivals_close(&r);
}

TEST(sql_read_committed, definitions_and_rows_roll_back_together)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "BEGIN; INSERT INTO p VALUES (4); SAVEPOINT s; ALTER TABLE p ADD w serial;"
                      "ALTER TABLE p RENAME TO q; INSERT INTO q VALUES (5)");
    EXPECT_RUN(&r.a, "SELECT max(w) FROM q", "5");
    EXPECT_RUN(&r.b, "SELECT count(*) FROM p", "3");
    EXPECT_RUN(&r.a, "ROLLBACK TO s; INSERT INTO p VALUES (6); COMMIT",
               "ROLLBACK\nINSERT 0 1\nCOMMIT");
    EXPECT_RUN(&r.b, "SELECT * FROM p WHERE id > 3 ORDER BY id", "4|0\n6|0");
    rivals_close(&r);
}

TEST(sql_read_committed, a_rollback_to_a_savepoint_reopens_what_was_closed_after_it)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "CREATE SEQUENCE s");
    EXPECT_DONE(&r.a, "BEGIN; ALTER TABLE c ADD CHECK (id > 0); SAVEPOINT x;"
                      "ALTER SEQUENCE s CYCLE; ROLLBACK TO x");
    EXPECT_RUN(&r.a, "SELECT nextval('s')", "1");
    EXPECT_RUN(&r.a, "ALTER TABLE p ADD CHECK (id > 1)", "ERROR 23514");
    EXPECT_RUN(&r.b, "INSERT INTO p VALUES (4)", "INSERT 0 1");
    EXPECT_RUN(&r.a, "ROLLBACK TO x; COMMIT", "ROLLBACK\nCOMMIT");
    EXPECT_RUN(&r.b, "INSERT INTO c VALUES (0, 4)", "ERROR 23514");
    rivals_close(&r);
}

TEST(sql_read_committed, a_validation_does_not_commit_after_its_lease_has_ended)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "BEGIN; ALTER TABLE p ADD CHECK (n < 5)");
    session_node_end_lease(&r.node);
    EXPECT_RUN(&r.b, "INSERT INTO p VALUES (4, 9)", "INSERT 0 1");
    EXPECT_RUN(&r.a, "COMMIT", "ERROR 40001");
    rivals_close(&r);
}

TEST(sql_read_committed, an_altered_table_takes_rows_of_a_new_series)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "BEGIN; ALTER TABLE p ADD note text; INSERT INTO p VALUES (4, 1, 'x')");
    EXPECT_RUN(&r.a, "SELECT * FROM p WHERE id = 4", "4|1|x");
    rivals_close(&r);
}

TEST(sql_read_committed, a_writer_of_a_closed_time_series_table_waits_for_its_lock)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a,
                "CREATE TABLE h (ts timestamptz, v int) TAGS (k int NOT NULL) PRIMARY TAGS (k)");
    EXPECT_DONE(&r.a, "BEGIN; INSERT INTO h VALUES ('2026-01-01', 0, 1)");
    session_node_end_lease(&r.node); /* or the DDL would wait */
    EXPECT_DONE(&r.b, "BEGIN; ALTER TABLE h ADD CHECK (v > 0)");
    while_a_waits(&r, "ROLLBACK");
    EXPECT_RUN(&r.a, "COMMIT", "COMMIT");
    EXPECT(r.meanwhile == NULL);

    EXPECT_DONE(&r.a, "BEGIN; INSERT INTO h VALUES ('2026-01-02', 9, 1)");
    session_node_end_lease(&r.node); /* or the DDL would wait */
    EXPECT_DONE(&r.b, "BEGIN; ALTER TABLE h ADD CHECK (v < 5)");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "COMMIT", "ERROR 40001");

    EXPECT_DONE(&r.b, "BEGIN; ALTER TABLE h ALTER v TYPE numeric(5, 1)");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "INSERT INTO h VALUES ('2026-01-03', 1.5, 1)", "INSERT 0 1");
    EXPECT_RUN(&r.a, "SELECT v FROM h ORDER BY ts", "0.0\n1.5");
    rivals_close(&r);
}

TEST(sql_read_committed, rows_that_a_concurrent_definition_refuses_are_a_conflict)
{
    static const char *const definitions[] = {
        "ALTER v SET NOT NULL",        "ADD w int NOT NULL",
        "ADD CHECK (v IS NOT NULL)",   "DROP COLUMN note",
        "RENAME note TO remark",       "ALTER note TYPE varchar(2)",
        "ALTER note TYPE int USING 1", "ADD FOREIGN KEY (k) REFERENCES p"};
    static const char *const endings[] = {"COMMIT", "TABLE h; COMMIT",
                                          "INSERT INTO p VALUES (4); COMMIT"};
    static const char write[] = "INSERT INTO h (ts, v, note, k) VALUES (now(), NULL, 'long', 9)";
    for (size_t i = 0; i < SQL_COUNT(definitions) * SQL_COUNT(endings) * 2; i++) {
        const char *ending = endings[i / 2 % SQL_COUNT(endings)];
        char text[128];
        struct rivals r;
        (void)snprintf(text, sizeof text, "ALTER TABLE h %s",
                       definitions[i / 2 / SQL_COUNT(endings)]);
        test_context("%zu: %s | %s", i, text, ending);
        rivals_open(&r, "");
        EXPECT_DONE(
            &r.a, "CREATE TABLE h (ts timestamptz, v int, note text, k int, PRIMARY KEY (ts, k))");
        EXPECT_DONE(&r.a, i % 2 == 0 ? "BEGIN" : "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE h");
        EXPECT_DONE(&r.a, write);
        session_node_end_lease(&r.node); /* or the DDL would wait */
        EXPECT_DONE(&r.b, text);
        EXPECT_CONTAINS(session_run(&r.a, ending), "ERROR 40001");
        rivals_close(&r);
    }
}

TEST(sql_read_committed, a_single_insert_obeys_a_definition_that_overtakes_it)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "CREATE TABLE h (ts timestamptz, v int, k int, PRIMARY KEY (ts, k))");
    before_a_proposes(&r, "ALTER TABLE h ALTER v SET NOT NULL");
    EXPECT_RUN(&r.a, "INSERT INTO h VALUES (now(), NULL, 1)", "ERROR 23502");
    rivals_close(&r);
}

TEST(sql_read_committed, analyze_knows_the_definitions_of_its_transaction)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "BEGIN; CREATE TABLE added AS SELECT 1 AS n; ALTER TABLE p RENAME TO q;"
                      "ALTER TABLE c ADD w serial");
    EXPECT_RUN(&r.a, "ANALYZE added; ANALYZE added, q, c (w); ANALYZE; COMMIT",
               "ANALYZE\nANALYZE\nANALYZE\nCOMMIT");
    EXPECT_RUN(&r.a, "SELECT reltuples FROM pg_class WHERE relname = 'q'", "3");
    EXPECT_RUN(&r.a, "BEGIN; DROP TABLE added; ANALYZE added", "BEGIN\nDROP TABLE\nERROR 42P01");
    rivals_close(&r);
}

TEST(sql_read_committed, read_only_ends_with_the_savepoint_after_which_it_was_set)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "BEGIN; SAVEPOINT a; SET TRANSACTION READ ONLY; SAVEPOINT b; RELEASE b");
    EXPECT_RUN(&r.a, "SHOW transaction_read_only; RELEASE a; DELETE FROM c",
               "on\nRELEASE\nDELETE 1");
    rivals_close(&r);
}

/* --- a lost lease (L11) --- */

static void lose_lease(void *rivals)
{
    session_node_end_lease(&((struct rivals *)rivals)->node);
}

TEST(sql_read_committed, inserts_into_every_kind_of_table_outlast_their_lease)
{
    static const char *const steps[] = {
        "BEGIN; INSERT INTO p VALUES (4)",
        "CREATE TABLE n (id serial PRIMARY KEY); INSERT INTO n DEFAULT VALUES",
        "INSERT INTO c VALUES (11, 4), (10, 1) ON CONFLICT DO NOTHING",
        "INSERT INTO h VALUES ('epoch'); INSERT INTO m (time, host, rack) VALUES (1, 'c', 3)",
        "INSERT INTO k DEFAULT VALUES",
        "COMMIT"};
    for (int is_noticed = 0; is_noticed < 2; is_noticed++) {
        struct rivals r;
        rivals_open(&r, "");
        EXPECT_DONE(&r.a, "CREATE TABLE h (ts timestamptz PRIMARY KEY) WITH (tsdb.hypertable);"
                          "CREATE TABLE k (id serial)");
        for (size_t i = 0; i < SQL_COUNT(steps); i++) {
            r.node.context = &r;
            r.node.before_proposal = is_noticed != 0 ? NULL : lose_lease;
            EXPECT_DONE(&r.a, steps[i]);
            if (is_noticed != 0) {
                lose_lease(&r);
            }
        }
        EXPECT_RUN(&r.b, "SELECT count(*) FROM n, h, m, k, c WHERE c.p = 4", "1");
        rivals_close(&r);
    }
}

TEST(sql_read_committed, inserts_whose_locks_were_lost_commit_only_if_they_are_still_valid)
{
    static const char *const cases[][2] = {
        {"INSERT INTO c VALUES (12, 2)", "COMMIT"},
        {"INSERT INTO c VALUES (11, 1)", "ERROR 23505"},
        {"DELETE FROM p WHERE id = 2", "ERROR 23503"},
        {"ALTER TABLE c ADD CHECK (id <> 11)", "ERROR 40001"},
        {"DROP TABLE c", "ERROR 40001"},
        {"CREATE TABLE n (v text)", "ERROR 40001"},
        {"SET lock_timeout = 0; BEGIN; LOCK c IN SHARE MODE", "ERROR 57014"}, /* it waits */
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        test_context("%s", cases[i][0]);
        struct rivals r;
        rivals_open(&r, "");
        EXPECT_DONE(&r.a, "BEGIN; CREATE TABLE n (id int); INSERT INTO c VALUES (11, 2)");
        lose_lease(&r);
        EXPECT_DONE(&r.b, cases[i][0]);
        EXPECT_RUN(&r.a, "COMMIT", cases[i][1]);
        rivals_close(&r);
    }
}

TEST(sql_read_committed, a_lock_that_the_client_relies_on_is_not_taken_again)
{
    static const char *const texts[] = {"LOCK p IN ROW SHARE MODE", "TABLE p FOR SHARE",
                                        "SELECT pg_advisory_xact_lock(1)", INCREMENT};
    for (size_t i = 0; i < SQL_COUNT(texts); i++) {
        test_context("%s", texts[i]);
        struct rivals r;
        rivals_open(&r, "");
        EXPECT_DONE(&r.a, "BEGIN; INSERT INTO p VALUES (4)");
        EXPECT_DONE(&r.a, texts[i]);
        lose_lease(&r);
        EXPECT_RUN(&r.a, "COMMIT", "ERROR 40001");
        rivals_close(&r);
    }
}
