/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the queries of a Prometheus remote read request, and encodes the labels and samples of
 * the response. */
#include "promql/values/remote_read.h"

#include "base/crc32c.h"
#include "base/utf8.h"
#include "proto/ingest/wire_list.h"
#include "tsdb/metrics/metric_tables.h"
#include "tsdb/metrics/remote_histogram.h"

/* Protobuf field numbers. */
enum { REQUEST_QUERIES = 1, REQUEST_TYPES };
enum { QUERY_START = 1, QUERY_END, QUERY_MATCHERS };
enum { MATCHER_TYPE = 1, MATCHER_NAME, MATCHER_VALUE };
enum { SERIES_LABELS = 1, SERIES_SAMPLES, SERIES_HISTOGRAMS = 4 };
enum { LABEL_NAME = 1, LABEL_VALUE };
enum { SAMPLE_VALUE = 1, SAMPLE_TIME };

enum { TYPE_SAMPLES, TYPE_CHUNKS };

bool remote_read_next_query(struct cursor *request, struct remote_query *out)
{
    struct wire_field f = {0};
    while (f.number != REQUEST_QUERIES) {
        if (!wire_next(request, &f)) {
            return false;
        }
    }
    struct cursor c = cursor_of(wire_bytes(request, &f));
    *out = (struct remote_query){.matchers = c, .matchers_field = QUERY_MATCHERS};
    while (wire_next(&c, &f)) {
        if (f.number == QUERY_START || f.number == QUERY_END) {
            *(f.number == QUERY_START ? &out->from_ms : &out->to_ms) = (int64_t)wire_uint(&c, &f);
        }
    }
    request->bad |= c.bad;
    return !request->bad;
}

static bool is_text(struct bytes text)
{
    return utf8_is_valid(text) && memchr(text.data, 0, text.size) == NULL;
}

bool remote_read_next_matcher(struct remote_query *q, struct remote_matcher *out)
{
    static const char *const symbols[] = {"=", "!=", "=~", "!~"};
    struct wire_field f = {0};
    while (f.number != q->matchers_field) {
        if (!wire_next(&q->matchers, &f)) {
            return false;
        }
    }
    struct cursor c = cursor_of(wire_bytes(&q->matchers, &f));
    struct metric_label label = {bytes_str(""), bytes_str("")};
    uint64_t type = 0;
    while (wire_next(&c, &f)) {
        if (f.number == MATCHER_TYPE) {
            type = wire_uint(&c, &f);
        } else if (f.number == MATCHER_NAME || f.number == MATCHER_VALUE) {
            *(f.number == MATCHER_NAME ? &label.name : &label.value) = wire_bytes(&c, &f);
        }
    }
    if (q->matchers.bad || c.bad || type >= sizeof symbols / sizeof symbols[0] ||
        !is_text(label.name) || !is_text(label.value)) {
        q->matchers.bad = true;
        return false;
    }
    *out = (struct remote_matcher){label, symbols[type]};
    return true;
}

/* Returns an unknown type if the list has only such. */
static uint64_t first_known_type(struct wire_list *types)
{
    uint64_t type = TYPE_SAMPLES;
    while (wire_list_next(types, &type) && type > TYPE_CHUNKS) {
    }
    return type;
}

bool remote_read_prefers_chunks(struct bytes request)
{
    struct wire_list types = wire_list_of(request, REQUEST_TYPES, WIRE_VARINT);
    return first_known_type(&types) == TYPE_CHUNKS;
}

enum err_code remote_read_check(struct bytes request, struct err *e)
{
    struct cursor c = cursor_of(request);
    for (struct remote_query q; remote_read_next_query(&c, &q);) {
        for (struct remote_matcher m; remote_read_next_matcher(&q, &m);) {
        }
        c.bad |= q.matchers.bad;
    }
    struct wire_list types = wire_list_of(request, REQUEST_TYPES, WIRE_VARINT);
    uint64_t type = first_known_type(&types);
    if (c.bad || types.message.bad) {
        return err_set(e, ERR_INVALID, "the body is not a valid prometheus.ReadRequest");
    }
    return type <= TYPE_CHUNKS
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "unknown response type: accept SAMPLES or STREAMED_XOR_CHUNKS");
}

void remote_read_put_label(struct buf *series, struct metric_label label)
{
    size_t mark = wire_begin(series, SERIES_LABELS);
    wire_put_bytes(series, LABEL_NAME, label.name);
    wire_put_bytes(series, LABEL_VALUE, label.value);
    wire_end(series, mark);
}

void remote_read_put_sample(struct buf *series, int64_t time_ms, double value,
                            const struct metric_histogram *h)
{
    size_t mark = wire_begin(series, h != NULL ? SERIES_HISTOGRAMS : SERIES_SAMPLES);
    if (h != NULL) {
        remote_histogram_put(series, h, time_ms);
    } else {
        wire_put_fixed64(series, SAMPLE_VALUE, metric_value_bits(value));
        wire_put_uint(series, SAMPLE_TIME, (uint64_t)time_ms);
    }
    wire_end(series, mark);
}

void remote_read_put_frame(struct buf *out, struct bytes message)
{
    buf_put_varint(out, message.size);
    buf_put_u32(out, __builtin_bswap32(crc32c_bytes(message)));
    buf_put_bytes(out, message);
}
