/* SPDX-License-Identifier: Apache-2.0 */
/* Binary search in an array of structs that is sorted by a uint64_t field, and comparators for
 * qsort() and bsearch(). */
#ifndef TIDEMARK_BASE_SORTED_H
#define TIDEMARK_BASE_SORTED_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/bytes.h"

static inline int sorted_compare_bytes(const void *a, const void *b)
{
    return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

static inline int sorted_compare_u32(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a;
    uint32_t y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static inline int sorted_compare_u64(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

struct sorted_by {
    size_t item_size;
    size_t key_offset;
};

/* Describes the sort key. Does not compile unless the field is a uint64_t. */
#define SORTED_BY(type, field)                                                                     \
    ((struct sorted_by){sizeof(type),                                                              \
                        _Generic(((type *)0)->field, uint64_t: offsetof(type, field))})

/* The position of the first item whose key is at least 'key', or 'count'. */
static inline size_t sorted_place(const void *items, size_t count, struct sorted_by by,
                                  uint64_t key)
{
    size_t low = 0;
    while (low < count) {
        size_t middle = low + ((count - low) / 2);
        uint64_t found = 0;
        memcpy(&found, (const char *)items + (middle * by.item_size) + by.key_offset, sizeof found);
        low = found < key ? middle + 1 : low;
        count = found < key ? count : middle;
    }
    return low;
}

#endif
