/* SPDX-License-Identifier: Apache-2.0 */
/* Validates, downscales, encodes and decodes Prometheus native histograms. */
#include "tsdb/metrics/metric_histogram.h"

#include <math.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/zigzag.h"
#include "tsdb/metrics/metric_tables.h"

enum {
    FORMAT = 1,
    HINT_MASK = 3,
    FLAG_IS_FLOAT = 1 << 2,
    FLAG_WIDE_COUNTS = 1 << 3,
    FLAG_USUAL_THRESHOLD = 1 << 4,
    FLAG_OTHER_THRESHOLD = 1 << 5,
    FLAGS_END = 1 << 6,
};

/* The default zero threshold of Prometheus client libraries. */
static const double usual_threshold = 0x1p-128;
static const int64_t whole_max = INT64_C(1) << 53;

void metric_histogram_deinit(struct metric_histogram *h)
{
    mem_free(h->positive.items);
    mem_free(h->negative.items);
    mem_free(h->bounds);
    *h = (struct metric_histogram){0};
}

void metric_histogram_reset(struct metric_histogram *h)
{
    *h = (struct metric_histogram){
        .positive = {.items = h->positive.items, .capacity = h->positive.capacity},
        .negative = {.items = h->negative.items, .capacity = h->negative.capacity},
        .bounds = h->bounds,
        .bound_capacity = h->bound_capacity,
    };
}

void metric_buckets_add(struct metric_buckets *b, int32_t index, double count)
{
    if (b->count == b->capacity) {
        b->items = mem_grow(b->items, &b->capacity, b->count + 1, sizeof *b->items);
    }
    b->items[b->count++] = (struct metric_bucket){index, count};
}

void metric_histogram_add_bound(struct metric_histogram *h, double bound)
{
    h->bounds = mem_grow(h->bounds, &h->bound_capacity, h->bound_count + 1, sizeof *h->bounds);
    h->bounds[h->bound_count++] = bound;
}

static void reduce_side(struct metric_buckets *b, int32_t steps)
{
    int64_t width = INT64_C(1) << steps;
    size_t kept = 0;
    for (size_t i = 0; i < b->count; i++) {
        int64_t old = b->items[i].index;
        int32_t index = (int32_t)(old > 0 ? (old + width - 1) / width : old / width);
        if (kept > 0 && b->items[kept - 1].index == index) {
            b->items[kept - 1].count += b->items[i].count;
        } else {
            b->items[kept++] = (struct metric_bucket){index, b->items[i].count};
        }
    }
    b->count = kept;
}

void metric_histogram_reduce(struct metric_histogram *h, int32_t schema)
{
    CHECK(schema >= METRIC_SCHEMA_MIN);
    CHECK(schema <= h->schema);
    CHECK(h->schema - schema < 62);
    reduce_side(&h->positive, h->schema - schema);
    reduce_side(&h->negative, h->schema - schema);
    h->schema = schema;
}

static bool rises(const struct metric_buckets *b)
{
    for (size_t i = 1; i < b->count; i++) {
        if (b->items[i - 1].index >= b->items[i].index) {
            return false;
        }
    }
    return true;
}

static enum err_code check_custom(const struct metric_histogram *h, struct err *e)
{
    if (h->negative.count > 0 || h->zero_count != 0 || h->zero_threshold != 0) {
        return err_set(e, ERR_INVALID,
                       "a histogram with custom buckets has a zero bucket or negative buckets");
    }
    for (size_t i = 0; i < h->bound_count; i++) {
        if (!(h->bounds[i] < (i + 1 < h->bound_count ? h->bounds[i + 1] : (double)INFINITY))) {
            return err_set(e, ERR_INVALID, "the bounds of a histogram must rise, below +Inf");
        }
    }
    const struct metric_buckets *b = &h->positive;
    if (b->count > 0 &&
        (b->items[0].index < 0 || (size_t)b->items[b->count - 1].index > h->bound_count)) {
        return err_set(e, ERR_INVALID, "a histogram has a custom bucket without a bound");
    }
    return ERR_OK;
}

enum err_code metric_histogram_check(const struct metric_histogram *h, struct err *e)
{
    if (!rises(&h->positive) || !rises(&h->negative)) {
        return err_set(e, ERR_INVALID, "the buckets of a histogram overlap");
    }
    if (h->schema == METRIC_SCHEMA_CUSTOM) {
        return check_custom(h, e);
    }
    if (h->schema < METRIC_SCHEMA_MIN || h->schema > METRIC_SCHEMA_MAX) {
        return err_set(e, ERR_INVALID, "a histogram has the unknown schema %d", (int)h->schema);
    }
    if (h->bound_count > 0) {
        return err_set(e, ERR_INVALID, "an exponential histogram has custom bounds");
    }
    return ERR_OK;
}

/* --- encoding --- */

static bool is_whole(double v)
{
    return !signbit(v) && v <= (double)whole_max && v == (double)(int64_t)v;
}

static bool side_is_whole(const struct metric_buckets *b)
{
    for (size_t i = 0; i < b->count; i++) {
        if (!is_whole(b->items[i].count)) {
            return false;
        }
    }
    return true;
}

static void put_signed(struct buf *out, int64_t v)
{
    buf_put_varint(out, zigzag_encode((uint64_t)v));
}

/* State for delta-coding the counts of one histogram, in their stored order. */
struct count_coder {
    bool is_wide;
    int64_t last;
};

static void put_count(struct buf *out, struct count_coder *coder, double count)
{
    if (coder->is_wide) {
        buf_put_u64(out, metric_value_bits(count));
        return;
    }
    put_signed(out, (int64_t)count - coder->last);
    coder->last = (int64_t)count;
}

static void put_side(struct buf *out, struct count_coder *coder, const struct metric_buckets *b)
{
    int64_t next = 0;
    size_t i = 0;
    while (i < b->count) {
        size_t end = i + 1;
        while (end < b->count && b->items[end].index - 1 == b->items[end - 1].index) {
            end++;
        }
        buf_put_varint(out, end - i);
        put_signed(out, b->items[i].index - next);
        next = (int64_t)b->items[end - 1].index + 1;
        for (; i < end; i++) {
            put_count(out, coder, b->items[i].count);
        }
    }
    buf_put_varint(out, 0);
}

static void put_bound(struct buf *out, double bound)
{
    double thousandths = round(bound * 1000);
    if (is_whole(thousandths) && thousandths / 1000 == bound) {
        buf_put_varint(out, (uint64_t)thousandths + 1);
        return;
    }
    buf_put_varint(out, 0);
    buf_put_u64(out, metric_value_bits(bound));
}

void metric_histogram_encode(const struct metric_histogram *h, struct buf *out)
{
    struct count_coder coder = {
        .is_wide = !is_whole(h->zero_count) || !side_is_whole(&h->positive) ||
                   !side_is_whole(&h->negative),
    };
    unsigned flags = (unsigned)h->reset_hint | (h->is_float ? FLAG_IS_FLOAT : 0U) |
                     (coder.is_wide ? FLAG_WIDE_COUNTS : 0U);
    if (metric_value_bits(h->zero_threshold) != 0) {
        flags |= h->zero_threshold == usual_threshold ? FLAG_USUAL_THRESHOLD : FLAG_OTHER_THRESHOLD;
    }
    buf_put_u8(out, FORMAT);
    buf_put_u8(out, (uint8_t)flags);
    put_signed(out, h->schema);
    if ((flags & FLAG_OTHER_THRESHOLD) != 0) {
        buf_put_u64(out, metric_value_bits(h->zero_threshold));
    }
    put_count(out, &coder, h->zero_count);
    put_side(out, &coder, &h->positive);
    put_side(out, &coder, &h->negative);
    buf_put_varint(out, h->bound_count);
    for (size_t i = 0; i < h->bound_count; i++) {
        put_bound(out, h->bounds[i]);
    }
}

/* --- decoding --- */

/* Reads a signed delta and returns base + delta. Marks the cursor as bad if that is outside [min,
 * max]. */
static int64_t take_sum(struct cursor *c, int64_t base, int64_t min, int64_t max)
{
    int64_t step = (int64_t)zigzag_decode(cursor_varint(c));
    if (step < min - base || step > max - base) {
        c->bad = true;
        return 0;
    }
    return base + step;
}

static double take_count(struct cursor *c, struct count_coder *coder)
{
    if (coder->is_wide) {
        return metric_value_of(cursor_u64(c));
    }
    coder->last = take_sum(c, coder->last, 0, whole_max);
    return (double)coder->last;
}

static void take_side(struct cursor *c, struct count_coder *coder, struct metric_buckets *b)
{
    int64_t next = 0;
    for (uint64_t length = cursor_varint(c); length > 0 && !c->bad; length = cursor_varint(c)) {
        if (length > c->size) {
            c->bad = true;
            return;
        }
        next = take_sum(c, next, INT32_MIN, (int64_t)INT32_MAX + 1 - (int64_t)length);
        for (uint64_t i = 0; i < length && !c->bad; i++) {
            metric_buckets_add(b, (int32_t)next++, take_count(c, coder));
        }
    }
}

enum err_code metric_histogram_decode(struct metric_histogram *h, double count, double sum,
                                      struct bytes buckets, struct err *e)
{
    metric_histogram_reset(h);
    struct cursor c = cursor_of(buckets);
    unsigned format = cursor_u8(&c);
    unsigned flags = cursor_u8(&c);
    h->count = count;
    h->sum = sum;
    h->reset_hint = (enum metric_reset_hint)(flags & HINT_MASK);
    h->is_float = (flags & FLAG_IS_FLOAT) != 0;
    h->schema = (int32_t)take_sum(&c, 0, INT32_MIN, INT32_MAX);
    if ((flags & FLAG_OTHER_THRESHOLD) != 0) {
        h->zero_threshold = metric_value_of(cursor_u64(&c));
    } else if ((flags & FLAG_USUAL_THRESHOLD) != 0) {
        h->zero_threshold = usual_threshold;
    }
    struct count_coder coder = {.is_wide = (flags & FLAG_WIDE_COUNTS) != 0};
    h->zero_count = take_count(&c, &coder);
    take_side(&c, &coder, &h->positive);
    take_side(&c, &coder, &h->negative);
    for (uint64_t left = cursor_varint(&c); left > 0 && !c.bad; left--) {
        uint64_t word = cursor_varint(&c);
        metric_histogram_add_bound(h, word > 0 ? (double)(word - 1) / 1000
                                               : metric_value_of(cursor_u64(&c)));
    }
    if (format != FORMAT || flags >= FLAGS_END || !cursor_done(&c)) {
        return err_set(e, ERR_INVALID, "the value of \"buckets\" is not an encoded histogram");
    }
    return metric_histogram_check(h, e);
}
