/* SPDX-License-Identifier: Apache-2.0 */
/* The functions of templates, which print values as Prometheus does. */
#include <inttypes.h>

#include "base/text/ascii.h"
#include "base/text/json_text.h"
#include "base/text/utc_text.h"
#include "base/utf8.h"
#include "node/rules/alert_template.h"
#include "node/rules/sightings.h"

enum { PREFIXES_MAX = 8, WIDTH_MAX = 100 };

static const double seconds_max = 9e9; /* Go counts nanoseconds in 64 bits */

void template_value_print(struct template_value v, struct buf *out)
{
    if (v.kind == TEMPLATE_NUMBER) {
        promql_put_number(out, v.number, PROMQL_NUMBER_GENERAL);
    } else if (v.kind == TEMPLATE_TEXT) {
        buf_put_bytes(out, v.text);
    } else {
        buf_printf(out, "map[");
        for (struct metric_label l; promql_labels_next(&v.text, &l);) {
            buf_put_bytes(out, l.name);
            buf_put_u8(out, ':');
            buf_put_bytes(out, l.value);
            buf_printf(out, "%s", v.text.size > 0 ? " " : "");
        }
        buf_put_u8(out, ']');
    }
}

static bool to_number(struct template_value v, double *out)
{
    *out = v.number;
    return v.kind == TEMPLATE_NUMBER ||
           (v.kind == TEMPLATE_TEXT && v.text.size > 0 && promql_read_number(v.text, out));
}

/* --- the humanize family --- */

static void put_large(double v, double base, const char *suffix, struct buf *out)
{
    size_t steps = 0;
    for (; fabs(v) >= base && steps < PREFIXES_MAX; steps++) {
        v /= base;
    }
    buf_printf(out, "%.4g", v);
    if (steps > 0) {
        buf_printf(out, "%c%s", "kMGTPEZY"[steps - 1], suffix);
    }
}

static void put_decimal(double v, struct buf *out)
{
    size_t steps = 0;
    for (; v != 0 && fabs(v) < 1 && steps < PREFIXES_MAX; steps++) {
        v *= 1000;
    }
    if (steps > 0) {
        buf_printf(out, "%.4g%c", v, "munpfazy"[steps - 1]);
    } else {
        put_large(v, 1000, "", out);
    }
}

static void put_binary(double v, struct buf *out)
{
    put_large(v, 1024, "i", out);
}

static void put_percentage(double v, struct buf *out)
{
    buf_printf(out, "%.4g%%", v * 100);
}

static void put_duration(double v, struct buf *out)
{
    if (fabs(v) < 60 || fabs(v) > 1e18) {
        put_decimal(v, out);
        buf_put_u8(out, 's');
        return;
    }
    int64_t s = (int64_t)fabs(v);
    buf_printf(out, "%s", v < 0 ? "-" : "");
    if (s >= 86400) {
        buf_printf(out, "%" PRId64 "d ", s / 86400);
    }
    if (s >= 3600) {
        buf_printf(out, "%" PRId64 "h ", s / 3600 % 24);
    }
    buf_printf(out, "%" PRId64 "m %" PRId64 "s", s / 60 % 60, s % 60);
}

static void put_timestamp(double v, struct buf *out)
{
    char text[UTC_TEXT_SIZE];
    if (fabs(v) > seconds_max) {
        buf_printf(out, "%.4g", v);
        return;
    }
    size_t size = strlen(utc_text_print((int64_t)(v * 1000), 3, text)) - strlen("Z");
    while (text[size - 1] == '0') {
        size--;
    }
    text[strcspn(text, "T")] = ' ';
    buf_printf(out, "%.*s +0000 UTC", (int)size - (text[size - 1] == '.' ? 1 : 0), text);
}

static bool humanize(struct bytes name, struct template_value v, struct buf *out)
{
    static const struct {
        const char *name;
        void (*put)(double v, struct buf *out);
    } family[] = {{"humanize", put_decimal},
                  {"humanize1024", put_binary},
                  {"humanizePercentage", put_percentage},
                  {"humanizeDuration", put_duration},
                  {"humanizeTimestamp", put_timestamp}};
    for (size_t i = 0; i < SQL_COUNT(family); i++) {
        double number = 0;
        if (!bytes_equal(name, bytes_str(family[i].name))) {
            continue;
        }
        if (to_number(v, &number) && isfinite(number)) {
            family[i].put(number, out);
        } else {
            template_value_print(v, out);
        }
        return true;
    }
    return false;
}

/* --- printf --- */

static bool accept(struct cursor *in, uint8_t c)
{
    return in->size > 0 && in->data[0] == c && cursor_u8(in) != 0;
}

static int take_digits(struct cursor *in)
{
    int n = 0;
    while (in->size > 0 && ascii_is_digit(in->data[0]) && n < WIDTH_MAX) {
        n = (n * 10) + cursor_u8(in) - '0';
    }
    return n;
}

/* A negative precision is the default. */
static bool put_converted(uint8_t verb, int precision, struct template_value v, struct buf *out)
{
    double n = 0;
    bool is_finite = to_number(v, &n) && isfinite(n);
    if (is_finite && (verb == 'f' || verb == 'd')) {
        buf_printf(out, "%.*f", verb == 'd' ? 0 : precision, n);
    } else if (is_finite && verb == 'e') {
        buf_printf(out, "%.*e", precision, n);
    } else if (is_finite && verb == 'g' && precision >= 0) {
        buf_printf(out, "%.*g", precision, n);
    } else if (verb == 'q' && v.kind == TEMPLATE_TEXT) {
        json_text_put(out, v.text);
    } else {
        template_value_print(v, out);
    }
    return verb != 0 && strchr(precision < 0 ? "fdegqsv" : "fdeg", verb) != NULL;
}

static bool put_verb(struct cursor *format, struct template_value v, struct buf *out)
{
    uint8_t filler = accept(format, '0') ? '0' : ' ';
    size_t width = (size_t)take_digits(format);
    int precision = accept(format, '.') ? take_digits(format) : -1;
    struct buf text = {0};
    bool ok = put_converted(cursor_u8(format), precision, v, &text);
    struct cursor rest = cursor_of(buf_bytes(&text));
    if (filler == '0' && accept(&rest, '-')) {
        buf_put_u8(out, '-');
    }
    for (size_t i = utf8_count(buf_bytes(&text)); i < width; i++) {
        buf_put_u8(out, filler);
    }
    buf_put(out, rest.data, rest.size);
    buf_deinit(&text);
    return ok;
}

static bool put_formatted(const struct template_value *args, size_t count, struct buf *out)
{
    struct cursor format = cursor_of(args[0].text);
    size_t next = 1;
    while (format.size > 0) {
        uint8_t c = cursor_u8(&format);
        if (c != '%' || accept(&format, '%')) {
            buf_put_u8(out, c);
        } else if (next < count && put_verb(&format, args[next], out)) {
            next++;
        } else {
            return false;
        }
    }
    return next == count;
}

bool template_function_call(struct bytes name, const struct template_value *args, size_t count,
                            struct buf *out)
{
    if (bytes_equal(name, bytes_str("printf"))) {
        return count > 0 && args[0].kind == TEMPLATE_TEXT && put_formatted(args, count, out);
    }
    if (bytes_equal(name, bytes_str("index")) && count == 2 && args[0].kind == TEMPLATE_LABELS) {
        buf_put_bytes(out, promql_labels_get(args[0].text, args[1].text));
        return true;
    }
    return count == 1 && humanize(name, args[0], out);
}
