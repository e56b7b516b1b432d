/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/tag_index.h"

#include "tsdb/catalog/series.h"

void tag_index_deinit(struct tag_index *x)
{
    index_map_deinit(&x->values);
    arena_deinit(&x->arena);
}

static uint64_t hash_of(uint32_t tag, struct bytes value)
{
    return hash64(value) + tag * UINT64_C(0x9e3779b97f4a7c15);
}

struct wanted {
    uint32_t tag;
    struct bytes value;
};

static bool is_wanted(const void *item, const void *key)
{
    const struct tag_value *v = item;
    const struct wanted *w = key;
    return v->tag == w->tag && bytes_equal(v->value, w->value);
}

static void add_value(struct tag_index *x, uint32_t tag, struct bytes value, const struct series *s)
{
    struct tag_value *v = arena_take(&x->arena, sizeof *v);
    value = x->copies ? arena_copy(&x->arena, value) : value;
    *v = (struct tag_value){.tag = tag, .value = value, .first.series = s};
    v->last = &v->first;
    atomic_init(&v->first.next, NULL);
    atomic_init(&v->count, 1);
    index_map_put(&x->values, hash_of(tag, value), v);
}

static void add_series(struct tag_index *x, struct tag_value *v, const struct series *s)
{
    struct tagged_series *next = arena_take(&x->arena, sizeof *next);
    next->series = s;
    atomic_init(&next->next, NULL);
    atomic_store_explicit(&v->last->next, next, memory_order_release);
    atomic_fetch_add_explicit(&v->count, 1, memory_order_relaxed);
    v->last = next;
}

void tag_index_add(struct tag_index *x, const struct series *s, struct bytes tags,
                   struct bytes known)
{
    struct cursor in = cursor_of(tags);
    uint32_t tag = 0;
    struct bytes value;
    struct bytes before;
    while (tags_next(&in, &tag, &value)) {
        if (tags_find(known, tag, &before) && bytes_equal(before, value)) {
            continue;
        }
        struct tag_value *v = tag_index_find(x, tag, value);
        if (v == NULL) {
            add_value(x, tag, value, s);
        } else {
            add_series(x, v, s);
        }
    }
}

struct tag_value *tag_index_find(const struct tag_index *x, uint32_t tag, struct bytes value)
{
    struct wanted w = {tag, value};
    return index_map_find(&x->values, hash_of(tag, value), is_wanted, &w);
}
