/* SPDX-License-Identifier: Apache-2.0 */
/* An append-only array whose items never move, because it grows by adding pages of doubling
 * size. */
#include "tsdb/core/stable_array.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/pages.h"

void stable_array_deinit(struct stable_array *a)
{
    for (size_t i = 0; i < STABLE_ARRAY_PAGES; i++) {
        mem_free(a->pages[i]);
    }
    *a = (struct stable_array){0};
}

void *stable_array_append(struct stable_array *a, size_t item_size)
{
    uint64_t shifted = (uint64_t)a->count + (1U << STABLE_ARRAY_FIRST_BITS);
    if ((shifted & (shifted - 1)) == 0) {
        size_t page = (size_t)__builtin_ctzll(shifted) - STABLE_ARRAY_FIRST_BITS;
        CHECK(page < STABLE_ARRAY_PAGES);
        a->pages[page] = mem_alloc((size_t)shifted * item_size);
        pages_prefer_large(a->pages[page], (size_t)shifted * item_size);
    }
    return stable_array_at(a, a->count++, item_size);
}
