/* SPDX-License-Identifier: Apache-2.0 */
/* An arena allocator: many allocations that are freed all at once.
 *
 * Allocations are aligned to 8 bytes, are not zeroed, and never move. One thread allocates.
 * Other threads may read what it has published until the arena is freed. */
#ifndef TIDEMARK_TSDB_CORE_ARENA_H
#define TIDEMARK_TSDB_CORE_ARENA_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/mem.h"

struct arena_block;

struct arena {
    struct arena_block *blocks; /* newest first; allocations come from the first block */
    size_t block_size;          /* size of the next block; doubles up to ARENA_BLOCK_SIZE_MAX */
    size_t size;                /* total bytes of all blocks */
};

enum { ARENA_BLOCK_SIZE_MIN = 4 * 1024, ARENA_BLOCK_SIZE_MAX = MEM_LARGE_SIZE };

void arena_deinit(struct arena *a); /* a zeroed struct is a valid empty arena */
/* Frees all allocations, but keeps the newest block for reuse. */
void arena_reset(struct arena *a);
void *arena_take(struct arena *a, size_t size);
void *arena_array(struct arena *a, size_t count, size_t item_size); /* zero-filled */
struct bytes arena_copy(struct arena *a, struct bytes b);

#endif
