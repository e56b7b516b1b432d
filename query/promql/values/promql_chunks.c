/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the bits of Prometheus's chunks.
 *
 * A time is stored as the change of the distance between samples, and a float as its XOR with the
 * float before it. The histograms of a chunk share one bucket layout, and each of their counts is
 * such a sequence of floats. A reader takes it that no counter resets within a chunk. So a new
 * layout or a reset begins a new chunk. */
#include "promql/values/promql_chunks.h"

#include "base/zigzag.h"
#include "promql/values/remote_read.h"
#include "proto/wire.h"

enum { CHUNK_SAMPLES_MAX = 120, CHUNK_COUNTS_MAX = 32 * 1024 };
enum { GAUGE_FLAGS = 0xc0, THRESHOLD_FOLLOWS = 0xff };
enum { LEADING_WIDTH = 5, LEADING_MAX = 31, LENGTH_WIDTH = 6 };
enum { TOTAL_COUNT = 3 }; /* a histogram's count, zero count and sum */

/* Protobuf field numbers and values. */
enum { SERIES_CHUNKS = 2 };
enum { CHUNK_FIRST_TIME = 1, CHUNK_LAST_TIME };
enum { PROMETHEUS_TYPE = 3, PROMETHEUS_DATA, PROMETHEUS_XOR = 1, PROMETHEUS_FLOAT_HISTOGRAM = 3 };
enum { THANOS_RAW = 3, RAW_TYPE = 1, RAW_DATA, THANOS_XOR = 0, THANOS_FLOAT_HISTOGRAM = 2 };

/* --- bits, the most significant first --- */

struct bits {
    struct buf *out;
    uint64_t word; /* the bits that are not in 'out' yet, from the top down */
    unsigned used; /* less than 64 */
};

/* Appends the low 'width' bits of the value. */
static inline void put_bits(struct bits *b, uint64_t value, unsigned width)
{
    uint64_t top = width > 0 ? value << (64 - width) : 0;
    b->word |= top >> b->used;
    if (b->used + width >= 64) {
        buf_put_u64(b->out, __builtin_bswap64(b->word));
        b->word = b->used > 0 ? top << (64 - b->used) : 0;
    }
    b->used = (b->used + width) % 64;
}

static void end_bits(const struct bits *b)
{
    for (unsigned at = 0; at < b->used; at += 8) {
        buf_put_u8(b->out, (uint8_t)(b->word >> (56 - at)));
    }
}

static void put_varint(struct bits *b, uint64_t value)
{
    for (; value >= 0x80; value >>= 7) {
        put_bits(b, value | 0x80, 8);
    }
    put_bits(b, value, 8);
}

/* The widths that an integer can have. Its prefix has a 1 for each width that is too small, and
 * then a 0 unless the width is 64. */
static const uint8_t float_time_widths[] = {0, 14, 17, 20, 64};
static const uint8_t histogram_widths[] = {0, 3, 6, 9, 12, 18, 25, 56, 64};

/* Takes the first width that holds 'magnitude'. */
static inline void put_integer(struct bits *b, const uint8_t *widths, uint64_t value,
                               uint64_t magnitude)
{
    unsigned i = 0;
    while (widths[i] < 64 && magnitude >> widths[i] != 0) {
        i++;
    }
    put_bits(b, UINT64_MAX, i);
    put_bits(b, 0, widths[i] < 64 ? 1 : 0);
    put_bits(b, value, widths[i]);
}

/* A width has one more positive value than negative ones: 3 bits hold -3 to 4. */
static inline void put_signed(struct bits *b, const uint8_t *widths, int64_t value)
{
    put_integer(b, widths, (uint64_t)value, zigzag_encode(-(uint64_t)value));
}

static void put_unsigned(struct bits *b, uint64_t value)
{
    put_integer(b, histogram_widths, value, value);
}

/* A sequence of floats. The window is the range of bits that the last XOR has stored. */
struct floats {
    bool has_begun;
    uint64_t last;
    unsigned leading; /* the bits before the window */
    unsigned length;  /* 0: there is no window yet */
};

static inline void put_float(struct bits *b, struct floats *f, double value)
{
    uint64_t change = metric_value_bits(value) ^ f->last;
    f->last ^= change;
    if (!f->has_begun || change == 0) {
        put_bits(b, change, f->has_begun ? 1 : 64);
        f->has_begun = true;
        return;
    }
    unsigned leading = (unsigned)__builtin_clzll(change);
    leading = leading < LEADING_MAX ? leading : LEADING_MAX;
    unsigned length = 64 - leading - (unsigned)__builtin_ctzll(change);
    bool keeps_window = leading >= f->leading && leading + length <= f->leading + f->length &&
                        f->length <= length + LEADING_WIDTH + LENGTH_WIDTH;
    put_bits(b, keeps_window ? 2 : 3, 2);
    if (!keeps_window) {
        f->leading = leading;
        f->length = length;
        put_bits(b, leading, LEADING_WIDTH);
        put_bits(b, length, LENGTH_WIDTH); /* 0 stands for 64 */
    }
    unsigned trailing = 64 - f->leading - f->length;
    CHECK(trailing < 64);
    put_bits(b, change >> trailing, f->length);
}

/* The first time, the first distance, or the change of the distance. */
static int64_t time_code(const int64_t *times, size_t i)
{
    return times[i] - (i > 0 ? times[i - 1] : 0) - (i > 1 ? times[i - 1] - times[i - 2] : 0);
}

/* --- the data of a chunk --- */

static void put_floats(struct bits *b, const struct promql_series *s)
{
    struct floats values = {0};
    for (size_t i = 0; i < s->count; i++) {
        int64_t code = time_code(s->times, i);
        if (i > 1) {
            put_signed(b, float_time_widths, code);
        } else {
            put_varint(b, i == 0 ? zigzag_encode((uint64_t)code) : (uint64_t)code);
        }
        put_float(b, &values, s->values[i]);
    }
}

/* A span is a run of buckets with consecutive indexes. */
static size_t span_end(const struct metric_buckets *side, size_t first)
{
    size_t end = first + 1;
    while (end < side->count && side->items[end].index - 1 == side->items[end - 1].index) {
        end++;
    }
    return end;
}

static void put_spans(struct bits *b, const struct metric_buckets *side)
{
    size_t count = 0;
    for (size_t i = 0; i < side->count; i = span_end(side, i)) {
        count++;
    }
    put_unsigned(b, count);
    for (size_t i = 0; i < side->count; i = span_end(side, i)) {
        int64_t next_index = i > 0 ? (int64_t)side->items[i - 1].index + 1 : 0;
        put_unsigned(b, span_end(side, i) - i);
        put_signed(b, histogram_widths, side->items[i].index - next_index);
    }
}

static void put_layout(struct bits *b, const struct metric_histogram *h)
{
    put_bits(b, h->reset_hint == METRIC_RESET_GAUGE ? GAUGE_FLAGS : 0, 8);
    put_bits(b, THRESHOLD_FOLLOWS, 8);
    put_bits(b, metric_value_bits(h->zero_threshold), 64);
    put_signed(b, histogram_widths, h->schema);
    put_spans(b, &h->positive);
    put_spans(b, &h->negative);
    if (!promql_is_custom(h)) {
        return;
    }
    put_unsigned(b, h->bound_count);
    for (size_t i = 0; i < h->bound_count; i++) {
        put_unsigned(b, 0); /* says that a float follows */
        put_bits(b, metric_value_bits(h->bounds[i]), 64);
    }
}

static size_t count_floats(const struct metric_histogram *h)
{
    return TOTAL_COUNT + h->positive.count + h->negative.count;
}

static void put_histograms(struct sql_arena *a, struct bits *b, const struct promql_series *s)
{
    size_t float_count = count_floats(s->histograms[0]);
    struct floats *all = sql_new(a, float_count, sizeof *all);
    put_layout(b, s->histograms[0]);
    for (size_t i = 0; i < s->count; i++) {
        const struct metric_histogram *h = s->histograms[i];
        PROMQL_ASSERT(a->context, count_floats(h) == float_count);
        struct floats *next = all;
        put_signed(b, histogram_widths, time_code(s->times, i));
        put_float(b, next++, h->count);
        put_float(b, next++, h->zero_count);
        put_float(b, next++, h->sum);
        for (size_t k = 0; k < h->positive.count; k++) {
            put_float(b, next++, h->positive.items[k].count);
        }
        for (size_t k = 0; k < h->negative.count; k++) {
            put_float(b, next++, h->negative.items[k].count);
        }
    }
}

static void put_data(struct sql_arena *a, struct buf *out, uint32_t field,
                     const struct promql_series *s)
{
    size_t mark = wire_begin(out, field);
    struct bits b = {.out = out};
    put_bits(&b, s->count, 16);
    if (promql_at(s, 0).histogram != NULL) {
        put_histograms(a, &b, s);
    } else {
        put_floats(&b, s);
    }
    end_bits(&b);
    wire_end(out, mark);
}

/* --- cutting a series into chunks --- */

static bool has_same_indexes(const struct metric_buckets *x, const struct metric_buckets *y)
{
    bool is_same = x->count == y->count;
    for (size_t i = 0; is_same && i < x->count; i++) {
        is_same = x->items[i].index == y->items[i].index;
    }
    return is_same;
}

/* Whether sample 'i' can join the chunk of all samples before it. */
static bool continues_chunk(struct sql_arena *a, const struct promql_series *s, size_t i)
{
    const struct metric_histogram *x = promql_at(s, i - 1).histogram;
    const struct metric_histogram *y = promql_at(s, i).histogram;
    if (x == NULL || y == NULL) {
        return x == y;
    }
    return i * count_floats(x) < CHUNK_COUNTS_MAX && x->reset_hint == y->reset_hint &&
           x->schema == y->schema && x->zero_threshold == y->zero_threshold &&
           promql_histogram_same_bounds(x, y) && has_same_indexes(&x->positive, &y->positive) &&
           has_same_indexes(&x->negative, &y->negative) &&
           (x->reset_hint == METRIC_RESET_GAUGE || !promql_histogram_is_reset(a, x, y));
}

static void put_chunk(struct sql_arena *a, struct buf *out, const struct promql_series *s,
                      enum promql_chunk_form form)
{
    bool has_floats = promql_at(s, 0).histogram == NULL;
    size_t chunk = wire_begin(out, SERIES_CHUNKS);
    wire_put_uint(out, CHUNK_FIRST_TIME, (uint64_t)s->times[0]);
    wire_put_uint(out, CHUNK_LAST_TIME, (uint64_t)s->times[s->count - 1]);
    if (form == PROMQL_CHUNK_OF_PROMETHEUS) {
        wire_put_uint(out, PROMETHEUS_TYPE,
                      has_floats ? PROMETHEUS_XOR : PROMETHEUS_FLOAT_HISTOGRAM);
        put_data(a, out, PROMETHEUS_DATA, s);
    } else {
        size_t raw = wire_begin(out, THANOS_RAW);
        wire_put_uint(out, RAW_TYPE, has_floats ? THANOS_XOR : THANOS_FLOAT_HISTOGRAM);
        put_data(a, out, RAW_DATA, s);
        wire_end(out, raw);
    }
    wire_end(out, chunk);
}

void promql_put_labels(struct buf *out, struct bytes labels)
{
    for (struct metric_label label; promql_labels_next(&labels, &label);) {
        remote_read_put_label(out, label);
    }
}

void promql_put_chunks(struct sql_context *c, struct buf *out, struct promql_series *rest,
                       enum promql_chunk_form form, size_t size_goal)
{
    VERIFY(promql_series_times_rise(rest));
    struct sql_arena scratch = {.context = c};
    promql_put_labels(out, rest->labels);
    for (size_t start = out->size; rest->count > 0 && out->size - start < size_goal;) {
        size_t count = 1;
        while (count < rest->count && count < CHUNK_SAMPLES_MAX &&
               continues_chunk(&scratch, rest, count)) {
            count++;
        }
        sql_charge(count * SQL_WORK_STEP);
        const struct promql_series chunk = promql_series_part(rest, 0, count);
        put_chunk(&scratch, out, &chunk, form);
        *rest = promql_series_part(rest, count, rest->count - count);
        sql_arena_reset(&scratch);
    }
    sql_arena_deinit(&scratch);
}
