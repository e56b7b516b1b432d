/* SPDX-License-Identifier: Apache-2.0 */
/* The views of a transaction: one snapshot, and an overlay with its own changes.
 *
 * Under READ COMMITTED each statement gets a new snapshot, until one reads a replacing table.
 * Changes of such tables take no locks, so a transaction that copies their rows and then deletes
 * them needs one snapshot.
 *
 * Key constraints must hold for the latest committed rows. So a transaction whose snapshot cannot
 * advance also keeps a newer view, the present, with an overlay of its own. No query reads it.
 *
 * An overlay catches up only when a statement asks for a view, so a transaction that only writes
 * has none. An overlay that a suspended portal still reads must not change. The next statement then
 * gets a new one. */
#include "base/check.h"
#include "base/mem.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/transaction/conflicts.h"
#include "tsdb/transaction/overlay.h"
#include "tsdb/transaction/transaction_size.h"

static struct sql_reading *add_reading(struct sql_transaction *t, struct tsdb_view *view)
{
    struct sql_reading *r = mem_alloc(sizeof *r);
    *r = (struct sql_reading){.next = t->reads.all, .references = 1, .view = view};
    t->reads.all = r;
    return r;
}

static void unref_reading(struct sql_transaction *t, struct sql_reading *r)
{
    while (r != NULL && --r->references == 0) {
        struct sql_reading **link = &t->reads.all;
        while (*link != r) {
            link = &(*link)->next;
        }
        *link = r->next;
        struct sql_reading *snapshot = r->snapshot;
        if (snapshot == NULL) {
            t->backend->unpin(t->backend->self, r->view);
        }
        overlay_close(r->overlay);
        sql_joined_view_close(r->joined);
        (void)sql_transaction_account(t, NULL, &r->accounted, 0);
        mem_free(r);
        r = snapshot;
    }
}

static void drop_reading(struct sql_transaction *t, struct sql_reading **r)
{
    unref_reading(t, *r);
    *r = NULL;
}

void sql_transaction_drop_overlay(struct sql_transaction *t)
{
    drop_reading(t, &t->reads.own);
    drop_reading(t, &t->reads.present_own);
}

void sql_transaction_rewind_overlays(struct sql_transaction *t, size_t steps_size)
{
    if (t->reads.own != NULL && t->reads.own->steps_size > steps_size) {
        drop_reading(t, &t->reads.own);
    }
    if (t->reads.present_own != NULL && t->reads.present_own->steps_size > steps_size) {
        drop_reading(t, &t->reads.present_own);
    }
}

static void drop_present(struct sql_transaction *t)
{
    drop_reading(t, &t->reads.present_own);
    drop_reading(t, &t->reads.present);
}

void sql_transaction_use_catalog(struct sql_transaction *t, struct catalog *catalog)
{
    sql_transaction_drop_overlay(t);
    catalog_unref(t->reads.catalog);
    t->reads.catalog = catalog;
}

void sql_transaction_drop_snapshot(struct sql_transaction *t)
{
    sql_transaction_use_catalog(t, NULL);
    drop_present(t);
    drop_reading(t, &t->reads.snapshot);
    t->reads.is_fixed = false;
    t->reads.is_blind = false;
    sql_transaction_show(t);
}

static struct catalog *catalog_of(const struct sql_reading *r)
{
    return (struct catalog *)(uintptr_t)sql_view_catalog(r->view);
}

/* --- advancing the snapshot --- */

bool sql_transaction_pin(struct sql_transaction *t, struct sql_context *c, bool stale)
{
    if (t->reads.snapshot != NULL) {
        return true;
    }
    struct tsdb_view *view = NULL;
    struct err e;
    if (t->backend->pin(t->backend->self, stale, &view, &e) != ERR_OK) {
        return sql_fail_with(c, &e);
    }
    if (t->statement != NULL) {
        t->statement->has_new_snapshot = true;
    }
    return sql_transaction_move_snapshot(t, c, view, true);
}

struct tsdb_view *sql_transaction_pin_newer(struct sql_transaction *t, struct sql_context *c,
                                            uint64_t index)
{
    const struct sql_backend *b = t->backend;
    struct tsdb_view *view = NULL;
    struct err e;
    enum err_code code = index == SQL_ALL_COMMITS || b->pin_at == NULL
                             ? b->pin(b->self, false, &view, &e)
                             : b->pin_at(b->self, index, &view, &e);
    return code == ERR_OK || sql_fail_with(c, &e) ? view : NULL;
}

const char *sql_transaction_isolation(const struct sql_transaction *t)
{
    if (t->isolation == SQL_ISOLATION_DEFAULT) {
        return sql_session_setting(t->session, "default_transaction_isolation");
    }
    return t->isolation == SQL_READ_COMMITTED ? "read committed" : "repeatable read";
}

bool sql_transaction_may_move(struct sql_transaction *t)
{
    if (t->reads.snapshot == NULL) {
        return true;
    }
    for (const struct sql_statement_run *s = t->statement; s != NULL; s = s->outer) {
        if (s->reads_replacing) {
            return false;
        }
    }
    /* Even under REPEATABLE READ, the first statement of an implicit transaction may take a new
     * snapshot, because nothing has seen the old one yet. */
    bool is_first = t->statement != NULL && t->statement->has_new_snapshot &&
                    t->state == SQL_IMPLICIT && t->statement->start.steps_size == 0;
    return !t->reads.is_fixed && t->now.deferred_count == 0 &&
           (is_first || strcmp(sql_transaction_isolation(t), "repeatable read") != 0);
}

void sql_transaction_fix_snapshot(struct sql_transaction *t)
{
    t->statement->reads_replacing = true;
}

/* A snapshot that may move has shown no row of a replacing table. */
bool sql_transaction_only_appends(struct sql_transaction *t)
{
    return t->now.unlocked_count > 0 && !t->now.has_changes && !t->now.has_checked_rows &&
           sql_transaction_may_move(t);
}

bool sql_transaction_check_conflicts(struct sql_transaction *t, struct sql_context *c,
                                     const struct tsdb_view *now, size_t offset)
{
    if (offset == t->steps.size || sql_transaction_only_appends(t)) {
        return true;
    }
    struct catalog *catalog = (struct catalog *)(uintptr_t)sql_view_catalog(now);
    const struct conflict_search search = {
        .before = t->reads.snapshot->view,
        .now = now,
        .steps = bytes_of(t->steps.data + offset, t->steps.size - offset),
        .snapshot = t->reads.floor,
        .catalog = offset > 0 ? sql_transaction_defined_on(t, catalog) : NULL};
    bool conflicts = false;
    struct err e;
    enum err_code code = conflicts_check_between(&search, &conflicts, &e);
    if (code == ERR_OK && t->now.deletes_by_tag) {
        code = conflicts_check_deleted_tags(&search, &e);
        conflicts = code == ERR_STATE;
    }
    if (code == ERR_OK) {
        return true;
    }
    return conflicts ? sql_transaction_fail_conflict(t, c, &e)
                     : sql_transaction_fail_commit(t, c, &e);
}

/* Rebases the overlay 'own' onto the view 'to'. Returns false if there is no overlay, or it is in
 * use or cannot be rebased. */
static bool move_overlay(struct sql_transaction *t, struct sql_reading *own, struct sql_reading *to)
{
    if (own == NULL || own->references > 1 || !overlay_move(own->overlay, to->view)) {
        return false;
    }
    unref_reading(t, own->snapshot);
    own->snapshot = to;
    to->references++;
    return true;
}

/* A checkpoint discards the log index of each row change. So before the snapshot moves past a
 * checkpoint, the steps are checked for conflicts up to the new view. */
bool sql_transaction_move_snapshot(struct sql_transaction *t, struct sql_context *c,
                                   struct tsdb_view *view, bool is_checked)
{
    struct sql_reading *before = t->reads.snapshot;
    if (t->statement != NULL) {
        t->statement->has_moved = true;
    }
    bool is_same = before != NULL && tsdb_view_index(view) <= tsdb_view_index(before->view);
    bool spans = before == NULL || conflicts_span_checkpoint(before->view, view);
    if (is_same || (spans && before != NULL && !is_checked &&
                    !sql_transaction_check_conflicts(t, c, view, 0))) {
        t->backend->unpin(t->backend->self, view);
        return is_same;
    }
    if (spans || is_checked) {
        t->reads.floor = tsdb_view_index(view);
    }
    t->reads.snapshot = add_reading(t, view);
    if (t->reads.catalog != NULL || !move_overlay(t, t->reads.own, t->reads.snapshot)) {
        sql_transaction_use_catalog(t, NULL);
    }
    drop_present(t);
    unref_reading(t, before);
    sql_transaction_show(t);
    return true;
}

static bool renew(struct sql_transaction *t, struct sql_context *c, bool stale)
{
    if (t->reads.snapshot == NULL || !sql_transaction_may_move(t)) {
        return true;
    }
    struct tsdb_view *view = NULL;
    struct err e;
    return t->backend->pin(t->backend->self, stale, &view, &e) == ERR_OK
               ? sql_transaction_move_snapshot(t, c, view, false)
               : sql_fail_with(c, &e);
}

bool sql_transaction_refresh(struct sql_transaction *t, struct sql_context *c)
{
    return renew(t, c, false);
}

/* No newer view is taken while DDL is deferred, because its private catalog derives from the
 * snapshot's and fits no other view. */
bool sql_transaction_see_present(struct sql_transaction *t, struct sql_context *c, uint64_t index)
{
    if (t->now.deferred_count > 0) {
        drop_present(t);
        return true;
    }
    struct tsdb_view *view = sql_transaction_pin_newer(t, c, index);
    if (view == NULL || sql_transaction_may_move(t)) {
        return view != NULL && sql_transaction_move_snapshot(t, c, view, false);
    }
    struct sql_reading *before = t->reads.present;
    if (tsdb_view_index(view) <=
        tsdb_view_index((before != NULL ? before : t->reads.snapshot)->view)) {
        t->backend->unpin(t->backend->self, view);
        return true;
    }
    t->reads.present = add_reading(t, view);
    if (!move_overlay(t, t->reads.present_own, t->reads.present)) {
        drop_reading(t, &t->reads.present_own);
    }
    unref_reading(t, before);
    return true;
}

uint64_t sql_transaction_snapshot_index(struct sql_transaction *t, struct sql_context *c)
{
    if (!sql_transaction_pin(t, c, false)) {
        return 0;
    }
    t->reads.is_fixed = true;
    return tsdb_view_index(t->reads.snapshot->view);
}

/* --- reading --- */

struct catalog *sql_transaction_base_catalog(const struct sql_transaction *t)
{
    return t->reads.catalog != NULL ? t->reads.catalog : catalog_of(t->reads.snapshot);
}

/* Returns the transaction's catalog without temporary relations. Prefers the overlay's catalog, so
 * that a plan need not be bound twice for each run. */
static struct catalog *shared_catalog(struct sql_transaction *t)
{
    if (t->reads.own != NULL && t->reads.own->steps_size >= t->now.definitions_end) {
        return catalog_ref(catalog_of(t->reads.own));
    }
    if (t->reads.snapshot == NULL && t->reads.catalog == NULL) {
        return sql_transaction_shared_definitions(t);
    }
    return catalog_ref(sql_transaction_defined_on(t, sql_transaction_base_catalog(t)));
}

struct catalog *sql_transaction_catalog(struct sql_transaction *t)
{
    return sql_temporary_join_catalog(t, shared_catalog(t));
}

static struct sql_reading *open_overlay(struct sql_transaction *t, struct sql_reading *base,
                                        struct catalog *catalog)
{
    struct overlay *overlay =
        overlay_open(base->view, catalog != NULL ? catalog : catalog_of(base));
    struct sql_reading *own = add_reading(t, overlay_view(overlay));
    own->overlay = overlay;
    own->snapshot = base;
    base->references++;
    return own;
}

static bool fail_outdated(struct sql_transaction *t, struct sql_context *c, const struct err *e)
{
    if (t->now.rows_first) {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "cannot read tables after %s of a table that this transaction changed",
                 t->deferred.items[0].statement);
        sql_hint(c, "Commit the transaction first.");
    } else if (e->code == ERR_NOT_FOUND || e->code == ERR_STATE ||
               (e->code == ERR_INVALID && sql_transaction_has_outdated_steps(t))) {
        sql_fail(c, SQLSTATE_SERIALIZATION_FAILURE,
                 "a table that this transaction changed was redefined: %s", e->text);
        sql_hint(c, "Run the transaction again.");
    } else {
        sql_fail_with(c, e);
    }
    return false;
}

/* Brings *own, the overlay on 'base', up to date with all steps. If 'catalog' is NULL, the catalog
 * of 'base' is used. */
static bool update_overlay(struct sql_transaction *t, struct sql_context *c,
                           struct sql_reading **own, struct sql_reading *base,
                           struct catalog *catalog)
{
    if (*own != NULL && (*own)->steps_size < t->steps.size && (*own)->references > 1) {
        drop_reading(t, own);
    }
    if (*own == NULL) {
        *own = open_overlay(t, base, catalog);
    }
    struct sql_reading *r = *own;
    if (r->steps_size == t->steps.size) {
        return true;
    }
    struct bytes steps = bytes_of(t->steps.data + r->steps_size, t->steps.size - r->steps_size);
    r->steps_size = t->steps.size;
    struct err e;
    struct transaction_size size = transaction_size_of(catalog_of(r), steps);
    bool ok =
        sql_transaction_account(t, c, &r->accounted,
                                r->accounted + (size.rows > size.plain ? size.rows : size.plain)) &&
        (overlay_add(r->overlay, steps, &e) == ERR_OK
             ? sql_transaction_account(t, c, &r->accounted, overlay_size(r->overlay))
             : fail_outdated(t, c, &e));
    if (!ok) {
        drop_reading(t, own);
    }
    return ok;
}

static struct tsdb_view *join_temporary(struct sql_transaction *t, struct sql_context *c,
                                        struct sql_reading *shared)
{
    struct sql_joined_view *joined = sql_joined_view_open(t, c, shared->view);
    if (joined == NULL) {
        return NULL;
    }
    struct sql_reading *r = add_reading(t, sql_joined_view_get(joined));
    r->joined = joined;
    r->snapshot = shared;
    shared->references++;
    return r->view;
}

static struct tsdb_view *view_with_changes(struct sql_transaction *t, struct sql_context *c,
                                           struct sql_reading **own, struct sql_reading *base,
                                           struct catalog *catalog)
{
    bool has_changes = t->steps.size > 0 || catalog != NULL;
    if (has_changes && !update_overlay(t, c, own, base, catalog)) {
        return NULL;
    }
    struct sql_reading *r = has_changes ? *own : base;
    if (t->temporary.store != NULL) {
        return join_temporary(t, c, r);
    }
    r->references++;
    return r->view;
}

struct tsdb_view *sql_transaction_present_view(struct sql_transaction *t, struct sql_context *c)
{
    CHECK(t->reads.present != NULL);
    return view_with_changes(t, c, &t->reads.present_own, t->reads.present, NULL);
}

struct tsdb_view *sql_transaction_own_view(struct sql_transaction *t, struct sql_context *c)
{
    if (t->reads.is_blind) {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "cannot read tables, because the transaction's snapshot is older than a large "
                 "table that it has filled");
        sql_hint(c, "Commit the transaction first, or change the table at its start.");
        return NULL;
    }
    CHECK(t->reads.snapshot != NULL);
    return view_with_changes(t, c, &t->reads.own, t->reads.snapshot, t->reads.catalog);
}

struct tsdb_view *sql_transaction_view(struct sql_transaction *t, struct sql_context *c, bool stale)
{
    struct sql_statement_run *s = t->statement;
    if (s != NULL && !s->has_new_snapshot && !renew(t, c, stale)) {
        return NULL;
    }
    if (s != NULL && t->reads.snapshot != NULL) {
        s->has_new_snapshot |= sql_transaction_may_move(t);
    }
    return sql_transaction_pin(t, c, stale) ? sql_transaction_own_view(t, c) : NULL;
}

void sql_transaction_release(struct sql_transaction *t, struct tsdb_view *view)
{
    struct sql_reading *r = t->reads.all;
    while (r != NULL && r->view != view) {
        r = r->next;
    }
    CHECK(r != NULL);
    unref_reading(t, r);
}
