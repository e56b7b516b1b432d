/* SPDX-License-Identifier: Apache-2.0 */
/* Pulls correlated conditions up out of a subquery's plan, and adds the output columns that they
 * need. */
#include "sql/planner/joins/correlations.h"

struct lifter {
    struct sql_program *program;
    const struct sql_expr *subquery;
    bool changes; /* false: a dry run that leaves the plan unchanged */
    bool failed;
};

/* --- slots --- */

static bool is_own_slot(const struct sql_expr *e, const void *subquery)
{
    return e->kind == SQL_EXPR_OUTER &&
           sql_expr_find(((const struct sql_expr *)subquery)->subquery->correlation.slots, e) !=
               SIZE_MAX;
}

bool sql_reads_outer_row(const struct sql_expr *subquery, const struct sql_expr *e)
{
    return sql_expr_has(e, is_own_slot, subquery);
}

struct sql_expr *sql_with_outer_row(struct sql_program *p, const struct sql_expr *subquery,
                                    struct sql_expr *e)
{
    if (is_own_slot(e, subquery)) {
        size_t index = sql_expr_find(subquery->subquery->correlation.slots, e);
        return sql_retype(p, subquery->args.items[index], e->type);
    }
    if (e->kind == SQL_EXPR_SUBQUERY && sql_tree_has(e->subquery->plan, is_own_slot, subquery)) {
        return NULL;
    }
    struct sql_list args = {0};
    bool is_same = true;
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_expr *arg = sql_with_outer_row(p, subquery, e->args.items[i]);
        if (arg == NULL) {
            return NULL;
        }
        is_same &= arg == e->args.items[i];
        sql_list_add(p->arena, &args, arg);
    }
    return is_same ? e : sql_expr_with(p, e, args);
}

static void refuse_slots(void *context, struct sql_expr **e)
{
    struct lifter *l = context;
    l->failed |= sql_reads_outer_row(l->subquery, *e);
}

/* --- conditions --- */

/* If one operand of equality 'e' reads only the subquery and the other only the outer row, returns
 * the index of the former. Otherwise returns SIZE_MAX. */
static size_t inner_side_of(const struct lifter *l, const struct sql_expr *e)
{
    for (size_t side = 0; side < 2 && sql_is_equality(e); side++) {
        const struct sql_expr *inner = e->args.items[side];
        if ((inner->traits & SQL_HAS_COLUMN) != 0 && !sql_reads_outer_row(l->subquery, inner) &&
            (sql_expr_at(e->args, 1 - side)->traits & SQL_HAS_COLUMN) == 0 &&
            inner->type < SQL_INT2VECTOR) {
            return side;
        }
    }
    return SIZE_MAX;
}

static void take_conditions(struct lifter *l, struct sql_plan *plan, struct sql_lifted *out)
{
    struct sql_program *p = l->program;
    struct sql_list kept = {0};
    for (uint32_t i = 0; i < plan->conditions.count; i++) {
        struct sql_expr *e = plan->conditions.items[i];
        struct sql_expr *lifted = sql_with_outer_row(p, l->subquery, e);
        if (lifted == NULL || lifted == e) {
            l->failed |= lifted == NULL;
            sql_list_add(p->arena, &kept, e);
            continue;
        }
        size_t side = inner_side_of(l, e);
        if (side != SIZE_MAX) {
            sql_list_add(p->arena, &out->inner_keys, lifted->args.items[side]);
            sql_list_add(p->arena, &out->outer_keys, lifted->args.items[1 - side]);
        } else {
            sql_list_add(p->arena,
                         (e->traits & SQL_HAS_COLUMN) != 0 ? &out->others : &out->of_outer, lifted);
        }
    }
    if (l->changes) {
        plan->conditions = kept;
    }
}

/* --- columns --- */

struct sql_expr *sql_output_value(struct sql_program *p, struct sql_plan *plan,
                                  struct sql_expr *value)
{
    const struct sql_expr *named = sql_stored_column_of(value);
    struct sql_expr *column = sql_plan_define(
        p, plan, named != NULL ? sql_info(p, named)->name : "?column?", value->type);
    struct sql_list values = {0}; /* copy the list, because the binder may have shared it */
    sql_list_extend(p->arena, &values, plan->values);
    sql_list_add(p->arena, &values, value);
    plan->values = values;
    column->modifier = value->modifier;
    return column;
}

/* Rewrites a condition over a projection's input as a condition over its output, adding output
 * columns as needed. */
static struct sql_expr *raise_condition(struct sql_program *p, struct sql_plan *plan,
                                        struct sql_expr *e)
{
    if (e->kind == SQL_EXPR_COLUMN && sql_expr_find(plan->left->columns, e) != SIZE_MAX) {
        return sql_output_value(p, plan, e);
    }
    struct sql_list args = {0};
    for (uint32_t i = 0; i < e->args.count; i++) {
        sql_list_add(p->arena, &args, raise_condition(p, plan, e->args.items[i]));
    }
    return args.count > 0 ? sql_expr_with(p, e, args) : e;
}

static void raise_all(struct sql_program *p, struct sql_plan *plan, struct sql_lifted *lifted)
{
    for (uint32_t i = 0; i < lifted->inner_keys.count; i++) {
        lifted->inner_keys.items[i] = sql_output_value(p, plan, lifted->inner_keys.items[i]);
    }
    for (uint32_t i = 0; i < lifted->others.count; i++) {
        lifted->others.items[i] = raise_condition(p, plan, lifted->others.items[i]);
    }
}

/* --- nodes --- */

static bool lets_rise(const struct sql_plan *plan)
{
    if (plan->kind == SQL_PLAN_SORT) {
        return plan->limit == NULL && plan->offset == NULL;
    }
    if (plan->kind == SQL_PLAN_AGGREGATE) {
        return plan->values.count > 0 && plan->sets.count == 0;
    }
    return plan->kind == SQL_PLAN_FILTER || plan->kind == SQL_PLAN_PROJECT ||
           (sql_join_can_move(plan) && plan->join != SQL_JOIN_RIGHT);
}

static void append_all(struct sql_program *p, struct sql_lifted *to, struct sql_lifted more)
{
    sql_list_extend(p->arena, &to->inner_keys, more.inner_keys);
    sql_list_extend(p->arena, &to->outer_keys, more.outer_keys);
    sql_list_extend(p->arena, &to->of_outer, more.of_outer);
    sql_list_extend(p->arena, &to->others, more.others);
}

static struct sql_lifted lift(struct lifter *l, struct sql_plan *plan)
{
    struct sql_lifted lifted = {0};
    if (!lets_rise(plan)) {
        l->failed |= sql_tree_has(plan, is_own_slot, l->subquery);
        return lifted;
    }
    lifted = lift(l, plan->left);
    bool is_inner =
        plan->kind == SQL_PLAN_JOIN && plan->join == SQL_JOIN_INNER && plan->test == SQL_TEST_NONE;
    if (is_inner) {
        append_all(l->program, &lifted, lift(l, plan->right));
    } else {
        l->failed |= sql_tree_has(plan->right, is_own_slot, l->subquery);
    }
    if (is_inner || plan->kind == SQL_PLAN_FILTER) {
        take_conditions(l, plan, &lifted);
    } else {
        sql_plan_visit(plan, refuse_slots, l);
    }
    l->failed |= plan->kind == SQL_PLAN_AGGREGATE && lifted.others.count > 0;
    if (l->changes && (plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_AGGREGATE)) {
        raise_all(l->program, plan, &lifted);
    } else if (l->changes) {
        sql_renew_columns(l->program, plan);
    }
    plan->rows = 0;
    return lifted;
}

bool sql_can_lift(struct sql_program *p, const struct sql_expr *subquery, struct sql_plan *plan,
                  struct sql_lifted *out)
{
    struct lifter l = {.program = p, .subquery = subquery};
    *out = lift(&l, plan);
    return !l.failed;
}

struct sql_lifted sql_lift(struct sql_program *p, const struct sql_expr *subquery,
                           struct sql_plan *plan)
{
    return lift(&(struct lifter){.program = p, .subquery = subquery, .changes = true}, plan);
}

bool sql_may_fail_outside_pairs(const struct sql_expr *subquery, const struct sql_plan *plan)
{
    bool may = false;
    for (; !may && plan->left != NULL && plan->right == NULL; plan = plan->left) {
        struct sql_plan alone = *plan;
        alone.left = NULL;
        may = plan->kind != SQL_PLAN_FILTER && sql_plan_may_fail(&alone, SQL_OVERFLOWS_INNER);
        for (uint32_t i = 0; i < plan->conditions.count && !may; i++) {
            const struct sql_expr *e = plan->conditions.items[i];
            bool is_of_pair = (e->traits & SQL_HAS_COLUMN) != 0 && !sql_is_equality(e) &&
                              sql_reads_outer_row(subquery, e);
            may = !is_of_pair && sql_may_fail_with(e, SQL_OVERFLOWS_INNER);
        }
    }
    return may || sql_plan_may_fail(plan, SQL_OVERFLOWS_INNER);
}
