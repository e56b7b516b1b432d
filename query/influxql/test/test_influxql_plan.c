/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/test/influxql_fixture.h"

TEST(influxql_plan, columns_get_distinct_names)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL_HAS(&f, "SHOW TAG KEYS FROM cpu; SELECT f, f, n AS f_1, f + n FROM cpu",
                        "name,tags,time,f,f_2,f_1,f_n\n");
    EXPECT_INFLUXQL_HAS(&f, "SHOW TAG KEYS FROM cpu; SELECT mean(*) FROM cpu",
                        "name,tags,time,mean_f,mean_n\n");
    session_fixture_close(&f);
}

TEST(influxql_plan, wrong_combinations_are_refused)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL_HAS(&f, "SELECT mean(f), n FROM cpu", "mixing aggregate and non-aggregate");
    EXPECT_INFLUXQL_HAS(&f, "SELECT max(*), host FROM cpu", "mixing multiple selector");
    EXPECT_INFLUXQL_HAS(&f, "SELECT mean(s) FROM cpu", "mean(): string");
    EXPECT_INFLUXQL_HAS(&f, "SELECT f + s FROM cpu", "incompatible types: float + string");
    EXPECT_INFLUXQL_HAS(&f, "SELECT mean(f) FROM cpu GROUP BY time(0s)", "greater than zero");
    session_fixture_close(&f);
}
