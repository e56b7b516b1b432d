/* SPDX-License-Identifier: Apache-2.0 */
/* An array that only grows, and whose items are also found by the uint64_t id that they begin with.
 * One thread adds items, and any thread may look them up without a lock. Items never move.
 *
 * A slot of its hash table holds a position, so it has a quarter of the size of one in index_map.h.
 * An array of zeros with 'item_size' set is empty and ready. */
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
/* Owner only. Makes the hash table large enough for 'count' items in all. */
void id_array_reserve(struct id_array *a, size_t count);
/* Owner only. Returns a copy of the item, which readers see at once. Its id must be new. */
void *id_array_add(struct id_array *a, const void *item);
/* Starts to load the memory that a lookup or addition will read first. */
void id_array_prefetch(const struct id_array *a, uint64_t id);
/* NULL: no item has that id. */
void *id_array_find(const struct id_array *a, uint64_t id);

/* In the order of addition, below items.count. */
static inline void *id_array_at(const struct id_array *a, size_t position)
{
    return stable_array_at(&a->items, position, a->item_size);
}

#endif
