/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates the rows of plan nodes, before and after conditions are pushed down.
 *
 * For a join it assumes containment: every key of the side with fewer distinct keys also occurs on
 * the other side. */
#include <math.h>

#include "sql/core/sql_guard.h"
#include "sql/planner/joins/join_planning.h"
#include "tsdb/catalog/series.h"

static const double unknown_rows = 100;
static const double set_rows = 100;
static const double buckets_of_series = 100;
static const double repetitions = 10;
static const double rows_max = 1e18;
static const double unmatched_share_min = 0.1;

static void add_once(struct sql_program *p, struct sql_list *list, struct sql_expr *e)
{
    if (sql_expr_find(*list, e) == SIZE_MAX) {
        sql_list_add(p->arena, list, e);
    }
}

/* 'above' has the conditions of a filter, which may repeat those of the scan. */
static double scan_rows(struct sql_program *p, const struct sql_plan *plan, struct sql_list above)
{
    const struct sql_scan *scan = &plan->scan;
    struct sql_list conditions = {0};
    sql_list_extend(p->arena, &conditions, above);
    for (uint32_t i = 0; i < scan->pushed.count; i++) {
        add_once(p, &conditions, ((struct sql_pushed *)scan->pushed.items[i])->condition);
    }
    double table_rows = sql_statistics_rows(p->statistics, scan->table);
    double rows = table_rows * sql_selectivity(p, conditions, table_rows);
    struct sql_list of_series = {0};
    for (uint32_t i = 0; i < plan->conditions.count; i++) {
        if (sql_expr_find(conditions, plan->conditions.items[i]) == SIZE_MAX) {
            sql_list_add(p->arena, &of_series, plan->conditions.items[i]);
        }
    }
    rows *= sql_selectivity(p, of_series, table_rows);
    if (!scan->newest && scan->aggregates.count == 0) {
        return rows;
    }
    double groups = (double)series_set_total(scan->table->series) *
                    sql_selectivity(p, plan->conditions, table_rows);
    double values = 1;
    for (uint32_t i = 0; i < scan->tags.count; i++) {
        values *= sql_distinct_values(p, scan->tags.items[i], groups);
    }
    groups = scan->newest ? groups : fmin(groups, values);
    return fmin(rows, fmax(groups, 1) * (scan->buckets.count > 0 ? buckets_of_series : 1));
}

/* Estimates the distinct combinations of 'keys', capped by the row count of the largest table that
 * they come from. */
static double count_combinations(struct sql_program *p, struct sql_list keys, double unknown)
{
    double product = 1;
    double bound = unknown;
    for (uint32_t i = 0; i < keys.count; i++) {
        const struct sql_expr *column = NULL;
        const struct sql_plan *scan = sql_trace_column(p, keys.items[i], &column);
        double values = sql_distinct_values(p, keys.items[i], unknown);
        product = fmin(product * values, rows_max);
        bound = fmax(bound, values);
        if (scan != NULL) {
            bound = fmax(bound, sql_statistics_rows(p->statistics, scan->scan.table));
        }
    }
    return fmax(1, fmin(product, bound));
}

/* A join's conditions, classified by the inputs that they read. "Left" is the preserved input of an
 * outer join. */
struct join_terms {
    struct sql_list left_keys;
    struct sql_list right_keys;
    struct sql_list of_right;
    struct sql_list others;
};

static struct join_terms sort_terms(struct sql_program *p, const struct sql_plan *join)
{
    bool is_mirrored = join->join == SQL_JOIN_RIGHT;
    struct sql_list right = (is_mirrored ? join->left : join->right)->columns;
    struct join_terms t = {0};
    sql_list_extend(p->arena, &t.left_keys, is_mirrored ? join->right_values : join->values);
    sql_list_extend(p->arena, &t.right_keys, is_mirrored ? join->values : join->right_values);
    for (uint32_t i = 0; i < join->conditions.count; i++) {
        struct sql_expr *e = join->conditions.items[i];
        bool is_local = sql_reads_only(e, right);
        size_t side = sql_is_equality(e) && sql_reads_any(e->args.items[0], right) ? 0 : 1;
        if (!is_local && sql_is_equality(e) && sql_reads_any(e->args.items[side], right) &&
            !sql_reads_any(e->args.items[1 - side], right)) {
            sql_list_add(p->arena, &t.left_keys, e->args.items[1 - side]);
            sql_list_add(p->arena, &t.right_keys, e->args.items[side]);
        } else {
            sql_list_add(p->arena, is_local ? &t.of_right : &t.others, e);
        }
    }
    return t;
}

struct sql_partners_estimate sql_estimate_partners(struct sql_program *p, struct sql_plan *join,
                                                   double left_rows)
{
    struct join_terms t = sort_terms(p, join);
    double all = sql_estimate_rows(p, join->join == SQL_JOIN_RIGHT ? join->left : join->right);
    double rows = all * sql_selectivity(p, t.of_right, all);
    double left_values = count_combinations(p, t.left_keys, left_rows);
    double right_values = count_combinations(p, t.right_keys, all);
    double values = fmax(left_values, right_values);
    if (t.left_keys.count > 1) { /* the columns of a composite key depend on each other */
        values = fmax(fmin(left_values, right_values), fmin(values, all));
    }
    double count = rows / values * sql_selectivity(p, t.others, rows);
    double covered = fmin(1, right_values / left_values);
    return (struct sql_partners_estimate){count, covered * (1 - exp(-count / covered))};
}

double sql_outer_growth(const struct sql_plan *join, struct sql_partners_estimate partners)
{
    switch (join->test) {
    case SQL_TEST_SEMI:
        return partners.share;
    case SQL_TEST_ANTI:
        return fmax(1 - partners.share, unmatched_share_min);
    case SQL_TEST_MARK:
        return 1;
    case SQL_TEST_NONE:
        break;
    }
    return fmax(1, partners.count);
}

static double join_rows(struct sql_program *p, struct sql_plan *join)
{
    double left = sql_estimate_rows(p, join->join == SQL_JOIN_RIGHT ? join->right : join->left);
    if (join->merge.asof != 0 || join->shared != NULL) {
        return left;
    }
    struct sql_partners_estimate partners = sql_estimate_partners(p, join, left);
    if (join->join == SQL_JOIN_INNER && join->test == SQL_TEST_NONE) {
        return left * partners.count;
    }
    double rows = left * sql_outer_growth(join, partners);
    return join->join == SQL_JOIN_FULL ? fmax(rows, sql_estimate_rows(p, join->right)) : rows;
}

bool sql_constant_limit(const struct sql_plan *plan, int64_t *count)
{
    const struct sql_expr *limit = plan->limit;
    while (limit != NULL && sql_is_call(limit, "cast")) {
        limit = limit->args.items[0];
    }
    bool is_known = limit != NULL && limit->kind == SQL_EXPR_CONSTANT && !limit->constant.null &&
                    sql_type_is_integer(limit->type);
    *count = is_known ? limit->constant.value.integer : 0;
    return is_known;
}

static double limited(const struct sql_plan *plan, double rows)
{
    int64_t count = 0;
    if (sql_constant_limit(plan, &count)) {
        return fmin(rows, (double)count);
    }
    return plan->limit == NULL || plan->limit->kind == SQL_EXPR_CONSTANT ? rows
                                                                         : fmin(rows, unknown_rows);
}

static double rows_of_one_input(struct sql_program *p, const struct sql_plan *plan)
{
    if (plan->kind == SQL_PLAN_FILTER && plan->left->kind == SQL_PLAN_SCAN) {
        return scan_rows(p, plan->left, plan->conditions);
    }
    double input = sql_estimate_rows(p, plan->left);
    if (plan->kind == SQL_PLAN_FILTER) {
        return input * sql_selectivity(p, plan->conditions, input);
    }
    if (plan->kind == SQL_PLAN_AGGREGATE || plan->kind == SQL_PLAN_DISTINCT) {
        return fmin(input, count_combinations(p, plan->values, input));
    }
    if (plan->kind == SQL_PLAN_EXPAND) {
        return input * set_rows;
    }
    return plan->kind == SQL_PLAN_LIMIT || plan->kind == SQL_PLAN_SORT ? limited(plan, input)
                                                                       : input;
}

static double compute_rows(struct sql_program *p, struct sql_plan *plan)
{
    if (plan->kind == SQL_PLAN_SCAN) {
        return scan_rows(p, plan, (struct sql_list){0});
    }
    if (plan->kind == SQL_PLAN_JOIN) {
        return join_rows(p, plan);
    }
    if (plan->kind == SQL_PLAN_SHARED) {
        return sql_estimate_rows(p, plan->shared->plan);
    }
    if (plan->left == NULL) {
        return plan->kind == SQL_PLAN_VALUES || plan->row_count > 0 ? (double)plan->row_count
                                                                    : unknown_rows;
    }
    if (plan->right == NULL) {
        return rows_of_one_input(p, plan);
    }
    double left = sql_estimate_rows(p, plan->left);
    double right = sql_estimate_rows(p, plan->right);
    if (plan->kind == SQL_PLAN_APPEND || plan->kind == SQL_PLAN_RECURSIVE) {
        return left + (right * (plan->kind == SQL_PLAN_RECURSIVE ? repetitions : 1));
    }
    return plan->kind == SQL_PLAN_INTERSECT ? fmin(left, right) : left;
}

double sql_estimate_rows(struct sql_program *p, struct sql_plan *plan)
{
    sql_charge(SQL_WORK_STEP);
    if (plan->rows == 0) {
        plan->rows = fmax(1, fmin(compute_rows(p, plan), rows_max));
    }
    return plan->rows;
}

static void estimate_subqueries(void *program, struct sql_expr **at)
{
    struct sql_expr *e = *at;
    if (e->kind == SQL_EXPR_SUBQUERY) {
        sql_estimate_all(program, e->subquery->plan);
    }
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_SUBQUERY) != 0; i++) {
        struct sql_expr *arg = e->args.items[i];
        estimate_subqueries(program, &arg);
    }
}

void sql_estimate_all(struct sql_program *p, struct sql_plan *plan)
{
    if (plan == NULL || plan->is_estimated) {
        return;
    }
    plan->is_estimated = true;
    plan->had_no_estimate = plan->rows == 0;
    sql_plan_visit(plan, estimate_subqueries, p);
    sql_estimate_all(p, plan->kind == SQL_PLAN_WITH ? plan->shared->plan : NULL);
    sql_estimate_all(p, plan->left);
    sql_estimate_all(p, plan->right);
    if (!plan->is_ordered) {
        plan->rows = 0;
    }
    (void)sql_estimate_rows(p, plan);
}
