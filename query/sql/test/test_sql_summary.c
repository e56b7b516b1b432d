/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/functions/summaries/sql_summary.h"

#include "sql/test/sql_fixture.h"
#include "sql/test/tables_fixture.h"

#define PAIRS                                                                                      \
    "WITH p AS (SELECT n, (n * n % 17)::float8 + 1e6 y, sqrt(n::float8) x FROM "                   \
    "generate_series(1, 300) n) "

TEST(sql_summary, stats_agg_agrees_with_the_plain_aggregates_also_after_rollup)
{
    EXPECT_SQL(
        PAIRS
        "SELECT count(*), max(abs(got / want - 1)) < 1e-7 FROM (SELECT unnest(ARRAY["
        "average(a), sum(a), stddev(a), variance(a, 'pop'), num_vals(a), average_x(b), sum_y(b), "
        "stddev_x(b, 'population'), variance_y(b), slope(b), intercept(b), x_intercept(b), "
        "corr(b), "
        "covariance(b), covariance(b, 'pop'), determination_coeff(b), skewness(a, 'pop'), "
        "kurtosis(a, 'pop'), skewness_y(b), kurtosis_y(b)]) got, unnest(wanted) want FROM "
        "(SELECT stats_agg(y) a, stats_agg(y, x) b FROM p UNION ALL SELECT rollup(a), rollup(b) "
        "FROM (SELECT stats_agg(y) a, stats_agg(y, x) b FROM p GROUP BY floor(x)) g) s, "
        "(SELECT ARRAY[avg(y), sum(y), stddev(y), var_pop(y), count(*), avg(x), sum(y), "
        "stddev_pop(x), variance(y), regr_slope(y, x), regr_intercept(y, x), "
        "-regr_intercept(y, x) / regr_slope(y, x), corr(y, x), covar_samp(y, x), covar_pop(y, x), "
        "regr_r2(y, x), avg(d ^ 3) / stddev_pop(y) ^ 3, avg(d ^ 4) / var_pop(y) ^ 2, "
        "sum(d ^ 3) / 299 / stddev(y) ^ 3, sum(d ^ 4) / 299 / variance(y) ^ 2] wanted "
        "FROM (SELECT *, y - avg(y) OVER () d FROM p) d) w) q",
        "40|t");
}

TEST(sql_summary, a_measure_that_the_values_do_not_determine_is_null)
{
    EXPECT_SQL(
        "SELECT stddev(s), stddev(s, 'pop'), skewness(s, 'pop') FROM (SELECT stats_agg(1) s) q",
        "NULL|0|NULL");
    EXPECT_SQL(
        "SELECT slope(s), corr(s), x_intercept(s), variance_x(s) FROM (SELECT stats_agg(n, 0.1) s "
        "FROM generate_series(1, 77) n) q",
        "NULL|NULL|0.1|0");
    EXPECT_SQL("SELECT stddev(stats_agg(1), 'all')", "ERROR 22023");
}

#define TRADES                                                                                     \
    "WITH t AS (SELECT to_timestamp(s) ts, price, size FROM (VALUES (3, 9, 1), (1, 5, 2), (1, 4, " \
    "1), "                                                                                         \
    "(2, 9, 4), (4, 2, 1), (5, NULL, 1), (4, 3, 1)) v (s, price, size)) "

TEST(sql_summary, a_candlestick_does_not_depend_on_the_order_of_trades)
{
    EXPECT_SQL(
        TRADES
        "SELECT open(c), high(c), low(c), close(c), volume(c), vwap(c), epoch_ns(open_time(c)), "
        "epoch_ns(high_time(c)), epoch_ns(low_time(c)), epoch_ns(close_time(c)) FROM ("
        "SELECT candlestick_agg(ts, price, size) c FROM t UNION "
        "SELECT candlestick_agg(ts, price, size ORDER BY ts DESC, price DESC) FROM t UNION "
        "SELECT rollup(c) FROM (SELECT candlestick_agg(ts, price, size) c FROM t GROUP BY price) "
        "g) q",
        "4|9|2|3|10|6.4|1000000000|2000000000|4000000000|4000000000");
    EXPECT_SQL(TRADES "SELECT high(c), volume(c), vwap(c) FROM (SELECT candlestick_agg(ts, price, "
                      "nullif(size, 4)) c FROM t) q",
               "9|NULL|NULL");
    EXPECT_SQL(
        "SELECT open(c), low(c), vwap(c) FROM (SELECT candlestick(now(), 3, 9, 1, 5, 10) c) q",
        "3|1|5");
}

TEST(sql_summary, the_summary_of_no_rows_is_null)
{
    EXPECT_SQL("SELECT stats_agg(x), stats_agg(x, i), percentile_agg(x), approx_count_distinct(x), "
               "candlestick_agg(time, x, i), time_weight('locf', time, x), rollup(NULL::uddsketch) "
               "FROM m WHERE x IS NULL",
               "NULL|NULL|NULL|NULL|NULL|NULL|NULL");
}

TEST(sql_summary, summaries_work_in_windows)
{
    EXPECT_SQL("SELECT average(rolling(s) OVER w), round(approx_percentile(1, rollup(p) OVER w)), "
               "distinct_count(approx_count_distinct(n / 2) OVER (ORDER BY n)), "
               "open(candlestick_agg(to_timestamp(n), n, 1) OVER w), "
               "integral(time_weight('locf', to_timestamp(n), n) OVER (ORDER BY n)) "
               "FROM (SELECT n, stats_agg(n) s, percentile_agg(n) p FROM generate_series(1, 3) n "
               "GROUP BY n) q "
               "WINDOW w AS (ORDER BY n ROWS 1 PRECEDING) ORDER BY n",
               "1|1|1|1|0\n1.5|2|2|1|1\n2.5|3|2|2|3");
}

TEST(sql_summary, a_summary_passes_through_text_and_bytea)
{
    EXPECT_SQL("SELECT pg_typeof(s), num_vals(s::text::uddsketch), mean(s::bytea::uddsketch), "
               "(ARRAY[s])[1] = s FROM (SELECT percentile_agg(x) s FROM m) q",
               "uddsketch|4|1.75|t");
    EXPECT_SQL("SELECT open(stats_agg(1))", "ERROR 42883");
    EXPECT_SQL("SELECT open(stats_agg(1)::bytea::candlestick)", "ERROR 22P03");
    EXPECT_SQL("SELECT num_vals('\\x1001'::uddsketch)", "ERROR 22P03");
}

TEST(sql_summary, an_accessor_with_the_name_of_an_aggregate_is_scalar)
{
    EXPECT_SQL("SELECT sum(sum(s)), max((SELECT sum(s))) FROM (SELECT stats_agg(x) s FROM m GROUP "
               "BY host) q",
               "7|8");
}

/* All groups exist before their sketches grow. */
TEST(sql_summary, sketches_that_exceed_the_memory_of_a_statement_spill)
{
    static const char text[] =
        "SELECT count(*), sum(num_vals(p)), sum(distinct_count(h)) FROM (SELECT uddsketch(1000, "
        "1e-6, n) p, "
        "approx_count_distinct(n / 500) h FROM generate_series(0, 149999) n GROUP BY n % 500) q";
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.memory_limit = (size_t)8 * LIMIT_MIB;
    EXPECT_STR(sql_fixture_run(&f, bytes_str(text)), "500|150000|150000");
    f.settings.spill = NULL;
    EXPECT_STR(sql_fixture_run(&f, bytes_str(text)), "ERROR 53200");
    sql_fixture_close(&f);
}

TEST(sql_summary, tables_and_views_hold_summaries)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE VIEW v AS SELECT to_timestamp(n % 2) ts, percentile_agg(n) p, "
               "candlestick_agg(to_timestamp(n), n, 1) c FROM generate_series(1, 9) n GROUP BY 1");
    PREPARE(c, "CREATE TABLE plain AS TABLE v");
    PREPARE(c, "CREATE TABLE series (ts timestamptz NOT NULL, p uddsketch, c candlestick)");
    PREPARE(c, "SELECT create_hypertable('series', 'ts')");
    PREPARE(c, "INSERT INTO series TABLE plain");
    EXPECT_RUN(c, "SELECT mean(rollup(p)), close(rollup(c)) FROM series", "5|9");
    session_fixture_close(&f);
}

#define BUCKETS(aggregate, rows)                                                                   \
    "FROM (SELECT time_bucket('10 s', to_timestamp(t)) b, " aggregate                              \
    "(to_timestamp(t), v) s FROM (VALUES " rows                                                    \
    ") r (t, v) GROUP BY 1) q WINDOW w AS (ORDER BY b)"
#define INTERPOLATED                                                                               \
    "SELECT interpolated_delta(s, b, '10 s', lag(s) OVER w, lead(s) OVER w), "                     \
    "interpolated_rate(s, b, '10 s', lag(s) OVER w, lead(s) OVER w), interpolated_rate(s, b, '10 " \
    "s') "
#define READINGS "(0, 0), (5, 10), (15, 30), (25, 4)"

TEST(sql_summary, buckets_share_the_change_between_their_rows)
{
    EXPECT_SQL(INTERPOLATED BUCKETS("counter_agg", READINGS), "20|2|2\n12|1.2|NULL\n2|0.4|NULL");
    EXPECT_SQL(INTERPOLATED BUCKETS("gauge_agg", READINGS), "20|2|2\n-3|-0.3|NULL\n-13|-2.6|NULL");
    EXPECT_SQL("SELECT interpolated_delta(s, b, '1 s') " BUCKETS("gauge_agg", READINGS),
               "ERROR 22023");
    EXPECT_SQL("SELECT count(*), sum(d), min(d) FILTER (WHERE n < 24) FROM (SELECT n, "
               "interpolated_delta(c, to_timestamp(n * 3600), '1h', lag(c) OVER w, lead(c) OVER w) "
               "d FROM (SELECT i / 2 n, counter_agg(to_timestamp(i * 1800), i / 2.0) c FROM "
               "generate_series(0, 48) i GROUP BY 1) h WINDOW w AS (ORDER BY n)) q",
               "25|24|1");
}

TEST(sql_summary, a_gauge_may_fall)
{
    EXPECT_SQL("SELECT delta(g), rate(g), time_delta(g), idelta_left(g), irate_left(g), "
               "idelta_right(g), irate_right(g), num_changes(g), num_elements(g), last_val(g) FROM "
               "(SELECT rollup(s) g FROM (SELECT s " BUCKETS("gauge_agg", READINGS) ") b) q",
               "4|0.16|25|10|2|-26|-2.6|3|4|4");
}

#define STATES                                                                                     \
    BUCKETS("state_agg", "(14, 'on'), (2, 'on'), (4, 'on'), (7, 'z'), (7, 'off'), (25, 'on')")
#define ALL_STATES "(SELECT rollup(s) a FROM (SELECT s " STATES ") b) q"
#define PERIOD "extract(epoch FROM start_time)::int, extract(epoch FROM end_time)::int FROM "

TEST(sql_summary, a_state_holds_until_the_next_row)
{
    EXPECT_SQL("SELECT state, " PERIOD ALL_STATES ", state_timeline(a)",
               "on|2|7\noff|7|14\non|14|25");
    EXPECT_SQL("SELECT " PERIOD ALL_STATES ", state_periods(a, 'on')", "2|7\n14|25");
    EXPECT_SQL("SELECT v.* FROM " ALL_STATES ", into_values(a) v", "off|00:00:07\non|00:00:16");
    EXPECT_SQL(
        "SELECT duration_in(a, 'z'), duration_in(a, 'on', to_timestamp(5), '10 s'), duration_in(a, "
        "'on', to_timestamp(5), NULL), duration_in(a, NULL), state_at(a, to_timestamp(1)), "
        "state_at(a, to_timestamp(7)), state_at(a, 'infinity') FROM " ALL_STATES,
        "00:00:00|00:00:03|00:00:13|NULL|NULL|off|on");
    EXPECT_SQL("SELECT count(*), sum(state) FROM state_int_timeline((SELECT "
               "state_agg(to_timestamp(n), n % 3) FROM generate_series(1, 3000) n))",
               "3000|3000");
    EXPECT_SQL("SELECT duration_in(a, 1) FROM " ALL_STATES, "ERROR 22023");
    EXPECT_SQL("SELECT rollup(s) FROM (SELECT state_agg(to_timestamp(n), n) s FROM "
               "generate_series(1, 4) n GROUP BY n % 2) q",
               "ERROR 22023");
}

TEST(sql_summary, a_bucket_begins_in_the_last_state_of_the_one_before)
{
    EXPECT_SQL("SELECT interpolated_duration_in(s, 'on', b, '10 s', lag(s) OVER w), "
               "interpolated_duration_in(s, 'off', b, '10 s') " STATES,
               "00:00:05|00:00:03\n00:00:06|00:00:00\n00:00:10|00:00:00");
    EXPECT_SQL("SELECT state, " PERIOD "(SELECT *, lag(s) OVER w p " STATES
               ") h, interpolated_state_timeline(s, b, '10 s', p)",
               "on|2|7\noff|7|10\noff|10|14\non|14|20\non|20|30");
}

TEST(sql_summary, gauges_and_states_are_stored)
{
    static const char *const statements[] = {
        "CREATE TABLE a (g gaugesummary, s stateagg[])",
        "CREATE VIEW b AS SELECT state_agg(ts, v) FROM z",
        ("CREATE MATERIALIZED VIEW c AS SELECT time_bucket('1h', ts), k, delta(gauge_agg(ts, v)) "
         "FROM z GROUP BY 1, 2")};
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE z (ts timestamptz, k text, v int, PRIMARY KEY (k, ts))");
    for (size_t i = 0; i < SQL_COUNT(statements); i++) {
        PREPARE(c, statements[i]);
    }
    session_fixture_close(&f);
}
