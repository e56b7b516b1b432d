/* SPDX-License-Identifier: Apache-2.0 */
/* Lets one process at a time change a place in a store, without conditional requests.
 *
 *   PLACE/locks/MACHINE-PID-RANDOM    an empty object
 *
 * A process writes its lock, lists, and yields to any other lock. So two that start together may
 * both yield. It removes a lock whose process on the same machine has ended, or that was not renewed
 * for five minutes by the store's clock. The holder of a removed lock fails at its next renewal. */
#ifndef TIDEMARK_BUCKET_BUCKET_LOCK_H
#define TIDEMARK_BUCKET_BUCKET_LOCK_H

#include "io/object_store.h"

enum { BUCKET_LOCK_EXPIRY_S = 300 };

/* A zeroed struct is a lock that is not held. */
struct bucket_lock {
    struct object_store *store; /* borrowed; NULL: the lock is not held */
    char url[IO_PATH_MAX];
    uint64_t renewed_us;
};

/* Acquires the lock on a prefix. Returns ERR_STATE if another process holds it. */
MUST_CHECK enum err_code bucket_lock_take(struct bucket_lock *l, struct object_store *s,
                                          const char *place, struct err *e);
/* Renews the lock, at most twice a minute. Call it before each change. Returns ERR_STATE if the
 * lock was lost. */
MUST_CHECK enum err_code bucket_lock_keep(struct bucket_lock *l, struct err *e);
void bucket_lock_release(struct bucket_lock *l); /* also safe if the lock is not held */

#endif
