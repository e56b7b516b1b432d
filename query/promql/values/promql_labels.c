/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and builds label sets. */
#include "base/limits.h"
#include "base/short_copy.h"
#include "promql/values/promql_values.h"

enum { VARINT_SIZE_MAX = 10, LABEL_OVERHEAD = 2 * VARINT_SIZE_MAX };

_Static_assert(LIMIT_STRING_SIZE_MAX < 1 << 21, "the size of a label in a tag takes three bytes");

/* Appends to a buffer that is known to be large enough, without bounds checks. */
struct packer {
    uint8_t *data;
    size_t size;
};

static inline void put_raw(struct packer *p, struct bytes text)
{
    (void)short_copy(p->data + p->size, text);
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

static inline void put_label(struct packer *p, struct metric_label label)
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

/* Consumes the byte 'before' and a non-empty ASCII JSON string without escapes. The input must be
 * padded with zeros, because it is read 8 bytes at a time. */
static inline bool take_plain(const uint8_t **at, uint8_t before, struct bytes *out)
{
    const uint64_t each = UINT64_C(0x0101010101010101);
    if ((*at)[0] != before || (*at)[1] != '"') {
        return false;
    }
    const uint8_t *first = *at + 2;
    const uint8_t *end = first;
    /* The lowest set bit marks the first quote, backslash, control or non-ASCII byte. */
    uint64_t marks = 0;
    while (marks == 0) {
        uint64_t word = bytes_get_u64(end);
        marks = (word | (word - (' ' * each)) | ((word ^ ('"' * each)) - each) |
                 ((word ^ ('\\' * each)) - each)) &
                (0x80 * each);
        end += marks == 0 ? 8 : __builtin_ctzll(marks) / 8;
    }
    *out = bytes_of(first, (size_t)(end - first));
    *at = end + 1;
    return *end == '"' && end > first;
}

bool promql_labels_of_plain_tags(struct sql_arena *a, const struct bytes tags[METRIC_TAG_COUNT],
                                 struct bytes *out)
{
    const struct metric_label own[] = {{PROMQL_NAME, tags[METRIC_TAG_NAME]},
                                       {bytes_str("instance"), tags[METRIC_TAG_INSTANCE]},
                                       {bytes_str("job"), tags[METRIC_TAG_JOB]}};
    struct bytes json = tags[METRIC_TAG_LABELS];
    /* A label's length prefixes need no more bytes than its JSON quotes and separators. */
    size_t size = json.size;
    for (size_t i = 0; i < SQL_COUNT(own); i++) {
        size += own[i].name.size + own[i].value.size + LABEL_OVERHEAD;
    }
    struct packer p = {sql_take(a, size + json.size + sizeof(uint64_t)), 0};
    const uint8_t *at = p.data + size;
    const uint8_t *end = memset(short_copy(p.data + size, json), 0, sizeof(uint64_t));
    size_t next = 0;
    struct metric_label label = {0};
    for (uint8_t before = '{'; end - at > 2; before = ',') {
        struct bytes previous = label.name;
        if (!take_plain(&at, before, &label.name) || !take_plain(&at, ':', &label.value) ||
            !metric_name_is_before(previous, label.name) ||
            metric_tag_of(label.name) != METRIC_TAG_LABELS) {
            return false;
        }
        while (next < SQL_COUNT(own) && metric_name_is_before(own[next].name, label.name)) {
            put_label(&p, own[next++]);
        }
        put_label(&p, label);
    }
    while (next < SQL_COUNT(own)) {
        put_label(&p, own[next++]);
    }
    *out = bytes_of(p.data, p.size);
    return label.name.size > 0 ? end - at == 1 && *at == '}' : bytes_equal(json, bytes_str("{}"));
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
    for (uint32_t left = names.count; left > 0 && promql_labels_next(&labels, &label);) {
        bool is_named = promql_names_have(names, label.name);
        left -= is_named;
        if (is_named == keeps) {
            put_label(&p, label);
        }
    }
    if (!keeps) {
        put_raw(&p, labels);
    }
    return bytes_of(p.data, p.size);
}

bool promql_labels_are_sorted(struct bytes labels)
{
    struct bytes previous = bytes_str("");
    struct metric_label label;
    while (promql_labels_next(&labels, &label)) {
        if (bytes_compare(previous, label.name) > 0) {
            return false;
        }
        previous = label.name;
    }
    return true;
}

int promql_labels_compare(struct bytes a, struct bytes b)
{
    size_t same = 0; /* bytes of the common prefix */
    while (same + 8 <= a.size && same + 8 <= b.size &&
           memcmp(a.data + same, b.data + same, 8) == 0) {
        same += 8;
    }
    for (size_t size = a.size; a.size > 0 && b.size > 0;) {
        struct bytes x = promql_labels_take(&a);
        struct bytes y = promql_labels_take(&b);
        int order = size - a.size <= same ? 0 : bytes_compare(x, y);
        if (order != 0) {
            return order;
        }
    }
    return (a.size > 0) - (b.size > 0);
}
