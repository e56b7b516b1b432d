/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/metrics/ has every kind of metric. */
#include "ingest/otlp/otlp_metrics.h"

#include "ingest/test/metric_rows.h"
#include "testkit/test.h"

static struct err err;

static struct buf make_sum(uint64_t temporality, uint64_t flags)
{
    struct buf m = {0};
    size_t marks[5] = {wire_begin(&m, 1)};
    marks[1] = wire_begin(&m, 2);
    marks[2] = wire_begin(&m, 2);
    wire_put_str(&m, 1, "a.b");
    marks[3] = wire_begin(&m, 7);
    wire_put_uint(&m, 2, temporality);
    wire_put_uint(&m, 3, 1);
    marks[4] = wire_begin(&m, 1);
    wire_put_fixed64(&m, 3, 7999999);
    wire_put_fixed64(&m, 6, (uint64_t)-3);
    wire_put_uint(&m, 8, flags);
    for (size_t i = 5; i > 0; i--) {
        wire_end(&m, marks[i - 1]);
    }
    return m;
}

static void expect_rows(struct buf message, const char *rows, uint64_t dropped_count)
{
    struct metric_write w = {0};
    EXPECT_OK(otlp_metrics_read(buf_bytes(&message), &w, &err));
    EXPECT_STR(metric_rows_text(&w, METRIC_TABLE_SAMPLES), rows);
    EXPECT_UINT(w.dropped_count, dropped_count);
    EXPECT_INT(otlp_metrics_read(bytes_of(message.data, message.size - 1), &w, &err), ERR_INVALID);
    metric_write_deinit(&w);
    buf_deinit(&message);
}

TEST(otlp_metrics, a_cumulative_sum_is_a_counter)
{
    expect_rows(make_sum(2, 0), "a_b_total|||{} 7 -3\n", 0);
}

TEST(otlp_metrics, a_point_without_a_value_is_a_stale_marker)
{
    expect_rows(make_sum(2, 1), "a_b_total|||{} 7 nan\n", 0);
}

TEST(otlp_metrics, a_delta_is_dropped)
{
    expect_rows(make_sum(1, 0), "", 1);
}
