/* SPDX-License-Identifier: Apache-2.0 */
/* Converts our entries and configurations to libraft's objects.
 *
 * libraft 0.22.1 frees the 'batch' block of received entries or returns it, but never reads it.
 * The batch is therefore a one-byte token, and payloads stay in our reference-counted entries
 * without being copied.
 *
 * libraft reads only the payloads of configuration entries, which are converted to its encoding.
 * Each server's address is replaced by its id in hex. libraft does not need real addresses, and
 * would refuse the old and the new id of a replaced node at the same address. */
#ifndef TIDEMARK_RAFT_RAFT_CORE_H
#define TIDEMARK_RAFT_RAFT_CORE_H

#include <raft.h>

#include "raft/configuration.h"
#include "raft/entry.h"

enum { RAFT_CORE_ADDRESS_SIZE = 17 };

void raft_core_address(uint64_t id, char out[RAFT_CORE_ADDRESS_SIZE]);

/* Allocates *out with raft_malloc(). Free it with raft_configuration_close(), or pass it to
 * libraft. */
void raft_core_configuration(const struct configuration *c, struct raft_configuration *out);
/* Whether libraft's configuration has the same servers, in the same order and roles. */
bool raft_core_matches(const struct raft_configuration *r, const struct configuration *c);

struct raft_core_entries {
    struct raft_entry *items; /* allocated with raft_malloc() */
    size_t count;
    void *token; /* the 'batch' of every item; NULL once libraft has freed it */
};

/* Borrows the entries while 'out' lives. */
void raft_core_entries_init(struct raft_core_entries *out, struct entry *const *entries,
                            size_t count);
/* Appends an item that has only a term, as needed for starting libraft. */
void raft_core_entries_put_term(struct raft_core_entries *out, uint64_t term);
void raft_core_entries_put_change(struct raft_core_entries *out, uint64_t term,
                                  const struct configuration *c);
void raft_core_entries_reserve(struct raft_core_entries *out, size_t capacity);
void raft_core_entries_deinit(struct raft_core_entries *c);

#endif
