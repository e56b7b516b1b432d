/* SPDX-License-Identifier: Apache-2.0 */
/* The word that stands for a string in decoded rows (rows.h): its offset in the heap and its size.
 * Several rows may have the same handle. */
#ifndef TIDEMARK_TSDB_CODEC_STRING_HANDLE_H
#define TIDEMARK_TSDB_CODEC_STRING_HANDLE_H

#include "base/bytes.h"
#include "base/check.h"
#include "base/limits.h"

enum { STRING_HANDLE_SIZE_BITS = 20 };

_Static_assert(LIMIT_STRING_SIZE_MAX < 1 << STRING_HANDLE_SIZE_BITS, "a size fits in its bits");

static inline uint64_t string_handle_of(size_t offset, size_t size)
{
    return (uint64_t)offset << STRING_HANDLE_SIZE_BITS | size;
}

static inline size_t string_handle_size(uint64_t handle)
{
    return (size_t)(handle & ((1U << STRING_HANDLE_SIZE_BITS) - 1));
}

/* Returns the string of a handle. Its data pointer is never NULL. */
static inline struct bytes string_handle_text(struct bytes heap, uint64_t handle)
{
    size_t offset = (size_t)(handle >> STRING_HANDLE_SIZE_BITS);
    size_t size = string_handle_size(handle);
    CHECK(offset + size <= heap.size);
    return (struct bytes){size == 0 ? (const uint8_t *)"" : heap.data + offset, size};
}

/* Hashes a handle to 0..255, for small caches keyed by handle. */
static inline size_t string_handle_slot(uint64_t handle)
{
    return (size_t)(handle * UINT64_C(0x9e3779b97f4a7c15) >> 56);
}

#endif
