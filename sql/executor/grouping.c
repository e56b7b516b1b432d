/* SPDX-License-Identifier: Apache-2.0 */
/* Hash aggregation.
 *
 * Each group has one block with the states of all aggregates. An aggregate with ORDER BY stores
 * its input rows, and takes them in order after the last batch. Grouping sets share one hash table:
 * each set adds every row once, with nulls for the keys that it leaves out and its own number.
 *
 * Keys are evaluated and hashed once for each run of rows (key_runs.c). If the input is ordered by
 * some keys, the rows with equal values of those form a cluster. The groups of a cluster are output
 * and forgotten when the next cluster starts. */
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
    struct sql_list blocks;  /* by group */
    struct sql_arena states; /* of the blocks, and of what the aggregates keep */
    size_t position;
    struct sql_run_finder finder;
    size_t postponed; /* rows at the end of the input batch that are not added yet */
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
    g->states.context = op->run->context;
    sql_run_finder_init(&g->finder, op, op->plan->values, op->plan->buckets);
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
        sql_list_add(&g->states, &g->blocks, sql_new(&g->states, 1, g->block_size));
    }
    return groups;
}

/* Passes the values of one group that are not null. */
static bool step_values(struct accumulator *a, void *state, struct sql_vector v, size_t first,
                        size_t end)
{
    struct sql_call *call = &a->invocation.call;
    if (v.nulls == NULL) {
        return a->methods->step_many(call, state, v.values != NULL ? v.values + first : NULL,
                                     end - first);
    }
    while (first < end) {
        const uint8_t *null = memchr(v.nulls + first, 1, end - first);
        size_t stop = null != NULL ? (size_t)(null - v.nulls) : end;
        if (stop > first && !a->methods->step_many(call, state, v.values + first, stop - first)) {
            return false;
        }
        first = stop + 1;
    }
    return true;
}

/* The direct arguments of an ordered-set aggregate are the same for all rows of a group. */
static bool load_direct_arguments(struct accumulator *a, const struct sql_vector *args, size_t row)
{
    bool present = true;
    for (size_t i = 0; i + 1 < a->invocation.call.count; i++) {
        a->invocation.args[i] = args[i].values[row];
        a->invocation.nulls[i] = sql_is_null(args[i], row);
        present = present && a->invocation.nulls[i] == 0;
    }
    return present || (a->plan->call->function->flags & SQL_CALLED_ON_NULL) != 0;
}

/* groups[i] is the group of run i. */
static void step_runs(struct grouping *g, struct accumulator *a, struct sql_runs runs,
                      const uint32_t *groups, const struct sql_vector *args)
{
    size_t width = a->invocation.call.count;
    bool many = a->methods->step_many != NULL &&
                (width <= 1 || (a->plan->call->function->flags & SQL_ORDERED_SET) != 0);
    struct sql_vector last = width > 0 ? args[width - 1] : (struct sql_vector){0};
    for (size_t run = 0; run < runs.count && !sql_failed(g->op.run->context);) {
        size_t first = runs.starts[run];
        uint32_t group = groups[run];
        void *state = state_of(g, a, group);
        while (run < runs.count && groups[run] == group) {
            run++;
        }
        if (many && load_direct_arguments(a, args, first)) {
            (void)step_values(a, state, last, first, runs.starts[run]);
        }
        for (size_t row = first; !many && row < runs.starts[run]; row++) {
            if (sql_invocation_load(&a->invocation, args, row) &&
                !a->methods->step(&a->invocation.call, state)) {
                return;
            }
        }
    }
}

/* Removes the rows whose group and arguments were seen before. Returns the number left. */
static size_t drop_repeats(struct grouping *g, struct accumulator *a, struct sql_vector *inputs,
                           size_t count)
{
    struct sql_selection s = sql_select_new_rows(&g->op, &a->seen, inputs, count);
    for (uint32_t i = 0; i < a->inputs.count; i++) {
        inputs[i] = sql_gather(&g->op.scratch, inputs[i], s.rows, s.count);
    }
    return s.count;
}

/* The group of each selected row. */
static struct sql_vector spread_groups(struct grouping *g, struct sql_runs runs,
                                       const uint32_t *groups, struct sql_selection s)
{
    union sql_value *numbers = sql_take(&g->op.scratch, s.count * sizeof *numbers);
    for (size_t i = 0, run = 0; i < s.count; i++) {
        while (runs.starts[run + 1] <= (s.rows != NULL ? s.rows[i] : i)) {
            run++;
        }
        numbers[i].integer = groups[run];
    }
    return (struct sql_vector){numbers, NULL};
}

static void accumulate(struct grouping *g, struct accumulator *a, struct sql_runs runs,
                       const uint32_t *groups)
{
    struct sql_operator *op = &g->op;
    void *filter[] = {a->plan->filter};
    struct sql_selection s = sql_eval_conditions(
        op, (struct sql_list){filter, a->plan->filter != NULL ? 1 : 0, 1}, runs.starts[runs.count]);
    struct sql_vector *inputs = sql_take(&op->scratch, a->inputs.count * sizeof *inputs);
    for (uint32_t i = 1; i < a->inputs.count; i++) {
        inputs[i] = sql_eval(op, a->inputs.items[i], s);
    }
    if (s.rows == NULL && !a->plan->distinct && a->plan->order.count == 0) {
        step_runs(g, a, runs, groups, inputs + 1);
        return;
    }
    inputs[0] = spread_groups(g, runs, groups, s);
    size_t count = a->plan->distinct ? drop_repeats(g, a, inputs, s.count) : s.count;
    if (a->plan->order.count > 0) {
        sql_rows_append(&a->pending, inputs, NULL, count);
        return;
    }
    struct sql_runs rows = {sql_take(&op->scratch, (count + 1) * sizeof *rows.starts), count};
    uint32_t *kept_groups = sql_take(&op->scratch, count * sizeof *kept_groups);
    for (uint32_t i = 0; i < count; i++) {
        rows.starts[i] = i;
        kept_groups[i] = (uint32_t)inputs[0].values[i].integer;
    }
    rows.starts[count] = (uint32_t)count;
    step_runs(g, a, rows, kept_groups, inputs + 1);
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
    sql_clear_rows(&a->pending);
    sql_arena_reset(&op->scratch);
}

static bool has_no_key(const struct sql_plan *plan, size_t set)
{
    return plan->sets.count > 0 ? memchr(plan->sets.items[set], true, plan->values.count) == NULL
                                : plan->values.count == 0;
}

/* Whether a run is in another cluster than the run or the group before it. */
static bool starts_cluster(const struct grouping *g, const struct sql_vector *keys, size_t run)
{
    const struct sql_rows *known = &g->groups.keys;
    struct sql_list clusters = g->op.plan->clusters;
    for (uint32_t i = 0; i < clusters.count && (run > 0 || known->count > 0); i++) {
        struct sql_sort_key key = {.value = clusters.items[i]};
        size_t index = sql_info(g->op.run->program, key.value)->source;
        struct sql_datum before =
            run > 0 ? sql_datum_at(keys[index], run - 1)
                    : sql_datum_at(sql_rows_vector(known, index, 0), known->count - 1);
        if (sql_compare_datums(&key, before, sql_datum_at(keys[index], run)) != 0) {
            return true;
        }
    }
    return false;
}

/* Keeps the rows of the input batch from 'first' on for the next load. */
static void postpone(struct grouping *g, size_t first, size_t count)
{
    sql_skip_rows(&g->op, g->op.plan->left->columns, first);
    g->postponed = count - first;
}

/* Adds the rows of a batch, but postpones those of the last cluster that starts in it. */
static void add_batch(struct grouping *g, size_t count)
{
    struct sql_operator *op = &g->op;
    const struct sql_plan *plan = op->plan;
    struct sql_runs runs = sql_find_runs(&g->finder, count);
    struct sql_selection firsts = {runs.count < count ? runs.starts : NULL, runs.count};
    struct sql_vector *keys = sql_take(&op->scratch, plan->values.count * sizeof *keys);
    for (uint32_t i = 0; i < plan->values.count; i++) {
        keys[i] = sql_eval(op, plan->values.items[i], firsts);
    }
    for (size_t run = plan->clusters.count > 0 ? runs.count : 0; run-- > 0;) {
        if (starts_cluster(g, keys, run)) {
            runs.count = run;
            break;
        }
    }
    size_t set_count = plan->sets.count > 0 ? plan->sets.count : 1;
    for (size_t set = 0; set < set_count && runs.count > 0 && !sql_failed(op->run->context);
         set++) {
        const uint32_t *groups = find_groups(g, keys, set, runs.count);
        for (uint32_t i = 0; i < plan->calls.count; i++) {
            accumulate(g, &g->accumulators[i], runs, groups);
        }
    }
    if (runs.starts[runs.count] < count) {
        postpone(g, runs.starts[runs.count], count);
    }
    sql_arena_reset(&op->scratch);
}

static void forget_groups(struct grouping *g)
{
    sql_key_table_clear(&g->groups);
    sql_arena_reset(&g->states);
    g->blocks = (struct sql_list){0};
    g->position = 0;
    for (uint32_t i = 0; i < g->op.plan->calls.count; i++) {
        g->accumulators[i].invocation.call.arena = &g->states;
        sql_key_table_clear(&g->accumulators[i].seen);
    }
}

/* Reads the input to its end, or to the end of a cluster. */
static void load(struct grouping *g)
{
    struct sql_operator *op = &g->op;
    forget_groups(g);
    do {
        size_t count = g->postponed > 0 ? g->postponed : sql_pull_left(op);
        g->postponed = 0;
        if (count == 0) {
            break;
        }
        add_batch(g, count);
    } while (g->postponed == 0);
    /* A set without keys has its one group even if there are no rows. */
    for (size_t set = 0; set == 0 || set < op->plan->sets.count; set++) {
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
    sql_emit(op, a->plan->results.items[0], (struct sql_vector){values, nulls}, call->result_type,
             count);
}

static size_t grouping_next(struct sql_operator *op)
{
    struct grouping *g = (struct grouping *)op;
    const struct sql_plan *plan = op->plan;
    if (!op->started) {
        prepare(g);
    }
    if (!op->started || (g->position == g->blocks.count && g->postponed > 0)) {
        load(g);
    }
    size_t count = sql_batch_size(g->blocks.count - g->position);
    for (uint32_t i = 0; i < plan->values.count; i++) {
        sql_emit_stored(op, plan->defined.items[i], &g->groups.keys, i, g->position);
    }
    if (plan->counter != NULL) {
        sql_emit_stored(op, plan->counter, &g->groups.keys, plan->values.count, g->position);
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
    if (g->accumulators != NULL) {
        sql_arena_deinit(&g->states);
    }
}

const struct sql_operator_type sql_aggregate_operator = {sizeof(struct grouping), grouping_next,
                                                         grouping_close};
