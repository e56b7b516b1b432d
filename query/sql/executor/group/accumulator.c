/* SPDX-License-Identifier: Apache-2.0 */
/* Feeds the rows of a batch to the states of one aggregate. With ORDER BY, or when growing
 * states have used up the memory, it holds the rows back and takes them in order at the end. */
#include "sql/core/sql_guard.h"
#include "sql/executor/group/groups.h"
#include "sql/executor/sort/sql_sorter.h"
#include "sql/types/sql_loops.h"

enum { PREFETCH_DISTANCE = 8 };

void sql_accumulator_init(struct sql_accumulator *a, struct sql_operator *op,
                          const struct sql_plan_call *plan, struct sql_blocks *blocks)
{
    *a = (struct sql_accumulator){.op = op,
                                  .plan = plan,
                                  .methods = plan->call->function->aggregate,
                                  .blocks = blocks,
                                  .offset = blocks->size,
                                  .has_groups = op->plan->values.count > 0};
    blocks->size += (a->methods->state_size + 7) / 8 * 8;
    sql_invocation_init(&a->invocation, op, plan->call, &op->arena);
    a->invocation.call.arena = &blocks->arena;
    if (a->has_groups) {
        sql_list_add(&op->arena, &a->inputs, &blocks->number);
    }
    sql_add_key_values(&op->arena, &a->inputs, plan->order);
    sql_list_extend(&op->arena, &a->inputs, plan->call->args);
    if (plan->distinct) {
        sql_first_rows_init(&a->firsts, op, a->inputs, a->inputs.count);
    }
}

void sql_accumulator_deinit(struct sql_accumulator *a)
{
    sql_first_rows_deinit(&a->firsts);
    sql_sorter_close(a->sorter);
}

static uint8_t *state_of(const struct sql_accumulator *a, size_t group)
{
    return a->blocks->data + (group * a->blocks->size) + a->offset;
}

/* --- rows and their groups --- */

static const uint32_t *pick(struct sql_arena *a, const uint32_t *items, struct sql_selection kept)
{
    uint32_t *picked = sql_take(a, kept.count * sizeof *picked);
    for (size_t i = 0; i < kept.count; i++) {
        picked[i] = items[kept.rows[i]];
    }
    return picked;
}

static uint32_t count_below(struct sql_selection s, uint32_t row)
{
    size_t low = 0;
    for (size_t size = s.count; size > 0;) {
        size_t half = size / 2;
        low += s.rows[low + half] < row ? size - half : 0;
        size = half;
    }
    return (uint32_t)low;
}

struct sql_grouped sql_grouped_narrow(struct sql_arena *a, struct sql_grouped g,
                                      struct sql_selection kept)
{
    if (kept.count == g.rows.count) {
        return g;
    }
    struct sql_selection rows = {g.rows.rows != NULL ? pick(a, g.rows.rows, kept) : kept.rows,
                                 kept.count};
    if (g.starts == NULL) {
        return (struct sql_grouped){rows, NULL, pick(a, g.groups, kept), kept.count};
    }
    uint32_t *starts = sql_take(a, (g.run_count + 1) * sizeof *starts);
    for (size_t run = 0; run <= g.run_count; run++) {
        starts[run] = count_below(kept, g.starts[run]);
    }
    return (struct sql_grouped){rows, starts, g.groups, g.run_count};
}

struct sql_grouped sql_grouped_by_row(struct sql_arena *a, struct sql_grouped g)
{
    if (g.starts == NULL) {
        return g;
    }
    /* A run may write past its end, so that most need no branch on their length. */
    enum { STEP = 8 };
    uint32_t *groups = sql_take(a, (g.rows.count + STEP) * sizeof *groups);
    for (size_t run = 0; run < g.run_count; run++) {
        uint32_t group = g.groups[run];
        for (size_t row = g.starts[run], end = g.starts[run + 1]; row < end; row += STEP) {
            for (size_t i = 0; i < STEP; i++) {
                groups[row + i] = group;
            }
        }
    }
    return (struct sql_grouped){g.rows, NULL, groups, g.rows.count};
}

static struct sql_vector groups_as_vector(struct sql_arena *a, struct sql_grouped g)
{
    union sql_value *numbers = sql_take(a, g.rows.count * sizeof *numbers);
    for (size_t run = 0; g.starts == NULL && run < g.run_count; run++) {
        numbers[run].integer = g.groups[run];
    }
    for (size_t run = 0; g.starts != NULL && run < g.run_count; run++) {
        sql_loop_fill(sql_integer(g.groups[run]), g.starts[run + 1] - g.starts[run],
                      numbers + g.starts[run]);
    }
    return (struct sql_vector){numbers, NULL};
}

/* --- updating the aggregate states --- */

static bool is_ordered_set(const struct sql_accumulator *a)
{
    return (a->plan->call->function->flags & SQL_ORDERED_SET) != 0;
}

/* Removes the rows in which an argument from 'first' on is null. */
static struct sql_grouped drop_nulls(struct sql_accumulator *a, struct sql_grouped g,
                                     struct sql_vector *args, size_t first)
{
    struct sql_arena *scratch = &a->op->scratch;
    size_t width = a->invocation.call.count;
    for (size_t k = first; k < width; k++) {
        const uint8_t *nulls = args[k].nulls;
        args[k].nulls = NULL;
        if (nulls == NULL || memchr(nulls, 1, g.rows.count) == NULL) {
            continue;
        }
        uint32_t *present = sql_take(scratch, g.rows.count * sizeof *present);
        struct sql_selection kept = {present,
                                     sql_loop_select_present(nulls, g.rows.count, present)};
        for (size_t i = 0; i < width; i++) {
            args[i] = sql_gather(scratch, args[i], kept.rows, kept.count);
        }
        g = sql_grouped_narrow(scratch, g, kept);
    }
    return g;
}

/* The direct arguments of an ordered-set aggregate are the same for all rows of a group. */
static bool load_direct_arguments(struct sql_accumulator *a, const struct sql_vector *args,
                                  size_t row)
{
    bool present = true;
    for (size_t i = 0; i + 1 < a->invocation.call.count; i++) {
        a->invocation.args[i] = args[i].values[row];
        a->invocation.nulls[i] = sql_is_null(args[i], row);
        present = present && a->invocation.nulls[i] == 0;
    }
    return present || (a->plan->call->function->flags & SQL_CALLED_ON_NULL) != 0;
}

static void step_by_runs(struct sql_accumulator *a, struct sql_grouped g, struct sql_vector *args)
{
    struct sql_call *call = &a->invocation.call;
    size_t last = call->count > 0 ? call->count - 1 : 0;
    g = drop_nulls(a, g, args, last);
    for (size_t run = 0; run < g.run_count && !sql_failed(call->context); run++) {
        size_t first = g.starts[run];
        size_t count = g.starts[run + 1] - first;
        if (count > 0 && load_direct_arguments(a, args, first)) {
            a->methods->step_many(call, state_of(a, g.groups[run]),
                                  call->count > 0 ? args[last].values + first : NULL, count);
        }
    }
}

static void step_by_vectors(struct sql_accumulator *a, struct sql_grouped g,
                            struct sql_vector *args)
{
    struct sql_call *call = &a->invocation.call;
    const union sql_value **columns = sql_take(&a->op->scratch, call->count * sizeof *columns);
    g = drop_nulls(a, g, args, 0);
    size_t call_count = g.starts != NULL ? g.run_count : 1;
    for (size_t run = 0; run < call_count && !sql_failed(call->context); run++) {
        struct sql_states states = {state_of(a, 0), a->blocks->size, g.groups};
        size_t first = 0;
        size_t end = g.rows.count;
        if (g.starts != NULL) {
            states = (struct sql_states){.first = state_of(a, g.groups[run])};
            first = g.starts[run];
            end = g.starts[run + 1];
        }
        for (size_t i = 0; i < call->count; i++) {
            columns[i] = args[i].values + first;
        }
        if (first < end) {
            a->methods->step_rows(call, states, columns, end - first);
        }
    }
}

static bool must_see_nulls(const struct sql_accumulator *a, const struct sql_vector *args,
                           size_t row_count)
{
    const struct sql_call *call = &a->invocation.call;
    for (size_t i = 0; i < call->count && (call->function->flags & SQL_CALLED_ON_NULL) != 0; i++) {
        if (args[i].nulls != NULL && memchr(args[i].nulls, 1, row_count) != NULL) {
            return true;
        }
    }
    return false;
}

static void dispatch(struct sql_accumulator *a, struct sql_grouped g, struct sql_vector *args)
{
    struct sql_call *call = &a->invocation.call;
    if (g.rows.count == 0 || sql_failed(call->context)) {
        return;
    }
    if (g.starts != NULL && a->methods->step_many != NULL &&
        (call->count <= 1 || is_ordered_set(a))) {
        step_by_runs(a, g, args);
        return;
    }
    if (a->methods->step_rows != NULL && !must_see_nulls(a, args, g.rows.count)) {
        step_by_vectors(a, g, args);
        return;
    }
    g = sql_grouped_by_row(&a->op->scratch, g);
    for (size_t row = 0; row < g.rows.count; row++) {
        if (sql_invocation_load(&a->invocation, args, row) &&
            !a->methods->step(call, state_of(a, g.groups[row]))) {
            return;
        }
    }
}

static void step(struct sql_accumulator *a, struct sql_grouped g, struct sql_vector *args)
{
    size_t size = a->blocks->arena.size;
    dispatch(a, g, args);
    a->has_grown |= a->blocks->arena.size > size;
}

/* Feeds the selected rows to the aggregate. 'inputs' has one vector for each item of a->inputs. */
static void step_inputs(struct sql_accumulator *a, const struct sql_vector *inputs,
                        struct sql_selection s)
{
    struct sql_arena *scratch = &a->op->scratch;
    size_t width = a->invocation.call.count;
    struct sql_vector *args = sql_take(scratch, width * sizeof *args);
    for (size_t i = 0; i < width; i++) {
        args[i] = inputs[a->inputs.count - width + i];
        if (s.rows != NULL) {
            args[i] = sql_gather(scratch, args[i], s.rows, s.count);
        }
    }
    uint32_t *groups = sql_new(scratch, s.count, sizeof *groups);
    for (size_t i = 0; a->has_groups && i < s.count; i++) {
        groups[i] = (uint32_t)inputs[0].values[s.rows != NULL ? s.rows[i] : i].integer;
    }
    step(a, (struct sql_grouped){sql_all_rows(s.count), NULL, groups, s.count}, args);
}

/* --- DISTINCT and held-back rows --- */

/* Whether input rows must be buffered and sorted instead of being aggregated now. That is so with
 * ORDER BY, or when growing states run out of memory. A mergeable state has a bounded size unless
 * it sets 'grows', and a parallel copy that grows too much is dropped instead. Once one row is
 * buffered, all later rows are too, to keep their order. */
static bool holds_back(const struct sql_accumulator *a)
{
    /* Leave headroom, because one batch can double all buffers. An ordered-set aggregate needs
     * none, as it grows in small chunks. */
    size_t size = a->blocks->arena.size * (is_ordered_set(a) ? 1 : 2);
    bool grows = a->methods->merge == NULL || (a->methods->grows && !a->blocks->are_partial);
    return a->plan->order.count > 0 || a->sorter != NULL ||
           (a->has_groups && a->has_grown && grows &&
            sql_spill_wanted(a->op->run->context, size, 0));
}

static void open_sorter(struct sql_accumulator *a)
{
    struct sql_arena *arena = &a->blocks->arena;
    struct sql_sort_key *by_group = sql_new(arena, 1, sizeof *by_group);
    struct sql_list keys = {0};
    by_group->value = &a->blocks->number;
    if (a->has_groups) {
        sql_list_add(arena, &keys, by_group);
    }
    sql_list_extend(arena, &keys, a->plan->order);
    a->sorter =
        sql_sorter_open(a->op, sql_types_of(arena, a->inputs), a->inputs.count, keys, SIZE_MAX);
}

void sql_accumulator_take(struct sql_accumulator *a, const struct sql_vector *inputs,
                          struct sql_selection s)
{
    if (s.count == 0 || a->blocks->are_partial) {
        return; /* a parallel copy only collects distinct rows, which the merge aggregates */
    }
    if (!holds_back(a)) {
        step_inputs(a, inputs, s);
        return;
    }
    if (a->sorter == NULL) {
        open_sorter(a);
    }
    sql_sorter_add(a->sorter, inputs, s.rows, s.count);
}

void sql_accumulator_add(struct sql_accumulator *a, struct sql_grouped rows)
{
    struct sql_operator *op = a->op;
    if (a->plan->filter != NULL) {
        uint32_t *kept = sql_take(&op->scratch, rows.rows.count * sizeof *kept);
        size_t count =
            sql_loop_select_true(sql_eval(op, a->plan->filter, rows.rows), rows.rows.count, kept);
        rows = sql_grouped_narrow(&op->scratch, rows, (struct sql_selection){kept, count});
    }
    size_t count = rows.rows.count;
    struct sql_vector *inputs = sql_take(&op->scratch, a->inputs.count * sizeof *inputs);
    uint32_t first = a->has_groups ? 1 : 0;
    for (uint32_t i = first; i < a->inputs.count; i++) {
        inputs[i] = sql_eval(op, a->inputs.items[i], rows.rows);
    }
    if (!a->plan->distinct && !holds_back(a)) {
        step(a, rows, inputs + first);
        return;
    }
    if (a->has_groups) {
        inputs[0] = groups_as_vector(&op->scratch, rows);
    }
    sql_accumulator_take(a, inputs,
                         a->plan->distinct ? sql_first_rows_add(&a->firsts, inputs, count)
                                           : sql_all_rows(count));
}

bool sql_call_can_merge(const struct sql_plan_call *call)
{
    return call->distinct ||
           (call->order.count == 0 && call->call->function->aggregate->merge != NULL);
}

static void merge_distinct(struct sql_accumulator *a, const struct sql_rows *rows,
                           const uint32_t *numbers)
{
    struct sql_arena *scratch = &a->op->scratch;
    for (size_t first = 0; first < rows->count && !sql_failed(scratch->context);
         first += SQL_LIMIT_BATCH_ROWS) {
        size_t count = sql_batch_size(rows->count - first);
        struct sql_vector *inputs = sql_take(scratch, rows->width * sizeof *inputs);
        for (size_t i = 0; i < rows->width; i++) {
            inputs[i] = sql_rows_vector(rows, i, first);
        }
        if (a->has_groups) {
            union sql_value *groups = sql_take(scratch, count * sizeof *groups);
            for (size_t i = 0; i < count; i++) {
                groups[i].integer = numbers[inputs[0].values[i].integer];
            }
            inputs[0].values = groups;
        }
        sql_accumulator_take(a, inputs, sql_first_rows_add(&a->firsts, inputs, count));
        sql_arena_reset(scratch);
    }
}

static size_t selected_group(struct sql_selection groups, size_t index)
{
    return groups.rows != NULL ? groups.rows[index] : index;
}

void sql_accumulator_merge(struct sql_accumulator *a, const struct sql_accumulator *copy,
                           const uint32_t *numbers, struct sql_selection groups)
{
    if (a->plan->distinct) {
        merge_distinct(a, &copy->firsts.seen.keys, numbers);
        return;
    }
    for (size_t i = 0; i < groups.count; i++) {
        sql_charge(SQL_WORK_STEP);
        if (i + PREFETCH_DISTANCE < groups.count) {
            __builtin_prefetch(state_of(a, numbers[selected_group(groups, i + PREFETCH_DISTANCE)]));
        }
        size_t from = selected_group(groups, i);
        if (!a->methods->merge(&a->invocation.call, state_of(a, numbers[from]),
                               state_of(copy, from))) {
            return;
        }
    }
}

void sql_accumulator_complete(struct sql_accumulator *a)
{
    const struct sql_vector *inputs = NULL;
    for (bool more = a->plan->distinct; more;) {
        struct sql_selection s = sql_first_rows_next(&a->firsts, &inputs);
        sql_accumulator_take(a, inputs, s);
        more = s.count > 0;
    }
}

static size_t sorted_group(const struct sql_accumulator *a, size_t row)
{
    return a->has_groups ? (size_t)a->sorted[0].values[row].integer : 0;
}

size_t sql_accumulator_horizon(struct sql_accumulator *a)
{
    if (a->sorter != NULL && a->sorted_next == a->sorted_count) {
        a->sorted_next = 0;
        a->sorted_count =
            sql_continue(a->op->run->context) ? sql_sorter_read(a->sorter, &a->sorted) : 0;
        if (a->sorted_count == 0) {
            sql_sorter_close(a->sorter);
            a->sorter = NULL;
        }
    }
    return a->sorter != NULL ? sorted_group(a, a->sorted_count - 1) : SIZE_MAX;
}

void sql_accumulator_catch_up(struct sql_accumulator *a, size_t end)
{
    struct sql_arena *scratch = &a->op->scratch;
    a->invocation.call.arena = &a->blocks->late;
    while (sql_accumulator_horizon(a) != SIZE_MAX && sorted_group(a, a->sorted_next) < end) {
        uint32_t *rows = sql_take(scratch, a->sorted_count * sizeof *rows);
        size_t count = 0;
        while (a->sorted_next < a->sorted_count && sorted_group(a, a->sorted_next) < end) {
            rows[count++] = (uint32_t)a->sorted_next++;
        }
        step_inputs(a, a->sorted,
                    (struct sql_selection){count < a->sorted_count ? rows : NULL, count});
        sql_arena_reset(scratch);
    }
    a->invocation.call.arena = &a->blocks->arena;
}

void sql_accumulator_emit(struct sql_accumulator *a, size_t first, struct sql_selection groups)
{
    size_t count = groups.count;
    struct sql_operator *op = a->op;
    struct sql_call *call = &a->invocation.call;
    union sql_value *values = sql_new(&op->scratch, count, sizeof *values);
    uint8_t *nulls = sql_new(&op->scratch, count, 1);
    call->arena = &op->scratch;
    for (size_t i = 0; i < count && !sql_failed(call->context); i++) {
        call->result_null = false;
        a->methods->finish(call, state_of(a, first + selected_group(groups, i)));
        values[i] = call->result;
        nulls[i] = call->result_null;
    }
    call->arena = &a->blocks->arena;
    sql_emit(op, a->plan->results.items[0],
             (struct sql_vector){values, memchr(nulls, 1, count) != NULL ? nulls : NULL},
             call->result_type, count);
}
