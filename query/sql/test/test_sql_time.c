/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_time, timestamps_keep_nanoseconds_and_reach_far)
{
    EXPECT_SQL("SELECT t, t > '2024-02-29 10:00:00.123456Z' FROM (SELECT timestamptz(9) "
               "'2024-02-29T12:00:00.123456789+02' t) v",
               "2024-02-29 10:00:00.123456+00|t");
    EXPECT_SQL("SELECT timestamp '9999-12-31 23:59:59.999999', date 'March 15, 0044 BC', timestamp "
               "'1500-01-31' + '1 mon'::interval",
               "9999-12-31 23:59:59.999999|0044-03-15 BC|1500-02-28 00:00:00");
    EXPECT_SQL("SELECT date '2023-02-29'", "ERROR 22008");
    EXPECT_SQL("SELECT timestamptz 'soon'", "ERROR 22007");
}

TEST(sql_time, days_follow_the_clock_of_the_session)
{
    struct sql_fixture f;
    struct time_zone *berlin = NULL;
    sql_fixture_open(&f);
    REQUIRE_OK(time_zone_open(f.settings.io, "Europe/Berlin", &berlin, NULL));
    f.settings.zone = berlin;
    EXPECT_SQL_IN(&f,
                  "SELECT t + interval '1 day', t + interval '24 hours' FROM (SELECT timestamptz "
                  "'2024-03-30 12:00' t) v",
                  "2024-03-31 12:00:00+02|2024-03-31 13:00:00+02");
    EXPECT_SQL_IN(&f, "SELECT timestamptz '2024-01-01 00:00 Asia/Tokyo'", "2023-12-31 16:00:00+01");
    time_zone_close(berlin);
    sql_fixture_close(&f);
}

TEST(sql_time, intervals_are_read_scaled_and_printed)
{
    EXPECT_SQL("SELECT interval '1.5 months', interval 'P1Y2M3DT4H', interval '-1 day +2:03', "
               "interval '1h30m ago', interval '5' minute",
               "1 mon 15 days|1 year 2 mons 3 days 04:00:00|-1 days +02:03:00|-01:30:00|00:05:00");
    EXPECT_SQL("SELECT interval '1 day' / 3, timestamp '2024-01-03' - timestamp '2024-01-01 12:00'",
               "08:00:00|1 day 12:00:00");
}
