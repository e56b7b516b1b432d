/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when a read may run. A linearizable read first gets a read index from
 * the leader, then waits until that index is applied here. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_READ_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_READ_H

#include <stdint.h>

#include "node/member/member.h"
#include "node/member/member_request.h"
#include "raft/replica.h"

struct member_reads {
    struct request_list confirming; /* reads that wait for this node to confirm its leadership */
    struct request_list forwarded;  /* reads that wait for the leader's read index */
    struct request_list waiting;    /* reads that wait for their index to be applied */
    struct request_list syncing;    /* requests of member_sync(), by rising token */
    uint64_t index_min;             /* no read in 'waiting' has a lower index */
    uint64_t served;                /* reads served since the node started */
};

/* Asks the local replica, which leads, for a read index. */
void member_raft_read(struct member *m, struct member_request *r);
/* Serves a read whose index is known, as soon as that index is applied. */
void member_serve_read(struct member *m, struct member_request *r);
/* Like member_serve_read(), for use inside a replica step. member_serve_reads() must follow. */
void member_hold_read(struct member *m, struct member_request *r);
void member_serve_reads(struct member *m);
/* The replica is closed: fails the reads that it was confirming. */
void member_reads_lost(struct member *m);
/* Carries out ACTION_READ_READY. */
void member_read_ready(struct member *m, const struct action *a);
/* Carries out ACTION_READ_FAILED. */
void member_read_failed(struct member *m, const struct action *a);
/* Fails the waiting reads whose index is above 'index'. */
void member_reads_fail_above(struct member *m, uint64_t index, const char *why);
/* Fails the reads that wait for an entry and have set is_impatient. */
void member_reads_fail_impatient(struct member *m, const char *why);

#endif
