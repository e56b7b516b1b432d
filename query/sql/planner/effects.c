/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the plan nodes with side effects, orders their conditions as PostgreSQL does, and marks the
 * nodes that must produce rows only on demand. */
#include "sql/planner/effects.h"

#include "sql/core/sql_guard.h"

enum { SUBQUERY_COST = 100 }; /* a subquery costs as much as this many function calls */

bool sql_node_acts(const struct sql_plan *plan)
{
    return sql_acts_by_row(sql_plan_traits((struct sql_plan *)(uintptr_t)plan));
}

/* Returns the combined traits of a plan tree. A WITH query counts at the node that defines it,
 * since any of its readers may run it. */
static unsigned tree_traits(struct sql_plan *plan)
{
    if (plan == NULL) {
        return 0;
    }
    sql_charge(SQL_WORK_STEP);
    return sql_plan_traits(plan) | tree_traits(plan->left) | tree_traits(plan->right) |
           (plan->kind == SQL_PLAN_WITH ? tree_traits(plan->shared->plan) : 0);
}

bool sql_tree_acts(const struct sql_program *p, struct sql_plan *plan)
{
    return p->has_effects && sql_acts_by_row(tree_traits(plan));
}

uint16_t sql_tree_effects(const struct sql_program *p, struct sql_plan *plan)
{
    if (p->plan_count > SQL_LIMIT_PLAN_NODES) {
        return 0; /* the plan is too deep to walk, and the binder will reject it */
    }
    return (uint16_t)(tree_traits(plan) & (SQL_HAS_EFFECT | SQL_HAS_OBSERVER));
}

/* --- the order of conditions --- */

/* Estimates an expression's cost as PostgreSQL does: 1 for each operator or function evaluated per
 * row. */
static size_t cost_of(const struct sql_expr *e)
{
    sql_charge(SQL_WORK_STEP);
    if ((e->traits & SQL_VARIES_BY_ROW) == 0) {
        return 0;
    }
    size_t cost = e->kind >= SQL_EXPR_CALL && e->kind <= SQL_EXPR_ALL ? 1 : 0;
    cost += e->kind == SQL_EXPR_SUBQUERY ? SUBQUERY_COST : 0;
    for (uint32_t i = 0; i < e->args.count; i++) {
        cost += cost_of(e->args.items[i]);
    }
    return cost;
}

/* If any condition has a side effect, sorts the conditions by ascending cost. The sort is
 * stable. */
static void order_conditions(struct sql_list conditions)
{
    bool acts = false;
    for (uint32_t i = 0; i < conditions.count; i++) {
        acts |= sql_acts_by_row(sql_expr_at(conditions, i)->traits);
    }
    for (uint32_t i = 1; acts && i < conditions.count; i++) {
        struct sql_expr *e = conditions.items[i];
        size_t cost = cost_of(e);
        uint32_t place = i;
        for (; place > 0 && cost_of(conditions.items[place - 1]) > cost; place--) {
            conditions.items[place] = conditions.items[place - 1];
        }
        conditions.items[place] = e;
    }
}

/* --- pacing --- */

struct pacing {
    size_t effect_count; /* the number of calls with side effects */
    /* A call observes side effects, or has them but no vectorized kernel, so rows must pass one at
     * a time. */
    bool needs_rows;
    bool *is_visited; /* indexed by subquery number */
};

static void pace(struct pacing *s, struct sql_plan *plan);

static void count_call(struct pacing *s, const struct sql_function *f)
{
    bool has_effects = (f->flags & SQL_EFFECTS) != 0;
    s->effect_count += has_effects ? 1 : 0;
    s->needs_rows |= (f->flags & SQL_SEES_EFFECTS) != 0 || (has_effects && f->kernel == NULL);
}

static void pace_expression(void *context, struct sql_expr **at)
{
    struct pacing *s = context;
    const struct sql_expr *e = *at;
    if (e->kind == SQL_EXPR_CALL) {
        count_call(s, e->function);
    }
    if (e->kind == SQL_EXPR_SUBQUERY && !s->is_visited[e->subquery->number]) {
        s->is_visited[e->subquery->number] = true;
        pace(s, e->subquery->plan);
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_expr *arg = e->args.items[i];
        pace_expression(s, &arg);
    }
}

static void pace(struct pacing *s, struct sql_plan *plan)
{
    if (plan == NULL) {
        return;
    }
    order_conditions(plan->conditions);
    sql_plan_visit(plan, pace_expression, s);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        count_call(s, ((const struct sql_plan_call *)plan->calls.items[i])->call->function);
    }
    unsigned traits = sql_plan_traits(plan);
    bool depends_on_order = (traits & (SQL_HAS_VOLATILE | SQL_HAS_OBSERVER)) != 0 ||
                            (plan->correlation.slots.count > 0 && plan->correlation.effects != 0);
    if (depends_on_order && plan->left != NULL) {
        plan->left->is_paced = true;
    }
    plan->is_paced |= depends_on_order && plan->kind == SQL_PLAN_VALUES;
    pace(s, plan->left);
    pace(s, plan->right);
    if (plan->kind == SQL_PLAN_WITH) {
        pace(s, plan->shared->plan);
    }
}

void sql_pace_effects(struct sql_program *p)
{
    if (!p->has_effects) {
        return;
    }
    struct pacing s = {.is_visited = sql_new(p->arena, p->subquery_count + 1, sizeof(bool))};
    pace(&s, p->root);
    p->goes_by_row = s.needs_rows || s.effect_count > 1;
}
