/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the filters above the readers of a WITH query, and derives what they have in common. */
#include "sql/planner/shared_conditions.h"

#include "base/fast_path.h"
#include "sql/core/sql_guard.h"
#include "sql/planner/joins/join_planning.h"

enum { READERS_MAX = 64, TRACED_STEPS_MAX = 256, CONDITION_SIZE_MAX = 4096 };

struct search {
    struct sql_program *program;
    const struct sql_shared *shared;
    struct sql_list filters; /* struct sql_plan: the filter above each reader */
    bool needs_all;          /* some reader has no filter */
};

static void find_readers(struct search *s, struct sql_plan *plan);

static void search_subqueries(void *search, struct sql_expr **at)
{
    const struct sql_expr *e = *at;
    if (e->kind == SQL_EXPR_SUBQUERY) {
        find_readers(search, e->subquery->plan);
    }
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_SUBQUERY) != 0; i++) {
        struct sql_expr *arg = e->args.items[i];
        search_subqueries(search, &arg);
    }
}

static bool is_reader(const struct search *s, const struct sql_plan *plan)
{
    return plan->kind == SQL_PLAN_SHARED && plan->shared == s->shared;
}

static void find_readers(struct search *s, struct sql_plan *plan)
{
    if (plan == NULL || s->needs_all) {
        return;
    }
    sql_charge(SQL_WORK_STEP);
    sql_plan_visit(plan, search_subqueries, s);
    if (plan->kind == SQL_PLAN_FILTER && is_reader(s, plan->left)) {
        sql_list_add(s->program->arena, &s->filters, plan);
        return;
    }
    s->needs_all |= is_reader(s, plan);
    find_readers(s, plan->kind == SQL_PLAN_WITH ? plan->shared->plan : NULL);
    find_readers(s, plan->left);
    find_readers(s, plan->right);
}

/* Whether neither 'e' nor the expressions that define its columns can fail. A condition that moves
 * down takes those expressions to rows that they did not see before. Nor may they tell equal
 * values apart. */
static bool is_safe_below(const struct sql_program *p, const struct sql_expr *e, size_t *steps)
{
    bool is_safe = ++*steps <= TRACED_STEPS_MAX && !sql_may_fail(e) &&
                   (e->kind == SQL_EXPR_COLUMN || sql_respects_equality(e));
    for (uint32_t i = 0; is_safe && i < e->args.count; i++) {
        is_safe = is_safe_below(p, e->args.items[i], steps);
    }
    const struct sql_plan *plan = e->kind == SQL_EXPR_COLUMN ? sql_info(p, e)->definer : NULL;
    if (!is_safe || plan == NULL || plan->kind == SQL_PLAN_JOIN) {
        return is_safe;
    }
    size_t index = sql_expr_find(plan->defined, e);
    struct sql_list left = plan->kind == SQL_PLAN_SHARED ? plan->shared->columns : plan->values;
    struct sql_list right = plan->right_values;
    return (index >= left.count || is_safe_below(p, left.items[index], steps)) &&
           (index >= right.count || is_safe_below(p, right.items[index], steps));
}

bool sql_respects_equality(const struct sql_expr *e)
{
    if (e->kind == SQL_EXPR_COLUMN) {
        return sql_type_storage(e->type) == SQL_AS_INTEGER || e->type == SQL_TEXT ||
               e->type == SQL_VARCHAR || e->type == SQL_UUID || e->type == SQL_TIMESTAMP ||
               e->type == SQL_TIMESTAMPTZ;
    }
    bool compares = e->kind == SQL_EXPR_COMPARE || e->kind == SQL_EXPR_IS_NULL ||
                    (e->kind == SQL_EXPR_ANY && e->function == NULL);
    for (uint32_t i = 0; i < e->args.count; i++) {
        const struct sql_expr *arg = e->args.items[i];
        if (!(compares && arg->kind == SQL_EXPR_COLUMN) && !sql_respects_equality(arg)) {
            return false;
        }
    }
    return true;
}

/* Returns what a reader's filter demands of one column, in terms of the WITH query, or NULL. */
static struct sql_expr *demand_of(const struct search *s, const struct sql_plan *filter,
                                  uint32_t index)
{
    struct sql_program *p = s->program;
    struct sql_list column = sql_list_of(p, filter->left->defined.items[index], NULL);
    struct sql_list parts = {0};
    for (uint32_t i = 0; i < filter->conditions.count; i++) {
        struct sql_expr *e = sql_implied_condition(p, filter->conditions.items[i], column);
        if (e != NULL && (e->traits & SQL_HAS_OUTER) == 0 && !sql_is_unstable(p, e) &&
            sql_respects_equality(e)) {
            sql_list_add(p->arena, &parts, e);
        }
    }
    return parts.count > 0 ? sql_substitute(p, sql_connect(p, SQL_EXPR_AND, parts),
                                            filter->left->defined, s->shared->columns)
                           : NULL;
}

/* Returns the OR of the demands of all readers on one column, or NULL. */
static struct sql_expr *condition_on(const struct search *s, uint32_t index)
{
    struct sql_list demands = {0};
    for (uint32_t i = 0; i < s->filters.count; i++) {
        struct sql_expr *e = demand_of(s, s->filters.items[i], index);
        if (e == NULL || e->size > CONDITION_SIZE_MAX) {
            return NULL;
        }
        if (sql_expr_find(demands, e) == SIZE_MAX) {
            sql_list_add(s->program->arena, &demands, e);
        }
    }
    size_t steps = 0;
    return demands.count > 0 && is_safe_below(s->program, s->shared->columns.items[index], &steps)
               ? sql_connect(s->program, SQL_EXPR_OR, demands)
               : NULL;
}

struct sql_list sql_shared_conditions(struct sql_program *p, struct sql_plan *with)
{
    struct search s = {.program = p, .shared = with->shared};
    struct sql_list conditions = {0};
    /* A condition on the time decides whether a scan reads history, so it would change results. */
    if (p->arena->context->settings->rewrites_off || p->has_history || p->has_effects ||
        sql_failed(p->arena->context) || sql_tree_is_unstable(p, s.shared->plan)) {
        return conditions;
    }
    find_readers(&s, with->left);
    if (s.needs_all || s.filters.count > READERS_MAX ||
        !fast_path_take(FAST_PATH_SHARED_CONDITIONS)) {
        return conditions;
    }
    for (uint32_t i = 0; i < s.shared->columns.count; i++) {
        struct sql_expr *e = condition_on(&s, i);
        if (e != NULL) {
            sql_split_conjuncts(p, e, &conditions);
        }
    }
    /* Estimate the filters now. Later, their selectivity would count twice. */
    for (uint32_t i = 0; conditions.count > 0 && i < s.filters.count; i++) {
        (void)sql_estimate_rows(p, s.filters.items[i]);
    }
    return sql_factor_conditions(p, conditions);
}
