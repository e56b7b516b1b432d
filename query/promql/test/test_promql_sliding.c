/* SPDX-License-Identifier: Apache-2.0 */
/* Compares range queries with SQL's aggregates, and with an instant query for each step. */
#include "promql/test/promql_fixture.h"

#define STEPS "to_timestamp(0), to_timestamp(900), '7 s'"
/* The number of wrong rows, and whether there are many rows. */
#define DIFFERENCES                                                                                \
    "SELECT count(*) FILTER (WHERE (a.value = b.value OR abs(a.value - b.value) < 1e-12 + 1e-11 *" \
    " abs(nullif(b.value, 'NaN'))) IS NOT TRUE), count(*) > 10 FROM promql('%s', " STEPS ") a"     \
    " FULL JOIN (%s) b ON a.time = b.time AND a.labels::text = b.labels::text"

enum { TEXT_SIZE = 1500 };

/* Four series of 'm' begin and end at different times, and have gaps and equal values. */
static void open_series(struct promql_fixture *f, const char *value)
{
    char text[TEXT_SIZE];
    promql_fixture_open(f);
    (void)snprintf(
        text, sizeof text,
        "INSERT INTO samples (time, value, __name__, labels) SELECT to_timestamp(t), %s,"
        " 'm', '{\"le\":\"' || (ARRAY['1', '2', '4', '+Inf'])[i] || '\"}' FROM (SELECT *,"
        " (t * t * 31 + i) %% 101 / 8.0::float8 AS v FROM generate_series(1, 4) i,"
        " generate_series(0, 600) t) s WHERE t BETWEEN 60 * i AND 200 + 90 * i"
        " AND t * t %% 7 <> 2 AND t NOT BETWEEN 300 AND 350",
        value);
    promql_prepare(f, bytes_str(text));
    promql_prepare(f, bytes_str("SET client_min_messages = error"));
    buf_reset(&f->client->output);
}

static void expect_rows_of(struct promql_fixture *f, const char *query, const char *rows)
{
    char text[3 * TEXT_SIZE];
    (void)snprintf(text, sizeof text, DIFFERENCES, query, rows);
    EXPECT_RUN(f->client, text, "0|t");
}

static void expect_instants(struct promql_fixture *f, const char *query)
{
    char rows[TEXT_SIZE];
    (void)snprintf(rows, sizeof rows,
                   "SELECT p.* FROM generate_series(0, 900, 7) t, promql('%s', to_timestamp(t)) p",
                   query);
    expect_rows_of(f, query, rows);
}

/* A function's text before and after its range, and its result from the values v at the ages x. */
static const char *const functions[][3] = {
    {"sum_over_time(", ")", "sum(v)"},
    {"avg_over_time(", ")", "avg(v)"},
    {"min_over_time(", ")", "min(v)"},
    {"max_over_time(", ")", "max(v)"},
    {"stddev_over_time(", ")", "stddev_pop(v - base)"},
    {"stdvar_over_time(", ")", "var_pop(v - base)"},
    {"deriv(", ")", "regr_slope(v - base, x)"},
    {"predict_linear(", ", 9)", "regr_intercept(v - base, x - 9) + min(base)"},
    {"quantile_over_time(0.3, ", ")", "percentile_cont(0.3) WITHIN GROUP (ORDER BY v)"},
    {"quantile_over_time(1, ", ")", "max(v)"},
};
static const int ranges_s[] = {5, 40, 150};

static void expect_aggregates(const char *value, const char *base)
{
    struct promql_fixture f;
    open_series(&f, value);
    for (size_t k = 0; k < SQL_COUNT(ranges_s) * SQL_COUNT(functions); k++) {
        const char *const *function = functions[k / SQL_COUNT(ranges_s)];
        int range_s = ranges_s[k % SQL_COUNT(ranges_s)];
        char query[100];
        char rows[TEXT_SIZE];
        (void)snprintf(query, sizeof query, "%sm[%ds]%s", function[0], range_s, function[1]);
        (void)snprintf(
            rows, sizeof rows,
            "SELECT to_timestamp(t) AS time, labels::jsonb, %s AS value FROM (SELECT t,"
            " labels, value AS v, %s::float8 AS base, epoch_ns(time) / 1000000000 - t AS x"
            " FROM samples, generate_series(0, 900, 7) t WHERE __name__ = 'm') s"
            " WHERE x <= 0 AND x > -%d GROUP BY t, s.labels HAVING %s IS NOT NULL",
            function[2], base, range_s, function[2]);
        expect_rows_of(&f, query, rows);
    }
    promql_fixture_close(&f);
}

TEST(promql_sliding, no_precision_is_lost_after_a_huge_value_has_left_the_window)
{
    /* Neither time is the mean of a window, whose slope would then be only rounding error. */
    expect_aggregates("CASE t WHEN 246 THEN 1e100 WHEN 247 THEN 1e50 ELSE v / 3 END", "0");
}

TEST(promql_sliding, small_changes_of_a_large_value_keep_their_digits)
{
    expect_aggregates("1e14 + v", "1e14");
}

TEST(promql_sliding, nan_and_infinities_affect_only_their_own_windows)
{
    struct promql_fixture f;
    open_series(&f,
                "CASE WHEN t BETWEEN 100 AND 140 THEN 'NaN' WHEN t IN (245, 246) THEN 'Infinity'"
                " WHEN t = 280 THEN '-Infinity' WHEN t % 50 > 0 THEN v END");
    for (size_t k = 0; k < SQL_COUNT(ranges_s) * SQL_COUNT(functions); k++) {
        const char *const *function = functions[k / SQL_COUNT(ranges_s)];
        char query[100];
        (void)snprintf(query, sizeof query, "%sm[%ds]%s", function[0],
                       ranges_s[k % SQL_COUNT(ranges_s)], function[1]);
        expect_instants(&f, query);
    }
    promql_fixture_close(&f);
}

TEST(promql_sliding, series_that_cover_part_of_the_grid_give_the_results_of_instant_queries)
{
    static const char *const queries[] = {
        "m offset -1m * time()",
        "timestamp(m) + timestamp(-m) + clamp_max(m, time() / 50)",
        "increase(m[90s]) + changes(m[90s]) + resets(m[90s] offset 1m)",
        "rate(m[30s] smoothed) + irate(m[30s]) + sum_over_time(m[1m] @ 280)",
        "quantile_over_time(time() % 10 / 8, m[200s])",
        "predict_linear(m[1m], time())",
        "avg_over_time((m > 5)[2m:3s])",
        "m / on () group_left topk(1, m + 1)",
        "m offset 2m unless m > 6 or -m and m offset -1m",
        "bottomk(time() % 3, m)",
        "quantile(time() / 900, sort(m))",
        "count_values(`v`, floor(m))",
        "histogram_quantile(time() / 900, m)",
        "vector(scalar(m)) + absent(m > 9) or absent_over_time(m[9s])",
    };
    struct promql_fixture f;
    open_series(&f, "v");
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        expect_instants(&f, queries[i]);
    }
    promql_fixture_close(&f);
}
