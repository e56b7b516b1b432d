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

/* Whether the buckets of a stored time are past the retention of all levels. */
static bool is_past_history(const struct sql_context *c, const struct table *t, int64_t time)
{
    const struct history_policy *p = &t->declared.history;
    if (p->level_count == 0) {
        return false;
    }
    size_t coarsest = p->level_count - 1;
    uint64_t retention_ms = history_policy_retention(p, coarsest, t->retention_ms);
    sql_wide oldest_ms = (sql_wide)sql_now_ms(c) - retention_ms - p->levels[coarsest].width_ms;
    return retention_ms != 0 && time < oldest_ms * table_units_per_ms(t);
}

/* Whether this transaction has added an existing column to a level. No stored bucket has its values. */
static bool has_gained_column(const struct sql_execution *x, const struct table *level)
{
    const struct rollup_definition *d = &level->declared.rollup;
    const struct catalog *base = sql_transaction_base_catalog(x->transaction);
    const struct table *before = catalog_table_of_id(base, level->id);
    const struct table *t = catalog_table_of_id(base, d->source_id);
    for (size_t i = 0; before != NULL && t != NULL && i < d->measure_count; i++) {
        const struct rollup_measure *m = &d->measures[i];
        if (m->function == MEASURE_FIRST &&
            m->word_id >= before->declared.rollup.history.word_id_next &&
            table_place_of_id(t, m->column_id) != SIZE_MAX) {
            return true;
        }
    }
    return false;
}

/* A view created in this transaction has stored no buckets to keep. It reflects the DELETE, and the
 * commit warns of that. History must outlive the rows, so a level that is new or lacks columns
 * stops the statement. */
static bool can_keep(struct sql_execution *x, const struct table *t, const struct table *view,
                     int64_t last)
{
    struct sql_context *c = x->context;
    bool is_new = sql_transaction_has_created(x->transaction, table_relation_id(view));
    if (!table_is_history(view)) {
        return !is_new;
    }
    bool is_stored = !is_new && rollups_find(x->view->version->rollups, view->id) != NULL;
    if (is_past_history(c, t, last)) {
        return is_stored;
    }
    if (view->declared.rollup.history.is_partial) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "DELETE would lose values, because \"%s\" has too many columns for its history",
                 t->name);
        sql_hint(c, "Leave some out with ALTER TABLE ... KEEP ... EXCEPT.");
        return false;
    }
    if (is_stored && !has_gained_column(x, view)) {
        return true;
    }
    if (sql_transaction_commit_levels(x->transaction, c, t->database)) {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "DELETE cannot keep the history of the old rows, because \"%s\" was created or "
                 "changed during this transaction",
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
        if (end <= first || !can_keep(x, t, view, last)) {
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
