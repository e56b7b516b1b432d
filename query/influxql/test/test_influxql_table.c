/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/test/influxql_fixture.h"

TEST(influxql_table, simple_aggregates_share_one_scan)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL_HAS(&f, "EXPLAIN SELECT max(f), count(n) FROM cpu GROUP BY time(1h), host",
                        "Partial aggregates: max(f), count(n)");
    session_fixture_close(&f);
}

TEST(influxql_table, the_last_point_reads_one_row_of_each_series)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL_HAS(&f, "EXPLAIN SELECT * FROM cpu GROUP BY host ORDER BY time DESC LIMIT 1",
                        "Rows: the newest of each series");
    EXPECT_INFLUXQL(&f,
                    "SELECT n FROM cpu WHERE time < 30s GROUP BY host ORDER BY time DESC LIMIT 1",
                    "cpu,host=b,20,7\ncpu,host=a,0,4\n");
    session_fixture_close(&f);
}

TEST(influxql_table, a_time_that_influxdb_cannot_have_fails)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT(sql_session_query(f.client.session,
                             bytes_str("INSERT INTO cpu VALUES ('9999-01-01', 'a', 1)")));
    EXPECT_INFLUXQL_HAS(&f, "SELECT f FROM cpu", "outside the years 1677 to 2262");
    session_fixture_close(&f);
}
