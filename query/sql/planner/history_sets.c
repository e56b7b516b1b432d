/* SPDX-License-Identifier: Apache-2.0 */
/* Lets DISTINCT and the aggregates over UNION ALL read history. Only a scan with partial aggregates
 * can do that, so both are put as an aggregation of each input. */
#include "sql/planner/joins/join_planning.h"

enum { BRANCHES_MAX = 64 };

static bool passes_aggregates(const struct sql_plan *plan)
{
    return plan != NULL && (plan->kind == SQL_PLAN_SCAN || plan->kind == SQL_PLAN_PROJECT ||
                            plan->kind == SQL_PLAN_FILTER || plan->kind == SQL_PLAN_JOIN ||
                            plan->kind == SQL_PLAN_APPEND);
}

static bool has_scan(const struct sql_plan *plan, bool (*fits)(const struct sql_scan *scan))
{
    return passes_aggregates(plan) &&
           (fits(&plan->scan) || has_scan(plan->left, fits) || has_scan(plan->right, fits));
}

static bool has_levels(const struct sql_scan *scan)
{
    return scan->history.has_levels;
}

static bool reads_history(const struct sql_scan *scan)
{
    return scan->aggregates.count > 0 && sql_may_read_history(scan);
}

/* Only the scans change. One of their rows then stands for many, which DISTINCT cannot tell. */
void sql_push_distinct(struct sql_program *p, const struct sql_plan *distinct)
{
    if (p->has_history && has_scan(distinct->left, has_levels)) {
        struct sql_plan *groups = sql_plan_new(p, SQL_PLAN_AGGREGATE, distinct->left, NULL);
        groups->values = distinct->left->columns;
        sql_push_aggregates(p, groups);
    }
}

/* --- the inputs of an aggregation: its keys, then the arguments and the filter of each call --- */

static struct sql_list inputs_of(struct sql_program *p, const struct sql_plan *aggregation)
{
    struct sql_list inputs = {0};
    sql_list_extend(p->arena, &inputs, aggregation->values);
    for (uint32_t i = 0; i < aggregation->calls.count; i++) {
        const struct sql_plan_call *call = aggregation->calls.items[i];
        sql_list_extend(p->arena, &inputs, call->call->args);
        sql_list_extend(p->arena, &inputs, sql_list_of(p, call->filter, NULL));
    }
    return inputs;
}

static struct sql_list take_inputs(struct sql_program *p, struct sql_list inputs, size_t *at,
                                   size_t count)
{
    struct sql_list taken = {0};
    while (taken.count < count) {
        sql_list_add(p->arena, &taken, sql_expr_at(inputs, (*at)++));
    }
    return taken;
}

/* Gives 'to' the keys and calls of 'model', with other inputs. */
static void set_inputs(struct sql_program *p, struct sql_plan *to, const struct sql_plan *model,
                       struct sql_list inputs)
{
    size_t at = 0;
    to->values = take_inputs(p, inputs, &at, model->values.count);
    to->calls = (struct sql_list){0};
    for (uint32_t i = 0; i < model->calls.count; i++) {
        struct sql_plan_call *call = sql_take(p->arena, sizeof *call);
        *call = *(const struct sql_plan_call *)model->calls.items[i];
        call->call =
            sql_expr_with(p, call->call, take_inputs(p, inputs, &at, call->call->args.count));
        call->filter = call->filter != NULL ? sql_expr_at(inputs, at++) : NULL;
        sql_list_add(p->arena, &to->calls, call);
    }
}

/* --- UNION ALL --- */

struct branching {
    struct sql_program *program;
    const struct sql_plan *aggregation;
    struct sql_list branches; /* struct sql_plan: the aggregation of each input of the union */
};

static const struct sql_plan *union_below(const struct sql_plan *plan)
{
    while (plan->kind == SQL_PLAN_PROJECT) {
        plan = plan->left;
    }
    return plan->kind == SQL_PLAN_APPEND ? plan : NULL;
}

static bool add_branches(struct branching *b, struct sql_plan *plan, struct sql_list inputs)
{
    struct sql_program *p = b->program;
    const struct sql_plan *append = union_below(plan);
    if (append == NULL) {
        struct sql_plan *branch = sql_plan_new(p, SQL_PLAN_AGGREGATE, plan, NULL);
        set_inputs(p, branch, b->aggregation, inputs);
        sql_list_add(p->arena, &b->branches, branch);
        return b->branches.count <= BRANCHES_MAX;
    }
    struct sql_list sides[2] = {{0}};
    for (uint32_t i = 0; i < inputs.count; i++) {
        struct sql_expr *e = sql_below_projections(p, plan, inputs.items[i]);
        for (size_t side = 0; side < 2; side++) {
            struct sql_list values = side == 0 ? append->values : append->right_values;
            struct sql_expr *own = e != NULL ? sql_substitute(p, e, append->defined, values) : NULL;
            if (own == NULL) {
                return false;
            }
            sql_list_add(p->arena, &sides[side], own);
        }
    }
    return add_branches(b, append->left, sides[0]) && add_branches(b, append->right, sides[1]);
}

/* Copies the nodes that sql_push_aggregates() may change. */
static struct sql_plan *copy_for_trial(struct sql_program *p, const struct sql_plan *plan)
{
    struct sql_plan *copy = memcpy(sql_take(p->arena, sizeof *plan), plan, sizeof *plan);
    copy->columns = (struct sql_list){0};
    copy->left = passes_aggregates(plan->left) ? copy_for_trial(p, plan->left) : plan->left;
    copy->right = passes_aggregates(plan->right) ? copy_for_trial(p, plan->right) : plan->right;
    return copy;
}

/* Whether the first call can also take the arguments of the second. They are computed before its
 * filter, so with a filter they must not fail. */
static bool can_share(const struct sql_plan_call *first, const struct sql_plan_call *other)
{
    const struct sql_expr *x = first->call;
    const struct sql_expr *y = other->call;
    bool can =
        x->function == y->function && x->modifier == y->modifier && x->args.count == y->args.count;
    for (uint32_t i = 0; can && i < x->args.count; i++) {
        can = sql_expr_at(x->args, i)->type == sql_expr_at(y->args, i)->type &&
              (other->filter == NULL || !sql_may_fail(y->args.items[i]));
    }
    return can;
}

/* Whether some branch would read history, and all would give partial results of one form. */
static bool try_branches(struct sql_program *p, struct sql_list branches)
{
    const struct sql_plan *first = NULL;
    bool is_useful = false;
    for (uint32_t i = 0; i < branches.count; i++) {
        struct sql_plan *trial = copy_for_trial(p, branches.items[i]);
        sql_push_aggregates(p, trial);
        first = first != NULL ? first : trial;
        is_useful |= has_scan(trial->left, reads_history);
        for (uint32_t k = 0; k < trial->calls.count; k++) {
            if (!can_share(first->calls.items[k], trial->calls.items[k])) {
                return false;
            }
        }
    }
    return is_useful;
}

static struct sql_plan *define_values(struct sql_program *p, struct sql_plan *plan,
                                      struct sql_list values)
{
    plan->values = values;
    for (uint32_t i = 0; i < values.count; i++) {
        const struct sql_expr *e = values.items[i];
        sql_plan_define(p, plan, e->kind == SQL_EXPR_COLUMN ? sql_info(p, e)->name : "?column?",
                        e->type);
    }
    return plan;
}

static bool can_branch(const struct sql_program *p, struct sql_plan *aggregation)
{
    bool can =
        p->has_history && !p->is_volatile && (sql_plan_traits(aggregation) & SQL_HAS_SUBQUERY) == 0;
    for (uint32_t i = 0; can && i < aggregation->calls.count; i++) {
        can = ((const struct sql_plan_call *)aggregation->calls.items[i])->order.count == 0;
    }
    return can && has_scan(aggregation->left, has_levels);
}

void sql_push_into_union(struct sql_program *p, struct sql_plan *aggregation)
{
    struct branching b = {.program = p, .aggregation = aggregation};
    if (!can_branch(p, aggregation) ||
        !add_branches(&b, aggregation->left, inputs_of(p, aggregation)) ||
        !try_branches(p, b.branches)) {
        return;
    }
    for (uint32_t i = 0; i < b.branches.count; i++) {
        struct sql_plan *branch = b.branches.items[i];
        sql_push_aggregates(p, branch);
        struct sql_plan *next = define_values(
            p, sql_plan_new(p, SQL_PLAN_PROJECT, branch->left, NULL), inputs_of(p, branch));
        if (i > 0) {
            struct sql_plan *append = sql_plan_new(p, SQL_PLAN_APPEND, aggregation->left, next);
            append->all = true;
            append->right_values = next->defined;
            next = define_values(p, append, append->left->defined);
        }
        aggregation->left = next;
    }
    set_inputs(p, aggregation, b.branches.items[0], aggregation->left->defined);
}
