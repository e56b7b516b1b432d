/* SPDX-License-Identifier: Apache-2.0 */
/* Traces the keys of a sort to an aggregation. No step that a dropped group skips may fail. */
#include "sql/executor/sort/top_groups.h"

#include "base/fast_path.h"
#include "sql/planner/dependent_keys.h"
#include "sql/planner/joins/join_planning.h"

static bool can_skip_all(struct sql_list expressions)
{
    bool can = true;
    for (uint32_t i = 0; can && i < expressions.count; i++) {
        const struct sql_expr *e = expressions.items[i];
        can = (e->traits & SQL_HAS_SUBQUERY) == 0 && !sql_may_fail(e);
    }
    return can;
}

/* Replaces the keys by columns of the node's input. Returns false if that is impossible. */
static bool trace_sort_keys(const struct sql_plan *plan, struct sql_list keys)
{
    if (plan->kind != SQL_PLAN_PROJECT) {
        return plan->kind == SQL_PLAN_FILTER && can_skip_all(plan->conditions);
    }
    for (uint32_t i = 0; i < keys.count; i++) {
        size_t index = sql_expr_find(plan->defined, keys.items[i]);
        if (index == SIZE_MAX) {
            return false;
        }
        keys.items[i] = plan->values.items[index];
    }
    return can_skip_all(plan->values);
}

static bool saves_results(const struct sql_plan *plan, struct sql_list keys)
{
    bool can = plan->kind == SQL_PLAN_AGGREGATE && plan->sets.count == 0;
    for (uint32_t i = 0; can && i < keys.count; i++) {
        can = sql_expr_at(keys, i)->kind == SQL_EXPR_COLUMN;
    }
    bool saves = false;
    for (uint32_t i = 0; can && i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        can = sql_is_partial_aggregate(call->call) || call->call->function == &sql_dependent_value;
        saves |= sql_expr_find(keys, call->results.items[0]) == SIZE_MAX;
    }
    return can && saves;
}

void sql_top_groups_offer(struct sql_operator *sort, struct sql_sorter *sorter)
{
    const struct sql_program *p = sort->run->program;
    struct sql_top_groups top = {.sorter = sorter};
    sql_add_key_values(&sort->arena, &top.keys, sort->plan->order);
    struct sql_operator *op = sort->left;
    while (op != NULL && trace_sort_keys(op->plan, top.keys)) {
        op = op->left;
    }
    /* A sum over history can overflow when it is finished. */
    if (op != NULL && !p->is_volatile && !p->has_history && saves_results(op->plan, top.keys) &&
        fast_path_take(FAST_PATH_TOP_GROUPS)) {
        sql_groups_keep_top(op, top);
    }
}
