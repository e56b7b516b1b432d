/* SPDX-License-Identifier: Apache-2.0 */
/* DELETE on a materialized view, which removes frozen buckets.
 *
 * The statement is bound as a query that counts the selected rows of the view. Its conditions must
 * all reach the scan, as tests of tags or as a range of buckets. A second plan of the same query is
 * then cut off above the scan, so that it lists the selected buckets of each series.
 * A condition on a stored key of a state view ends just above the scan, and selects groups. */
#include "sql/access/sql_rights.h"
#include "sql/changes/rollups/bucket_changes.h"
#include "sql/planner/sql_plan.h"
#include "sql/types/sql_text.h"
#include "tsdb/query/query.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/view.h"

enum { KEYS_SIZE_MAX = 512 * LIMIT_KIB }; /* of one step */

struct sql_bucket_delete {
    const struct table *view;
    const struct table *source;
    const struct sql_query *count;
    struct sql_query buckets; /* the start of each, and the primary tags of its series */
    bool selects_series;
    struct sql_group_delete *groups; /* not NULL: it takes the place of 'buckets' */
};

static const struct sql_query *bind_count(const struct sql_changed_table *t, struct sql_node *where)
{
    struct sql_list values = {0};
    sql_list_add(t->binding->arena, &values, sql_make_count(t->binding->arena));
    struct sql_select *select = sql_select_of(t->binding->arena, values);
    select->from = t->from;
    select->where = where;
    return sql_binding_query(t->binding, select, NULL, 0);
}

/* The conditions that are tested above the scan, without the bounds of its range. */
static size_t count_other_conditions(const struct sql_query *query)
{
    const struct sql_plan *plan = query->program->root;
    size_t count = 0;
    for (; plan->left != NULL; plan = plan->left) {
        count += plan->conditions.count;
    }
    for (uint32_t i = 0; i < plan->scan.pushed.count; i++) {
        count -= ((const struct sql_pushed *)plan->scan.pushed.items[i])->source == 0 ? 1 : 0;
    }
    return count;
}

/* The node that joins the stored and the other groups of a state view, or NULL. */
static struct sql_plan *find_append(const struct sql_query *query, size_t *condition_count)
{
    struct sql_plan *plan = query->program->root;
    *condition_count = 0;
    for (; plan != NULL && plan->kind != SQL_PLAN_APPEND; plan = plan->left) {
        *condition_count += plan->left != NULL ? plan->conditions.count : 0;
    }
    return plan;
}

static struct sql_query with_root(struct sql_arena *a, const struct sql_query *query,
                                  struct sql_plan *root, struct sql_list outputs)
{
    struct sql_program *p = memcpy(sql_take(a, sizeof *p), query->program, sizeof *p);
    struct sql_query cut = *query;
    p->root = root;
    p->outputs = outputs;
    cut.program = p;
    cut.column_count = outputs.count;
    return cut;
}

/* The time and the primary tags of a scan. */
static struct sql_list key_columns(struct sql_arena *a, const struct sql_plan *scan)
{
    const struct table *t = scan->scan.table;
    struct sql_list columns = {0};
    sql_list_add(a, &columns, scan->defined.items[0]);
    for (size_t i = 0; i < t->tag_count; i++) {
        if (t->tags[i].primary) {
            sql_list_add(a, &columns, scan->defined.items[t->column_count + i]);
        }
    }
    return columns;
}

/* NULL: a condition is tested above the append, so it reads more than the groups. */
static struct sql_group_delete *plan_groups(struct sql_arena *a, const struct sql_bucket_delete *d,
                                            const struct sql_query *query,
                                            const struct sql_query *all)
{
    size_t own_count = 0;
    size_t view_count = 0;
    struct sql_plan *append = find_append(query, &own_count);
    if (append == NULL || find_append(all, &view_count) == NULL || own_count != view_count) {
        return NULL;
    }
    struct sql_plan *scan = append->left;
    while (scan->left != NULL) {
        scan = scan->left;
    }
    struct sql_group_delete *g = sql_new(a, 1, sizeof *g);
    *g = (struct sql_group_delete){.view = d->view,
                                   .source = scan->scan.table,
                                   .count = d->count,
                                   .read = scan->scan.rollup.states};
    struct sql_list outputs = key_columns(a, scan);
    for (size_t i = 0; i < g->read->key_count; i++) {
        sql_list_add(a, &outputs, g->read->fields.items[i]);
    }
    for (uint32_t i = 0; i < outputs.count; i++) {
        if (sql_expr_find(scan->columns, outputs.items[i]) == SIZE_MAX) {
            sql_list_add(a, &scan->columns, outputs.items[i]);
        }
    }
    append->left->columns = scan->columns;
    g->stored = with_root(a, query, append->left, outputs);
    g->unstored = with_root(a, query, append->right, (struct sql_list){0});
    return g;
}

/* Storage lists the buckets of a state view too, by their numbers of rows. */
static void count_in_storage(struct sql_arena *a, struct sql_scan *scan)
{
    struct sql_pushed_aggregate *rows = sql_new(a, 1, sizeof *rows);
    rows->function = AGGREGATE_COUNT;
    sql_list_add(a, &scan->aggregates, rows);
    scan->buckets = scan->rollup.buckets;
    scan->rollup.states = NULL;
}

static void cut_above_scan(struct sql_arena *a, const struct sql_query *query,
                           struct sql_bucket_delete *d)
{
    struct sql_plan *above = query->program->root;
    while (above->left->kind != SQL_PLAN_SCAN) {
        above = above->left;
    }
    struct sql_plan *scan = above->left;
    struct sql_plan *root = above->kind == SQL_PLAN_FILTER ? above : scan;
    if (scan->scan.rollup.states != NULL) {
        count_in_storage(a, &scan->scan);
    }
    d->source = scan->scan.table;
    d->selects_series = scan->conditions.count > 0;
    root->columns = scan->columns = key_columns(a, scan);
    scan->scan.tags = (struct sql_list){scan->columns.items + 1, scan->columns.count - 1, 0};
    scan->order = (struct sql_list){0};
    d->buckets = with_root(a, query, root, root->columns);
}

const struct sql_bucket_delete *sql_bind_bucket_delete(const struct sql_changed_table *t,
                                                       struct sql_node *where)
{
    struct sql_context *c = t->binding->arena->context;
    struct sql_bucket_delete *d = sql_new(t->binding->arena, 1, sizeof *d);
    d->view = t->table;
    d->count = sql_need_rights(c, ACCESS_DEFINE, d->view->database, d->view->name)
                   ? bind_count(t, where)
                   : NULL;
    const struct sql_query *all = d->count != NULL ? bind_count(t, NULL) : NULL;
    const struct sql_query *second = all != NULL ? bind_count(t, where) : NULL;
    if (second == NULL) {
        return NULL;
    }
    if (count_other_conditions(second) != count_other_conditions(all)) {
        d->groups = plan_groups(t->binding->arena, d, second, all);
        if (d->groups != NULL) {
            return d;
        }
        sql_fail_at(c, where->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "DELETE on a materialized view can select only by its groups and by a range of "
                    "buckets");
        sql_hint(c, "Compare the bucket with times of its type, and join the conditions with AND.");
        return NULL;
    }
    cut_above_scan(t->binding->arena, second, d);
    return d;
}

static uint64_t count_rows(struct sql_execution *x, const struct sql_query *count)
{
    struct sql_cursor *cursor = sql_cursor_open(x->context, count, x->view, x->parameters);
    struct sql_batch batch;
    uint64_t found =
        sql_cursor_next(cursor, &batch) ? (uint64_t)batch.columns[0].values[0].integer : 0;
    sql_cursor_close(cursor);
    return found;
}

void sql_refuse_live_bucket(struct sql_execution *x, const struct table *view, int64_t frozen)
{
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    frozen = view_buckets_round_down(&buckets, frozen);
    sql_fail(x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
             "cannot delete buckets of \"%s\" that are not frozen: they follow its source",
             view->name);
    if (frozen > INT64_MIN) {
        sql_hint(x->context, "Delete from the source instead. The frozen buckets end at %s.",
                 sql_view_time_text(x->arena, view, frozen));
    } else {
        sql_hint(x->context, "Delete from the source instead.");
    }
}

/* Returns the keys of the series, as struct bytes, if the statement selects some. */
static struct sql_list find_buckets(struct sql_execution *x, const struct sql_bucket_delete *d,
                                    struct rollup_change *range)
{
    struct sql_list keys = {0};
    struct sql_tag_encoder tags;
    struct sql_batch batch;
    const struct bytes *previous = NULL;
    sql_tag_encoder_init(&tags, x->arena, d->source);
    struct sql_cursor *cursor = sql_cursor_open(x->context, &d->buckets, x->view, x->parameters);
    while (sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; row < batch.row_count; row++) {
            int64_t start = sql_first_stored_time(d->source, batch.columns[0].values[row].integer);
            range->first = start < range->first ? start : range->first;
            range->last = start > range->last ? start : range->last;
            if (!d->selects_series) {
                continue;
            }
            struct bytes key = sql_tag_encoder_key(&tags, batch.columns + 1, row);
            if (previous == NULL || !bytes_equal(key, *previous)) {
                previous = sql_text(x->arena, key).text;
                sql_list_add(x->arena, &keys, (void *)(uintptr_t)previous);
            }
        }
    }
    sql_cursor_close(cursor);
    sql_tag_encoder_deinit(&tags);
    return keys;
}

void sql_run_bucket_delete(struct sql_execution *x, const struct sql_bucket_delete *plan)
{
    if (plan->groups != NULL) {
        sql_run_group_delete(x, plan->groups);
        return;
    }
    struct rollup_change range = {.action = ROLLUP_DELETE, .first = INT64_MAX, .last = INT64_MIN};
    struct sql_list keys = find_buckets(x, plan, &range);
    if (sql_failed(x->context) || range.first > range.last) {
        return;
    }
    int64_t frozen = rollup_frozen_in(x->view, plan->view);
    if (range.last >= frozen) {
        sql_refuse_live_bucket(x, plan->view, frozen);
        return;
    }
    x->row_count = count_rows(x, plan->count);
    uint32_t i = 0;
    do {
        struct buf body = {0};
        sql_put_bucket_change(&body, plan->view, range);
        for (; i < keys.count && body.size < KEYS_SIZE_MAX; i++) {
            rollup_change_put_key(&body, *(const struct bytes *)keys.items[i]);
        }
        (void)sql_transaction_change_buckets(x->transaction, x->context, plan->view, &body);
    } while (i < keys.count && sql_continue(x->context));
}
