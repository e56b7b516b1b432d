/* SPDX-License-Identifier: Apache-2.0 */
/* The life of a statement inside its transaction (sql_transaction.h).
 *
 * A statement notes the locks that its changes need, and takes them all in one request when it has
 * run. A concurrent transaction may have committed between its snapshot and the grant. So its rows
 * and definitions are then compared with a newer view, and its keys are checked on that view. */
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "sql/constraints/key_checks.h"
#include "sql/locks/sql_lock_backend.h"
#include "sql/session/sql_trial.h"
#include "sql/session/sql_variables.h"
#include "sql/sql.h"
#include "sql/transaction/grown_tables.h"
#include "tsdb/catalog/references.h"

enum {
    /* Limit on the runs of one statement; each rerun follows a change by another transaction. */
    ATTEMPTS_MAX = 1000,
    /* Beyond this many locks, a transaction locks whole tables instead of rows, and relies on
     * commit-time reservations instead of key locks. */
    FINE_LOCKS_MAX = 10000,
};

/* --- effects on the session ---
 *
 * Only the last attempt of a statement affects advisory locks and settings. A referential action
 * counts as a part of the statement that has caused it. The first statement that changes something
 * outside a block may be run again by its commit, so its effects can be undone until the next
 * statement or the end of the transaction. */

static void begin_attempts(struct sql_transaction *t)
{
    if (t->attempts.is_open && t->attempts.is_retrying) {
        return;
    }
    sql_transaction_end_attempts(t);
    t->attempts.is_open = true;
    t->attempts.variables = sql_session_savepoint(t->session).variables;
    sql_locks_begin_attempts(t->locks);
}

void sql_transaction_undo_attempt(struct sql_transaction *t)
{
    if (t->attempts.is_open) {
        sql_locks_undo_attempt(t->locks);
        sql_session_rewind(t->session,
                           (struct sql_session_savepoint){.variables = t->attempts.variables,
                                                          .portal_serial = UINT64_MAX});
    }
}

void sql_transaction_end_attempts(struct sql_transaction *t)
{
    if (t->attempts.is_open) {
        sql_locks_end_attempts(t->locks);
        sql_variables_free_savepoint(t->attempts.variables);
        t->attempts.variables = NULL;
        t->attempts.is_open = false;
    }
}

static bool commit_may_rerun(const struct sql_transaction *t, const struct sql_statement_run *s)
{
    return t->state == SQL_IMPLICIT && s->start.steps_size == 0 && t->steps.size > 0;
}

/* --- beginning and ending --- */

static void push_statement(struct sql_transaction *t, struct sql_execution *x)
{
    struct sql_statement_run *s = mem_alloc(sizeof *s);
    *s = (struct sql_statement_run){.outer = t->statement, .execution = x, .start = t->now};
    s->is_first = sql_transaction_is_fresh(t);
    t->statement = s;
}

void sql_transaction_begin_statement(struct sql_transaction *t, struct sql_execution *x)
{
    begin_attempts(t);
    push_statement(t, x);
}

void sql_transaction_begin_action(struct sql_transaction *t, struct sql_execution *x)
{
    push_statement(t, x);
    t->statement->is_action = true;
}

void sql_transaction_end_statement(struct sql_transaction *t)
{
    struct sql_statement_run *s = t->statement;
    t->statement = s->outer;
    /* The statement that caused the referential action can still be rerun on a newer snapshot. */
    if (s->is_action) {
        s->outer->reads_replacing |= s->reads_replacing;
        s->outer->wants_rerun |= s->wants_rerun;
    } else {
        t->reads.is_fixed |= s->reads_replacing && t->reads.snapshot != NULL;
        if (!commit_may_rerun(t, s)) {
            sql_transaction_end_attempts(t);
        }
    }
    index_map_deinit(&s->checks);
    sql_row_locks_close(s->row_locks);
    mem_free(s->wanted.locks);
    mem_free(s);
}

struct sql_execution *sql_transaction_execution(const struct sql_transaction *t)
{
    return t->statement->execution;
}

bool sql_transaction_ask_rerun(struct sql_transaction *t, struct sql_context *c, const char *why)
{
    if (t->statement != NULL && !sql_failed(c)) {
        t->statement->wants_rerun = true;
    }
    sql_fail(c, SQLSTATE_SERIALIZATION_FAILURE,
             "could not serialize access due to concurrent update: %s", why);
    sql_hint(c, "Run the transaction again.");
    return false;
}

const struct table *sql_transaction_find_bound(struct sql_transaction *t, struct sql_context *c,
                                               const struct catalog *catalog, uint64_t id,
                                               uint32_t version)
{
    const struct table *found = catalog_table_of_id(catalog, id);
    if (found == NULL || found->version != version) {
        (void)sql_transaction_ask_rerun(t, c, "a table of the statement was altered");
        return NULL;
    }
    return found;
}

/* --- the parts of a statement with WITH --- */

void sql_transaction_begin_part(struct sql_transaction *t, bool has_several_changes)
{
    struct sql_statement_run *s = t->statement;
    s->has_parts = true;
    s->earlier_table_count = s->part_tables.count;
    /* Never cleared, because a part may have a nested WITH. */
    s->has_several_changes |= has_several_changes;
    s->earlier_change_count = s->part_changes.count;
    s->returning = NULL;
}

static bool is_listed(struct sql_list tables, uint32_t count, const struct table *table)
{
    bool found = false;
    for (uint32_t i = 0; i < count; i++) {
        found |= ((const struct table *)tables.items[i])->id == table->id;
    }
    return found;
}

bool sql_transaction_revisits(const struct sql_transaction *t, const struct table *table)
{
    return is_listed(t->statement->part_tables, t->statement->earlier_table_count, table);
}

void sql_transaction_note_table(struct sql_transaction *t, const struct table *table)
{
    struct sql_statement_run *s = t->statement;
    if (s != NULL && s->has_parts && !is_listed(s->part_tables, s->part_tables.count, table)) {
        sql_list_add(s->execution->arena, &s->part_tables, (void *)(uintptr_t)table);
    }
}

/* --- collecting the locks to request --- */

static void add_lock(struct sql_statement_run *s, struct lock lock)
{
    s->wanted.locks = mem_grow(s->wanted.locks, &s->wanted.capacity, s->wanted.count + 1,
                               sizeof *s->wanted.locks);
    s->wanted.locks[s->wanted.count++] = lock;
}

static struct lock table_lock(uint64_t relation_id, enum lock_mode mode)
{
    return (struct lock){.key = relation_id, .space = LOCK_SPACE_TABLE, .mode = (uint8_t)mode};
}

/* Whether the transaction already holds this row or key lock, or an exclusive lock on its table. */
static bool is_covered(const struct sql_transaction *t, struct lock lock)
{
    return sql_locks_holds(t->locks, table_lock(lock.scope, LOCK_EXCLUSIVE)) ||
           sql_locks_holds(t->locks, lock);
}

void sql_transaction_want_lock(struct sql_transaction *t, struct lock lock)
{
    struct sql_statement_run *s = t->statement;
    if (lock.space != LOCK_SPACE_ROW && lock.space != LOCK_SPACE_KEY) {
        if (!sql_locks_holds(t->locks, lock)) {
            add_lock(s, lock);
        }
        return;
    }
    const struct sql_trial *trial = sql_trial_of(t->backend);
    if (trial != NULL && trial->skips_fine_locks) {
        return;
    }
    size_t *wanted = lock.space == LOCK_SPACE_ROW ? &s->wanted.row_count : &s->wanted.key_count;
    size_t max = lock.space == LOCK_SPACE_ROW ? FINE_LOCKS_MAX : FINE_LOCKS_MAX / 2;
    if (*wanted + sql_locks_count(t->locks, (enum lock_space)lock.space) < max) {
        if (!is_covered(t, lock)) {
            add_lock(s, lock);
            ++*wanted;
        }
    } else if (lock.space == LOCK_SPACE_ROW && s->wanted.escalated_id != lock.scope) {
        s->wanted.escalated_id = lock.scope;
        sql_transaction_want_lock(t, table_lock(lock.scope, LOCK_EXCLUSIVE));
    }
}

void sql_transaction_want_table(struct sql_transaction *t, const struct table *table,
                                enum lock_mode mode)
{
    struct sql_statement_run *s = t->statement;
    if (table->id == s->spared_id && mode == LOCK_ACCESS_EXCLUSIVE) {
        mode = LOCK_EXCLUSIVE;
    }
    struct lock lock = table_lock(table_relation_id(table), mode);
    if (sql_transaction_has_created(t, lock.key) || sql_locks_holds(t->locks, lock)) {
        return;
    }
    for (size_t i = 0; i < s->wanted.count; i++) {
        const struct lock *have = &s->wanted.locks[i];
        if (have->space == lock.space && have->key == lock.key && have->mode == lock.mode) {
            return;
        }
    }
    add_lock(s, lock);
    struct sql_table_version *relied = sql_new(s->execution->arena, 1, sizeof *relied);
    *relied = (struct sql_table_version){table->id, table->version,
                                         sql_string(s->execution->arena, bytes_str(table->name))};
    sql_list_add(s->execution->arena, &s->wanted.tables, relied);
}

/* --- the grant as a read barrier --- */

bool sql_transaction_skip_barrier(struct sql_transaction *t)
{
    struct sql_statement_run *s = t->statement;
    const struct sql_lock_backend *locks = t->backend->locks;
    if (locks == NULL || locks->grants_are_barriers == NULL || s->attempt > 0 || s->outer != NULL ||
        t->attempts.is_retrying || t->now.deferred_count > 0 || !sql_transaction_may_move(t) ||
        !locks->grants_are_barriers(t->backend->self) ||
        strcmp(sql_transaction_isolation(t), "repeatable read") == 0 ||
        strcmp(sql_session_setting(t->session, "atomic_changes"), "off") == 0) {
        return false;
    }
    s->barrier = SQL_BARRIER_AWAITED;
    s->lock_savepoint = sql_locks_savepoint(t->locks);
    return true;
}

/* Checks that the statement's plan and rights hold in 'now', a view that covers its grant. */
static bool pass_barrier(struct sql_transaction *t, struct sql_context *c,
                         const struct tsdb_view *now)
{
    struct sql_statement_run *s = t->statement;
    if (s->barrier != SQL_BARRIER_AWAITED) {
        return true;
    }
    if (sql_view_catalog(now) != sql_view_catalog(t->reads.snapshot->view)) {
        return sql_transaction_ask_rerun(t, c, "the schema has changed");
    }
    s->barrier = SQL_BARRIER_GRANTED;
    return sql_execution_check_rights(s->execution);
}

/* Whether the attempt has an outcome that neither a read barrier nor a commit confirms. */
static bool needs_confirmation(const struct sql_transaction *t, const struct sql_context *c)
{
    const struct sql_statement_run *s = t->statement;
    if (s->barrier == SQL_BARRIER_USUAL || sql_is_weakened(t->backend, SQL_WEAKEN_CONFIRMATION) ||
        sqlstate_is(c->error.state, SQLSTATE_QUERY_CANCELED)) {
        return false;
    }
    if (s->barrier == SQL_BARRIER_AWAITED) {
        return sql_failed(c) || s->wanted.row_count == 0; /* no grant is to come */
    }
    return sql_failed(c) ? !s->wants_rerun : !s->changes_rows;
}

/* --- acquiring the locks --- */

/* Defines one global lock order, which rules out deadlocks between single statements. A stronger
 * mode sorts first, because two holders of the weaker mode could not both upgrade. */
static int compare_locks(const void *a, const void *b)
{
    const struct lock *x = a;
    const struct lock *y = b;
    if (x->space != y->space) {
        return x->space < y->space ? -1 : 1;
    }
    if (x->scope != y->scope) {
        return x->scope < y->scope ? -1 : 1;
    }
    if (x->key != y->key) {
        return x->key < y->key ? -1 : 1;
    }
    return (int)y->mode - (int)x->mode;
}

static void sort_locks(struct sql_wanted_locks *wanted)
{
    if (wanted->count > 1) {
        qsort(wanted->locks, wanted->count, sizeof *wanted->locks, compare_locks);
    }
}

static bool acquire(struct sql_transaction *t, struct sql_context *c, uint64_t *index)
{
    struct sql_statement_run *s = t->statement;
    if (s->wanted.count == 0) {
        return true;
    }
    sort_locks(&s->wanted);
    const struct lock_request request = {s->wanted.locks, s->wanted.count, LOCK_WAIT, NULL};
    const struct sql_table_version *first =
        s->wanted.tables.count > 0 ? s->wanted.tables.items[0] : NULL;
    bool ok = sql_locks_acquire(t->locks, c, &request, first != NULL ? first->name : NULL, index);
    s->wanted.count = s->wanted.row_count = s->wanted.key_count = 0;
    s->wanted.escalated_id = 0;
    if (!ok) { /* a failed wait says nothing about rows, and must not be repeated */
        (s->is_action ? s->outer : s)->barrier = SQL_BARRIER_USUAL;
    }
    return ok;
}

static bool check_definitions(struct sql_transaction *t, struct sql_context *c,
                              const struct catalog *base)
{
    struct sql_statement_run *s = t->statement;
    const struct catalog *catalog =
        sql_transaction_defined_on(t, (struct catalog *)(uintptr_t)base);
    struct sql_list tables = s->wanted.tables;
    s->wanted.tables.count = 0;
    for (uint32_t i = 0; i < tables.count; i++) {
        const struct sql_table_version *relied = tables.items[i];
        if (sql_grown_tables_find(t, c, catalog, relied->id, relied->version) == NULL) {
            return false;
        }
    }
    return true;
}

static bool check_rows(struct sql_transaction *t, struct sql_context *c,
                       const struct tsdb_view *view)
{
    struct sql_statement_run *s = t->statement;
    bool defines = t->now.definitions_size > s->start.definitions_size;
    if (t->reads.snapshot == NULL || defines || !s->changes_rows ||
        sql_is_weakened(t->backend, SQL_WEAKEN_GRANTS) ||
        sql_transaction_check_conflicts(t, c, view, s->start.steps_size)) {
        return true;
    }
    s->wants_rerun = t->conflicted;
    return false;
}

/* After locks were granted at log index 'index', checks that the definitions and rows that the
 * statement used have not changed since its snapshot. */
static bool check_granted(struct sql_transaction *t, struct sql_context *c, uint64_t index)
{
    if (t->reads.snapshot != NULL && tsdb_view_index(t->reads.snapshot->view) >= index) {
        struct catalog *applied = t->backend->catalog(t->backend->self);
        bool is_current =
            pass_barrier(t, c, t->reads.snapshot->view) && check_definitions(t, c, applied);
        catalog_unref(applied);
        return is_current;
    }
    bool is_repeatable = strcmp(sql_transaction_isolation(t), "repeatable read") == 0;
    struct tsdb_view *now = sql_transaction_pin_newer(
        t, c, t->reads.snapshot == NULL && is_repeatable ? SQL_ALL_COMMITS : index);
    if (now == NULL) {
        return false;
    }
    bool ok = pass_barrier(t, c, now) && check_definitions(t, c, sql_view_catalog(now)) &&
              check_rows(t, c, now) && sql_row_locks_check(t, c, now);
    if (ok && sql_transaction_may_move(t)) {
        return sql_transaction_move_snapshot(t, c, now, false);
    }
    t->backend->unpin(t->backend->self, now);
    return ok;
}

bool sql_transaction_take_locks(struct sql_transaction *t, struct sql_context *c)
{
    struct sql_statement_run *s = t->statement;
    uint64_t index = 0;
    if ((s->wanted.count == 0 && s->row_locks == NULL) || sql_failed(c) ||
        !sql_row_locks_try(t, c, &index)) {
        return !sql_failed(c);
    }
    /* SKIP LOCKED: rerun now instead of waiting for rows that will be skipped. */
    if (s->has_skipped) {
        s->only_skips = check_granted(t, c, index);
        return s->only_skips && sql_transaction_ask_rerun(t, c, "a selected row is locked");
    }
    return acquire(t, c, &index) && check_granted(t, c, index);
}

bool sql_transaction_forbid_rerun(struct sql_transaction *t, struct sql_context *c)
{
    if (!sql_transaction_take_locks(t, c)) {
        return false;
    }
    for (struct sql_statement_run *s = t->statement; s != NULL; s = s->outer) {
        s->is_final = true;
    }
    return true;
}

/* --- the end of an attempt --- */

static bool check_references(struct sql_transaction *t, struct sql_context *c)
{
    struct catalog *catalog = sql_transaction_shared_definitions(t);
    struct err e;
    enum err_code code = references_check(catalog, &e);
    catalog_unref(catalog);
    return code == ERR_OK || sql_fail(c, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST, "%s", e.text);
}

bool sql_transaction_settle(struct sql_transaction *t, struct sql_context *c)
{
    const struct sql_statement_run *s = t->statement;
    if (!sql_transaction_take_locks(t, c)) {
        return false;
    }
    if (t->now.definitions_size > s->start.definitions_size && !check_references(t, c)) {
        return false;
    }
    /* The checks of a referential action join those of the statement that has caused it. */
    return s->is_action || sql_key_checks_run_new(t, c);
}

/* The next attempt reads a view that includes the log entry 'index'. */
static bool prepare_rerun(struct sql_transaction *t, struct sql_context *c, uint64_t index)
{
    struct sql_statement_run *s = t->statement;
    struct sql_trial *trial = sql_trial_of(t->backend);
    if (trial != NULL) {
        trial->rerun_count++;
    }
    struct sql_progress start = s->start;
    start.defined_count = t->now.defined_count;
    start.access = t->now.access;
    c->error = (struct sql_error){0};
    sql_transaction_rewind(t, &start);
    if (!s->is_action) {
        sql_transaction_undo_attempt(t);
    }
    index_map_deinit(&s->checks);
    sql_row_locks_reset(s->row_locks);
    *s = (struct sql_statement_run){.outer = s->outer,
                                    .execution = s->execution,
                                    .start = start,
                                    .attempt = s->attempt + 1,
                                    .barrier = s->barrier,
                                    .lock_savepoint = s->lock_savepoint,
                                    .has_new_snapshot = s->has_new_snapshot,
                                    .is_first = s->is_first,
                                    .is_action = s->is_action,
                                    .parent = s->is_action ? s->parent : NULL,
                                    .row_locks = s->row_locks,
                                    .wanted.locks = s->wanted.locks,
                                    .wanted.capacity = s->wanted.capacity};
    if (t->reads.snapshot == NULL || !sql_transaction_may_move(t)) {
        return true;
    }
    struct tsdb_view *now = sql_transaction_pin_newer(t, c, index);
    return now != NULL && sql_transaction_move_snapshot(t, c, now, false);
}

static bool settle_or_postpone(struct sql_transaction *t, struct sql_context *c)
{
    if (t->statement->may_postpone) {
        sort_locks(&t->statement->wanted);
    }
    return sql_transaction_postpone(t, c)
               ? !sql_failed(c)
               : sql_transaction_settle_postponed(t, c) && sql_transaction_settle(t, c);
}

/* The locks of the unconfirmed attempts may be on a row that the statement no longer selects. */
static bool prepare_confirmed_rerun(struct sql_transaction *t, struct sql_context *c)
{
    struct sql_statement_run *s = t->statement;
    CHECK(!s->is_final);
    s->barrier = SQL_BARRIER_USUAL;
    sql_locks_release_to(t->locks, s->lock_savepoint);
    return prepare_rerun(t, c, SQL_ALL_COMMITS);
}

bool sql_transaction_end_attempt(struct sql_transaction *t)
{
    struct sql_statement_run *s = t->statement;
    struct sql_context *c = s->execution->context;
    if (!sql_failed(c) && !needs_confirmation(t, c) && settle_or_postpone(t, c)) {
        sql_transaction_check_invariants(t, c);
        return false;
    }
    if (needs_confirmation(t, c)) {
        return prepare_confirmed_rerun(t, c);
    }
    if (!s->wants_rerun || s->is_final || s->attempt >= ATTEMPTS_MAX) {
        return false;
    }
    s->reads_replacing = false; /* everything that this attempt has read is discarded */
    return (s->only_skips || sql_transaction_may_move(t)) && prepare_rerun(t, c, 0);
}
