/* SPDX-License-Identifier: Apache-2.0 */
/* The locks of one session. Get them with sql_transaction_locks().
 *
 * A lock lasts until its transaction ends, or until a rollback to an earlier savepoint. An advisory
 * lock may instead last until it is unlocked. The transaction makes those releases.
 *
 * All locks belong to the lease of the node (tsdb/state/leases.h). While the session has a lock,
 * every command that it proposes carries that lease automatically. Once the lease is lost, such a
 * command fails with ERR_FENCED, and the next statement and the commit fail with 40001. If the
 * outcome of such a command stays unknown, the node gives up its lease. So no lock goes to another
 * session while a command of its holder can still take effect.
 *
 * There is one exception. No result depends on the locks that inserts and new relations take. A
 * session that holds only such locks takes them again under a new lease (safety-rules.md L11).
 *
 * Functions that return false have set the context's error. They may be called under a guard
 * (sql_guard.h). */
#ifndef TIDEMARK_SQL_LOCKS_SQL_LOCKS_H
#define TIDEMARK_SQL_LOCKS_SQL_LOCKS_H

#include "locks/lock.h"
#include "sql/core/sql_context.h"

enum { SQL_LOCKS_RETAKES_MAX = 8 }; /* for one request or command */

struct sql_activity;
struct sql_locks;

/* Borrows both arguments until sql_locks_close(). 'activity' may be NULL. */
struct sql_locks *sql_locks_open(const struct sql_backend *backend, struct sql_activity *activity);
void sql_locks_close(struct sql_locks *l); /* releases all locks */
/* Applies the setting lock_timeout. */
void sql_locks_set_timeout(struct sql_locks *l, uint64_t timeout_ms);

/* Takes locks for the transaction, in one round trip. Locks that it already holds need no round
 * trip.
 *
 * A read view at or above the log index *index contains everything that earlier holders of
 * conflicting locks have committed. The backend's pin_at() gets one. The index covers the session's
 * earlier grants too, so it never falls. 'index' may be NULL. 'table' is a name for messages, and
 * may be NULL.
 *
 * After an error the call has taken nothing. 55P03: LOCK_NOWAIT or lock_timeout. 40P01: a deadlock.
 * 40001: the lease is lost. 57014: the statement was canceled. 53200 and 54000: the limits of
 * locks/lock.h. 57P03: there is no leader. */
bool sql_locks_acquire(struct sql_locks *l, struct sql_context *c,
                       const struct lock_request *request, const char *table, uint64_t *index);
/* Waits until this node has applied the commits of the earlier holders of the session's locks. For
 * callers that need no read view. */
bool sql_locks_catch_up(struct sql_locks *l, struct sql_context *c);
/* Whether the transaction holds the lock, in that mode or in one that covers it. */
bool sql_locks_holds(const struct sql_locks *l, struct lock lock);
/* Returns the number of locks that the transaction holds in 'space'. */
size_t sql_locks_count(const struct sql_locks *l, enum lock_space space);

/* Returns the node's lease, acquiring one if necessary, or 0 after an error. The session's commands
 * then carry the lease until the transaction ends, as if it held a lock. */
uint64_t sql_locks_lease(struct sql_locks *l, struct sql_context *c);
/* If the session uses a lease, the node gives it up, and the leader ends it through the log. All
 * sessions of the node lose their locks, so this is a last resort. It does not wait. */
void sql_locks_give_up_lease(struct sql_locks *l);
/* The client relies on a table lock of this transaction, so a lost one is never taken again. */
void sql_locks_forbid_retaking(struct sql_locks *l);
/* Call when the session's lease has ended. Waits until the session has its locks again, if they may
 * be taken again. False: they stay lost. */
bool sql_locks_retake(struct sql_locks *l);
/* Whether the transaction was without its locks for a while, so its tables may have changed. */
bool sql_locks_has_retaken(const struct sql_locks *l);
/* As sql_fail_with(), for a refused command. If the locks could have been taken again, reports what
 * has prevented that instead of their loss. */
bool sql_locks_fail_with(const struct sql_locks *l, struct sql_context *c, const struct err *e);
/* Fails if the node knows that the session's lease is lost, and its locks stay lost. */
bool sql_locks_check(struct sql_locks *l, struct sql_context *c);

/* --- for the transaction --- */

size_t sql_locks_savepoint(const struct sql_locks *l);
/* Releases the transaction's locks that were taken after the mark. */
void sql_locks_release_to(struct sql_locks *l, size_t mark);
/* Releases all locks of the transaction. Its last command must have returned. */
void sql_locks_end_transaction(struct sql_locks *l);

/* --- advisory locks that outlast transactions. Each grant needs its own release. --- */

/* As sql_locks_acquire(), for one lock. */
bool sql_locks_acquire_for_session(struct sql_locks *l, struct sql_context *c,
                                   const struct lock_request *request);
/* Releases one session-level grant of the lock. Returns false if the session has none. */
bool sql_locks_release_for_session(struct sql_locks *l, struct lock lock);
void sql_locks_release_all_for_session(struct sql_locks *l);

/* --- advisory locks in a statement that may be retried ---
 *
 * sql_locks_undo_attempt() restores the advisory locks that the session held at
 * sql_locks_begin_attempts(). No other session may get those locks meanwhile, so unlocks are sent
 * to the leader only by sql_locks_end_attempts(). The locks of an undone attempt are also kept
 * until then. The next attempt holds row locks, so waiting for the advisory locks again could
 * deadlock. */

void sql_locks_begin_attempts(struct sql_locks *l);
void sql_locks_undo_attempt(struct sql_locks *l);
void sql_locks_end_attempts(struct sql_locks *l);

#endif
