/* SPDX-License-Identifier: Apache-2.0 */
/* Membership changes at the leader: adding, promoting, removing and replacing
 * nodes. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_MANAGE_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_MANAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "node/member/member.h"
#include "raft/configuration.h"

struct manage;

struct member_membership {
    struct manage *change;   /* the membership change in progress; NULL: none */
    uint64_t replacement_id; /* the new node that an operator chose to replace a voter; 0: none */
    /* Nodes that left the committed configuration and are not yet marked as
     * removed in the replicated state. */
    uint64_t removed[LIMIT_NODES_MAX];
    size_t removed_count;
    uint64_t removed_ms; /* when to propose NODE_REMOVED for the nodes in 'removed' again */
};

void member_manage_tick(struct member *m);
/* Call this when the Raft role has changed. */
void member_manage_role(struct member *m);
/* Reports that the replica has refused a step of the membership change. */
void member_manage_failed(struct member *m, const char *reason);
void member_manage_close(struct member *m);
/* Drops a node from the pending removals, once the replicated state marks it as removed. */
void member_forget_removed(struct member *m, uint64_t id);
/* The newest voter, or the newest non-voter, of that name. NULL: none. */
const struct server *member_server_named(const struct member *m, const char *name, bool voter);
void member_join_request(struct member *m, uint64_t peer_id, const char *name,
                         const char *peer_address);
/* Call this after a configuration was applied. It notes the nodes of 'before' that are gone, so
 * that the current or a later leader marks them as removed. */
void member_note_removed(struct member *m, const struct configuration *before);

#endif
