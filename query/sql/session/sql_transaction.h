/* SPDX-License-Identifier: Apache-2.0 */
/* The transaction of a session: statements get their read view from it and hand their changes to
 * it.
 *
 * One object serves all transactions of the session in turn. A transaction begins with the first
 * call that needs one. Outside a transaction block it ends with sql_transaction_finish() or
 * sql_transaction_fail(). Functions that return false or NULL have set the context's error.
 *
 * sql/changes/ implements these functions. */
#ifndef TIDEMARK_SQL_SESSION_SQL_TRANSACTION_H
#define TIDEMARK_SQL_SESSION_SQL_TRANSACTION_H

#include "locks/lock.h"
#include "proto/transaction.h"
#include "sql/session/sql_backend.h"

struct sql_locks;
struct sql_session;
struct sql_transaction;
struct table;
struct write_losses;

enum { SQL_SAVEPOINTS_MAX = 10000, SQL_DEFERRED_DEFINITIONS_MAX = 10000 };

/* Borrows all arguments until sql_transaction_close(). */
struct sql_transaction *sql_transaction_open(struct sql_session *session,
                                             const struct sql_backend *backend,
                                             struct sql_locks *locks);
/* Discards uncommitted changes. All read views must be released first. */
void sql_transaction_close(struct sql_transaction *t);

/* Returns the session's locks (sql/locks/sql_locks.h). */
struct sql_locks *sql_transaction_locks(const struct sql_transaction *t);
/* Applies DISABLE or ENABLE TRIGGER ALL for the rest of the session. A 'relation_id' of 0 enables
 * the triggers of all tables. */
void sql_transaction_set_triggers(struct sql_transaction *t, struct sql_context *c,
                                  uint64_t relation_id, bool disables);

/* --- A statement that changes tables whose writers take locks runs first, and takes its locks
 * afterwards. If what it has read has changed by then, it is undone and runs again, with those
 * locks.
 *
 *   begin_statement ──► run ──► end_attempt ──► end_statement
 *                        ▲──────────┘ true                      --- */

struct sql_execution;

void sql_transaction_begin_statement(struct sql_transaction *t, struct sql_execution *x);
/* Call it after each attempt, even a failed one, once its read view is released. Errors go to the
 * execution's context. Returns true if the statement must be retried, with the error cleared and
 * the changes undone. */
bool sql_transaction_end_attempt(struct sql_transaction *t);
void sql_transaction_end_statement(struct sql_transaction *t);
/* Call it before a statement that changes one row by its key takes its view. True: the view may be
 * stale, because the grant of the row's lock will serve as the read barrier (safety-rules.md L7). */
bool sql_transaction_skip_barrier(struct sql_transaction *t);
/* Lets the running INSERT share one lock request with its neighbours in a pipeline (L9). */
void sql_transaction_allow_postponing(struct sql_transaction *t);
/* Takes the locks and checks the keys of the postponed INSERTs, and releases their responses. Call
 * it before any other statement and before a commit. After an error the transaction must fail. */
bool sql_transaction_settle_postponed(struct sql_transaction *t, struct sql_context *c);
/* Call it before each WITH item and before the main statement. They all share one read view. */
void sql_transaction_begin_part(struct sql_transaction *t, bool has_several_changes);
/* Blocks even those writers of the table that take no lock, until the transaction ends. The
 * transaction must hold a table lock that conflicts with ROW EXCLUSIVE and with itself. */
bool sql_transaction_stop_writers(struct sql_transaction *t, struct sql_context *c,
                                  const struct table *table);
/* The running statement. */
struct sql_execution *sql_transaction_execution(const struct sql_transaction *t);
/* Fails with 40001 and the reason 'why'. If it can, the session retries the statement instead of
 * reporting the error. */
bool sql_transaction_ask_rerun(struct sql_transaction *t, struct sql_context *c, const char *why);
/* Finds a table that the statement is bound to in another catalog, such as that of a newer snapshot.
 * If it was dropped, rewritten or altered, returns NULL after sql_transaction_ask_rerun(). */
const struct table *sql_transaction_find_bound(struct sql_transaction *t, struct sql_context *c,
                                               const struct catalog *catalog, uint64_t id,
                                               uint32_t version);
/* Registers a lock that the running statement must acquire before its changes take effect. */
void sql_transaction_want_lock(struct sql_transaction *t, struct lock lock);
/* Registers a table lock, like sql_transaction_want_lock(). When it is granted, the table's
 * definition must still be 'table'. */
void sql_transaction_want_table(struct sql_transaction *t, const struct table *table,
                                enum lock_mode mode);
/* Rules out a retry, for a statement that is about to send or receive data. Acquires the locks
 * registered so far. A later conflict fails the statement with 40001. */
bool sql_transaction_forbid_rerun(struct sql_transaction *t, struct sql_context *c);
/* Keeps the snapshot from advancing. Call it when the running statement reads a replacing table. */
void sql_transaction_fix_snapshot(struct sql_transaction *t);
/* Under READ COMMITTED, moves the snapshot to the present. No statement may be reading. */
bool sql_transaction_refresh(struct sql_transaction *t, struct sql_context *c);
/* Such as "read committed". */
const char *sql_transaction_isolation(const struct sql_transaction *t);

/* 'I' outside a transaction block, 'T' in one, 'E' in a failed one. */
char sql_transaction_status(const struct sql_transaction *t);
bool sql_transaction_is_read_only(const struct sql_transaction *t);

/* Returns the catalog to bind statements to, without waiting: the snapshot's if there is one, or
 * else the node's latest. The caller owns one reference. */
struct catalog *sql_transaction_catalog(struct sql_transaction *t);
/* The snapshot with the transaction's own writes so far. The view stays valid and unchanged until
 * it is released, also past the end of the transaction. */
struct tsdb_view *sql_transaction_view(struct sql_transaction *t, struct sql_context *c,
                                       bool stale);
void sql_transaction_release(struct sql_transaction *t, struct tsdb_view *view);

/* Adds an encoded WriteRequest for 'table'. Takes the memory of 'request' and leaves it empty, also
 * on failure. Needs no view. Fails with 54000 if the transaction grows too large. For a
 * materialized view the request is a log.v1.RollupChange. */
bool sql_transaction_write(struct sql_transaction *t, struct sql_context *c,
                           const struct table *table, struct buf *request);

/* Adds a delete or a tag change, whose keys and values are in 'body'. Takes the memory of 'body',
 * even on failure. Fills in the table of 'change'. */
bool sql_transaction_change(struct sql_transaction *t, struct sql_context *c,
                            const struct table *table, enum step_kind kind,
                            struct series_change change, struct buf *body);

/* Adds an update of individual rows, or a delete if 'new_rows' is empty. Both buffers are encoded
 * WriteRequests as in proto/row_change.h. They may be modified, but the caller still owns them. If
 * 'old_rows' is empty, it takes the memory of 'new_rows' and inserts them. The caller has applied
 * sql/dml/row_rules.h. */
bool sql_transaction_change_rows(struct sql_transaction *t, struct sql_context *c,
                                 const struct table *table, size_t row_count, struct buf *old_rows,
                                 struct buf *new_rows);

size_t sql_transaction_size(const struct sql_transaction *t); /* bytes of the uncommitted changes */
/* A cluster setting as the node has it now. */
int64_t sql_transaction_setting(const struct sql_transaction *t, enum setting_key key);
/* Returns the transaction's id (proto/transaction.h), or 0 if it has none. With 'reserves', assigns
 * an id if necessary. */
uint64_t sql_transaction_id(struct sql_transaction *t, struct sql_context *c, bool reserves);
/* Returns the log index of the transaction's snapshot, taking one if necessary. Returns 0 after an
 * error. */
uint64_t sql_transaction_snapshot_index(struct sql_transaction *t, struct sql_context *c);
/* Whether no transaction block is open, and nothing has been read or changed yet. */
bool sql_transaction_is_fresh(const struct sql_transaction *t);
/* Whether the commit can fail because of a concurrent change of rows or definitions. */
bool sql_transaction_may_conflict(const struct sql_transaction *t);

/* A schema change of a database or table. */
struct sql_definition {
    enum command_kind kind;
    struct bytes body;
    const char *statement; /* for messages: "DROP TABLE" */
    /* The change discards data, so it is deferred to the commit, as are all schema changes after
     * it. Other changes take effect at once. The transaction's later statements see both kinds. */
    bool destructive;
    /* The statement's next ALTER_TABLE command. The list is applied
     * atomically, and 'destructive' in its first item covers all items. */
    const struct sql_definition *next;
};

/* Whether the transaction has a change of a table's definition or of rights that is deferred to the
 * commit. */
bool sql_transaction_has_definition_steps(const struct sql_transaction *t);

/* Makes a schema change. If the state machine rejects the command, returns false with that error in
 * 'refusal' and none in the context, so that the caller can choose the SQLSTATE or apply IF
 * EXISTS. */
bool sql_transaction_define(struct sql_transaction *t, struct sql_context *c,
                            const struct sql_definition *definition, struct err *refusal);

/* Returns the catalog that the next schema change applies to: the node's, plus the transaction's
 * deferred changes. The caller owns one reference. */
struct catalog *sql_transaction_definitions(struct sql_transaction *t);

/* Drops all temporary relations of the session, as a part of the transaction. */
void sql_transaction_drop_temporary(struct sql_transaction *t);

/* A callback that retries the only statement of a transaction. */
struct sql_rerun {
    bool (*run)(void *self, struct sql_context *c);
    void *self;
};

/* The end of a simple query, or a Sync: commits, unless a transaction block is open. */
bool sql_transaction_finish(struct sql_transaction *t, struct sql_context *c);
/* Warns of the rows and tag values that the commits since the last call have not kept. One
 * statement may commit many times, so the session calls this at the end of a request. */
void sql_transaction_warn_of_losses(struct sql_transaction *t);
/* Adds the counts of discarded rows and tag values to 'sum' instead of warning of them. */
void sql_transaction_take_losses(struct sql_transaction *t, struct write_losses *sum);
/* Like sql_transaction_finish(), but after a write conflict it takes a new snapshot and retries the
 * statement, for up to xact_retry_timeout. */
bool sql_transaction_finish_or_rerun(struct sql_transaction *t, struct sql_context *c,
                                     const struct sql_rerun *rerun);
/* After any error: a transaction block becomes failed, and any other transaction is rolled back. */
void sql_transaction_fail(struct sql_transaction *t);

#endif
