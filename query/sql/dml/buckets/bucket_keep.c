/* SPDX-License-Identifier: Apache-2.0 */
/* A DELETE of all rows before a time freezes the buckets of the views that have a start_offset
 * (docs/internals/safety-rules-rollups.md R14).
 *
 * A view keeps the whole buckets that are older than its offset, up to the bucket of the last
 * deleted row. If that is a month or a local day that is only partly older, it keeps the stored
 * buckets that are older and lose rows, as expiry does. The statement waits until they are stored.
 * Its step freezes them even if one has become dirty since, because the DELETE must not fail for a
 * view. The commit then warns. */
#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/functions/sql_cast.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/rollup/delete_rule.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

const struct table *sql_next_view_of(const struct catalog *catalog, const struct table *t,
                                     size_t *place)
{
    while (*place < catalog_list_count(catalog, CATALOG_ROLLUPS)) {
        const struct table *view = catalog_list_at(catalog, CATALOG_ROLLUPS, (*place)++);
        if (view->declared.rollup.source_id == t->id) {
            return view;
        }
    }
    return NULL;
}

static bool outlives_purge(const struct table *view)
{
    const struct delete_shape purge = {.has_end = true, .is_purge = true};
    return delete_rule_fate(purge, bucket_holder_of(view)) == FATE_FREEZE;
}

bool sql_has_start_offset(const struct catalog *catalog, const struct table *t)
{
    const struct table *view = NULL;
    for (size_t place = 0; (view = sql_next_view_of(catalog, t, &place)) != NULL;) {
        if (outlives_purge(view)) {
            return true;
        }
    }
    return table_has_history(t);
}

/* A purge keeps all history. The coarser levels are computed from the finest. */
static bool is_finest_level(const struct table *view)
{
    return table_is_history(view) && view->declared.rollup.parent_id == 0;
}

/* now() - start_offset, as a stored time. INT64_MIN: that is no valid time. */
static int64_t offset_start(struct sql_execution *x, const struct table *t,
                            const struct rollup_offset *offset)
{
    const struct sql_interval age = {offset->months, offset->days, offset->micros, 0};
    struct sql_context c;
    sql_context_init(&c, x->context->settings, x->context->catalog);
    struct sql_arena a = {.context = &c};
    struct sql_stored_type type = sql_stored_type_of(t, table_column_index(0));
    int64_t now = sql_trusted_time(x->context, c.settings->now);
    union sql_value time = sql_integer(sql_time_add(&c, c.settings->zone, now, &age, -1));
    sql_wide first = !sql_failed(&c) && sql_cast(&a, SQL_TIMESTAMPTZ, type.type, &time)
                         ? sql_stored_words_of(&a, &type, time).first
                         : INT64_MIN;
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    return first < INT64_MAX ? (int64_t)first : INT64_MAX;
}

int64_t sql_keepable_end(struct sql_execution *x, const struct table *t, const struct table *view)
{
    const struct rollup_definition *d = &view->declared.rollup;
    int64_t old = d->start_offset.is_set ? offset_start(x, t, &d->start_offset) : INT64_MIN;
    int64_t stored = rollup_watermark_at(view, sql_now_ms(x->context));
    return old < stored && !is_finest_level(view)
               ? rollup_round_down(&(struct bucket_scale){d->width, d->origin}, old)
               : stored;
}

static int64_t kept_end(struct sql_execution *x, const struct table *t, const struct table *view,
                        int64_t last)
{
    const struct bucket_scale scale = {view->declared.rollup.width, view->declared.rollup.origin};
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    int64_t end = sql_keepable_end(x, t, view);
    if (last >= end) {
        return end;
    }
    int64_t whole = view_buckets_round_up(&buckets, last + 1);
    return whole <= end ? whole : rollup_round_up(&scale, last + 1);
}

/* A view created in this transaction has stored no buckets to keep. It reflects the DELETE, and the
 * commit warns of that. History must outlive the rows, so a new level stops the statement. */
static bool can_keep(struct sql_execution *x, const struct table *t, const struct table *view)
{
    struct sql_context *c = x->context;
    bool is_new = sql_transaction_has_created(x->transaction, table_relation_id(view));
    if (!table_is_history(view)) {
        return !is_new;
    }
    if (!is_new && rollups_find(x->view->version->rollups, view->id) != NULL) {
        return true;
    }
    if (sql_transaction_commit_levels(x->transaction, c, t->database)) {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "DELETE cannot keep the history of the old rows, because \"%s\" was created or "
                 "rewritten during this transaction",
                 view->name);
        sql_hint(c, "Commit first, and delete the rows in a new transaction.");
    }
    return false;
}

void sql_keep_old_buckets(struct sql_execution *x, const struct table *t, int64_t first,
                          int64_t last)
{
    struct sql_context *c = x->context;
    const struct table *view = NULL;
    for (size_t place = 0;
         sql_continue(c) && (view = sql_next_view_of(c->catalog, t, &place)) != NULL;) {
        if (!outlives_purge(view) || (table_is_history(view) && !is_finest_level(view))) {
            continue;
        }
        int64_t end = kept_end(x, t, view, last);
        if (end <= first || !can_keep(x, t, view)) {
            continue;
        }
        (void)sql_await_buckets(x, view, end - 1);
        if (sql_transaction_keep_buckets(x->transaction, c, t, view, end - 1)) {
            const char *holder = sql_class_may_see(c, view)
                                     ? sql_printf(x->arena, "\"%.63s\"", view->name)
                                     : "a materialized view";
            sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                               "%s keeps its buckets before %s as frozen ones, because %s", holder,
                               sql_view_time_text(x->arena, view, end),
                               table_is_history(view) ? "a purge by time keeps history"
                                                      : "they are older than its start_offset");
        }
    }
}
