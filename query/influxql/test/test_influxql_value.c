/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/test/influxql_fixture.h"

TEST(influxql_value, integers_divide_as_floats_and_division_by_zero_gives_zero)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SELECT n / 8, n / 0, n % 0, f / 0 FROM cpu LIMIT 1", "cpu,,0,0.5,0,0,0\n");
    session_fixture_close(&f);
}

TEST(influxql_value, integers_wrap_around)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SELECT n + 9223372036854775807, abs(-n), (n - 5) % -1 FROM cpu LIMIT 1",
                    "cpu,,0,-9223372036854775805,4,0\n");
    session_fixture_close(&f);
}

TEST(influxql_value, what_is_no_finite_number_is_null)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SELECT f + n, sqrt(-f), exp(f * 1000), f FROM cpu LIMIT 1 OFFSET 1",
                    "cpu,,10,,,,3.5\n");
    session_fixture_close(&f);
}
