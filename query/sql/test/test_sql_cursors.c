/* SPDX-License-Identifier: Apache-2.0 */
/* The statements that work on prepared statements and portals. */
#include "sql/test/session_fixture.h"

TEST(sql_cursors, a_prepared_statement_runs_with_arguments)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "PREPARE put (bigint) AS INSERT INTO m (time, host, x) VALUES ($1, $2, $1)",
               "PREPARE");
    EXPECT_RUN(c, "PREPARE get AS SELECT x FROM m WHERE host = $1", "PREPARE");
    EXPECT_RUN(c, "EXECUTE put (1 + 1, 'a'); EXECUTE get ('a')", "INSERT 0 1\n2");
    EXPECT_STR(c->tag, "SELECT 1");
    EXPECT_RUN(c, "EXECUTE put (1, NULL)", "ERROR 23502");
    EXPECT_RUN(c, "EXECUTE get", "ERROR 42601");
    EXPECT_RUN(c, "PREPARE get AS SELECT 1", "ERROR 42P05");
    EXPECT_RUN(c, "BEGIN READ ONLY; EXECUTE put (1, 'a')", "BEGIN\nERROR 25006");
    EXPECT_STR(c->message, "cannot execute INSERT in a read-only transaction");
    EXPECT_RUN(c, "ROLLBACK; DEALLOCATE get; EXECUTE get ('a')",
               "ROLLBACK\nDEALLOCATE\nERROR 26000");
    EXPECT_RUN(c, "DEALLOCATE ALL; DEALLOCATE put", "DEALLOCATE ALL\nERROR 26000");
    session_fixture_close(&f);
}

TEST(sql_cursors, a_cursor_moves_forward_until_its_transaction_ends)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    const char *declare = "DECLARE k NO SCROLL CURSOR FOR SELECT * FROM generate_series(1, 3000)";
    EXPECT_RUN(c, declare, "ERROR 25P01");
    EXPECT_RUN(c, "BEGIN", "BEGIN");
    EXPECT_RUN(c, declare, "DECLARE CURSOR");
    EXPECT_RUN(c, "FETCH k; FETCH FORWARD 2 FROM k", "1\n2\n3");
    EXPECT_STR(c->tag, "FETCH 2");
    EXPECT_RUN(c, "MOVE 2995 IN k; FETCH ALL k; FETCH k", "MOVE 2995\n2999\n3000");
    EXPECT_STR(c->tag, "FETCH 0");
    EXPECT_RUN(c, "COMMIT; FETCH k", "COMMIT\nERROR 34000");
    EXPECT_RUN(c, "FETCH BACKWARD 1 FROM k", "ERROR 0A000");
    session_fixture_close(&f);
}

TEST(sql_cursors, a_held_cursor_keeps_its_snapshot_past_the_commit)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "INSERT INTO m (time, host, i) VALUES (1, 'a', 1), (2, 'a', 2)", "INSERT 0 2");
    EXPECT_RUN(c, "DECLARE k CURSOR WITH HOLD FOR SELECT i FROM m", "DECLARE CURSOR");
    EXPECT_RUN(c, "DROP TABLE m", "DROP TABLE");
    EXPECT_RUN(c, "SELECT nope", "ERROR 42703");
    EXPECT_RUN(c, "FETCH 5 FROM k; CLOSE k; CLOSE k", "1\n2\nCLOSE CURSOR\nERROR 34000");
    EXPECT_RUN(c, "BEGIN; DECLARE k CURSOR WITH HOLD FOR SELECT 1; ROLLBACK; FETCH k",
               "BEGIN\nDECLARE CURSOR\nROLLBACK\nERROR 34000");
    session_fixture_close(&f);
}

TEST(sql_cursors, a_statement_cannot_run_itself)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    bool suspended = false;
    EXPECT(sql_session_parse(c->session, "s", bytes_str("MOVE 1 IN p"), NULL, 0));
    EXPECT(
        sql_session_bind(c->session, &(struct sql_bind_request){.portal = "p", .statement = "s"}));
    EXPECT(!sql_session_execute(c->session, "p", 0, &suspended));
    EXPECT(sql_session_parse(c->session, "t", bytes_str("EXECUTE s"), NULL, 0));
    EXPECT_RUN(c, "EXECUTE t", "ERROR 55000\nERROR 0A000");
    session_fixture_close(&f);
}

TEST(sql_cursors, a_changed_result_names_the_routine_that_drivers_look_for)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "PREPARE p AS SELECT * FROM m; EXECUTE p", "PREPARE");
    EXPECT_RUN(c, "ALTER TABLE m ADD COLUMN added INT", "ALTER TABLE");
    EXPECT_RUN(c, "EXECUTE p", "ERROR 0A000");
    EXPECT_STR(c->routine, "RevalidateCachedQuery");
    EXPECT_RUN(c, "NOTIFY x", "ERROR 0A000");
    EXPECT_STR(c->routine, "");
    session_fixture_close(&f);
}
