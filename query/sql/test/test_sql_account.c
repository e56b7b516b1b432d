/* SPDX-License-Identifier: Apache-2.0 */
/* What statements add to the write account. */
#include "sql/session/sql_account.h"

#include "proto/cluster_version.h"
#include "sql/session/session_state.h"
#include "sql/test/session_fixture.h"

TEST(sql_account, commits_and_failed_inserts_count_for_their_own_tables)
{
    struct session_fixture f;
    struct session_client *c = &f.client;
    struct write_account *account = write_account_open(NULL);
    session_node_open(&f.node);
    session_connect(c, &f.node);
    c->session->backend.account = account;
    EXPECT_RUN(c, "CREATE TABLE a (ts timestamptz PRIMARY KEY, v int)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "CREATE TABLE b (ts timestamptz PRIMARY KEY, v int)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "CREATE TEMP TABLE own (v int)", "CREATE TABLE");
    EXPECT_RUN(c, "BEGIN; INSERT INTO a VALUES ('epoch', 1); ROLLBACK",
               "BEGIN\nINSERT 0 1\nROLLBACK");
    EXPECT_RUN(c,
               "INSERT INTO a VALUES (now(), 1), (now(), 2); INSERT INTO b VALUES (now(), 1), "
               "(now(), 2), (now(), 3)",
               "INSERT 0 2\nINSERT 0 3");
    EXPECT_RUN(c, "INSERT INTO d.b VALUES (now(), 'x')", "ERROR 22P02");
    EXPECT_RUN(c, "INSERT INTO own VALUES ('x')", "ERROR 22P02");
    EXPECT_RUN(c, "SELECT 'x'::int FROM a", "ERROR 22P02");
    EXPECT_RUN(
        c, "SELECT datname, relname, reason, total, last_seen = now() FROM tidemark_write_account",
        "d|a|replaced|1|t\nd|b|replaced|2|t\nd|b|request_refused|1|t");
    session_fixture_close(&f);
    write_account_close(account);
}
