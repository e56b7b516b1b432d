/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between the labels of a Prometheus series and the four tags that store them. */
#include "tsdb/metrics/metric_labels.h"

#include <stdlib.h>

#include "base/mem.h"
#include "base/short_copy.h"
#include "base/text/json_reader.h"
#include "base/text/json_text.h"

enum { QUOTED_SIZE_MAX = 100 }; /* most bytes of a name shown in an error message */

static const char *const tag_names[METRIC_TAG_COUNT] = {"__name__", "job", "instance", "labels"};

const char *metric_tag_name(enum metric_tag tag)
{
    return tag_names[tag];
}

void metric_labels_deinit(struct metric_labels *l)
{
    mem_free(l->items);
    buf_deinit(&l->text);
    *l = (struct metric_labels){0};
}

static int compare_names(const void *a, const void *b)
{
    const struct metric_label *left = a;
    const struct metric_label *right = b;
    return bytes_compare(left->name, right->name);
}

/* Returns the position of the first label that is out of order or a duplicate, or l->count. */
static size_t first_disorder(const struct metric_labels *l)
{
    for (size_t i = 1; i < l->count; i++) {
        if (!metric_name_is_before(l->items[i - 1].name, l->items[i].name)) {
            return i;
        }
    }
    return l->count;
}

enum err_code metric_labels_sort(struct metric_labels *l, struct err *e)
{
    if (first_disorder(l) == l->count) {
        return ERR_OK;
    }
    qsort(l->items, l->count, sizeof *l->items, compare_names);
    size_t twice = first_disorder(l);
    if (twice == l->count) {
        return ERR_OK;
    }
    struct bytes name = l->items[twice].name;
    return err_set(e, ERR_INVALID, "the label \"%.*s\" occurs twice",
                   (int)(name.size < QUOTED_SIZE_MAX ? name.size : QUOTED_SIZE_MAX),
                   name.size > 0 ? (const char *)name.data : "");
}

struct bytes metric_labels_get(const struct metric_labels *l, struct bytes name)
{
    for (size_t i = 0; i < l->count; i++) {
        if (bytes_equal(l->items[i].name, name)) {
            return l->items[i].value;
        }
    }
    return (struct bytes){0};
}

void metric_text_put_json(struct buf *out, struct bytes text, uint8_t after)
{
    if (text.size == 0 || !metric_text_is_plain(text)) {
        json_text_put(out, text);
        buf_put_u8(out, after);
        return;
    }
    uint8_t *p = buf_extend(out, text.size + 3);
    p[0] = '"';
    *short_copy(p + 1, text) = '"';
    p[text.size + 2] = after;
}

void metric_labels_to_tags(struct metric_labels *l, struct bytes tags[METRIC_TAG_COUNT])
{
    memset(tags, 0, METRIC_TAG_COUNT * sizeof *tags);
    buf_reset(&l->text);
    buf_put_u8(&l->text, '{');
    for (size_t i = 0; i < l->count; i++) {
        const struct metric_label *label = &l->items[i];
        enum metric_tag tag = metric_tag_of(label->name);
        if (tag != METRIC_TAG_LABELS) {
            tags[tag] = label->value;
            continue;
        }
        metric_text_put_json(&l->text, label->name, ':');
        metric_text_put_json(&l->text, label->value, ',');
    }
    l->text.size -= l->text.size > 1 ? 1 : 0;
    buf_put_u8(&l->text, '}');
    tags[METRIC_TAG_LABELS] = buf_bytes(&l->text);
}

/* Unescapes a JSON string. l->text has enough capacity reserved, so earlier results do not move. */
static bool unquote(struct metric_labels *l, struct bytes string, struct bytes *out)
{
    if (string.data[0] != '"') {
        return false;
    }
    if (memchr(string.data, '\\', string.size) == NULL) {
        *out = bytes_of(string.data + 1, string.size - 2);
        return true;
    }
    size_t start = l->text.size;
    if (json_reader_unquote(string, &l->text) != JSON_FINE) {
        return false;
    }
    *out = bytes_of(l->text.data + start, l->text.size - start);
    return true;
}

/* Consumes the byte 'before' and a quoted string without escapes. At least one byte must follow the
 * string. */
static inline bool take_plain(struct bytes *rest, uint8_t before, struct bytes *out)
{
    if (rest->size < 4 || rest->data[0] != before || rest->data[1] != '"') {
        return false;
    }
    const uint8_t *first = rest->data + 2;
    const uint8_t *quote = memchr(first, '"', rest->size - 3);
    if (quote == NULL) {
        return false;
    }
    *out = bytes_of(first, (size_t)(quote - first));
    *rest = bytes_of(quote + 1, rest->size - out->size - 3);
    return metric_text_is_plain(*out);
}

/* Fast path for compact JSON without escapes, which metric_labels_to_tags() usually writes. Returns
 * false if the full JSON reader is needed. */
static bool add_plain_members(struct metric_labels *l, struct bytes json)
{
    uint8_t before = '{';
    do {
        struct metric_label label;
        if (!take_plain(&json, before, &label.name) || !take_plain(&json, ':', &label.value)) {
            return false;
        }
        metric_labels_add(l, label.name, label.value);
        before = ',';
    } while (json.size > 1);
    return json.data[0] == '}';
}

static bool add_members(struct metric_labels *l, struct bytes json)
{
    if (add_plain_members(l, json)) {
        return true;
    }
    size_t offset = 0;
    l->count = 0;
    if (json_reader_check(json, &offset) != JSON_FINE) {
        return false;
    }
    struct json_members m = {.text = json_reader_trim(json)};
    if (m.text.data[0] != '{') {
        return false;
    }
    buf_reserve(&l->text, json.size);
    while (json_reader_next(&m)) {
        struct metric_label label;
        if (!unquote(l, m.key, &label.name) || !unquote(l, m.value, &label.value)) {
            return false;
        }
        metric_labels_add(l, label.name, label.value);
    }
    return true;
}

/* Moves the last label to its place among the sorted ones before it. */
static void place_last(struct metric_labels *l)
{
    struct metric_label last = l->items[l->count - 1];
    size_t i = l->count - 1;
    for (; i > 0 && metric_name_is_before(last.name, l->items[i - 1].name); i--) {
        l->items[i] = l->items[i - 1];
    }
    l->items[i] = last;
}

enum err_code metric_labels_from_tags(struct metric_labels *l,
                                      const struct bytes tags[METRIC_TAG_COUNT], struct err *e)
{
    l->count = 0;
    buf_reset(&l->text);
    if (tags[METRIC_TAG_LABELS].size > 0 && !add_members(l, tags[METRIC_TAG_LABELS])) {
        return err_set(e, ERR_INVALID, "the tag \"labels\" is not a JSON object of strings");
    }
    for (size_t tag = 0; tag < METRIC_TAG_LABELS; tag++) {
        if (tags[tag].size > 0) {
            metric_labels_add(l, bytes_str(tag_names[tag]), tags[tag]);
            place_last(l);
        }
    }
    return metric_labels_sort(l, e);
}
