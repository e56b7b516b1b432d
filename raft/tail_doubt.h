/* SPDX-License-Identifier: Apache-2.0 */
/* Rule A11: a node whose log may be shorter than it has acknowledged delays its vote.
 *
 * After a power failure a node cannot tell whether the disk has lost the end of its Raft log. If it
 * voted as usual, it could elect a leader that lacks a committed entry. So it asks the other voters
 * for their last term and index, and takes part only in the election of a log as new as all
 * their responses. The request is the repair request without 'term_above', which every version
 * answers. Only the latest response of each voter counts.
 *
 * The doubt ends in one of two ways:
 *
 *   caught up   the node durably holds a leader's log, up to an entry of that leader's term and up
 *               to the last index that the leader reported first
 *   expired     the grace period is over. A voter that reports its log during the period gets one
 *               more period from then on to win the election
 *
 * No file, socket, clock or thread: the caller passes in time and messages. */
#ifndef TIDEMARK_RAFT_TAIL_DOUBT_H
#define TIDEMARK_RAFT_TAIL_DOUBT_H

#include "raft/replica.h"

#define TAIL_DOUBT_FOREVER UINT64_MAX

struct tail_doubt;

struct tail_doubt_options {
    uint64_t id;       /* this node's id */
    uint64_t seed;     /* seed for request ids */
    uint64_t grace_ms; /* the grace period, or TAIL_DOUBT_FOREVER */
};

struct tail_doubt *tail_doubt_open(const struct tail_doubt_options *options, uint64_t now_ms);
void tail_doubt_close(struct tail_doubt *d); /* NULL is fine */

/* Appends a PeerMessage.repair_question for a peer. 'last_index' is that of our own log. */
void tail_doubt_request(struct tail_doubt *d, uint64_t peer_id, uint64_t last_index,
                        struct buf *out);
/* Processes a PeerMessage.repair_answer. Returns false unless it responds to a request of this
 * module. */
bool tail_doubt_response(struct tail_doubt *d, uint64_t peer_id, struct bytes message,
                         uint64_t now_ms);
/* Records that voter 'id' has lost its whole log, as shown by a node with its name and a new id. */
void tail_doubt_voter_wiped(struct tail_doubt *d, uint64_t id, uint64_t now_ms);

struct tail_doubt_verdict {
    struct replica_floor floor;
    uint64_t awaited; /* a voter whose log is not known yet; 0: none */
    bool silent;      /* an awaited voter has not responded at all */
    uint64_t ignored; /* a voter that may be ahead of us, but whose grace period is over; or 0 */
    bool expired;     /* all grace periods are over */
};

/* Computes what a candidate's log must reach. 'own' is our replica's status, or zeroed without
 * one. */
struct tail_doubt_verdict tail_doubt_judge(const struct tail_doubt *d,
                                           const struct configuration *c,
                                           const struct replica_status *own, uint64_t now_ms);
bool tail_doubt_is_caught_up(const struct tail_doubt *d, const struct replica *replica);

#endif
