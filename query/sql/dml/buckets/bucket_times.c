/* SPDX-License-Identifier: Apache-2.0 */
/* The times of the buckets of a materialized view, for statements that do not read the view. */
#include "sql/binder/binder.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_guard.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/types/sql_text.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

struct bucket_search {
    struct sql_arena *arena;
    struct view_buckets found;
};

static void bind_buckets(void *argument)
{
    struct bucket_search *s = argument;
    struct sql_context *c = s->arena->context;
    struct sql_program program = {.arena = s->arena};
    const struct sql_select top = {0};
    struct sql_binder b = {.context = c, .arena = s->arena, .program = &program, .top = &top};
    const struct sql_plan *plan = sql_bind_view(&b, s->found.view, 0).plan;
    if (sql_failed(c)) {
        return;
    }
    while (plan->left != NULL) {
        plan = plan->left;
    }
    s->found = view_buckets_of_scan(c, &plan->scan.rollup);
}

struct view_buckets sql_view_buckets(struct sql_arena *a, const struct table *view)
{
    struct bucket_search s = {a, {.view = view, .unit = 1}};
    if (!sql_failed(a->context) && !table_is_history(view)) {
        (void)sql_guard_run(a->context, bind_buckets, &s);
    }
    return s.found;
}

const char *sql_view_time_text(struct sql_arena *a, const struct table *view, int64_t time)
{
    const struct table *source =
        table_is_rollup(view)
            ? catalog_table_of_id(a->context->catalog, view->declared.rollup.source_id)
            : view;
    struct sql_stored_type type = sql_stored_type_of(source, table_column_index(0));
    struct sql_stored_value stored = {.word = (uint64_t)time};
    struct buf text = {0};
    sql_format(a->context, type.type, sql_stored_decode(a, &type, stored).value, &text);
    return sql_keep_buf(a, &text);
}
