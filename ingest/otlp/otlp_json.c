/* SPDX-License-Identifier: Apache-2.0 */
/* Translates OTLP's JSON to protobuf, so that both forms share one decoder. */
#include "ingest/otlp/otlp_json.h"

#include <math.h>

#include "base/secret.h"
#include "base/text/digits.h"
#include "base/text/json_reader.h"
#include "base/zigzag.h"
#include "ingest/otlp/otlp_metrics.h"
#include "proto/number_text.h"
#include "proto/wire.h"

/* The types of fields: the messages, and then the scalars. */
enum {
    REQUEST,
    RESOURCE_METRICS,
    RESOURCE,
    SCOPE_METRICS,
    METRIC,
    NUMBERS,
    HISTOGRAMS,
    EXPONENTIALS,
    SUMMARIES,
    NUMBER,
    HISTOGRAM,
    EXPONENTIAL,
    BUCKETS,
    SUMMARY,
    QUANTILE,
    PAIR,
    VALUE,
    VALUES,
    PAIRS,
    EXEMPLAR,
    MESSAGE_COUNT
};
enum { STRING = MESSAGE_COUNT, BASE64, BOOL, DOUBLE, TEMPORALITY };
enum { UNSIGNED = TEMPORALITY + 1, SIGNED, ZIGZAG, FIXED, SIGNED_FIXED };

enum { FIELDS_MAX = 11 };

/* Only the fields that otlp_metrics.c reads. */
static const struct field {
    const char *name;
    uint8_t number;
    uint8_t type;
    enum { ONE, MANY } count;
} fields[MESSAGE_COUNT][FIELDS_MAX] = {
    [REQUEST] = {{"resourceMetrics", 1, RESOURCE_METRICS, MANY}},
    [RESOURCE_METRICS] = {{"resource", 1, RESOURCE, ONE}, {"scopeMetrics", 2, SCOPE_METRICS, MANY}},
    [RESOURCE] = {{"attributes", 1, PAIR, MANY}},
    [SCOPE_METRICS] = {{"metrics", 2, METRIC, MANY}},
    [METRIC] = {{"name", 1, STRING, ONE},
                {"description", 2, STRING, ONE},
                {"unit", 3, STRING, ONE},
                {"gauge", 5, NUMBERS, ONE},
                {"sum", 7, NUMBERS, ONE},
                {"histogram", 9, HISTOGRAMS, ONE},
                {"exponentialHistogram", 10, EXPONENTIALS, ONE},
                {"summary", 11, SUMMARIES, ONE}},
    [NUMBERS] = {{"dataPoints", 1, NUMBER, MANY},
                 {"aggregationTemporality", 2, TEMPORALITY, ONE},
                 {"isMonotonic", 3, BOOL, ONE}},
    [HISTOGRAMS] = {{"dataPoints", 1, HISTOGRAM, MANY},
                    {"aggregationTemporality", 2, TEMPORALITY, ONE}},
    [EXPONENTIALS] = {{"dataPoints", 1, EXPONENTIAL, MANY},
                      {"aggregationTemporality", 2, TEMPORALITY, ONE}},
    [SUMMARIES] = {{"dataPoints", 1, SUMMARY, MANY}},
    [NUMBER] = {{"timeUnixNano", 3, FIXED, ONE},
                {"asDouble", 4, DOUBLE, ONE},
                {"exemplars", 5, EXEMPLAR, MANY},
                {"asInt", 6, SIGNED_FIXED, ONE},
                {"attributes", 7, PAIR, MANY},
                {"flags", 8, UNSIGNED, ONE}},
    [HISTOGRAM] = {{"timeUnixNano", 3, FIXED, ONE},
                   {"count", 4, FIXED, ONE},
                   {"sum", 5, DOUBLE, ONE},
                   {"bucketCounts", 6, FIXED, MANY},
                   {"explicitBounds", 7, DOUBLE, MANY},
                   {"exemplars", 8, EXEMPLAR, MANY},
                   {"attributes", 9, PAIR, MANY},
                   {"flags", 10, UNSIGNED, ONE}},
    [EXPONENTIAL] = {{"attributes", 1, PAIR, MANY},
                     {"timeUnixNano", 3, FIXED, ONE},
                     {"count", 4, FIXED, ONE},
                     {"sum", 5, DOUBLE, ONE},
                     {"scale", 6, ZIGZAG, ONE},
                     {"zeroCount", 7, FIXED, ONE},
                     {"positive", 8, BUCKETS, ONE},
                     {"negative", 9, BUCKETS, ONE},
                     {"flags", 10, UNSIGNED, ONE},
                     {"exemplars", 11, EXEMPLAR, MANY},
                     {"zeroThreshold", 14, DOUBLE, ONE}},
    [BUCKETS] = {{"offset", 1, ZIGZAG, ONE}, {"bucketCounts", 2, UNSIGNED, MANY}},
    [SUMMARY] = {{"timeUnixNano", 3, FIXED, ONE},
                 {"count", 4, FIXED, ONE},
                 {"sum", 5, DOUBLE, ONE},
                 {"quantileValues", 6, QUANTILE, MANY},
                 {"attributes", 7, PAIR, MANY},
                 {"flags", 8, UNSIGNED, ONE}},
    [QUANTILE] = {{"quantile", 1, DOUBLE, ONE}, {"value", 2, DOUBLE, ONE}},
    [PAIR] = {{"key", 1, STRING, ONE}, {"value", 2, VALUE, ONE}},
    [VALUE] = {{"stringValue", 1, STRING, ONE},
               {"boolValue", 2, BOOL, ONE},
               {"intValue", 3, SIGNED, ONE},
               {"doubleValue", 4, DOUBLE, ONE},
               {"arrayValue", 5, VALUES, ONE},
               {"kvlistValue", 6, PAIRS, ONE},
               {"bytesValue", 7, BASE64, ONE}},
    [VALUES] = {{"values", 1, VALUE, MANY}},
    [PAIRS] = {{"values", 1, PAIR, MANY}},
};

/* An open object or array. */
struct level {
    struct json_members members;
    const struct field *field;
    bool is_array;
    size_t mark;      /* wire_begin() mark of an object's message */
    size_t start;     /* output offset at which this field begins */
    bool has_samples; /* some member is a sample value, or can contain sample values */
    struct bytes unknown_key;
};

struct translation {
    struct metric_write *write;
    struct buf out, text, decoded;
    struct level levels[OTLP_JSON_DEPTH_MAX];
    size_t depth;
};

/* --- scalars --- */

/* Returns the unquoted text of a JSON string, or any other value unchanged. It is valid until the
 * next call. A string that cannot be unescaped gets a zero byte appended, so that the decoder drops
 * only the series with that label. */
static struct bytes text_of(struct translation *t, struct bytes value)
{
    if (value.data[0] != '"') {
        return value;
    }
    buf_reset(&t->text);
    if (json_reader_unquote(value, &t->text) != JSON_FINE) {
        buf_put_u8(&t->text, 0);
    }
    return buf_bytes(&t->text);
}

static bool read_double(struct bytes text, double *out)
{
    static const struct {
        const char *name;
        double value;
    } named[] = {{"NaN", (double)NAN},
                 {"null", (double)NAN},
                 {"Infinity", (double)INFINITY},
                 {"-Infinity", -(double)INFINITY}};
    for (size_t i = 0; i < sizeof named / sizeof named[0]; i++) {
        if (bytes_equal(text, bytes_str(named[i].name))) {
            *out = named[i].value;
            return true;
        }
    }
    struct number number = text.size > 0 ? number_read(text) : (struct number){0};
    *out = metric_value_of(number.word);
    return number.type == NUMBER_FLOAT && number.size == text.size;
}

static bool read_integer(struct bytes text, bool is_signed, uint64_t *out)
{
    bool is_negative = is_signed && text.size > 0 && text.data[0] == '-';
    uint64_t max = is_signed ? (uint64_t)INT64_MAX + is_negative : UINT64_MAX;
    struct bytes digits = is_negative ? bytes_of(text.data + 1, text.size - 1) : text;
    if (!digits_read(digits, max, out)) {
        double real = 0; /* an integer may be written as a float, such as 1e3 */
        if (!read_double(digits, &real) || real != floor(real) || real < 0 || real >= (double)max) {
            return false;
        }
        *out = (uint64_t)real;
    }
    if (is_negative) {
        *out = 0 - *out;
    }
    return true;
}

static bool read_name(struct bytes text, const char *const *names, uint64_t *position)
{
    for (*position = 0; names[*position] != NULL; ++*position) {
        if (bytes_equal(text, bytes_str(names[*position]))) {
            return true;
        }
    }
    return false;
}

static bool read_word(struct bytes text, unsigned type, uint64_t *out)
{
    static const char *const booleans[] = {"false", "true", NULL};
    static const char *const temporalities[] = {"AGGREGATION_TEMPORALITY_UNSPECIFIED",
                                                "AGGREGATION_TEMPORALITY_DELTA",
                                                "AGGREGATION_TEMPORALITY_CUMULATIVE", NULL};
    if (type == BOOL) {
        return read_name(text, booleans, out);
    }
    if (type == DOUBLE) {
        double real = 0;
        bool is_fine = read_double(text, &real);
        *out = metric_value_bits(real);
        return is_fine;
    }
    if (type == ZIGZAG) {
        bool is_fine = read_integer(text, true, out);
        *out = zigzag_encode(*out);
        return is_fine && *out <= UINT32_MAX;
    }
    return (type == TEMPORALITY && read_name(text, temporalities, out)) ||
           read_integer(text, type == SIGNED || type == SIGNED_FIXED, out);
}

/* Protobuf's JSON also allows the alphabet for URLs, and no padding. */
static bool read_base64(struct bytes text, struct buf *out)
{
    struct buf standard = {0};
    for (size_t i = 0; i < text.size; i++) {
        uint8_t digit = text.data[i] == '-' ? (uint8_t)'+' : text.data[i];
        buf_put_u8(&standard, digit == '_' ? (uint8_t)'/' : digit);
    }
    while (standard.size % 4 != 0) {
        buf_put_u8(&standard, '=');
    }
    bool is_valid = secret_read_base64(buf_bytes(&standard), out);
    buf_deinit(&standard);
    return is_valid;
}

/* Encodes a scalar field. Zero is written too, because it may be a list item or select the member
 * of a oneof. */
static bool put_scalar(struct translation *t, const struct field *f, struct bytes value)
{
    struct bytes text = text_of(t, value);
    uint64_t word = 0;
    if (f->type == STRING || f->type == BASE64) {
        buf_reset(&t->decoded);
        if (f->type == BASE64 && text.size > 0 && !read_base64(text, &t->decoded)) {
            return false;
        }
        wire_put_item(&t->out, f->number, f->type == STRING ? text : buf_bytes(&t->decoded));
        return value.data[0] == '"';
    }
    if (!read_word(text, f->type, &word)) {
        return false;
    }
    if (f->type == DOUBLE || f->type == FIXED || f->type == SIGNED_FIXED) {
        wire_put_tag(&t->out, f->number, WIRE_FIXED64);
        buf_put_u64(&t->out, word);
    } else {
        wire_put_tag(&t->out, f->number, WIRE_VARINT);
        buf_put_varint(&t->out, word);
    }
    return true;
}

/* --- messages --- */

static bool spells(struct bytes key, const char *name)
{
    for (size_t i = 0; i < key.size; i++, name++) {
        int letter = key.data[i];
        if (letter == '_' && i + 1 < key.size) {
            letter = key.data[++i] - 'a' + 'A';
        }
        if (*name == '\0' || letter != *name) {
            return false;
        }
    }
    return *name == '\0';
}

/* The field of the level's current member. NULL: the member is ignored. JavaScript writes null for
 * NaN and the infinities, so a double that is null must not count as an absent 0. */
static const struct field *find_field(struct translation *t, const struct level *l)
{
    if (l->is_array) {
        return l->field;
    }
    const struct field *all = fields[l->field->type];
    struct bytes key = text_of(t, l->members.key);
    for (const struct field *f = all; f < all + FIELDS_MAX && f->name != NULL; f++) {
        if (spells(key, f->name)) {
            bool takes_null = f->type == DOUBLE && f->count == ONE && l->field->type != VALUE;
            return l->members.value.data[0] != 'n' || takes_null ? f : NULL;
        }
    }
    return NULL;
}

static enum err_code put_value(struct translation *t, const struct field *f, struct bytes value,
                               bool is_array, struct err *e)
{
    if (!is_array && f->type >= MESSAGE_COUNT) {
        return put_scalar(t, f, value)
                   ? ERR_OK
                   : err_set(e, ERR_INVALID, "the value of %s does not fit its type", f->name);
    }
    if (value.data[0] != (is_array ? '[' : '{')) {
        return err_set(e, ERR_INVALID, "%s needs an %s", f->name, is_array ? "array" : "object");
    }
    if (t->depth == OTLP_JSON_DEPTH_MAX) {
        return err_set(e, ERR_INVALID, "it has more than %d levels", OTLP_JSON_DEPTH_MAX);
    }
    size_t start = t->out.size;
    size_t mark = is_array || t->depth == 0 ? 0 : wire_begin(&t->out, f->number);
    t->levels[t->depth++] = (struct level){
        .members = {.text = value}, .field = f, .is_array = is_array, .mark = mark, .start = start};
    return ERR_OK;
}

/* Returns whether a message of this type exists only to carry sample values. */
static bool holds_samples(unsigned type)
{
    switch (type) {
    case REQUEST:
    case RESOURCE_METRICS:
    case SCOPE_METRICS:
    case METRIC:
    case NUMBERS:
    case HISTOGRAMS:
    case EXPONENTIALS:
    case SUMMARIES:
    case NUMBER:
        return true;
    default:
        return false;
    }
}

/* Records whether the current member carries samples or has an unknown key. 'f' is its field, or
 * NULL. */
static void note_member(struct translation *t, struct level *l, const struct field *f)
{
    static const char *const values[] = {"dataPoints", "asDouble", "asInt", "flags", NULL};
    static const char *const unread[] = {"scope", "schemaUrl", "schema_url", NULL};
    uint64_t position = 0;
    if (f != NULL) {
        l->has_samples |=
            holds_samples(f->type) || read_name(bytes_str(f->name), values, &position);
    } else if (l->members.value.data[0] != 'n' &&
               !read_name(text_of(t, l->members.key), unread, &position)) {
        l->unknown_key = l->members.key;
    }
}

/* Ends an object. One that has an unknown key but no values is dropped and reported. OTLP allows
 * ignoring unknown keys, but this key is probably misspelled, and ignoring it would give no sample
 * or a false 0. */
static void end_object(struct translation *t, const struct level *l)
{
    enum { KEY_SIZE_SHOWN = 60 };
    struct bytes key = l->unknown_key;
    if (holds_samples(l->field->type) && !l->has_samples && key.size > 0) {
        struct err why;
        (void)err_set(&why, ERR_INVALID, "there is no value in %s: check the key %.*s",
                      l->field->name, key.size < KEY_SIZE_SHOWN ? (int)key.size : KEY_SIZE_SHOWN,
                      (const char *)key.data);
        metric_write_drop(t->write, METRIC_TABLE_SAMPLES, WRITE_REASON_INVALID_SAMPLE, &why);
        t->out.size = l->start;
    } else if (t->depth > 0) {
        wire_end(&t->out, l->mark);
    }
}

static enum err_code translate(struct translation *t, struct bytes text, struct err *e)
{
    static const struct field request = {"the request", 0, REQUEST, ONE};
    size_t offset = 0;
    if (json_reader_check(text, &offset) != JSON_FINE) {
        return err_set(e, ERR_INVALID, "the syntax is wrong at byte %zu", offset);
    }
    enum err_code code = put_value(t, &request, json_reader_trim(text), false, e);
    while (code == ERR_OK && t->depth > 0) {
        struct level *l = &t->levels[t->depth - 1];
        if (json_reader_next(&l->members)) {
            const struct field *f = find_field(t, l);
            note_member(t, l, f);
            if (f != NULL) {
                code = put_value(t, f, l->members.value, f->count == MANY && !l->is_array, e);
            }
        } else {
            t->depth--;
            if (!l->is_array) {
                end_object(t, l);
            }
        }
    }
    return code;
}

enum err_code otlp_json_read(struct bytes text, struct metric_write *w, struct err *e)
{
    struct translation t = {.write = w};
    enum err_code code = translate(&t, text, e) == ERR_OK
                             ? otlp_metrics_read(buf_bytes(&t.out), w, e)
                             : err_wrap(e, "the body is not valid OTLP JSON");
    buf_deinit(&t.out);
    buf_deinit(&t.text);
    buf_deinit(&t.decoded);
    return code;
}
