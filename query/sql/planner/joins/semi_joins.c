/* SPDX-License-Identifier: Apache-2.0 */
/* Works from the root down, and tells each node whether its rows are read as a set. */
#include "sql/planner/joins/semi_joins.h"

#include "base/fast_path.h"
#include "sql/core/sql_guard.h"
#include "sql/planner/joins/join_planning.h"

struct set_search {
    bool *is_counted;  /* for each WITH query: some reader needs its repeated rows */
    bool *is_searched; /* by the number of a subquery */
};

static void search_sets(struct set_search *s, struct sql_plan *plan, bool is_set);

/* --- one join --- */

static bool outputs_only(const struct sql_plan *join, const struct sql_plan *input)
{
    bool only = true;
    for (uint32_t i = 0; only && i < join->columns.count; i++) {
        only = sql_reads_only(join->columns.items[i], input->columns);
    }
    return only;
}

static enum sql_key_source other_source(enum sql_key_source source)
{
    if (source == SQL_KEYS_OF_NONE) {
        return source;
    }
    return source == SQL_KEYS_OF_LEFT ? SQL_KEYS_OF_RIGHT : SQL_KEYS_OF_LEFT;
}

static void exchange_inputs(struct sql_plan *join)
{
    const struct sql_plan before = *join;
    join->left = before.right;
    join->right = before.left;
    join->values = before.right_values;
    join->right_values = before.values;
    join->build = other_source(before.build);
    join->key_source = other_source(before.key_source);
}

/* A join on keys alone seldom has many partners for a row. A condition that may fail must see all
 * pairs, and one that is no comparison may need a match index on the other side. */
static bool has_safe_comparisons(const struct sql_plan *join)
{
    bool has = join->conditions.count > 0;
    for (uint32_t i = 0; has && i < join->conditions.count; i++) {
        const struct sql_expr *e = join->conditions.items[i];
        has = e->kind == SQL_EXPR_COMPARE && !sql_may_fail(e);
    }
    return has;
}

static void try_semi_join(struct sql_plan *join)
{
    if (join->join != SQL_JOIN_INNER || join->test != SQL_TEST_NONE || join->values.count == 0 ||
        !has_safe_comparisons(join)) {
        return;
    }
    bool is_left = outputs_only(join, join->left);
    if ((is_left || (join->range == NULL && outputs_only(join, join->right))) &&
        fast_path_take(FAST_PATH_SEMI_JOINS)) {
        if (!is_left) {
            exchange_inputs(join);
        }
        join->test = SQL_TEST_SEMI;
    }
}

/* --- the tree --- */

static void search_sets_in(struct set_search *s, const struct sql_expr *e, bool is_list)
{
    if (e->kind == SQL_EXPR_SUBQUERY &&
        (e->subquery->number == 0 || !s->is_searched[e->subquery->number])) {
        const struct sql_subquery *q = e->subquery;
        s->is_searched[q->number] = true;
        search_sets(s, q->plan, is_list && q->kind == SQL_SUBQUERY_ARRAY && q->uses == 1);
    }
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_SUBQUERY) != 0; i++) {
        search_sets_in(s, e->args.items[i],
                       i == 1 && (e->kind == SQL_EXPR_ANY || e->kind == SQL_EXPR_ALL));
    }
}

static void visit_for_sets(void *search, struct sql_expr **e)
{
    search_sets_in(search, *e, false);
}

static bool aggregates_a_set(const struct sql_plan *plan)
{
    bool does = plan->kind == SQL_PLAN_AGGREGATE;
    for (uint32_t i = 0; does && i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        does = call->distinct || sql_is_call(call->call, "min") || sql_is_call(call->call, "max");
    }
    return does;
}

static void search_sets(struct set_search *s, struct sql_plan *plan, bool is_set)
{
    if (plan == NULL) {
        return;
    }
    sql_charge(SQL_WORK_STEP);
    sql_plan_visit(plan, visit_for_sets, s);
    enum sql_plan_kind kind = plan->kind;
    bool is_hash_join =
        kind == SQL_PLAN_JOIN && !plan->merge.is_used && plan->correlation.slots.count == 0;
    if (is_hash_join && is_set) {
        try_semi_join(plan);
    }
    if (kind == SQL_PLAN_SHARED) {
        s->is_counted[plan->shared->index] |= !is_set;
    }
    bool passes = is_set && (is_hash_join || kind == SQL_PLAN_PROJECT || kind == SQL_PLAN_FILTER ||
                             kind == SQL_PLAN_APPEND || kind == SQL_PLAN_WITH);
    search_sets(s, plan->left, passes || kind == SQL_PLAN_DISTINCT || aggregates_a_set(plan));
    search_sets(s, plan->right, passes || (is_hash_join && plan->test != SQL_TEST_NONE));
    if (kind == SQL_PLAN_WITH) { /* all its readers are below */
        search_sets(s, plan->shared->plan, !s->is_counted[plan->shared->index]);
    }
}

void sql_find_semi_joins(struct sql_program *p)
{
    const struct sql_context *c = p->arena->context;
    if (c->settings->rewrites_off || p->is_volatile || p->locks_rows || sql_failed(c)) {
        return;
    }
    struct set_search s = {sql_new(p->arena, p->shared_count, sizeof(bool)),
                           sql_new(p->arena, p->subquery_count + 1, sizeof(bool))};
    search_sets(&s, p->root, false);
}
