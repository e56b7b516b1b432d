/* SPDX-License-Identifier: Apache-2.0 */
/* An insert-only, open-addressing hash table with one writer and lock-free readers. */
#include "base/index_map.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/pages.h"

enum { CAPACITY_MIN = 16 };

struct slot {
    uint64_t hash;        /* written before the item is published */
    _Atomic(void *) item; /* NULL: free */
};

struct index_table {
    struct index_table *older;
    size_t capacity; /* a power of two; at most 3/4 are in use */
    struct slot slots[];
};

void index_map_deinit(struct index_map *m)
{
    struct index_table *t = atomic_load_explicit(&m->current, memory_order_acquire);
    while (t != NULL) {
        struct index_table *older = t->older;
        mem_free(t);
        t = older;
    }
    atomic_store_explicit(&m->current, NULL, memory_order_release);
    m->count = 0;
    m->size = 0;
}

static void table_put(struct index_table *t, uint64_t hash, void *item)
{
    size_t i = (size_t)hash & (t->capacity - 1);
    while (atomic_load_explicit(&t->slots[i].item, memory_order_relaxed) != NULL) {
        i = (i + 1) & (t->capacity - 1);
    }
    t->slots[i].hash = hash;
    atomic_store_explicit(&t->slots[i].item, item, memory_order_release);
}

/* Rehashes into a larger table and publishes it. Items with equal hashes may change order, which is
 * harmless because keys are unique. */
static struct index_table *grow(struct index_map *m, struct index_table *old, size_t capacity)
{
    size_t size = sizeof *old + capacity * sizeof old->slots[0];
    struct index_table *t = mem_zalloc(size);
    pages_prefer_large(t, size);
    t->older = old;
    t->capacity = capacity;
    for (size_t i = 0; old != NULL && i < old->capacity; i++) {
        void *item = atomic_load_explicit(&old->slots[i].item, memory_order_relaxed);
        if (item != NULL) {
            table_put(t, old->slots[i].hash, item);
        }
    }
    m->size += size;
    atomic_store(&m->current, t);
    if (old != NULL) {
        pages_discard(old->slots, old->capacity * sizeof old->slots[0]);
    }
    return t;
}

void index_map_reserve(struct index_map *m, size_t count)
{
    struct index_table *t = atomic_load_explicit(&m->current, memory_order_relaxed);
    size_t capacity = CAPACITY_MIN;
    while (count > capacity / 4 * 3) {
        capacity *= 2;
    }
    if (t == NULL || capacity > t->capacity) {
        (void)grow(m, t, capacity);
    }
}

void index_map_prefetch(const struct index_map *m, uint64_t hash)
{
    const struct index_table *t = atomic_load_explicit(&m->current, memory_order_acquire);
    if (t != NULL) {
        __builtin_prefetch(&t->slots[hash & (t->capacity - 1)]);
    }
}

void index_map_put(struct index_map *m, uint64_t hash, void *item)
{
    CHECK(item != NULL);
    struct index_table *t = atomic_load_explicit(&m->current, memory_order_relaxed);
    if (t == NULL || m->count + 1 > t->capacity / 4 * 3) {
        t = grow(m, t, t == NULL ? CAPACITY_MIN : t->capacity * 2);
    }
    table_put(t, hash, item);
    m->count++;
}

static void *table_find(struct index_table *t, uint64_t hash,
                        bool (*match)(const void *item, const void *key), const void *key)
{
    for (size_t i = (size_t)hash;; i++) {
        struct slot *slot = &t->slots[i & (t->capacity - 1)];
        void *item = atomic_load_explicit(&slot->item, memory_order_acquire);
        if (item == NULL) {
            return NULL;
        }
        if (slot->hash == hash && match(item, key)) {
            return item;
        }
    }
}

void *index_map_find(const struct index_map *m, uint64_t hash,
                     bool (*match)(const void *item, const void *key), const void *key)
{
    struct index_table *searched = NULL;
    struct index_table *t = atomic_load(&m->current);
    /* Retry after a concurrent resize, because the old table may read as empty. */
    while (t != searched) {
        void *item = table_find(t, hash, match, key);
        if (item != NULL) {
            return item;
        }
        searched = t;
        t = atomic_load(&m->current);
    }
    return NULL;
}
