/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes and encodes the Histogram message of the Prometheus remote protocols. */
#include "tsdb/metrics/remote_histogram.h"

#include "base/zigzag.h"
#include "proto/ingest/wire_list.h"
#include "tsdb/metrics/metric_tables.h"

enum {
    COUNT_INT = 1,
    COUNT_FLOAT,
    SUM,
    SCHEMA,
    ZERO_THRESHOLD,
    ZERO_COUNT_INT,
    ZERO_COUNT_FLOAT,
    NEGATIVE_SPANS,
    POSITIVE_SPANS = 11,
    RESET_HINT = 14,
    TIMESTAMP,
    CUSTOM_VALUES,
};

/* Field numbers, relative to the positive or negative spans field. */
enum { DELTAS = 1, COUNTS = 2 };
enum { SPAN_OFFSET = 1, SPAN_LENGTH };
enum { SCHEMA_REDUCIBLE_MAX = 52 };

/* --- reading --- */

static void read_numbers(struct cursor *c, struct metric_histogram *h, int64_t *time_ms)
{
    struct wire_field f;
    while (wire_next(c, &f)) {
        if (f.number == COUNT_INT || f.number == COUNT_FLOAT) {
            h->is_float = f.number == COUNT_FLOAT;
            h->count =
                h->is_float ? metric_value_of(wire_fixed64(c, &f)) : (double)wire_uint(c, &f);
        } else if (f.number == SUM) {
            h->sum = metric_value_of(wire_fixed64(c, &f));
        } else if (f.number == SCHEMA) {
            h->schema = (int32_t)zigzag_decode(wire_uint32(c, &f));
        } else if (f.number == ZERO_THRESHOLD) {
            h->zero_threshold = metric_value_of(wire_fixed64(c, &f));
        } else if (f.number == ZERO_COUNT_INT) {
            h->zero_count = (double)wire_uint(c, &f);
        } else if (f.number == ZERO_COUNT_FLOAT) {
            h->zero_count = metric_value_of(wire_fixed64(c, &f));
        } else if (f.number == RESET_HINT) {
            uint64_t hint = wire_uint(c, &f);
            h->reset_hint = (enum metric_reset_hint)(hint <= METRIC_RESET_GAUGE ? hint : 0);
        } else if (f.number == TIMESTAMP) {
            *time_ms = (int64_t)wire_uint(c, &f);
        }
    }
}

static bool next_count(struct wire_list *counts, bool is_float, uint64_t *sum, double *count)
{
    uint64_t word = 0;
    if (!wire_list_next(counts, &word)) {
        return false;
    }
    *sum += (uint64_t)zigzag_decode(word);
    *count = is_float ? metric_value_of(word) : (double)(int64_t)*sum;
    return true;
}

static bool read_span(struct bytes message, int64_t *index, uint32_t *length)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    int64_t offset = 0;
    while (wire_next(&c, &f)) {
        if (f.number == SPAN_OFFSET) {
            offset = (int64_t)zigzag_decode(wire_uint32(&c, &f));
        } else if (f.number == SPAN_LENGTH) {
            *length = wire_uint32(&c, &f);
        }
    }
    *index += offset;
    return !c.bad;
}

static enum err_code read_side(struct bytes message, uint32_t spans, bool is_float,
                               struct metric_buckets *b, struct err *e)
{
    struct wire_list counts = wire_list_of(message, spans + (is_float ? COUNTS : DELTAS),
                                           is_float ? WIRE_FIXED64 : WIRE_VARINT);
    struct cursor c = cursor_of(message);
    struct wire_field f;
    int64_t index = 0;
    uint64_t sum = 0;
    double count = 0;
    bool fits = true;
    while (fits && wire_next(&c, &f)) {
        uint32_t length = 0;
        if (f.number == spans && !read_span(wire_bytes(&c, &f), &index, &length)) {
            return ERR_CORRUPT;
        }
        if (b->count + length > REMOTE_HISTOGRAM_BUCKETS_MAX || index < INT32_MIN ||
            index + length > INT32_MAX) {
            return err_set(e, ERR_INVALID, "a histogram has too many buckets, or too distant ones");
        }
        for (; length > 0 && fits; length--) {
            fits = next_count(&counts, is_float, &sum, &count) && (is_float || count >= 0);
            metric_buckets_add(b, (int32_t)index++, count);
        }
    }
    fits = fits && !next_count(&counts, is_float, &sum, &count);
    if (c.bad || counts.message.bad) {
        return ERR_CORRUPT;
    }
    return fits ? ERR_OK
                : err_set(e, ERR_INVALID,
                          "the buckets of a histogram are negative, or do not match its spans");
}

enum err_code remote_histogram_read(struct bytes message, struct metric_histogram *h,
                                    int64_t *time_ms, struct err *e)
{
    struct cursor c = cursor_of(message);
    struct wire_list bounds = wire_list_of(message, CUSTOM_VALUES, WIRE_FIXED64);
    metric_histogram_reset(h);
    *time_ms = 0;
    read_numbers(&c, h, time_ms);
    for (uint64_t word = 0; wire_list_next(&bounds, &word);) {
        metric_histogram_add_bound(h, metric_value_of(word));
    }
    enum err_code code = c.bad || bounds.message.bad ? ERR_CORRUPT : ERR_OK;
    if (code == ERR_OK) {
        code = read_side(message, POSITIVE_SPANS, h->is_float, &h->positive, e);
    }
    if (code == ERR_OK) {
        code = read_side(message, NEGATIVE_SPANS, h->is_float, &h->negative, e);
    }
    if (code == ERR_OK && h->schema > METRIC_SCHEMA_MAX && h->schema <= SCHEMA_REDUCIBLE_MAX) {
        metric_histogram_reduce(h, METRIC_SCHEMA_MAX);
    }
    return code;
}

/* --- writing --- */

static uint64_t whole_of(double count)
{
    return count >= 0 && count < 0x1p64 ? (uint64_t)count : 0;
}

/* A member of a protobuf oneof must be written even if it is zero. */
static void put_count(struct buf *out, uint32_t field_int, bool is_float, double count)
{
    wire_put_tag(out, field_int + (is_float ? 1 : 0), is_float ? WIRE_FIXED64 : WIRE_VARINT);
    if (is_float) {
        buf_put_u64(out, metric_value_bits(count));
    } else {
        buf_put_varint(out, whole_of(count));
    }
}

static void put_side(struct buf *out, uint32_t spans, bool is_float, const struct metric_buckets *b)
{
    int64_t index = 0;
    for (size_t i = 0, end = 0; i < b->count; i = end) {
        end = i + 1;
        while (end < b->count && b->items[end].index - 1 == b->items[end - 1].index) {
            end++;
        }
        size_t mark = wire_begin(out, spans);
        wire_put_uint(out, SPAN_OFFSET, zigzag_encode((uint64_t)(b->items[i].index - index)));
        wire_put_uint(out, SPAN_LENGTH, end - i);
        wire_end(out, mark);
        index = (int64_t)b->items[end - 1].index + 1;
    }
    if (b->count == 0) {
        return;
    }
    size_t mark = wire_begin(out, spans + (is_float ? COUNTS : DELTAS));
    for (size_t i = 0; i < b->count; i++) {
        uint64_t before = i > 0 ? whole_of(b->items[i - 1].count) : 0;
        if (is_float) {
            buf_put_u64(out, metric_value_bits(b->items[i].count));
        } else {
            buf_put_varint(out, zigzag_encode(whole_of(b->items[i].count) - before));
        }
    }
    wire_end(out, mark);
}

void remote_histogram_put(struct buf *out, const struct metric_histogram *h, int64_t time_ms)
{
    put_count(out, COUNT_INT, h->is_float, h->count);
    wire_put_fixed64(out, SUM, metric_value_bits(h->sum));
    wire_put_uint(out, SCHEMA, zigzag_encode((uint64_t)(int64_t)h->schema));
    wire_put_fixed64(out, ZERO_THRESHOLD, metric_value_bits(h->zero_threshold));
    put_count(out, ZERO_COUNT_INT, h->is_float, h->zero_count);
    put_side(out, NEGATIVE_SPANS, h->is_float, &h->negative);
    put_side(out, POSITIVE_SPANS, h->is_float, &h->positive);
    wire_put_uint(out, RESET_HINT, h->reset_hint);
    wire_put_uint(out, TIMESTAMP, (uint64_t)time_ms);
    if (h->bound_count > 0) {
        size_t mark = wire_begin(out, CUSTOM_VALUES);
        for (size_t i = 0; i < h->bound_count; i++) {
            buf_put_u64(out, metric_value_bits(h->bounds[i]));
        }
        wire_end(out, mark);
    }
}
