/* SPDX-License-Identifier: Apache-2.0 */
/* Runs LEFT JOIN ... WHERE x IS NULL as an anti join, which stops at a row's first partner. The
 * join keeps its right columns, and outputs nulls in them. */
#include "base/fast_path.h"
#include "sql/planner/joins/join_planning.h"

static bool is_declared_not_null(const struct sql_program *p, const struct sql_plan *input,
                                 const struct sql_expr *column)
{
    while (input->kind == SQL_PLAN_FILTER) {
        input = input->left;
    }
    const struct sql_scan *scan = &input->scan;
    if (input->kind != SQL_PLAN_SCAN || scan->aggregates.count > 0 || scan->history.has_levels ||
        scan->rollup.view != NULL) {
        return false;
    }
    size_t source = sql_info(p, column)->source;
    return source < table_field_count(scan->table) &&
           table_field(scan->table, (struct stored_index){source}).not_null;
}

static bool any_rejects_nulls(struct sql_list list, struct sql_list columns)
{
    bool rejects = false;
    for (uint32_t i = 0; i < list.count; i++) {
        rejects |= sql_rejects_nulls(list.items[i], columns);
    }
    return rejects;
}

static bool drops_all_pairs(struct sql_program *p, const struct sql_plan *join,
                            const struct sql_expr *condition)
{
    if (condition->kind != SQL_EXPR_IS_NULL) {
        return false;
    }
    struct sql_expr *tested = condition->args.items[0];
    return sql_expr_find(join->right->columns, tested) != SIZE_MAX &&
           (sql_expr_find(join->right_values, tested) != SIZE_MAX ||
            any_rejects_nulls(join->conditions, sql_list_of(p, tested, NULL)) ||
            is_declared_not_null(p, join->right, tested));
}

/* Inequalities give a row many partners. Other conditions may need a match index, which an anti
 * join has only on its right rows. */
static bool has_only_comparisons(const struct sql_plan *join)
{
    bool has = join->conditions.count > 0;
    for (uint32_t i = 0; i < join->conditions.count; i++) {
        has &= sql_expr_at(join->conditions, i)->kind == SQL_EXPR_COMPARE;
    }
    return has;
}

void sql_find_anti_join(struct sql_program *p, const struct sql_plan *plan)
{
    struct sql_plan *join = plan->left;
    if (plan->kind != SQL_PLAN_FILTER || join->kind != SQL_PLAN_JOIN ||
        join->join != SQL_JOIN_LEFT || join->is_subquery || join->merge.is_used ||
        join->correlation.slots.count > 0 || !has_only_comparisons(join) ||
        sql_tree_is_unstable(p, plan)) {
        return;
    }
    for (uint32_t i = 0; i < plan->conditions.count; i++) {
        if (drops_all_pairs(p, join, plan->conditions.items[i]) &&
            fast_path_take(FAST_PATH_ANTI_JOINS)) {
            join->test = SQL_TEST_ANTI;
        }
    }
}
