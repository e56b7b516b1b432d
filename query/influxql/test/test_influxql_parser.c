/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/test/influxql_fixture.h"

TEST(influxql_parser, operators_have_their_precedence)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SELECT 1 + n * 2 - -n, (1 + n) * 2, n | 1 & 3 FROM cpu LIMIT 1",
                    "cpu,,0,13,10,5\n");
    EXPECT_INFLUXQL(&f, "SELECT f FROM cpu WHERE n = 4 OR n = 7 AND host = 'b'",
                    "cpu,,0,1.5\ncpu,,20,2\n");
    session_fixture_close(&f);
}

TEST(influxql_parser, a_slash_divides_or_begins_a_pattern)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "select /^f/, n / 2 from /cp/ /* a */ limit 1 -- b", "cpu,,0,1.5,2\n");
    session_fixture_close(&f);
}

TEST(influxql_parser, an_error_has_its_place)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL_HAS(&f, "SELECT f\nFROM cpu WHERE host =~ 'a'",
                        "expected regex at line 2, char 24");
    EXPECT_INFLUXQL_HAS(&f, "SELECT f FROM cpu WHERE time > 1y", "invalid duration");
    session_fixture_close(&f);
}
