/* SPDX-License-Identifier: Apache-2.0 */
/* The results of PromQL, as promql() returns them. */
#include <stdio.h>

#include "promql/test/promql_fixture.h"

struct example {
    const char *query;
    const char *rows; /* at minute 10: the values of the labels, and the sample */
};

static void expect_examples(const struct example *examples, size_t count)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    for (size_t i = 0; i < count; i++) {
        char text[600];
        (void)snprintf(text, sizeof text,
                       "SELECT concat_ws(' ', (SELECT string_agg(l.value, ' ' ORDER BY key)"
                       " FROM jsonb_each_text(labels) l), round(p.value::numeric, 6)::float8,"
                       " histogram->'buckets') FROM promql($q$%s$q$, to_timestamp(600)) p",
                       examples[i].query);
        EXPECT_RUN(f.client, text, examples[i].rows);
    }
    promql_fixture_close(&f);
}

TEST(promql_rows, selectors_find_the_newest_sample_of_matching_series)
{
    static const struct example examples[] = {
        {"requests_total{pod=~'a|c', job!='web'}", "requests_total api a 600"},
        {"{__name__=~'req.*', pod!~'[ab]'}", "requests_total web c 1800"},
        {"{'owner', job=''}", "owner a x 1"},
        {"requests_total{job=~'web.*'}", "requests_total web c 1800"},
        {"requests_total{job=~'web.+'} or {job=~'eb.*'} or {job=~'webs.*'}", ""},
        {"requests_total{job!~'a.+'}", "requests_total web c 1800"},
        {"{job=~'webs?.*'}", "requests_total web c 1800"},
        {"gone", ""},
        {"gone offset 5m1s", "gone y 7"},
        {"gone @ 299 offset -1", ""},
        {"owner offset -299", "owner a x 1"},
        {"owner offset -5m", ""},
        {"timestamp(owner @ 90)", "a x 60"},
        {"requests_total{pod='a'} @ 90 smoothed", "requests_total api a 90"},
        {"absent(gone{a='b', c=~'d'})", "b 1"},
        {"absent_over_time(gone[7m])", ""},
    };
    expect_examples(examples, SQL_COUNT(examples));
}

TEST(promql_rows, ranges_leave_out_their_left_end)
{
    static const struct example examples[] = {
        {"count_over_time(owner[5m])", "a x 5"},
        {"count_over_time(owner[2 * (2m + 30s) + 1ms])", "a x 6"},
        {"count_over_time(gone[1h])", "y 5"},
        {"default_rollup(owner[3600s] offset -30m)", "owner a x 1"},
        {"default_rollup(gone[1h])", ""},
        {"default_rollup(gone[1h] offset 6m)", "gone y 7"},
        {"rate(requests_total{pod='b'}[5m])", "api b 2"},
        {"increase(requests_total{pod='a'}[1h])", "api a 600"},
        {"increase(requests_total{pod='a'}[90s] anchored)", "api a 120"},
        {"increase(requests_total{pod='a'}[90s] smoothed)", "api a 90"},
        {"increase((requests_total{pod='a'} % 240)[5m:1m])", "api a 225"},
        {"resets((requests_total{pod='a'} % 240)[10m:])", "api a 2"},
        {"irate(requests_total{pod='c'}[5m])", "web c 3"},
        {"predict_linear(requests_total{pod='a'}[5m], 1m)", "api a 660"},
        {"quantile_over_time(0.25, requests_total{pod='a'}[3m])", "api a 510"},
        {"stdvar_over_time(requests_total{pod='a'}[2m])", "api a 900"},
    };
    expect_examples(examples, SQL_COUNT(examples));
}

TEST(promql_rows, aggregations_and_operators_group_by_labels)
{
    static const struct example examples[] = {
        {"sum by (job) (rate(requests_total[5m]))", "api 3\nweb 3"},
        {"AVG(requests_total) WITHOUT (pod)", "api 900\nweb 1800"},
        {"topk(2, requests_total / 600)", "web c 3\napi b 2"},
        {"sort(-requests_total{job='api'})", "api b -1200\napi a -600"},
        {"quantile(0.75, requests_total)", "1500"},
        {"count_values('v', requests_total > bool 600)", "0 1\n1 2"},
        {"requests_total * on (pod) group_left (team) owner", "api a x 600"},
        {"requests_total unless on (pod) owner and {job='api'}", "requests_total api b 1200"},
        {"gone or vector(1)", "1"},
        {"1000 < requests_total < 1500", "requests_total api b 1200"},
        {"-2 ^ 2 ^ 3 * 0x_2 + 010", "-504"},
        {"label_replace(owner, 'team', '${p}-$$1', 'pod', '(?P<p>.)')", "owner a a-$1 1"},
        {"label_join(owner, 'pod', '+', 'team', 'pod')", "owner x+a x 1"},
        {"day_of_year(vector(86400 * 40))", "41"},
        {"sum(vector(1e100) or owner or 0 * {pod='c'} - 1e100)", "1"},
    };
    expect_examples(examples, SQL_COUNT(examples));
}

TEST(promql_rows, classic_and_native_histograms_give_estimates)
{
    static const struct example examples[] = {
        {"histogram_quantile(0.5, rate(seconds_bucket[5m]))", "2"},
        {"histogram_fraction(0, 2, seconds_bucket)", "0.5"},
        {"histogram_quantile(0.625, latency)", "2.828427"},
        {"histogram_fraction(2, Inf, latency)", "0.75"},
        {"histogram_avg(sum(rate(latency[5m])))", "2.5"},
        {"increase(latency[2m])", "[[0, \"1\", \"2\", \"2\"], [0, \"2\", \"4\", \"6\"]]"},
        {"(latency - latency offset 1m) * 2 </ 2", "[[0, \"1\", \"2\", \"2\"]]"},
        {"histogram_count(avg_over_time(latency[2m]))", "38"},
        {"histogram_quantile(2, gone)", "WARNING 01000"},
    };
    expect_examples(examples, SQL_COUNT(examples));
}

TEST(promql_rows, the_rows_join_with_tables_and_see_the_transaction)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_RUN(f.client,
               "SELECT o.team, sum(p.value) FROM promql('rate(requests_total[5m])',"
               " to_timestamp(480), to_timestamp(600), '1 minute') p JOIN (VALUES ('a', 'x'),"
               " ('c', 'x')) o (pod, team) ON o.pod = p.labels->>'pod' GROUP BY 1",
               "x|12");
    EXPECT_RUN(
        f.client,
        "SELECT q, labels->>'pod', value FROM unnest(ARRAY['owner', 'gone', 'sum(owner)']) q,"
        " promql(q, to_timestamp(600))",
        "owner|a|1\nsum(owner)|NULL|1");
    EXPECT_RUN(
        f.client,
        "BEGIN; INSERT INTO samples (time, value, __name__, labels)"
        " VALUES (now(), 5, 'fresh', '{}'); SELECT * FROM promql('fresh'); ROLLBACK",
        "BEGIN\nINSERT 0 1\n2024-01-02 03:04:05+00|{\"__name__\": \"fresh\"}|5|NULL\nROLLBACK");
    EXPECT_RUN(f.client, "SELECT * FROM promql(NULL)", "");
    EXPECT_RUN(f.client, "SELECT * FROM promql('sum(')", "ERROR 42601");
    EXPECT_RUN(f.client, "SELECT * FROM promql('1', 'infinity')", "ERROR 22023");
    EXPECT_RUN(f.client, "SELECT * FROM promql('1', now(), now(), '0')", "ERROR 22023");
    promql_fixture_close(&f);
}

TEST(promql_rows, series_that_share_blocks_and_end_apart_give_their_own_samples)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_RUN(f.client,
               "INSERT INTO samples (time, value, __name__, labels) SELECT to_timestamp(30 * k +"
               " i % 29), i * k, 'm', '{\"i\":\"' || i || '\"}' FROM generate_series(1, 600) i,"
               " generate_series(1, 3) k",
               "INSERT 0 1800");
    EXPECT_OK(checkpoint(&f.session.node.store, NULL));
    EXPECT_RUN(
        f.client,
        "SELECT value / (labels->>'i')::int, count(DISTINCT labels) FROM (VALUES (89), (200))"
        " v (t), promql('m', to_timestamp(t)) GROUP BY 1 ORDER BY 1",
        "2|600\n3|600");
    promql_fixture_close(&f);
}

TEST(promql_rows, the_last_row_of_a_millisecond_counts_in_a_finer_table)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_RUN(f.client,
               "DROP TABLE samples; CREATE TABLE samples (time timestamptz NOT NULL, note text,"
               " value float8)" PROMQL_TAGS "INSERT INTO samples (time, value, __name__, labels)"
               " SELECT to_timestamp(i * 0.0004), i, 'm', '{}' FROM generate_series(0, 5) i;"
               "SELECT value FROM promql('m[1s]', to_timestamp(0.001))",
               "DROP TABLE\nNOTICE 00000\nCREATE TABLE\nINSERT 0 6\n2\n4");
    promql_fixture_close(&f);
}

/* A hypertable keeps both rows. As two samples, they would make a rate divide by zero. */
TEST(promql_rows, rows_of_the_same_time_are_one_sample)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    promql_prepare(
        &f, bytes_str("DROP TABLE samples; CREATE TABLE samples (time timestamptz(3) NOT NULL,"
                      " value float8)" PROMQL_TAGS "SELECT create_hypertable('samples', 'time');"
                      "ALTER TABLE samples DROP CONSTRAINT samples_pkey;"
                      "INSERT INTO samples (time, value, __name__, labels) SELECT to_timestamp(t),"
                      " v, 'm', '{}' FROM (VALUES (10, 10), (20, 20), (20, 30)) s (t, v)"));
    buf_reset(&f.client->output);
    EXPECT_RUN(f.client, "SELECT value FROM promql('irate(m[1m])', to_timestamp(20))", "2");
    EXPECT_RUN(f.client, "SELECT value FROM promql('rate(m[5s])', to_timestamp(20))", "");
    EXPECT_RUN(f.client, "SELECT value FROM promql('m', to_timestamp(20))", "30");
    promql_fixture_close(&f);
}
