/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the scans of hypertables whose rows may come in any order (struct sql_unordered), and tells
 * them which rows the filter and the sort above will drop. */
#include "sql/planner/joins/join_planning.h"
#include "sql/planner/joins/sql_statistics.h"
#include "sql/planner/push_down.h"
#include "tsdb/catalog/series.h"
#include "tsdb/query/scan.h"
#include "tsdb/query/series_span.h"

enum order_freedom {
    ORDER_MATTERS,
    /* The rows go to the client. An export of whole series stays in their order. */
    ORDER_FREE_IF_FILTERED,
    ORDER_FREE,
};

static bool may_be_unordered(const struct sql_program *p, struct sql_plan *plan)
{
    const struct sql_scan *s = &plan->scan;
    bool may_fall_back = s->history.has_levels && (s->newest || s->history.newest_suffices);
    /* InfluxQL, which sets ties_by_value, defines an order for all results. */
    return plan->kind == SQL_PLAN_SCAN && table_traits(s->table)->keeps_equal_times &&
           s->history.is_wanted && !may_fall_back && s->rollup.view == NULL &&
           s->rollup.states == NULL && s->time_order == 0 && plan->order.count == 0 &&
           !p->is_volatile && !p->has_effects && !p->locks_rows &&
           !p->arena->context->settings->ties_by_value &&
           (sql_plan_traits(plan) & SQL_HAS_OUTER) == 0;
}

static bool can_filter_twice(struct sql_plan *filter)
{
    return (sql_plan_traits(filter) & (SQL_HAS_OUTER | SQL_HAS_SUBQUERY)) == 0;
}

static bool tests_columns(const struct sql_scan *s)
{
    bool tests = false;
    for (uint32_t i = 0; i < s->pushed.count; i++) {
        size_t source = ((const struct sql_pushed *)s->pushed.items[i])->source;
        tests |= source > 0 && source < s->table->column_count;
    }
    return tests;
}

/* Whether the scan takes a short time from many series in large blocks. Read by series, it would
 * decompress all of those blocks for each query. */
static bool is_thin_slice(struct sql_program *p, struct sql_plan *scan)
{
    enum { SERIES_MIN = 64, VALUES_MAX = 16 * 1000 * 1000 };
    const struct table *t = scan->scan.table;
    return tsdb_scan_has_large_blocks(t) && series_set_total(t->series) > SERIES_MIN &&
           scan->scan.pushed.count > 0 && scan->conditions.count == 0 && p->statistics != NULL &&
           sql_estimate_rows(p, scan) * (double)t->column_count <= (double)VALUES_MAX;
}

static bool aggregates_in_any_order(const struct sql_plan *aggregation)
{
    static const char *const names[] = {
        "count",   "sum",      "avg",     "min",        "max",         "bool_and",
        "bool_or", "every",    "stddev",  "stddev_pop", "stddev_samp", "variance",
        "var_pop", "var_samp", "bit_and", "bit_or",     "corr"};
    bool all = true;
    for (uint32_t i = 0; i < aggregation->calls.count && all; i++) {
        const struct sql_plan_call *call = aggregation->calls.items[i];
        all = (call->call->function->flags & SQL_ORDERED_SET) != 0;
        for (size_t k = 0; k < SQL_COUNT(names); k++) {
            all |= sql_is_call(call->call, names[k]);
        }
    }
    return all;
}

static enum order_freedom freedom_below(const struct sql_plan *plan, enum order_freedom above)
{
    enum sql_plan_kind kind = plan->kind;
    if (kind == SQL_PLAN_SORT) {
        return ORDER_FREE;
    }
    if (kind == SQL_PLAN_PROJECT || kind == SQL_PLAN_LIMIT || kind == SQL_PLAN_APPEND ||
        kind == SQL_PLAN_WITH || kind == SQL_PLAN_TOP || kind == SQL_PLAN_EXPAND) {
        return above;
    }
    bool is_free = kind == SQL_PLAN_FILTER || kind == SQL_PLAN_INTERSECT ||
                   kind == SQL_PLAN_EXCEPT || kind == SQL_PLAN_DISTINCT ||
                   (kind == SQL_PLAN_JOIN && !plan->merge.is_used) ||
                   (kind == SQL_PLAN_AGGREGATE && aggregates_in_any_order(plan));
    return is_free && above != ORDER_MATTERS ? ORDER_FREE : ORDER_MATTERS;
}

static void free_order(struct sql_program *p, struct sql_plan *plan, enum order_freedom freedom)
{
    if (freedom != ORDER_MATTERS && may_be_unordered(p, plan)) {
        plan->scan.unordered.is_allowed =
            freedom == ORDER_FREE || tests_columns(&plan->scan) || is_thin_slice(p, plan);
    }
    if (plan->kind == SQL_PLAN_WITH) {
        sql_push_any_order(p, plan->shared->plan);
    }
    if (plan->right != NULL) {
        free_order(p, plan->right, freedom_below(plan, freedom));
    }
    if (plan->left == NULL) {
        return;
    }
    free_order(p, plan->left, freedom_below(plan, freedom));
    if (plan->kind == SQL_PLAN_FILTER && plan->left->scan.unordered.is_allowed &&
        can_filter_twice(plan)) {
        plan->left->scan.unordered.conditions = plan->conditions;
    }
}

void sql_push_any_order(struct sql_program *p, struct sql_plan *plan)
{
    free_order(p, plan, ORDER_FREE_IF_FILTERED);
}

/* --- giving up an order that a scan could provide --- */

static bool is_faster_unordered(struct sql_program *p, const struct table *t)
{
    const struct sql_helpers *helpers = p->arena->context->settings->helpers;
    uint64_t rows_min = helpers != NULL ? helpers->rows_min : UINT64_MAX;
    struct sql_statistics *s = p->statistics;
    int64_t cold_until = 0;
    return s != NULL &&
           tsdb_scan_prefers_any_order(t, (uint64_t)sql_statistics_rows(s, t), rows_min) &&
           s->view != NULL && !series_span_cold_until(s->view, t, &cold_until);
}

static struct sql_plan *skip_projections(struct sql_plan *plan)
{
    while (plan->kind == SQL_PLAN_PROJECT) {
        plan = plan->left;
    }
    return plan;
}

bool sql_groups_need_no_order(struct sql_program *p, const struct sql_plan *aggregation)
{
    struct sql_plan *input = skip_projections(aggregation->left);
    struct sql_plan *scan = input->kind == SQL_PLAN_FILTER ? input->left : input;
    /* Each series may have many time buckets, which an order by series keeps out of memory. */
    return may_be_unordered(p, scan) && !scan->scan.newest &&
           aggregation->buckets.count + scan->scan.buckets.count == 0 &&
           aggregates_in_any_order(aggregation) && is_faster_unordered(p, scan->scan.table);
}

bool sql_sorts_few_rows(struct sql_program *p, struct sql_plan *scan)
{
    const struct table *t = scan->scan.table;
    bool has_equality = false;
    for (uint32_t i = 0; i < scan->scan.pushed.count; i++) {
        const struct sql_pushed *test = scan->scan.pushed.items[i];
        has_equality |= test->source > 0 && test->source < t->column_count &&
                        test->comparison == SQL_EQUAL &&
                        t->columns[test->source].type != VALUE_BOOL;
    }
    return may_be_unordered(p, scan) && (has_equality || is_thin_slice(p, scan)) &&
           is_faster_unordered(p, t);
}

/* For many rows, the heap of the bound costs more than it saves the sort. */
static bool exceeds_top(const struct sql_expr *e)
{
    enum { BOUNDED_ROWS_MAX = 10 * 1000 };
    return e != NULL && ((e->traits & SQL_HAS_OUTER) != 0 ||
                         (e->kind == SQL_EXPR_CONSTANT &&
                          (e->constant.null || e->constant.value.integer > BOUNDED_ROWS_MAX)));
}

bool sql_push_sort_bound(struct sql_program *p, const struct sql_plan *sort)
{
    struct sql_plan *input = skip_projections(sort->left);
    struct sql_plan *scan = input->kind == SQL_PLAN_FILTER ? input->left : input;
    if (sort->order.count == 0 || !may_be_unordered(p, scan) || scan->scan.newest ||
        (input != scan && !can_filter_twice(input)) || exceeds_top(sort->limit) ||
        exceeds_top(sort->offset)) {
        return false;
    }
    const struct table *t = scan->scan.table;
    const struct sql_sort_key *key = sort->order.items[0];
    const struct sql_expr *e = sql_below_projections(p, sort->left, key->value);
    const struct sql_expr *column = e != NULL ? sql_stored_column_of(e) : NULL;
    size_t source = column != NULL ? sql_info(p, column)->source : SIZE_MAX;
    if (source >= t->column_count || !sql_can_test_equality(t, source)) {
        return false;
    }
    /* Without a filter, a scan in time order finds the first rows of a few series at once. */
    bool picks_series = scan->conditions.count > 0 && input == scan && !tests_columns(&scan->scan);
    /* A backward scan warns of expired rows only if it gets to their times. */
    bool may_warn = scan->scan.history.has_levels && key->descending;
    if (source == 0 && (picks_series || may_warn || !is_faster_unordered(p, t))) {
        return false;
    }
    scan->scan.unordered = (struct sql_unordered){.sort = sort, .sort_source = source};
    return true;
}
