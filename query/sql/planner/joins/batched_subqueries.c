/* SPDX-License-Identifier: Apache-2.0 */
/* Rewrites the plan of a correlated subquery for a batched join.
 *
 * The plan is a chain of steps above a core, which is the highest node whose correlated conditions
 * can be pulled out. The core is joined to the arguments, and the steps are rewritten from there
 * upward. If the lowest step needs only the row that is nearest to a bound, that join is an ASOF
 * join. */
#include "sql/planner/joins/batched_subqueries.h"

#include <math.h>

#include "base/fast_path.h"

struct batcher {
    struct sql_program *program;
    struct sql_expr subquery; /* its arguments are the columns that hold them at the current step */
    struct sql_expr *number;  /* likewise */
    struct sql_list steps;    /* struct sql_plan, from the top */
    struct sql_plan *core;
    uint32_t first_reader; /* the highest step that reads the outer row; UINT32_MAX: none */
    bool has_limit;
    bool has_aggregate;
    bool is_open; /* the rows are not selected by a lower and an upper bound */
    bool failed;
    /* SQL_GREATER or SQL_LESS: only the row with the greatest or least bounded value counts. */
    uint8_t nearest;
};

/* Returns a step by its distance from the core, from 1, or NULL. */
static struct sql_plan *step_above(const struct batcher *b, uint32_t distance)
{
    return distance <= b->steps.count ? b->steps.items[b->steps.count - distance] : NULL;
}

/* Whether the node outputs a row even if its input has none. */
static bool is_total(const struct sql_plan *plan)
{
    return plan != NULL && plan->kind == SQL_PLAN_AGGREGATE && plan->values.count == 0;
}

/* Returns the constant of a plain LIMIT, or 0. */
static int64_t limit_of(const struct sql_plan *plan)
{
    int64_t count = 0;
    bool is_plain = plan != NULL && plan->kind == SQL_PLAN_LIMIT && plan->offset == NULL &&
                    plan->order.count == 0;
    return is_plain && sql_constant_limit(plan, &count) ? count : 0;
}

/* --- whether the rewrite applies --- */

static void inspect(void *context, struct sql_expr **e)
{
    struct batcher *b = context;
    const struct sql_expr *replaced = sql_with_outer_row(b->program, &b->subquery, *e);
    b->failed |= replaced == NULL;
    if (replaced != *e && b->first_reader == UINT32_MAX) {
        b->first_reader = b->steps.count;
    }
}

static bool can_be_step(const struct sql_plan *plan, const struct sql_plan *above)
{
    if (plan->kind == SQL_PLAN_LIMIT) {
        return limit_of(plan) > 0 &&
               (plan->left->kind == SQL_PLAN_SORT || !sql_is_sorted(plan->left));
    }
    if (plan->kind == SQL_PLAN_SORT) {
        return (plan->limit == NULL && plan->offset == NULL) || limit_of(above) > 0;
    }
    return plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_FILTER ||
           plan->kind == SQL_PLAN_DISTINCT ||
           (plan->kind == SQL_PLAN_AGGREGATE && plan->sets.count == 0);
}

/* A projection that may fail must stay above the join, where it gets no additional rows. */
static bool can_be_core(const struct batcher *b, struct sql_plan *plan, struct sql_lifted *lifted)
{
    return !sql_is_sorted(plan) &&
           (plan->kind != SQL_PLAN_PROJECT || !sql_may_fail_outside_pairs(&b->subquery, plan)) &&
           sql_can_lift(b->program, &b->subquery, plan, lifted);
}

static bool find_core(struct batcher *b, struct sql_plan *plan, struct sql_lifted *lifted)
{
    struct sql_program *p = b->program;
    b->first_reader = UINT32_MAX;
    for (; !can_be_core(b, plan, lifted); plan = plan->left) {
        sql_plan_visit(plan, inspect, b);
        if (b->failed || is_total(step_above(b, 1)) || !can_be_step(plan, step_above(b, 1))) {
            return false;
        }
        b->has_limit |= plan->kind == SQL_PLAN_LIMIT;
        b->has_aggregate |= plan->kind == SQL_PLAN_AGGREGATE;
        sql_list_add(p->arena, &b->steps, plan);
    }
    b->core = plan;
    return true;
}

/* If the lowest steps need only the row with the greatest or the least value of an expression,
 * returns that expression as a sort key. Otherwise the key's value is NULL. */
static struct sql_sort_key deciding_key(const struct batcher *b)
{
    const struct sql_plan *step = step_above(b, 1);
    if (is_total(step) && step->calls.count == 1) {
        const struct sql_plan_call *call = step->calls.items[0];
        bool is_max = sql_is_call(call->call, "max");
        if (call->filter == NULL && (is_max || sql_is_call(call->call, "min"))) {
            return (struct sql_sort_key){.value = call->call->args.items[0], .descending = is_max};
        }
    }
    if (step != NULL && step->kind == SQL_PLAN_SORT && step->order.count == 1 &&
        limit_of(step_above(b, 2)) == 1) {
        return *(const struct sql_sort_key *)step->order.items[0];
    }
    return (struct sql_sort_key){0};
}

static uint8_t find_nearest(const struct batcher *b, const struct sql_range *range)
{
    struct sql_sort_key key = deciding_key(b);
    const struct sql_expr *value = sql_below_projections(b->program, b->core, key.value);
    if (value == NULL || range == NULL || range->rest.count > 0) {
        return 0;
    }
    uint8_t direction = key.descending ? SQL_GREATER : SQL_LESS;
    uint32_t facing_count = 0;
    for (uint32_t i = 0; i < range->count; i++) {
        const struct sql_range_bound *bound = &range->bounds[i];
        if (bound->condition->kind != SQL_EXPR_COMPARE || bound->values[1]->type != value->type ||
            !sql_expr_equal(bound->values[1], value)) {
            return 0;
        }
        facing_count += (bound->comparison & direction) != 0 ? 1 : 0;
    }
    return facing_count == 1 ? direction : 0;
}

static bool may_read_history(const struct sql_plan *plan)
{
    return plan != NULL && (plan->scan.history.has_levels || plan->kind == SQL_PLAN_SHARED ||
                            may_read_history(plan->left) || may_read_history(plan->right));
}

static bool should_join(struct batcher *b, const struct sql_outer_input *outer,
                        struct sql_plan *plan)
{
    struct sql_program *p = b->program;
    struct sql_lifted lifted = {0};
    for (uint32_t i = 0; i < b->subquery.args.count; i++) {
        b->failed |= sql_expr_at(b->subquery.args, i)->kind != SQL_EXPR_COLUMN;
    }
    /* A scan answers from history only if it has the aggregates and the bounds of the time. */
    if (b->failed || !find_core(b, plan, &lifted) ||
        (p->has_history && b->has_aggregate && may_read_history(plan)) ||
        sql_may_fail_outside_pairs(&b->subquery, b->has_limit ? plan : b->core) ||
        (outer->is_guarded && sql_plan_may_fail(plan, SQL_OVERFLOWS_INNER))) {
        return false;
    }
    const struct sql_range *range = sql_find_range(p, lifted.others, b->subquery.args);
    b->nearest = sql_plan_may_fail(b->core, SQL_OVERFLOWS_INNER) ? 0 : find_nearest(b, range);
    b->is_open = range == NULL || !range->is_closed;
    bool skips_rows = b->nearest == 0 && (b->has_limit || (b->has_aggregate && b->is_open));
    return sql_join_beats_lookups(
               p, outer, (struct sql_lookup){b->core, lifted.inner_keys, range, skips_rows}) &&
           fast_path_take(FAST_PATH_BATCHED_SUBQUERIES);
}

/* --- the core --- */

static struct sql_plan *read_arguments(struct batcher *b, double rows)
{
    struct sql_program *p = b->program;
    struct sql_plan *plan = sql_plan_new(p, SQL_PLAN_WORKING, NULL, NULL);
    struct sql_list columns = {0};
    for (uint32_t i = 0; i < b->subquery.args.count; i++) {
        const struct sql_expr *arg = b->subquery.args.items[i];
        sql_list_add(p->arena, &columns,
                     sql_plan_define(p, plan, sql_info(p, arg)->name, arg->type));
    }
    b->subquery.args = columns;
    b->number = sql_plan_define(p, plan, "outer row", SQL_INT8);
    plan->row_count = (size_t)rows;
    plan->shared = sql_take(p->arena, sizeof *plan->shared);
    *plan->shared = (struct sql_shared){.index = p->shared_count++, .columns = plan->defined};
    return plan;
}

static void read_from_core(void *context, struct sql_expr **e)
{
    const struct batcher *b = context;
    *e = sql_substitute(b->program, *e, b->core->values, b->core->defined);
    CHECK(*e != NULL);
}

/* A left join will give the aggregation a row of nulls for each number without rows. Makes the
 * aggregates skip that row, by a column that is true in all rows of the core. */
static void skip_padded_rows(struct batcher *b, struct sql_plan *aggregation)
{
    struct sql_program *p = b->program;
    struct sql_list columns = b->core->columns;
    b->core = sql_plan_new(p, SQL_PLAN_PROJECT, b->core, NULL);
    for (uint32_t i = 0; i < columns.count; i++) {
        struct sql_expr *column = columns.items[i];
        sql_list_add(p->arena, &b->core->values, column);
        sql_plan_define(p, b->core, sql_info(p, column)->name, column->type)->modifier =
            column->modifier;
    }
    sql_plan_visit(aggregation, read_from_core, b);
    struct sql_expr *is_row = sql_output_value(
        p, b->core, sql_constant(p, SQL_BOOL, (struct sql_datum){.value.integer = 1}));
    for (uint32_t i = 0; i < aggregation->calls.count; i++) {
        struct sql_plan_call *call = aggregation->calls.items[i];
        struct sql_list branches = sql_list_of(p, is_row, call->filter);
        sql_list_add(p->arena, &branches, is_row);
        call->filter =
            call->filter != NULL ? sql_expr_new(p, SQL_EXPR_CASE, SQL_BOOL, branches) : is_row;
    }
}

/* Makes 'join' an ASOF join. If the nearest row fails the other bound, all further rows do. */
static struct sql_plan *join_nearest(const struct batcher *b, struct sql_plan *join,
                                     struct sql_lifted lifted)
{
    struct sql_program *p = b->program;
    const struct sql_range *range = sql_find_range(p, lifted.others, b->subquery.args);
    CHECK(range != NULL);
    const struct sql_range_bound *bound =
        &range->bounds[(range->bounds[0].comparison & b->nearest) != 0 ? 0 : 1];
    join->merge = (struct sql_merge){.is_used = true, .asof = bound->comparison};
    join->values = lifted.outer_keys;
    join->right_values = lifted.inner_keys;
    sql_list_add(p->arena, &join->values, bound->values[0]);
    sql_list_add(p->arena, &join->right_values, bound->values[1]);
    struct sql_list rest = lifted.of_outer;
    for (uint32_t i = 0; i < lifted.others.count; i++) {
        if (lifted.others.items[i] != bound->condition) {
            sql_list_add(p->arena, &rest, lifted.others.items[i]);
        }
    }
    if (join->join == SQL_JOIN_INNER) {
        return sql_plan_filter(p, join, rest);
    }
    join->conditions = rest;
    return join;
}

/* Joins on the lifted conditions. The join keeps its place, so that no condition that may fail moves
 * below it to the rows that the subquery has not selected. */
static void join_in_place(struct sql_program *p, struct sql_plan *join, struct sql_lifted lifted)
{
    join->is_subquery = true;
    join->is_ordered = true;
    join->values = lifted.outer_keys;
    join->right_values = lifted.inner_keys;
    sql_list_extend(p->arena, &lifted.of_outer, lifted.others);
    sql_list_extend(p->arena, &lifted.of_outer, join->conditions);
    join->conditions = lifted.of_outer;
    sql_renew_columns(p, join);
}

static struct sql_plan *join_core(struct batcher *b, struct sql_plan *arguments)
{
    struct sql_program *p = b->program;
    bool pads = is_total(step_above(b, 1));
    if (pads) {
        skip_padded_rows(b, step_above(b, 1));
    }
    struct sql_lifted lifted = sql_lift(p, &b->subquery, b->core);
    struct sql_plan *join = sql_plan_new(p, SQL_PLAN_JOIN, arguments, b->core);
    join->join = pads ? SQL_JOIN_LEFT : SQL_JOIN_INNER;
    if (b->nearest != 0) {
        b->steps.count -= pads ? 0 : 2; /* the join does the work of the sort and the limit */
        return join_nearest(b, join, lifted);
    }
    join_in_place(p, join, lifted);
    return join;
}

/* --- the steps --- */

static void replace_slots(void *context, struct sql_expr **e)
{
    const struct batcher *b = context;
    *e = sql_with_outer_row(b->program, &b->subquery, *e);
    CHECK(*e != NULL);
}

static struct sql_list with_first(struct sql_program *p, void *first, struct sql_list rest)
{
    struct sql_list list = sql_list_of(p, first, NULL);
    sql_list_extend(p->arena, &list, rest);
    return list;
}

/* Keeps the first 'count' rows of each number. */
static struct sql_plan *limit_each(const struct batcher *b, struct sql_plan *input, int64_t count)
{
    struct sql_program *p = b->program;
    struct sql_plan *sort =
        input->kind == SQL_PLAN_SORT ? input : sql_plan_new(p, SQL_PLAN_SORT, input, NULL);
    struct sql_expr *rank = sql_column_new(p, "row_number", SQL_INT8);
    struct sql_plan_call *call = sql_take(p->arena, sizeof *call);
    *call = (struct sql_plan_call){
        .call = sql_call_new(p, sql_function_named("row_number"), SQL_INT8, (struct sql_list){0}),
        .results = sql_list_of(p, rank, NULL),
        .order = sort->order,
        .partition = sql_list_of(p, b->number, NULL),
        .frame = {.edges = {SQL_EDGE_FIRST, SQL_EDGE_CURRENT}}};
    struct sql_sort_key *key = sql_new(p->arena, 1, sizeof *key);
    key->value = b->number;
    sort->order = with_first(p, key, sort->order);
    sort->limit = NULL;
    struct sql_plan *window = sql_plan_new(p, SQL_PLAN_WINDOW, sort, NULL);
    window->calls = sql_list_of(p, call, NULL);
    sql_list_add(p->arena, &window->columns, rank);
    struct sql_expr *last = sql_constant(p, SQL_INT8, (struct sql_datum){.value.integer = count});
    return sql_plan_filter(
        p, window, sql_list_of(p, sql_compare_new(p, SQL_LESS | SQL_EQUAL, rank, last), NULL));
}

static struct sql_plan *rewrite_step(struct batcher *b, uint32_t index, struct sql_plan *input)
{
    struct sql_program *p = b->program;
    struct sql_plan *step = b->steps.items[index];
    if (step->kind == SQL_PLAN_LIMIT) {
        return limit_each(b, input, limit_of(step));
    }
    step->left = input;
    step->rows = 0;
    sql_plan_visit(step, replace_slots, b);
    if (step->kind == SQL_PLAN_DISTINCT) {
        step->values = with_first(p, b->number, step->values);
    }
    if (step->kind != SQL_PLAN_PROJECT && step->kind != SQL_PLAN_AGGREGATE) {
        sql_renew_columns(p, step);
        return step;
    }
    b->number = sql_output_value(p, step, b->number);
    for (uint32_t i = 0; i < b->subquery.args.count && b->first_reader < index; i++) {
        b->subquery.args.items[i] = sql_output_value(p, step, b->subquery.args.items[i]);
    }
    return step;
}

/* Turns the lateral join 'join' into a batched join. */
static void batch(struct batcher *b, const struct sql_outer_input *outer, struct sql_plan *join)
{
    static const double first_rows_max = 128 * 1024;
    struct sql_program *p = b->program;
    double first_rows = fmin(outer->rows_wanted, first_rows_max);
    struct sql_plan *arguments =
        read_arguments(b, fmin(sql_estimate_rows(p, outer->estimated), first_rows));
    join->right = join_core(b, arguments);
    for (uint32_t i = b->steps.count; i-- > 0;) {
        join->right = rewrite_step(b, i, join->right);
    }
    join->shared = arguments->shared;
    join->right_values = sql_list_of(p, b->number, NULL);
    join->row_count = (size_t)first_rows;
}

bool sql_batch_subquery(struct sql_program *p, struct sql_outer_input *outer,
                        const struct sql_expr *subquery, struct sql_plan *plan)
{
    struct batcher b = {.program = p, .subquery = *subquery};
    if (!should_join(&b, outer, plan)) {
        return false;
    }
    struct sql_plan *join = sql_plan_new(p, SQL_PLAN_JOIN, outer->plan, plan);
    join->join = SQL_JOIN_LEFT;
    join->is_subquery = true;
    join->correlation.args = subquery->args;
    join->correlation.slots = subquery->subquery->correlation.slots;
    batch(&b, outer, join);
    outer->plan = join;
    return true;
}

void sql_unnest_lateral(struct sql_program *p, struct sql_plan *join, struct sql_list above,
                        double rows_wanted)
{
    if (join == NULL || join->correlation.slots.count == 0 || join->shared != NULL ||
        p->plan_count >= SQL_LIMIT_PLAN_NODES || sql_tree_is_unstable(p, join)) {
        return;
    }
    struct sql_list of_left = {0};
    for (uint32_t i = 0; i < above.count; i++) {
        if (sql_reads_only(above.items[i], join->left->columns)) {
            sql_list_add(p->arena, &of_left, above.items[i]);
        }
    }
    struct sql_outer_input outer = {join->left, sql_plan_filter(p, join->left, of_left),
                                    rows_wanted, isfinite(rows_wanted)};
    struct sql_subquery q = {.correlation = join->correlation};
    struct batcher b = {.program = p, .subquery = {.args = q.correlation.args, .subquery = &q}};
    if (!should_join(&b, &outer, join->right)) {
        return;
    }
    bool is_plain = b.steps.count == 0 && !sql_is_sorted(join->left);
    for (uint32_t i = 0; i < join->conditions.count; i++) {
        is_plain &= !sql_may_fail(join->conditions.items[i]);
    }
    if (is_plain) {
        join->correlation = (struct sql_correlation){0};
        join_in_place(p, join, sql_lift(p, &b.subquery, join->right));
    } else if (b.has_limit || b.has_aggregate || !b.is_open) {
        /* Other subqueries may have far too many results to sort. */
        batch(&b, &outer, join);
    }
}
