/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/test/into_fixture.h"

TEST(influxql_into, rows_become_lines)
{
    static const char *const cases[][2] = {
        {"SELECT * INTO x FROM cpu WHERE time = 0", "x f=1.5,host=\"a\",n=4i,s=\"x\" 0\n"},
        {"SELECT * INTO d..:MEASUREMENT FROM /c/ WHERE time = 10s GROUP BY *",
         "cpu,host=a f=3.5 10000000000\n"},
        {"SELECT top(f, host, 1) AS \"a=b\" INTO \"x y\" FROM cpu",
         "x\\ y,host=a a\\=b=9 40000000000\n"},
        {"SELECT count(f) INTO x FROM cpu WHERE time < 3m GROUP BY time(1m)", "x count=4i 0\n"},
        {"EXPLAIN SELECT f INTO x FROM cpu", ""},
    };
    struct session_fixture f;
    into_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        into_lines[0] = '\0';
        (void)influxql_fixture_ask(&f, cases[i][0]);
        EXPECT_STR(into_lines, cases[i][1]);
    }
    session_fixture_close(&f);
}

TEST(influxql_into, what_cannot_be_stored_is_an_error)
{
    struct session_fixture f;
    into_fixture_open(&f);
    EXPECT_INFLUXQL_HAS(&f, "SELECT f INTO full FROM cpu", "no space");
    EXPECT_INFLUXQL_HAS(&f, "SELECT f INTO \"#x\" FROM cpu", "dropped=4");
    EXPECT_INFLUXQL_HAS(&f, "SELECT f AS \"a\\nb\" INTO x FROM cpu", "a line break");
    EXPECT_INFLUXQL_HAS(&f, "SELECT f INTO year.x FROM cpu", "retention policy not found");
    EXPECT_INFLUXQL_HAS(&f, "SELECT f INTO other..x FROM cpu", "database not found");
    EXPECT_INFLUXQL_HAS(&f, "SELECT f FROM (SELECT f INTO x FROM cpu)", "found INTO");
    buf_reset(&f.client.output);
    EXPECT_RUN(&f.client, "SET default_transaction_read_only = on", "SET");
    EXPECT_INFLUXQL_HAS(&f, "SELECT f INTO x FROM cpu", "read-only");
    session_fixture_close(&f);
}
