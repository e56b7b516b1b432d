/* SPDX-License-Identifier: Apache-2.0 */
/* Caches pieces of object store objects in one local file, which is an array of slots of the piece
 * size.
 *
 * The index of the slots exists only in memory, so the cache starts empty and nothing is synced. It
 * has no checksums: the reader verifies the bytes, and forgets a bad piece. A failure of the disk
 * is a miss. A clock hand evicts pieces that were not read since its last round.
 *
 * Any thread. Reads wait for no write. */
#ifndef TIDEMARK_TSDB_COLD_COLD_CACHE_H
#define TIDEMARK_TSDB_COLD_COLD_CACHE_H

#include "tsdb/cold/cold_layout.h"

#define COLD_CACHE_NAME "object-cache"

struct cold_piece {
    struct cold_key key;
    uint64_t object;
    size_t number; /* position of the piece within the object */
};

struct cold_cache_options {
    struct io *io;
    const char *dir; /* copied; NULL: nothing is stored */
    uint64_t size_max;
    uint64_t free_size; /* bytes of disk space that the cache must leave free */
    size_t piece_size;
};

struct cold_cache;

/* Removes the file of an earlier cache. The caller owns the result. */
struct cold_cache *cold_cache_open(const struct cold_cache_options *options);
void cold_cache_close(struct cold_cache *c); /* removes the file */

/* Caches a piece. Returns false if it could not be stored. */
bool cold_cache_put(struct cold_cache *c, const struct cold_piece *p, struct bytes content);
bool cold_cache_has(struct cold_cache *c, const struct cold_piece *p);
/* Reads a range of a cached piece. Returns false on a miss, and 'dst' is then undefined. */
bool cold_cache_read(struct cold_cache *c, const struct cold_piece *p, size_t offset, void *dst,
                     size_t size);
void cold_cache_forget(struct cold_cache *c, const struct cold_piece *p);
/* Forgets all pieces, and empties the file. */
MUST_CHECK enum err_code cold_cache_clear(struct cold_cache *c, struct err *e);

/* Changes the option 'free_size', and shrinks the cache until the disk has that much free space. */
void cold_cache_yield(struct cold_cache *c, uint64_t free_size);
uint64_t cold_cache_size(struct cold_cache *c); /* total bytes of the allocated slots */
/* Returns the cache's size limit, or its current size while a lack of disk space prevents
 * growth. */
uint64_t cold_cache_capacity(struct cold_cache *c);

#endif
