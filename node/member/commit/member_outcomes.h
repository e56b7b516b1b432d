/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a former leader answer its open proposals before it has applied them (safety rule X2).
 *
 * A node applies only what is on its own disk, and a slow disk is a reason to transfer the
 * leadership. So every member of a cluster keeps the results of its latest entries, and a former
 * leader asks its successor for them. Without a response it waits until it has applied them itself.
 *
 *   result:   kind u8 | flags u8 | index varint | session varint | rows varint
 *   outcome:  index varint | term varint |
 *             (code u8 | cause u8 | result | text blob | losses blob) ... */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_OUTCOMES_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_OUTCOMES_H

#include "node/member/member.h"

enum { MEMBER_OUTCOMES_SIZE = 512 * LIMIT_KIB }; /* of each of the two buffers */

struct member_outcomes {
    struct buf older, newer;    /* outcomes as blobs, by rising index */
    struct buf outcome, losses; /* scratch space */
    uint64_t token;             /* of this node's latest question */
    /* The latest question of a peer: the entries from 'index' on, of terms below 'term'. */
    struct {
        uint64_t peer_id, token, index, term;
    } asked;
};

void member_result_put(struct buf *out, const struct tsdb_result *r);
void member_result_read(struct cursor *in, struct tsdb_result *r);

/* Keeps the results of an applied entry, and sends them to a peer that has asked. */
void member_outcomes_keep(struct member *m, uint64_t index, uint64_t term,
                          const struct tsdb_results *results);
/* Asks a new leader for the results of this node's open proposals, if there are any. */
void member_outcomes_ask(struct member *m, uint64_t leader);
void member_outcomes_take_question(struct member *m, uint64_t peer_id, uint64_t token,
                                   uint64_t index);
/* Replies to the requests of the entry. A malformed outcome is ignored. */
void member_outcomes_take(struct member *m, struct bytes outcome);
void member_outcomes_close(struct member *m);

#endif
