/* SPDX-License-Identifier: Apache-2.0 */
/* A binary min-heap of deadlines. Each item stores its position, so that it can be removed or
 * rescheduled. The heap borrows its items. */
#ifndef TIDEMARK_RPC_DUE_HEAP_H
#define TIDEMARK_RPC_DUE_HEAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Embedded in an object that has a deadline. A zeroed item is not in a heap. */
struct due_item {
    void *owner; /* the containing object; the heap does not use it */
    uint64_t due_ms;
    size_t place; /* index in the heap + 1; 0: not in the heap */
};

/* A zeroed struct is an empty heap. */
struct due_heap {
    struct due_item **items;
    size_t count;
    size_t capacity;
};

void due_heap_deinit(struct due_heap *h); /* does not free the items */
/* Inserts the item, or changes its deadline if it is already in the heap. */
void due_heap_set(struct due_heap *h, struct due_item *item, uint64_t due_ms);
/* Removes the item. Does nothing if it is not in the heap. */
void due_heap_remove(struct due_heap *h, struct due_item *item);
/* Returns the item with the earliest deadline, or NULL. */
struct due_item *due_heap_first(const struct due_heap *h);

#endif
