/* SPDX-License-Identifier: Apache-2.0 */
/* An append-only array with an open-addressing hash index on item ids. A slot holds some bits of an
 * id's hash, and below them the item's position plus one. A free slot is 0. */
#include "tsdb/core/id_array.h"

#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/pages.h"

enum { BITS_MIN = 4, HASH_BITS = 32, NEIGHBOURS = 32 };

struct id_slots {
    struct id_slots *older; /* the table before the last resize, which readers may still use */
    unsigned bits;
    uint32_t mask; /* the number of slots minus one */
    _Atomic uint32_t items[];
};

void id_array_deinit(struct id_array *a)
{
    struct id_slots *s = atomic_load_explicit(&a->slots, memory_order_relaxed);
    while (s != NULL) {
        struct id_slots *older = s->older;
        mem_free(s);
        s = older;
    }
    stable_array_deinit(&a->items);
    *a = (struct id_array){.item_size = a->item_size};
}

/* The golden ratio spreads consecutive ids evenly. */
static uint32_t hash_id(uint64_t id)
{
    return (uint32_t)(id * UINT64_C(0x9e3779b97f4a7c15) >> HASH_BITS);
}

/* Maps consecutive ids to adjacent slots. Ids usually arrive in order, so their slots share cache
 * lines. */
static uint32_t first_slot(const struct id_slots *s, uint64_t id)
{
    uint32_t start = hash_id(id / NEIGHBOURS) >> (HASH_BITS - s->bits);
    return (start + (uint32_t)(id % NEIGHBOURS)) & s->mask;
}

static uint64_t id_of(const void *item)
{
    return *(const uint64_t *)item;
}

static void put_slot(struct id_slots *s, uint64_t id, size_t position)
{
    uint32_t hash = hash_id(id);
    uint32_t i = first_slot(s, id);
    while (atomic_load_explicit(&s->items[i], memory_order_relaxed) != 0) {
        i = (i + 1) & s->mask;
    }
    atomic_store_explicit(&s->items[i], hash << s->bits | (uint32_t)(position + 1),
                          memory_order_release);
}

static size_t count_max(unsigned bits)
{
    return ((size_t)1 << bits) / 4 * 3;
}

static struct id_slots *slots_for(struct id_array *a, size_t count)
{
    struct id_slots *old = atomic_load_explicit(&a->slots, memory_order_relaxed);
    if (old != NULL && count <= count_max(old->bits)) {
        return old;
    }
    CHECK(count <= count_max(HASH_BITS - 1));
    unsigned bits = BITS_MIN;
    while (count > count_max(bits)) {
        bits++;
    }
    size_t size = sizeof *old + (sizeof old->items[0] << bits);
    struct id_slots *s = mem_zalloc(size);
    pages_prefer_large(s, size);
    s->older = old;
    s->bits = bits;
    s->mask = (UINT32_C(1) << bits) - 1;
    for (size_t i = 0; i < a->items.count; i++) {
        put_slot(s, id_of(id_array_at(a, i)), i);
    }
    a->size += size;
    atomic_store_explicit(&a->slots, s, memory_order_release);
    return s;
}

void id_array_reserve(struct id_array *a, size_t count)
{
    (void)slots_for(a, count);
}

void *id_array_add(struct id_array *a, const void *item)
{
    VERIFY(id_array_find(a, id_of(item)) == NULL);
    size_t position = a->items.count;
    struct id_slots *s = slots_for(a, position + 1);
    void *copy = memcpy(stable_array_append(&a->items, a->item_size), item, a->item_size);
    put_slot(s, id_of(item), position);
    a->size += a->item_size;
    return copy;
}

void id_array_prefetch(const struct id_array *a, uint64_t id)
{
    const struct id_slots *s = atomic_load_explicit(&a->slots, memory_order_acquire);
    if (s != NULL) {
        __builtin_prefetch(&s->items[first_slot(s, id)]);
    }
}

void *id_array_find(const struct id_array *a, uint64_t id)
{
    const struct id_slots *s = atomic_load_explicit(&a->slots, memory_order_acquire);
    if (s == NULL) {
        return NULL;
    }
    uint32_t hash = hash_id(id);
    for (uint32_t i = first_slot(s, id);; i = (i + 1) & s->mask) {
        uint32_t slot = atomic_load_explicit(&s->items[i], memory_order_acquire);
        if (slot == 0) {
            return NULL;
        }
        if ((slot & ~s->mask) == hash << s->bits) {
            void *item = id_array_at(a, (slot & s->mask) - 1);
            if (id_of(item) == id) {
                return item;
            }
        }
    }
}
