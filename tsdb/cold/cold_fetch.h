/* SPDX-License-Identifier: Apache-2.0 */
/* Reads ranges of single objects through a cold store (cold_store.h), for cold_file.h.
 *
 * A request fetches up to 32 whole pieces. Readers of the same piece share one request. Requests
 * that a reader waits for go before those that were only prefetched. Pieces that the disk cache
 * cannot store stay in memory, up to 256 of them.
 *
 * When requests are open and the store has answered none for 10 seconds, reads that need it fail
 * after a moment, until it answers again. Errors are those of cold_objects.h. Any thread. */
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
/* Like cold_fetch_read(), but bypasses the cache and shares no request. It reads until two
 * consecutive responses agree, so wrong bytes come from the object and not from the network. After
 * ERR_CORRUPT, call cold_fetch_judge(), which explains and reports the corruption. */
MUST_CHECK enum err_code cold_fetch_read_origin(struct cold_store *s, const struct cold_range *r,
                                                void *dst, struct err *e);
/* Returns whether the range can be read without waiting for the object store. */
bool cold_fetch_has(struct cold_store *s, const struct cold_range *r);
/* Prefetches the missing pieces, as far as the queue has capacity. Without fetch threads it
 * blocks. */
void cold_fetch_plan(struct cold_store *s, const struct cold_range *r);
void cold_fetch_forget(struct cold_store *s, const struct cold_range *r);

/* Distinguishes corruption from an outage, like cold_objects_judge(). Corruption is recorded for
 * cold_store_take_damaged(). */
MUST_CHECK enum err_code cold_fetch_judge(struct cold_store *s, const struct cold_key *key,
                                          struct err *e);

size_t cold_fetch_piece_size(const struct cold_store *s);
/* How many bytes the cache and the memory can hold at present. */
uint64_t cold_fetch_capacity(struct cold_store *s);

#endif
