/* SPDX-License-Identifier: Apache-2.0 */
/* Holds back elections after a power failure, while the end of this node's Raft log may be lost
 * (rule A11). raft/tail_doubt.h decides; this module sends its requests, passes its verdict to the
 * replica, and stores the end of the doubt. */
#ifndef TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_DOUBT_H
#define TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_DOUBT_H

#include "node/member/member.h"
#include "raft/tail_doubt.h"

struct member_doubt {
    bool begun; /* the check for a lost log tail has begun; that happens at most once per process */
    struct tail_doubt *protocol; /* NULL: the log's tail is not in doubt */
    struct tail_doubt_verdict verdict;
    uint64_t request_ms; /* when to ask the peers again */
    bool warned;
};

/* Call this once the Raft log is loaded. It starts the grace period if the log may have lost its
 * tail. */
void member_doubt_begin(struct member *m);
void member_doubt_tick(struct member *m);
uint64_t member_doubt_deadline_ms(const struct member *m);
/* Handles a peer's response. Returns false if it belongs to no request of this module. */
bool member_doubt_response(struct member *m, uint64_t peer_id, struct bytes message);
/* Returns the restrictions on voting and campaigning for a replica that starts now. */
struct replica_floor member_doubt_floor(struct member *m);
/* Whether the log may have lost its tail. The node must then not tell a peer that it never had
 * entries beyond its last one. */
bool member_doubt_hides_end(const struct member *m);
/* Appends to the text in 'dst' which voter the node waits for, if any. */
void member_doubt_message(const struct member *m, char *dst, size_t size);
void member_doubt_close(struct member *m);

#endif
