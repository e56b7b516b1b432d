/* SPDX-License-Identifier: Apache-2.0 */
/* ALTER SYSTEM, SHOW, pg_settings, pg_lsn and the sys_ spellings. */
#include "sql/test/session_fixture.h"

TEST(sql_parameters, alter_system_changes_the_cluster_setting)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "ALTER SYSTEM SET checkpoint_timeout = '10min'", "ALTER SYSTEM");
    EXPECT_STR(tsdb_setting(f.node.store.db, "ts.wal.checkpoint_interval"), "10m");
    EXPECT_RUN(c,
               "SELECT sys_reload_conf(); SHOW checkpoint_timeout; SHOW ts.wal.checkpoint_interval",
               "t\n10min\n10min");
    EXPECT_RUN(c,
               "SELECT setting, unit, boot_val, vartype, source FROM sys_settings WHERE name = "
               "'checkpoint_timeout'",
               "600|s|60|integer|configuration file");
    EXPECT_RUN(c, "ALTER SYSTEM SET max_wal_size TO 2048; SELECT current_setting('MAX_WAL_SIZE')",
               "ALTER SYSTEM\n2GB");
    EXPECT_RUN(c, "SET CLUSTER SETTING max_wal_size = '4GB'; SHOW CLUSTER SETTING max_wal_size",
               "SET CLUSTER SETTING\n4GiB");
    EXPECT_RUN(c, "ALTER SYSTEM RESET max_wal_size; SHOW max_wal_size", "ALTER SYSTEM\n1GB");
    EXPECT_RUN(c, "SELECT enumvals FROM pg_settings WHERE name = 'wal_level'",
               "{minimal,replica,logical}");
    EXPECT_CONTAINS(session_run(c, "SHOW ALL"), "\nwal_level|replica|");
    EXPECT_RUN(c, "SELECT name FROM pg_settings GROUP BY name HAVING count(*) > 1", "");
    session_fixture_close(&f);
}

TEST(sql_parameters, reset_all_follows_dependencies_and_keeps_the_names_with_a_dot)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    session_run(c, "ALTER SYSTEM SET max_wal_size = '8GB'; ALTER SYSTEM SET min_wal_size = '2GB'; "
                   "ALTER SYSTEM SET ts.dedup.rule = discard");
    EXPECT_STR(c->message, "");
    EXPECT_RUN(c,
               "ALTER SYSTEM RESET ALL; SHOW max_wal_size; SHOW min_wal_size; SHOW ts.dedup.rule",
               "ALTER SYSTEM\n1GB\n80MB\ndiscard");
    session_fixture_close(&f);
}

TEST(sql_parameters, a_refusal_says_what_is_allowed)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "ALTER SYSTEM SET wal_level = x", "ERROR 22023");
    EXPECT_STR(c->message, "invalid value for parameter \"wal_level\": \"x\"");
    EXPECT_STR(c->hint, "Available values: minimal, replica, logical.");
    EXPECT_RUN(c, "ALTER SYSTEM SET max_wal_size = '1MB'", "ERROR 22023");
    EXPECT_STR(c->message,
               "1MB is outside the valid range for parameter \"max_wal_size\" (32MB .. 16TB)");
    EXPECT_RUN(c, "ALTER SYSTEM SET fsync = maybe", "ERROR 22023");
    EXPECT_RUN(c, "ALTER SYSTEM SET wal_levl = replica", "ERROR 42704");
    EXPECT_STR(c->hint, "Did you mean \"wal_level\"?");
    EXPECT_RUN(c, "ALTER SYSTEM SET wal_segment_size = '64MB'", "ERROR 55P02");
    EXPECT_RUN(c, "SET checkpoint_timeout = '10min'", "ERROR 55P02");
    EXPECT_RUN(c, "SET synchronous_commit = sometimes", "ERROR 22023");
    EXPECT_RUN(c, "BEGIN; ALTER SYSTEM SET wal_level = logical", "BEGIN\nERROR 25001");
    EXPECT_RUN(c, "ROLLBACK; SHOW wal_level", "ROLLBACK\nreplica");
    session_fixture_close(&f);
}

TEST(sql_parameters, sys_names_find_the_catalog_unless_a_table_has_them)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(
        c,
        "SELECT sys_size_pretty(20480::int8), sys_class.relname FROM sys_class WHERE relname = 'm'",
        "20 kB|m");
    EXPECT_RUN(c, "SELECT count(*) > 0 FROM sys_catalog.sys_user", "t");
    EXPECT_RUN(c, "SELECT sys_catalog.sys_size_pretty(1::int8)", "1 bytes");
    EXPECT_RUN(c,
               "CREATE TABLE sys_user (ts TIMESTAMPTZ NOT NULL, v INT) TAGS (k INT NOT NULL) "
               "PRIMARY TAGS (k); SELECT count(*) FROM sys_user",
               "NOTICE 00000\nCREATE TABLE\n0");
    EXPECT_RUN(c, "DROP TABLE IF EXISTS sys_class", "NOTICE 00000\nDROP TABLE");
    EXPECT_RUN(c, "SELECT sys_nothing()", "ERROR 42883");
    session_fixture_close(&f);
}
