/* SPDX-License-Identifier: Apache-2.0 */
/* Prints numbers, labels and histograms as Prometheus does, and reads numbers. */
#include <stdlib.h>

#include "base/short_copy.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "base/text/json_writer.h"
#include "base/utf8.h"
#include "promql/values/promql_values.h"
#include "sql/core/sql_strings.h"

enum { NUMBER_SIZE_MAX = 400 }; /* the largest double has 309 digits */
/* The HTTP API's codes for which bucket bounds are inclusive. */
enum boundary_rule { OPEN_LEFT = 0, OPEN_RIGHT = 1, CLOSED_BOTH = 3 };

/* A positive number: 0.DIGITS times 10 to the power of 'point'. */
struct decimal {
    char digits[DIGITS_SIZE];
    int count;
    int point;
};

static struct decimal decimal_of(double value)
{
    uint8_t text[DIGITS_SIZE + 1] = {0};
    size_t size = digits_of_real(value, false, DIGITS_POSTGRES, text);
    text[size] = 0;
    struct decimal d = {0};
    bool is_fraction = false;
    size_t i = 0;
    for (; i < size && text[i] != 'e'; i++) {
        if (text[i] == '.') {
            is_fraction = true;
        } else if (d.count > 0 || text[i] != '0') {
            d.digits[d.count++] = (char)text[i];
            d.point += !is_fraction;
        } else {
            d.point -= is_fraction;
        }
    }
    d.point += i < size ? (int)strtol((const char *)text + i + 1, NULL, 10) : 0;
    while (d.count > 1 && d.digits[d.count - 1] == '0') {
        d.count--;
    }
    return d;
}

static void put_decimal(struct buf *out, const struct decimal *d, int point)
{
    if (point <= 0) {
        buf_put_u8(out, '0');
    }
    for (int i = point < 0 ? point : 0; i < point || i < d->count; i++) {
        if (i == point) {
            buf_put_u8(out, '.');
        }
        buf_put_u8(out, i >= 0 && i < d->count ? (uint8_t)d->digits[i] : '0');
    }
}

void promql_put_number(struct buf *out, double value, enum promql_number_form form)
{
    static const double ranges[][2] = {[PROMQL_NUMBER_PLAIN] = {0, INFINITY},
                                       [PROMQL_NUMBER_JSON] = {1e-6, 1e21},
                                       [PROMQL_NUMBER_GENERAL] = {1e-4, 1e6}};
    if (!isfinite(value)) {
        const char *infinity = value > 0 ? "+Inf" : "-Inf";
        buf_put_bytes(out, bytes_str(isnan(value) ? "NaN" : infinity));
        return;
    }
    buf_put(out, "-", signbit(value) ? 1 : 0);
    value = fabs(value);
    bool is_plain = value == 0 || (value >= ranges[form][0] && value < ranges[form][1]);
    uint8_t text[DIGITS_SIZE];
    size_t size = is_plain ? digits_of_plain_double(value, text) : 0;
    if (size > 0) {
        buf_put(out, text, size);
        return;
    }
    struct decimal d = decimal_of(value);
    put_decimal(out, &d, is_plain ? d.point : 1);
    if (!is_plain) {
        buf_printf(out, "e%+03d", d.point - 1);
    }
}

bool promql_read_number(struct bytes text, double *out)
{
    char copy[NUMBER_SIZE_MAX];
    if (text.size == 0 || text.size >= sizeof copy || ascii_is_space(text.data[0])) {
        return false;
    }
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    char *end = NULL;
    double value = strtod(copy, &end);
    /* Use the standard NaN, so that the value is never a stale marker. */
    *out = isnan(value) ? NAN : value;
    return end == copy + text.size;
}

static void put_quoted(struct buf *out, struct bytes text)
{
    buf_put_u8(out, '"');
    for (size_t i = 0; i < text.size;) {
        uint8_t c = text.data[i];
        size_t size = utf8_size(bytes_of(text.data + i, text.size - i));
        if (size == 0 || c < ' ') {
            buf_printf(out, "\\x%02x", c);
        } else {
            buf_put(out, "\\", c == '"' || c == '\\' ? 1 : 0);
            buf_put(out, text.data + i, size);
        }
        i += size > 0 ? size : 1;
    }
    buf_put_u8(out, '"');
}

const char *promql_quote(struct sql_arena *a, struct bytes text)
{
    struct buf out = {0};
    put_quoted(&out, text);
    return sql_keep_buf(a, &out);
}

const char *promql_print_labels(struct sql_arena *a, struct bytes labels)
{
    struct buf out = {0};
    struct metric_label label;
    buf_put_u8(&out, '{');
    while (promql_labels_next(&labels, &label)) {
        buf_put_bytes(&out, label.name);
        buf_put_u8(&out, '=');
        put_quoted(&out, label.value);
        buf_put(&out, ", ", labels.size > 0 ? 2 : 0);
    }
    buf_put_u8(&out, '}');
    return sql_keep_buf(a, &out);
}

static enum boundary_rule rule_of(const struct metric_histogram *h, const struct promql_bucket *b)
{
    if (b->side == 0 || (promql_is_custom(h) && b->index == 0)) {
        return CLOSED_BOTH;
    }
    return b->side > 0 ? OPEN_LEFT : OPEN_RIGHT;
}

static void put_after(struct buf *out, const char *text, double value)
{
    buf_put_bytes(out, bytes_str(text));
    promql_put_number(out, value, PROMQL_NUMBER_GENERAL);
}

const char *promql_print_sample(struct sql_arena *a, struct promql_sample sample)
{
    struct buf out = {0};
    const struct metric_histogram *h = sample.histogram;
    if (h == NULL) {
        promql_put_number(&out, sample.value, PROMQL_NUMBER_PLAIN);
        return sql_keep_buf(a, &out);
    }
    put_after(&out, "{count:", h->count);
    put_after(&out, ", sum:", h->sum);
    struct promql_buckets list = promql_histogram_buckets(a, h);
    for (size_t i = 0; i < list.count; i++) {
        const struct promql_bucket *b = &list.items[i];
        put_after(&out, rule_of(h, b) == OPEN_LEFT ? ", (" : ", [", b->lower);
        put_after(&out, ",", b->upper);
        put_after(&out, rule_of(h, b) == OPEN_RIGHT ? "):" : "]:", b->count);
    }
    buf_put_u8(&out, '}');
    return sql_keep_buf(a, &out);
}

/* Fast path that appends labels as a JSON object. Returns false if a name or value needs
 * escaping. */
static bool put_plain_labels(struct buf *out, struct bytes labels)
{
    buf_reserve(out, (3 * labels.size) + 1);
    uint8_t *p = out->data + out->size;
    for (uint8_t before = '{'; labels.size > 0; before = before == ':' ? ',' : ':') {
        struct bytes text = promql_labels_take(&labels);
        if (!metric_text_is_plain(text)) {
            return false;
        }
        p[0] = before;
        p[1] = '"';
        p = short_copy(p + 2, text);
        *p++ = '"';
    }
    *p++ = '}';
    out->size = (size_t)(p - out->data);
    return true;
}

void promql_json_labels(struct json_writer *j, struct bytes labels)
{
    struct metric_label label;
    struct buf *out = json_value(j);
    if (labels.size > 0 && put_plain_labels(out, labels)) {
        return;
    }
    buf_put(out, "{}", labels.size > 0 ? 1 : 2);
    while (promql_labels_next(&labels, &label)) {
        metric_text_put_json(out, label.name, ':');
        metric_text_put_json(out, label.value, labels.size > 0 ? ',' : '}');
    }
}

void promql_json_number(struct json_writer *j, double value)
{
    struct buf *out = json_value(j);
    buf_put_u8(out, '"');
    promql_put_number(out, value, PROMQL_NUMBER_JSON);
    buf_put_u8(out, '"');
}

void promql_json_histogram(struct sql_arena *a, struct json_writer *j,
                           const struct metric_histogram *h)
{
    struct metric_histogram shown = *h;
    /* Omit a negative zero bucket, as Prometheus's responses do. */
    shown.zero_count = h->zero_count > 0 ? h->zero_count : 0;
    struct promql_buckets list = promql_histogram_buckets(a, &shown);
    json_begin_object(j);
    json_key(j, "count");
    promql_json_number(j, h->count);
    json_key(j, "sum");
    promql_json_number(j, h->sum);
    if (list.count > 0) {
        json_key(j, "buckets");
        json_begin_array(j);
        for (size_t i = 0; i < list.count; i++) {
            json_begin_array(j);
            json_int(j, rule_of(h, &list.items[i]));
            promql_json_number(j, list.items[i].lower);
            promql_json_number(j, list.items[i].upper);
            promql_json_number(j, list.items[i].count);
            json_end(j);
        }
        json_end(j);
    }
    json_end(j);
}
