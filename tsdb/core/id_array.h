/* SPDX-License-Identifier: Apache-2.0 */
/* An array that only grows, and whose items are also found by the uint64_t id that they begin with.
 * One thread adds items, and any thread may look them up without a lock. Items never move.
 *
 * A slot of its hash table holds a position, so it has a quarter of the size of a slot in
 * index_map.h. A zeroed struct with 'item_size' set is empty and ready. */
#ifndef TIDEMARK_TSDB_CORE_ID_ARRAY_H
#define TIDEMARK_TSDB_CORE_ID_ARRAY_H

#include <stdatomic.h>

#include "tsdb/core/stable_array.h"

struct id_array {
    size_t item_size;
    size_t size; /* bytes of the items and the hash tables */
    _Atomic(struct id_slots *) slots;
    struct stable_array items;
};

void id_array_deinit(struct id_array *a);
/* Sizes the hash table for a total of 'count' items. Only for the thread that adds items. */
void id_array_reserve(struct id_array *a, size_t count);
/* Appends a copy of the item and returns the copy, which readers see immediately. The id must be
 * new. Only one thread may add items. */
void *id_array_add(struct id_array *a, const void *item);
/* Prefetches the memory that a lookup or addition of 'id' reads first. */
void id_array_prefetch(const struct id_array *a, uint64_t id);
/* NULL: no item has that id. */
void *id_array_find(const struct id_array *a, uint64_t id);

/* Returns the item at 'position' in insertion order. 'position' must be below items.count. */
static inline void *id_array_at(const struct id_array *a, size_t position)
{
    return stable_array_at(&a->items, position, a->item_size);
}

#endif
