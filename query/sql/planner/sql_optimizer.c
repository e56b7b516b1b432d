/* SPDX-License-Identifier: Apache-2.0 */
/* The optimizer's main passes. rewrite() pushes conditions down the plan and applies the join and
 * scan rewrites on the way. prune() removes the columns that no node reads. */
#include "sql/planner/sql_optimizer.h"

#include "sql/planner/dependent_keys.h"
#include "sql/planner/early_groups.h"
#include "sql/planner/joins/join_planning.h"
#include "sql/planner/joins/semi_joins.h"
#include "sql/planner/shared_conditions.h"
#include "sql/planner/shifted_sums.h"

static struct sql_plan *rewrite(struct sql_program *p, struct sql_plan *plan,
                                struct sql_list conditions);

static bool can_move(const struct sql_expr *e, struct sql_list columns)
{
    return (e->traits & SQL_HAS_VOLATILE) == 0 && sql_reads_only(e, columns);
}

static void rewrite_subqueries(void *context, struct sql_expr **at)
{
    struct sql_expr *e = *at;
    if ((e->traits & SQL_HAS_SUBQUERY) == 0) {
        return;
    }
    if (e->kind == SQL_EXPR_SUBQUERY && e->subquery->number == 0) {
        e->subquery->number = ++((struct sql_program *)context)->subquery_count;
        e->subquery->plan = rewrite(context, e->subquery->plan, (struct sql_list){0});
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_expr *arg = e->args.items[i];
        rewrite_subqueries(context, &arg);
    }
}

/* The conditions at a node, by where they are evaluated. */
struct split {
    struct sql_list left;
    struct sql_list right;
    struct sql_list above;
};

static bool take_join_key(struct sql_program *p, struct sql_plan *join, const struct sql_expr *e)
{
    if (e->kind != SQL_EXPR_COMPARE || e->comparison != SQL_EQUAL ||
        (e->traits & SQL_HAS_VOLATILE) != 0 || join->correlation.args.count > 0) {
        return false;
    }
    for (size_t side = 0; side < 2; side++) {
        struct sql_expr *left = e->args.items[side];
        struct sql_expr *right = e->args.items[1 - side];
        if ((left->traits & right->traits & SQL_HAS_COLUMN) != 0 &&
            sql_reads_only(left, join->left->columns) &&
            sql_reads_only(right, join->right->columns)) {
            sql_list_add(p->arena, &join->values, left);
            sql_list_add(p->arena, &join->right_values, right);
            return true;
        }
    }
    return false;
}

/* A comparison of a key column with a constant also holds for the key of the other side. */
static void derive_conditions(struct sql_program *p, struct sql_list from, struct sql_list keys,
                              struct sql_list other_keys, struct sql_list *to)
{
    for (uint32_t i = 0; i < from.count; i++) {
        struct sql_expr *e = from.items[i];
        if ((e->kind != SQL_EXPR_COMPARE && e->kind != SQL_EXPR_ANY) ||
            sql_expr_at(e->args, 0)->kind != SQL_EXPR_COLUMN || e->function != NULL ||
            (sql_expr_at(e->args, 1)->traits & SQL_VARIES_BY_ROW) != 0) {
            continue;
        }
        struct sql_expr *derived = sql_substitute(p, e, keys, other_keys);
        if (derived != NULL && sql_expr_find(*to, derived) == SIZE_MAX) {
            sql_list_add(p->arena, to, derived);
        }
    }
}

/* Whether the join of a subquery, or an earlier condition on its result, may remove rows for which
 * 'e' fails. */
static bool is_guarded_by(const struct sql_plan *join, const struct sql_expr *e,
                          const struct split *s)
{
    return join->is_subquery && sql_may_fail(e) &&
           (join->test != SQL_TEST_NONE || s->above.count > 0 || !can_move(e, join->left->columns));
}

static void split_at_join(struct sql_program *p, struct sql_plan *join, struct sql_list conditions,
                          struct split *s)
{
    bool keeps_left = join->join == SQL_JOIN_LEFT || join->join == SQL_JOIN_FULL;
    bool keeps_right = join->join == SQL_JOIN_RIGHT || join->join == SQL_JOIN_FULL;
    bool is_inner = join->join == SQL_JOIN_INNER && join->test == SQL_TEST_NONE;
    struct sql_list own = {0};
    if (!is_inner || !join->is_ordered) {
        own = join->conditions;
        join->conditions = (struct sql_list){0};
    }
    for (uint32_t i = 0; i < conditions.count; i++) {
        struct sql_expr *e = conditions.items[i];
        struct sql_list *to = is_inner ? &own : &s->above;
        if (is_guarded_by(join, e, s)) {
            to = &s->above;
        } else if (!keeps_right && can_move(e, join->left->columns)) {
            to = &s->left;
        } else if (!keeps_left && can_move(e, join->right->columns)) {
            to = &s->right;
        }
        sql_list_add(p->arena, to, e);
    }
    for (uint32_t i = 0; i < own.count; i++) {
        struct sql_expr *e = own.items[i];
        if (!keeps_left && can_move(e, join->left->columns)) {
            sql_list_add(p->arena, &s->left, e);
        } else if (!keeps_right && can_move(e, join->right->columns)) {
            sql_list_add(p->arena, &s->right, e);
        } else if (join->join == SQL_JOIN_INNER && sql_acts_by_row(e->traits)) {
            /* A condition with side effects goes above the join, where a filter can stop after any
             * row. */
            sql_list_add(p->arena, &s->above, e);
        } else if (!take_join_key(p, join, e)) {
            sql_list_add(p->arena, &join->conditions, e);
        }
    }
    if (!keeps_right) {
        derive_conditions(p, s->left, join->values, join->right_values, &s->right);
    }
    if (!keeps_left) {
        derive_conditions(p, s->right, join->right_values, join->values, &s->left);
    }
}

/* Distributes conditions at an ASOF join. A condition pushed to the right input must keep or drop
 * all rows of a key, because otherwise a different row could become the nearest. */
static void split_at_asof(struct sql_program *p, struct sql_plan *join, struct sql_list conditions,
                          struct split *s)
{
    for (uint32_t i = 0; i < conditions.count; i++) {
        struct sql_expr *e = conditions.items[i];
        sql_list_add(p->arena, can_move(e, join->left->columns) ? &s->left : &s->above, e);
    }
    if (join->join == SQL_JOIN_INNER) {
        sql_list_extend(p->arena, &s->left, join->conditions);
        join->conditions = (struct sql_list){0};
    }
    struct sql_list left_keys = join->values;
    struct sql_list right_keys = join->right_values;
    left_keys.count--;
    right_keys.count--;
    derive_conditions(p, s->above, right_keys, left_keys, &s->left);
    derive_conditions(p, s->left, left_keys, right_keys, &s->right);
    /* An ASOF match lies on one side of its left row's time, so a left time bound in that direction
     * also holds for the right input. */
    struct sql_list bounds = {0};
    for (uint32_t i = 0; i < s->left.count; i++) {
        struct sql_expr *e = s->left.items[i];
        if ((e->comparison | SQL_EQUAL) == (sql_mirror_comparison(join->merge.asof) | SQL_EQUAL)) {
            sql_list_add(p->arena, &bounds, e);
        }
    }
    derive_conditions(p, bounds, join->values, join->right_values, &s->right);
}

/* Whether 'e' keeps or drops whole groups, because it reads only the grouping 'keys'. */
static bool keeps_groups(const struct sql_expr *e, struct sql_list keys)
{
    return can_move(e, keys);
}

/* Rewrites condition 'e' on the node's output as an equivalent condition on its left input. Returns
 * NULL if it cannot be pushed down. */
static struct sql_expr *move_below(struct sql_program *p, const struct sql_plan *plan,
                                   struct sql_expr *e)
{
    if ((e->traits & SQL_HAS_VOLATILE) != 0) {
        return NULL;
    }
    /* PostgreSQL evaluates the select list within its window and set-returning nodes, so the
     * condition must pass both nodes or neither. */
    if (plan->kind == SQL_PLAN_PROJECT && p->has_effects &&
        (plan->left->kind == SQL_PLAN_WINDOW || plan->left->kind == SQL_PLAN_EXPAND) &&
        sql_node_acts(plan)) {
        struct sql_expr *below = sql_substitute(p, e, plan->defined, plan->values);
        return below != NULL && move_below(p, plan->left, below) != NULL ? below : NULL;
    }
    bool grouped =
        plan->kind == SQL_PLAN_AGGREGATE && plan->values.count > 0 && plan->sets.count == 0;
    /* Each side of INTERSECT has rows that the condition would not have seen. */
    bool intersects = plan->kind == SQL_PLAN_INTERSECT && !p->has_history && !p->has_effects &&
                      !sql_may_fail(e) && sql_respects_equality(e);
    if (plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_APPEND || grouped || intersects) {
        return sql_substitute(p, e, plan->defined, plan->values);
    }
    if (plan->kind == SQL_PLAN_DISTINCT) {
        return keeps_groups(e, plan->values) ? e : NULL;
    }
    if (plan->kind == SQL_PLAN_WINDOW) {
        return keeps_groups(e, ((struct sql_plan_call *)plan->calls.items[0])->partition) ? e
                                                                                          : NULL;
    }
    bool passes =
        plan->kind == SQL_PLAN_SORT || plan->kind == SQL_PLAN_WITH || plan->kind == SQL_PLAN_EXPAND;
    return passes && sql_reads_only(e, plan->left->columns) ? e : NULL;
}

static void split_conditions(struct sql_program *p, struct sql_plan *plan,
                             struct sql_list conditions, struct split *s)
{
    if (plan->kind == SQL_PLAN_JOIN) {
        (plan->merge.asof != 0 ? split_at_asof : split_at_join)(p, plan, conditions, s);
        return;
    }
    for (uint32_t i = 0; i < conditions.count; i++) {
        struct sql_expr *e = conditions.items[i];
        struct sql_expr *left = move_below(p, plan, e);
        if (left != NULL && (plan->kind == SQL_PLAN_APPEND || plan->kind == SQL_PLAN_INTERSECT)) {
            struct sql_expr *right = (e->traits & SQL_HAS_SUBQUERY) == 0
                                         ? sql_substitute(p, e, plan->defined, plan->right_values)
                                         : NULL;
            if (right != NULL) {
                sql_list_add(p->arena, &s->right, right);
            }
            if (right == NULL) {
                left = NULL;
            }
        }
        sql_list_add(p->arena, left != NULL ? &s->left : &s->above, left != NULL ? left : e);
    }
}

/* Returns a reordered tree that replaces 'join' and the conditions above it, or NULL to keep the
 * join. */
static struct sql_plan *move_joins(struct sql_program *p, struct sql_plan *join,
                                   struct sql_list conditions)
{
    struct sql_plan *lifted = sql_lift_from_lateral(p, join);
    if (lifted != NULL) {
        return sql_plan_filter(p, lifted, conditions);
    }
    return p->arena->context->settings->rewrites_off ? NULL : sql_order_joins(p, join, conditions);
}

/* Returns the conditions that the scan does not take over. */
static struct sql_list push_into_scan(struct sql_program *p, struct sql_plan *scan,
                                      struct sql_list conditions)
{
    if (scan->scan.rollup.states != NULL) {
        return sql_push_state_conditions(p, scan, conditions);
    }
    struct sql_list rest = sql_push_conditions(p, scan, conditions);
    if (scan->scan.rollup.view != NULL) {
        sql_push_bucket_range(p, scan, rest);
    }
    return rest;
}

/* Applies the rewrites that need the node's inputs to be rewritten. */
static void finish_node(struct sql_program *p, struct sql_plan *plan, bool pushes)
{
    if (plan->kind == SQL_PLAN_WITH) {
        plan->shared->plan = rewrite(p, plan->shared->plan, sql_shared_conditions(p, plan));
    }
    if (plan->kind == SQL_PLAN_AGGREGATE && (pushes || sql_reads_rollup(plan->left)) &&
        !sql_failed(p->arena->context)) {
        plan = sql_share_shifted_sums(p, plan);
        sql_push_aggregates(p, plan);
        sql_group_early(p, plan);
    }
    if (plan->kind == SQL_PLAN_DISTINCT && !sql_failed(p->arena->context)) {
        sql_push_distinct(p, plan);
    }
    if (plan->kind == SQL_PLAN_JOIN && pushes && !plan->merge.is_used && !sql_tree_acts(p, plan)) {
        sql_choose_merge(p, plan);
    }
    if (plan->merge.is_used) {
        sql_sort_inputs(p, plan);
    }
}

/* Returns the plan that replaces 'plan' with the conditions applied to its output. */
static struct sql_plan *rewrite(struct sql_program *p, struct sql_plan *plan,
                                struct sql_list conditions)
{
    if (!sql_continue(p->arena->context)) {
        return plan;
    }
    sql_plan_visit(plan, rewrite_subqueries, p);
    if (!plan->is_ordered) {
        plan->rows = 0; /* discard the estimate, because the pushed conditions change it */
    }
    if (plan->kind == SQL_PLAN_FILTER) {
        sql_list_extend(p->arena, &plan->conditions, conditions);
        return rewrite(p, plan->left, plan->conditions);
    }
    struct sql_plan *moved = plan->kind == SQL_PLAN_JOIN ? move_joins(p, plan, conditions) : NULL;
    if (moved != NULL) {
        return rewrite(p, moved, (struct sql_list){0});
    }
    if (plan->kind == SQL_PLAN_WITH && plan->shared->references <= 1) {
        return rewrite(p, plan->left, conditions);
    }
    if (plan->kind == SQL_PLAN_SHARED && plan->shared->references == 1) {
        plan->kind = SQL_PLAN_PROJECT;
        plan->left = plan->shared->plan;
        plan->values = plan->shared->columns;
        /* A WITH query with side effects must not get its readers' conditions. */
        if (sql_tree_acts(p, plan->left)) {
            return sql_plan_filter(p, rewrite(p, plan, (struct sql_list){0}), conditions);
        }
    }
    bool pushes = !p->arena->context->settings->push_down_off || p->has_history;
    if (plan->kind == SQL_PLAN_SCAN &&
        (pushes || plan->scan.rollup.states != NULL || plan->scan.rollup.view != NULL)) {
        return sql_plan_filter(p, plan, push_into_scan(p, plan, conditions));
    }
    struct split s = {0};
    split_conditions(p, plan, conditions, &s);
    if (plan->left != NULL) {
        plan->left = rewrite(p, plan->left, s.left);
    }
    if (plan->right != NULL) {
        plan->right = rewrite(p, plan->right, s.right);
    }
    finish_node(p, plan, pushes);
    return sql_plan_filter(p, plan, s.above);
}

struct pruner {
    struct sql_program *program;
    bool *needed; /* by column id */
};

static void prune(struct pruner *r, struct sql_plan *plan);

static void mark(void *context, struct sql_expr **at)
{
    struct pruner *r = context;
    const struct sql_expr *e = *at;
    if (e->kind == SQL_EXPR_COLUMN) {
        r->needed[e->id] = true;
    }
    if (e->kind == SQL_EXPR_SUBQUERY && !e->subquery->pruned) {
        e->subquery->pruned = true;
        if (e->subquery->column != NULL) {
            mark(r, &e->subquery->column);
        }
        prune(r, e->subquery->plan);
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_expr *arg = e->args.items[i];
        mark(r, &arg);
    }
}

static void mark_columns(struct pruner *r, struct sql_list columns)
{
    for (uint32_t i = 0; i < columns.count; i++) {
        r->needed[sql_expr_at(columns, i)->id] = true;
    }
}

/* The items of 'list' whose columns, at the same index, are needed. */
static struct sql_list keep_needed(const struct pruner *r, struct sql_list columns,
                                   struct sql_list list)
{
    struct sql_list kept = {0};
    for (uint32_t i = 0; i < list.count; i++) {
        if (r->needed[sql_expr_at(columns, i)->id]) {
            sql_list_add(r->program->arena, &kept, list.items[i]);
        }
    }
    return kept;
}

/* A materialized view computes only the aggregates that are read, so that one which fails for a
 * bucket leaves the others readable. */
static void prune_view_calls(const struct pruner *r, struct sql_plan *aggregation)
{
    const struct sql_plan *scan = aggregation;
    while (scan->left != NULL) {
        scan = scan->left;
    }
    if (scan->kind != SQL_PLAN_SCAN || scan->scan.rollup.view == NULL ||
        aggregation->values.count == 0 || aggregation->sets.count > 0 ||
        (sql_plan_traits(aggregation) & (SQL_HAS_EFFECT | SQL_HAS_VOLATILE)) != 0) {
        return;
    }
    struct sql_list kept = {0};
    for (uint32_t i = 0; i < aggregation->calls.count; i++) {
        struct sql_plan_call *call = aggregation->calls.items[i];
        if (r->needed[sql_expr_at(call->results, 0)->id]) {
            sql_list_add(r->program->arena, &kept, call);
        }
    }
    aggregation->calls = kept;
}

/* Replaces the columns of a WITH query that no reader has marked by nulls. */
static void prune_shared(struct pruner *r, struct sql_shared *shared)
{
    struct sql_list columns = {0};
    for (uint32_t i = 0; i < shared->columns.count; i++) {
        struct sql_expr *e = shared->columns.items[i];
        /* Volatile calls run as often as in PostgreSQL, which computes all columns. */
        r->needed[e->id] |= r->program->is_volatile;
        if (!r->needed[e->id]) {
            e = sql_constant(r->program, e->type, (struct sql_datum){.null = true});
        }
        sql_list_add(r->program->arena, &columns, e);
    }
    prune(r, shared->plan);
    shared->columns = columns;
}

/* Removes the batched joins of scalar subqueries that nothing reads, because those may fail. */
static struct sql_plan *skip_unread_subqueries(const struct pruner *r, struct sql_plan *plan)
{
    while (plan != NULL && plan->is_subquery && plan->shared != NULL &&
           keep_needed(r, plan->right->columns, plan->right->columns).count == 0) {
        plan = plan->left;
    }
    return plan;
}

/* Works from the root down, so that a node's readers have marked their columns before its turn. */
static void prune(struct pruner *r, struct sql_plan *plan)
{
    for (uint32_t i = 0; plan->kind == SQL_PLAN_PROJECT && i < plan->values.count; i++) {
        if ((sql_expr_at(plan->values, i)->traits & SQL_HAS_EFFECT) != 0) {
            r->needed[sql_expr_at(plan->defined, i)->id] = true;
        }
    }
    plan->columns = keep_needed(r, plan->columns, plan->columns);
    if (plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_APPEND) {
        plan->values = keep_needed(r, plan->defined, plan->values);
        plan->right_values = keep_needed(r, plan->defined, plan->right_values);
        plan->defined = plan->columns;
    }
    if (plan->kind == SQL_PLAN_AGGREGATE) {
        prune_view_calls(r, plan);
        sql_drop_dependent_keys(r->program, plan);
    }
    sql_plan_visit(plan, mark, r);
    plan->left = skip_unread_subqueries(r, plan->left);
    /* The right input of a lateral join reads slots rather than left columns, so the inputs can be
     * pruned in either order. */
    if (plan->left != NULL) {
        prune(r, plan->left);
    }
    if (plan->right != NULL) {
        prune(r, plan->right);
    }
    if (plan->kind == SQL_PLAN_WITH) {
        prune_shared(r, plan->shared);
    }
    if (plan->kind == SQL_PLAN_SHARED) {
        mark_columns(r, keep_needed(r, plan->defined, plan->shared->columns));
    }
}

void sql_optimize(struct sql_program *p)
{
    if (!p->arena->context->settings->rewrites_off && !sql_failed(p->arena->context)) {
        sql_unnest_subqueries(p);
    }
    p->root = rewrite(p, p->root, (struct sql_list){0});
    if (sql_failed(p->arena->context)) {
        return;
    }
    if (!p->arena->context->settings->push_down_off) {
        p->root = sql_push_order(p, p->root);
        sql_add_key_filters(p, p->root);
        sql_push_any_order(p, p->root);
    }
    if (p->explain && (p->analyze || (p->explain_flags & SQL_EXPLAIN_JSON) != 0 ||
                       p->arena->context->settings->serves_fdw)) {
        sql_estimate_all(p, p->root);
    }
    struct pruner r = {p, sql_new(p->arena, p->infos.count, sizeof *r.needed)};
    mark_columns(&r, p->outputs);
    prune(&r, p->root);
    sql_find_semi_joins(p);
    sql_pace_effects(p);
}
