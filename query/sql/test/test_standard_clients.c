/* SPDX-License-Identifier: Apache-2.0 */
/* What PostgreSQL's tools and drivers send when they connect, and what they learn of the node. */
#include "sql/test/session_fixture.h"

/* The session's database, or the error that refused the connection. */
static const char *connected(struct session_node *node, const char *name, const char *value)
{
    static char text[64];
    struct session_client c;
    const struct sql_startup_parameter parameters[] = {{"user", "tester"}, {name, value}};
    session_connect_with(&c, node, parameters, SQL_COUNT(parameters));
    (void)snprintf(text, sizeof text, "%s",
                   c.session != NULL ? session_run(&c, "SHOW database") : session_output(&c));
    session_disconnect(&c);
    return text;
}

TEST(standard_clients, the_databases_of_the_tools_mean_the_default_unless_they_exist)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_STR(connected(&f.node, "database", "postgres"), "defaultdb");
    EXPECT_STR(connected(&f.node, "database", "template1"), "defaultdb");
    EXPECT_STR(connected(&f.node, "database", "postgre"), "FATAL 3D000");
    EXPECT_RUN(c, "CREATE DATABASE postgres TEMPLATE template0 ENCODING 'utf_8'",
               "CREATE DATABASE");
    EXPECT_STR(connected(&f.node, "database", "postgres"), "postgres");
    EXPECT_RUN(c, "CREATE DATABASE copy TEMPLATE d", "ERROR 0A000");
    session_fixture_close(&f);
}

TEST(standard_clients, harmless_startup_parameters_are_accepted)
{
    static const char *const harmless[][2] = {
        {"ssl_renegotiation_limit", "0"},
        {"replication", "false"},
        {"geqo", "off"},
        {"tcp_keepalives_idle", "60"},
        {"enable_seqscan", "off"},
        {"plan_cache_mode", "force_custom_plan"},
        {"options", "-c tcp_user_timeout=5s --random-page-cost=1.1"}};
    struct session_node node;
    session_node_open(&node);
    for (size_t i = 0; i < SQL_COUNT(harmless); i++) {
        EXPECT_STR(connected(&node, harmless[i][0], harmless[i][1]), "defaultdb");
    }
    EXPECT_STR(connected(&node, "replication", "true"), "FATAL 0A000");
    EXPECT_STR(connected(&node, "replication", "database"), "FATAL 0A000");
    EXPECT_STR(connected(&node, "plan_cache_mode", "never"), "FATAL 22023");
    session_node_close(&node);
}

TEST(standard_clients, a_node_that_is_cut_off_reports_itself_as_read_only)
{
    static const char ask[] = "SELECT pg_is_in_recovery(), current_setting('in_hot_standby'), "
                              "current_setting('transaction_read_only')";
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, ask, "f|off|off");
    f.node.cut_off = true;
    EXPECT_RUN(c, "BEGIN; RESET ALL", "BEGIN\nRESET");
    EXPECT(strstr((const char *)c->parameters.data, "in_hot_standby=on\n") != NULL);
    EXPECT_RUN(c, "ROLLBACK", "ROLLBACK");
    EXPECT_RUN(c, ask, "t|on|on");
    buf_reset(&c->parameters);
    f.node.cut_off = false;
    EXPECT_RUN(c, ask, "f|off|off");
    EXPECT_STR((const char *)c->parameters.data, "in_hot_standby=off\n");
    session_fixture_close(&f);
}

/* The majority may have created the database, so the session must not get the default instead. */
TEST(standard_clients, a_node_that_is_cut_off_refuses_an_unknown_database_without_waiting)
{
    struct session_node node;
    session_node_open(&node);
    node.cut_off = true;
    EXPECT_STR(connected(&node, "database", "d"), "d");
    EXPECT_STR(connected(&node, "database", "postgres"), "FATAL 57P03");
    EXPECT_STR(connected(&node, "database", "other"), "FATAL 57P03");
    EXPECT_UINT(node.barrier_count, 0);
    session_node_close(&node);
}

TEST(standard_clients, a_vacuum_of_system_catalogs_does_nothing)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "VACUUM (ANALYZE, INDEX_CLEANUP FALSE) pg_catalog.pg_database", "VACUUM");
    EXPECT_UINT(f.node.proposal_count, 0);
    EXPECT_RUN(c, "ANALYZE pg_class, m", "ANALYZE");
    EXPECT_UINT(f.node.proposal_count, 1);
    session_fixture_close(&f);
}

TEST(standard_clients, a_role_says_whether_it_can_log_in)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CREATE ROLE tester LOGIN", "ERROR 42601");
    EXPECT_RUN(c, "CREATE USER tester PASSWORD 'x'", "NOTICE 00000\nCREATE ROLE");
    session_disconnect(c);
    session_connect(c, &f.node);
    EXPECT_RUN(c, "CREATE ROLE a PASSWORD 'x'", "NOTICE 00000\nCREATE ROLE");
    EXPECT(strstr(c->message, "can log in with its password") != NULL);
    EXPECT_RUN(c, "CREATE ROLE b PASSWORD 'x' SUPERUSER CREATEDB CREATEROLE LOGIN", "CREATE ROLE");
    EXPECT_RUN(c, "CREATE USER c", "NOTICE 00000\nCREATE ROLE");
    EXPECT(strstr(c->message, "has no password") != NULL);
    EXPECT_RUN(c, "CREATE ROLE d PASSWORD 'x' CREATEDB", "ERROR 0A000");
    session_fixture_close(&f);
}

TEST(standard_clients, a_full_catalog_refuses_a_definition_without_proposing_it)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    char text[64];
    for (size_t i = 1; i < LIMIT_DATABASES_MAX; i++) {
        (void)snprintf(text, sizeof text, "CREATE DATABASE d%zu", i);
        EXPECT_RUN(c, text, "CREATE DATABASE");
    }
    size_t proposal_count = f.node.proposal_count;
    EXPECT_RUN(c, "CREATE DATABASE more", "ERROR 54000");
    EXPECT_UINT(f.node.proposal_count, proposal_count);
    EXPECT_RUN(c, "CREATE DATABASE IF NOT EXISTS d1", "NOTICE 42P04\nCREATE DATABASE");
    session_fixture_close(&f);
}
