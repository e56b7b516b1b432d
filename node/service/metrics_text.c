/* SPDX-License-Identifier: Apache-2.0 */
/* Formats counters, gauges and histograms in the Prometheus text format. */
#include "node/service/metrics_text.h"

#include <inttypes.h>

#include "base/check.h"

enum { SECOND_US = 1000 * 1000 };

void metrics_text_family(struct buf *out, const char *name, enum metrics_type type,
                         const char *help)
{
    static const char *const names[] = {"gauge", "counter", "histogram"};
    CHECK(strpbrk(help, "\\\n") == NULL);
    buf_printf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, names[type]);
}

static void put_value(struct buf *out, const char *value)
{
    for (const char *p = value; *p != '\0'; p++) {
        if (*p == '\n') {
            buf_put(out, "\\n", 2);
            continue;
        }
        if (*p == '"' || *p == '\\') {
            buf_put_u8(out, '\\');
        }
        buf_put_u8(out, (uint8_t)*p);
    }
}

/* Writes a sample's name and labels. 'le' is the upper bound of a histogram bucket, or "". */
static void put_name(struct buf *out, const char *name, const char *suffix,
                     struct metrics_label label, const char *le)
{
    buf_printf(out, "%s%s", name, suffix);
    if (label.name == NULL && le[0] == '\0') {
        buf_put_u8(out, ' ');
        return;
    }
    buf_put_u8(out, '{');
    if (label.name != NULL) {
        buf_printf(out, "%s=\"", label.name);
        put_value(out, label.value);
        buf_printf(out, "\"%s", le[0] == '\0' ? "" : ",");
    }
    if (le[0] != '\0') {
        buf_printf(out, "le=\"%s\"", le);
    }
    buf_put(out, "} ", 2);
}

static void put_seconds(struct buf *out, uint64_t us)
{
    buf_printf(out, "%" PRIu64 ".%06" PRIu64, us / SECOND_US, us % SECOND_US);
}

void metrics_text_uint(struct buf *out, const char *name, struct metrics_label label, uint64_t v)
{
    put_name(out, name, "", label, "");
    buf_printf(out, "%" PRIu64 "\n", v);
}

void metrics_text_labelled(struct buf *out, const char *name, const struct metrics_label *labels,
                           size_t count, uint64_t v)
{
    CHECK(count > 0);
    buf_printf(out, "%s", name);
    for (size_t i = 0; i < count; i++) {
        buf_printf(out, "%c%s=\"", i == 0 ? '{' : ',', labels[i].name);
        put_value(out, labels[i].value);
        buf_put_u8(out, '"');
    }
    buf_printf(out, "} %" PRIu64 "\n", v);
}

void metrics_text_us(struct buf *out, const char *name, struct metrics_label label, uint64_t us)
{
    put_name(out, name, "", label, "");
    put_seconds(out, us);
    buf_put_u8(out, '\n');
}

void metrics_text_times(struct buf *out, const char *name, struct metrics_label label,
                        const struct metrics_times *t)
{
    struct buf le = {0};
    uint64_t count = 0;
    CHECK(t->bucket_count > 0);
    for (size_t i = 0; i < t->bucket_count; i++) {
        count += t->buckets[i];
        buf_reset(&le);
        if (i + 1 < t->bucket_count) {
            put_seconds(&le, UINT64_C(1) << i);
        } else {
            buf_printf(&le, "+Inf");
        }
        buf_put_u8(&le, 0);
        put_name(out, name, "_bucket", label, (const char *)le.data);
        buf_printf(out, "%" PRIu64 "\n", count);
    }
    buf_deinit(&le);
    put_name(out, name, "_sum", label, "");
    put_seconds(out, t->us);
    buf_put_u8(out, '\n');
    put_name(out, name, "_count", label, "");
    buf_printf(out, "%" PRIu64 "\n", count);
}
