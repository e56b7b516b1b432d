/* SPDX-License-Identifier: Apache-2.0 */
/* The humanize functions. Prometheus refuses a text that is no number, and a time beyond 292 years.
 * They are printed here, because stored rules rely on that. */
#include <inttypes.h>

#include "promql/templates/template_parts.h"

enum { PREFIXES_MAX = 8 };
enum style { DECIMAL, BINARY, PERCENTAGE, DURATION, TIMESTAMP };

bool template_to_number(struct template_value v, double *out)
{
    *out = v.type == TEMPLATE_FLOAT ? v.number : (double)v.integer;
    *out /= v.type == TEMPLATE_DURATION ? 1e9 : 1;
    return v.type == TEMPLATE_FLOAT || v.type == TEMPLATE_INT || v.type == TEMPLATE_DURATION ||
           (v.type == TEMPLATE_STRING && promql_read_number(v.text, out));
}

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
    if (isfinite(v * 100)) {
        buf_printf(out, "%.4g", v * 100);
    } else {
        promql_put_number(out, v * 100, PROMQL_NUMBER_GENERAL);
    }
    buf_put_u8(out, '%');
}

static void put_duration(double v, struct buf *out)
{
    if (fabs(v) < 60 || fabs(v) > 9e18) {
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
    struct template_value time;
    if (template_time_of(v, &time)) {
        template_put_time(time.integer, out);
    } else {
        buf_printf(out, "%.4g", v);
    }
}

static struct template_value run_humanize(const struct template_call *c)
{
    static void (*const styles[])(double v, struct buf *out) = {
        put_decimal, put_binary, put_percentage, put_duration, put_timestamp};
    struct template_value v = c->args[0];
    double number = 0;
    if (!template_to_number(v, &number)) {
        return v.type == TEMPLATE_STRING ? v
                                         : template_fail(c->x, TEMPLATE_MISUSED, "%s is no number",
                                                         template_type_name(v));
    }
    if (isfinite(number) || c->variant == PERCENTAGE) {
        styles[c->variant](number, &c->x->text);
    } else {
        promql_put_number(&c->x->text, number, PROMQL_NUMBER_GENERAL);
    }
    return template_keep(c->x);
}

const struct template_function template_humanizers[] = {
    {"humanize", "?", run_humanize, DECIMAL},
    {"humanize1024", "?", run_humanize, BINARY},
    {"humanizePercentage", "?", run_humanize, PERCENTAGE},
    {"humanizeDuration", "?", run_humanize, DURATION},
    {"humanizeTimestamp", "?", run_humanize, TIMESTAMP},
    {0},
};
