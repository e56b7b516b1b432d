/* SPDX-License-Identifier: Apache-2.0 */
/* Reads ranges of single objects through a cold store (cold_store.h), for cold_file.h.
 *
 * A request fetches up to 32 whole pieces. Readers of the same piece share one request. Requests
 * that a reader waits for go before those that were only planned. Pieces that the disk does not take
 * stay in memory, up to 256 of them.
 *
 * When requests are open and the store has answered none for 10 seconds, reads that need it fail after
 * a moment, until it answers again. Errors are those of cold_objects.h. Any thread. */
#ifndef TIDEMARK_TSDB_COLD_COLD_FETCH_H
#define TIDEMARK_TSDB_COLD_COLD_FETCH_H

#include "tsdb/cold/cold_store.h"

enum { COLD_REQUEST_PIECES_MAX = 32 };

/* Bytes of one object. */
struct cold_range {
    struct cold_key key;
    uint64_t object;
    size_t object_size;
    size_t offset;
    size_t size; /* at least 1 */
};

MUST_CHECK enum err_code cold_fetch_read(struct cold_store *s, const struct cold_range *r,
                                         void *dst, struct err *e);
/* The same with requests of its own, whose results are not cached. It reads until two answers in a
 * row agree, so wrong bytes are the object's and not the network's. After ERR_CORRUPT, the caller
 * calls cold_fetch_judge(), which explains and reports the damage. */
MUST_CHECK enum err_code cold_fetch_read_origin(struct cold_store *s, const struct cold_range *r,
                                                void *dst, struct err *e);
/* Whether a read would not wait for the store. */
bool cold_fetch_has(struct cold_store *s, const struct cold_range *r);
/* Requests the missing pieces, as far as the queue has room. Without fetch threads it waits. */
void cold_fetch_plan(struct cold_store *s, const struct cold_range *r);
void cold_fetch_forget(struct cold_store *s, const struct cold_range *r);

/* As cold_objects_judge(). Damage is kept for cold_store_take_damaged(). */
MUST_CHECK enum err_code cold_fetch_judge(struct cold_store *s, const struct cold_key *key,
                                          struct err *e);

size_t cold_fetch_piece_size(const struct cold_store *s);
/* How many bytes the cache and the memory can hold at present. */
uint64_t cold_fetch_capacity(struct cold_store *s);

#endif
