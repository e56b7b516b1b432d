/* SPDX-License-Identifier: Apache-2.0 */
/* The locks that the sessions of one node hold, so that the node can claim them from a new leader.
 * A zeroed set is empty and ready for use. Not thread-safe. */
#ifndef TIDEMARK_LOCKS_LOCK_CLAIMS_H
#define TIDEMARK_LOCKS_LOCK_CLAIMS_H

#include <sys/queue.h>

#include "locks/lock.h"
#include "locks/lock_map.h"

struct lock_claims {
    struct lock_map by_key;
    LIST_HEAD(, lock_claim) all;
};

void lock_claims_deinit(struct lock_claims *c); /* the set can then be reused */
/* Adding a lock twice, or removing one that is not there, has no effect. */
void lock_claims_add(struct lock_claims *c, uint32_t session, struct lock lock);
void lock_claims_remove(struct lock_claims *c, uint32_t session, struct lock lock);
/* Appends CLAIM records (lock_wire.h) for all locks. */
void lock_claims_put(const struct lock_claims *c, struct buf *out);

#endif
