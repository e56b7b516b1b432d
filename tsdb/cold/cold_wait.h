/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the calling thread may wait for the object store, and until when.
 *
 * Reads of rows pass through many layers that know nothing of the store, so this is a property of
 * the thread. A thread that has set nothing waits until the request ends. */
#ifndef TIDEMARK_TSDB_COLD_COLD_WAIT_H
#define TIDEMARK_TSDB_COLD_COLD_WAIT_H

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

#endif
