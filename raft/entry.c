/* SPDX-License-Identifier: Apache-2.0 */
/* Allocation and atomic reference counting of log entries. */
#include "raft/entry.h"

#include <limits.h>
#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"

struct entry *entry_new(enum entry_type type, uint64_t index, uint64_t term, struct bytes payload)
{
    CHECK(payload.size <= LIMIT_ENTRY_SIZE_MAX);
    CHECK(type == ENTRY_COMMAND || type == ENTRY_BARRIER || type == ENTRY_CHANGE);
    struct entry *e = mem_alloc(sizeof *e + payload.size);
    atomic_init(&e->references, 1);
    e->type = type;
    e->index = index;
    e->term = term;
    e->vgroups = 0;
    e->size = (uint32_t)payload.size;
    if (payload.data != NULL && payload.size > 0) {
        memcpy(e->payload, payload.data, payload.size);
    }
    return e;
}

struct entry *entry_ref(struct entry *e)
{
    CHECK(e != NULL);
    /* Relaxed ordering suffices, because the caller already holds a reference. */
    unsigned before = atomic_fetch_add_explicit(&e->references, 1, memory_order_relaxed);
    CHECK(before > 0);
    return e;
}

void entry_unref(struct entry *e)
{
    if (e == NULL) {
        return;
    }
    /* Acquire-release ordering makes all accesses of other threads happen before the free. */
    unsigned before = atomic_fetch_sub_explicit(&e->references, 1, memory_order_acq_rel);
    CHECK(before > 0);
    CHECK(before < UINT_MAX / 2); /* detects the release of a freed entry */
    if (before == 1) {
        mem_free(e);
    }
}

struct bytes entry_payload(const struct entry *e)
{
    CHECK(e != NULL);
    CHECK(e->size <= LIMIT_ENTRY_SIZE_MAX);
    return bytes_of(e->payload, e->size);
}
