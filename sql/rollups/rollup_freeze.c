/* SPDX-License-Identifier: Apache-2.0 */
/* Freezes the buckets whose source drop_chunks() deletes, as expiry does
 * (docs/internals/safety-rules-rollups.md R14).
 *
 * The cutoff moves back to a boundary of one view. A bucket of another view that it cuts has ended
 * before the requested time, and freezes as a whole. The freeze and the delete are steps of one
 * transaction, and its commit checks again that the buckets are clean. */
#include "sql/access/sql_rights.h"
#include "sql/changes/rollups/bucket_changes.h"
#include "sql/changes/transaction_state.h"
#include "sql/rollups/rollups.h"
#include "sql/tables/sql_dependents.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_plan.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

enum { WAITS_MAX = 100, PAUSE_MS = 100 };

struct freeze {
    struct sql_execution *x;
    const struct table *input;  /* that loses its times */
    const struct table *source; /* the table beneath all views */
    struct sql_list readers;    /* the views that read the input */
    int64_t last;               /* as requested */
    int64_t end;                /* the first time that stays */
};

static int64_t lower(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void find_readers(struct freeze *f)
{
    const struct table *view = NULL;
    size_t place = 0;
    while ((view = sql_next_dependent(f->x->context->catalog, table_relation_id(f->input), NULL,
                                      &place)) != NULL) {
        if (table_is_rollup(view) && rollup_source_of(f->x->context->catalog, view) == f->input &&
            sql_need_rights(f->x->context, ACCESS_DEFINE, view->database, view->name)) {
            sql_list_add(f->x->arena, &f->readers, (void *)(uintptr_t)view);
        }
    }
}

/* No refresh sees what the transaction has done, so the stored buckets could not include it. */
static bool check_unchanged(const struct freeze *f, const struct tsdb_view *v)
{
    bool is_changed = rollup_source_is_changed(v, f->source->id);
    for (uint32_t i = 0; i < f->readers.count; i++) {
        is_changed |=
            sql_transaction_has_created(f->x->transaction, table_relation_id(f->readers.items[i]));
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

static int64_t frozen_end(const struct tsdb_view *v, const struct table *view)
{
    const struct rollup_state *s = rollups_find(v->version->rollups, view->id);
    return s != NULL ? s->frozen : INT64_MIN;
}

/* A view gives up only its frozen buckets, so the views above it freeze no further. */
static void choose_end(struct freeze *f, const struct tsdb_view *v)
{
    int64_t wanted = f->last < INT64_MAX ? f->last + 1 : INT64_MAX;
    wanted = table_is_rollup(f->input) ? lower(wanted, frozen_end(v, f->input)) : wanted;
    f->end = wanted;
    for (uint32_t i = 0; i < f->readers.count; i++) {
        const struct table *view = f->readers.items[i];
        const struct bucket_scale scale = {view->declared.rollup.width,
                                           view->declared.rollup.origin};
        int64_t allowed = lower(rollup_round_down(&scale, wanted),
                                rollup_watermark_at(view, sql_now_ms(f->x->context)));
        f->end = lower(f->end, allowed > frozen_end(v, view) ? allowed : frozen_end(v, view));
    }
}

/* Chooses the end. Returns a view that must be refreshed first, or NULL. */
static const struct table *survey(struct freeze *f)
{
    struct sql_transaction *t = f->x->transaction;
    struct tsdb_view *v = sql_transaction_refresh(t, f->x->context)
                              ? sql_transaction_view(t, f->x->context, false)
                              : NULL;
    if (v == NULL) {
        return NULL;
    }
    const struct table *dirty = NULL;
    choose_end(f, v);
    bool freezes = check_unchanged(f, v) && f->end > INT64_MIN;
    for (uint32_t i = 0; freezes && i < f->readers.count; i++) {
        const struct table *view = f->readers.items[i];
        const struct rollup_state *s = rollups_find(v->version->rollups, view->id);
        dirty = s == NULL || !rollup_can_freeze(s, f->end - 1) ? view : dirty;
    }
    sql_transaction_release(t, v);
    return dirty;
}

static bool await_clean(struct freeze *f)
{
    const struct sql_backend *b = f->x->backend;
    struct sql_context *c = f->x->context;
    const struct table *dirty = NULL;
    for (unsigned waits = 0; sql_continue(c) && (dirty = survey(f)) != NULL; waits++) {
        if (waits > f->readers.count && b->pause != NULL) { /* a watermark may be about to move */
            b->pause(b->self, PAUSE_MS);
        }
        rollup_await_buckets(f->x, dirty);
        if (!sql_transaction_may_move(f->x->transaction)) {
            return sql_transaction_ask_rerun(f->x->transaction, c,
                                             "a materialized view had to be refreshed first");
        }
        if (waits == WAITS_MAX + f->readers.count) {
            sql_fail(c, SQLSTATE_SERIALIZATION_FAILURE,
                     "drop_chunks() cannot freeze the buckets of \"%s\", because they stay dirty",
                     dirty->name);
            sql_hint(c, "Stop the clients that change rows of that time, and call it again.");
        }
    }
    return !sql_failed(c);
}

/* The delete of a hypertable needs this lock anyway. It comes after the first wait, which may be
 * long, and before the last one, so that no writer makes a bucket dirty again. */
static bool lock_out_writers(const struct freeze *f)
{
    if (f->input->declared.kind == TABLE_HYPERTABLE) {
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
    struct sql_stored_type type = sql_stored_type_of(f->source, table_column_index(0));
    struct sql_stored_value end = {.word = (uint64_t)f->end};
    struct buf text = {0};
    sql_format(x->context, type.type, sql_stored_decode(x->arena, &type, end).value, &text);
    sql_notify(x,
               "drop_chunks() deletes the %s before %s. The materialized views of \"%.63s\" keep "
               "that time in frozen buckets",
               f->input == f->source ? "rows" : "buckets", sql_keep_buf(x->arena, &text),
               f->input->name);
}

bool rollup_freeze_readers(struct sql_execution *x, const struct table *t, int64_t *last)
{
    struct freeze f = {.x = x, .input = t, .source = t, .last = *last};
    if (table_is_rollup(t)) {
        f.source = catalog_table_of_id(x->context->catalog, t->declared.rollup.source_id);
    }
    find_readers(&f);
    if (!await_clean(&f) || !lock_out_writers(&f) || !await_clean(&f)) {
        return false;
    }
    explain(&f);
    if (f.end == INT64_MIN) {
        return false;
    }
    *last = f.end - 1;
    for (uint32_t i = 0; i < f.readers.count; i++) {
        struct buf body = {0};
        sql_put_bucket_change(&body, f.readers.items[i],
                              (struct rollup_change){.action = ROLLUP_FREEZE, .last = *last});
        (void)sql_transaction_change_buckets(x->transaction, x->context, f.readers.items[i], &body);
    }
    return !sql_failed(x->context);
}
