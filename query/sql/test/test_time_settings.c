/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/session_fixture.h"

TEST(time_settings, a_zone_that_is_only_an_abbreviation_gets_a_warning)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "SET TIME ZONE 'NST'", "WARNING 01000\nSET");
    EXPECT_CONTAINS(c->message, "-03:30");
    EXPECT_RUN(c, "SET TIME ZONE 'utc'; SET TIME ZONE 'UT'; SET TIME ZONE 'EST'", "SET\nSET\nSET");
    const struct sql_startup_parameter parameters[] = {{"user", "tester"}, {"TimeZone", "IST"}};
    struct session_client other;
    session_connect_with(&other, &f.node, parameters, SQL_COUNT(parameters));
    REQUIRE(other.session != NULL);
    EXPECT_STR(session_output(&other), "WARNING 01000");
    EXPECT_CONTAINS(other.message, "+02:00");
    EXPECT_RUN(&other, "SELECT now()", "2024-01-02 05:04:05+02");
    session_disconnect(&other);
    session_fixture_close(&f);
}

TEST(time_settings, styles_of_the_startup_message_apply_to_copy)
{
    struct session_node node;
    struct session_client c;
    session_node_open(&node);
    const struct sql_startup_parameter parameters[] = {
        {"user", "tester"}, {"datestyle", "ISO, DMY"}, {"options", "-c intervalstyle=iso_8601"}};
    session_connect_with(&c, &node, parameters, SQL_COUNT(parameters));
    REQUIRE(c.session != NULL);
    EXPECT_CONTAINS((const char *)c.parameters.data, "DateStyle=ISO, DMY\n");
    c.copy_input = bytes_str("01/07/2024 10:00\t1\n");
    EXPECT_RUN(&c, "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(&c, "COPY t FROM STDIN", "COPY 1");
    EXPECT_RUN(&c, "SELECT ts, ts - '2024-07-01' FROM t", "2024-07-01 10:00:00+00|PT10H");
    session_disconnect(&c);
    session_node_close(&node);
}

TEST(time_settings, each_interval_style_is_printed_and_read_back)
{
    static const char *const styles[][2] = {
        {"postgres", "1 year 2 mons -3 days +04:05:06.5\n-1 days -00:00:01\n-2 years\n00:00:00"},
        {"iso_8601", "P1Y2M-3DT4H5M6.5S\nP-1DT-1S\nP-2Y\nPT0S"},
        {"sql_standard", "+1-2 -3 +4:05:06.5\n-1 0:00:01\n-2-0\n0"},
        {"postgres_verbose", "@ 1 year 2 mons -3 days 4 hours 5 mins 6.5 secs\n"
                             "@ 1 day 1 sec ago\n@ 2 years ago\n@ 0"}};
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "PREPARE p AS SELECT i::text::interval FROM (VALUES (interval 'P14M-3DT4H5M6.5S'), "
               "('P-1DT-1S'), ('P-2Y'), ('PT0S')) t (i)",
               "PREPARE");
    for (size_t i = 0; i < SQL_COUNT(styles); i++) {
        char set[64];
        (void)snprintf(set, sizeof set, "SET IntervalStyle = %s", styles[i][0]);
        EXPECT_RUN(c, set, "SET");
        EXPECT_RUN(c, "EXECUTE p", styles[i][1]);
    }
    session_fixture_close(&f);
}
