/* SPDX-License-Identifier: Apache-2.0 */
/* Forwards commands and reads from a follower to the leader, and status
 * requests and cancel requests to any peer. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_FORWARD_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_FORWARD_H

#include <stdint.h>

#include "node/member/commit/member_upload.h"
#include "node/member/member.h"
#include "node/member/member_request.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"

enum { MEMBER_CANCELS_MAX = 64 }; /* cancel requests that wait for their responses */
enum { MEMBER_TOKENS_KEPT = 64 };

/* Kinds of a Forward message that are no commands. FORWARD_OUTCOMES has its first
 * log index in 'offset'. */
enum forward_kind {
    FORWARD_TIER = 256, /* member_tier.h */
    FORWARD_OUTCOMES,   /* member_outcomes.h */
    FORWARD_FAREWELL,   /* member_handover.h */
};

struct forward_id {
    uint64_t peer_id;
    uint64_t token;
};

struct member_forwarder {
    struct request_list commands;        /* commands that were sent to the leader */
    struct request_list status_requests; /* sent to peers */
    /* Cancel requests; each one's 'index' counts its missing responses. */
    struct request_list cancels;
    struct member_uploads uploads; /* large transactions that are partly received from followers */
    uint64_t leader_seen_ms;       /* when a leader was last known */
    bool has_lost_leader;          /* member_has_lost_leader() at the last tick */
    /* Ring buffer of the latest commands received, to detect duplicates. */
    struct forward_id received[MEMBER_TOKENS_KEPT];
    size_t received_next;
    size_t served_count; /* requests of peers that are open here */
};

void member_forward(struct member *m, const struct command *command, struct member_request *r);
void member_forward_read(struct member *m, struct member_request *r);
/* Forwards a tiering request (member_tier.h) to the leader. */
void member_forward_tier(struct member *m, struct bytes request, struct member_request *r);
/* Sends a message that belongs to no request. False: the queue to the peer is full. */
bool member_forward_notice(struct member *m, uint64_t peer_id, enum forward_kind kind,
                           uint64_t token, uint64_t index);
void member_forward_respond(struct member *m, uint64_t peer_id, uint64_t token, struct bytes data);
/* Whether a peer has forwarded the request to this node. */
bool member_forward_is_of_peer(const struct member_request *r);
void member_take_forward(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__Forward *forward);
void member_take_forward_response(struct member *m, uint64_t peer_id,
                                  const Tidemark__Peer__V1__ForwardAnswer *a);
/* Handles a peer's request or response about node status or SQL connections. */
void member_take_inquiry(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__PeerMessage *p);
/* Fails forwarded requests once there has been no leader for a while, or their handover is over. */
void member_leader_tick(struct member *m);
/* Follows each change of role; 'leader' may be 0. Unless the earlier leader hands over, fails the
 * requests that were sent to it, because it may never respond. */
void member_leader_changed(struct member *m, uint64_t leader);
/* Fails the requests sent to a peer whose link broke. */
void member_forwards_lost(struct member *m, uint64_t peer_id);
/* A leader is expected soon: restarts the wait after which forwarded requests
 * fail. */
void member_expect_leader(struct member *m);
/* Announces the commits of the forwarded commands that this turn of the loop has answered. */
void member_forward_flush(struct member *m);

#endif
