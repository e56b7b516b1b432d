/* SPDX-License-Identifier: Apache-2.0 */
/* The node's cold store (tsdb/cold/cold_store.h) with its fetch threads. Loop thread. */
#ifndef TIDEMARK_NODE_HOST_HOST_COLD_H
#define TIDEMARK_NODE_HOST_HOST_COLD_H

#include "node/config/config.h"
#include "node/member/lane.h"
#include "tsdb/cold/cold_store.h"

struct host_cold;

/* Returns NULL without --object-store. The other functions accept NULL. Borrows the arguments. */
struct host_cold *host_cold_open(const struct config *config, struct io *io,
                                 const struct object_stores *stores);
/* No job may be in flight, and no cold part may be read any more. */
void host_cold_close(struct host_cold *c);
struct cold_store *host_cold_store(const struct host_cold *c);

/* About once a second, returns a job to submit that shrinks the cache if the disk gets near to
 * 'reserve_size' free bytes. Otherwise NULL. */
struct job *host_cold_tick(struct host_cold *c, uint64_t now_ms, uint64_t reserve_size);
/* Aborts all reads that are waiting for the object store. */
void host_cold_stop(struct host_cold *c);

#endif
