/* SPDX-License-Identifier: Apache-2.0 */
/* Formats OTLP attribute values as label text. Nested arrays and maps become JSON, using an
 * explicit stack. */
#include "ingest/otlp/otlp_value.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/secret.h"
#include "base/text/digits.h"
#include "base/text/json_text.h"
#include "proto/wire.h"
#include "tsdb/metrics/metric_tables.h"

enum { STRING = 1, BOOL, INTEGER, DOUBLE, ARRAY, MAP, BYTES }; /* the fields of an AnyValue */
enum { PAIR_KEY = 1, PAIR_VALUE };
enum { LIST_MEMBERS = 1 };
enum { STEPS_MAX = 65536 }; /* more members would not fit in a tag */

/* An entry of the stack of output that remains to be written. */
struct step {
    uint8_t closer; /* if not 0, the step writes only this closing bracket */
    bool has_comma, has_key;
    struct bytes key, value;
};

struct steps {
    struct step *items;
    size_t count;
    size_t capacity;
};

bool otlp_value_split(struct bytes message, struct bytes *key, struct bytes *value)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    *key = (struct bytes){0};
    *value = (struct bytes){0};
    while (wire_next(&c, &f)) {
        if (f.number == PAIR_KEY || f.number == PAIR_VALUE) {
            *(f.number == PAIR_KEY ? key : value) = wire_bytes(&c, &f);
        }
    }
    return !c.bad;
}

/* --- numbers --- */

static void put_zeros(struct buf *out, long count)
{
    for (; count > 0; count--) {
        buf_put_u8(out, '0');
    }
}

void otlp_value_put_bound(struct buf *out, double bound)
{
    if (isinf(bound)) {
        buf_put_bytes(out, bytes_str(bound > 0 ? "+Inf" : "-Inf"));
        return;
    }
    char text[DIGITS_SIZE + 1] = {0};
    size_t size = digits_of_real(bound, false, DIGITS_POSTGRES, (uint8_t *)text);
    text[size] = '\0';
    const char *mark = strchr(text, 'e');
    if (mark == NULL) {
        buf_put(out, text, size);
        return;
    }
    long exponent = strtol(mark + 1, NULL, 10);
    buf_printf(out, "%s%s", bound < 0 ? "-" : "", exponent < 0 ? "0." : "");
    put_zeros(out, -exponent - 1);
    for (const char *p = text; p < mark; p++) {
        if (*p != '-' && *p != '.') {
            buf_printf(out, "%c%s", *p, exponent == 0 && p + 1 < mark ? "." : "");
            exponent--;
        }
    }
    put_zeros(out, exponent + 1);
}

/* Formats a double as JavaScript does. */
static void put_double(struct buf *out, double real)
{
    if (real == 0 || (fabs(real) >= 1e-6 && fabs(real) < 1e21)) {
        otlp_value_put_bound(out, real);
        return;
    }
    uint8_t text[DIGITS_SIZE];
    size_t size = digits_of_real(real, false, DIGITS_POSTGRES, text);
    if (size > 4 && memcmp(text + size - 4, "e-0", 3) == 0) {
        size--;
        text[size - 1] = text[size];
    }
    buf_put(out, text, size);
}

/* --- values --- */

static int compare_keys_falling(const void *a, const void *b)
{
    return bytes_compare(((const struct step *)b)->key, ((const struct step *)a)->key);
}

static void push(struct steps *s, struct step step)
{
    s->items = mem_grow(s->items, &s->capacity, s->count + 1, sizeof *s->items);
    s->items[s->count++] = step;
}

static bool open_list(struct buf *out, struct steps *s, struct bytes list, bool is_map)
{
    struct cursor c = cursor_of(list);
    struct wire_field f;
    buf_put_u8(out, is_map ? '{' : '[');
    push(s, (struct step){.closer = is_map ? '}' : ']'});
    size_t first = s->count;
    while (wire_next(&c, &f)) {
        if (f.number != LIST_MEMBERS) {
            continue;
        }
        struct step step = {.has_comma = true, .has_key = is_map, .value = wire_bytes(&c, &f)};
        if (s->count >= STEPS_MAX ||
            (is_map && !otlp_value_split(step.value, &step.key, &step.value))) {
            return false;
        }
        push(s, step);
    }
    if (is_map) {
        qsort(s->items + first, s->count - first, sizeof *s->items, compare_keys_falling);
    }
    for (size_t i = first, k = s->count - 1; !is_map && i < k; i++, k--) {
        struct step swapped = s->items[i];
        s->items[i] = s->items[k];
        s->items[k] = swapped;
    }
    s->items[s->count - 1].has_comma = false;
    return !c.bad;
}

static bool put_one(struct buf *out, struct steps *s, struct bytes message, bool is_json)
{
    struct cursor c = cursor_of(message);
    struct wire_field f = {0};
    for (struct wire_field next; wire_next(&c, &next);) {
        f = next.number <= BYTES ? next : f;
    }
    if (f.number == STRING) {
        (is_json ? json_text_put : buf_put_bytes)(out, wire_bytes(&c, &f));
    } else if (f.number == BOOL) {
        buf_put_bytes(out, bytes_str(wire_uint(&c, &f) != 0 ? "true" : "false"));
    } else if (f.number == INTEGER) {
        buf_printf(out, "%" PRId64, (int64_t)wire_uint(&c, &f));
    } else if (f.number == DOUBLE) {
        put_double(out, metric_value_of(wire_fixed64(&c, &f)));
    } else if (f.number == BYTES) {
        buf_put_bytes(out, bytes_str(is_json ? "\"" : ""));
        secret_put_base64(out, wire_bytes(&c, &f));
        buf_put_bytes(out, bytes_str(is_json ? "\"" : ""));
    } else if (f.number == ARRAY || f.number == MAP) {
        return open_list(out, s, wire_bytes(&c, &f), f.number == MAP) && !c.bad;
    } else {
        buf_put_bytes(out, bytes_str(is_json ? "null" : ""));
    }
    return !c.bad;
}

bool otlp_value_put(struct buf *out, struct bytes message)
{
    struct steps s = {0};
    bool is_fine = put_one(out, &s, message, false);
    while (is_fine && s.count > 0) {
        struct step step = s.items[--s.count];
        if (step.closer != 0) {
            buf_put_u8(out, step.closer);
            continue;
        }
        buf_put_bytes(out, bytes_str(step.has_comma ? "," : ""));
        if (step.has_key) {
            json_text_put(out, step.key);
            buf_put_u8(out, ':');
        }
        is_fine = put_one(out, &s, step.value, true);
    }
    mem_free(s.items);
    return is_fine;
}
