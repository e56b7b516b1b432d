/* SPDX-License-Identifier: Apache-2.0 */
/* An array that only grows and whose items never move. Its pages have 16, 32, 64 ... items.
 *
 * One thread appends. Another thread may read an item once it has learned of it through a store
 * with release order. A zeroed struct is empty and ready. */
#ifndef TIDEMARK_TSDB_CORE_STABLE_ARRAY_H
#define TIDEMARK_TSDB_CORE_STABLE_ARRAY_H

#include <stddef.h>
#include <stdint.h>

enum { STABLE_ARRAY_FIRST_BITS = 4, STABLE_ARRAY_PAGES = 28 };

struct stable_array {
    void *pages[STABLE_ARRAY_PAGES];
    size_t count; /* only the appending thread may read it */
};

void stable_array_deinit(struct stable_array *a);
/* Appends an uninitialized item and returns it. All calls for one array must pass the same item
 * size. */
void *stable_array_append(struct stable_array *a, size_t item_size);

static inline void *stable_array_at(const struct stable_array *a, size_t i, size_t item_size)
{
    uint64_t shifted = (uint64_t)i + (1U << STABLE_ARRAY_FIRST_BITS);
    unsigned bit = 63U - (unsigned)__builtin_clzll(shifted);
    char *page = a->pages[bit - STABLE_ARRAY_FIRST_BITS];
    return page + (size_t)(shifted ^ UINT64_C(1) << bit) * item_size;
}

#endif
