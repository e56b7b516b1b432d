/* SPDX-License-Identifier: Apache-2.0 */
/* Holds back elections after a power failure, while the end of this node's Raft log may be lost
 * (rule A11). raft/tail_doubt.h decides; this module sends its requests, passes its verdict to the
 * replica, and stores the end of the doubt. */
#ifndef TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_DOUBT_H
#define TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_DOUBT_H

#include "node/member/member.h"
#include "raft/tail_doubt.h"

struct member_doubt {
    bool begun;                  /* a process begins its doubt at most once */
    struct tail_doubt *protocol; /* NULL: not in doubt */
    struct tail_doubt_verdict verdict;
    uint64_t request_ms; /* when to ask the peers again */
    bool warned;
};

/* The Raft log is loaded: the grace period begins, if the node is in doubt. */
void member_doubt_begin(struct member *m);
void member_doubt_tick(struct member *m);
uint64_t member_doubt_deadline_ms(const struct member *m);
/* False: the message responds to no request of this module. */
bool member_doubt_response(struct member *m, uint64_t peer_id, struct bytes message);
/* For a replica that starts now. */
struct replica_floor member_doubt_floor(struct member *m);
/* True: the node must not tell a peer that its log never went beyond its end. */
bool member_doubt_hides_end(const struct member *m);
/* Appends to the text in 'dst' which voter the node waits for, if any. */
void member_doubt_message(const struct member *m, char *dst, size_t size);
void member_doubt_close(struct member *m);

#endif
