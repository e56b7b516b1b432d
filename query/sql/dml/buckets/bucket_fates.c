/* SPDX-License-Identifier: Apache-2.0 */
/* Carries out what tsdb/rollup/delete_rule.h decides for frozen buckets. A purge has frozen its
 * buckets before (bucket_purge.h). */
#include "sql/catalog/sql_class.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/frozen_selection.h"
#include "sql/dml/earlier_changes.h"
#include "sql/dml/row_editor.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/series.h"
#include "tsdb/rollup/rollup_copy.h"

/* Adds a step for each level, which removes its whole buckets within 'times'. Without 'keys' it
 * concerns all series. */
static void remove_history(struct sql_execution *x, const struct table *t, struct time_range times,
                           struct bytes keys)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(x->context->catalog, t, levels);
    for (size_t i = 0; i < count; i++) {
        const struct time_range starts = history_starts_within(levels[i], times);
        struct buf body = {0};
        sql_put_bucket_change(&body, levels[i],
                              (struct rollup_change){.action = ROLLUP_DELETE,
                                                     .first = starts.first,
                                                     .last = starts.last});
        buf_put_bytes(&body, keys);
        (void)sql_transaction_change_buckets(x->transaction, x->context, levels[i], &body);
    }
}

struct deleted_series {
    struct sql_earlier_changes *earlier; /* may be NULL */
    struct buf keys;
    size_t count;
};

/* The DELETE skips the rows of a series that an earlier WITH item has updated, and so its history. */
static void put_keys(void *deleted, const struct series *const *series, size_t count)
{
    struct deleted_series *d = deleted;
    for (size_t i = 0; i < count; i++) {
        if (!sql_earlier_changes_have_series(d->earlier, series[i]->key)) {
            rollup_change_put_key(&d->keys, series[i]->key);
            d->count++;
        }
    }
}

static void tell_of_removal(struct sql_execution *x, const struct sql_frozen_selection *r,
                            const char *series, struct time_range times)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(sql_view_catalog(x->view), r->table, levels);
    bool removes = false;
    for (size_t i = 0; i < count && !removes && sql_class_may_see(x->context, r->table); i++) {
        const struct time_range starts = history_starts_within(levels[i], times);
        removes = starts.first <= starts.last && sql_frozen_reaches(x, r, levels[i]);
    }
    if (removes) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "the delete also removes history of %s series of \"%.63s\". To undo "
                           "that with RESTORE, see SHOW CHECKPOINTS",
                           series, r->table->name);
    }
}

/* Returns whether nothing remains of the history that the DELETE selects. */
static bool delete_history(struct sql_execution *x, const struct sql_frozen_selection *r)
{
    int64_t end = history_boundary(x->view->version, r->table);
    if (end == INT64_MIN || !sql_frozen_holds_at(x, r, r->starts, end - 1)) {
        return true;
    }
    struct time_range times = sql_frozen_times(x, r, end);
    struct deleted_series d = {.earlier = sql_earlier_changes_open(x, r->table)};
    bool lists_series = r->shape.has_tags || d.earlier != NULL;
    if (lists_series) {
        sql_frozen_visit_series(x, r, put_keys, &d);
    }
    bool selects_any = lists_series ? d.keys.size > 0 : sql_frozen_holds_at(x, r, r->of_tags, 0);
    if (selects_any && !sql_failed(x->context) &&
        sql_transaction_await_open(x->transaction, x->context, r->table)) {
        remove_history(x, r->table, times, buf_bytes(&d.keys));
        tell_of_removal(x, r, lists_series ? sql_printf(x->arena, "%zu", d.count) : "all", times);
    }
    sql_earlier_changes_close(d.earlier);
    buf_deinit(&d.keys);
    return !history_is_cut(x->view->version, r->table, times);
}

void sql_settle_deleted_buckets(struct sql_execution *x, const struct sql_frozen_selection *r,
                                bool is_purge)
{
    struct delete_shape shape = r->shape;
    /* Without rows, only the condition tells a purge from a delete of some expired day. */
    shape.is_purge =
        is_purge && (x->row_count > 0 || !shape.is_inexact || sql_frozen_takes_oldest(x, r));
    bool is_removed = r->removes_history && !sql_failed(x->context) && delete_history(x, r);
    if (x->row_count > 0) {
        sql_report_cut_buckets(x, r, is_purge);
    }
    const struct table *view = NULL;
    bool has_warned = false;
    for (size_t place = 0;
         !sql_failed(x->context) &&
         (view = sql_next_view_of(sql_view_catalog(x->view), r->table, &place)) != NULL;) {
        enum bucket_fate fate = delete_rule_fate(shape, bucket_holder_of(view));
        bool may_remain = fate == FATE_FOLLOW || (fate == FATE_REMOVE && !is_removed);
        if (!may_remain || (has_warned && !table_is_history(view)) ||
            !sql_frozen_reaches(x, r, view)) {
            continue;
        }
        if (!has_warned) {
            uint64_t shown_id = sql_class_may_see(x->context, view) ? view->id : 0;
            write_losses_add(&x->transaction->losses,
                             &(struct write_losses){.of[WRITE_LOSS_FROZEN_DELETES] = {
                                                        .count = 1, .table_id = shown_id}});
            has_warned = true;
        }
        if (table_is_history(view)) {
            sql_record_deleted_gaps(x, r);
            return;
        }
    }
}

void sql_settle_truncated_buckets(struct sql_execution *x, const struct table *t)
{
    const struct time_range always = {INT64_MIN, INT64_MAX};
    struct delete_shape shape = delete_shape_of(DELETE_BY_STATEMENT, false, always);
    if (!sql_failed(x->context) && delete_rule_fate(shape, HOLDER_HISTORY) == FATE_REMOVE) {
        remove_history(x, t, always, (struct bytes){0});
    }
    sql_report_truncated_buckets(x, t);
}

/* --- UPDATE, which no frozen bucket follows --- */

/* Most views take a tag from its series when they are read. Only history is known to depend on no
 * other columns than those of its measures. */
static bool may_store(const struct table *view, const struct table *t, struct stored_index index)
{
    const struct rollup_definition *d = &view->declared.rollup;
    const struct table_field field = table_field(t, index);
    if (sql_belongs_to_series(t, index)) {
        return d->states.reads_tags;
    }
    bool may = field.is_key || field.is_tag || bucket_holder_of(view) != HOLDER_HISTORY;
    for (size_t i = 0; i < d->measure_count && !may; i++) {
        may = d->measures[i].column_id == t->columns[field.place].id;
    }
    return may;
}

static void warn_of_update(struct sql_execution *x, const struct table *view)
{
    const char *kind = bucket_holder_of(view) == HOLDER_HISTORY ? "history" : "materialized view";
    const char *holder = sql_class_may_see(x->context, view)
                             ? sql_printf(x->arena, "the %s \"%.63s\"", kind, view->name)
                             : "a materialized view";
    sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                       "%s may still count the old values of rows that the update selects, because "
                       "its buckets before %s are frozen; expect the old values in results for "
                       "those times",
                       holder, sql_view_time_text(x->arena, view, rollup_frozen_in(x->view, view)));
}

void sql_report_updated_buckets(struct sql_execution *x, const struct sql_frozen_selection *r,
                                const struct sql_targets *assigned)
{
    const struct table *view = NULL;
    bool has_warned = false;
    for (size_t place = 0;
         !sql_failed(x->context) &&
         (view = sql_next_view_of(sql_view_catalog(x->view), r->table, &place)) != NULL;) {
        bool is_stored = false;
        for (size_t i = 0; i < assigned->count && !is_stored; i++) {
            is_stored = may_store(view, r->table, assigned->indexes[i]);
        }
        if (!is_stored || (has_warned && !table_is_history(view)) ||
            !sql_frozen_reaches(x, r, view)) {
            continue;
        }
        if (!has_warned) {
            warn_of_update(x, view);
            has_warned = true;
        }
        if (table_is_history(view)) {
            sql_record_updated_gaps(x, r, assigned);
            return;
        }
    }
}
