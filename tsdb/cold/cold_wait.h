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
    /* A read that needs the store fails at once with ERR_UNAVAILABLE. The host sets this on every
     * lane that writes, checkpoints or recent scans depend on. */
    bool is_forbidden;
    /* Is asked about every 10 ms of waiting. True ends the read with ERR_CANCELLED. May be NULL. */
    bool (*is_cancelled)(void *context);
    void *context;
};

/* Returns what was set before, which the caller sets again afterwards. */
struct cold_wait cold_wait_set(struct cold_wait wait);
struct cold_wait cold_wait_get(void);
bool cold_wait_is_forbidden(void);
bool cold_wait_is_cancelled(void);

/* How often this thread's reads have failed with a damaged object. By it, a caller tells such an
 * ERR_CORRUPT from that of a local part. */
uint64_t cold_wait_damage_count(void);
void cold_wait_count_damage(void);

#endif
