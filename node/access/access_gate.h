/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a node knows the cluster's users well enough to serve clients.
 *
 * A state without users allows everything, so a node must not serve from a state that is merely
 * too old to have them. The gate is closed in these cases:
 *
 *   - The node has not caught up since it joined.
 *   - The cluster has users, or the node has reason to think so, and the node has not caught up
 *     since it started.
 *   - The node is to create the first admin, and there is no user yet.
 *   - For stale reads only: the cluster has users, and the node's state is older than
 *     ACCESS_STALE_MS_MAX. It may have missed a revocation.
 *
 * Loop thread only. */
#ifndef TIDEMARK_NODE_ACCESS_ACCESS_GATE_H
#define TIDEMARK_NODE_ACCESS_ACCESS_GATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

/* A leader that is cut off takes up to 2 s to notice, so no node serves for more than 10 s. */
enum { ACCESS_STALE_MS_MAX = 8000 };

/* The refusal of a client beyond loopback. It is temporary, so that collectors keep their data. */
#define ACCESS_OUTSIDER_TEXT                                                                       \
    "this node has no users, so it serves only clients on loopback; retry when its operator has "  \
    "created a user or has started it with --insecure"

struct member;

/* The state of the access gate. Initialize it with zeros. */
struct access_gate {
    /* The gate's owner sets users_reported and awaits_admin. */
    /* A peer, or an earlier run of this node, has reported that the cluster has users. */
    bool users_reported;
    /* --admin-password-file was given, so the node is to create the first admin. */
    bool awaits_admin;

    bool caught_up;  /* the node has caught up with the cluster since it started */
    bool users_seen; /* the applied state has contained users since the node started */
};

/* What the gate needs to know of a member. */
struct access_gate_facts {
    bool has_users;
    bool caught_up;
    bool joined_before;
    uint64_t age_ms;
};

/* Call this before serving a client's login or request. 'm' may be NULL. Returns ERR_UNAVAILABLE,
 * with a message for the client, while the gate is closed. */
MUST_CHECK enum err_code access_gate_check(struct access_gate *g, const struct member *m,
                                           bool stale, struct err *e);
MUST_CHECK enum err_code access_gate_judge(struct access_gate *g, const struct access_gate_facts *f,
                                           bool stale, struct err *e);
/* Brings the gate up to date, as a check does. */
void access_gate_update(struct access_gate *g, const struct member *m);
/* As of the last check: clients need a login, or will as soon as the gate opens. */
bool access_gate_expects_users(const struct access_gate *g);

#endif
