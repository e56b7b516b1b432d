/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's side of the lock protocol: the lock table, and a link to each node that has a lease.
 * A server lasts as long as its node leads.
 *
 *   TAKING ── its TAKE is applied ──► LIVE ── silence, LEAVE, or a malformed message ──► ENDED
 *      ▲                                │                                                 │
 *      └────────────────────────────────┴──────────── a newer token ──────────────────────┘
 *
 *   OFFERED ── its node claims it ──► LIVE; it ends or is replaced as a LIVE one is
 *
 * A lease of an earlier leader begins as OFFERED. The server grants nothing until the node of each
 * such lease has claimed all its locks, or the log has ended the lease (safety-rules.md L10).
 *
 * The server only asks for changes of leases. The locks of a lease stay until the caller reports
 * that the log has ended it (safety-rules.md L1).
 *
 * A release gets no answer, so it may still be on its way when another node asks for the lock.
 * Before the server refuses or skips a lock, it therefore asks the conflicting nodes to flush
 * their releases, and waits for that or for the end of their leases.
 *
 * Messages are buffered until lock_server_flush(). Time and messages are arguments. One thread; no
 * callback may call the server. */
#ifndef TIDEMARK_LOCKS_LOCK_SERVER_H
#define TIDEMARK_LOCKS_LOCK_SERVER_H

#include "locks/lock_table.h"
#include "locks/lock_wire.h"

struct lock_server;

struct lock_server_host {
    void *context;
    void (*send)(void *context, uint64_t node, const struct lock_message *message);
    /* Returns how long 'node' may keep a new lease without a reply, or 0 for no limit. The
     * server waits 1.5 times as long. */
    uint64_t (*timeout_ms)(void *context, uint64_t node);
    /* Called before 'node' is sent a grant. The node will need to apply the log up to 'index'. */
    void (*announce)(void *context, uint64_t node, uint64_t index);
};

struct lock_server *lock_server_open(const struct lock_server_host *host, uint64_t seed);
void lock_server_close(struct lock_server *s); /* sends nothing; NULL is fine */

struct lock_inheritance {
    uint64_t node;
    uint64_t lease;
    uint64_t term;     /* the term in which this server leads */
    uint64_t until_ms; /* the lease is ended unless its locks are claimed by then */
};

/* Takes over a lease of an earlier leader, and offers it to its node. Call it for each such lease
 * before the first lease change. Returns false if there is no room for it. */
bool lock_server_inherit(struct lock_server *s, const struct lock_inheritance *inherited);
/* Reports a lost connection to 'node', whose claims are then not awaited. */
void lock_server_unlinked(struct lock_server *s, uint64_t node);
/* Later grants carry at least this log index (safety-rules.md L7). */
void lock_server_committed(struct lock_server *s, uint64_t index);
/* Handles a CALL, PING or LEAVE message, or the ENDED that declines an offer. */
void lock_server_receive(struct lock_server *s, uint64_t node, const struct lock_message *message,
                         uint64_t now_ms);
/* Reports a new connection to 'node', so that unacknowledged records are resent. */
void lock_server_linked(struct lock_server *s, uint64_t node);
/* Ends the links of silent nodes, and sends what is due. */
void lock_server_flush(struct lock_server *s, uint64_t now_ms);
uint64_t lock_server_deadline_ms(const struct lock_server *s); /* UINT64_MAX: none */

struct lock_lease_order {
    uint64_t node;
    /* The lease to end, or 0 to give the node a new lease that replaces its old one. */
    uint64_t lease;
};

/* Gets the next lease change to propose to the log, or returns false. The caller proposes one
 * change at a time, and only after each lease of earlier leaders has ended or is inherited. */
bool lock_server_next_order(const struct lock_server *s, struct lock_lease_order *out);
/* Reports that the lease change was applied at log index 'index'. */
void lock_server_applied(struct lock_server *s, struct lock_lease_order order, uint64_t index);

const struct lock_table *lock_server_table(const struct lock_server *s);
/* The node of a lease that has locks in the table. */
uint64_t lock_server_node_of(const struct lock_server *s, uint64_t lease);

#endif
