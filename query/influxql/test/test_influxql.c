/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/test/influxql_fixture.h"

TEST(influxql, no_statement_runs_unless_all_are_parsed)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL_HAS(&f, "DROP MEASUREMENT cpu; SELECT", "statement 2 (none has run)");
    EXPECT_INFLUXQL(&f, "SELECT count(f) FROM cpu", "cpu,,0,4\n");
    session_fixture_close(&f);
}

TEST(influxql, no_statement_runs_after_one_has_failed)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SELECT foo(f) FROM cpu; DROP MEASUREMENT cpu",
                    "undefined function foo()\n\nerror\nnot executed\n");
    EXPECT_INFLUXQL(&f, "SELECT count(f) FROM cpu", "cpu,,0,4\n");
    session_fixture_close(&f);
}

TEST(influxql, a_statement_sees_what_the_one_before_it_has_deleted)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(
        &f, "DELETE FROM cpu WHERE time < 10s; DROP SERIES WHERE host = 'b'; SELECT f FROM cpu",
        "cpu,,10,3.5\ncpu,,40,9\n");
    EXPECT_INFLUXQL(&f, "DROP MEASUREMENT cpu; SHOW MEASUREMENTS", "measurements,,m\n");
    session_fixture_close(&f);
}

TEST(influxql, one_request_manages_databases_and_queries)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f,
                    "CREATE DATABASE x WITH DURATION 90m NAME brief; SHOW MEASUREMENTS ON x; "
                    "SHOW SUBSCRIPTIONS; SHOW RETENTION POLICIES ON x",
                    ",,brief,1h30m0s,168h0m0s,1,true\n");
    EXPECT_INFLUXQL(&f, "DROP DATABASE x; SHOW MEASUREMENTS ON x", "database not found: x\n");
    session_fixture_close(&f);
}

TEST(influxql, a_condition_of_show_means_the_tags)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT(sql_session_query(
        f.client.session,
        bytes_str("CREATE TABLE web (ts timestamptz, s text, s_field int, PRIMARY KEY (ts, s)); "
                  "INSERT INTO web VALUES (now(), 'x', 1), (now(), 'z', 2)")));
    EXPECT_INFLUXQL(&f, "SHOW MEASUREMENTS WHERE s = 'x'", "measurements,,web\n");
    EXPECT_INFLUXQL(&f, "SHOW TAG VALUES FROM web WITH KEY = s WHERE s = 'z'", "web,,s,z\n");
    EXPECT_INFLUXQL_HAS(&f, "SHOW SERIES FROM cpu WHERE s = 'x'", "fields not supported");
    EXPECT_INFLUXQL_HAS(&f, "DELETE WHERE s != 'x'", "fields not supported");
    session_fixture_close(&f);
}

TEST(influxql, show_follows_influxdb_for_unknown_names)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SHOW TAG KEYS FROM \"default\".cpu", "cpu,,host\n");
    EXPECT_INFLUXQL(&f, "SHOW MEASUREMENT EXACT CARDINALITY FROM /none/", "");
    EXPECT_INFLUXQL_HAS(&f, "SHOW TAG FROM cpu", "found FROM, expected KEYS, VALUES");
    session_fixture_close(&f);
}
