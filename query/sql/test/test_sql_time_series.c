/* SPDX-License-Identifier: Apache-2.0 */
/* The functions for time series that PostgreSQL lacks, and those that read a clock. */
#include "sql/test/sql_fixture.h"

TEST(sql_time_series, first_and_last_skip_nulls_and_their_row_forms_do_not)
{
    EXPECT_SQL("SELECT host, first(i), last(i), first_row(x), last_row(x), last(x, time) FROM m "
               "GROUP BY 1 ORDER BY 1",
               "a|1|2|1.5|4|4\nb|10|30|-1|NULL|NULL");
    EXPECT_SQL("SELECT epoch_ns(firstts(i)), epoch_ns(lastts(i)), epoch_ns(first_row_ts(i)), "
               "epoch_ns(last_row_ts(i)) FROM m",
               "1000000000|3000000000|1000000000|4000000000");
}

TEST(sql_time_series, last_takes_a_latest_time)
{
    EXPECT_SQL("SELECT last(x, '1970-01-01 00:00:02Z'), last(x, '1970-01-01') FROM m", "2.5|NULL");
}

TEST(sql_time_series, the_time_weighted_average_interpolates_between_rows_in_any_order)
{
    EXPECT_SQL("SELECT host, twa(time, x) FROM m GROUP BY 1 ORDER BY 1",
               "a|2.8333333333333335\nb|-1");
    EXPECT_SQL(
        "SELECT twa(to_timestamp(t), v) FROM (VALUES (4, 0), (0, 8), (1, 1), (1, 3)) p(t, v)", "2");
    EXPECT_SQL("SELECT twa(time, x) FROM m WHERE false", "NULL");
}

TEST(sql_time_series, elapsed_counts_units_between_the_first_and_the_last_time)
{
    EXPECT_SQL("SELECT elapsed(time), elapsed(time, '2s') FROM m", "3000|1.5");
    EXPECT_SQL("SELECT elapsed(time, '0s') FROM m", "ERROR 22023");
}

TEST(sql_time_series, epoch_ns_has_all_digits)
{
    EXPECT_SQL("SELECT epoch_ns('2024-01-01 00:00:00.123456789Z'), epoch_ns('2262-01-01Z')",
               "1704067200123456789|9214646400000000000");
    EXPECT_SQL("SELECT epoch_ns('2263-01-01Z')", "ERROR 22008");
}

TEST(sql_time_series, the_current_time_is_that_of_the_transaction)
{
    EXPECT_SQL("SELECT now(), current_date, localtime, localtimestamp, age(date '2023-11-30')",
               "2024-01-02 03:04:05+00|2024-01-02|03:04:05|2024-01-02 03:04:05|1 mon 2 days");
    EXPECT_SQL("SELECT statement_timestamp() = now(), clock_timestamp() > now()", "t|t");
}

static const char *interrupt_at_tenth_call(void *session)
{
    return ++*(int *)session >= 10 ? "canceled" : NULL;
}

TEST(sql_time_series, pg_sleep_can_be_interrupted)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    int calls = 0;
    f.settings.session = &calls;
    f.settings.interrupted = interrupt_at_tenth_call;
    EXPECT_STR(sql_fixture_run(&f, bytes_str("SELECT pg_sleep('Infinity')")), "ERROR 57014");
    sql_fixture_close(&f);
}

TEST(sql_time_series, a_histogram_has_a_bucket_for_each_side_of_its_range)
{
    EXPECT_SQL("SELECT histogram(v, 0, 10, 2) FROM unnest(ARRAY[-1, 0, 4.9, 5, 10, 11, NULL]) v",
               "{1,2,1,2}");
    EXPECT_SQL("SELECT histogram(v, 0, 2, 1) OVER (ORDER BY v) FROM generate_series(1, 2) v",
               "{0,1,0}\n{0,1,1}");
    EXPECT_SQL("SELECT histogram(x, 0, 1, 1) FROM m WHERE false", "NULL");
    EXPECT_SQL("SELECT histogram(x, 1, 1, 1) FROM m", "ERROR 22023");
    EXPECT_SQL("SELECT histogram(x, 0, 1, 2000000000) FROM m", "ERROR 22023");
    EXPECT_SQL("SELECT histogram(v, 0, 9, v) FROM generate_series(1, 2) v", "ERROR 22023");
}

TEST(sql_time_series, the_error_for_a_nan_names_histogram)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_SQL_IN(&f, "SELECT histogram('NaN'::float8, 0, 10, 4)", "ERROR 2201G");
    EXPECT_CONTAINS(f.error.message, "histogram() has no bucket for NaN");
    sql_fixture_close(&f);
}

TEST(sql_time_series, a_counter_that_falls_has_restarted_at_zero)
{
    EXPECT_SQL("SELECT delta(c), rate(c), irate_right(c), time_delta(c), num_resets(c) FROM ("
               "SELECT counter_agg(to_timestamp(t), v) c "
               "FROM (VALUES (4, 7), (0, 10), (1, 30), (2, 5), (3, NULL), (6, 3)) p(t, v)) s",
               "30|5|1.5|6|2");
    EXPECT_SQL("SELECT delta(counter_agg(now(), 5)), rate(counter_agg(now(), 5))", "0|NULL");
    EXPECT_SQL("SELECT delta(counter_agg(time, x)) FROM m WHERE false", "NULL");
    EXPECT_SQL("SELECT rate('{}')", "ERROR 22023");
}

TEST(sql_time_series, lttb_keeps_both_ends_and_the_peaks)
{
    EXPECT_SQL(
        "SELECT extract(epoch FROM time)::int, value FROM unnest(("
        "SELECT lttb(to_timestamp(t), CASE t WHEN 17 THEN 9 WHEN 80 THEN -4.5 ELSE 0 END, 4) "
        "FROM generate_series(100, 1, -1) t))",
        "1|0\n17|9\n80|-4.5\n100|0");
    EXPECT_SQL("SELECT value FROM unnest((SELECT lttb(now(), 'NaN', 3)))", "NaN");
    EXPECT_SQL("SELECT lttb(to_timestamp(0), 1, 500)",
               "[{\"time\": \"1970-01-01T00:00:00+00:00\", \"value\": 1}]");
    EXPECT_SQL("SELECT lttb(time, x, 2) FROM m", "ERROR 22023");
    EXPECT_SQL("SELECT * FROM unnest('[1]'::jsonb)", "ERROR 22023");
    EXPECT_SQL("SELECT unnest('{1,2}')", "1\n2");
}
