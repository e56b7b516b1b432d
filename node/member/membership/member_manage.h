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
    struct manage *change;   /* in progress; NULL: none */
    uint64_t replacement_id; /* the new node that an operator chose to replace a voter; 0: none */
    /* Nodes that left the committed configuration and are not yet marked as
     * removed in the replicated state. */
    uint64_t removed[LIMIT_NODES_MAX];
    size_t removed_count;
    uint64_t removed_ms; /* when to propose their removal again */
};

void member_manage_tick(struct member *m);
/* The Raft role changed. */
void member_manage_role(struct member *m);
/* The replica refused a step. */
void member_manage_failed(struct member *m, const char *reason);
void member_manage_close(struct member *m);
/* The replicated state now marks this node as removed. */
void member_forget_removed(struct member *m, uint64_t id);
/* The newest voter, or the newest non-voter, of that name. NULL: none. */
const struct server *member_server_named(const struct member *m, const char *name, bool voter);
void member_join_request(struct member *m, uint64_t peer_id, const char *name,
                         const char *peer_address);
/* A configuration was applied. Notes the nodes of 'before' that it lacks, so
 * that whoever leads marks them as removed. */
void member_note_removed(struct member *m, const struct configuration *before);

#endif
