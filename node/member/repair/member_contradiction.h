/* SPDX-License-Identifier: Apache-2.0 */
/* Handles a cluster whose history differs from what this node has committed (rule A12). That
 * happens when a majority has forgotten entries, for example after an old disk image was restored.
 *
 * The node moves its log and checkpoint to DIR/lost/ and rejoins as a new node. It reports the
 * contradiction, also after restarts, until an operator acknowledges it.
 *
 * The replica finds entries of different terms. A node that has forgotten its vote can also elect
 * a second leader for one term, and then different entries have the same index and term. So a
 * follower compares the bytes of its last committed command with those of each new leader. */
#ifndef TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_CONTRADICTION_H
#define TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_CONTRADICTION_H

#include "node/member/member.h"
#include "raft/repair.h"

struct member_contradiction {
    /* An operator has acknowledged the contradiction and the loss that startup has found. */
    bool acknowledged;
    struct entry *probe; /* our entry that is being compared, one reference; NULL: none */
    uint64_t leader;
    uint64_t term;       /* the term of 'leader' */
    uint64_t request;    /* id of the request for the leader's copy */
    uint64_t request_ms; /* when to send that request */
};

/* The highest index that this node knows, or knew before a restart, to be committed. */
uint64_t member_committed_index(const struct member *m);
/* Restarts the member, because peer 'peer_id' (0: unknown) has a different entry at a committed
 * index. */
void member_contradicted(struct member *m, uint64_t peer_id, uint64_t index);
/* True: the repair action would change a committed entry, and the member restarts. */
bool member_contradicted_by_repair(struct member *m, const struct repair_action *a);
/* The contradiction that is not acknowledged yet; "": none. */
const char *member_contradiction_text(const struct member *m);
/* Likewise, the loss that a start has accepted (rule A14). */
const char *member_loss_text(const struct member *m);

/* Starts comparing our last committed command with a new leader's copy. A 'leader' of 0 ends the
 * comparison. */
void member_contradiction_leader(struct member *m, uint64_t leader);
void member_contradiction_tick(struct member *m);
/* Handles a peer's response. Returns false if it belongs to no request of this module. */
bool member_contradiction_response(struct member *m, uint64_t peer_id, struct bytes message);

#endif
