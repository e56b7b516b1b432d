/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a node that commits alone may serve (safety-rules.md B7 and B8). Such a node is
 * standalone or the only voter, so no election keeps it from serving a history of its own.
 *
 *   start ─┬─ no --peers, and no cluster can dial it ► serving
 *          └─► asking ── the peers have confirmed ───►    │
 *                 ▲                                       │
 *                 └──── a peer has another history ◄──────┘
 *
 * A node without --peers cannot ask. If a cluster can dial it, it listens for MEMBER_ALONE_ASK_MS.
 *
 * While it asks, and for MEMBER_REFUSED_MS after it has heard of another history, the node refuses
 * reads, writes and new members. It never gives up its data, because only the operator knows which
 * history is the right one. Nothing of this is stored. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_ALONE_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_ALONE_H

#include "node/cluster/identity.h"
#include "node/member/member.h"

/* How long a node waits for the last of its peers, if it could serve without them. */
enum { MEMBER_ALONE_ASK_MS = 1000 };

struct member_alone {
    bool is_asking;
    bool lacks_peers;           /* too few have confirmed it within MEMBER_ALONE_ASK_MS */
    uint64_t asked_ms;          /* when it began to ask */
    uint64_t disputed_until_ms; /* it has heard of another history; 0: never */
    char text[ERR_TEXT_SIZE];   /* why it does not serve, and the ways on */
};

bool member_commits_alone(const struct member *m);

/* Call it once the state is loaded, and before the node dials its peers. */
void member_alone_begin(struct member *m);
void member_alone_tick(struct member *m);
uint64_t member_alone_deadline_ms(const struct member *m);

/* This node has refused the hello of another cluster's node, for the reason 'why'. */
void member_alone_hear_foreign(struct member *m, const struct peer_hello *hello, const char *why);
/* A peer has refused this node's hello. Returns false if this node does not commit alone. */
bool member_alone_hear_refusal(struct member *m, uint64_t peer_id,
                               const struct peer_refusal *refusal);

/* Whether the node commits alone, and has just heard of another history. */
bool member_alone_is_disputed(const struct member *m);
/* Whether the node must refuse clients. m->alone.text then has the reason. */
bool member_alone_refuses(const struct member *m);
/* Whether it refuses them for longer than a start takes, so that a client should not wait. */
bool member_alone_needs_operator(const struct member *m);

#endif
