/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/metrics/metric_histogram.h"

#include <math.h>

#include "testkit/test.h"

static struct err err;

static void expect_same_side(const struct metric_buckets *a, const struct metric_buckets *b)
{
    REQUIRE_UINT(a->count, b->count);
    for (size_t i = 0; i < a->count; i++) {
        EXPECT_INT(a->items[i].index, b->items[i].index);
        EXPECT_MEM(&a->items[i].count, &b->items[i].count, sizeof(double));
    }
}

/* Also checks that no part of the bytes is a histogram. */
static void expect_round_trip(const struct metric_histogram *h)
{
    struct buf bytes = {0};
    struct metric_histogram back = {0};
    REQUIRE_OK(metric_histogram_check(h, &err));
    metric_histogram_encode(h, &bytes);
    for (size_t size = 0; size < bytes.size; size++) {
        EXPECT_ERR(metric_histogram_decode(&back, 0, 0, bytes_of(bytes.data, size), &err),
                   ERR_INVALID);
    }
    REQUIRE_OK(metric_histogram_decode(&back, h->count, h->sum, buf_bytes(&bytes), &err));
    EXPECT_INT(back.schema, h->schema);
    EXPECT(back.reset_hint == h->reset_hint);
    EXPECT(back.is_float == h->is_float);
    EXPECT_DOUBLE(back.sum, h->sum);
    EXPECT_DOUBLE(back.zero_threshold, h->zero_threshold);
    EXPECT_DOUBLE(back.zero_count, h->zero_count);
    expect_same_side(&back.positive, &h->positive);
    expect_same_side(&back.negative, &h->negative);
    REQUIRE_UINT(back.bound_count, h->bound_count);
    for (size_t i = 0; i < h->bound_count; i++) {
        EXPECT_MEM(&back.bounds[i], &h->bounds[i], sizeof(double));
    }
    metric_histogram_deinit(&back);
    buf_deinit(&bytes);
}

TEST(metric_histogram, the_bytes_of_format_1_do_not_change)
{
    struct metric_histogram h = {
        .schema = 3, .reset_hint = METRIC_RESET_NO, .zero_threshold = 0x1p-128, .zero_count = 2};
    metric_buckets_add(&h.positive, -1, 5);
    metric_buckets_add(&h.positive, 0, 4);
    metric_buckets_add(&h.positive, 3, 4);
    struct buf bytes = {0};
    metric_histogram_encode(&h, &bytes);
    static const uint8_t want[] = {1, 0x12, 6, 4, 2, 1, 6, 1, 1, 4, 0, 0, 0, 0};
    REQUIRE_UINT(bytes.size, sizeof want);
    EXPECT_MEM(bytes.data, want, sizeof want);
    buf_deinit(&bytes);
    metric_histogram_deinit(&h);
}

TEST(metric_histogram, every_count_and_index_comes_back_exactly)
{
    static const double counts[] = {0, 7, 0x1p53, 0x1p60, 0.25, -3, -0.0, NAN, INFINITY};
    struct metric_histogram h = {0};
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        metric_histogram_reset(&h);
        h.schema = -4;
        h.is_float = i % 2 == 0;
        h.reset_hint = METRIC_RESET_GAUGE;
        h.zero_threshold = 0.001;
        h.sum = 2.5;
        metric_buckets_add(&h.positive, INT32_MIN, 1);
        metric_buckets_add(&h.positive, INT32_MAX, counts[i]);
        metric_buckets_add(&h.negative, 4, 9);
        expect_round_trip(&h);
    }
    metric_histogram_deinit(&h);
}

TEST(metric_histogram, custom_buckets_need_rising_bounds)
{
    static const double bounds[] = {-INFINITY, -1, -0.0, 1e-9, 0.005, 2.5, 1e300};
    struct metric_histogram h = {.schema = METRIC_SCHEMA_CUSTOM};
    for (size_t i = 0; i < sizeof bounds / sizeof *bounds; i++) {
        metric_histogram_add_bound(&h, bounds[i]);
    }
    metric_buckets_add(&h.positive, 7, 1);
    expect_round_trip(&h);
    metric_buckets_add(&h.positive, 8, 1);
    EXPECT_ERR(metric_histogram_check(&h, &err), ERR_INVALID);
    metric_histogram_add_bound(&h, 5);
    EXPECT_ERR(metric_histogram_check(&h, &err), ERR_INVALID);
    EXPECT_CONTAINS(err.text, "must rise");
    metric_histogram_deinit(&h);
}

TEST(metric_histogram, a_lower_schema_merges_buckets_with_their_upper_neighbours)
{
    struct metric_histogram h = {.schema = 10};
    for (int32_t index = -4; index <= 5; index++) {
        metric_buckets_add(&h.positive, index, 1);
    }
    EXPECT_ERR(metric_histogram_check(&h, &err), ERR_INVALID);
    metric_histogram_reduce(&h, 8);
    struct metric_bucket items[] = {{-1, 1}, {0, 4}, {1, 4}, {2, 1}};
    expect_same_side(&h.positive, &(struct metric_buckets){.items = items, .count = 4});
    EXPECT_OK(metric_histogram_check(&h, &err));
    metric_histogram_deinit(&h);
}
