/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the calling thread may wait for the object store, and which corruption its reads have met.
 *
 * Reads of rows pass through many layers that know nothing of the store, so this is a property of
 * the thread. A thread that has set nothing waits until the request ends. */
#ifndef TIDEMARK_TSDB_COLD_COLD_WAIT_H
#define TIDEMARK_TSDB_COLD_COLD_WAIT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct cold_wait {
    /* A read that needs the store fails at once with ERR_UNAVAILABLE. The node sets this on every
     * lane that writes, checkpoints or recent scans depend on. */
    bool is_forbidden;
    /* Polled about every 10 ms while a read waits. Returning true ends the read with ERR_CANCELLED.
     * May be NULL. */
    bool (*is_cancelled)(void *context);
    void *context;
};

/* Sets the calling thread's wait policy. Returns the previous policy, which the caller restores
 * afterwards. */
struct cold_wait cold_wait_set(struct cold_wait wait);
struct cold_wait cold_wait_get(void);
bool cold_wait_is_forbidden(void);
bool cold_wait_is_cancelled(void);

/* Returns how many of this thread's reads have failed on a corrupt object. Callers use it to
 * distinguish that ERR_CORRUPT from corruption of a local part. */
uint64_t cold_wait_damage_count(void);
void cold_wait_count_damage(void);

/* The same distinction for a reader whose errors pass through other threads and layers. All threads
 * that work for the reader share one watch. */
struct damage_watch {
    atomic_bool is_met; /* a read has met a corrupt local part */
    atomic_bool is_suspended;
    const atomic_bool *has_replicas; /* other nodes can repair such a part */
    atomic_bool *wants_repair;       /* asks the node to do that */
};

/* Sets the calling thread's watch, which may be NULL, and returns the previous one. */
struct damage_watch *damage_watch_set(struct damage_watch *watch);
struct damage_watch *damage_watch_get(void);
void damage_watch_note(void);
/* For a reader of files that no node repairs, such as a backup. It lasts until the next clear. */
void damage_watch_suspend(void);
void damage_watch_clear(void);
/* Call it after ERR_CORRUPT or ERR_IO. If a local part has caused that and can be repaired, asks for
 * the repair and returns true. */
bool damage_watch_asks_for_repair(void);

#define DAMAGE_RETRY_ADVICE                                                                        \
    "a corrupt part is being repaired from a replica; use another node or retry"

#endif
