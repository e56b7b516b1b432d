/* SPDX-License-Identifier: Apache-2.0 */
/* time_bucket(), which PostgreSQL lacks. scripts/times.sql has date_bin() and date_trunc(). */
#include "sql/functions/time/sql_bucket.h"

#include <inttypes.h>
#include <stdlib.h>

#include "sql/test/session_fixture.h"
#include "sql/test/sql_fixture.h"
#include "sql/types/sql_zone.h"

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

#define BERLIN_NIGHT                                                                               \
    "generate_series(timestamptz '2024-10-26 23:05Z', '2024-10-27 02:55Z', '10 min') t"

TEST(sql_bucket, both_hours_of_a_night_with_a_repeated_hour_stay_apart)
{
    EXPECT_SQL("SELECT to_char(time_bucket('1 hour', t, 'Europe/Berlin'), 'HH24:MI'), count(*) "
               "FROM " BERLIN_NIGHT " GROUP BY 1 ORDER BY min(t)",
               "23:00|6\n00:00|6\n01:00|6\n02:00|6");
    EXPECT_SQL("SELECT time_bucket_gapfill('1 hour', t, 'Europe/Berlin', '2024-10-26 23:00Z', "
               "'2024-10-27 03:00Z')::time, count(*) FROM " BERLIN_NIGHT
               " WHERE extract(hour FROM t) = 1 GROUP BY time_bucket_gapfill('1 hour', t, "
               "'Europe/Berlin', '2024-10-26 23:00Z', '2024-10-27 03:00Z')",
               "23:00:00|NULL\n00:00:00|NULL\n01:00:00|6\n02:00:00|NULL");
}

TEST(sql_bucket, a_day_whose_midnight_comes_twice_starts_the_first_time)
{
    EXPECT_SQL("SELECT DISTINCT time_bucket('1 day', t, 'America/Havana') FROM generate_series("
               "timestamptz '2024-11-03 04:00Z', '2024-11-04 04:59Z', '1 min') t",
               "2024-11-03 04:00:00+00");
}

/* Walks minute by minute over a clock change, and notes where the clocks reach a bucket's start. */
static void compare_with_walk(struct sql_fixture *f, const char *zone_name, const char *change,
                              int64_t width_min, int64_t offset_min)
{
    struct sql_context c;
    sql_context_init(&c, &f->settings, NULL);
    const struct time_zone *zone = sql_zone_find(&c, bytes_str(zone_name));
    int64_t middle = sql_time_parse(&c, SQL_TIMESTAMPTZ, bytes_str(change)) / SQL_MINUTE;
    REQUIRE(!sql_failed(&c));
    int64_t origin = (sql_days_of(2000, 1, 3) * 1440) + offset_min;
    int64_t reach = (2 * width_min) + 180;
    int64_t starts[2] = {0, 0}; /* the first, and the latest */
    int64_t before = INT64_MIN;
    int64_t highest = INT64_MIN;
    struct buf want = {0};
    for (int64_t t = middle - reach; t <= middle + reach; t++) {
        int64_t local = t + (time_zone_offset(zone, t * 60) / 60) - origin;
        int64_t number = (int64_t)sql_floor_divide(local, width_min);
        bool starts_here =
            width_min >= 1440 ? number > highest : number > before || local == number * width_min;
        if (starts_here && before != INT64_MIN) {
            if (starts[0] != 0) {
                buf_printf(&want, "\n%" PRId64 "|%" PRId64, starts[1], t - starts[1]);
            }
            starts[0] = starts[0] != 0 ? starts[0] : t;
            starts[1] = t;
        }
        before = number;
        highest = number > highest ? number : highest;
    }
    buf_put_u8(&want, 0);
    struct buf query = {0};
    buf_printf(&query,
               "SELECT epoch_ns(time_bucket('%" PRId64 " min', to_timestamp(i * 60.0), '%s', "
               "\"offset\" => '%" PRId64 " min')) / 60000000000, count(*) FROM (SELECT i FROM "
               "generate_series(%" PRId64 ", %" PRId64
               ") i ORDER BY i %% 7, -i) s GROUP BY 1 ORDER BY 1",
               width_min, zone_name, offset_min, starts[0], starts[1] - 1);
    test_context("%s at %s, %" PRId64 " min from %" PRId64, zone_name, change, width_min,
                 offset_min);
    EXPECT_STR(sql_fixture_run(f, buf_bytes(&query)), (const char *)want.data + 1);
    const struct sql_bucket b = {.width = (sql_wide)width_min * SQL_MINUTE,
                                 .origin = (sql_wide)origin * SQL_MINUTE,
                                 .zone = zone};
    for (char *line = (char *)want.data; line != NULL; line = strchr(line, '\n')) {
        int64_t start = strtoll(line, &line, 10);
        int64_t size = strtoll(line + 1, &line, 10);
        EXPECT_INT(sql_bucket_next(&c, &b, start * SQL_MINUTE), (start + size) * SQL_MINUTE);
    }
    buf_deinit(&query);
    buf_deinit(&want);
    sql_context_deinit(&c);
}

TEST(sql_bucket, buckets_start_where_the_clocks_reach_their_start)
{
    static const char *const changes[][2] = {
        {"Europe/Berlin", "2024-10-27 01:00Z"},       {"Europe/Berlin", "2024-03-31 01:00Z"},
        {"Europe/Berlin", "2100-10-31 01:00Z"},       {"Australia/Lord_Howe", "2024-04-06 15:00Z"},
        {"Australia/Lord_Howe", "2024-10-05 15:30Z"}, {"America/St_Johns", "2010-11-07 02:31Z"},
        {"America/Havana", "2024-11-03 05:00Z"},      {"America/Santiago", "2024-09-08 04:00Z"},
        {"Pacific/Apia", "2011-12-30 10:00Z"},        {"Antarctica/Troll", "2024-10-27 01:00Z"}};
    static const int64_t widths_min[] = {1, 20, 45, 60, 120, 420, 1440, 2160};
    static const int64_t offsets_min[] = {0, 150};
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(changes); i++) {
        for (size_t j = 0; j < SQL_COUNT(widths_min) * SQL_COUNT(offsets_min); j++) {
            compare_with_walk(&f, changes[i][0], changes[i][1], widths_min[j / 2],
                              offsets_min[j % 2]);
        }
    }
    sql_fixture_close(&f);
}

TEST(sql_bucket, buckets_in_the_scan_keep_the_repeated_time_apart)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(
        c,
        "CREATE TABLE meter (ts timestamptz PRIMARY KEY, v int); INSERT INTO meter SELECT t, "
        "1 FROM generate_series(timestamptz '2024-04-06 14:00Z', '2024-04-06 15:59Z', '1 min') t",
        "NOTICE 00000\nCREATE TABLE\nINSERT 0 120");
#define HALF_HOURS                                                                                 \
    "SELECT time_bucket('30 min', ts, 'Australia/Lord_Howe'), sum(v) FROM meter GROUP BY 1 ORDER " \
    "BY 1"
    EXPECT_CONTAINS(session_run(c, "EXPLAIN " HALF_HOURS), "By time: time_bucket");
    EXPECT_RUN(c, HALF_HOURS,
               "2024-04-06 14:00:00+00|30\n2024-04-06 14:30:00+00|30\n"
               "2024-04-06 15:00:00+00|30\n2024-04-06 15:30:00+00|30");
    session_fixture_close(&f);
}
