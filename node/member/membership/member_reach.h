/* SPDX-License-Identifier: Apache-2.0 */
/* What a hello shows even if no link comes of it: that a cluster is within reach
 * (docs/internals/safety-rules-succession.md). A recovery must not replace such a cluster (rule
 * S11), and empty nodes must not found another beside it (rule S15). Nothing here is stored. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_REACH_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_REACH_H

#include "node/member/member.h"

enum { MEMBER_ANSWERS_MAX = LIMIT_NODES_MAX };

/* The last hello of a node of this node's cluster. */
struct member_answer {
    uint64_t id;
    uint64_t until_ms; /* the node counts as running before this time */
    char name[LIMIT_NAME_SIZE_MAX + 1];
};

struct member_reach {
    struct member_answer answers[MEMBER_ANSWERS_MAX];
    char bar[400]; /* why this empty node founds no cluster until its next start; "": it may */
};

/* Call it for each hello that is judged. */
void member_reach_hello(struct member *m, const struct peer_hello *hello);
/* The link to a peer has ended, which is newer knowledge than its hello. */
void member_reach_forget(struct member *m, uint64_t peer_id);
/* The answer at a position below MEMBER_ANSWERS_MAX. NULL: there is none, or it is too old. */
const struct member_answer *member_reach_answer(const struct member *m, size_t position);

/* Whether this node is empty, and may neither tell its peers so nor count them as empty. It may
 * still join a cluster that one of them has. */
bool member_reach_bars_founding(const struct member *m);
/* False, and nothing is written, unless a cluster within reach keeps this node empty. */
bool member_reach_message(const struct member *m, char *dst, size_t size);

#endif
