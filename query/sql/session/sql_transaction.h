/* SPDX-License-Identifier: Apache-2.0 */
/* The transaction of a session: statements get their view from it and hand their changes to it.
 *
 * One object serves all transactions of the session in turn. A transaction begins with the first
 * call that needs one. Outside a transaction block it ends with sql_transaction_finish() or
 * sql_transaction_fail(). Functions that return false or NULL have set the context's error.
 *
 * sql/transaction/ implements these functions. */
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

/* Borrows all until the close. */
struct sql_transaction *sql_transaction_open(struct sql_session *session,
                                             const struct sql_backend *backend,
                                             struct sql_locks *locks);
/* Discards what is not committed. All views must be released first. */
void sql_transaction_close(struct sql_transaction *t);

/* Those of the session (sql/locks/sql_locks.h). */
struct sql_locks *sql_transaction_locks(const struct sql_transaction *t);
/* DISABLE or ENABLE TRIGGER ALL, for the rest of the session. Relation 0 enables those of all. */
void sql_transaction_set_triggers(struct sql_transaction *t, struct sql_context *c,
                                  uint64_t relation_id, bool disables);

/* --- A statement that changes the new kinds of tables runs first, and takes its locks afterwards.
 * If what it has read has changed by then, it is undone and runs again, with those locks.
 *
 *   begin_statement ──► run ──► end_attempt ──► end_statement
 *                        ▲──────────┘ true                      --- */

struct sql_execution;

void sql_transaction_begin_statement(struct sql_transaction *t, struct sql_execution *x);
/* After each run, also a failed one, and after its view was released. Errors go to the execution's
 * context. True: the error is cleared, the changes are undone, and the statement must run again. */
bool sql_transaction_end_attempt(struct sql_transaction *t);
void sql_transaction_end_statement(struct sql_transaction *t);
/* Before each part of a statement with WITH. The parts share the statement's view. */
void sql_transaction_begin_part(struct sql_transaction *t, bool has_several_changes);
/* Until the transaction ends, also the writers of the table that take no lock have to wait. It must
 * hold a lock on the table that conflicts with ROW EXCLUSIVE and with itself. */
bool sql_transaction_stop_writers(struct sql_transaction *t, struct sql_context *c,
                                  const struct table *table);
struct sql_execution *sql_transaction_execution(const struct sql_transaction *t); /* that runs */
/* Fails with 40001 and that reason. The session runs the statement again instead, if it can. */
bool sql_transaction_ask_rerun(struct sql_transaction *t, struct sql_context *c, const char *why);
/* The running statement needs the lock before its changes count. */
void sql_transaction_want_lock(struct sql_transaction *t, struct lock lock);
/* The same for a table, whose definition must then still be this one. */
void sql_transaction_want_table(struct sql_transaction *t, const struct table *table,
                                enum lock_mode mode);
/* For a statement that is about to send or to read data. It takes the locks that it has wanted so
 * far. A later conflict fails the statement with 40001. */
bool sql_transaction_forbid_rerun(struct sql_transaction *t, struct sql_context *c);
/* The running statement reads a replacing table, so the snapshot no longer moves. */
void sql_transaction_fix_snapshot(struct sql_transaction *t);
/* Under READ COMMITTED, moves the snapshot to the present. No statement may be reading. */
bool sql_transaction_refresh(struct sql_transaction *t, struct sql_context *c);
const char *sql_transaction_isolation(const struct sql_transaction *t); /* "read committed" */

/* 'I' outside a transaction block, 'T' in one, 'E' in a failed one. */
char sql_transaction_status(const struct sql_transaction *t);
bool sql_transaction_is_read_only(const struct sql_transaction *t);

/* The catalog to bind statements to, without waiting: that of the snapshot if there is one, else
 * what the node has applied. One reference, the caller's. */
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

/* Adds a delete or a tag change. 'body' has its keys and values, and is taken as above. The
 * function sets the table of 'change'. */
bool sql_transaction_change(struct sql_transaction *t, struct sql_context *c,
                            const struct table *table, enum step_kind kind,
                            struct series_change change, struct buf *body);

/* Adds an update of single rows, or their removal if 'new_rows' is empty. Both are encoded
 * WriteRequests as in proto/row_change.h, which it may change but does not take. Without old rows
 * it takes the new ones, and writes them. The caller has applied sql/dml/row_rules.h. */
bool sql_transaction_change_rows(struct sql_transaction *t, struct sql_context *c,
                                 const struct table *table, size_t row_count, struct buf *old_rows,
                                 struct buf *new_rows);

size_t sql_transaction_size(const struct sql_transaction *t); /* of its steps */
/* A cluster setting as the node has it now. */
int64_t sql_transaction_setting(const struct sql_transaction *t, enum setting_key key);
/* The id of the transaction (proto/transaction.h); 0: it has none. With 'reserves' it gets one. */
uint64_t sql_transaction_id(struct sql_transaction *t, struct sql_context *c, bool reserves);
/* The index of its snapshot, which it takes if it has none. 0 after an error. */
uint64_t sql_transaction_snapshot_index(struct sql_transaction *t, struct sql_context *c);
/* Whether it is outside a block, and has neither read nor changed anything. */
bool sql_transaction_is_fresh(const struct sql_transaction *t);
/* Whether its commit can fail because of a concurrent change of rows or definitions. */
bool sql_transaction_may_conflict(const struct sql_transaction *t);

/* A change of a database or table. */
struct sql_definition {
    enum command_kind kind;
    struct bytes body;
    const char *statement; /* for messages: "DROP TABLE" */
    /* It loses data, so it waits for the commit, and so do all definitions after it. Any other
     * definition takes effect at once. The transaction's later statements see both kinds. */
    bool destructive;
    /* A further ALTER_TABLE of the statement, from cluster version 3 on. All take effect or none,
     * and the first says whether any is destructive. */
    const struct sql_definition *next;
};

/* Whether a definition of a table or of rights waits for the commit as a step. */
bool sql_transaction_has_definition_steps(const struct sql_transaction *t);

/* If the state refuses the command, returns false with that error in 'refusal' and none in the
 * context, so that the caller can choose the SQLSTATE or apply IF EXISTS. */
bool sql_transaction_define(struct sql_transaction *t, struct sql_context *c,
                            const struct sql_definition *definition, struct err *refusal);

/* The catalog that the next definition will change: the node's, with the definitions that wait for
 * the commit. One reference, the caller's. */
struct catalog *sql_transaction_definitions(struct sql_transaction *t);

/* Drops all temporary relations of the session, as a part of the transaction. */
void sql_transaction_drop_temporary(struct sql_transaction *t);

/* The only statement of a transaction, which can be run again. */
struct sql_rerun {
    bool (*run)(void *self, struct sql_context *c);
    void *self;
};

/* The end of a simple query, or a Sync: commits, unless a transaction block is open. */
bool sql_transaction_finish(struct sql_transaction *t, struct sql_context *c);
/* Warns of the rows and tag values that the commits since the last call have not kept. One
 * statement may commit many times, so the session calls this at the end of a request. */
void sql_transaction_warn_of_losses(struct sql_transaction *t);
/* Adds them to 'sum' instead. */
void sql_transaction_take_losses(struct sql_transaction *t, struct write_losses *sum);
/* The same. After a write conflict it takes a new snapshot and runs the statement again, for up to
 * xact_retry_timeout. */
bool sql_transaction_finish_or_rerun(struct sql_transaction *t, struct sql_context *c,
                                     const struct sql_rerun *rerun);
/* After any error: a transaction block becomes failed, and any other transaction is rolled back. */
void sql_transaction_fail(struct sql_transaction *t);

#endif
