/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's lock table, with all holders and waiters. It does no I/O and reads no clock.
 *
 * An owner is a session, and has at most one open request. The table does not count repeated
 * acquisitions of a lock. The session does that.
 *
 * Each object has a queue. A request is granted when it conflicts with no holder and with no
 * earlier waiter. As in PostgreSQL, there are two exceptions. An owner is queued ahead of a
 * waiter that it already blocks. A waiter skips the queue if the queue order alone would cause a
 * deadlock. Any other request that would close a cycle fails at once with LOCK_DEADLOCK.
 *
 * A release reports the log index of its owner's last commit. A fixed array keeps the highest
 * such index, by a hash of object and mode. A grant returns the highest index among the
 * conflicting modes. A hash collision only makes that index higher than needed.
 *
 * Not thread-safe. */
#ifndef TIDEMARK_LOCKS_LOCK_TABLE_H
#define TIDEMARK_LOCKS_LOCK_TABLE_H

#include "locks/lock.h"

struct lock_table;

struct lock_owner {
    uint64_t lease;
    uint32_t session;
};

struct lock_answer {
    struct lock_owner owner;
    uint64_t token; /* the request's token */
    struct lock_response response;
    const bool *granted; /* for each lock of a LOCK_SKIP request that succeeds; borrowed */
    size_t granted_count;
};

struct lock_table_options {
    /* Called inside any function that changes the table. It must not call the table. */
    void (*answer)(void *context, const struct lock_answer *answer);
    void *context;
    uint64_t seed;
    size_t count_max; /* limit on held and requested locks; 0 means LOCK_LIMIT_CLUSTER */
};

struct lock_table *lock_table_open(const struct lock_table_options *options);
void lock_table_close(struct lock_table *t); /* answers nothing; NULL is fine */

/* Copies the locks, which must be valid, and ignores request->granted. An open request of the
 * owner is cancelled first. The answer comes during this call or a later one. */
void lock_table_acquire(struct lock_table *t, struct lock_owner owner, uint64_t token,
                        const struct lock_request *request);
/* Cancels the owner's open request, if any, without an answer. Releases the locks that it has
 * taken. */
void lock_table_cancel(struct lock_table *t, struct lock_owner owner);
/* Cancels the owner's open request, and releases the lock if it is held. 'index' is the log
 * index of the owner's last commit. */
void lock_table_release(struct lock_table *t, struct lock_owner owner, struct lock lock,
                        uint64_t index);
/* Cancels all requests and releases all locks of a lease. Its sessions have committed nothing
 * after 'index'. */
void lock_table_end_lease(struct lock_table *t, uint64_t lease, uint64_t index);
/* Ensures that all later grants have at least this log index. */
void lock_table_raise_floor(struct lock_table *t, uint64_t index);

/* A lock that an owner holds or waits for. */
struct lock_listing {
    struct lock_owner owner;
    struct lock lock;
    bool granted;
};

typedef void lock_visitor(void *context, const struct lock_listing *listing);

/* Visits all locks, owner by owner. */
void lock_table_list(const struct lock_table *t, lock_visitor *visit, void *context);
/* If the owner could not have this lock now, visits all other locks on its object. */
void lock_table_list_rivals(const struct lock_table *t, struct lock_owner owner, struct lock lock,
                            lock_visitor *visit, void *context);

struct lock_table_stats {
    size_t held_count, waiting_count; /* current values */
    uint64_t waits, deadlocks;        /* totals since lock_table_open() */
};

struct lock_table_stats lock_table_stats(const struct lock_table *t);

#endif
