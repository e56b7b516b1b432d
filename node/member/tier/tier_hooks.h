/* SPDX-License-Identifier: Apache-2.0 */
/* The interface between tiering and the rest of the member. tier_mover.h describes the protocol. */
#ifndef TIDEMARK_NODE_MEMBER_TIER_TIER_HOOKS_H
#define TIDEMARK_NODE_MEMBER_TIER_TIER_HOOKS_H

#include "node/member/member_request.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"

/* The administrators' tiering requests that wait on the leader. */
struct tier_requests {
    /* Requests of member_tier_now(), which reuse fields of member_request. 'index' is the
     * checkpoint that the request needs. 'token' is 0 while parts are due, and then 1 more than the
     * index up to which local files must be removed. 'held_ms' is the last time at which nothing
     * blocked the request. 'peer' is the count of cooled parts when it began. */
    struct request_list moves;
    /* Requests of member_tier_dismiss(); 'token' holds the claim id. */
    struct request_list dismissals;
};

/* Fills in the defaults of m->options.tier. */
void tier_mover_open(struct member *m);
void tier_mover_close(struct member *m);
void tier_mover_tick(struct member *m);
uint64_t tier_mover_deadline_ms(const struct member *m); /* UINT64_MAX: none */

/* Call this when the tsdb was opened or replaced. The new one does not know which parts were
 * verified or which files must be kept. */
void tier_mover_forget(struct member *m);
/* Call this when a checkpoint has ended, or obsolete files were removed. */
void tier_mover_cleaned(struct member *m);

/* Adds the steps that are due to the body of a CHECKPOINT command that is proposed now. */
void tier_mover_put_steps(struct member *m, struct buf *checkpoint);
bool tier_mover_wants_checkpoint(const struct member *m);
/* A client waits for tiering, so checkpoints and compaction should not pause. */
bool tier_mover_is_urgent(const struct member *m);
/* Too few voters have the file of a thawed part that the current compaction rewrites (rule O7). */
bool tier_mover_delays_merge(const struct member *m);
/* A vacuum can do nothing until a part is thawed. */
bool tier_mover_delays_vacuum(const struct member *m);

/* The file of that name is being downloaded from the store, or will be when the store answers. */
bool tier_fetch_brings(struct member *m, const char *part);
/* This node's checkpoint waits for the file of a thawed part, and the store fails. */
bool tier_fetch_stalls_checkpoint(const struct member *m);
/* Returns why this node cannot download from the store, or "" if it can. */
const char *tier_fetch_trouble(const struct member *m);

void tier_mover_take_report(struct member *m, uint64_t peer_id,
                            const Tidemark__Peer__V1__TierReport *report);
void tier_mover_peer_down(struct member *m, uint64_t peer_id);
/* Serves a request of member_tier.h that a follower has forwarded. */
void tier_requests_take(struct member *m, struct bytes request, struct member_request *r);

#endif
