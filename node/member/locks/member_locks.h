/* SPDX-License-Identifier: Apache-2.0 */
/* The locks of SQL sessions (safety-rules.md L). Every node runs a lock client. The leader, or a
 * standalone node, also runs the lock server and proposes its changes of leases.
 *
 *   FOLLOWING ── the node leads ──► CLEARING ── earlier leases are ended or inherited ──► SERVING
 *       ▲───────────────────────────────┴───────── another term ─────────────────────────────┘
 *
 * CLEARING waits until the log of earlier leaders is applied. It then offers their leases to the
 * nodes that are there, or ends all if none is.
 * A node without peers keeps its locks while it enters or leaves Raft. The leader's own client
 * uses the same messages as the others, without a network. */
#ifndef TIDEMARK_NODE_MEMBER_LOCKS_MEMBER_LOCKS_H
#define TIDEMARK_NODE_MEMBER_LOCKS_MEMBER_LOCKS_H

#include "locks/lock_client.h"
#include "locks/lock_server.h"
#include "node/member/member_request.h"

/* How many election timeouts a new leader waits for a node to claim its locks. */
enum { MEMBER_CLAIM_ELECTIONS = 2 };

/* The callbacks of the component that passes the lock requests of this node's SQL sessions to the
 * member. */
struct member_lock_user {
    void *context;
    /* Reports the node's new lease, or 0 if it is lost. The callback must not call the member. */
    void (*lease_changed)(void *context, uint64_t lease);
    /* Calls member_unlock() for all releases that sessions have made so far. */
    void (*pass_releases)(void *context);
};

enum member_locks_role { LOCKS_FOLLOWING, LOCKS_CLEARING, LOCKS_SERVING };

struct member_locks {
    struct member_request proposal; /* the request of a LEASE command; must be the first field */
    bool is_proposing;
    struct lock_lease_order order; /* the lease change that is being proposed, in LOCKS_SERVING */
    uint64_t retry_ms;             /* the earliest time for the next proposal */

    enum member_locks_role role;
    uint64_t term;              /* the term in which this node leads */
    uint64_t server_term;       /* the term in which the server was opened */
    struct lock_server *server; /* NULL while FOLLOWING */
    struct lock_client *client;
    struct member_lock_user user;
    /* Queued messages between this node's lock client and lock server, each as a blob. */
    struct buf own_messages;
    struct buf encoded; /* buffer for the message that is being sent */
    struct request_list listings;
};

/* --- for the SQL sessions; lock_client.h explains the terms --- */

/* Registers the callbacks for lease changes and releases. NULL unregisters them. */
void member_locks_set_user(struct member *m, const struct member_lock_user *user);
/* Requests a lock. The call's done() must not
 * call the member. */
void member_lock(struct member *m, struct lock_call *call);
void member_lock_cancel(struct member *m, struct lock_call *call);
void member_unlock(struct member *m, const struct lock_release *release);
void member_give_up_lease(struct member *m, uint64_t lease);
/* reply->data is the leader's list of all locks (locks/lock_list.h). ERR_UNAVAILABLE: retry. */
void member_list_locks(struct member *m, struct member_request *r);

struct member_lock_stats {
    struct lock_client_stats client;
    struct lock_table_stats table; /* all zero unless this node leads */
};

struct member_lock_stats member_lock_stats(const struct member *m);

/* --- for the member's other modules --- */

void member_locks_open(struct member *m);
/* The member is ending: the lease is lost, and open calls fail. */
void member_locks_stop(struct member *m);
void member_locks_close(struct member *m);
/* Call this after each round of events. It follows changes of leadership, checks timeouts, sends
 * lock messages and proposes lease changes. */
void member_locks_flush(struct member *m);
uint64_t member_locks_deadline_ms(const struct member *m); /* UINT64_MAX: none */
void member_locks_message(struct member *m, uint64_t peer_id, struct bytes encoded);
void member_locks_peer_up(struct member *m, uint64_t peer_id);
void member_locks_peer_down(struct member *m, uint64_t peer_id);

#endif
