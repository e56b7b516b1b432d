/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes Prometheus remote write requests of versions 1 and 2 into a metric_write, with fast paths
 * for the common encodings of labels and samples. */
#include "ingest/prometheus/remote_write.h"

#include "proto/ingest/wire_list.h"
#include "tsdb/metrics/remote_histogram.h"

/* Protobuf field numbers. A name with 1 or 2 applies only to that protocol version. */
enum { REQUEST_1_SERIES = 1, REQUEST_1_METADATA = 3, REQUEST_2_SYMBOLS, REQUEST_2_SERIES };
enum { SERIES_LABELS = 1, SERIES_SAMPLES, SERIES_1_EXEMPLARS, SERIES_1_HISTOGRAMS };
enum { SERIES_2_HISTOGRAMS = 3, SERIES_2_EXEMPLARS, SERIES_2_METADATA };
enum { LABEL_NAME = 1, LABEL_VALUE };
enum { SAMPLE_VALUE = 1, SAMPLE_TIME };
enum { METADATA_TYPE = 1, METADATA_1_NAME, METADATA_1_HELP = 4, METADATA_1_UNIT };
enum { METADATA_2_HELP = 3, METADATA_2_UNIT };

/* The decoder's state. The functions that take it return false if the message is malformed or too
 * large. */
struct reading {
    struct metric_write *write;
    uint32_t histograms_field, exemplars_field;
    struct metric_histogram histogram;
    struct bytes *symbols;
    size_t symbol_count;
    size_t symbol_capacity;
};

/* Fast path for the common Sample encoding: the value (omitted if zero), then a 6-byte varint time,
 * which covers the years 1971 to 2109. */
static bool read_usual_sample(struct reading *r, struct bytes message)
{
    enum { VALUE_SIZE = 9, TIME_SIZE = 7 };
    bool has_value = message.size == VALUE_SIZE + TIME_SIZE &&
                     message.data[0] == (SAMPLE_VALUE << 3 | WIRE_FIXED64);
    if (!has_value && message.size != TIME_SIZE) {
        return false;
    }
    const uint8_t *p = message.data + message.size - TIME_SIZE;
    uint64_t word = bytes_get_u32(p + 1) | (uint64_t)bytes_get_u16(p + 5) << 32;
    if (p[0] != (SAMPLE_TIME << 3 | WIRE_VARINT) || (word & 0x808080808080) != 0x008080808080) {
        return false;
    }
    uint64_t pairs = (word & 0x007f007f007f) | (word & 0x7f007f007f00) >> 1;
    uint64_t time = (pairs & 0x3fff) | (pairs >> 16 & 0x3fff) << 14 | pairs >> 32 << 28;
    metric_write_add_sample(r->write, (int64_t)time,
                            has_value ? bytes_get_u64(message.data + 1) : 0);
    return true;
}

static bool read_sample(struct reading *r, struct bytes message)
{
    if (read_usual_sample(r, message)) {
        return true;
    }
    struct cursor c = cursor_of(message);
    struct wire_field f;
    uint64_t bits = 0;
    uint64_t time = 0;
    while (wire_next(&c, &f)) {
        if (f.number == SAMPLE_VALUE) {
            bits = wire_fixed64(&c, &f);
        } else if (f.number == SAMPLE_TIME) {
            time = wire_uint(&c, &f);
        }
    }
    metric_write_add_sample(r->write, (int64_t)time, bits);
    return !c.bad;
}

static bool read_histogram(struct reading *r, struct bytes message)
{
    struct err e;
    int64_t time_ms = 0;
    enum err_code code = remote_histogram_read(message, &r->histogram, &time_ms, &e);
    if (code == ERR_OK) {
        metric_write_add_histogram(r->write, time_ms, &r->histogram);
    } else if (code == ERR_INVALID) {
        metric_write_drop(r->write, METRIC_TABLE_HISTOGRAMS, WRITE_REASON_INVALID_SAMPLE, &e);
    }
    return code != ERR_CORRUPT;
}

/* Reads the samples of a series. All its labels must have been added already. */
static bool read_samples(struct reading *r, struct bytes series)
{
    struct cursor c = cursor_of(series);
    struct wire_field f;
    bool is_fine = true;
    metric_write_begin_series(r->write);
    while (is_fine && wire_next(&c, &f)) {
        if (f.number == SERIES_SAMPLES) {
            is_fine = read_sample(r, wire_bytes(&c, &f));
        } else if (f.number == r->histograms_field) {
            is_fine = read_histogram(r, wire_bytes(&c, &f));
        } else if (f.number == r->exemplars_field) {
            r->write->exemplar_count++;
        }
    }
    return is_fine && !c.bad && metric_write_charge(r->write, 0);
}

static enum metric_type type_of(uint64_t number)
{
    return number < METRIC_TYPE_COUNT ? (enum metric_type)number : METRIC_UNKNOWN;
}

static enum err_code finish(struct reading *r, bool is_fine, const char *type, struct err *e)
{
    metric_histogram_deinit(&r->histogram);
    mem_free(r->symbols);
    if (metric_write_check(r->write, e) != ERR_OK) {
        return ERR_RANGE;
    }
    return is_fine ? ERR_OK : err_set(e, ERR_INVALID, "the body is not a valid %s", type);
}

/* --- version 1 --- */

static bool read_label(struct reading *r, struct bytes message)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    struct metric_label label = {0};
    while (wire_next(&c, &f)) {
        if (f.number == LABEL_NAME) {
            label.name = wire_bytes(&c, &f);
        } else if (f.number == LABEL_VALUE) {
            label.value = wire_bytes(&c, &f);
        }
    }
    metric_write_add_label(r->write, label.name, label.value);
    return !c.bad;
}

static struct bytes skip_short(struct bytes message, size_t value_size)
{
    size_t size = WIRE_SHORT_HEAD_SIZE + value_size;
    return bytes_of(message.data + size, message.size - size);
}

/* Fast path that consumes the leading labels with a short name and value. Returns the rest of the
 * message. */
static struct bytes take_short_labels(struct reading *r, struct bytes message)
{
    for (size_t size = wire_short_size(message, SERIES_LABELS); size > 0;
         size = wire_short_size(message, SERIES_LABELS)) {
        struct bytes label = bytes_of(message.data + WIRE_SHORT_HEAD_SIZE, size);
        size_t name_size = wire_short_size(label, LABEL_NAME);
        if (name_size == 0) {
            break;
        }
        struct bytes rest = skip_short(label, name_size);
        size_t value_size = wire_short_size(rest, LABEL_VALUE);
        if (value_size == 0 || WIRE_SHORT_HEAD_SIZE + value_size != rest.size) {
            break;
        }
        metric_write_add_label(r->write, bytes_of(label.data + WIRE_SHORT_HEAD_SIZE, name_size),
                               skip_short(rest, 0));
        message = skip_short(message, size);
    }
    return message;
}

static bool read_series_1(struct reading *r, struct bytes message)
{
    message = take_short_labels(r, message);
    size_t sample_size = wire_short_size(message, SERIES_SAMPLES);
    if (sample_size > 0 && WIRE_SHORT_HEAD_SIZE + sample_size == message.size) {
        metric_write_begin_series(r->write);
        return read_sample(r, skip_short(message, 0)) && metric_write_charge(r->write, 0);
    }
    struct cursor c = cursor_of(message);
    struct wire_field f;
    struct bytes rest = message; /* the message after its leading labels */
    bool has_others = false;
    while (wire_next(&c, &f)) {
        if (f.number == SERIES_LABELS && !read_label(r, wire_bytes(&c, &f))) {
            return false;
        }
        has_others |= f.number != SERIES_LABELS;
        rest = has_others ? rest : bytes_of(c.data, c.size);
    }
    return !c.bad && read_samples(r, rest);
}

static bool read_metadata_1(struct reading *r, struct bytes message)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    enum metric_type type = METRIC_UNKNOWN;
    struct bytes texts[METADATA_1_UNIT + 1] = {0};
    while (wire_next(&c, &f)) {
        if (f.number == METADATA_TYPE) {
            type = type_of(wire_uint(&c, &f));
        } else if (f.number == METADATA_1_NAME || f.number == METADATA_1_HELP ||
                   f.number == METADATA_1_UNIT) {
            texts[f.number] = wire_bytes(&c, &f);
        }
    }
    metric_write_describe(r->write, texts[METADATA_1_NAME], type, texts[METADATA_1_UNIT],
                          texts[METADATA_1_HELP]);
    return !c.bad;
}

enum err_code remote_write_read_1(struct bytes message, struct metric_write *w, struct err *e)
{
    struct reading r = {
        .write = w, .histograms_field = SERIES_1_HISTOGRAMS, .exemplars_field = SERIES_1_EXEMPLARS};
    struct cursor c = cursor_of(message);
    struct wire_field f;
    bool is_fine = true;
    while (is_fine && wire_next(&c, &f)) {
        if (f.number == REQUEST_1_SERIES) {
            is_fine = read_series_1(&r, wire_bytes(&c, &f));
        } else if (f.number == REQUEST_1_METADATA) {
            is_fine = read_metadata_1(&r, wire_bytes(&c, &f));
        } else if (f.number == REQUEST_2_SERIES) {
            /* Ignoring version 2 series would acknowledge them without storing them. */
            (void)finish(&r, true, "", e);
            return err_set(e, ERR_INVALID,
                           "the body is of remote write 2, but its Content-Type is not");
        }
    }
    return finish(&r, is_fine && !c.bad, "prometheus.WriteRequest", e);
}

/* --- version 2 --- */

static bool find_symbol(const struct reading *r, uint64_t reference, struct bytes *out)
{
    if (reference < r->symbol_count) {
        *out = r->symbols[reference];
    }
    return reference < r->symbol_count;
}

/* Returns the metric family name, without _bucket, _sum or _count. Each series of a classic
 * histogram or summary carries the metadata of its whole family. */
static struct bytes family_of(struct bytes name, enum metric_type type)
{
    static const char *const suffixes[] = {"_bucket", "_sum", "_count"};
    bool has_parts =
        type == METRIC_HISTOGRAM || type == METRIC_GAUGE_HISTOGRAM || type == METRIC_SUMMARY;
    for (size_t i = 0; has_parts && i < sizeof suffixes / sizeof suffixes[0]; i++) {
        size_t size = strlen(suffixes[i]);
        if (name.size > size && memcmp(name.data + name.size - size, suffixes[i], size) == 0) {
            return bytes_of(name.data, name.size - size);
        }
    }
    return name;
}

static bool read_metadata_2(struct reading *r, struct bytes message)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    enum metric_type type = METRIC_UNKNOWN;
    struct bytes help = {0};
    struct bytes unit = {0};
    while (wire_next(&c, &f)) {
        if (f.number == METADATA_TYPE) {
            type = type_of(wire_uint(&c, &f));
        } else if ((f.number == METADATA_2_HELP || f.number == METADATA_2_UNIT) &&
                   !find_symbol(r, wire_uint(&c, &f),
                                f.number == METADATA_2_HELP ? &help : &unit)) {
            return false;
        }
    }
    struct bytes name =
        metric_labels_get(&r->write->labels, bytes_str(metric_tag_name(METRIC_TAG_NAME)));
    metric_write_describe(r->write, family_of(name, type), type, unit, help);
    return !c.bad;
}

static bool read_series_2(struct reading *r, struct bytes message)
{
    struct wire_list references = wire_list_of(message, SERIES_LABELS, WIRE_VARINT);
    for (uint64_t name = 0, value = 0; wire_list_next(&references, &name);) {
        struct metric_label label;
        if (!wire_list_next(&references, &value) || !find_symbol(r, name, &label.name) ||
            !find_symbol(r, value, &label.value)) {
            return false;
        }
        metric_write_add_label(r->write, label.name, label.value);
    }
    struct cursor c = cursor_of(message);
    struct wire_field f;
    struct bytes metadata = {0};
    while (wire_next(&c, &f)) {
        metadata = f.number == SERIES_2_METADATA ? wire_bytes(&c, &f) : metadata;
    }
    return !c.bad && !references.message.bad && read_metadata_2(r, metadata) &&
           read_samples(r, message);
}

static bool read_symbols(struct reading *r, struct bytes message)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == REQUEST_1_SERIES || !metric_write_charge(r->write, sizeof *r->symbols)) {
            return false;
        }
        if (f.number == REQUEST_2_SYMBOLS) {
            r->symbols =
                mem_grow(r->symbols, &r->symbol_capacity, r->symbol_count + 1, sizeof *r->symbols);
            r->symbols[r->symbol_count++] = wire_bytes(&c, &f);
        }
    }
    return !c.bad;
}

enum err_code remote_write_read_2(struct bytes message, struct metric_write *w, struct err *e)
{
    struct reading r = {
        .write = w, .histograms_field = SERIES_2_HISTOGRAMS, .exemplars_field = SERIES_2_EXEMPLARS};
    struct cursor c = cursor_of(message);
    struct wire_field f;
    bool is_fine = read_symbols(&r, message);
    while (is_fine && wire_next(&c, &f)) {
        if (f.number == REQUEST_2_SERIES) {
            is_fine = read_series_2(&r, wire_bytes(&c, &f));
        }
    }
    return finish(&r, is_fine && !c.bad, "io.prometheus.write.v2.Request", e);
}
