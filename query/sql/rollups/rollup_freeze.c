/* SPDX-License-Identifier: Apache-2.0 */
/* Freezes the buckets whose source drop_chunks() deletes, as expiry does
 * (docs/internals/safety-rules-rollups.md R14).
 *
 * The cutoff is rounded down to a bucket boundary of one view. If it then splits a bucket of
 * another view, that bucket ends before the requested time and is frozen entirely. The freeze and
 * the delete are steps of one transaction, and its commit checks again that the buckets are
 * clean. */
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_class.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/rollups/rollups.h"
#include "sql/tables/sql_dependents.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_plan.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

enum { WAITS_MAX = 100, PAUSE_MS = 100 };

/* A materialized view built on the relation that drop_chunks() deletes from. */
struct reader {
    struct view_buckets buckets;
    int64_t end; /* the view's buckets are frozen up to this time */
};

struct freeze {
    struct sql_execution *x;
    const struct table *input;  /* the table or view that drop_chunks() deletes from */
    const struct table *source; /* the table beneath all views */
    struct view_buckets own;    /* the buckets of 'input', if it is a view */
    struct sql_list readers;    /* struct reader */
    int64_t last;               /* the last time to delete, as requested */
    int64_t end;                /* the first time that is not deleted */
};

static int64_t lower(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void find_readers(struct freeze *f)
{
    const struct table *view = NULL;
    size_t place = 0;
    while ((view = sql_next_view_of(f->x->context->catalog, f->source, &place)) != NULL) {
        if (view->declared.rollup.history.is_partial && f->input == f->source) {
            sql_fail(f->x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "drop_chunks() would lose values, because \"%s\" has too many columns for its "
                     "history",
                     f->source->name);
            sql_hint(f->x->context, "Leave some out with ALTER TABLE ... KEEP ... EXCEPT.");
        }
        if (rollup_source_of(f->x->context->catalog, view) == f->input &&
            sql_need_rights(f->x->context, ACCESS_DEFINE, view->database,
                            sql_history_table(f->x->context, view)->name)) {
            struct reader *r = sql_new(f->x->arena, 1, sizeof *r);
            r->buckets = sql_view_buckets(f->x->arena, view);
            sql_list_add(f->x->arena, &f->readers, r);
        }
    }
}

/* Fails if the transaction has changed the source or created one of its views. A refresh cannot see
 * uncommitted changes, so the frozen buckets would miss them. */
static bool check_unchanged(const struct freeze *f, const struct tsdb_view *v)
{
    bool is_changed = rollup_source_is_changed(v, f->source->id);
    for (uint32_t i = 0; i < f->readers.count; i++) {
        const struct reader *r = f->readers.items[i];
        is_changed |=
            sql_transaction_has_created(f->x->transaction, table_relation_id(r->buckets.view));
        is_changed |= table_is_history(r->buckets.view) &&
                      rollups_find(v->version->rollups, r->buckets.view->id) == NULL;
    }
    if (is_changed) {
        sql_fail(f->x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "drop_chunks() cannot keep the buckets of materialized views, because this "
                 "transaction has changed \"%s\" or one of its views",
                 f->source->name);
        sql_hint(f->x->context, "Commit first, and call drop_chunks() in a new transaction.");
    }
    return !is_changed;
}

/* Returns how far toward 'wanted' a view can be frozen. The result is never before the current
 * frozen boundary, which expiry may have put inside a bucket. */
static int64_t allowed_end(const struct freeze *f, const struct tsdb_view *v,
                           const struct view_buckets *b, int64_t wanted)
{
    int64_t stored = rollup_watermark_at(b->view, sql_now_ms(f->x->context));
    int64_t allowed = view_buckets_round_down(b, lower(wanted, stored));
    return allowed > rollup_frozen_in(v, b->view) ? allowed : rollup_frozen_in(v, b->view);
}

/* Chooses f->end and each view's freeze boundary. If the input is a view, only its whole frozen
 * buckets can be deleted, so its dependent views freeze no further. */
static void choose_end(struct freeze *f, const struct tsdb_view *v)
{
    int64_t wanted = f->last < INT64_MAX ? f->last + 1 : INT64_MAX;
    if (table_is_rollup(f->input)) {
        wanted = view_buckets_round_down(&f->own, lower(wanted, rollup_frozen_in(v, f->input)));
    }
    f->end = wanted;
    for (uint32_t i = 0; i < f->readers.count; i++) {
        struct reader *r = f->readers.items[i];
        r->end = allowed_end(f, v, &r->buckets, wanted);
        f->end = lower(f->end, r->end);
    }
    if (table_is_rollup(f->input)) {
        f->end = view_buckets_round_down(&f->own, f->end);
    }
    for (uint32_t i = 0; i < f->readers.count; i++) {
        struct reader *r = f->readers.items[i];
        r->end = lower(r->end, view_buckets_round_up(&r->buckets, f->end));
    }
}

/* Chooses the cutoff from a fresh snapshot. Returns a view that must be refreshed first, or
 * NULL. */
static const struct reader *survey(struct freeze *f)
{
    struct sql_transaction *t = f->x->transaction;
    struct tsdb_view *v = sql_transaction_refresh(t, f->x->context)
                              ? sql_transaction_view(t, f->x->context, false)
                              : NULL;
    if (v == NULL) {
        return NULL;
    }
    const struct reader *dirty = NULL;
    choose_end(f, v);
    bool freezes = check_unchanged(f, v) && f->end > INT64_MIN;
    for (uint32_t i = 0; freezes && i < f->readers.count; i++) {
        const struct reader *r = f->readers.items[i];
        const struct rollup_state *s = rollups_find(v->version->rollups, r->buckets.view->id);
        if (s == NULL || !rollup_can_freeze(s, r->end - 1)) {
            dirty = r;
        }
    }
    sql_transaction_release(t, v);
    return dirty;
}

static bool await_clean(struct freeze *f)
{
    const struct sql_backend *b = f->x->backend;
    struct sql_context *c = f->x->context;
    const struct reader *dirty = NULL;
    for (unsigned waits = 0; sql_continue(c) && (dirty = survey(f)) != NULL; waits++) {
        /* Give a view's watermark time to advance. */
        if (waits > f->readers.count && b->pause != NULL) {
            b->pause(b->self, PAUSE_MS);
        }
        (void)sql_await_buckets(f->x, dirty->buckets.view, dirty->end - 1);
        if (!sql_transaction_may_move(f->x->transaction)) {
            return sql_transaction_ask_rerun(f->x->transaction, c,
                                             "a materialized view had to be refreshed first");
        }
        if (waits == WAITS_MAX + f->readers.count) {
            sql_fail(c, SQLSTATE_SERIALIZATION_FAILURE,
                     "drop_chunks() cannot freeze the buckets of \"%s\", because they stay dirty",
                     dirty->buckets.view->name);
            sql_hint(c, "Stop the clients that change rows of that time, and call it again.");
        }
    }
    return !sql_failed(c);
}

/* Locks a hypertable exclusively, as its delete requires anyway. Call it after the first wait for a
 * refresh, which may be long, and before the last, so that no writer makes a bucket dirty again. */
static bool lock_out_writers(const struct freeze *f)
{
    if (table_traits(f->input)->keeps_equal_times) {
        sql_transaction_want_table(f->x->transaction, f->input, LOCK_EXCLUSIVE);
    }
    return sql_transaction_take_locks(f->x->transaction, f->x->context);
}

static void explain(const struct freeze *f)
{
    struct sql_execution *x = f->x;
    if (f->end == INT64_MIN) {
        sql_notify(x, "drop_chunks() deletes nothing, because no bucket of that time can go");
        return;
    }
    sql_notify(x,
               "drop_chunks() deletes the %s before %s. The materialized views of \"%.63s\" keep "
               "that time in frozen buckets",
               f->input == f->source ? "rows" : "buckets",
               sql_view_time_text(x->arena, f->source, f->end), f->input->name);
}

bool rollup_freeze_readers(struct sql_execution *x, const struct table *t, int64_t *last)
{
    struct freeze f = {.x = x, .input = t, .source = t, .last = *last};
    if (table_is_rollup(t)) {
        f.source = catalog_table_of_id(x->context->catalog, t->declared.rollup.source_id);
        f.own = sql_view_buckets(x->arena, t);
    }
    find_readers(&f);
    if (!sql_failed(x->context) && table_has_history(t) &&
        !sql_transaction_commit_levels(x->transaction, x->context, t->database)) {
        return false;
    }
    if (!await_clean(&f) || !lock_out_writers(&f) || !await_clean(&f)) {
        return false;
    }
    explain(&f);
    if (f.end == INT64_MIN) {
        return false;
    }
    *last = f.end - 1;
    for (uint32_t i = 0; i < f.readers.count; i++) {
        const struct reader *r = f.readers.items[i];
        struct buf body = {0};
        sql_put_bucket_change(&body, r->buckets.view,
                              (struct rollup_change){.action = ROLLUP_FREEZE, .last = r->end - 1});
        (void)sql_transaction_change_buckets(x->transaction, x->context, r->buckets.view, &body);
    }
    return !sql_failed(x->context);
}
