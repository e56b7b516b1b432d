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
