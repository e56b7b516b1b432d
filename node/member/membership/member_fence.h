/* SPDX-License-Identifier: Apache-2.0 */
/* A node whose cluster a recovery has replaced (rule S10). It never starts Raft, and as a standalone
 * node never becomes ready, so nothing is proposed and no background work runs. It applies its whole
 * log and one more checkpoint, and then serves stale reads and backups.
 *
 *   open ─┬─► NONE
 *         └─► LOADING ─┬─► APPLYING (and serving, once index_last is applied)
 *                      └─► DAMAGED */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_FENCE_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_FENCE_H

#include "node/member/member.h"
#include "raft/entry.h"

struct member_fence {
    enum { FENCE_NONE, FENCE_LOADING, FENCE_APPLYING, FENCE_DAMAGED } phase;
    uint64_t index_last; /* of the last checkpoint */
    char text[400];      /* for the status, and for refusals */
};

void member_fence_open(struct member *m);
/* Applies the rest of the log, which is borrowed, and then the last checkpoint. */
void member_fence_apply(struct member *m, struct entry *const *entries, size_t count);
/* The Raft log needs a repair, which no peer will serve. */
void member_fence_damaged(struct member *m);

bool member_is_fenced(const struct member *m);
bool member_fence_is_readable(const struct member *m);
/* Replies to a request for a checkpoint with the last one. */
void member_fence_checkpoint(struct member *m, struct member_request *r);

#endif
