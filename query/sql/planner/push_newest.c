/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes plans whose result can contain only the newest row of each series, and makes the scan
 * return just those rows. The rest of the plan is unchanged. */
#include "base/fast_path.h"
#include "sql/planner/push_down.h"

static bool is_one(const struct sql_expr *e)
{
    return e != NULL && e->kind == SQL_EXPR_CONSTANT && !e->constant.null && e->type >= SQL_INT2 &&
           e->type <= SQL_INT8 && e->constant.value.integer == 1;
}

/* Whether expressions over the output of 'input' are the same for all rows of a series. */
static bool are_tags(struct sql_program *p, struct sql_plan *input, struct sql_list list)
{
    const struct sql_plan *scan = sql_scan_below(input);
    for (uint32_t i = 0; i < list.count && scan != NULL; i++) {
        if (!sql_reads_only_tags(p, scan, sql_below_projections(p, input, list.items[i]))) {
            return false;
        }
    }
    return scan != NULL;
}

/* Whether a node sorts the rows of a scan, and puts the newest row of each series before its
 * other rows. A hypertable can have several rows of the newest time. Any of them will do, unless a
 * later key chooses among them, or the caller takes all ties. */
static bool sorts_newest_first(struct sql_program *p, const struct sql_plan *sort, bool takes_ties)
{
    const struct sql_plan *scan = sort->kind == SQL_PLAN_SORT ? sql_scan_below(sort->left) : NULL;
    bool has_ties = scan != NULL && table_traits(scan->scan.table)->keeps_equal_times;
    bool is_sorted = false;
    for (uint32_t i = 0; scan != NULL && i < sort->order.count; i++) {
        const struct sql_sort_key *key = sort->order.items[i];
        const struct sql_expr *e = sql_below_projections(p, sort->left, key->value);
        if (sql_reads_only_tags(p, scan, e)) {
            continue;
        }
        if (is_sorted) {
            return !has_ties;
        }
        if (e == NULL || !key->descending || !sql_expr_equal(e, scan->defined.items[0])) {
            return false;
        }
        is_sorted = true;
    }
    return is_sorted && !(has_ties && takes_ties);
}

/* Returns the window node of a filter such as row_number() OVER (PARTITION BY host ORDER BY time
 * DESC) = 1, or NULL. */
static const struct sql_plan *first_row_window(struct sql_program *p, const struct sql_plan *filter)
{
    const struct sql_plan *window = filter->left;
    while (window->kind == SQL_PLAN_PROJECT) {
        window = window->left;
    }
    if (window->kind != SQL_PLAN_WINDOW || window->calls.count != 1) {
        return NULL;
    }
    const struct sql_plan_call *call = window->calls.items[0];
    for (uint32_t i = 0; i < filter->conditions.count; i++) {
        const struct sql_expr *e = filter->conditions.items[i];
        if (e->kind != SQL_EXPR_COMPARE || (e->comparison & SQL_GREATER) != 0 ||
            !is_one(e->args.items[1])) {
            continue;
        }
        e = sql_below_projections(p, filter->left, e->args.items[0]);
        if (e != NULL && sql_expr_equal(e, call->results.items[0]) &&
            (sql_is_call(call->call, "row_number") || sql_is_call(call->call, "rank"))) {
            return window;
        }
    }
    return NULL;
}

/* If 'plan' needs only the newest row of each series, returns the input of its sort. Otherwise
 * returns NULL. */
static struct sql_plan *find_input(struct sql_program *p, const struct sql_plan *plan)
{
    const struct sql_plan *window =
        plan->kind == SQL_PLAN_FILTER ? first_row_window(p, plan) : NULL;
    if (window != NULL) {
        const struct sql_plan_call *call = window->calls.items[0];
        return sorts_newest_first(p, window->left, sql_is_call(call->call, "rank")) &&
                       are_tags(p, window->left->left, call->partition)
                   ? window->left->left
                   : NULL;
    }
    if (plan->kind == SQL_PLAN_LIMIT) {
        return is_one(plan->limit) && plan->offset == NULL && plan->order.count == 0 &&
                       sorts_newest_first(p, plan->left, false)
                   ? plan->left->left
                   : NULL;
    }
    if (plan->kind != SQL_PLAN_DISTINCT) {
        return NULL;
    }
    struct sql_plan *input = plan->left->kind == SQL_PLAN_SORT ? plan->left->left : plan->left;
    return are_tags(p, input,
                    sorts_newest_first(p, plan->left, false) ? plan->values : plan->columns)
               ? input
               : NULL;
}

static bool sorts_by_time_first(struct sql_program *p, const struct sql_plan *sort)
{
    const struct sql_sort_key *key = sort->order.items[0];
    return !sql_reads_only_tags(p, sql_scan_below(sort->left),
                                sql_below_projections(p, sort->left, key->value));
}

void sql_push_newest(struct sql_program *p, struct sql_plan *plan)
{
    struct sql_plan *input = find_input(p, plan);
    struct sql_plan *scan = input != NULL ? sql_scan_below(input) : NULL;
    if (scan != NULL && fast_path_take(FAST_PATH_NEWEST_ROWS)) {
        scan->scan.newest = true;
        scan->scan.newest_of_all =
            plan->kind == SQL_PLAN_LIMIT && sorts_by_time_first(p, plan->left);
    }
}
