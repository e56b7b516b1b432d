/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and builds label sets. */
#include "sql/promql/values/promql_values.h"

enum { VARINT_SIZE_MAX = 10, LABEL_OVERHEAD = 2 * VARINT_SIZE_MAX };

/* Memory that is known to be large enough. */
struct packer {
    uint8_t *data;
    size_t size;
};

static inline void put_raw(struct packer *p, struct bytes text)
{
    (void)metric_text_copy(p->data + p->size, text);
    p->size += text.size;
}

static inline void put_blob(struct packer *p, struct bytes text)
{
    size_t rest = text.size;
    for (; rest >= 0x80; rest >>= 7) {
        p->data[p->size++] = (uint8_t)(rest | 0x80);
    }
    p->data[p->size++] = (uint8_t)rest;
    put_raw(p, text);
}

static void put_label(struct packer *p, struct metric_label label)
{
    if (label.value.size > 0) {
        put_blob(p, label.name);
        put_blob(p, label.value);
    }
}

struct bytes promql_copy(struct sql_arena *a, struct bytes text)
{
    struct packer p = {sql_take(a, text.size + 1), 0};
    put_raw(&p, text);
    return bytes_of(p.data, p.size);
}

static inline struct bytes take_blob(struct bytes *rest)
{
    size_t size = 0;
    const uint8_t *p = rest->data;
    unsigned shift = 0;
    for (; *p >= 0x80; shift += 7) {
        size |= (size_t)(*p++ & 0x7f) << shift;
    }
    size |= (size_t)*p++ << shift;
    *rest = bytes_of(p + size, rest->size - size - (size_t)(p - rest->data));
    return bytes_of(p, size);
}

bool promql_labels_next(struct bytes *rest, struct metric_label *out)
{
    if (rest->size == 0) {
        return false;
    }
    out->name = take_blob(rest);
    out->value = take_blob(rest);
    return true;
}

struct bytes promql_labels_pack(struct sql_arena *a, const struct metric_labels *sorted)
{
    size_t size = 1;
    for (size_t i = 0; i < sorted->count; i++) {
        size_t own = sorted->items[i].name.size + sorted->items[i].value.size;
        size += own + (own < 0x80 ? 2 : LABEL_OVERHEAD);
    }
    struct packer p = {sql_take(a, size), 0};
    for (size_t i = 0; i < sorted->count; i++) {
        put_label(&p, sorted->items[i]);
    }
    return bytes_of(p.data, p.size);
}

struct bytes promql_labels_get(struct bytes labels, struct bytes name)
{
    struct metric_label label;
    while (promql_labels_next(&labels, &label)) {
        if (bytes_equal(label.name, name)) {
            return label.value;
        }
    }
    return bytes_str("");
}

struct bytes promql_labels_set(struct sql_arena *a, struct bytes labels, struct bytes name,
                               struct bytes value)
{
    struct packer p = {sql_take(a, labels.size + name.size + value.size + LABEL_OVERHEAD), 0};
    struct metric_label label;
    while (promql_labels_next(&labels, &label)) {
        int order = bytes_compare(label.name, name);
        if (order >= 0) {
            put_label(&p, (struct metric_label){name, value});
            if (order > 0) {
                put_label(&p, label);
            }
            put_raw(&p, labels);
            return bytes_of(p.data, p.size);
        }
        put_label(&p, label);
    }
    put_label(&p, (struct metric_label){name, value});
    return bytes_of(p.data, p.size);
}

struct bytes promql_labels_drop_name(struct sql_arena *a, struct bytes labels)
{
    return promql_labels_set(a, labels, PROMQL_NAME, (struct bytes){0});
}

bool promql_names_have(struct sql_list names, struct bytes name)
{
    sql_charge((size_t)names.count * SQL_WORK_STEP);
    for (uint32_t i = 0; i < names.count; i++) {
        if (bytes_equal(*(const struct bytes *)names.items[i], name)) {
            return true;
        }
    }
    return false;
}

struct bytes promql_labels_filter(struct sql_arena *a, struct bytes labels, struct sql_list names,
                                  bool keeps)
{
    struct packer p = {sql_take(a, labels.size + 1), 0};
    struct metric_label label;
    while (promql_labels_next(&labels, &label)) {
        if (promql_names_have(names, label.name) == keeps) {
            put_label(&p, label);
        }
    }
    return bytes_of(p.data, p.size);
}

int promql_labels_compare(struct bytes a, struct bytes b)
{
    size_t same = 0; /* bytes at the front of both */
    while (same + 8 <= a.size && same + 8 <= b.size &&
           memcmp(a.data + same, b.data + same, 8) == 0) {
        same += 8;
    }
    for (size_t size = a.size; a.size > 0 && b.size > 0;) {
        struct bytes x = take_blob(&a);
        struct bytes y = take_blob(&b);
        int order = size - a.size <= same ? 0 : bytes_compare(x, y);
        if (order != 0) {
            return order;
        }
    }
    return (a.size > 0) - (b.size > 0);
}
