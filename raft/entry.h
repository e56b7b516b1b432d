/* SPDX-License-Identifier: Apache-2.0 */
/* A Raft log entry in memory. It is reference-counted, so the cache and the threads that write
 * and apply the log can share it. The count is atomic. All other fields are immutable once the
 * entry is shared. */
#ifndef TIDEMARK_RAFT_ENTRY_H
#define TIDEMARK_RAFT_ENTRY_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/bytes.h"

enum entry_type {
    ENTRY_COMMAND = 1, /* proto/command.h */
    ENTRY_BARRIER = 2, /* empty: first entry of a leader's term */
    ENTRY_CHANGE = 3,  /* an encoded configuration */
};

struct entry {
    atomic_uint references;
    enum entry_type type;
    uint64_t index;
    uint64_t term;
    uint64_t vgroups; /* bit mask of the VGroups that the entry writes to; 0 if none or unknown */
    uint32_t size;
    uint8_t payload[];
};

/* Creates an entry with a copy of 'payload' and one reference, which the caller owns. If
 * payload.data is NULL, the caller fills the payload before sharing the entry. 'vgroups' may
 * also be set until then. */
struct entry *entry_new(enum entry_type type, uint64_t index, uint64_t term, struct bytes payload);
struct entry *entry_ref(struct entry *e);
void entry_unref(struct entry *e); /* NULL is fine */
struct bytes entry_payload(const struct entry *e);

#endif
