/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a copy of a running member's directory from taking that member's place (safety-rules.md
 * B9). The copy has the later start, so under B2 alone the peers would refuse the original.
 *
 *   start at another address ──► ASKING ── silence ──► UNANSWERED ── a link ──► NONE (it has moved)
 *                                  └───── it hears its own id ─┴──────────────► FOUND
 *
 * While ASKING, and in FOUND until the process ends, the node is hidden: it refuses every link,
 * so no peer stores its start. It dials only its old address, and only while ASKING. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_COPY_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_COPY_H

#include "node/cluster/identity.h"
#include "node/member/member.h"

enum { MEMBER_COPY_ASK_MS = 1000 };

struct member_copy {
    enum { COPY_NONE, COPY_ASKING, COPY_UNANSWERED, COPY_FOUND } phase;
    uint64_t until_ms;                        /* the end of the dialling */
    char address[LIMIT_ADDRESS_SIZE_MAX + 1]; /* where the cluster knows this directory */
};

/* Call it at the start, and again when the state is loaded, which may know a later address. */
void member_copy_begin(struct member *m);
void member_copy_tick(struct member *m);
uint64_t member_copy_deadline_ms(const struct member *m);
bool member_copy_is_hidden(const struct member *m);

/* Call it when a link is up. */
void member_copy_linked(struct member *m);
/* Call it for each node that sends a hello or a refusal. */
void member_copy_hear(struct member *m, uint64_t peer_id);
/* Turns the judgement into a refusal if this node is hidden, or if the sender has the id of a peer
 * that is linked from another address. */
void member_copy_judge(const struct member *m, const struct peer_hello *hello,
                       struct identity_judgement *judgement);
/* False, and nothing is written, unless the node has found its original. */
bool member_copy_message(const struct member *m, char *dst, size_t size);

#endif
