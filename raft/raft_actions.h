/* SPDX-License-Identifier: Apache-2.0 */
/* Building the list of actions that replica.h hands out. */
#ifndef TIDEMARK_RAFT_RAFT_ACTIONS_H
#define TIDEMARK_RAFT_RAFT_ACTIONS_H

#include "raft/replica.h"

/* Appends a zeroed action. The pointer is valid until the next append. */
struct action *raft_actions_put(struct actions *a, enum action_type type);
/* Attaches entries to the action, with new references. Sets a->count, a->index from the first
 * entry, and a->term from the last. */
void raft_actions_entries(struct action *a, struct entry *const *entries, size_t count);
void raft_actions_configuration(struct action *a, const struct configuration *c);

#endif
