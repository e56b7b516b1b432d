/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the views that do not store a count that they show, and converts the exports of views and levels with fewer measures. */
#include "proto/cluster_version.h"
#include "sql/binder/binder.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/planner/stored_counts.h"
#include "tsdb/catalog/history.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/rollup/rollup_export.h"
#include "tsdb/rollup/rollup_state.h"

struct count_search {
    struct sql_arena *arena;
    const struct table *view;
    size_t place; /* of the column */
    bool is_found;
};

static void find_count(void *argument)
{
    struct count_search *s = argument;
    struct sql_program program = {.arena = s->arena};
    const struct sql_select top = {0};
    struct sql_binder b = {
        .context = s->arena->context, .arena = s->arena, .program = &program, .top = &top};
    const struct sql_plan *plan = sql_bind_view(&b, s->view, 0).plan;
    struct sql_list calls = {0};
    for (; plan->left != NULL; plan = plan->left) {
        calls = plan->kind == SQL_PLAN_AGGREGATE ? plan->calls : calls;
    }
    for (uint32_t i = 0; i < calls.count; i++) {
        const struct sql_expr *e = ((const struct sql_plan_call *)calls.items[i])->call;
        s->is_found |= sql_is_call(e, "count") && e->args.count == 1 &&
                       sql_expr_find(plan->defined, e->args.items[0]) == s->place;
    }
}

void sql_refuse_implied_count(struct sql_arena *a, const struct table *t, uint32_t column_id)
{
    struct sql_context *c = a->context;
    struct count_search s = {.arena = a, .place = table_place_of_id(t, column_id)};
    for (size_t at = 0; s.place != SIZE_MAX && !sql_failed(c) &&
                        (s.view = sql_next_view_of(c->catalog, t, &at)) != NULL;) {
        if (!table_is_history(s.view) && !rollup_has_states(&s.view->declared.rollup) &&
            !sql_view_stores_count(s.view, column_id) && sql_guard_run(c, find_count, &s) &&
            s.is_found) {
            sql_fail(c, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                     "cannot drop NOT NULL, because materialized view \"%.63s\" counts rows in "
                     "place of \"%.63s\"",
                     s.view->name, t->columns[s.place].name);
            sql_hint(c, "Drop the view and create it again first. To keep its frozen buckets, make "
                        "a backup, drop the view, and RESTORE it.");
        }
    }
}

/* The caller owns the result. */
static struct table *without_implied_counts(const struct table *view, const struct table *source)
{
    struct table *copy = table_copy(view);
    struct rollup_definition *d = &copy->declared.rollup;
    size_t count = 0;
    for (size_t i = 0; i < d->measure_count; i++) {
        const struct rollup_measure m = d->measures[i];
        if (m.function != MEASURE_COUNT ||
            !source->columns[table_place_of_id(source, m.column_id)].not_null) {
            d->measures[count++] = m;
        }
    }
    d->measure_count = count;
    return copy;
}

/* The level as a cluster of that version exports it. The caller owns the result. */
static struct table *as_exported(const struct table *level, const struct table *source,
                                 uint32_t cluster_version)
{
    struct table *old = history_level_new(source, 0, NULL, cluster_version);
    old->declared.rollup.width = level->declared.rollup.width;
    old->declared.rollup.origin = level->declared.rollup.origin;
    return old;
}

/* Adds a gap for each measure that a converted record lacks. Its buckets may freeze further than they had, if their rows have expired since. */
static void put_gaps(const struct sql_context *c, const struct table *level,
                     const struct bucket_converter *converter, struct bytes record,
                     struct buf *body)
{
    const struct rollup_definition *d = &level->declared.rollup;
    const struct table *source = catalog_table_of_id(c->catalog, d->source_id);
    struct rollup_record read = {0};
    struct buf gap = {0};
    int64_t end = INT64_MIN;
    if (rollup_record_read(&read, level, source, record, NULL) == ERR_OK) {
        end = table_floor_at(source, sql_now_ms(c));
        end = read.frozen > end ? read.frozen : end;
    }
    for (size_t i = 0; i < d->measure_count && end > INT64_MIN; i++) {
        const struct rollup_measure *m = &d->measures[i];
        if (!bucket_converter_has(converter, i)) {
            buf_reset(&gap);
            rollup_gap_put_record(&gap,
                                  &(struct rollup_gap){.cause = GAP_NOT_KEPT,
                                                       .subject = GAP_OF_COLUMN,
                                                       .id = m->column_id,
                                                       .functions = 1U << m->function,
                                                       .times = {INT64_MIN, end - 1}},
                                  source, false);
            rollup_change_put_record(body, buf_bytes(&gap));
        }
    }
    buf_deinit(&gap);
    rollup_record_deinit(&read);
}

static bool record_fits(struct bytes record, const struct table *view, const struct table *source)
{
    struct rollup_record read = {0};
    struct err e;
    bool fits = rollup_record_read(&read, view, source, record, &e) == ERR_OK;
    rollup_record_deinit(&read);
    return fits;
}

void sql_put_exported_record(struct sql_context *c, const struct table *view, struct bytes record,
                             bool is_first, struct buf *body)
{
    const struct rollup_definition *d = &view->declared.rollup;
    const struct table *source = catalog_table_of_id(c->catalog, d->source_id);
    struct table *old = NULL;
    struct bucket_converter *converter = NULL;
    if (!rollup_has_states(d) && !record_fits(record, view, source)) {
        old = table_is_history(view) ? as_exported(view, source, CLUSTER_VERSION_5)
                                     : without_implied_counts(view, source);
    }
    /* The upgrade has appended measures, which an export has in the order of their columns. */
    if (old != NULL && table_is_history(view) && !record_fits(record, old, source)) {
        table_unref(old);
        old = as_exported(view, source, catalog_cluster_version(c->catalog));
    }
    if (old != NULL && record_fits(record, old, source)) {
        struct err e;
        converter = bucket_converter_open(&old->declared.rollup, d, source, NULL);
        if (bucket_convert_record(converter, &record, &e) != ERR_OK) {
            sql_fail_with(c, &e);
        }
    }
    if (is_first) {
        sql_tell_of_loaded_buckets(c, view, record);
    }
    rollup_change_put_record(body, record);
    if (is_first && converter != NULL && table_is_history(view)) {
        put_gaps(c, view, converter, record, body);
    }
    bucket_converter_close(converter);
    table_unref(old);
}
