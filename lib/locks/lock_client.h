/* SPDX-License-Identifier: Apache-2.0 */
/* A node's side of the lock protocol: its lease, and the requests of its sessions.
 *
 *   NONE ── a request ──► TAKING ── the leader's reply ──► LIVE ── another term ──► CLAIMING
 *     ▲                     │                              │  ▲── the new leader's reply ─┤
 *     └─────────────────────┴──────────────────────────────┴──────────────────────────────┘
 *                  silence, the leader has ended it, or the node gives it up
 *
 * A new leader is told the locks that the sessions hold, and gets their open requests again. From
 * then on, nothing that an earlier leader sends counts (safety-rules.md L10).
 *
 * A reply confirms the lease as of the moment at which the node sent the message that it answers.
 * The node gives the lease up one timeout after that moment. The leader waits longer, and counts
 * from a later moment, so the node gives up first (safety-rules.md L5).
 *
 * Records are buffered until lock_client_flush(), which sends them together. Time and messages are
 * arguments. One thread; no callback may call the client. */
#ifndef TIDEMARK_LOCKS_LOCK_CLIENT_H
#define TIDEMARK_LOCKS_LOCK_CLIENT_H

#include <sys/queue.h>

#include "locks/lock_map.h"
#include "locks/lock_wire.h"

enum {
    LOCK_CLIENT_PING_MS = 200,
    LOCK_CLIENT_TAKING_MS = 2000, /* how long a request waits for a lease */
};

struct lock_client;

/* One request; embedded in the requester's struct, which lives until done(). */
struct lock_call {
    struct lock_map_entry entry; /* must be first; 'entry' and 'in_order' are private */
    TAILQ_ENTRY(lock_call) in_order;

    /* The completion callback. With ERR_OK, 'response' is set. Otherwise no lock was acquired.
     * ERR_FENCED means that 'lease_required' is lost. ERR_UNAVAILABLE means that the call
     * required no lease and may be retried. */
    void (*done)(struct lock_call *call, enum err_code code, const char *why);
    void *context;
    uint32_t session;            /* a session has at most one open call */
    uint64_t lease_required;     /* the lease of the session's other locks, or 0 */
    struct lock_request request; /* borrowed; the session holds none of these locks */

    uint64_t lease; /* the lease under which the call was sent; 0 if unsent */
    struct lock_response response;
};

struct lock_release {
    uint64_t lease;
    uint32_t session;
    uint64_t index; /* log index of the session's last commit */
    const struct lock *locks;
    size_t count; /* at most LOCK_LIMIT_REQUEST */
};

struct lock_client_host {
    void *context;
    void (*send)(void *context, uint64_t node, const struct lock_message *message);
    /* Reports a new lease, or with 'lease' 0 a lost lease and the reason. It runs before any
     * call completes under the new lease or fails because of the loss. */
    void (*lease_changed)(void *context, uint64_t lease, const char *why);
};

/* 'token_first' should differ from one process to the next. */
struct lock_client *lock_client_open(const struct lock_client_host *host, uint64_t token_first);
void lock_client_close(struct lock_client *c); /* there must be no lease and no open call */

/* Sets the current leader and its term. 0 means unknown, which does not end the lease. */
void lock_client_set_leader(struct lock_client *c, uint64_t node, uint64_t term, uint64_t now_ms);
/* Drops the lease if 'node' granted it, or in any case if 'node' is 0. Call it when the leader
 * has discarded its locks or this node stops. */
void lock_client_lose(struct lock_client *c, uint64_t node, const char *why);
/* Reports a new connection to 'node', so that unacknowledged records are resent. */
void lock_client_linked(struct lock_client *c, uint64_t node);
/* Handles a REPLY, an ENDED or an offer. */
void lock_client_receive(struct lock_client *c, uint64_t node, const struct lock_message *message,
                         uint64_t now_ms);

/* done() may be called at once. */
void lock_client_acquire(struct lock_client *c, struct lock_call *call, uint64_t now_ms);
/* Cancels an open call. done() is not called, and the session gets none of the locks. */
void lock_client_cancel(struct lock_client *c, struct lock_call *call);
/* These two have no effect if the node no longer has that lease. */
void lock_client_release(struct lock_client *c, const struct lock_release *release);
void lock_client_give_up(struct lock_client *c, uint64_t lease);

/* Whether the leader has asked for all pending releases. If so, the caller must pass them to
 * lock_client_release() before the next flush. */
bool lock_client_needs_releases(const struct lock_client *c);
/* Drops the lease if it has expired. Otherwise sends the buffered records and any due ping. */
void lock_client_flush(struct lock_client *c, uint64_t now_ms);
uint64_t lock_client_deadline_ms(const struct lock_client *c); /* UINT64_MAX: none */

struct lock_client_stats {
    uint64_t lease;                            /* the current lease, or 0 */
    uint64_t requests, deadlocks, leases_lost; /* totals since lock_client_open() */
};

struct lock_client_stats lock_client_stats(const struct lock_client *c);

#endif
