/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/session_fixture.h"

TEST(sql_variables, values_are_checked_and_kept_in_canonical_form)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "SET statement_timeout TO 120000; SHOW Statement_Timeout", "SET\n2min");
    EXPECT_RUN(c, "SET SESSION datestyle = iso, mdy; SHOW DateStyle", "SET\nISO, MDY");
    EXPECT_RUN(c, "SET search_path = '$user', public; SHOW search_path", "SET\n\"$user\", public");
    EXPECT_RUN(c, "SET extra_float_digits = -1; SET my.own = 'x'; SHOW my.own", "SET\nSET\nx");
    EXPECT_RUN(c, "SET statement_timeout = 'soon'", "ERROR 22023");
    EXPECT_RUN(c, "SET lock_timeout = '1 hour 30m'; SHOW lock_timeout", "SET\n90min");
    EXPECT_RUN(c, "SET datestyle = 'German'", "ERROR 0A000");
    EXPECT_RUN(c, "SET standard_conforming_strings = off", "ERROR 0A000");
    EXPECT_RUN(c, "SET server_version = '1'", "ERROR 55P02");
    EXPECT_RUN(c, "SET ts.wal.wal_level = 1", "ERROR 55P02");
    EXPECT_CONTAINS(c->hint, "SET CLUSTER SETTING");
    EXPECT_RUN(c, "SET stale_read = on", "ERROR 42704");
    EXPECT_CONTAINS(c->hint, "stale_reads");
    EXPECT_RUN(c, "SHOW nothing", "ERROR 42704");
    EXPECT_CONTAINS(session_run(c, "SHOW ALL"), "\nstatement_timeout|2min|");
    EXPECT_RUN(c, "DISCARD ALL; SHOW statement_timeout", "DISCARD ALL\n0");
    session_fixture_close(&f);
}

TEST(sql_variables, the_time_zone_applies_at_once_and_is_reported)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_CONTAINS((const char *)c->parameters.data, "session_authorization=tester\n");
    buf_reset(&c->parameters);
    EXPECT_RUN(c, "SET TIME ZONE 'europe/berlin'; SELECT 'now'::timestamptz",
               "SET\n2024-01-02 04:04:05+01");
    EXPECT_STR((const char *)c->parameters.data, "TimeZone=Europe/Berlin\n");
    EXPECT_RUN(c, "SET TIME ZONE 'CET'; SELECT '2024-07-01 12:00 CET'::timestamptz",
               "SET\n2024-07-01 13:00:00+02");
    EXPECT_RUN(c, "SET TIME ZONE -7; SELECT 'now'::timestamptz", "SET\n2024-01-01 20:04:05-07");
    EXPECT_RUN(c, "SET TIME ZONE INTERVAL '+05:30' HOUR TO MINUTE; SELECT 'now'::timestamptz",
               "SET\n2024-01-02 08:34:05+05:30");
    EXPECT_RUN(c, "SET timezone = 'Mars/Olympus'", "ERROR 22023");
    EXPECT_RUN(c, "RESET TIME ZONE; SHOW TIME ZONE", "RESET\nUTC");
    session_fixture_close(&f);
}

TEST(sql_variables, a_change_follows_its_transaction)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "SET application_name = a; SET LOCAL application_name = b; SHOW application_name",
               "SET\nSET\nb");
    EXPECT_RUN(c, "SET application_name = c; SELECT nope", "SET\nERROR 42703");
    EXPECT_RUN(c, "SHOW application_name", "a");
    EXPECT_RUN(c, "SELECT set_config('application_name', 'd', false)", "d");
    EXPECT_RUN(c, "SELECT current_setting('application_name')", "d");
    session_fixture_close(&f);
}

TEST(sql_variables, use_changes_the_database)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "USE defaultdb; SELECT count(*) FROM d.m", "SET\n0");
    EXPECT_RUN(c, "SELECT count(*) FROM m", "ERROR 42P01");
    EXPECT_RUN(c, "USE nope", "ERROR 3D000");
    session_fixture_close(&f);
}
