/* SPDX-License-Identifier: Apache-2.0 */
/* Closes tables to other sessions' writes while a transaction validates, copies or locks their
 * rows. Such a ban is called a closure. Also tracks the hidden tables that the transaction fills
 * (tsdb/apply/definitions.h).
 *
 * The commit is refused unless each closure has been in force without interruption. So no row can
 * arrive between the validation of a constraint and its commit. */
#include "base/mem.h"
#include "sql/session/sql_trial.h"
#include "sql/sql.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/series.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/transaction/conflicts.h"

enum { POLL_MS = 20 };

static bool is_own(const struct sql_transaction *t, const struct table *table)
{
    for (size_t i = 0; i < t->closures.count; i++) {
        if (t->closures.items[i].table_id == table->id &&
            t->closures.items[i].index == table->declared.closed_index) {
            return true;
        }
    }
    return false;
}

/* Returns the log index at which the table was closed to writes, or 0 if it is open or dropped. */
static uint64_t closed_index_of(const struct sql_transaction *t, uint64_t table_id)
{
    struct catalog *applied = t->backend->catalog(t->backend->self);
    const struct table *table = catalog_table_of_id(applied, table_id);
    uint64_t index = table != NULL ? table->declared.closed_index : 0;
    catalog_unref(applied);
    return index;
}

/* Proposes a command that closes a table to other writers. Returns its log index, or 0 after an
 * error. */
static uint64_t propose(struct sql_transaction *t, struct sql_context *c, struct table_control k,
                        const struct table *authority)
{
    k.database = bytes_str(authority->database);
    k.table = bytes_str(authority->name);
    k.lease = sql_locks_lease(t->locks, c);
    struct tsdb_result result;
    struct err e;
    if (k.lease == 0) {
        return 0;
    }
    if (sql_transaction_control(t, &k, &result, &e) != ERR_OK) {
        (void)(e.code == ERR_STATE ? sql_transaction_ask_rerun(t, c, e.text)
                                   : sql_fail_with(c, &e));
        return 0;
    }
    t->closures.items = mem_grow(t->closures.items, &t->closures.capacity, t->closures.count + 1,
                                 sizeof *t->closures.items);
    struct sql_closure *added = &t->closures.items[t->closures.count++];
    *added = (struct sql_closure){.table_id = k.table_id,
                                  .index = result.index,
                                  .is_filling = k.action == CONTROL_BEGIN_FILLING,
                                  .was_seen = closed_index_of(t, k.table_id) == result.index};
    memcpy(added->database, authority->database, sizeof added->database);
    memcpy(added->table, authority->name, sizeof added->table);
    return result.index;
}

/* Returns the latest time whose rows a table rewrite copies, or INT64_MIN if it copies none. For a
 * materialized view, only frozen buckets are copied. The others are recomputed, so a refresh may
 * store them meanwhile. */
static int64_t last_copied_time(const struct sql_transaction *t, const struct tsdb_view *now,
                                const struct table *table)
{
    if (!table_is_rollup(table)) {
        return INT64_MAX;
    }
    int64_t before = rollup_frozen_in(t->reads.snapshot->view, table);
    int64_t after = rollup_frozen_in(now, table);
    int64_t frozen = before > after ? before : after;
    return frozen > INT64_MIN ? frozen - 1 : INT64_MIN;
}

/* A statement finds its table in the newest catalog, but reads the rows by name from its snapshot.
 * There that name, or the name of a column, may belong to other data. */
static bool check_definition(struct sql_transaction *t, struct sql_context *c,
                             const struct table *table)
{
    const struct catalog *catalog = sql_transaction_base_catalog(t);
    const struct table *seen = catalog_table_of_id(catalog, table->id);
    if (table_is_sequence(table) ||
        (seen != NULL && !seen->declared.is_filling && seen->version == table->version)) {
        return true;
    }
    struct err e;
    (void)err_set(&e, ERR_STATE, "a concurrent transaction has created or altered table \"%s\"",
                  table->name);
    return sql_transaction_fail_conflict(t, c, &e);
}

/* Fails if the rows to be copied have changed since the snapshot. It runs the conflict check on a
 * made-up delete of their time range, which conflicts with any change in that range. */
static bool check_unchanged(struct sql_transaction *t, struct sql_context *c,
                            const struct tsdb_view *now, const struct table *table)
{
    int64_t last = last_copied_time(t, now, table);
    if (last == INT64_MIN) {
        return true;
    }
    if (!check_definition(t, c, table)) {
        return false;
    }
    struct buf body = {0};
    struct buf steps = {0};
    transaction_put_change(&body, &(struct series_change){.database = bytes_str(table->database),
                                                          .table = bytes_str(table->name),
                                                          .all_series = true,
                                                          .first = INT64_MIN + 1,
                                                          .last = last});
    transaction_put_step(&steps, &(struct step){STEP_DELETE, buf_bytes(&body)});
    const struct conflict_search search = {
        .before = t->reads.snapshot->view, .now = now, .steps = buf_bytes(&steps)};
    bool conflicts = false;
    struct err e;
    enum err_code code = conflicts_check_between(&search, &conflicts, &e);
    buf_deinit(&body);
    buf_deinit(&steps);
    if (code == ERR_OK &&
        series_set_retagged_index(table->series) > tsdb_view_index(t->reads.snapshot->view)) {
        code = err_set(&e, ERR_STATE, "a concurrent transaction has changed tags of table \"%s\"",
                       table->name);
    }
    return code == ERR_OK ||
           (code == ERR_STATE ? sql_transaction_fail_conflict(t, c, &e) : sql_fail_with(c, &e));
}

/* Fails if the level has a gap that a copy from the snapshot would lack. */
static bool check_gaps(struct sql_transaction *t, struct sql_context *c,
                       const struct tsdb_view *now, const struct table *level)
{
    const struct rollup_state *old =
        rollups_find(t->reads.snapshot->view->version->rollups, level->id);
    const struct rollup_state *s = rollups_find(now->version->rollups, level->id);
    for (size_t i = 0; old != NULL && s != NULL && i < s->coverage.count; i++) {
        if (!rollup_coverage_has(&old->coverage, &s->coverage.gaps[i])) {
            struct err e;
            (void)err_set(&e, ERR_STATE, "a concurrent transaction has left a gap in \"%s\"",
                          level->name);
            return sql_transaction_fail_conflict(t, c, &e);
        }
    }
    return true;
}

static bool see_all_rows(struct sql_transaction *t, struct sql_context *c, uint64_t table_id)
{
    struct tsdb_view *now = sql_transaction_pin_newer(t, c, SQL_ALL_COMMITS);
    if (now == NULL || sql_transaction_may_move(t)) {
        return now != NULL && sql_transaction_move_snapshot(t, c, now, false);
    }
    const struct table *table = catalog_table_of_id(sql_view_catalog(now), table_id);
    bool ok = table == NULL || check_unchanged(t, c, now, table);
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = table != NULL ? history_levels_of(sql_view_catalog(now), table, levels) : 0;
    for (size_t i = 0; i < count && ok; i++) {
        ok = check_unchanged(t, c, now, levels[i]) && check_gaps(t, c, now, levels[i]);
    }
    t->backend->unpin(t->backend->self, now);
    return ok;
}

bool sql_transaction_close_table(struct sql_transaction *t, struct sql_context *c,
                                 const struct table *table)
{
    struct catalog *applied = t->backend->catalog(t->backend->self);
    const struct table *shared = catalog_table_of_id(applied, table->id);
    bool ok = true;
    if (sql_is_weakened(t->backend, SQL_WEAKEN_CLOSURES)) {
        ok = see_all_rows(t, c, table->id);
    } else if (shared != NULL && !shared->declared.is_filling) {
        const struct table_control k = {
            .action = CONTROL_CLOSE, .table_id = shared->id, .table_version = shared->version};
        const struct table *authority =
            t->statement->parent != NULL ? t->statement->parent : shared;
        ok = (is_own(t, shared) || propose(t, c, k, authority) != 0) &&
             see_all_rows(t, c, shared->id);
    }
    catalog_unref(applied);
    return ok;
}

uint64_t sql_transaction_begin_filling(struct sql_transaction *t, struct sql_context *c,
                                       const struct table *hidden, const struct table *table)
{
    struct buf encoded = {0};
    table_encode(hidden, &encoded);
    const struct table_control k = {
        .action = CONTROL_BEGIN_FILLING, .table_id = hidden->id, .added = buf_bytes(&encoded)};
    uint64_t index = propose(t, c, k, table);
    buf_deinit(&encoded);
    return index;
}

/* --- reopening tables --- */

static struct table_control reopening(const struct sql_closure *k)
{
    return (struct table_control){
        .action = CONTROL_REOPEN, .table_id = k->table_id, .closed_index = k->index};
}

void sql_transaction_put_reopenings(const struct sql_transaction *t, struct buf *steps)
{
    struct buf body = {0};
    for (size_t i = 0; i < t->closures.count; i++) {
        if (!t->closures.items[i].is_filling) {
            const struct table_control k = reopening(&t->closures.items[i]);
            buf_reset(&body);
            table_control_put(&body, &k);
            transaction_put_step(steps, &(struct step){STEP_CONTROL, buf_bytes(&body)});
        }
    }
    buf_deinit(&body);
}

/* This also runs after a cancelled statement, so it ignores interruptions while it reopens the
 * tables. */
void sql_transaction_keep_closures(struct sql_transaction *t, size_t count)
{
    bool has_failed = false;
    for (size_t i = count; i < t->closures.count && !has_failed; i++) {
        const struct sql_closure *closure = &t->closures.items[i];
        struct table_control k = reopening(closure);
        k.database = bytes_str(closure->database);
        k.table = bytes_str(closure->table);
        struct err e;
        sql_session_ignore_interruptions(t->session, true);
        bool may_stand =
            !closure->was_seen || closed_index_of(t, closure->table_id) == closure->index;
        has_failed = may_stand && sql_transaction_control(t, &k, NULL, &e) != ERR_OK;
        sql_session_ignore_interruptions(t->session, false);
    }
    if (has_failed) {
        sql_locks_give_up_lease(t->locks);
    }
    t->closures.count = count < t->closures.count ? count : t->closures.count;
}

/* --- writers of time-series tables and users of sequences, which normally take no lock --- */

static bool is_closed_by_other(const struct sql_transaction *t, const struct table *table)
{
    return table->declared.closed_index != 0 && !is_own(t, table) && t->backend->pause != NULL;
}

/* Waits until another session reopens the table. That session holds the table's lock, so waiting
 * for the lock first lets deadlock detection see the wait. Polling follows, because the table can
 * stay closed until the end of that session's lease is applied. */
static bool await_reopening(struct sql_transaction *t, struct sql_context *c,
                            const struct table *table)
{
    const struct lock lock = {
        .key = table_relation_id(table), .space = LOCK_SPACE_TABLE, .mode = LOCK_ROW_EXCLUSIVE};
    const struct lock_request request = {&lock, 1, LOCK_WAIT, NULL};
    if (sql_locks_acquire(t->locks, c, &request, table->name, NULL)) {
        (void)sql_locks_catch_up(t->locks, c);
    }
    while (sql_continue(c) && closed_index_of(t, table->id) == table->declared.closed_index) {
        t->backend->pause(t->backend->self, POLL_MS);
    }
    return !sql_failed(c);
}

bool sql_transaction_await_closure(struct sql_transaction *t, struct sql_context *c,
                                   const struct table *relation)
{
    return is_closed_by_other(t, relation) && await_reopening(t, c, relation);
}

bool sql_transaction_stop_writers(struct sql_transaction *t, struct sql_context *c,
                                  const struct table *table)
{
    struct catalog *applied = t->backend->catalog(t->backend->self);
    const struct table *shared = catalog_table_of_id(applied, table->id);
    if (shared != NULL && !shared->declared.is_filling && !is_own(t, shared)) {
        const struct table_control k = {
            .action = CONTROL_CLOSE, .table_id = shared->id, .table_version = shared->version};
        (void)sql_transaction_await_closure(t, c, shared);
        if (!sql_failed(c)) {
            (void)propose(t, c, k, shared);
        }
    }
    catalog_unref(applied);
    return !sql_failed(c);
}

static void note_unlocked(struct sql_transaction *t, const struct table *table)
{
    for (size_t i = t->now.unlocked_count; i-- > 0;) {
        if (t->closures.unlocked[i].id == table->id) {
            return;
        }
    }
    t->closures.unlocked = mem_grow(t->closures.unlocked, &t->closures.unlocked_capacity,
                                    t->now.unlocked_count + 1, sizeof *t->closures.unlocked);
    t->closures.unlocked[t->now.unlocked_count++] =
        (struct sql_table_version){.id = table->id, .version = table->version};
}

bool sql_transaction_await_open(struct sql_transaction *t, struct sql_context *c,
                                const struct table *table)
{
    if (table_has_row_ids(table)) {
        return true;
    }
    note_unlocked(t, table);
    if (t->statement == NULL || !is_closed_by_other(t, table)) {
        return true;
    }
    if (!await_reopening(t, c, table) || t->statement->is_final || !sql_transaction_may_move(t)) {
        return !sql_failed(c); /* the commit finds out whether the table has changed */
    }
    return sql_transaction_refresh(t, c) &&
           sql_transaction_ask_rerun(t, c, "another session has altered the table");
}

static bool await_closed(struct sql_transaction *t, struct sql_context *c,
                         const struct catalog *catalog)
{
    for (size_t i = 0; i < t->now.unlocked_count; i++) {
        const struct table *now = catalog_table_of_id(catalog, t->closures.unlocked[i].id);
        if (now != NULL && is_closed_by_other(t, now)) {
            c->error = (struct sql_error){0};
            return await_reopening(t, c, now);
        }
    }
    return false;
}

/* Replaces the current error with a conflict if a table that was written without a lock has been
 * altered or dropped. A rewritten table has a new id, so it counts as dropped. */
static void report_altered(struct sql_transaction *t, struct sql_context *c,
                           const struct catalog *catalog)
{
    for (size_t i = 0; i < t->now.unlocked_count; i++) {
        const struct table *now = catalog_table_of_id(catalog, t->closures.unlocked[i].id);
        if (now == NULL ||
            (now->declared.needs_sql && now->version != t->closures.unlocked[i].version)) {
            struct err e;
            (void)err_set(&e, ERR_STATE, "a table that it changes was altered or dropped");
            c->error = (struct sql_error){0};
            (void)sql_transaction_fail_conflict(t, c, &e);
            return;
        }
    }
}

/* Returns a catalog that includes all acknowledged DDL, or NULL if the node cannot get one. The
 * caller owns the reference. */
static struct catalog *newest_catalog(const struct sql_transaction *t)
{
    const struct sql_backend *b = t->backend;
    struct tsdb_view *view = NULL;
    struct err e;
    if (b->pin(b->self, false, &view, &e) != ERR_OK) {
        return NULL;
    }
    struct catalog *catalog = catalog_ref((struct catalog *)(uintptr_t)sql_view_catalog(view));
    b->unpin(b->self, view);
    return catalog;
}

/* Outside a transaction block no statement has validated its rows, so they may have been invalid
 * from the start. A retry reveals that, unless the transaction itself alters the table on every
 * run. Such a transaction is therefore never reported as outdated. */
bool sql_transaction_has_outdated_steps(struct sql_transaction *t)
{
    bool may_be_own =
        t->state == SQL_IMPLICIT && (t->now.defined_count > 0 || t->now.deferred_count > 0);
    struct catalog *catalog = t->now.unlocked_count > 0 && !may_be_own ? newest_catalog(t) : NULL;
    bool is_outdated = false;
    for (size_t i = 0; catalog != NULL && i < t->now.unlocked_count; i++) {
        const struct table *now = catalog_table_of_id(catalog, t->closures.unlocked[i].id);
        is_outdated |= now != NULL && now->version > t->closures.unlocked[i].version;
    }
    catalog_unref(catalog);
    return is_outdated;
}

bool sql_transaction_await_refused(struct sql_transaction *t, struct sql_context *c)
{
    bool is_full = sqlstate_is(c->error.state, SQLSTATE_OUT_OF_MEMORY);
    bool may_be_altered = is_full || sqlstate_is(c->error.state, SQLSTATE_SERIALIZATION_FAILURE);
    struct catalog *catalog =
        t->now.unlocked_count > 0 && may_be_altered ? newest_catalog(t) : NULL;
    if (catalog == NULL) {
        return false;
    }
    if (t->definitions.steps.size == 0 && t->now.deferred_count == 0) {
        report_altered(t, c, catalog);
    }
    bool is_open = is_full && !t->conflicted && await_closed(t, c, catalog);
    catalog_unref(catalog);
    return is_open;
}
