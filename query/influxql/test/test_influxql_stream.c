/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/test/influxql_fixture.h"

TEST(influxql_stream, empty_buckets_are_filled)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(
        &f, "SELECT max(n) FROM cpu WHERE host = 'a' AND time < 1m GROUP BY time(20s) fill(linear)",
        "cpu,,0,4\ncpu,,20,6\ncpu,,40,9\n");
    EXPECT_INFLUXQL(&f, "SELECT count(n), sum(n) FROM cpu WHERE time < 20s GROUP BY time(10s)",
                    "cpu,,0,1,4\ncpu,,10,0,\n");
    session_fixture_close(&f);
}

TEST(influxql_stream, a_derivative_reads_the_bucket_before_the_range)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f,
                    "SELECT derivative(last(f), 1s) FROM cpu WHERE time >= 10s AND time < 20s "
                    "GROUP BY time(10s)",
                    "cpu,,10,0.2\n");
    session_fixture_close(&f);
}

TEST(influxql_stream, a_bucket_without_a_percentile_does_not_end_the_series)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(
        &f, "SELECT percentile(f, 20) FROM cpu WHERE time < 1m GROUP BY time(1m, 5s) fill(none)",
        "cpu,,5,2\n");
    session_fixture_close(&f);
}

TEST(influxql_stream, top_follows_the_order_of_the_query)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SELECT top(f, 2) FROM cpu ORDER BY time DESC LIMIT 2",
                    "cpu,,40,9\ncpu,,10,3.5\n");
    session_fixture_close(&f);
}

TEST(influxql_stream, each_series_has_its_integral)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SELECT integral(n) FROM cpu WHERE time >= -1s GROUP BY host",
                    "cpu,host=a,-1,260\ncpu,host=b,-1,0\n");
    session_fixture_close(&f);
}
