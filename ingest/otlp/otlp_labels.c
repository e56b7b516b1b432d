/* SPDX-License-Identifier: Apache-2.0 */
/* Converts the attributes of OTLP resources and data points to Prometheus labels. */
#include "ingest/otlp/otlp_labels.h"

#include <stdlib.h>

#include "base/hash.h"
#include "ingest/otlp/otlp_names.h"
#include "ingest/otlp/otlp_value.h"
#include "proto/wire.h"

enum { LABELS_MAX = 16384 };
enum { SERVICE_NAMESPACE, SERVICE_NAME, SERVICE_INSTANCE, IDENTITY_COUNT };

struct otlp_label {
    struct bytes key, name, value;
};

void otlp_labels_deinit(struct otlp_labels *l)
{
    mem_free(l->items);
    arena_deinit(&l->arena);
    buf_deinit(&l->scratch);
}

/* Moves the contents of the scratch buffer into the arena. The result's data pointer is never
 * NULL. */
static struct bytes keep_scratch(struct otlp_labels *l)
{
    struct bytes text =
        l->scratch.size > 0 ? arena_copy(&l->arena, buf_bytes(&l->scratch)) : bytes_str("");
    buf_reset(&l->scratch);
    return text;
}

static size_t identity_of(struct bytes key)
{
    static const char *const keys[IDENTITY_COUNT] = {"service.namespace", "service.name",
                                                     "service.instance.id"};
    size_t i = 0;
    while (i < IDENTITY_COUNT && !bytes_equal(key, bytes_str(keys[i]))) {
        i++;
    }
    return i;
}

static bool is_listed(struct bytes list, struct bytes key)
{
    for (size_t start = 0, end = 0; start < list.size; start = ++end) {
        while (end < list.size && list.data[end] != ',' && list.data[end] != ' ') {
            end++;
        }
        struct bytes item = bytes_of(list.data + start, end - start);
        if (bytes_equal(item, key) || bytes_equal(item, bytes_str("*"))) {
            return true;
        }
    }
    return false;
}

static enum err_code add_attribute(struct otlp_labels *l, struct bytes message,
                                   struct bytes *identity, struct err *e)
{
    struct otlp_label label;
    if (!otlp_value_split(message, &label.key, &label.value) ||
        !otlp_value_put(&l->scratch, label.value)) {
        return ERR_CORRUPT;
    }
    label.value = keep_scratch(l);
    if (l->only_keys.size > 0 && !is_listed(l->only_keys, label.key)) {
        return ERR_OK;
    }
    if (identity != NULL && identity_of(label.key) < IDENTITY_COUNT) {
        identity[identity_of(label.key)] = label.value;
        return ERR_OK;
    }
    if (l->count == LABELS_MAX) {
        return err_set(e, ERR_INVALID, "there are more than %d attributes", LABELS_MAX);
    }
    if (!otlp_names_put_label(&l->scratch, label.key)) {
        return err_set(e, ERR_INVALID, "the key of an attribute has no letter and no digit");
    }
    label.name = keep_scratch(l);
    l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
    l->items[l->count++] = label;
    return ERR_OK;
}

static int compare_labels(const void *a, const void *b)
{
    const struct otlp_label *left = a;
    const struct otlp_label *right = b;
    int order = bytes_compare(left->name, right->name);
    order = order != 0 ? order : bytes_compare(left->key, right->key);
    return order != 0 ? order : bytes_compare(left->value, right->value);
}

static void join_equal_names(struct otlp_labels *l)
{
    size_t kept = 0;
    if (l->count > 1) {
        qsort(l->items, l->count, sizeof *l->items, compare_labels);
    }
    for (size_t i = 0, end = 0; i < l->count; i = end) {
        while (end < l->count && bytes_equal(l->items[end].name, l->items[i].name)) {
            end++;
        }
        for (size_t k = i; k < end && end - i > 1; k++) {
            buf_put_bytes(&l->scratch, bytes_str(l->scratch.size > 0 ? ";" : ""));
            buf_put_bytes(&l->scratch, l->items[k].value);
        }
        l->items[i].value = end - i > 1 ? keep_scratch(l) : l->items[i].value;
        l->items[kept++] = l->items[i];
    }
    l->count = kept;
}

enum err_code otlp_labels_read(struct otlp_labels *l, struct bytes message, uint32_t field,
                               bool is_resource, struct err *e)
{
    struct bytes identity[IDENTITY_COUNT] = {0};
    struct cursor c = cursor_of(message);
    struct wire_field f;
    enum err_code code = ERR_OK;
    l->count = 0;
    arena_reset(&l->arena);
    buf_reset(&l->scratch);
    while (code == ERR_OK && wire_next(&c, &f)) {
        if (f.number == field) {
            code = add_attribute(l, wire_bytes(&c, &f), is_resource ? identity : NULL, e);
        }
    }
    if (c.bad || code != ERR_OK) {
        return c.bad ? ERR_CORRUPT : code;
    }
    join_equal_names(l);
    if (identity[SERVICE_NAMESPACE].data != NULL && identity[SERVICE_NAME].data != NULL) {
        buf_put_bytes(&l->scratch, identity[SERVICE_NAMESPACE]);
        buf_put_u8(&l->scratch, '/');
    }
    buf_put_bytes(&l->scratch, identity[SERVICE_NAME]);
    l->job = keep_scratch(l);
    l->instance = identity[SERVICE_INSTANCE];
    return ERR_OK;
}

uint64_t otlp_labels_hash(const struct otlp_labels *l)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < l->count; i++) {
        const uint64_t parts[] = {hash, hash64(l->items[i].name), hash64(l->items[i].value)};
        hash = hash64(bytes_of(parts, sizeof parts));
    }
    return hash;
}

static int compare_with_name(const void *name, const void *label)
{
    return bytes_compare(*(const struct bytes *)name, ((const struct otlp_label *)label)->name);
}

/* Returns an empty value if there is no such label. */
static struct bytes find_value(const struct otlp_labels *l, struct bytes name)
{
    const struct otlp_label *found =
        l->count > 0 ? bsearch(&name, l->items, l->count, sizeof *found, compare_with_name) : NULL;
    return found != NULL ? found->value : bytes_str("");
}

static uint64_t hash_of_replaced(const struct otlp_labels *point, enum metric_tag tag,
                                 struct bytes own)
{
    struct bytes value = find_value(point, bytes_str(metric_tag_name(tag)));
    return own.size > 0 && value.size > 0 && !bytes_equal(value, own) ? hash64(value) : 0;
}

uint64_t otlp_labels_hash_replaced(const struct otlp_labels *point,
                                   const struct otlp_labels *resource)
{
    return hash_of_replaced(point, METRIC_TAG_JOB, resource->job) ^
           (hash_of_replaced(point, METRIC_TAG_INSTANCE, resource->instance) << 1);
}

static void add_unless_own(const struct otlp_label *label, const struct metric_label *own,
                           size_t own_count, struct metric_write *w)
{
    for (size_t k = 0; k < own_count; k++) {
        if (own[k].value.size > 0 && bytes_equal(own[k].name, label->name)) {
            return;
        }
    }
    metric_write_add_label(w, label->name, label->value);
}

void otlp_labels_begin_series(const struct otlp_labels *l, const struct metric_label *own,
                              size_t own_count, struct metric_write *w)
{
    size_t inherited_count = l->inherited != NULL ? l->inherited->count : 0;
    for (size_t k = 0; k < own_count; k++) {
        metric_write_add_label(w, own[k].name, own[k].value);
    }
    for (size_t i = 0; i < l->count; i++) {
        add_unless_own(&l->items[i], own, own_count, w);
    }
    for (size_t i = 0; i < inherited_count; i++) {
        if (find_value(l, l->inherited->items[i].name).size == 0) {
            add_unless_own(&l->inherited->items[i], own, own_count, w);
        }
    }
    /* Charge every label to the size limit, because empty and excess labels also cost time. */
    (void)metric_write_charge(w, l->count + inherited_count);
    metric_write_begin_series(w);
}
