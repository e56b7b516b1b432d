/* SPDX-License-Identifier: Apache-2.0 */
/* Transaction blocks, savepoints, snapshots, and definitions inside transactions. */
#include "sql/test/changes_fixture.h"

#define COUNTS "SELECT (SELECT count(*) FROM a), (SELECT count(*) FROM b)"

TEST(sql_transaction, two_tables_commit_as_one_command_and_are_hidden_until_then)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    size_t proposals = f.node.proposal_count;
    EXPECT_RUN(c, "BEGIN; INSERT INTO a VALUES (1, 1, 'x'); INSERT INTO b VALUES (1, 1, 'x')",
               "BEGIN\nINSERT 0 1\nINSERT 0 1");
    EXPECT_INT(sql_session_status(c->session), 'T');
    EXPECT_RUN(c, COUNTS, "1|1");
    EXPECT_RUN(&f.other, COUNTS, "0|0");
    EXPECT_RUN(c, "COMMIT", "COMMIT");
    EXPECT_RUN(&f.other, COUNTS, "1|1");
    EXPECT_UINT(f.node.proposal_count, proposals + 1);
    changes_close(&f);
}

TEST(sql_transaction, a_block_reads_one_snapshot_also_across_a_checkpoint)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "INSERT INTO a VALUES (1, 1, 'x', 'old'); COMMIT; BEGIN; SELECT * FROM b");
    RUN(&f.other, "INSERT INTO a VALUES (2, 2, 'y'); UPDATE a SET site = 'new'; "
                  "DELETE FROM a WHERE host = 'x'");
    EXPECT_OK(checkpoint(&f.node.store, NULL));
    EXPECT_RUN(c, ROWS, "1|1|x|old");
    RUN(c, "INSERT INTO a VALUES (3, 3, 'y', 'own')");
    EXPECT_RUN(c, ROWS, "1|1|x|old\n3|3|y|own");
    EXPECT_RUN(c, "ROLLBACK; " ROWS, "ROLLBACK\n2|2|y|new");
    changes_close(&f);
}

TEST(sql_transaction, a_failed_block_accepts_only_its_end)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    EXPECT_RUN(c, "BEGIN; INSERT INTO a VALUES (1, 1, 'x'); SELECT 1/0",
               "BEGIN\nINSERT 0 1\nERROR 22012");
    EXPECT_INT(sql_session_status(c->session), 'E');
    EXPECT_RUN(c, "SELECT 1", "ERROR 25P02");
    EXPECT_RUN(c, "SAVEPOINT s", "ERROR 25P02");
    EXPECT_RUN(c, "COMMIT; " COUNTS, "ROLLBACK\n0|0");
    changes_close(&f);
}

TEST(sql_transaction, the_statements_of_one_query_commit_together)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    EXPECT_RUN(c, "INSERT INTO a VALUES (1, 1, 'x'); SELECT 1/0", "INSERT 0 1\nERROR 22012");
    EXPECT_RUN(c, COUNTS, "0|0");
    EXPECT_RUN(c,
               "INSERT INTO a VALUES (1, 1, 'x'); COMMIT; INSERT INTO b VALUES (1, 1, 'x'); ABORT",
               "INSERT 0 1\nWARNING 25P01\nCOMMIT\nINSERT 0 1\nWARNING 25P01\nROLLBACK");
    EXPECT_RUN(c, "INSERT INTO b VALUES (1, 1, 'x'); BEGIN; BEGIN; ROLLBACK; " COUNTS,
               "INSERT 0 1\nBEGIN\nWARNING 25001\nBEGIN\nROLLBACK\n1|0");
    changes_close(&f);
}

TEST(sql_transaction, a_savepoint_undoes_rows_settings_and_the_failure)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    EXPECT_RUN(c, "SAVEPOINT s", "ERROR 25P01");
    RUN(c,
        "BEGIN; INSERT INTO a VALUES (1, 1, 'x'); SET app.n = 1; SET LOCAL app.n = 2; SAVEPOINT s;"
        "DELETE FROM a; SET app.n = 3; SAVEPOINT t; INSERT INTO a VALUES (2, 2, 'y');" ROWS);
    EXPECT_RUN(c, "INSERT INTO a VALUES (NULL, 2, 'y')", "ERROR 23502");
    EXPECT_RUN(c, "ROLLBACK TO s; SHOW app.n; " ROWS, "ROLLBACK\n2\n1|1|x|NULL");
    EXPECT_RUN(c, "RELEASE t", "ERROR 3B001");
    EXPECT_RUN(c, "ROLLBACK WORK TO SAVEPOINT s; SAVEPOINT s; UPDATE a SET site = 'p'; RELEASE s",
               "ROLLBACK\nSAVEPOINT\nUPDATE 1\nRELEASE");
    EXPECT_RUN(c, "END; SHOW app.n; " ROWS, "COMMIT\n1\n1|1|x|p");
    changes_close(&f);
}

TEST(sql_transaction, modes_are_taken_as_drivers_send_them)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    EXPECT_RUN(c, "START TRANSACTION ISOLATION LEVEL READ COMMITTED, READ ONLY NOT DEFERRABLE",
               "START TRANSACTION");
    EXPECT_RUN(c, "COMMIT AND CHAIN; DELETE FROM a", "COMMIT\nERROR 25006");
    EXPECT_RUN(c, "ROLLBACK; BEGIN ISOLATION LEVEL SERIALIZABLE", "ERROR 0A000");
    EXPECT_RUN(c, "ROLLBACK; SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY",
               "ROLLBACK\nSET");
    EXPECT_RUN(c, "DELETE FROM a", "ERROR 25006");
    EXPECT_RUN(c, "BEGIN READ WRITE; DELETE FROM a; END", "BEGIN\nDELETE 0\nCOMMIT");
    EXPECT_RUN(c, "BEGIN; " COUNTS "; SET TRANSACTION READ WRITE", "BEGIN\n0|0\nERROR 25001");
    changes_close(&f);
}

TEST(sql_transaction, a_suspended_portal_does_not_see_later_statements)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    bool suspended = false;
    RUN(c, "BEGIN; INSERT INTO a SELECT i, i, 'x' FROM generate_series(1, 9000) i");
    EXPECT(sql_session_parse(c->session, "s", bytes_str("SELECT v FROM a"), NULL, 0));
    EXPECT(
        sql_session_bind(c->session, &(struct sql_bind_request){.portal = "p", .statement = "s"}));
    EXPECT(sql_session_execute(c->session, "p", 1, &suspended) && suspended);
    EXPECT_STR(session_output(c), "1");
    EXPECT_RUN(c, "DELETE FROM a; " COUNTS, "DELETE 9000\n0|0");
    EXPECT(sql_session_execute(c->session, "p", 0, &suspended));
    EXPECT_CONTAINS(session_output(c), "\n8999\n9000\n");
    changes_close(&f);
}

TEST(sql_transaction, a_new_table_is_usable_at_once_and_outlives_the_rollback)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "BEGIN; INSERT INTO a VALUES (1, 1, 'x'); SELECT * FROM a; CREATE TABLE n " DEFINITION);
    EXPECT_RUN(c, "INSERT INTO n SELECT * FROM a; SELECT v FROM n", "INSERT 0 1\n1");
    EXPECT_RUN(&f.other, "SELECT count(*) FROM n", "0");
    EXPECT_RUN(c, "ROLLBACK; SELECT count(*) FROM n", "WARNING 01000\nROLLBACK\n0");
    changes_close(&f);
}

TEST(sql_transaction, a_column_is_added_at_once_and_dropped_at_the_commit)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "BEGIN; INSERT INTO a VALUES (1, 1, 'x'); TABLE a; ALTER TABLE a ADD COLUMN w int;"
           "INSERT INTO a (ts, w, host) VALUES (2, 7, 'x')");
    EXPECT_RUN(c, "SELECT v, w FROM a ORDER BY ts", "1|NULL\nNULL|7");
    EXPECT_RUN(&f.other, "SELECT count(w) FROM a", "0");
    RUN(c, "ALTER TABLE a DROP COLUMN v");
    EXPECT_RUN(&f.other, "SELECT count(v) FROM a", "0");
    EXPECT_RUN(c, "COMMIT; SELECT w FROM a ORDER BY ts; SELECT v FROM a",
               "COMMIT\nNULL\n7\nERROR 42703");
    changes_close(&f);
}

TEST(sql_transaction, renaming_a_column_that_the_transaction_wrote_waits_for_the_commit)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "BEGIN; INSERT INTO a VALUES (1, 5, 'x'); ALTER TABLE a RENAME COLUMN v TO w");
    EXPECT_RUN(&f.other, "SELECT count(v) FROM a", "0");
    EXPECT_RUN(c, "COMMIT; SELECT w FROM a", "COMMIT\n5");
    changes_close(&f);
}

TEST(sql_transaction, drop_and_truncate_wait_for_the_commit)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "INSERT INTO a VALUES (1, 1, 'x'); INSERT INTO b VALUES (1, 1, 'x')");
    EXPECT_RUN(c, "BEGIN; TRUNCATE b; " COUNTS, "BEGIN\nTRUNCATE TABLE\n1|0");
    EXPECT_RUN(c, "SAVEPOINT s; DROP TABLE a; " COUNTS, "SAVEPOINT\nDROP TABLE\nERROR 42P01");
    EXPECT_RUN(&f.other, COUNTS, "1|1");
    EXPECT_RUN(c, "ROLLBACK TO s; " COUNTS "; ROLLBACK", "ROLLBACK\n1|0\nROLLBACK");
    EXPECT_RUN(c, "DROP TABLE a; SELECT 1/0", "DROP TABLE\nERROR 22012");
    EXPECT_RUN(c, COUNTS, "1|1");
    changes_close(&f);
}

TEST(sql_transaction, a_table_can_be_dropped_created_and_filled_while_others_create_tables)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "INSERT INTO a VALUES (1, 1, 'x')");
    RUN(c, "BEGIN; DROP TABLE a; CREATE TABLE a " DEFINITION "; INSERT INTO a VALUES (2, 2, 'y');"
           "UPDATE a SET site = 's'");
    EXPECT_RUN(c, ROWS, "2|2|y|s");
    EXPECT_RUN(&f.other, "CREATE TABLE n " DEFINITION "; " ROWS,
               "NOTICE 00000\nCREATE TABLE\n1|1|x|NULL");
    EXPECT_RUN(c, "COMMIT; " ROWS, "COMMIT\n2|2|y|s");
    changes_close(&f);
}

TEST(sql_transaction, rows_and_a_drop_commit_together_or_not_at_all)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "INSERT INTO b VALUES (1, 1, 'x')");
    f.node.failure = ERR_NO_SPACE;
    EXPECT_RUN(c, "INSERT INTO a TABLE b; DROP TABLE b", "INSERT 0 1\nERROR 53100");
    EXPECT_RUN(c, "INSERT INTO a TABLE b; DROP TABLE b", "INSERT 0 1\nDROP TABLE");
    EXPECT_RUN(c, ROWS "; TABLE b", "1|1|x|NULL\nERROR 42P01");
    changes_close(&f);
}

TEST(sql_transaction, the_size_limit_fails_the_statement_that_passes_it)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "CREATE TABLE wide (ts timestamptz NOT NULL, s text, h int, PRIMARY KEY (ts, h))");
    RUN(c,
        "BEGIN; INSERT INTO wide SELECT i, repeat('x', 65000), 1 FROM generate_series(1, 1100) i;"
        "SAVEPOINT s");
    EXPECT_RUN(c, "INSERT INTO wide SELECT i, repeat('x', 65000), 2 FROM generate_series(1, 300) i",
               "ERROR 54000");
    EXPECT_CONTAINS(c->message, "80 MiB");
    EXPECT_RUN(c, "ROLLBACK TO s; COMMIT; SELECT count(*) FROM wide", "ROLLBACK\nCOMMIT\n1100");
    changes_close(&f);
}

TEST(sql_transaction, deferrable_shows_until_the_end_of_the_block)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    EXPECT_RUN(c, "BEGIN DEFERRABLE; SHOW transaction_deferrable", "BEGIN\non");
    EXPECT_RUN(c, "COMMIT; SHOW transaction_deferrable", "COMMIT\noff");
    changes_close(&f);
}
