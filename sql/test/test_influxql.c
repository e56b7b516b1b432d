/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/influxql_fixture.h"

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
