/* SPDX-License-Identifier: Apache-2.0 */
/* A reader's claim on the files of a kept checkpoint. The node and the reader share it.
 *
 *   WRITING ── the checkpoint is durable ──► READY
 *      └───────────────────────────────────────┴── the node has released it ──► LOST
 *
 * A pinned checkpoint outlasts its age, and is the last to go when space is short. Any thread. */
#ifndef TIDEMARK_TSDB_KEPT_KEPT_PIN_H
#define TIDEMARK_TSDB_KEPT_KEPT_PIN_H

#include <stdatomic.h>

#include "base/mem.h"
#include "io/io.h"

struct cold_store;

enum kept_pin_state { KEPT_PIN_WRITING, KEPT_PIN_READY, KEPT_PIN_LOST };

struct kept_pin {
    atomic_uint references;
    _Atomic enum kept_pin_state state;
    struct kept_pin *next; /* belongs to the node's loop */
    /* What is needed to open the checkpoint. */
    uint64_t index;
    struct io *io;
    struct cold_store *cold; /* may be NULL */
    char dir[IO_PATH_MAX];
};

/* A reader checks this between batches, and stops. Its open files would keep the disk full. */
static inline bool kept_pin_is_lost(const struct kept_pin *p)
{
    return p->state == KEPT_PIN_LOST;
}

/* NULL is fine. */
static inline void kept_pin_unref(struct kept_pin *p)
{
    if (p != NULL && atomic_fetch_sub(&p->references, 1) == 1) {
        mem_free(p);
    }
}

#endif
