/* SPDX-License-Identifier: Apache-2.0 */
/* time_bucket(), which PostgreSQL lacks. answers/times.txt has date_bin() and date_trunc(). */
#include "sql/functions/time/sql_bucket.h"
#include "sql/test/sql_fixture.h"

#define T "timestamptz '2024-03-31 12:34:56Z'"

TEST(sql_bucket, both_orders_of_arguments_count_from_a_monday)
{
    EXPECT_SQL("SELECT time_bucket('1 week', " T "), time_bucket(" T ", '4h')",
               "2024-03-25 00:00:00+00|2024-03-31 12:00:00+00");
    EXPECT_SQL("SELECT time_bucket('7 days', timestamp '1969-12-28 23:00')", "1969-12-22 00:00:00");
    EXPECT_SQL("SELECT time_bucket('2s', time), count(*) FROM m GROUP BY 1 ORDER BY 1",
               "1970-01-01 00:00:00+00|2\n1970-01-01 00:00:02+00|2\n1970-01-01 00:00:04+00|1");
}

TEST(sql_bucket, months_follow_the_calendar)
{
    EXPECT_SQL("SELECT time_bucket('1 month', " T "), time_bucket('1 year', " T ")",
               "2024-03-01 00:00:00+00|2024-01-01 00:00:00+00");
    EXPECT_SQL("SELECT time_bucket('3 months', date '1999-01-31', date '2000-02-01')",
               "1998-11-01");
    EXPECT_SQL("SELECT time_bucket('1 month', " T ", interval '-1 day')", "2024-03-31 00:00:00+00");
}

TEST(sql_bucket, an_origin_an_offset_or_a_zone_moves_the_buckets)
{
    EXPECT_SQL("SELECT time_bucket('8 hours', " T ", timestamptz '2024-03-30 06:00Z'), "
               "time_bucket('1 hour', " T ", \"offset\" => '40 min')",
               "2024-03-31 06:00:00+00|2024-03-31 11:40:00+00");
    EXPECT_SQL("SELECT time_bucket('1 day', " T ", 'Europe/Berlin'), "
               "time_bucket('1 day', " T ", timezone => 'Europe/Berlin', \"offset\" => '6 hours')",
               "2024-03-30 23:00:00+00|2024-03-31 04:00:00+00");
    EXPECT_SQL("SELECT time_bucket(10, -1), time_bucket(10, 27::int8, 8)", "-10|18");
}

TEST(sql_bucket, a_wrong_width_is_refused)
{
    EXPECT_SQL("SELECT time_bucket('0s', " T ")", "ERROR 22023");
    EXPECT_SQL("SELECT time_bucket('-1 month', " T ")", "ERROR 22023");
    EXPECT_SQL("SELECT time_bucket('1 month 1 day', " T ")", "ERROR 0A000");
    EXPECT_SQL("SELECT time_bucket('1 hour', date '2024-01-01')", "ERROR 22023");
    EXPECT_SQL("SELECT time_bucket(0, 1)", "ERROR 22023");
}

TEST(sql_bucket, the_next_bucket_of_a_short_local_day_is_23_hours_later)
{
    struct sql_settings settings = {.io = io_posix()};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_bucket b = {.width = SQL_DAY, .zone = sql_zone_find(&c, bytes_str("Europe/Berlin"))};
    int64_t noon = sql_time_parse(&c, SQL_TIMESTAMPTZ, bytes_str("2024-03-31 12:00Z"));
    EXPECT(!sql_bucket_is_fixed(&b));
    EXPECT_INT(sql_bucket_next(&c, &b, noon) - sql_bucket_start(&c, &b, noon), 23 * SQL_HOUR);
    sql_context_deinit(&c);
}
