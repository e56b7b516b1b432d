/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the inverted index from label names and values to series on demand, and looks up its
 * entries. */
#include "tsdb/metrics/label_index.h"

#include <pthread.h>

#include "base/check.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/core/arena.h"
#include "tsdb/metrics/metric_labels.h"

enum { STEP_SERIES = 2048 }; /* series indexed per acquisition of the lock */

struct label_index {
    struct series_annex annex; /* must be the first member */
    pthread_mutex_t mutex;
    atomic_size_t series_count;
    atomic_bool has_empty_tags;
    struct arena arena; /* names and values */
    struct index_map names;
    _Atomic(struct label_name *) newest;
    struct label_value malformed;
};

static void close_index(struct series_annex *annex)
{
    struct label_index *x = (struct label_index *)annex;
    for (const struct label_name *n = atomic_load(&x->newest); n != NULL; n = n->older) {
        for (const struct label_value *v = atomic_load(&n->newest); v != NULL; v = v->older) {
            mem_free(v->positions);
        }
        index_map_deinit((struct index_map *)(uintptr_t)&n->values);
    }
    mem_free(x->malformed.positions);
    index_map_deinit(&x->names);
    arena_deinit(&x->arena);
    (void)pthread_mutex_destroy(&x->mutex);
    mem_free(x);
}

static struct series_annex *open_index(void)
{
    struct label_index *x = mem_zalloc(sizeof *x);
    int failure = pthread_mutex_init(&x->mutex, NULL);
    CHECK(failure == 0);
    return &x->annex;
}

static const struct series_annex_type annex_type = {open_index, close_index};

static bool is_name(const void *name, const void *text)
{
    return bytes_equal(((const struct label_name *)name)->text, *(const struct bytes *)text);
}

static bool is_value(const void *value, const void *text)
{
    return bytes_equal(((const struct label_value *)value)->text, *(const struct bytes *)text);
}

/* --- building --- */

static struct label_name *put_name(struct label_index *x, struct bytes text)
{
    uint64_t hash = hash64(text);
    struct label_name *n = index_map_find(&x->names, hash, is_name, &text);
    if (n == NULL) {
        n = arena_array(&x->arena, 1, sizeof *n);
        n->older = atomic_load(&x->newest);
        n->text = arena_copy(&x->arena, text);
        index_map_put(&x->names, hash, n);
        atomic_store(&x->newest, n);
    }
    return n;
}

static struct label_value *put_value(struct label_index *x, struct label_name *n, struct bytes text)
{
    uint64_t hash = hash64(text);
    struct label_value *v = index_map_find(&n->values, hash, is_value, &text);
    if (v == NULL) {
        v = arena_array(&x->arena, 1, sizeof *v);
        v->older = atomic_load(&n->newest);
        v->text = arena_copy(&x->arena, text);
        index_map_put(&n->values, hash, v);
        (void)atomic_fetch_add(&n->value_count, 1);
        atomic_store(&n->newest, v);
    }
    return v;
}

static void add_position(struct label_value *v, size_t position)
{
    if (v->count == v->capacity) {
        v->capacity += (v->capacity / 2) + 6;
        v->positions = mem_resize(v->positions, v->capacity * sizeof *v->positions);
    }
    v->positions[v->count++] = (uint32_t)position;
}

static void add_label(struct label_index *x, struct metric_label label, size_t position)
{
    struct label_name *n = put_name(x, label.name);
    if (n->recent == NULL || !bytes_equal(n->recent->text, label.value)) {
        n->recent = put_value(x, n, label.value);
    }
    add_position(n->recent, position);
}

static void add_packed(struct label_index *x, struct metric_labels *labels, struct bytes json,
                       size_t position)
{
    const struct bytes tags[METRIC_TAG_COUNT] = {[METRIC_TAG_LABELS] = json};
    struct err e;
    if (json.size == 0 || metric_labels_from_tags(labels, tags, &e) != ERR_OK) {
        add_position(&x->malformed, position);
        return;
    }
    for (size_t i = 0; i < labels->count; i++) {
        add_label(x, labels->items[i], position);
    }
}

static void add_some(struct label_index *x, const struct series_set *set, uint32_t tag_id,
                     bool is_packed, size_t count)
{
    struct metric_labels labels = {0};
    label_index_lock(x);
    size_t at = atomic_load(&x->series_count);
    for (size_t end = at + STEP_SERIES; at < end && at < count; at++) {
        struct bytes tag;
        bool is_null = !tags_find(active_series_at(set, at)->key, tag_id, &tag);
        if (is_null || tag.size == 0) {
            atomic_store(&x->has_empty_tags, true);
        }
        if (is_null) {
            continue;
        }
        if (is_packed) {
            add_packed(x, &labels, tag, at);
        } else if (tag.size > 0) {
            add_label(x, (struct metric_label){.value = tag}, at);
        }
    }
    atomic_store(&x->series_count, at);
    label_index_unlock(x);
    metric_labels_deinit(&labels);
}

struct label_index *label_index_of(struct series_set *set, uint32_t tag_id, bool is_packed,
                                   size_t count, struct scan_stop stop)
{
    uint64_t key = ((uint64_t)tag_id * 2) + (is_packed ? 1 : 0);
    struct label_index *x = (struct label_index *)series_set_annex(set, &annex_type, key);
    while (atomic_load(&x->series_count) < count) {
        if (scan_stop_is_due(stop)) {
            return NULL;
        }
        add_some(x, set, tag_id, is_packed, count);
    }
    return x;
}

/* --- reading --- */

const struct label_name *label_index_newest_name(const struct label_index *x)
{
    return atomic_load(&x->newest);
}

const struct label_name *label_index_find_name(const struct label_index *x, struct bytes text)
{
    return index_map_find(&x->names, hash64(text), is_name, &text);
}

const struct label_value *label_name_find_value(const struct label_name *n, struct bytes text)
{
    return index_map_find(&n->values, hash64(text), is_value, &text);
}

const struct label_value *label_index_malformed(const struct label_index *x)
{
    return &x->malformed;
}

bool label_index_has_empty_tags(const struct label_index *x)
{
    return atomic_load(&x->has_empty_tags);
}

void label_index_lock(struct label_index *x)
{
    int failure = pthread_mutex_lock(&x->mutex);
    CHECK(failure == 0);
}

void label_index_unlock(struct label_index *x)
{
    int failure = pthread_mutex_unlock(&x->mutex);
    CHECK(failure == 0);
}
