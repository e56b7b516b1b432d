/* SPDX-License-Identifier: Apache-2.0 */
/* The internal state of a transaction, and the functions that its source files share.
 * transaction_invariants.c lists its valid states.
 *
 *   IMPLICIT ── BEGIN ──► BLOCK ── error ──► FAILED ── ROLLBACK TO ──► BLOCK
 *      ▲                    │                  │
 *      └────────────────────┴──────────────────┘  COMMIT or ROLLBACK
 *
 * Nothing leaves the node before the commit, except the definitions that take effect at once, and
 * the locks, counters and closures that statements need. */
#ifndef TIDEMARK_SQL_CHANGES_TRANSACTION_STATE_H
#define TIDEMARK_SQL_CHANGES_TRANSACTION_STATE_H

#include "base/index_map.h"
#include "proto/table_steps.h"
#include "sql/locks/sql_locks.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/session/sql_transaction.h"
#include "sql/temporary/temporary_tables.h"
#include "sql/transaction/transaction_parts.h"
#include "tsdb/store/write_batch.h"

enum sql_transaction_state { SQL_IMPLICIT, SQL_BLOCK, SQL_FAILED };
enum sql_access { SQL_ACCESS_DEFAULT, SQL_ACCESS_READ_ONLY, SQL_ACCESS_READ_WRITE };
enum sql_isolation { SQL_ISOLATION_DEFAULT, SQL_READ_COMMITTED, SQL_REPEATABLE_READ };

/* How far a transaction has got. A savepoint is a copy of this. */
struct sql_progress {
    size_t steps_size;
    size_t delete_count; /* number of deletes that cover all series of a table */
    bool has_changes;    /* some step is not a plain write */
    bool is_wide;        /* this and is_later_batch go into struct stamp */
    bool is_later_batch;
    bool deletes_by_tag; /* a DELETE has read a tag that others can change */
    uint64_t undo_rows;  /* rows updated or deleted */
    uint64_t undo_size;  /* bytes of the old values of updated and deleted rows */
    size_t deferred_count;
    size_t defined_count; /* DDL statements that took effect at once and cannot be rolled back */
    bool rows_first;      /* the steps come before the deferred definitions */
    enum sql_access access;
    bool has_versions;      /* a step names the version of its table */
    bool has_ordinary_rows; /* a step changes an ordinary table */
    bool
        has_checked_rows; /* a step's rows may depend on the stored rows of their series and time */
    size_t definition_count; /* number of DDL steps */
    size_t definitions_size;
    size_t definitions_end; /* offset in the steps at which the last DDL step ends */
    size_t checks_size;
    size_t check_count;
    bool has_deferred_checks;
    size_t checks_done; /* the checks before this offset have passed, or are deferred */
    size_t deferrals_size;
    size_t counter_count;
    size_t unlocked_count;
    /* Number of steps for temporary relations, which are stored separately. */
    size_t temporary_count;
};

/* The locks that the current attempt of a statement still has to take (statement_run.c). */
struct sql_wanted_locks {
    struct lock *locks;
    size_t count;
    size_t capacity;
    size_t row_count;
    size_t key_count;
    uint32_t escalated_id;  /* the last table whose row locks were escalated to a table lock */
    struct sql_list tables; /* struct sql_table_version, in the execution's arena */
};

/* What makes a statement's view current (safety-rules.md L7 and L8).
 *
 *   USUAL ── the barrier is skipped ──► AWAITED ── its row is locked ──► GRANTED
 *     ▲────────────────────────────────────┴── no change, or an error ─────┘ */
enum sql_barrier { SQL_BARRIER_USUAL, SQL_BARRIER_AWAITED, SQL_BARRIER_GRANTED };

/* A running statement. It may run nested statements. */
struct sql_statement_run {
    struct sql_statement_run *outer;
    struct sql_execution *execution;
    struct sql_progress start;
    unsigned attempt;
    enum sql_barrier barrier;
    size_t lock_savepoint;  /* the transaction's locks when the barrier was skipped */
    uint64_t spared_id;     /* the table of sql_spare_inserts(), or 0 */
    size_t kept_lock_count; /* the first locks, which a commit within the statement keeps */
    bool is_first;          /* the transaction was fresh when the statement began */
    bool only_inserts;      /* the statement is an INSERT or COPY without changes in WITH */
    bool may_postpone;
    bool has_new_snapshot; /* the statement has renewed the snapshot, or was given a current one */
    /* The statement has advanced the snapshot at least to this node's applied index. */
    bool has_moved;
    /* Reads a replacing table, so the snapshot is fixed once the statement ends. */
    bool reads_replacing;
    bool is_final; /* the statement can no longer be rerun */
    bool wants_rerun;
    bool has_skipped; /* SKIP LOCKED has met a locked row */
    /* SKIP LOCKED is the only reason for the rerun, so no newer snapshot is needed. */
    bool only_skips;
    const struct sql_conflict_plan *upsert; /* NULL without ON CONFLICT */
    uint64_t upsert_index;       /* log index of the view in which ON CONFLICT looked up keys */
    uint64_t actions_index;      /* log index of the view of the first referential action */
    bool moves_rows;             /* the step being added updates a time, a tag or a key */
    bool copies_rows;            /* the steps being added only rewrite unchanged rows */
    bool is_action;              /* the statement is a referential action of a foreign key */
    bool changes_rows;           /* the statement has updated or deleted single rows */
    const struct table *changed; /* the last table in which the statement updated or deleted rows */
    /* If set, the user's right on this table authorizes the statement's changes. */
    const struct table *parent;

    struct sql_wanted_locks wanted;
    /* State of FOR UPDATE and similar clauses; NULL until needed. */
    struct sql_row_locks *row_locks;
    struct index_map checks; /* offsets of the statement's key checks, to avoid duplicates */
    struct sql_row_rules *row_rules; /* cached CHECK constraints, in the execution's arena */
    const struct sql_query *returning;
    bool overwrites_rows;          /* the rows being written are updates of ON CONFLICT */
    const struct sql_rows *joined; /* columns of joined tables that RETURNING reads; may be NULL */
    /* For each row given to the row rules: its row number in 'joined'. */
    const uint32_t *joined_rows;

    bool has_parts; /* the statement runs as several WITH parts; see sql_transaction_begin_part() */
    struct sql_list part_tables;  /* struct table: the tables that the WITH parts have changed */
    uint32_t earlier_table_count; /* entries of part_tables from before the running part */
    bool has_several_changes;
    struct sql_list part_changes; /* rows that the WITH parts have written; see earlier_changes.h */
    uint32_t earlier_change_count; /* entries of part_changes from before the running part */
};

/* What a rerun of the latest statement restores in the session. */
struct sql_attempts {
    bool is_open;     /* the statement may still run again */
    bool is_retrying; /* the commit is rerunning the statement */
    struct sql_variables_savepoint *variables;
};

struct sql_savepoint {
    char *name;
    struct sql_progress progress;
    struct sql_session_savepoint session;
    size_t lock_savepoint;
    size_t closure_count;
};

/* The stack of savepoints, managed by control.c. */
struct sql_savepoints {
    struct sql_savepoint *items;
    size_t count;
    size_t capacity;
};

struct sql_transaction {
    struct sql_session *session;
    const struct sql_backend *backend;
    struct sql_locks *locks;
    enum sql_transaction_state state;
    enum sql_isolation isolation;
    uint64_t id;     /* transaction id; 0: none reserved yet */
    bool conflicted; /* the last commit has failed with a write conflict */
    bool shown;      /* the transaction is listed in pg_stat_activity */

    struct buf steps; /* the encoded changes; see proto/transaction.h */
    struct sql_progress now;
    struct sql_savepoints savepoints;
    struct sql_statement_run *statement; /* the innermost; NULL: none is running */
    struct sql_attempts attempts;
    struct sql_postponed *postponed; /* one allocation; NULL: no INSERT awaits its locks */

    struct sql_reads reads;
    struct sql_definition_steps definitions;
    struct sql_deferred_commands deferred;
    struct sql_own_counters counters;
    struct sql_closures closures;
    struct sql_written_tables written;
    struct sql_key_checks keys;
    struct sql_temporary temporary;

    /* Losses of committed writes, such as expired rows, not yet reported to the client. */
    struct write_losses losses;
    struct write_batch batch; /* scratch space for validating writes */
    struct sql_settings settings;
    struct sql_context memory; /* memory accounting for the steps and the overlays */
    size_t steps_accounted;
};

/* --- transaction_invariants.c --- */

void sql_transaction_set_state(struct sql_transaction *t, enum sql_transaction_state next);
/* Call after the running statement has succeeded. A broken invariant fails the statement with
 * SQLSTATE XX000. */
void sql_transaction_check_invariants(const struct sql_transaction *t, struct sql_context *c);

/* --- sql_transaction.c --- */

/* Changes an accounted memory size from *accounted to 'size'. Returns false, with the error in 'c',
 * if a memory limit is exceeded. */
bool sql_transaction_account(struct sql_transaction *t, struct sql_context *c, size_t *accounted,
                             size_t size);
/* Marks the error that was just set as caused by an oversized transaction, and adds a hint on what
 * to do. */
void sql_transaction_blame_size(struct sql_context *c);
/* Checks that 'size' more bytes of steps fit in the transaction. Fails with SQLSTATE 54000
 * otherwise. */
bool sql_transaction_has_space(struct sql_transaction *t, struct sql_context *c, size_t size);
/* Publishes the transaction's id, snapshot and undo size for pg_stat_activity and pg_stat_undo. */
void sql_transaction_show(struct sql_transaction *t);
/* Adds a step, and takes ownership of 'body'. 'table' is the table whose rows the step changes, or
 * NULL for other steps. */
bool sql_transaction_add_step(struct sql_transaction *t, struct sql_context *c,
                              const struct table *table, enum step_kind kind, struct buf *body);
/* Proposes a command. If it is refused because the locks were lost, and they can be taken again,
 * it is proposed again. */
enum err_code sql_transaction_send(struct sql_transaction *t, enum command_kind kind,
                                   struct bytes body, struct tsdb_result *result, struct err *e);
/* Proposes a TABLE_CONTROL command. 'result' may be NULL. */
enum err_code sql_transaction_control(struct sql_transaction *t, const struct table_control *k,
                                      struct tsdb_result *result, struct err *e);
/* Undoes everything after the point 'to', and warns about DDL that has already taken effect and
 * stays. */
void sql_transaction_rewind(struct sql_transaction *t, const struct sql_progress *to);
void sql_transaction_keep_savepoints(struct sql_transaction *t, size_t count);
/* Commits the transaction. The transaction ends even if the commit fails. */
bool sql_transaction_commit(struct sql_transaction *t, struct sql_context *c,
                            const struct sql_rerun *rerun);
/* As sql_transaction_begin_statement(), for a referential action of the running statement. */
void sql_transaction_begin_action(struct sql_transaction *t, struct sql_execution *x);
/* Undoes what the latest statement has done to advisory locks and settings, before its rerun. */
void sql_transaction_undo_attempt(struct sql_transaction *t);
/* Makes the latest statement's changes to advisory locks and settings final. */
void sql_transaction_end_attempts(struct sql_transaction *t);
void sql_transaction_roll_back(struct sql_transaction *t);

/* --- snapshot.c --- */

bool sql_transaction_pin(struct sql_transaction *t, struct sql_context *c, bool stale);
/* Whether a newer view may become the snapshot now. */
bool sql_transaction_may_move(struct sql_transaction *t);
/* sql_transaction_pin_newer() pins a view that includes log entry 'index'. With SQL_ALL_COMMITS,
 * the view includes every acknowledged change. */
#define SQL_ALL_COMMITS UINT64_MAX
struct tsdb_view *sql_transaction_pin_newer(struct sql_transaction *t, struct sql_context *c,
                                            uint64_t index);
/* Whether the transaction has only added rows whose meaning no concurrent change of rows affects. */
bool sql_transaction_only_appends(struct sql_transaction *t);
/* Checks the steps from byte 'offset' on for conflicts with changes up to the view 'now'. A
 * conflict fails with SQLSTATE 40001. */
bool sql_transaction_check_conflicts(struct sql_transaction *t, struct sql_context *c,
                                     const struct tsdb_view *now, size_t offset);
/* Makes a pinned view the snapshot. Takes ownership of the view, even on failure. 'is_checked'
 * means that the steps are known to have no conflict up to that view. */
bool sql_transaction_move_snapshot(struct sql_transaction *t, struct sql_context *c,
                                   struct tsdb_view *view, bool is_checked);
/* Returns the current snapshot, without advancing it, overlaid with the transaction's changes.
 * Release it like any other view. */
struct tsdb_view *sql_transaction_own_view(struct sql_transaction *t, struct sql_context *c);
/* Pins a view as sql_transaction_pin_newer() does. The view becomes the snapshot, or
 * t->reads.present if the snapshot cannot advance. */
bool sql_transaction_see_present(struct sql_transaction *t, struct sql_context *c, uint64_t index);
/* Like sql_transaction_own_view(), but based on t->reads.present, which must be set. */
struct tsdb_view *sql_transaction_present_view(struct sql_transaction *t, struct sql_context *c);
/* Later views and plans use this catalog. Takes the reference. */
void sql_transaction_use_catalog(struct sql_transaction *t, struct catalog *catalog);
/* That catalog, or else the snapshot's. It lacks the transaction's own definitions. */
struct catalog *sql_transaction_base_catalog(const struct sql_transaction *t);
void sql_transaction_drop_overlay(struct sql_transaction *t);
/* Drops the overlays that have more than that many bytes of the steps. */
void sql_transaction_rewind_overlays(struct sql_transaction *t, size_t steps_size);
void sql_transaction_drop_snapshot(struct sql_transaction *t);

/* --- definitions.c --- */

/* As sql_transaction_definitions(), without the temporary relations. */
struct catalog *sql_transaction_shared_definitions(struct sql_transaction *t);
/* For a statement that needs the stored levels of a database's history. If the transaction's KEEP
 * of that database adds levels, commits that KEEP ahead of it and asks for a rerun. A rollback then
 * warns that the KEEP stays. Returns whether the statement can go on. */
bool sql_transaction_commit_levels(struct sql_transaction *t, struct sql_context *c,
                                   const char *database);
/* Forgets the deferred definitions from number 'count' on. */
void sql_transaction_keep_deferred(struct sql_transaction *t, size_t count);

/* --- definition_steps.c --- */

/* Returns 'base' with the transaction's DDL steps applied, up to the first that fails. The result
 * is borrowed until the next call into definition_steps.c. */
struct catalog *sql_transaction_defined_on(struct sql_transaction *t, struct catalog *base);
/* Adds a definition. If the catalog refuses it, returns false with that error in 'refusal' and
 * none in the context. */
bool sql_transaction_add_definition(struct sql_transaction *t, struct sql_context *c,
                                    const struct definition_step *d, struct err *refusal);
void sql_transaction_forget_defined(struct sql_transaction *t);
uint64_t sql_transaction_new_table_id(struct sql_transaction *t, struct sql_context *c);

/* --- closures.c --- */

/* Keeps others from changing the table, and makes the snapshot show all its rows. */
bool sql_transaction_close_table(struct sql_transaction *t, struct sql_context *c,
                                 const struct table *table);
/* Creates the table 'hidden', closed to other sessions, to receive the rows of 'table'. Returns the
 * log index of that closure, or 0 on error. */
uint64_t sql_transaction_begin_filling(struct sql_transaction *t, struct sql_context *c,
                                       const struct table *hidden, const struct table *table);
/* Appends the steps that reopen the tables that the transaction has closed. They must precede all
 * other steps. */
void sql_transaction_put_reopenings(const struct sql_transaction *t, struct buf *steps);
/* Keeps the first 'count' closures and reopens the tables of the rest, unless a commit has already
 * reopened them. */
void sql_transaction_keep_closures(struct sql_transaction *t, size_t count);
/* If another session has closed the table, waits until it is open and asks for a rerun. */
bool sql_transaction_await_open(struct sql_transaction *t, struct sql_context *c,
                                const struct table *table);
/* If another session has closed the relation, waits until it is open. False: there was no need
 * to wait, or there is an error. */
bool sql_transaction_await_closure(struct sql_transaction *t, struct sql_context *c,
                                   const struct table *relation);
/* Whether the steps have become invalid because another session has altered their table. */
bool sql_transaction_has_outdated_steps(struct sql_transaction *t);
/* Call after the steps were refused, with the error in 'c'. If another session has closed one of
 * their tables, waits and returns true, and the caller proposes them again. If a table was altered,
 * turns the error into a conflict. */
bool sql_transaction_await_refused(struct sql_transaction *t, struct sql_context *c);

/* --- transaction_counters.c --- */

/* Starts a private counter for a relation that the transaction has just created. */
void sql_transaction_own_counter(struct sql_transaction *t, const struct table *relation);
/* If the options of a sequence change, the transaction takes over its counter at the current value.
 * Other sessions that need values wait until the transaction ends. */
bool sql_transaction_follow_sequence(struct sql_transaction *t, struct sql_context *c,
                                     const struct table *before, const struct table *after);
/* Whether this transaction has created the relation, so that no other session knows it. */
bool sql_transaction_has_created(const struct sql_transaction *t, uint64_t relation_id);
/* Allocates between 1 and 'count' consecutive row ids, starting at *first. Returns their number, or
 * 0 after an error. */
uint64_t sql_transaction_take_row_ids(struct sql_transaction *t, struct sql_context *c,
                                      const struct table *table, uint64_t count, int64_t *first);
/* Appends the steps that publish the transaction's private counters. */
void sql_transaction_put_counters(const struct sql_transaction *t, struct buf *steps);

/* --- statement_run.c --- */

/* Acquires the locks that the statement has asked for, and checks that its steps are still
 * valid. */
bool sql_transaction_take_locks(struct sql_transaction *t, struct sql_context *c);
/* Whether an earlier WITH item of the running statement has changed the table. */
bool sql_transaction_revisits(const struct sql_transaction *t, const struct table *table);
/* Records that the running statement changes rows of the table. */
void sql_transaction_note_table(struct sql_transaction *t, const struct table *table);
/* Takes the locks, runs the referential actions and checks the keys of the running statement. */
bool sql_transaction_settle(struct sql_transaction *t, struct sql_context *c);

/* --- postponed_inserts.c --- */

/* Takes over the locks and key checks of the running statement, if it can. It may set an error. */
bool sql_transaction_postpone(struct sql_transaction *t, struct sql_context *c);

/* --- row_locks.c --- */

/* The key of a row's lock. 'time' is the stored time or the row id. */
uint64_t sql_row_lock_key(const struct table *table, int64_t time, uint64_t series_hash);

/* Requests the row locks of NOWAIT and SKIP LOCKED, and raises *index to the log index of the
 * grant. */
bool sql_row_locks_try(struct sql_transaction *t, struct sql_context *c, uint64_t *index);
/* Whether the rows that the statement has selected are the same in that view. */
bool sql_row_locks_check(struct sql_transaction *t, struct sql_context *c,
                         const struct tsdb_view *now);
/* sql_row_locks_reset() prepares for a rerun, and keeps the set of skipped rows. Both functions
 * accept NULL. */
void sql_row_locks_reset(struct sql_row_locks *r);
void sql_row_locks_close(struct sql_row_locks *r);

/* --- commit.c --- */

/* Fails with 40001, for a concurrent change of rows. */
bool sql_transaction_fail_conflict(struct sql_transaction *t, struct sql_context *c,
                                   const struct err *e);
/* Sets the error for refused steps. If concurrent DDL is the cause, the SQLSTATE is 40001. */
bool sql_transaction_fail_commit(struct sql_transaction *t, struct sql_context *c,
                                 const struct err *e);
/* After a commit with definition steps: waits until they are durable, and applied on this node. */
void sql_transaction_finish_definitions(struct sql_transaction *t);
/* Proposes the steps and the deferred definitions, and drops the snapshot. */
bool sql_transaction_propose(struct sql_transaction *t, struct sql_context *c);

#endif
