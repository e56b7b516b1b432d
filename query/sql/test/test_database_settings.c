/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/database_settings.h"

#include "sql/test/tables_fixture.h"

#define STORED                                                                                     \
    "SELECT datname, setrole, setconfig FROM pg_db_role_setting JOIN pg_database d ON d.oid = "    \
    "setdatabase"
#define KEYED " (ts timestamp, k int, PRIMARY KEY (k, ts))"

static struct session_client *open_fixture(struct session_fixture *f)
{
    session_node_open(&f->node);
    session_connect(&f->client, &f->node);
    return &f->client;
}

/* The output of a new session, from its start on. */
static void expect_session(struct session_fixture *f, const char *database, const char *options,
                           const char *text, const char *want)
{
    const struct sql_startup_parameter parameters[] = {
        {"user", "tester"}, {"options", options}, {"database", database}};
    struct session_client c;
    test_context("%s %s", database, options);
    session_connect_with(&c, &f->node, parameters, SQL_COUNT(parameters));
    REQUIRE(c.session != NULL);
    EXPECT_RUN(&c, text, want);
    session_disconnect(&c);
}

TEST(database_settings, new_sessions_of_the_database_take_them_unless_they_have_their_own)
{
    struct session_fixture f;
    struct session_client *c = open_fixture(&f);
    EXPECT_RUN(c, "ALTER DATABASE d SET statement_timeout TO '5s'; SHOW statement_timeout",
               "ALTER DATABASE\n0");
    PREPARE(c, "ALTER DATABASE d SET TIME ZONE -2; ALTER DATABASE d SET app.tenant = 'a=b'");
    expect_session(&f, "d", "", "SELECT now(), current_setting('app.tenant')",
                   "2024-01-02 01:04:05-02|a=b");
    expect_session(&f, "d", "", "SET statement_timeout = 1000; RESET ALL; SHOW statement_timeout",
                   "SET\nRESET\n5s");
    expect_session(&f, "d", "-c statement_timeout=0", "RESET ALL; SHOW statement_timeout",
                   "RESET\n0");
    expect_session(&f, "defaultdb", "", "SHOW statement_timeout", "0");
    expect_session(&f, "d", "-c lock_timeout=1s",
                   "SET jit = on; SELECT source, reset_val FROM pg_settings WHERE name IN ('jit', "
                   "'lock_timeout', 'statement_timeout', 'work_mem')",
                   "SET\nsession|off\nclient|1s\ndatabase|5s\ndefault|256MB");
    PREPARE(c, "ALTER DATABASE defaultdb SET work_mem = '1MB'");
    expect_session(&f, "", "", "SHOW work_mem", "1MB");
    session_fixture_close(&f);
}

TEST(database_settings, they_are_set_replaced_reset_and_listed)
{
    static const char *const cases[][2] = {
        {STORED, ""},
        {"ALTER DATABASE d SET timezone = 'UTC'; ALTER DATABASE d SET search_path = a, "
         "public; " STORED,
         "ALTER DATABASE\nALTER DATABASE\nd|0|{TimeZone=UTC,\"search_path=a, public\"}"},
        {"SET timezone = 'Asia/Kolkata'; ALTER DATABASE d SET \"TIMEZONE\" FROM CURRENT; " STORED,
         "SET\nALTER DATABASE\nd|0|{TimeZone=Asia/Kolkata,\"search_path=a, public\"}"},
        {"ALTER DATABASE d RESET TIME ZONE; ALTER DATABASE d SET a.b = ''; " STORED,
         "ALTER DATABASE\nALTER DATABASE\nd|0|{\"search_path=a, public\",a.b=}"},
        {"ALTER DATABASE d SET search_path TO DEFAULT; ALTER DATABASE d RESET jit; " STORED,
         "ALTER DATABASE\nALTER DATABASE\nd|0|{a.b=}"},
        {"ALTER DATABASE d SET RETENTIONS = 1d; " STORED,
         "NOTICE 00000\nNOTICE 00000\nALTER DATABASE\nd|0|{a.b=,retentions=1d}"},
        {"ALTER DATABASE d RESET ALL; " STORED, "ALTER DATABASE\nd|0|{retentions=1d}"},
        {"CREATE DATABASE e; ALTER DATABASE e SET jit = on; DROP DATABASE e",
         "CREATE DATABASE\nALTER DATABASE\nDROP DATABASE"},
        {"CREATE DATABASE e; " STORED, "CREATE DATABASE\nd|0|{retentions=1d}"},
    };
    struct session_fixture f;
    struct session_client *c = open_fixture(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(database_settings, what_a_session_could_not_set_is_refused)
{
    static const char *const cases[][2] = {
        {"ALTER DATABASE d SET nonsense = 1", "ERROR 42704"},
        {"ALTER DATABASE d RESET nonsense", "ERROR 42704"},
        {"ALTER DATABASE d SET a.b FROM CURRENT", "ERROR 42704"},
        {"ALTER DATABASE d SET statement_timeout = 'soon'", "ERROR 22023"},
        {"ALTER DATABASE d SET timezone = 'Nowhere/Land'", "ERROR 22023"},
        {"ALTER DATABASE d SET ordinary_keys = maybe", "ERROR 22023"},
        {"ALTER DATABASE d SET server_version = 9", "ERROR 55P02"},
        {"ALTER DATABASE d SET checkpoint_timeout = '1min'", "ERROR 55P02"},
        {"ALTER DATABASE d SET database = d", "ERROR 55P02"},
        {"ALTER DATABASE d SET TABLESPACE t", "ERROR 0A000"},
        {"ALTER DATABASE nope SET jit = on", "ERROR 3D000"},
        {"SELECT set_config('a.b', repeat('x', 1024), false) = ''; ALTER DATABASE d SET a.b FROM "
         "CURRENT",
         "f\nERROR 54000"},
        {STORED, ""},
    };
    struct session_fixture f;
    struct session_client *c = open_fixture(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(database_settings, one_that_a_node_refuses_later_only_warns)
{
    struct session_fixture f;
    struct session_client *c = open_fixture(&f);
    struct buf body = {0};
    wire_put_str(&body, 1, "d");
    wire_put_str(&body, 2, "TimeZone");
    wire_put_str(&body, 3, "Nowhere/Land");
    EXPECT_OK(apply_body(&f.node.store, COMMAND_DATABASE_SETTING, buf_bytes(&body)));
    buf_deinit(&body);
    PREPARE(c, "ALTER DATABASE d SET jit = on");
    expect_session(&f, "d", "", "SHOW timezone; SHOW jit", "WARNING 22023\nUTC\non");
    session_fixture_close(&f);
}

TEST(database_settings, ordinary_keys_follows_the_database_of_the_new_table)
{
    static const char *const cases[][2] = {
        {"INSERT INTO before VALUES (now(), 1), (now(), 1)", "INSERT 0 2"},
        {"INSERT INTO a VALUES (now(), 1), (now(), 1)", "ERROR 23505"},
        {"SHOW ordinary_keys", "on"},
        {"CREATE TABLE defaultdb.b" KEYED "; INSERT INTO defaultdb.b VALUES (now(), 1), (now(), 1)",
         "NOTICE 00000\nCREATE TABLE\nINSERT 0 2"},
        {"CREATE TABLE t (ts timestamptz NOT NULL, v int) TAGS (k int NOT NULL) PRIMARY TAGS (k); "
         "INSERT INTO t VALUES (now(), 1, 1), (now(), 2, 1)",
         "NOTICE 00000\nCREATE TABLE\nINSERT 0 2"},
        {"CREATE TABLE u (ts timestamptz PRIMARY KEY) TAGS (k int); INSERT INTO u VALUES (now()), "
         "(now())",
         "NOTICE 00000\nCREATE TABLE\nINSERT 0 2"},
        {"CREATE TABLE n (id int PRIMARY KEY)", "CREATE TABLE"},
        {"SET ordinary_keys = off; CREATE TABLE own" KEYED
         "; INSERT INTO own VALUES (now(), 1), (now(), 1)",
         "SET\nNOTICE 00000\nCREATE TABLE\nINSERT 0 2"},
        {"RESET ordinary_keys; SHOW ordinary_keys", "RESET\non"},
    };
    struct session_fixture f;
    struct session_client *c = open_fixture(&f);
    PREPARE(c, "CREATE TABLE before" KEYED);
    EXPECT_CONTAINS(c->message, "ALTER DATABASE d SET ordinary_keys = on");
    PREPARE(c, "ALTER DATABASE d SET ordinary_keys = true; CREATE TABLE a" KEYED);
    EXPECT_CONTAINS(c->message, "\"a\" is an ordinary table, because ordinary_keys is on");
    EXPECT_CASES(c, cases);
    expect_session(&f, "defaultdb", "",
                   "SHOW ordinary_keys; CREATE TABLE d.e" KEYED
                   "; INSERT INTO d.e VALUES (now(), 1), (now(), 1)",
                   "off\nNOTICE 00000\nCREATE TABLE\nERROR 23505");
    session_fixture_close(&f);
}

TEST(database_settings, a_search_path_without_public_gets_a_warning_wherever_it_is_set)
{
    static const char *const cases[][2] = {
        {"SET search_path = tenant_a", "WARNING 01000\nSET"},
        {"SET SCHEMA 'public_old'", "WARNING 01000\nSET"},
        {"SET search_path = 'a, public'", "WARNING 01000\nSET"},
        {"SET LOCAL search_path = \"PUBLIC\"", "WARNING 01000\nSET"},
        {"SELECT set_config('search_path', 'a,b', false)", "WARNING 01000\na,b"},
        {"SELECT set_config('search_path', 'a,PUBLIC', false)", "a,PUBLIC"},
        {"SELECT set_config('search_path', '\"public\" , a', false)", "\"public\" , a"},
        {"SET search_path = ''; SELECT set_config('search_path', '', false) = ''", "SET\nt"},
        {"RESET search_path", "RESET"},
        {"ALTER DATABASE d SET search_path = tenant_a", "WARNING 01000\nALTER DATABASE"},
    };
    struct session_fixture f;
    struct session_client *c = open_fixture(&f);
    EXPECT_CASES(c, cases);
    expect_session(&f, "d", "", "SHOW search_path", "WARNING 01000\ntenant_a");
    expect_session(&f, "d", "-c search_path=public", "SHOW search_path", "public");
    expect_session(&f, "defaultdb", "-c search_path=b", "SHOW search_path", "WARNING 01000\nb");
    session_fixture_close(&f);
}
