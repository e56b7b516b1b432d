/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/metrics/metric_write.h"

#include "ingest/test/metric_rows.h"
#include "testkit/test.h"

static struct err err;

TEST(metric_write, samples_get_the_tags_of_their_series)
{
    struct metric_write w = {0};
    METRIC_ROWS_BEGIN(&w, "zone", "\"b\"", "job", "node", "__name__", "up", "empty", "");
    metric_write_add_sample(&w, 5, metric_value_bits(1));
    metric_write_add_sample(&w, -6, metric_value_bits(2));
    EXPECT_STR(metric_rows_text(&w, METRIC_TABLE_SAMPLES),
               "up|node||{\"zone\":\"\\\"b\\\"\"} 5 1\nup|node||{\"zone\":\"\\\"b\\\"\"} -6 2\n");
    EXPECT_UINT(w.dropped_count, 0);
    metric_write_deinit(&w);
}

TEST(metric_write, only_ascii_without_escapes_is_plain)
{
    for (size_t size = 1; size < 20; size++) {
        for (size_t i = 0; i < size * 256; i++) {
            uint8_t text[20];
            uint8_t byte = (uint8_t)i;
            memset(text, i % 512 < 256 ? ' ' : '~', sizeof text);
            text[i / 256] = byte;
            REQUIRE(metric_text_is_plain(bytes_of(text, size)) ==
                    (byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\'));
        }
    }
}

static void expect_dropped(const char *const *labels, int64_t time_ms, const char *reason)
{
    struct metric_write w = {0};
    metric_rows_begin(&w, labels);
    metric_write_add_sample(&w, time_ms, 0);
    METRIC_ROWS_BEGIN(&w, "__name__", "next");
    metric_write_add_sample(&w, 1, 0);
    EXPECT_UINT(w.dropped_count, 1);
    EXPECT_STR(w.drop_reason.text, reason);
    EXPECT_STR(metric_rows_text(&w, METRIC_TABLE_SAMPLES), "next|||{} 1 0\n");
    metric_write_deinit(&w);
}

TEST(metric_write, a_sample_that_no_table_holds_is_dropped_alone)
{
    expect_dropped((const char *[]){"job", "a", NULL}, 1, "a series lacks the label __name__");
    expect_dropped((const char *[]){"__name__", "m", "a", "1", "a", "2", NULL}, 1,
                   "m: the label \"a\" occurs twice");
    expect_dropped((const char *[]){"__name__", "m", "a", "\xff", NULL}, 1,
                   "m: a label is not UTF-8, or has a zero byte");
    expect_dropped((const char *[]){"__name__", "m", "", "1", NULL}, 1, "m: a label has no name");
    expect_dropped((const char *[]){"__name__", "m", NULL}, INT64_MAX,
                   "m: the time is out of range: it must count milliseconds");
}

TEST(metric_write, a_description_is_kept_once_in_its_hour)
{
    struct metric_write w = {.now_ms = 7300000};
    for (int i = 0; i < 2; i++) {
        metric_write_describe(&w, bytes_str("m"), METRIC_COUNTER, bytes_str(""), bytes_str("Help"));
        metric_write_describe(&w, bytes_str("n"), METRIC_UNKNOWN, bytes_str(""), bytes_str(""));
    }
    EXPECT_STR(metric_rows_text(&w, METRIC_TABLE_METADATA), "m|counter||Help 7200000 0\n");
    metric_write_deinit(&w);
}

TEST(metric_write, the_replica_of_a_cluster_is_no_label)
{
    struct metric_write w = {0};
    METRIC_ROWS_BEGIN(&w, "__name__", "m", "__replica__", "a", "cluster", "c");
    metric_write_add_sample(&w, 1, 0);
    EXPECT(bytes_equal(w.replica, bytes_str("a")));
    EXPECT(!w.has_other_senders);
    METRIC_ROWS_BEGIN(&w, "__name__", "m", "__replica__", "a");
    metric_write_add_sample(&w, 1, 0);
    EXPECT(w.has_other_senders);
    EXPECT_STR(metric_rows_text(&w, METRIC_TABLE_SAMPLES),
               "m|||{\"cluster\":\"c\"} 1 0\nm|||{\"__replica__\":\"a\"} 1 0\n");
    metric_write_deinit(&w);
}

TEST(metric_write, a_write_that_is_too_large_takes_no_more_rows)
{
    struct metric_write w = {0};
    METRIC_ROWS_BEGIN(&w, "__name__", "m");
    EXPECT(!metric_write_charge(&w, METRIC_WRITE_SIZE_MAX));
    metric_write_add_sample(&w, 1, 0);
    EXPECT_UINT(w.tables[METRIC_TABLE_SAMPLES].count, 0);
    EXPECT_INT(metric_write_check(&w, &err), ERR_RANGE);
    metric_write_deinit(&w);
}

TEST(metric_write, the_key_of_a_series_does_not_depend_on_the_order_of_its_labels)
{
    struct metric_write w = {0};
    METRIC_ROWS_BEGIN(&w, "zone", "b", "job", "node", "__name__", "up", "env", "a");
    metric_write_add_sample(&w, 1, 0);
    METRIC_ROWS_BEGIN(&w, "__name__", "up", "env", "a", "job", "node", "zone", "b");
    metric_write_add_sample(&w, 1, 0);
    METRIC_ROWS_BEGIN(&w, "__name__", "up", "env", "a", "instance", "node", "zone", "b");
    metric_write_add_sample(&w, 1, 0);
    const struct metric_write_row *rows = w.tables[METRIC_TABLE_SAMPLES].items;
    EXPECT(bytes_equal(rows[0].series->key, rows[1].series->key));
    EXPECT(!bytes_equal(rows[1].series->key, rows[2].series->key));
    metric_write_deinit(&w);
}
