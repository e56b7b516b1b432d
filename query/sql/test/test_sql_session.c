/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/session_fixture.h"

static bool bind_texts(struct session_client *c, const char *portal, const char *statement,
                       const char *const *texts, size_t count)
{
    struct sql_argument arguments[8];
    for (size_t i = 0; i < count; i++) {
        arguments[i] = (struct sql_argument){.null = texts[i] == NULL,
                                             .data = bytes_str(texts[i] != NULL ? texts[i] : "")};
    }
    struct sql_bind_request request = {portal, statement, arguments, count, NULL, 0};
    return sql_session_bind(c->session, &request);
}

static bool parse(struct session_client *c, const char *name, const char *text)
{
    return sql_session_parse(c->session, name, bytes_str(text), NULL, 0);
}

/* Returns whether the portal is suspended. */
static bool execute(struct session_client *c, const char *portal, uint64_t limit)
{
    bool suspended = false;
    sql_session_execute(c->session, portal, limit, &suspended);
    return suspended;
}

TEST(sql_session, a_table_is_created_filled_and_read)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "CREATE TABLE t (ts timestamptz NOT NULL, v float8) TAGS (host text NOT NULL) "
               "PRIMARY TAGS (host)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "INSERT INTO t VALUES ('2024-01-01 00:00:00', 1.5, 'a'), (('now'), 2, 'b')",
               "INSERT 0 2");
    EXPECT_RUN(c, "SELECT * FROM t ORDER BY ts",
               "2024-01-01 00:00:00+00|1.5|a\n2024-01-02 03:04:05+00|2|b");
    EXPECT_STR(c->tag, "SELECT 2");
    EXPECT_RUN(c, " -- nothing", "EMPTY");
    session_fixture_close(&f);
}

TEST(sql_session, an_error_ends_the_query_and_has_a_position_in_characters)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "SELECT 'ü'; SELECT nope; SELECT 3", "ü\nERROR 42703");
    EXPECT_UINT(c->position, 20);
    EXPECT_RUN(c, "SELECT 1; SELEC 2", "ERROR 42601");
    EXPECT_RUN(c, "SELECT $1", "ERROR 42P02");
    c->gone = true;
    EXPECT_RUN(c, "SELECT 1", "1\nERROR 08006");
    session_fixture_close(&f);
}

TEST(sql_session, a_failed_commit_comes_instead_of_the_last_tag)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    f.node.failure = ERR_UNKNOWN_OUTCOME;
    EXPECT_RUN(c, "INSERT INTO m (time, host) VALUES (1, 'a')", "ERROR 40003");
    session_fixture_close(&f);
}

TEST(sql_session, a_prepared_insert_infers_its_types_and_needs_no_barrier)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    struct sql_description d;
    EXPECT(parse(c, "s", "INSERT INTO m (time, x, host) VALUES ($1, $2, $3)"));
    EXPECT(sql_session_describe_statement(c->session, "s", &d));
    REQUIRE_UINT(d.parameter_count, 3);
    EXPECT_UINT(d.parameter_oids[0], 1184);
    EXPECT_UINT(d.parameter_oids[1], 701);
    EXPECT(!d.shape.returns_rows);
    EXPECT(bind_texts(c, "", "s", (const char *[]){"2024-01-01", NULL, "a"}, 3));
    EXPECT(!execute(c, "", 0));
    EXPECT(sql_session_sync(c->session));
    EXPECT_STR(session_output(c), "INSERT 0 1");
    EXPECT_UINT(f.node.barrier_count, 0);
    EXPECT_UINT(f.node.proposal_count, 1);
    EXPECT(!bind_texts(c, "", "s", (const char *[]){"2024-01-01", "x", "a"}, 3));
    EXPECT_STR(c->where, "parameter $2");
    EXPECT(!bind_texts(c, "", "s", NULL, 0));
    EXPECT(!parse(c, "s", "SELECT 1"));
    EXPECT(!parse(c, "", "SELECT 1; SELECT 2"));
    EXPECT_STR(session_output(c), "ERROR 22P02\nERROR 08P01\nERROR 42P05\nERROR 42601");
    EXPECT_RUN(c, "SELECT x, host FROM m", "NULL|a");
    session_fixture_close(&f);
}

TEST(sql_session, a_portal_is_suspended_and_ends_with_its_transaction)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT(parse(c, "", "VALUES (1), (2), (3)"));
    EXPECT(bind_texts(c, "p", "", NULL, 0));
    sql_session_close_statement(c->session, "");
    EXPECT(execute(c, "p", 2));
    EXPECT(!execute(c, "p", 2));
    EXPECT(sql_session_sync(c->session));
    EXPECT(!execute(c, "p", 2));
    EXPECT_STR(session_output(c), "1\n2\n3\nSELECT 1\nERROR 34000");
    session_fixture_close(&f);
}

TEST(sql_session, a_prepared_query_follows_its_table_unless_the_result_changes)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT(parse(c, "all", "SELECT * FROM m"));
    EXPECT(parse(c, "count", "SELECT count(*) FROM m"));
    EXPECT_OK(drop_table(&f.node.store, "m"));
    EXPECT_RUN(c, "CREATE TABLE m (ts timestamptz PRIMARY KEY); INSERT INTO m VALUES (1)",
               "NOTICE 00000\nCREATE TABLE\nINSERT 0 1");
    EXPECT(bind_texts(c, "", "count", NULL, 0));
    EXPECT(!execute(c, "", 0));
    EXPECT(!bind_texts(c, "", "all", NULL, 0));
    EXPECT_STR(session_output(c), "1\nSELECT 1\nERROR 0A000");
    session_fixture_close(&f);
}

TEST(sql_session, a_lagging_node_catches_up_before_it_misses_a_table)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    f.node.lagging = tsdb_catalog(f.node.store.db);
    EXPECT_OK(create_table(&f.node.store, "n"));
    EXPECT_RUN(c, "INSERT INTO n (time, host) VALUES (1, 'a')", "INSERT 0 1");
    EXPECT_UINT(f.node.barrier_count, 1);
    EXPECT_RUN(c, "SET stale_reads = on; SELECT count(*) FROM n", "SET\n1");
    EXPECT_UINT(f.node.barrier_count, 1);
    session_fixture_close(&f);
}

TEST(sql_session, a_computation_offers_its_core_after_each_batch)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    f.node.offer_count = 0;
    EXPECT_RUN(c, "SELECT count(*) FROM generate_series(1, 100000)", "100000");
    EXPECT(f.node.offer_count >= 100000 / SQL_LIMIT_BATCH_ROWS);
    session_fixture_close(&f);
}

TEST(sql_session, a_timeout_stops_a_statement_and_an_idle_cancel_does_not)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    sql_session_cancel(c->session);
    EXPECT_RUN(c, "SET statement_timeout = '1s'", "SET");
    f.node.tick_ms = 10;
    EXPECT_RUN(c, "SELECT 1", "1");
    EXPECT_RUN(c, "SELECT count(*) FROM generate_series(1, 100000000)", "ERROR 57014");
    EXPECT_CONTAINS(c->message, "statement timeout");
    sql_session_terminate(c->session);
    EXPECT_RUN(c, "SELECT 1", "ERROR 57014");
    session_fixture_close(&f);
}

TEST(sql_session, transaction_timeout_counts_statements_and_pauses_together)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    enum sql_idle_limit limit = SQL_IDLE_IN_TRANSACTION;
    EXPECT_RUN(c, "SET transaction_timeout = '1s'", "SET");
    f.node.monotonic_ms += 5000;
    EXPECT_UINT(sql_session_idle_timeout_ms(c->session, &limit), 0);
    EXPECT_RUN(c, "BEGIN", "BEGIN");
    f.node.monotonic_ms += 900;
    EXPECT_RUN(c, "COMMIT; BEGIN", "COMMIT\nBEGIN");
    f.node.monotonic_ms += 600;
    EXPECT_UINT(sql_session_idle_timeout_ms(c->session, &limit), 400);
    EXPECT(limit == SQL_IDLE_TRANSACTION_TIMEOUT);
    EXPECT_RUN(c, "SET idle_in_transaction_session_timeout = 100", "SET");
    EXPECT_UINT(sql_session_idle_timeout_ms(c->session, &limit), 100);
    EXPECT(limit == SQL_IDLE_IN_TRANSACTION);
    f.node.tick_ms = 10;
    EXPECT_RUN(c, "SELECT count(*) FROM generate_series(1, 100000000)", "FATAL 25P04");
    session_fixture_close(&f);
}

static void expect_startup(struct session_node *node, const char *name, const char *value,
                           const char *text, const char *want)
{
    struct session_client c;
    const struct sql_startup_parameter parameters[] = {{"user", "tester"}, {name, value}};
    session_connect_with(&c, node, parameters, SQL_COUNT(parameters));
    EXPECT_STR(c.session != NULL ? session_run(&c, text) : session_output(&c), want);
    session_disconnect(&c);
}

TEST(sql_session, the_startup_message_chooses_the_database_and_the_settings)
{
    struct session_node node;
    session_node_open(&node);
    expect_startup(&node, "database", "defaultdb", "SELECT count(*) FROM d.m", "0");
    expect_startup(&node, "database", "tester", "SHOW database", "defaultdb");
    expect_startup(&node, "database", "nope", "", "FATAL 3D000");
    expect_startup(&node, "client_encoding", "'utf-8'", "SHOW client_encoding", "UTF8");
    expect_startup(&node, "client_encoding", "EUC_JP", "", "FATAL 0A000");
    expect_startup(&node, "options", "-c statement-timeout=5000 --application_name=a\\ b",
                   "RESET ALL; SHOW statement_timeout; SHOW application_name", "RESET\n5s\na b");
    expect_startup(&node, "options", "-x", "", "FATAL 42601");
    session_node_close(&node);
}
