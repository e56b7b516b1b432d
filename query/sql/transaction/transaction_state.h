/* SPDX-License-Identifier: Apache-2.0 */
/* A transaction, as the sources of this folder share it. transaction_invariants.c lists its valid
 * states.
 *
 *   IMPLICIT ── BEGIN ──► BLOCK ── error ──► FAILED ── ROLLBACK TO ──► BLOCK
 *      ▲                    │                  │
 *      └────────────────────┴──────────────────┘  COMMIT or ROLLBACK
 *
 * Nothing leaves the node before the commit, except the definitions that take effect at once, and
 * the locks, counters and closures that statements need. */
#ifndef TIDEMARK_SQL_CHANGES_TRANSACTION_STATE_H
#define TIDEMARK_SQL_CHANGES_TRANSACTION_STATE_H

#include "proto/table_steps.h"
#include "sql/locks/sql_locks.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/session/sql_transaction.h"
#include "sql/temporary/temporary_tables.h"
#include "sql/transaction/transaction_parts.h"
#include "tsdb/core/index_map.h"
#include "tsdb/store/write_batch.h"

enum sql_transaction_state { SQL_IMPLICIT, SQL_BLOCK, SQL_FAILED };
enum sql_access { SQL_ACCESS_DEFAULT, SQL_ACCESS_READ_ONLY, SQL_ACCESS_READ_WRITE };
enum sql_isolation { SQL_ISOLATION_DEFAULT, SQL_READ_COMMITTED, SQL_REPEATABLE_READ };

/* How far a transaction has got. A savepoint is a copy of this. */
struct sql_progress {
    size_t steps_size;
    size_t delete_count; /* of all series of a table */
    bool has_changes;    /* a step is no write */
    uint64_t undo_rows;  /* updated and deleted */
    uint64_t undo_size;  /* of their old values */
    size_t deferred_count;
    size_t defined_count; /* definitions that have taken effect */
    bool rows_first;      /* the steps come before the deferred definitions */
    enum sql_access access;
    bool has_versions;       /* a step names the version of its table */
    bool has_ordinary_rows;  /* a step changes an ordinary table */
    size_t definition_count; /* of those that are steps */
    size_t definitions_size;
    size_t definitions_end; /* in the steps, of the last definition */
    size_t checks_size;
    size_t check_count;
    bool has_deferred_checks;
    size_t checks_done; /* the checks before this offset have passed, or are deferred */
    size_t deferrals_size;
    size_t counter_count;
    size_t unlocked_count;
    size_t temporary_count; /* steps for temporary relations, which are not among the others */
};

/* statement_run.c: what an attempt still has to lock. */
struct sql_wanted_locks {
    struct lock *locks;
    size_t count;
    size_t capacity;
    size_t row_count;
    size_t key_count;
    uint32_t escalated_id;  /* of the last table whose lock has replaced those of its rows */
    struct sql_list tables; /* struct sql_table_version, in the execution's arena */
};

/* A statement that is running. It may run others. */
struct sql_statement_run {
    struct sql_statement_run *outer;
    struct sql_execution *execution;
    struct sql_progress start;
    unsigned attempt;
    bool has_new_snapshot; /* it has renewed the snapshot, or was given a current one */
    bool has_moved;        /* it has moved the snapshot at least to what this node had applied */
    bool reads_replacing;  /* the snapshot is fixed from its end on */
    bool is_final;         /* it cannot run again */
    bool wants_rerun;
    bool has_skipped; /* SKIP LOCKED has met a locked row */
    bool only_skips;  /* that is the only reason for a rerun, so it needs no newer snapshot */
    const struct sql_conflict_plan *upsert; /* NULL: it has no ON CONFLICT */
    uint64_t upsert_index;                  /* of the view in which it has looked for keys */
    uint64_t actions_index;                 /* of the view of its first referential action */
    bool copies_rows;                       /* its steps store rows again that do not change */
    bool is_action;                         /* a referential action */
    bool changes_rows;                      /* it has updated or deleted single rows */
    const struct table *changed; /* the last table whose rows it has changed or removed */
    const struct table *parent;  /* if set, the right on this table admits its changes */

    struct sql_wanted_locks wanted;
    struct sql_row_locks *row_locks; /* of FOR UPDATE; NULL: none so far */
    struct index_map checks;         /* offsets of its key checks, to note each once */
    struct sql_row_rules *row_rules; /* in the execution's arena */
    const struct sql_query *returning;
    const struct sql_rows *joined; /* the further columns that it reads; may be NULL */
    const uint32_t *joined_rows;   /* of those, the row for each one that the rules get */

    bool has_parts;               /* see sql_transaction_begin_part() */
    struct sql_list part_tables;  /* struct table: those that its parts have changed */
    uint32_t earlier_table_count; /* of them, before the running part */
    bool has_several_changes;
    struct sql_list part_changes;  /* parts/earlier_changes.h */
    uint32_t earlier_change_count; /* of them, before the running part */
};

/* What a rerun of the latest statement restores in the session. */
struct sql_attempts {
    bool is_open;     /* the statement may still run again */
    bool is_retrying; /* its commit is running it again */
    struct sql_variables_savepoint *variables;
};

struct sql_savepoint {
    char *name;
    struct sql_progress progress;
    struct sql_session_savepoint session;
    size_t lock_savepoint;
    size_t closure_count;
};

/* control.c */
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
    uint64_t id;     /* 0: it has reserved none */
    bool conflicted; /* the last commit has failed with a write conflict */
    bool shown;      /* in pg_stat_activity */

    struct buf steps; /* proto/transaction.h */
    struct sql_progress now;
    struct sql_savepoints savepoints;
    struct sql_statement_run *statement; /* the innermost; NULL: none is running */
    struct sql_attempts attempts;

    struct sql_reads reads;
    struct sql_definition_steps definitions;
    struct sql_deferred_commands deferred;
    struct sql_own_counters counters;
    struct sql_closures closures;
    struct sql_key_checks keys;
    struct sql_temporary temporary;

    struct write_losses losses; /* of commits that the client has not been warned of */
    struct write_batch batch;   /* to check writes */
    struct sql_settings settings;
    struct sql_context memory; /* accounts for the steps and the overlays */
    size_t steps_accounted;
};

/* --- transaction_invariants.c --- */

void sql_transaction_set_state(struct sql_transaction *t, enum sql_transaction_state next);
/* After the running statement has succeeded. A broken invariant fails it with XX000. */
void sql_transaction_check_invariants(const struct sql_transaction *t, struct sql_context *c);

/* --- sql_transaction.c --- */

/* Records a change of size. False: a memory limit is passed, and 'c' has the error. */
bool sql_transaction_account(struct sql_transaction *t, struct sql_context *c, size_t *accounted,
                             size_t size);
/* Makes the error that was just set one of a transaction that is too large, and names the cure. */
void sql_transaction_blame_size(struct sql_context *c);
/* Whether that many more bytes of steps fit in the transaction. Else it fails with 54000. */
bool sql_transaction_has_space(struct sql_transaction *t, struct sql_context *c, size_t size);
/* Tells pg_stat_activity and pg_stat_undo its id, its snapshot and its undo. */
void sql_transaction_show(struct sql_transaction *t);
/* Adds a step, and takes 'body'. 'table' is that of a step that changes rows, else NULL. */
bool sql_transaction_add_step(struct sql_transaction *t, struct sql_context *c,
                              const struct table *table, enum step_kind kind, struct buf *body);
/* Proposes a TABLE_CONTROL command. 'result' may be NULL. */
enum err_code sql_transaction_control(struct sql_transaction *t, const struct table_control *k,
                                      struct tsdb_result *result, struct err *e);
/* Undoes all after 'to', and warns of the definitions that stay. */
void sql_transaction_rewind(struct sql_transaction *t, const struct sql_progress *to);
void sql_transaction_keep_savepoints(struct sql_transaction *t, size_t count);
/* Both end the transaction, also if the commit fails. */
bool sql_transaction_commit(struct sql_transaction *t, struct sql_context *c,
                            const struct sql_rerun *rerun);
/* As sql_transaction_begin_statement(), for a referential action of the running statement. */
void sql_transaction_begin_action(struct sql_transaction *t, struct sql_execution *x);
/* Undoes what the latest statement has done to advisory locks and settings, before its rerun. */
void sql_transaction_undo_attempt(struct sql_transaction *t);
/* Makes those effects final. */
void sql_transaction_end_attempts(struct sql_transaction *t);
void sql_transaction_roll_back(struct sql_transaction *t);

/* --- snapshot.c --- */

bool sql_transaction_pin(struct sql_transaction *t, struct sql_context *c, bool stale);
/* Whether a newer view may become the snapshot now. */
bool sql_transaction_may_move(struct sql_transaction *t);
/* A view that has the entry 'index'. With SQL_ALL_COMMITS it has every acknowledged change. */
#define SQL_ALL_COMMITS UINT64_MAX
struct tsdb_view *sql_transaction_pin_newer(struct sql_transaction *t, struct sql_context *c,
                                            uint64_t index);
/* Whether the steps from that offset on have no conflict up to the view. Else it fails with 40001. */
bool sql_transaction_check_conflicts(struct sql_transaction *t, struct sql_context *c,
                                     const struct tsdb_view *now, size_t offset);
/* Makes a pinned view the snapshot, and takes it, also on failure. 'is_checked': no step has a
 * conflict up to it. */
bool sql_transaction_move_snapshot(struct sql_transaction *t, struct sql_context *c,
                                   struct tsdb_view *view, bool is_checked);
/* The snapshot as it is, with the transaction's changes. Release it as any other view. */
struct tsdb_view *sql_transaction_own_view(struct sql_transaction *t, struct sql_context *c);
/* Takes a view as sql_transaction_pin_newer() does. It becomes the snapshot, or the present if the
 * snapshot has to stay. */
bool sql_transaction_see_present(struct sql_transaction *t, struct sql_context *c, uint64_t index);
/* As sql_transaction_own_view(), for the present. There must be one. */
struct tsdb_view *sql_transaction_present_view(struct sql_transaction *t, struct sql_context *c);
/* Later views and plans use this catalog. Takes the reference. */
void sql_transaction_use_catalog(struct sql_transaction *t, struct catalog *catalog);
void sql_transaction_drop_overlay(struct sql_transaction *t);
/* Drops the overlays that have more than that many bytes of the steps. */
void sql_transaction_rewind_overlays(struct sql_transaction *t, size_t steps_size);
void sql_transaction_drop_snapshot(struct sql_transaction *t);

/* --- definitions.c --- */

/* As sql_transaction_definitions(), without the temporary relations. */
struct catalog *sql_transaction_shared_definitions(struct sql_transaction *t);
/* Forgets the deferred definitions from number 'count' on. */
void sql_transaction_keep_deferred(struct sql_transaction *t, size_t count);

/* --- definition_steps.c --- */

/* 'base' with the transaction's definition steps, as far as they fit it. Borrowed until the next
 * call of this file. */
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
/* Creates 'hidden' to take the rows of 'table'. Returns the index of its closure, or 0. */
uint64_t sql_transaction_begin_filling(struct sql_transaction *t, struct sql_context *c,
                                       const struct table *hidden, const struct table *table);
/* Appends the steps that end its closures, which must precede all others. */
void sql_transaction_put_reopenings(const struct sql_transaction *t, struct buf *steps);
/* Ends those from number 'count' on, unless a commit has ended them. */
void sql_transaction_keep_closures(struct sql_transaction *t, size_t count);
/* If another session has closed the table, waits until it is open and asks for a rerun. */
bool sql_transaction_await_open(struct sql_transaction *t, struct sql_context *c,
                                const struct table *table);
/* If another session has closed the relation, waits until it is open. False: there was no need
 * to wait, or there is an error. */
bool sql_transaction_await_closure(struct sql_transaction *t, struct sql_context *c,
                                   const struct table *relation);
/* Whether steps that are invalid now are so because another session has altered their table. */
bool sql_transaction_has_outdated_steps(struct sql_transaction *t);
/* After the state has refused the steps, with the error in 'c'. If one of their tables is closed, it
 * waits and returns true: propose them again. If one was altered, the error becomes a conflict. */
bool sql_transaction_await_refused(struct sql_transaction *t, struct sql_context *c);

/* --- transaction_counters.c --- */

/* The relation is new, so the transaction counts for it. */
void sql_transaction_own_counter(struct sql_transaction *t, const struct table *relation);
/* If the options of a sequence change, the transaction counts on from where others have left it.
 * Their draws wait until it ends. */
bool sql_transaction_follow_sequence(struct sql_transaction *t, struct sql_context *c,
                                     const struct table *before, const struct table *after);
/* Whether no other session knows the relation. */
bool sql_transaction_has_created(const struct sql_transaction *t, uint64_t relation_id);
/* Returns from 1 to 'count' row ids, from *first on; 0 after an error. */
uint64_t sql_transaction_take_row_ids(struct sql_transaction *t, struct sql_context *c,
                                      const struct table *table, uint64_t count, int64_t *first);
/* Appends the steps that publish its counters. */
void sql_transaction_put_counters(const struct sql_transaction *t, struct buf *steps);

/* --- statement_run.c --- */

/* Takes the wanted locks, and makes sure that the statement's steps still hold. */
bool sql_transaction_take_locks(struct sql_transaction *t, struct sql_context *c);
/* Whether an earlier part of the running statement has changed the table. */
bool sql_transaction_revisits(const struct sql_transaction *t, const struct table *table);
/* The running statement adds a step that changes rows of the table. */
void sql_transaction_note_table(struct sql_transaction *t, const struct table *table);
/* Takes the locks, runs the referential actions and checks the keys of the running statement. */
bool sql_transaction_settle(struct sql_transaction *t, struct sql_context *c);

/* --- row_locks.c --- */

/* The key of a row's lock. 'time' is the stored time or the row id. */
uint64_t sql_row_lock_key(const struct table *table, int64_t time, uint64_t series_hash);

/* Requests the locks of NOWAIT and SKIP LOCKED, and raises *index to their grant's. */
bool sql_row_locks_try(struct sql_transaction *t, struct sql_context *c, uint64_t *index);
/* Whether the rows that the statement has selected are the same in that view. */
bool sql_row_locks_check(struct sql_transaction *t, struct sql_context *c,
                         const struct tsdb_view *now);
/* Before another run. The skipped rows stay. Both take NULL. */
void sql_row_locks_reset(struct sql_row_locks *r);
void sql_row_locks_close(struct sql_row_locks *r);

/* --- commit.c --- */

/* Fails with 40001, for a concurrent change of rows. */
bool sql_transaction_fail_conflict(struct sql_transaction *t, struct sql_context *c,
                                   const struct err *e);
/* For steps that were refused. A concurrent change of definitions gives 40001. */
bool sql_transaction_fail_commit(struct sql_transaction *t, struct sql_context *c,
                                 const struct err *e);
/* After a commit with definition steps: waits until they are durable, and applied on this node. */
void sql_transaction_finish_definitions(struct sql_transaction *t);
/* Proposes the steps and the deferred definitions, and drops the snapshot. */
bool sql_transaction_propose(struct sql_transaction *t, struct sql_context *c);

#endif
