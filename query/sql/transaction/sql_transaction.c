/* SPDX-License-Identifier: Apache-2.0 */
/* The life cycle of a session's transaction: collecting steps, accounting for their memory,
 * committing with retries, and rolling back. */
#include "base/check.h"
#include "base/mem.h"
#include "proto/row_change.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "sql/constraints/key_checks.h"
#include "sql/constraints/merge_checks.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/earlier_changes.h"
#include "sql/dml/row_rules.h"
#include "sql/session/sql_variables.h"
#include "sql/transaction/grown_tables.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/settings/settings.h"

enum {
    /* Bytes reserved for a step's overhead, including its basis and the transaction's stamp. */
    STEP_OVERHEAD_SIZE = 640,
    RETRY_PAUSE_MS_MAX = 16,
    KEPT_SIZE_MAX = 16 * LIMIT_KIB, /* largest step buffer that an idle session keeps */
};

struct sql_transaction *sql_transaction_open(struct sql_session *session,
                                             const struct sql_backend *backend,
                                             struct sql_locks *locks)
{
    struct sql_transaction *t = mem_zalloc(sizeof *t);
    t->session = session;
    t->backend = backend;
    t->locks = locks;
    t->settings.pool = backend->pool;
    sql_context_init(&t->memory, &t->settings, NULL);
    return t;
}

void sql_transaction_blame_size(struct sql_context *c)
{
    c->error.sealed = false;
    sql_set_cause(c, SQL_CAUSE_TRANSACTION_SIZE);
    sql_hint(c, "Commit the changes in several transactions. After SET atomic_changes = off, an "
                "UPDATE, DELETE or INSERT ... SELECT outside a transaction block commits in "
                "batches.");
}

bool sql_transaction_account(struct sql_transaction *t, struct sql_context *c, size_t *accounted,
                             size_t size)
{
    sql_account(&t->memory, *accounted, size);
    *accounted = size;
    if (!sql_failed(&t->memory)) {
        return true;
    }
    if (c != NULL && !sql_failed(c)) {
        sql_fail(c, t->memory.error.state, "the changes of the transaction do not fit: %s",
                 t->memory.error.message);
        sql_transaction_blame_size(c);
    }
    t->memory.error = (struct sql_error){0};
    return false;
}

void sql_transaction_show(struct sql_transaction *t)
{
    struct sql_activity_transaction shown = {
        .id = t->id,
        .xmin = t->reads.snapshot != NULL ? tsdb_view_index(t->reads.snapshot->view) + 1 : 0,
        .undo_rows = t->now.undo_rows,
        .undo_size = t->now.undo_size};
    bool has_any = shown.id != 0 || shown.xmin != 0 || shown.undo_rows != 0;
    if (has_any || t->shown) {
        sql_session_show_transaction(t->session, &shown);
    }
    t->shown = has_any;
}

void sql_transaction_keep_savepoints(struct sql_transaction *t, size_t count)
{
    while (t->savepoints.count > count) {
        struct sql_savepoint *s = &t->savepoints.items[--t->savepoints.count];
        mem_free(s->name);
        sql_variables_free_savepoint(s->session.variables);
    }
}

static void discard(struct sql_transaction *t)
{
    /* Must come first, because it may give up the node's lock lease. */
    sql_transaction_keep_closures(t, 0);
    sql_transaction_end_attempts(t);
    if (t->statement != NULL && t->statement->kept_lock_count > 0) {
        sql_locks_release_to(t->locks, t->statement->kept_lock_count);
    } else {
        sql_locks_end_transaction(t->locks);
    }
    mem_free(t->postponed);
    t->postponed = NULL;
    sql_transaction_keep_savepoints(t, 0);
    sql_transaction_keep_deferred(t, 0);
    sql_transaction_forget_defined(t);
    sql_grown_tables_forget(t);
    sql_temporary_end(t);
    buf_deinit(&t->definitions.steps);
    buf_deinit(&t->keys.deferrals);
    sql_key_checks_rewind(t, 0);
    t->definitions.id_next = t->definitions.id_end = t->definitions.id_total = 0;
    t->isolation = SQL_ISOLATION_DEFAULT;
    for (struct sql_statement_run *s = t->statement; s != NULL; s = s->outer) {
        s->start = (struct sql_progress){0};
        s->is_final = true;
        s->has_new_snapshot = false;
        index_map_deinit(&s->checks); /* its offsets point into the discarded key checks */
    }
    sql_transaction_drop_snapshot(t);
    if (t->steps.size > KEPT_SIZE_MAX) {
        buf_deinit(&t->steps);
    }
    buf_reset(&t->steps);
    write_batch_deinit(&t->batch);
    (void)sql_transaction_account(t, NULL, &t->steps_accounted, 0);
    t->now = (struct sql_progress){0};
    sql_transaction_set_state(t, SQL_IMPLICIT);
    t->id = 0;
    sql_transaction_show(t);
}

void sql_transaction_close(struct sql_transaction *t)
{
    discard(t);
    CHECK(t->reads.all == NULL);
    sql_temporary_close(t);
    buf_deinit(&t->steps);
    buf_deinit(&t->keys.disabled);
    mem_free(t->deferred.items);
    mem_free(t->counters.items);
    mem_free(t->closures.items);
    mem_free(t->closures.unlocked);
    mem_free(t->written.items);
    mem_free(t->savepoints.items);
    sql_context_deinit(&t->memory);
    mem_free(t);
}

struct sql_locks *sql_transaction_locks(const struct sql_transaction *t)
{
    return t->locks;
}

char sql_transaction_status(const struct sql_transaction *t)
{
    static const char letters[] = {[SQL_IMPLICIT] = 'I', [SQL_BLOCK] = 'T', [SQL_FAILED] = 'E'};
    return letters[t->state];
}

bool sql_transaction_is_read_only(const struct sql_transaction *t)
{
    if (t->now.access != SQL_ACCESS_DEFAULT) {
        return t->now.access == SQL_ACCESS_READ_ONLY;
    }
    return strcmp(sql_session_setting(t->session, "default_transaction_read_only"), "on") == 0;
}

bool sql_transaction_is_fresh(const struct sql_transaction *t)
{
    return t->state == SQL_IMPLICIT && t->reads.snapshot == NULL && t->steps.size == 0 &&
           t->now.deferred_count == 0 && t->now.temporary_count == 0;
}

bool sql_transaction_may_conflict(const struct sql_transaction *t)
{
    return (t->reads.snapshot != NULL || t->now.has_versions) && t->steps.size > 0;
}

size_t sql_transaction_size(const struct sql_transaction *t)
{
    return t->steps.size;
}

int64_t sql_transaction_setting(const struct sql_transaction *t, enum setting_key key)
{
    struct settings *settings = t->backend->settings(t->backend->self);
    int64_t value = settings_value(settings, key);
    settings_unref(settings);
    return value;
}

enum err_code sql_transaction_send(struct sql_transaction *t, enum command_kind kind,
                                   struct bytes body, struct tsdb_result *result, struct err *e)
{
    enum err_code code = t->backend->propose(t->backend->self, kind, body, result, e);
    for (unsigned i = 0;
         i < SQL_LOCKS_RETAKES_MAX && code == ERR_FENCED && sql_locks_retake(t->locks); i++) {
        code = t->backend->propose(t->backend->self, kind, body, result, e);
    }
    return code;
}

enum err_code sql_transaction_control(struct sql_transaction *t, const struct table_control *k,
                                      struct tsdb_result *result, struct err *e)
{
    struct tsdb_result ignored;
    bool was_paused = sql_guard_pause();
    struct buf body = {0};
    table_control_put(&body, k);
    enum err_code code = sql_transaction_send(t, COMMAND_TABLE_CONTROL, buf_bytes(&body),
                                              result != NULL ? result : &ignored, e);
    buf_deinit(&body);
    sql_guard_resume(was_paused);
    return code;
}

/* --- steps --- */

bool sql_transaction_has_space(struct sql_transaction *t, struct sql_context *c, size_t size)
{
    size_t added_at_commit = (t->now.check_count * sizeof(uint64_t)) +
                             ((t->now.counter_count + t->closures.count) * STEP_OVERHEAD_SIZE);
    if (!sql_failed(c) &&
        t->steps.size + size + added_at_commit + STEP_OVERHEAD_SIZE > TRANSACTION_SIZE_MAX) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "the changes of one transaction may take at most %d MiB",
                 TRANSACTION_SIZE_MAX / LIMIT_MIB);
        sql_transaction_blame_size(c);
    }
    return !sql_failed(c);
}

static bool check_step(struct sql_transaction *t, struct sql_context *c, const struct step *step)
{
    if (t->now.rows_first) {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "a transaction cannot change rows both before and after %s",
                 t->deferred.items[0].statement);
        sql_hint(c, "Commit the transaction first, or move the DDL to its start or end.");
        return false;
    }
    return sql_transaction_has_space(t, c, step->body.size);
}

/* Whether the statement's new rows are valid whatever rows of their series and time exist. */
static bool appends_blindly(const struct sql_statement_run *s, const struct table *table)
{
    if (s == NULL || !s->only_inserts || s->upsert != NULL) {
        return false;
    }
    if (table_traits(table)->replaces_duplicates) {
        return !sql_merge_checks_apply_to(table);
    }
    for (size_t i = 0; i < table->declared.constraint_count; i++) {
        if (constraint_is_unique(&table->declared.constraints[i])) {
            return false;
        }
    }
    return true;
}

static void add_basis(struct sql_transaction *t, const struct table *table)
{
    const struct sql_statement_run *s = t->statement;
    uint64_t snapshot = t->reads.snapshot != NULL ? tsdb_view_index(t->reads.snapshot->view) : 0;
    struct basis basis = {.snapshot = snapshot > t->reads.floor ? snapshot : 0,
                          .table_version = table->declared.needs_sql ? table->version : 0,
                          .copies = s != NULL && s->copies_rows};
    if (s != NULL && s->parent != NULL) {
        basis.database = bytes_str(s->parent->database);
        basis.table = bytes_str(s->parent->name);
    }
    struct buf body = {0};
    basis_put(&body, &basis);
    if (body.size > 0) {
        transaction_put_step(&t->steps, &(struct step){STEP_BASIS, buf_bytes(&body)});
        t->now.has_versions = true;
    }
    buf_deinit(&body);
    t->now.has_ordinary_rows |= table_has_row_ids(table);
    t->now.has_checked_rows |= !table_has_row_ids(table) && !appends_blindly(s, table);
}

bool sql_transaction_add_step(struct sql_transaction *t, struct sql_context *c,
                              const struct table *table, enum step_kind kind, struct buf *body)
{
    struct step step = {kind, buf_bytes(body)};
    if (table != NULL && table_is_temporary(table)) {
        bool is_added = !sql_failed(c) && sql_temporary_change(t, c, table, &step);
        sql_transaction_note_table(t, table);
        buf_deinit(body);
        return is_added;
    }
    bool ok = !sql_failed(c) && check_step(t, c, &step) &&
              sql_transaction_account(t, c, &t->steps_accounted, t->steps.size + body->size);
    if (ok && table != NULL) {
        add_basis(t, table);
        sql_grown_tables_note(t, c->catalog, table);
        sql_transaction_note_table(t, table);
    }
    if (ok) {
        transaction_put_step(&t->steps, &step);
        t->now.steps_size = t->steps.size;
        t->now.has_changes |= kind != STEP_WRITE;
    }
    ok = sql_transaction_account(t, ok ? c : NULL, &t->steps_accounted, t->steps.size) && ok;
    buf_deinit(body);
    return ok;
}

/* Whether the table's id is final. A table that deferred DDL creates may get another id at
 * commit. */
static bool has_final_id(const struct sql_transaction *t, const struct table *table)
{
    return t->now.deferred_count == 0 || table->id <= t->deferred.table_id_seen;
}

static void correct_id(const struct sql_transaction *t, const struct table *table,
                       struct buf *request)
{
    if (request->size > 0 && !has_final_id(t, table)) {
        /* Overrides the earlier id: in protobuf, the last occurrence wins. */
        wire_put_tag(request, PB_WRITE_REQUEST_TABLE_ID, WIRE_FIXED64);
        buf_put_u64(request, 0);
    }
}

static void add_undo(struct sql_transaction *t, uint64_t row_count, uint64_t size)
{
    t->now.undo_rows += row_count;
    t->now.undo_size += size;
    sql_transaction_show(t);
}

bool sql_transaction_write(struct sql_transaction *t, struct sql_context *c,
                           const struct table *table, struct buf *request)
{
    if (table_is_rollup(table)) {
        return sql_transaction_change_buckets(t, c, table, request);
    }
    correct_id(t, table, request);
    sql_part_note_rows(t, table, buf_bytes(request));
    /* In a transaction block, validate the rows now and not at commit, so that ROLLBACK TO can undo
     * the failing statement. */
    struct err e;
    if (t->state == SQL_BLOCK && c->catalog != NULL &&
        write_batch_read(&t->batch, c->catalog, buf_bytes(request), &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
    if (!sql_failed(c)) {
        (void)sql_row_rules_apply(t, c, table, (struct bytes){0}, buf_bytes(request));
    }
    return sql_merge_checks_apply_to(table)
               ? sql_merge_checks_write(t, c, table, request)
               : sql_transaction_add_step(t, c, table, STEP_WRITE, request);
}

/* Whether the step counts toward TRANSACTION_DELETES_MAX. */
static bool is_table_delete(enum step_kind kind, const struct series_change *change)
{
    switch (kind) {
    case STEP_DELETE:
        return change->all_series || change->ids.size > 0;
    case STEP_WRITE:
    case STEP_SET_TAGS:
    case STEP_UPDATE_ROWS:
    case STEP_REMOVE_ROWS:
    case STEP_STAMP:
    case STEP_BASIS:
    case STEP_RESERVATIONS:
    case STEP_DEFINITION:
    case STEP_CONTROL:
    case STEP_RECALL:
        break;
    }
    return false;
}

bool sql_transaction_change(struct sql_transaction *t, struct sql_context *c,
                            const struct table *table, enum step_kind kind,
                            struct series_change change, struct buf *body)
{
    change.database = bytes_str(table->database);
    change.table = bytes_str(table->name);
    change.table_id = has_final_id(t, table) ? table->id : 0;
    transaction_put_change(body, &change);
    if (is_table_delete(kind, &change) && t->now.delete_count++ == TRANSACTION_DELETES_MAX) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "one transaction may delete from all series at most %d times",
                 TRANSACTION_DELETES_MAX);
        sql_hint(c, "Delete longer time ranges, or commit in several transactions.");
    }
    add_undo(t, change.row_count, change.row_count * table->row_size);
    (void)sql_transaction_await_open(t, c, table);
    /* Lock the whole table instead of each row's time. */
    if (table_traits(table)->keeps_equal_times) {
        sql_transaction_want_table(t, table, LOCK_EXCLUSIVE);
        t->statement->changes_rows = true;
    }
    return sql_transaction_add_step(t, c, table, kind, body);
}

bool sql_transaction_change_rows(struct sql_transaction *t, struct sql_context *c,
                                 const struct table *table, size_t row_count, struct buf *old_rows,
                                 struct buf *new_rows)
{
    correct_id(t, table, new_rows);
    sql_part_note_rows(t, table, buf_bytes(new_rows));
    if (old_rows == NULL) {
        return sql_transaction_add_step(t, c, table, STEP_WRITE, new_rows);
    }
    correct_id(t, table, old_rows);
    struct buf body = {0};
    row_change_put(&body,
                   &(struct row_change){bytes_str(table->database), bytes_str(table->name),
                                        row_count, buf_bytes(old_rows), buf_bytes(new_rows),
                                        table_has_counted_time(table) ? 0 : table->precision});
    if (t->statement->moves_rows) {
        row_change_mark_move(&body);
    }
    add_undo(t, row_count, old_rows->size);
    return sql_transaction_add_step(
        t, c, table, new_rows->size > 0 ? STEP_UPDATE_ROWS : STEP_REMOVE_ROWS, &body);
}

/* --- commit and rollback --- */

void sql_transaction_rewind(struct sql_transaction *t, const struct sql_progress *to)
{
    size_t defined_count = t->now.defined_count;
    if (defined_count > to->defined_count) {
        sql_session_notice(t->session, "WARNING", SQLSTATE_WARNING,
                           "the rollback does not undo CREATE, ALTER or changes of users and "
                           "privileges: %zu %s in effect",
                           defined_count - to->defined_count,
                           defined_count - to->defined_count == 1 ? "statement stays"
                                                                  : "statements stay");
    }
    sql_transaction_rewind_overlays(t, to->steps_size);
    if (t->now.deferred_count > to->deferred_count) {
        sql_transaction_keep_deferred(t, to->deferred_count);
        sql_transaction_use_catalog(t, sql_transaction_shared_definitions(t));
    }
    if (t->definitions.steps.size > to->definitions_size) {
        sql_transaction_forget_defined(t);
    }
    t->definitions.steps.size = to->definitions_size;
    t->keys.deferrals.size = to->deferrals_size;
    sql_key_checks_rewind(t, to->checks_size);
    sql_temporary_rewind(t, to->temporary_count);
    t->now = *to;
    t->steps.size = to->steps_size;
    (void)sql_transaction_account(t, NULL, &t->steps_accounted, t->steps.size);
    sql_transaction_show(t);
}

void sql_transaction_roll_back(struct sql_transaction *t)
{
    sql_transaction_rewind(t, &(struct sql_progress){0});
    discard(t);
    sql_session_transaction_ended(t->session, false);
}

/* Sleeps for a short pseudo-random time, so that conflicting transactions do not collide again. */
static void pause_before_retry(const struct sql_transaction *t, uint64_t retry_count)
{
    const struct sql_backend *b = t->backend;
    uint64_t limit_ms = retry_count < RETRY_PAUSE_MS_MAX ? retry_count : RETRY_PAUSE_MS_MAX;
    uint64_t pause_ms = (uint64_t)b->now_ns(b->self) / 1000 % (limit_ms + 1);
    if (pause_ms > 0 && b->pause != NULL) {
        b->pause(b->self, pause_ms);
    }
}

static bool retry(struct sql_transaction *t, struct sql_context *c, const struct sql_rerun *rerun)
{
    const struct sql_backend *b = t->backend;
    uint64_t end_ms = b->monotonic_ms(b->self) +
                      (uint64_t)sql_transaction_setting(t, SETTING_KEY_XACT_RETRY_TIMEOUT);
    bool committed = false;
    t->attempts.is_retrying = true;
    for (uint64_t count = 0; t->conflicted && b->monotonic_ms(b->self) < end_ms; count++) {
        t->conflicted = false;
        c->error = (struct sql_error){0};
        sql_transaction_rewind(t, &(struct sql_progress){.defined_count = t->now.defined_count,
                                                         .access = t->now.access});
        sql_transaction_undo_attempt(t);
        pause_before_retry(t, count);
        committed = rerun->run(rerun->self, c) && sql_transaction_propose(t, c);
    }
    t->attempts.is_retrying = false;
    return committed;
}

bool sql_transaction_commit(struct sql_transaction *t, struct sql_context *c,
                            const struct sql_rerun *rerun)
{
    CHECK(t->state != SQL_FAILED);
    t->conflicted = false;
    bool is_settled = sql_transaction_settle_postponed(t, c) &&
                      (t->statement == NULL ||
                       (sql_transaction_forbid_rerun(t, c) && sql_transaction_settle(t, c)));
    bool committed = is_settled && sql_locks_check(t->locks, c) &&
                     (sql_transaction_propose(t, c) || (rerun != NULL && retry(t, c, rerun)));
    if (committed) {
        sql_triggers_commit(t);
        sql_temporary_commit(t);
    }
    discard(t);
    sql_session_transaction_ended(t->session, committed);
    return committed;
}

bool sql_transaction_finish(struct sql_transaction *t, struct sql_context *c)
{
    return sql_transaction_finish_or_rerun(t, c, NULL);
}

bool sql_transaction_finish_or_rerun(struct sql_transaction *t, struct sql_context *c,
                                     const struct sql_rerun *rerun)
{
    return t->state != SQL_IMPLICIT || sql_transaction_commit(t, c, rerun);
}

void sql_transaction_fail(struct sql_transaction *t)
{
    if (t->state == SQL_IMPLICIT) {
        sql_transaction_roll_back(t);
        return;
    }
    sql_transaction_set_state(t, SQL_FAILED);
    const struct sql_savepoint *last =
        t->savepoints.count > 0 ? &t->savepoints.items[t->savepoints.count - 1] : NULL;
    sql_transaction_keep_closures(t, last != NULL ? last->closure_count : 0);
    sql_locks_release_to(t->locks, last != NULL ? last->lock_savepoint : 0);
    if (last == NULL) { /* without a savepoint, only ROLLBACK can follow */
        sql_transaction_drop_snapshot(t);
    }
}
