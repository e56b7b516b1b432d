/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the subqueries in filters, projections and groupings, and offers them to subquery_joins.c.
 * It offers lateral joins to batched_subqueries.c.
 * It works from the root down, so that an inner subquery is costed with the rows that it must
 * process after the outer subquery is unnested. */
#include <math.h>

#include "sql/core/sql_guard.h"
#include "sql/planner/joins/batched_subqueries.h"

struct unnester {
    struct sql_program *program;
    struct sql_outer_input input;
};

static void search_plan(struct sql_program *p, struct sql_plan *plan, double rows_wanted);

/* --- preparing --- */

static void prepare_plan(struct sql_program *p, struct sql_plan *plan);

/* Counts the references to each subquery. The binder may use one subquery in several places, as for
 * BETWEEN. */
static void count_uses(void *program, struct sql_expr **at)
{
    const struct sql_expr *e = *at;
    sql_charge(SQL_WORK_STEP);
    if (e->kind == SQL_EXPR_SUBQUERY && e->subquery->uses++ == 0) {
        prepare_plan(program, e->subquery->plan);
    }
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_SUBQUERY) != 0; i++) {
        struct sql_expr *arg = e->args.items[i];
        count_uses(program, &arg);
    }
}

static void prepare_plan(struct sql_program *p, struct sql_plan *plan)
{
    if (plan == NULL) {
        return;
    }
    if (plan->kind == SQL_PLAN_FILTER || (plan->kind == SQL_PLAN_JOIN && !plan->merge.is_used)) {
        plan->conditions = sql_factor_conditions(p, plan->conditions);
    }
    sql_plan_visit(plan, count_uses, p);
    prepare_plan(p, plan->kind == SQL_PLAN_WITH ? plan->shared->plan : NULL);
    prepare_plan(p, plan->left);
    prepare_plan(p, plan->right);
}

/* --- one node --- */

bool sql_is_sorted(const struct sql_plan *plan)
{
    while (plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_FILTER ||
           plan->kind == SQL_PLAN_LIMIT || plan->kind == SQL_PLAN_DISTINCT ||
           plan->kind == SQL_PLAN_WITH || plan->kind == SQL_PLAN_EXPAND ||
           plan->kind == SQL_PLAN_SHARED) {
        plan = plan->kind == SQL_PLAN_SHARED ? plan->shared->plan : plan->left;
    }
    return plan->kind == SQL_PLAN_SORT || plan->kind == SQL_PLAN_GAP_FILL ||
           plan->kind == SQL_PLAN_RECURSIVE ||
           (plan->kind == SQL_PLAN_SUPPLIED && plan->with == NULL);
}

static void join_values(void *context, struct sql_expr **at)
{
    struct unnester *u = context;
    struct sql_expr *e = *at;
    if ((e->traits & SQL_HAS_SUBQUERY) == 0) {
        return;
    }
    struct sql_expr *value = sql_join_value(u->program, &u->input, e);
    struct sql_list args = {0};
    bool is_same = true;
    bool was_guarded = u->input.is_guarded;
    for (uint32_t i = 0; i < e->args.count && value == NULL; i++) {
        struct sql_expr *arg = e->args.items[i];
        join_values(u, &arg);
        u->input.is_guarded |= e->kind != SQL_EXPR_CALL && e->kind != SQL_EXPR_COMPARE;
        is_same &= arg == e->args.items[i];
        sql_list_add(u->program->arena, &args, arg);
    }
    u->input.is_guarded = was_guarded;
    if (value != NULL) {
        *at = value;
    } else if (!is_same) {
        *at = sql_expr_with(u->program, e, args);
    }
}

/* The rows that reach the subqueries of a filter are those that pass its other conditions. */
static struct sql_plan *filtered_input(struct sql_program *p, const struct sql_plan *filter)
{
    struct sql_list plain = {0};
    for (uint32_t i = 0; i < filter->conditions.count; i++) {
        struct sql_expr *e = filter->conditions.items[i];
        if ((e->traits & SQL_HAS_SUBQUERY) == 0) {
            sql_list_add(p->arena, &plain, e);
        }
    }
    return sql_plan_filter(p, filter->left, plain);
}

/* Whether a subquery's rows are chosen by a FILTER clause, or by a condition that may stay above
 * the subquery's join. */
static bool guards_subqueries(const struct sql_plan *plan)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->conditions.count; i++) {
        const struct sql_expr *e = plan->conditions.items[i];
        count += (e->traits & SQL_HAS_SUBQUERY) != 0 || sql_may_fail(e) ? 1 : 0;
    }
    bool guards = count > 1;
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        guards |= ((const struct sql_plan_call *)plan->calls.items[i])->filter != NULL;
    }
    return guards;
}

static void unnest_node(struct sql_program *p, struct sql_plan *plan, double rows_wanted)
{
    struct unnester u = {p,
                         {plan->left, filtered_input(p, plan), rows_wanted,
                          isfinite(rows_wanted) || guards_subqueries(plan)}};
    struct sql_list kept = {0};
    for (uint32_t i = 0; i < plan->conditions.count; i++) {
        if (!sql_join_condition(p, &u.input, plan->conditions.items[i])) {
            sql_list_add(p->arena, &kept, plan->conditions.items[i]);
        }
    }
    plan->conditions = kept;
    sql_plan_visit(plan, join_values, &u);
    plan->left = u.input.plan;
}

/* Whether the node's subqueries may become joins. They may not if the input is sorted, because a
 * join loses the order, or if it has a volatile function, because a join reads ahead. */
static bool can_unnest(const struct sql_program *p, struct sql_plan *plan)
{
    return (plan->kind == SQL_PLAN_FILTER || plan->kind == SQL_PLAN_PROJECT ||
            plan->kind == SQL_PLAN_AGGREGATE) &&
           (sql_plan_traits(plan) & SQL_HAS_SUBQUERY) != 0 && !sql_is_sorted(plan->left) &&
           p->plan_count < SQL_LIMIT_PLAN_NODES && !sql_tree_is_unstable(p, plan);
}

/* Moves an inner join's conditions with subqueries into an equivalent filter above the join. */
static void move_subqueries_above(struct sql_program *p, struct sql_plan *plan)
{
    struct sql_list lists[2] = {{0}, {0}};
    for (uint32_t i = 0; i < plan->conditions.count; i++) {
        struct sql_expr *e = plan->conditions.items[i];
        bool moves = (e->traits & SQL_HAS_SUBQUERY) != 0 || (lists[1].count > 0 && sql_may_fail(e));
        sql_list_add(p->arena, &lists[moves ? 1 : 0], e);
    }
    struct sql_plan *join = sql_plan_new(p, SQL_PLAN_JOIN, plan->left, plan->right);
    join->conditions = lists[0];
    plan->kind = SQL_PLAN_FILTER;
    plan->left = join;
    plan->right = NULL;
    plan->conditions = lists[1];
}

/* --- the tree --- */

/* Whether a scan can produce the sort order, so that a limit stops the scan early. */
static bool is_scan_order(const struct sql_program *p, const struct sql_plan *sort)
{
    const struct sql_expr *column = NULL;
    const struct sql_plan *scan =
        sql_trace_column(p, ((const struct sql_sort_key *)sort->order.items[0])->value, &column);
    const struct sql_plan *input = sort->left;
    while (input->kind == SQL_PLAN_PROJECT || input->kind == SQL_PLAN_FILTER) {
        input = input->left;
    }
    return scan == input && sql_finds_rows_by(scan->scan.table, sql_info(p, column)->source);
}

static double wanted_of_input(const struct sql_program *p, const struct sql_plan *plan,
                              double rows_wanted)
{
    if (plan->kind == SQL_PLAN_LIMIT && plan->limit != NULL) {
        int64_t count = 0;
        (void)sql_constant_limit(plan, &count);
        return fmax((double)count, (double)SQL_LIMIT_BATCH_ROWS);
    }
    bool streams = plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_FILTER ||
                   (plan->kind == SQL_PLAN_SORT && plan->order.count > 0 && is_scan_order(p, plan));
    return streams ? rows_wanted : HUGE_VAL;
}

static void search_subqueries(void *program, struct sql_expr **at)
{
    const struct sql_expr *e = *at;
    if (e->kind == SQL_EXPR_SUBQUERY && !e->subquery->searched) {
        bool stops = e->subquery->kind == SQL_SUBQUERY_EXISTS;
        e->subquery->searched = true;
        search_plan(program, e->subquery->plan, stops ? (double)SQL_LIMIT_BATCH_ROWS : HUGE_VAL);
    }
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_SUBQUERY) != 0; i++) {
        struct sql_expr *arg = e->args.items[i];
        search_subqueries(program, &arg);
    }
}

static void search_plan(struct sql_program *p, struct sql_plan *plan, double rows_wanted)
{
    if (plan == NULL || !sql_continue(p->arena->context)) {
        return;
    }
    if (sql_join_can_move(plan) && plan->join == SQL_JOIN_INNER && plan->test == SQL_TEST_NONE &&
        (sql_plan_traits(plan) & SQL_HAS_SUBQUERY) != 0 && !sql_tree_is_unstable(p, plan)) {
        move_subqueries_above(p, plan);
    }
    rows_wanted = wanted_of_input(p, plan, rows_wanted);
    if (can_unnest(p, plan)) {
        unnest_node(p, plan, rows_wanted);
    }
    sql_unnest_lateral(p, plan->left, plan->conditions, rows_wanted);
    sql_unnest_lateral(p, plan->right, plan->conditions, HUGE_VAL);
    sql_plan_visit(plan, search_subqueries, p);
    search_plan(p, plan->kind == SQL_PLAN_WITH ? plan->shared->plan : NULL, HUGE_VAL);
    search_plan(p, plan->left, rows_wanted);
    search_plan(p, plan->right, HUGE_VAL);
    plan->rows = 0;
}

void sql_unnest_subqueries(struct sql_program *p)
{
    prepare_plan(p, p->root);
    search_plan(p, p->root, HUGE_VAL);
}
