/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes OTLP metrics from protobuf, and converts their data points to Prometheus series and
 * samples. */
#include "ingest/otlp/otlp_metrics.h"

#include <math.h>

#include "base/zigzag.h"
#include "ingest/otlp/otlp_labels.h"
#include "ingest/otlp/otlp_names.h"
#include "ingest/otlp/otlp_sharing.h"
#include "ingest/otlp/otlp_value.h"
#include "proto/ingest/wire_list.h"
#include "tsdb/metrics/metric_tables.h"
#include "tsdb/metrics/remote_histogram.h"

/* Protobuf field numbers. */
enum { REQUEST_RESOURCES = 1, RESOURCE = 1, RESOURCE_SCOPES = 2, RESOURCE_ATTRIBUTES = 1 };
enum { SCOPE_METRICS = 2 };
enum { NAME = 1, DESCRIPTION, UNIT, GAUGE = 5, SUM = 7, HISTOGRAM = 9, EXPONENTIAL, SUMMARY };
enum { DATA_POINTS = 1, DATA_TEMPORALITY, DATA_IS_MONOTONIC };
enum { POINT_TIME = 3, POINT_COUNT, POINT_SUM };
enum { NUMBER_DOUBLE = 4, NUMBER_INTEGER = 6 };
enum { HISTOGRAM_COUNTS = 6, HISTOGRAM_BOUNDS };
enum { EXPONENTIAL_SCALE = 6, EXPONENTIAL_ZERO_COUNT, EXPONENTIAL_POSITIVE, EXPONENTIAL_NEGATIVE };
enum { EXPONENTIAL_ZERO_THRESHOLD = 14, BUCKETS_OFFSET = 1, BUCKETS_COUNTS };
enum { SUMMARY_QUANTILES = 6, QUANTILE = 1, QUANTILE_VALUE };
enum { FIELDS_END = 15 };

enum { CUMULATIVE = 2, FLAG_NO_VALUE = 1, SCALE_MAX = 52, SHOWN_SIZE_MAX = 100 };
/* The interval of target_info samples is half of PromQL's lookback. */
enum { MS_NS = 1000 * 1000, INFO_INTERVAL_MS = 150 * 1000 };

/* The non-repeated fields of a message, indexed by field number. An absent field is all zeros. */
struct fields {
    /* Marked bad if the message is malformed or a field is read with the wrong type. */
    struct cursor cursor;
    struct bytes message;
    struct wire_field of[FIELDS_END];
};

/* The decoder's state. The functions that take it return false if the message is malformed or too
 * large. */
struct reading {
    struct metric_write *write;
    struct otlp_labels resource, promoted, point;
    uint64_t resource_hash;
    int64_t time_first_ms, time_last_ms; /* time range of the current resource's points */
    struct buf name, unit, full_name, bound;
    /* Why all points of the current metric are dropped; ERR_OK: they are accepted. */
    struct err rejection;
    enum write_reason reason; /* the reason under which dropped points are counted */
    int64_t time_ms;          /* time of the current point */
    bool is_stale;
    struct metric_histogram histogram;
};

static void read_fields(struct fields *m, struct bytes message)
{
    *m = (struct fields){.cursor = cursor_of(message), .message = message};
    for (struct wire_field f; wire_next(&m->cursor, &f);) {
        if (f.number < FIELDS_END) {
            m->of[f.number] = f;
        }
    }
}

static bool has(const struct fields *m, uint32_t number)
{
    return m->of[number].number != 0;
}

static uint64_t get_uint(struct fields *m, uint32_t number)
{
    return has(m, number) ? wire_uint(&m->cursor, &m->of[number]) : 0;
}

static int32_t get_signed(struct fields *m, uint32_t number)
{
    return (int32_t)zigzag_decode((uint32_t)get_uint(m, number));
}

static uint64_t get_word(struct fields *m, uint32_t number)
{
    return has(m, number) ? wire_fixed64(&m->cursor, &m->of[number]) : 0;
}

static struct bytes get_bytes(struct fields *m, uint32_t number)
{
    return has(m, number) ? wire_bytes(&m->cursor, &m->of[number]) : (struct bytes){0};
}

/* Finds the next message in that field. */
static bool next_in(struct cursor *c, uint32_t number, struct bytes *message)
{
    for (struct wire_field f; wire_next(c, &f);) {
        if (f.number == number) {
            *message = wire_bytes(c, &f);
            return !c->bad;
        }
    }
    return false;
}

/* --- series --- */

/* Begins a series named after the metric plus 'suffix'. Unless 'label' is NULL, adds that label
 * with the value 'bound'. */
static void begin_series(struct reading *r, const struct otlp_labels *labels, const char *suffix,
                         const char *label, double bound)
{
    buf_reset(&r->full_name);
    buf_put_bytes(&r->full_name, buf_bytes(&r->name));
    buf_put_bytes(&r->full_name, bytes_str(suffix));
    buf_reset(&r->bound);
    if (label != NULL) {
        otlp_value_put_bound(&r->bound, bound);
    }
    const struct metric_label own[] = {
        {bytes_str(metric_tag_name(METRIC_TAG_NAME)), buf_bytes(&r->full_name)},
        {bytes_str(metric_tag_name(METRIC_TAG_JOB)), r->resource.job},
        {bytes_str(metric_tag_name(METRIC_TAG_INSTANCE)), r->resource.instance},
        {bytes_str(label != NULL ? label : ""), buf_bytes(&r->bound)},
    };
    otlp_labels_begin_series(labels, own, sizeof own / sizeof own[0], r->write);
}

static bool add_sample(struct reading *r, const char *suffix, const char *label, double bound,
                       uint64_t bits)
{
    begin_series(r, &r->point, suffix, label, bound);
    metric_write_add_sample(r->write, r->time_ms, r->is_stale ? METRIC_STALE_BITS : bits);
    return metric_write_charge(r->write, r->name.size);
}

static uint64_t bits_of_count(uint64_t count)
{
    return metric_value_bits((double)count);
}

/* --- points --- */

static bool read_number(struct reading *r, struct fields *p)
{
    uint64_t bits = has(p, NUMBER_INTEGER)
                        ? metric_value_bits((double)(int64_t)get_word(p, NUMBER_INTEGER))
                        : get_word(p, NUMBER_DOUBLE);
    return add_sample(r, "", NULL, 0, bits);
}

static bool read_histogram(struct reading *r, struct fields *p)
{
    struct wire_list counts = wire_list_of(p->message, HISTOGRAM_COUNTS, WIRE_FIXED64);
    struct wire_list bounds = wire_list_of(p->message, HISTOGRAM_BOUNDS, WIRE_FIXED64);
    uint64_t total = bits_of_count(get_word(p, POINT_COUNT));
    bool is_fine = (!has(p, POINT_SUM) || add_sample(r, "_sum", NULL, 0, get_word(p, POINT_SUM))) &&
                   add_sample(r, "_count", NULL, 0, total);
    uint64_t below = 0;
    uint64_t count = 0;
    uint64_t bound = 0;
    while (is_fine && wire_list_next(&bounds, &bound) && wire_list_next(&counts, &count)) {
        below += count;
        is_fine = metric_value_of(bound) == (double)INFINITY ||
                  add_sample(r, "_bucket", "le", metric_value_of(bound), bits_of_count(below));
    }
    return is_fine && !counts.message.bad && !bounds.message.bad &&
           add_sample(r, "_bucket", "le", (double)INFINITY, total);
}

static bool read_summary(struct reading *r, struct fields *p)
{
    struct cursor c = cursor_of(p->message);
    bool is_fine = add_sample(r, "_sum", NULL, 0, get_word(p, POINT_SUM)) &&
                   add_sample(r, "_count", NULL, 0, bits_of_count(get_word(p, POINT_COUNT)));
    for (struct bytes message; is_fine && next_in(&c, SUMMARY_QUANTILES, &message);) {
        struct fields q;
        read_fields(&q, message);
        double quantile = metric_value_of(get_word(&q, QUANTILE));
        is_fine =
            add_sample(r, "", "quantile", quantile, get_word(&q, QUANTILE_VALUE)) && !q.cursor.bad;
    }
    return is_fine && !c.bad;
}

/* OpenTelemetry numbers a bucket by its lower bound, and Prometheus by its upper one. */
static bool read_buckets(struct bytes message, struct metric_buckets *b)
{
    struct fields m;
    read_fields(&m, message);
    struct wire_list counts = wire_list_of(message, BUCKETS_COUNTS, WIRE_VARINT);
    int64_t index = get_signed(&m, BUCKETS_OFFSET);
    for (uint64_t count = 0; wire_list_next(&counts, &count);) {
        if (++index > INT32_MAX || b->count == REMOTE_HISTOGRAM_BUCKETS_MAX) {
            return false;
        }
        if (count > 0) {
            metric_buckets_add(b, (int32_t)index, (double)count);
        }
    }
    return !m.cursor.bad && !counts.message.bad;
}

static bool read_exponential(struct reading *r, struct fields *p)
{
    struct metric_histogram *h = &r->histogram;
    double threshold = metric_value_of(get_word(p, EXPONENTIAL_ZERO_THRESHOLD));
    metric_histogram_reset(h);
    h->schema = get_signed(p, EXPONENTIAL_SCALE);
    h->count = (double)get_word(p, POINT_COUNT);
    h->sum = metric_value_of(r->is_stale ? METRIC_STALE_BITS : get_word(p, POINT_SUM));
    h->zero_count = (double)get_word(p, EXPONENTIAL_ZERO_COUNT);
    h->zero_threshold = threshold > 0 ? threshold : 1e-128; /* as in Prometheus */
    if (!read_buckets(get_bytes(p, EXPONENTIAL_POSITIVE), &h->positive) ||
        !read_buckets(get_bytes(p, EXPONENTIAL_NEGATIVE), &h->negative)) {
        return false;
    }
    if (h->schema > METRIC_SCHEMA_MAX && h->schema <= SCALE_MAX) {
        metric_histogram_reduce(h, METRIC_SCHEMA_MAX);
    }
    begin_series(r, &r->point, "", NULL, 0);
    metric_write_add_histogram(r->write, r->time_ms, h);
    return metric_write_charge(r->write, r->name.size);
}

static const struct kind {
    uint32_t field;                        /* field number in the Metric message */
    uint32_t attributes, flags, exemplars; /* field numbers in the data point message */
    bool has_temporality;
    enum metric_type type;
    bool (*read)(struct reading *r, struct fields *point);
} kinds[] = {
    {GAUGE, 7, 8, 5, false, METRIC_GAUGE, read_number},
    {SUM, 7, 8, 5, true, METRIC_GAUGE, read_number},
    {HISTOGRAM, 9, 10, 8, true, METRIC_HISTOGRAM, read_histogram},
    {EXPONENTIAL, 1, 10, 11, true, METRIC_HISTOGRAM, read_exponential},
    {SUMMARY, 7, 8, 0, false, METRIC_SUMMARY, read_summary},
};

static bool read_point(struct reading *r, const struct kind *kind, struct bytes message)
{
    struct fields p;
    struct err e;
    read_fields(&p, message);
    enum err_code code = otlp_labels_read(&r->point, message, kind->attributes, false, &e);
    if (code == ERR_CORRUPT) {
        return false;
    }
    if (code != ERR_OK || r->rejection.code != ERR_OK) {
        metric_write_drop(
            r->write, kind->field == EXPONENTIAL ? METRIC_TABLE_HISTOGRAMS : METRIC_TABLE_SAMPLES,
            r->reason, code != ERR_OK ? &e : &r->rejection);
        return true;
    }
    struct cursor c = cursor_of(message);
    for (struct bytes exemplar; next_in(&c, kind->exemplars, &exemplar);) {
        r->write->exemplar_count++;
    }
    r->time_ms = (int64_t)(get_word(&p, POINT_TIME) / MS_NS);
    r->is_stale = (get_uint(&p, kind->flags) & FLAG_NO_VALUE) != 0;
    r->time_first_ms = r->time_ms < r->time_first_ms ? r->time_ms : r->time_first_ms;
    r->time_last_ms = r->time_ms > r->time_last_ms ? r->time_ms : r->time_last_ms;
    size_t first_sample = r->write->tables[METRIC_TABLE_SAMPLES].count;
    size_t first_histogram = r->write->tables[METRIC_TABLE_HISTOGRAMS].count;
    if (!kind->read(r, &p) || p.cursor.bad) {
        return false;
    }
    uint64_t hash = r->resource_hash ^ otlp_labels_hash_replaced(&r->point, &r->resource);
    otlp_sharing_check(r->write, METRIC_TABLE_SAMPLES, first_sample, hash);
    otlp_sharing_check(r->write, METRIC_TABLE_HISTOGRAMS, first_histogram, hash);
    return true;
}

/* --- metrics and resources --- */

/* Sets the metric's Prometheus name in r->name, or sets r->rejection if its points must be
 * dropped. */
static void name_metric(struct reading *r, const struct kind *kind, struct fields *metric,
                        struct fields *data)
{
    bool is_counter = kind->field == SUM && get_uint(data, DATA_IS_MONOTONIC) != 0;
    enum otlp_kind usual = kind->field == GAUGE ? OTLP_GAUGE : OTLP_OTHER;
    buf_reset(&r->name);
    buf_reset(&r->unit);
    otlp_names_put_metric(&r->name, get_bytes(metric, NAME), get_bytes(metric, UNIT),
                          is_counter ? OTLP_MONOTONIC_SUM : usual);
    otlp_names_put_unit(&r->unit, get_bytes(metric, UNIT));
    if (r->name.size == 0) {
        (void)err_set(&r->rejection, ERR_INVALID,
                      "the name of a metric has no letter and no digit");
    } else if (kind->has_temporality && get_uint(data, DATA_TEMPORALITY) != CUMULATIVE) {
        r->reason = WRITE_REASON_DELTA_TEMPORALITY;
        (void)err_set(&r->rejection, ERR_INVALID,
                      "%.*s: the temporality is not cumulative: set "
                      "OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE=cumulative, or use the "
                      "collector's processor deltatocumulative",
                      (int)(r->name.size < SHOWN_SIZE_MAX ? r->name.size : SHOWN_SIZE_MAX),
                      (const char *)r->name.data);
    } else {
        metric_write_describe(r->write, buf_bytes(&r->name),
                              is_counter ? METRIC_COUNTER : kind->type, buf_bytes(&r->unit),
                              get_bytes(metric, DESCRIPTION));
    }
}

/* Reads one metric. 'rejection' is the resource's error, if any, which drops all its points. */
static bool read_metric(struct reading *r, struct bytes message, const struct err *rejection)
{
    struct fields metric;
    struct fields data;
    read_fields(&metric, message);
    const struct kind *kind = kinds;
    while (!has(&metric, kind->field)) {
        if (++kind == kinds + (sizeof kinds / sizeof kinds[0])) {
            return !metric.cursor.bad;
        }
    }
    read_fields(&data, get_bytes(&metric, kind->field));
    r->rejection = *rejection;
    r->reason = WRITE_REASON_INVALID_SAMPLE;
    if (rejection->code == ERR_OK) {
        name_metric(r, kind, &metric, &data);
    }
    struct cursor c = cursor_of(data.message);
    bool is_fine = !metric.cursor.bad && !data.cursor.bad;
    for (struct bytes point; is_fine && next_in(&c, DATA_POINTS, &point);) {
        is_fine = read_point(r, kind, point);
    }
    return is_fine && !c.bad;
}

/* Adds samples of target_info that cover the time range of the resource's points. A range longer
 * than a week suggests a wrong clock and is not filled. */
static void add_target_info(struct reading *r)
{
    const int64_t span_max_ms = INT64_C(7) * 24 * 3600 * 1000;
    if (r->resource.count == 0 || r->time_first_ms > r->time_last_ms) {
        return;
    }
    buf_reset(&r->name);
    buf_put_bytes(&r->name, bytes_str("target_info"));
    metric_write_describe(r->write, buf_bytes(&r->name), METRIC_GAUGE, bytes_str(""),
                          bytes_str("Target metadata"));
    begin_series(r, &r->resource, "", NULL, 0);
    bool is_near =
        r->time_last_ms - r->time_first_ms <= span_max_ms && metric_write_has_series(r->write);
    for (int64_t ms = r->time_first_ms; is_near && ms < r->time_last_ms; ms += INFO_INTERVAL_MS) {
        metric_write_add_sample(r->write, ms, metric_value_bits(1));
    }
    metric_write_add_sample(r->write, r->time_last_ms, metric_value_bits(1));
}

static bool read_resource(struct reading *r, struct bytes message)
{
    struct fields m;
    struct err rejection = {0};
    read_fields(&m, message);
    enum err_code code = otlp_labels_read(&r->resource, get_bytes(&m, RESOURCE),
                                          RESOURCE_ATTRIBUTES, true, &rejection);
    if (code == ERR_OK && r->promoted.only_keys.size > 0) {
        code = otlp_labels_read(&r->promoted, get_bytes(&m, RESOURCE), RESOURCE_ATTRIBUTES, false,
                                &rejection);
    }
    bool is_fine = code != ERR_CORRUPT && !m.cursor.bad;
    r->resource_hash = code == ERR_OK ? otlp_labels_hash(&r->resource) : 0;
    r->time_first_ms = INT64_MAX;
    r->time_last_ms = 0;
    struct cursor scopes = cursor_of(message);
    for (struct bytes scope; is_fine && next_in(&scopes, RESOURCE_SCOPES, &scope);) {
        struct cursor metrics = cursor_of(scope);
        for (struct bytes metric; is_fine && next_in(&metrics, SCOPE_METRICS, &metric);) {
            is_fine = read_metric(r, metric, &rejection);
        }
        is_fine = is_fine && !metrics.bad;
    }
    if (is_fine) {
        add_target_info(r);
    }
    return is_fine && !scopes.bad && metric_write_charge(r->write, 0);
}

enum err_code otlp_metrics_read(struct bytes message, struct metric_write *w, struct err *e)
{
    struct reading r = {.write = w, .promoted.only_keys = w->options.promoted};
    r.point.inherited = &r.promoted;
    struct cursor c = cursor_of(message);
    bool is_fine = true;
    for (struct bytes resource; is_fine && next_in(&c, REQUEST_RESOURCES, &resource);) {
        is_fine = read_resource(&r, resource);
    }
    otlp_labels_deinit(&r.resource);
    otlp_labels_deinit(&r.promoted);
    otlp_labels_deinit(&r.point);
    buf_deinit(&r.name);
    buf_deinit(&r.unit);
    buf_deinit(&r.full_name);
    buf_deinit(&r.bound);
    metric_histogram_deinit(&r.histogram);
    if (metric_write_check(w, e) != ERR_OK) {
        return ERR_RANGE;
    }
    return is_fine && !c.bad
               ? ERR_OK
               : err_set(e, ERR_INVALID, "the message is not a valid ExportMetricsServiceRequest");
}
