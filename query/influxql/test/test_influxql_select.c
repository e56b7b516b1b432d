/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/test/influxql_fixture.h"

TEST(influxql_select, a_lone_selector_keeps_its_row)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SELECT max(f), host FROM cpu", "cpu,,40,9,a\n");
    EXPECT_INFLUXQL(&f, "SELECT min(f) FROM cpu GROUP BY host",
                    "cpu,host=a,0,1.5\ncpu,host=b,20,2\n");
    EXPECT_INFLUXQL(&f, "SELECT max(f), min(f) FROM cpu", "cpu,,0,9,1.5\n");
    session_fixture_close(&f);
}

TEST(influxql_select, a_limit_counts_the_buckets_that_have_the_field)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT(sql_session_query(
        f.client.session,
        bytes_str("INSERT INTO cpu (ts, host, f) VALUES (to_timestamp(11), 'a', 0)")));
    EXPECT_INFLUXQL(&f,
                    "SELECT max(n) FROM cpu WHERE time > 0 GROUP BY time(1s) fill(none) LIMIT 1",
                    "cpu,,20,7\n");
    session_fixture_close(&f);
}

TEST(influxql_select, the_series_of_a_subquery_join_with_their_columns)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f,
                    "SELECT sum(x) FROM (SELECT max(f) AS x, max(n) AS y FROM cpu GROUP BY "
                    "time(30s), host) WHERE y < 8 AND time >= 5s AND time < 1m GROUP BY time(1m)",
                    "cpu,,0,2\n");
    EXPECT_INFLUXQL(&f,
                    "SELECT x, y FROM (SELECT max(f) AS x FROM cpu), (SELECT min(n) AS y FROM cpu)",
                    "cpu,,0,,4\ncpu,,40,9,\n");
    session_fixture_close(&f);
}
