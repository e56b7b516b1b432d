/* SPDX-License-Identifier: Apache-2.0 */
/* node/test/test_sql_http_query.c tests the limits of HTTP. */
#include "sql/session/sql_slot_advances.h"

#include "sql/test/session_fixture.h"

#define GET "pg_logical_slot_get_changes('s', NULL, NULL)"
#define COUNT_LEFT "SELECT count(*) FROM pg_logical_slot_peek_changes('s', NULL, NULL)"

static struct session_node node;
static struct session_client client;
static struct session_client other;

/* The slot has four transactions of three changes each. */
static void open_slot(void)
{
    session_node_open(&node);
    session_connect(&client, &node);
    session_connect(&other, &node);
    EXPECT_RUN(&client, "CREATE TABLE t (n int PRIMARY KEY)", "CREATE TABLE");
    EXPECT_OK(set_setting(&node.store, "wal_level", "logical"));
    EXPECT_RUN(&client, "SELECT slot_name FROM pg_create_logical_replication_slot('s')", "s");
    EXPECT_RUN(&client, "INSERT INTO t VALUES (1)", "INSERT 0 1");
    EXPECT_RUN(&client, "INSERT INTO t VALUES (2)", "INSERT 0 1");
    EXPECT_RUN(&client, "INSERT INTO t VALUES (3)", "INSERT 0 1");
    EXPECT_RUN(&client, "INSERT INTO t VALUES (4)", "INSERT 0 1");
    EXPECT_RUN(&other, COUNT_LEFT, "12");
}

static void close_slot(void)
{
    session_disconnect(&client);
    session_disconnect(&other);
    session_node_close(&node);
}

/* One Execute and a Sync. 'text' NULL: the portal goes on. */
static const char *fetch(const char *text, uint64_t row_limit)
{
    const struct sql_bind_request bind = {.portal = "p", .statement = ""};
    bool suspended = false;
    if (text != NULL) {
        REQUIRE(sql_session_parse(client.session, "", bytes_str(text), NULL, 0));
        REQUIRE(sql_session_bind(client.session, &bind));
    }
    client.described = true;
    EXPECT(sql_session_execute(client.session, "p", row_limit, &suspended));
    EXPECT(sql_session_sync(client.session));
    client.described = false;
    return session_output(&client);
}

TEST(sql_slot_advances, a_request_that_fails_consumes_nothing)
{
    open_slot();
    EXPECT_RUN(&client, "SELECT sum(1 / (xid - xid)) FROM " GET, "ERROR 22012");
    EXPECT_RUN(&client, "SELECT count(*) FROM " GET "; SELECT 1 / 0", "12\nERROR 22012");
    EXPECT_RUN(&client, "INSERT INTO t SELECT 1 FROM " GET, "ERROR 23505");
    client.gone = true;
    EXPECT_RUN(&client, "SELECT count(*) FROM " GET, "12\nERROR 08006");
    EXPECT_RUN(&other, COUNT_LEFT, "12");
    close_slot();
}

TEST(sql_slot_advances, calls_of_one_request_continue_each_other)
{
    open_slot();
    EXPECT_RUN(&client,
               "SELECT count(*) FROM pg_logical_slot_get_changes('s', NULL, 1); " COUNT_LEFT
               "; SELECT count(*) FROM pg_logical_slot_get_changes('s', NULL, 4)",
               "3\n9\n6");
    EXPECT_RUN(&other, COUNT_LEFT, "3");
    EXPECT_RUN(&client, "SELECT count(*) FROM " GET "; SELECT pg_drop_replication_slot('s') = ''",
               "3\nt");
    close_slot();
}

TEST(sql_slot_advances, neither_a_limit_clause_nor_a_rollback_keeps_changes)
{
    open_slot();
    EXPECT_RUN(&client, "BEGIN; SELECT 1 FROM " GET " LIMIT 1", "BEGIN\n1");
    EXPECT_RUN(&client, "ROLLBACK", "ROLLBACK");
    EXPECT_RUN(&other, COUNT_LEFT, "0");
    close_slot();
}

TEST(sql_slot_advances, an_abandoned_portal_consumes_the_complete_lsns_that_it_gave)
{
    open_slot();
    EXPECT_STR(fetch("SELECT 1 FROM " GET, 2), "1\n1\nWARNING 01000");
    EXPECT_RUN(&other, COUNT_LEFT, "12");
    EXPECT_STR(fetch("SELECT 1 FROM " GET, 5), "1\n1\n1\n1\n1\nWARNING 01000");
    EXPECT_RUN(&other, COUNT_LEFT, "9");
    EXPECT_STR(fetch("SELECT 1 FROM " GET, 3), "1\n1\n1\nWARNING 01000");
    EXPECT_RUN(&other, COUNT_LEFT, "6");
    EXPECT_STR(fetch("SELECT 1 FROM " GET " ORDER BY lsn DESC", 3), "1\n1\n1\nWARNING 01000");
    EXPECT_RUN(&other, COUNT_LEFT, "6");
    EXPECT_STR(fetch("SELECT count(*) FROM " GET, 1), "6");
    EXPECT_RUN(&other, COUNT_LEFT, "0");
    close_slot();
}

TEST(sql_slot_advances, calls_in_a_select_list_a_subquery_and_a_prepared_statement_consume)
{
    open_slot();
    EXPECT_RUN(&client, "SELECT (pg_logical_slot_get_changes('s', NULL, 1)).xid > 0", "t\nt\nt");
    EXPECT_RUN(&client, "SELECT (SELECT count(*) FROM pg_logical_slot_get_changes('s', NULL, 1))",
               "3");
    EXPECT_RUN(&client, "PREPARE g AS SELECT 1 FROM " GET, "PREPARE");
    EXPECT_STR(fetch("EXECUTE g", 4), "1\n1\n1\n1\nWARNING 01000");
    EXPECT_RUN(&other, COUNT_LEFT, "3");
    EXPECT_RUN(&client, "EXECUTE g", "1\n1\n1");
    EXPECT_RUN(&other, COUNT_LEFT, "0");
    close_slot();
}

TEST(sql_slot_advances, a_portal_that_is_read_in_steps_consumes_at_its_end)
{
    open_slot();
    EXPECT_RUN(&client, "BEGIN", "BEGIN");
    EXPECT_STR(fetch("SELECT 1 FROM " GET, 4), "1\n1\n1\n1");
    EXPECT_RUN(&other, COUNT_LEFT, "12");
    EXPECT_STR(fetch(NULL, 100), "1\n1\n1\n1\n1\n1\n1\n1");
    EXPECT_RUN(&other, COUNT_LEFT, "0");
    close_slot();
}

TEST(sql_slot_advances, a_cursor_that_is_closed_early_also_holds_back_later_calls)
{
    open_slot();
    EXPECT_RUN(&client,
               "BEGIN; DECLARE c CURSOR FOR SELECT 1 FROM pg_logical_slot_get_changes('s', NULL, "
               "9); FETCH 4 FROM c",
               "BEGIN\nDECLARE CURSOR\n1\n1\n1\n1");
    EXPECT_RUN(&client, "SELECT count(*) FROM " GET, "3");
    EXPECT_RUN(&other, COUNT_LEFT, "12");
    EXPECT_RUN(&client, "COMMIT", "WARNING 01000\nCOMMIT");
    EXPECT_RUN(&other, COUNT_LEFT, "9");
    close_slot();
}

static void consume_meanwhile(void *context)
{
    (void)context;
    EXPECT_RUN(&other, "SELECT count(*) FROM pg_logical_slot_get_changes('s', NULL, 1)", "3");
}

TEST(sql_slot_advances, a_failed_advance_is_an_error_unless_the_slot_may_have_moved)
{
    open_slot();
    node.before_proposal = consume_meanwhile;
    EXPECT_RUN(&client, "SELECT count(*) FROM " GET, "12\nERROR 55000");
    node.failure = ERR_UNKNOWN_OUTCOME;
    EXPECT_RUN(&client, "SELECT count(*) FROM " GET, "9\nWARNING 01000");
    EXPECT_CONTAINS(client.message, "may be read twice");
    close_slot();
}

static void update_meanwhile(void *context)
{
    (void)context;
    EXPECT_RUN(&other, "UPDATE total SET n = n + 100", "UPDATE 1");
}

TEST(sql_slot_advances, a_statement_that_runs_again_after_a_conflict_reads_the_same_changes)
{
    open_slot();
    EXPECT_RUN(&client,
               "CREATE TABLE total (ts timestamptz NOT NULL, n bigint) TAGS (k int NOT NULL) "
               "PRIMARY TAGS (k)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(&client, "INSERT INTO total VALUES (1, 0, 1)", "INSERT 0 1");
    node.before_proposal = update_meanwhile;
    EXPECT_RUN(&client,
               "UPDATE total SET n = n + (SELECT count(*) FROM pg_logical_slot_get_changes('s', "
               "NULL, 1) WHERE data LIKE '%\"n\":1}%')",
               "UPDATE 1");
    EXPECT_RUN(&client, "SELECT n FROM total", "101");
    close_slot();
}
