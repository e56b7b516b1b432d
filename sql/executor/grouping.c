/* SPDX-License-Identifier: Apache-2.0 */
/* Hash aggregation.
 *
 * Each group has one block with the states of all aggregates. An aggregate with ORDER BY stores
 * its input rows, and takes them in order after the last batch. Grouping sets share one hash table:
 * each set adds every row once, with nulls for the keys that it leaves out and its own number. */
#include "sql/executor/executor.h"

struct accumulator {
    const struct sql_plan_call *plan;
    const struct sql_aggregate *methods;
    struct sql_invocation invocation;
    size_t offset;             /* of its state in a block */
    struct sql_list inputs;    /* the group, the sort keys, the arguments */
    struct sql_rows pending;   /* of those, with ORDER BY */
    struct sql_key_table seen; /* of those, with DISTINCT */
};

struct grouping {
    struct sql_operator op;
    struct sql_expr number; /* stands for the number of a group or set in lists of columns */
    struct sql_key_table groups;
    struct accumulator *accumulators;
    size_t block_size;
    struct sql_list blocks; /* by group */
    size_t position;
};

static void *state_of(const struct grouping *g, const struct accumulator *a, size_t group)
{
    return (uint8_t *)g->blocks.items[group] + a->offset;
}

static void prepare(struct grouping *g)
{
    struct sql_operator *op = &g->op;
    struct sql_list keys = {0};
    g->number.type = SQL_INT8;
    sql_list_extend(&op->scratch, &keys, op->plan->values);
    if (op->plan->sets.count > 0) {
        sql_list_add(&op->scratch, &keys, &g->number);
    }
    sql_rows_init_for(op, &g->groups.keys, keys);
    g->accumulators = sql_new(&op->arena, op->plan->calls.count, sizeof *g->accumulators);
    for (uint32_t i = 0; i < op->plan->calls.count; i++) {
        struct accumulator *a = &g->accumulators[i];
        a->plan = op->plan->calls.items[i];
        a->methods = a->plan->call->function->aggregate;
        a->offset = g->block_size;
        g->block_size += (a->methods->state_size + 7) / 8 * 8;
        sql_invocation_init(&a->invocation, op, a->plan->call, &op->arena);
        sql_list_add(&op->arena, &a->inputs, &g->number);
        sql_add_key_values(&op->arena, &a->inputs, a->plan->order);
        sql_list_extend(&op->arena, &a->inputs, a->plan->call->args);
        if (a->plan->order.count > 0) {
            sql_rows_init_for(op, &a->pending, a->inputs);
        }
        if (a->plan->distinct) {
            sql_rows_init_for(op, &a->seen.keys, a->inputs);
        }
    }
}

static uint32_t *find_groups(struct grouping *g, const struct sql_vector *values, size_t set,
                             size_t count)
{
    struct sql_operator *op = &g->op;
    uint32_t width = op->plan->values.count;
    struct sql_vector *keys = sql_take(&op->scratch, (width + 1) * sizeof *keys);
    const bool *present = op->plan->sets.count > 0 ? op->plan->sets.items[set] : NULL;
    for (uint32_t i = 0; i < width; i++) {
        keys[i] = values != NULL && (present == NULL || present[i])
                      ? values[i]
                      : sql_repeat(&op->scratch, (struct sql_datum){.null = true}, count);
    }
    if (present != NULL) {
        keys[width] = sql_repeat(&op->scratch,
                                 (struct sql_datum){.value = sql_integer((int64_t)set + 1)}, count);
    }
    uint32_t *groups = sql_take(&op->scratch, count * sizeof *groups);
    sql_key_table_find(&g->groups, keys, count, true, groups);
    while (g->blocks.count < g->groups.keys.count) {
        sql_list_add(&op->arena, &g->blocks, sql_new(&op->arena, 1, g->block_size));
    }
    return groups;
}

/* Feeds runs of rows of one group to an aggregate with at most one argument. */
static void step_runs(struct grouping *g, struct accumulator *a, const uint32_t *groups,
                      struct sql_vector v, size_t count)
{
    for (size_t first = 0, end = 0; first < count; first = end) {
        end = first + 1;
        if (sql_is_null(v, first)) {
            continue;
        }
        while (end < count && groups[end] == groups[first] && !sql_is_null(v, end)) {
            end++;
        }
        if (!a->methods->step_many(&a->invocation.call, state_of(g, a, groups[first]),
                                   v.values != NULL ? v.values + first : NULL, end - first)) {
            return;
        }
    }
}

static void step_rows(struct grouping *g, struct accumulator *a, const uint32_t *groups,
                      const struct sql_vector *args, size_t count)
{
    if (a->methods->step_many != NULL && a->invocation.call.count <= 1) {
        step_runs(g, a, groups, a->invocation.call.count > 0 ? args[0] : (struct sql_vector){0},
                  count);
        return;
    }
    for (size_t row = 0; row < count && !sql_failed(g->op.run->context); row++) {
        if (sql_invocation_load(&a->invocation, args, row)) {
            a->methods->step(&a->invocation.call, state_of(g, a, groups[row]));
        }
    }
}

/* Removes the rows whose group and arguments were seen before. Returns the number left. */
static size_t drop_repeats(struct grouping *g, struct accumulator *a, struct sql_vector *inputs,
                           size_t count)
{
    uint32_t *rows = sql_take(&g->op.scratch, count * sizeof *rows);
    size_t known = a->seen.keys.count;
    size_t kept = 0;
    sql_key_table_find(&a->seen, inputs, count, true, rows);
    for (uint32_t i = 0; i < count; i++) {
        if (rows[i] == known + kept) {
            rows[kept++] = i;
        }
    }
    for (uint32_t i = 0; i < a->inputs.count; i++) {
        inputs[i] = sql_gather(&g->op.scratch, inputs[i], rows, kept);
    }
    return kept;
}

static void accumulate(struct grouping *g, struct accumulator *a, const uint32_t *groups,
                       size_t count)
{
    struct sql_operator *op = &g->op;
    void *filter[] = {a->plan->filter};
    struct sql_selection s = sql_eval_conditions(
        op, (struct sql_list){filter, a->plan->filter != NULL ? 1 : 0, 1}, count);
    struct sql_vector *inputs = sql_take(&op->scratch, a->inputs.count * sizeof *inputs);
    for (uint32_t i = 1; i < a->inputs.count; i++) {
        inputs[i] = sql_eval(op, a->inputs.items[i], s);
    }
    if (s.rows == NULL && !a->plan->distinct && a->plan->order.count == 0) {
        step_rows(g, a, groups, inputs + 1, count);
        return;
    }
    union sql_value *numbers = sql_take(&op->scratch, s.count * sizeof *numbers);
    for (size_t i = 0; i < s.count; i++) {
        numbers[i].integer = groups[s.rows != NULL ? s.rows[i] : i];
    }
    inputs[0] = (struct sql_vector){numbers, NULL};
    count = a->plan->distinct ? drop_repeats(g, a, inputs, s.count) : s.count;
    if (a->plan->order.count > 0) {
        sql_rows_append(&a->pending, inputs, NULL, count);
        return;
    }
    uint32_t *kept_groups = sql_take(&op->scratch, count * sizeof *kept_groups);
    for (size_t i = 0; i < count; i++) {
        kept_groups[i] = (uint32_t)inputs[0].values[i].integer;
    }
    step_rows(g, a, kept_groups, inputs + 1, count);
}

static void step_pending(struct grouping *g, struct accumulator *a)
{
    struct sql_operator *op = &g->op;
    struct sql_sort_key by_group = {.value = &g->number};
    struct sql_ordering ordering = {.rows = &a->pending};
    sql_list_add(&op->scratch, &ordering.keys, &by_group);
    sql_list_extend(&op->scratch, &ordering.keys, a->plan->order);
    uint32_t *order = sql_take(&op->scratch, a->pending.count * sizeof *order);
    for (uint32_t i = 0; i < a->pending.count; i++) {
        order[i] = i;
    }
    sql_sort_rows(&ordering, order, a->pending.count);
    struct sql_vector *args = sql_take(&op->scratch, a->invocation.call.count * sizeof *args);
    for (size_t i = 0; i < a->invocation.call.count; i++) {
        args[i] = sql_rows_vector(&a->pending, ordering.keys.count + i, 0);
    }
    for (size_t i = 0; i < a->pending.count && !sql_failed(op->run->context); i++) {
        size_t group = (size_t)a->pending.columns[0].values[order[i]].integer;
        if (sql_invocation_load(&a->invocation, args, order[i])) {
            a->methods->step(&a->invocation.call, state_of(g, a, group));
        }
    }
    sql_rows_deinit(&a->pending);
    sql_arena_reset(&op->scratch);
}

static bool has_no_key(const struct sql_plan *plan, size_t set)
{
    return plan->sets.count > 0 ? memchr(plan->sets.items[set], true, plan->values.count) == NULL
                                : plan->values.count == 0;
}

static void load(struct grouping *g)
{
    struct sql_operator *op = &g->op;
    size_t set_count = op->plan->sets.count > 0 ? op->plan->sets.count : 1;
    prepare(g);
    for (size_t count = sql_pull_left(op); count > 0; count = sql_pull_left(op)) {
        const struct sql_vector *values = sql_eval_all(op, op->plan->values, count);
        for (size_t set = 0; set < set_count && !sql_failed(op->run->context); set++) {
            const uint32_t *groups = find_groups(g, values, set, count);
            for (uint32_t i = 0; i < op->plan->calls.count; i++) {
                accumulate(g, &g->accumulators[i], groups, count);
            }
        }
        sql_arena_reset(&op->scratch);
    }
    /* A set without keys has its one group even if there are no rows. */
    for (size_t set = 0; set < set_count; set++) {
        if (has_no_key(op->plan, set)) {
            find_groups(g, NULL, set, 1);
        }
    }
    for (uint32_t i = 0; i < op->plan->calls.count; i++) {
        if (g->accumulators[i].plan->order.count > 0) {
            step_pending(g, &g->accumulators[i]);
        }
    }
}

static void emit_results(struct grouping *g, struct accumulator *a, size_t count)
{
    struct sql_operator *op = &g->op;
    struct sql_call *call = &a->invocation.call;
    union sql_value *values = sql_new(&op->scratch, count, sizeof *values);
    uint8_t *nulls = sql_new(&op->scratch, count, 1);
    call->arena = &op->scratch;
    for (size_t i = 0; i < count && !sql_failed(op->run->context); i++) {
        call->result_null = false;
        a->methods->finish(call, state_of(g, a, g->position + i));
        values[i] = call->result;
        nulls[i] = call->result_null;
    }
    op->run->columns[sql_expr_at(a->plan->results, 0)->id] = (struct sql_vector){values, nulls};
}

static size_t grouping_next(struct sql_operator *op)
{
    struct grouping *g = (struct grouping *)op;
    const struct sql_plan *plan = op->plan;
    if (!op->started) {
        load(g);
    }
    size_t count = sql_batch_size(g->blocks.count - g->position);
    for (uint32_t i = 0; i < plan->values.count; i++) {
        op->run->columns[sql_expr_at(plan->defined, i)->id] =
            sql_rows_vector(&g->groups.keys, i, g->position);
    }
    if (plan->counter != NULL) {
        op->run->columns[plan->counter->id] =
            sql_rows_vector(&g->groups.keys, plan->values.count, g->position);
    }
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        emit_results(g, &g->accumulators[i], count);
    }
    g->position += count;
    return count;
}

static void grouping_close(struct sql_operator *op)
{
    struct grouping *g = (struct grouping *)op;
    for (uint32_t i = 0; g->accumulators != NULL && i < op->plan->calls.count; i++) {
        sql_rows_deinit(&g->accumulators[i].pending);
        sql_key_table_deinit(&g->accumulators[i].seen);
    }
    sql_key_table_deinit(&g->groups);
}

const struct sql_operator_type sql_aggregate_operator = {sizeof(struct grouping), grouping_next,
                                                         grouping_close};
