/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the views that do not store a count that they show, and converts their exports. */
#include "sql/binder/binder.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/planner/stored_counts.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/rollup/rollup_export.h"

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
    if (!table_is_history(view) && !rollup_has_states(d) && !record_fits(record, view, source)) {
        old = without_implied_counts(view, source);
    }
    if (old != NULL && record_fits(record, old, source)) {
        struct err e;
        converter = bucket_converter_open(&old->declared.rollup, d, source, NULL);
        (void)(bucket_convert_record(converter, &record, &e) == ERR_OK || sql_fail_with(c, &e));
    }
    if (is_first) {
        sql_tell_of_loaded_buckets(c, view, record);
    }
    rollup_change_put_record(body, record);
    bucket_converter_close(converter);
    table_unref(old);
}
