/* SPDX-License-Identifier: Apache-2.0 */
/* Opens, pulls and closes operators, and provides the helpers that they share. */
#include "base/mem.h"
#include "io/io.h"
#include "sql/executor/repeated_scan.h"

static const struct sql_operator_type *const types[SQL_PLAN_KIND_END] = {
    [SQL_PLAN_SCAN] = &sql_scan_operator,         [SQL_PLAN_VIRTUAL] = &sql_virtual_operator,
    [SQL_PLAN_VALUES] = &sql_values_operator,     [SQL_PLAN_SUPPLIED] = &sql_supplied_operator,
    [SQL_PLAN_FILTER] = &sql_filter_operator,     [SQL_PLAN_PROJECT] = &sql_project_operator,
    [SQL_PLAN_EXPAND] = &sql_expand_operator,     [SQL_PLAN_AGGREGATE] = &sql_aggregate_operator,
    [SQL_PLAN_DISTINCT] = &sql_distinct_operator, [SQL_PLAN_SORT] = &sql_sort_operator,
    [SQL_PLAN_LIMIT] = &sql_limit_operator,       [SQL_PLAN_JOIN] = &sql_join_operator,
    [SQL_PLAN_APPEND] = &sql_append_operator,     [SQL_PLAN_INTERSECT] = &sql_match_operator,
    [SQL_PLAN_EXCEPT] = &sql_match_operator,      [SQL_PLAN_RECURSIVE] = &sql_recursive_operator,
    [SQL_PLAN_WORKING] = &sql_working_operator,   [SQL_PLAN_WITH] = &sql_with_operator,
    [SQL_PLAN_SHARED] = &sql_sliced_operator,     [SQL_PLAN_WINDOW] = &sql_window_operator,
    [SQL_PLAN_GAP_FILL] = &sql_gap_fill_operator, [SQL_PLAN_TOP] = &sql_top_operator,
};

static const struct sql_operator_type *type_of(const struct sql_plan *plan)
{
    if (plan->scan.rollup.states != NULL && plan->scan.rollup.states->is_stored) {
        return &sql_stored_states_operator;
    }
    if (plan->kind == SQL_PLAN_SUPPLIED && plan->scan.table != NULL) {
        return &sql_repeated_scan_operator;
    }
    if (plan->merge.is_used) {
        return &sql_merge_join_operator;
    }
    if (plan->sets.count > 0) {
        return &sql_grouping_sets_operator;
    }
    if (plan->key_filters.count > 0) {
        return &sql_key_filter_operator;
    }
    if (plan->correlation.slots.count > 0) {
        return plan->shared != NULL ? &sql_batched_join_operator : &sql_lateral_join_operator;
    }
    return types[plan->kind];
}

void sql_run_init(struct sql_run *run, struct sql_context *c, const struct sql_program *program,
                  struct tsdb_view *view, const struct sql_datum *parameters)
{
    *run = (struct sql_run){.context = c,
                            .program = program,
                            .view = view,
                            .parameters = parameters,
                            .arena = {.context = c}};
    run->columns = sql_new(&run->arena, program->infos.count, sizeof *run->columns);
    run->shapes = sql_new(&run->arena, program->infos.count, sizeof *run->shapes);
    run->slots = sql_new(&run->arena, program->slot_count, sizeof *run->slots);
    /* The states of the expressions are followed by one for each node (repeated_scan.c). */
    run->states =
        sql_new(&run->arena, program->site_count + program->plan_count, sizeof *run->states);
    run->counts = sql_new(&run->arena, program->plan_count, sizeof *run->counts);
    run->notices = sql_new(&run->arena, program->plan_count, sizeof *run->notices);
    run->stores = sql_new(&run->arena, program->shared_count, sizeof(void *));
    run->working = sql_new(&run->arena, program->shared_count, sizeof(void *));
}

struct sql_operator *sql_operator_open(struct sql_run *run, const struct sql_plan *plan)
{
    struct sql_operator *op = mem_zalloc(type_of(plan)->size);
    *op = (struct sql_operator){.run = run,
                                .plan = plan,
                                .arena = {.context = run->context},
                                .scratch = {.context = run->context}};
    run->counts[plan->id].loops++;
    return op;
}

void sql_operator_close(struct sql_operator *op)
{
    if (op == NULL) {
        return;
    }
    sql_operator_close(op->left);
    sql_operator_close(op->right);
    if (type_of(op->plan)->close != NULL) {
        type_of(op->plan)->close(op);
    }
    sql_arena_deinit(&op->arena);
    sql_arena_deinit(&op->scratch);
    mem_free(op);
}

static size_t pull_batch(struct sql_operator *op)
{
    if (op->ended || !sql_continue(op->run->context)) {
        return 0;
    }
    sql_arena_reset(&op->scratch);
    sql_batch_begin(op);
    struct io *clock = op->run->clock;
    uint64_t start_us = clock != NULL ? io_monotonic_us(clock) : 0;
    size_t count = type_of(op->plan)->next(op);
    if (clock != NULL) {
        op->run->counts[op->plan->id].elapsed_us += io_monotonic_us(clock) - start_us;
    }
    count = count > 0 && !sql_failed(op->run->context) && sql_batch_check(op, count) ? count : 0;
    op->started = true;
    op->ended = count == 0;
    op->run->counts[op->plan->id].rows += count;
    return count;
}

size_t sql_pull(struct sql_operator *op)
{
    if (!op->plan->is_paced) {
        return pull_batch(op);
    }
    if (op->held.count == 0) {
        sql_hold_rows(op, pull_batch(op));
    }
    return op->held.count > 0 && !sql_failed(op->run->context) ? sql_release_rows(op) : 0;
}

size_t sql_pull_left_for(struct sql_operator *op, size_t wanted)
{
    if (op->left == NULL) {
        op->left = sql_operator_open(op->run, sql_plan_for_run(op->run, op->plan->left));
    }
    op->left->wanted = wanted;
    return sql_pull(op->left);
}

size_t sql_pull_left(struct sql_operator *op)
{
    return sql_pull_left_for(op, sql_wanted_of_input(op));
}

size_t sql_pull_right(struct sql_operator *op)
{
    if (op->right == NULL) {
        op->right = sql_operator_open(op->run, sql_plan_for_run(op->run, op->plan->right));
    }
    op->right->wanted = sql_wanted_of_input(op);
    return sql_pull(op->right);
}

struct sql_vector *sql_eval_all(struct sql_operator *op, struct sql_list list, size_t count)
{
    struct sql_vector *vectors = sql_take(&op->scratch, list.count * sizeof *vectors);
    for (uint32_t i = 0; i < list.count; i++) {
        vectors[i] = sql_eval(op, list.items[i], sql_all_rows(count));
    }
    return vectors;
}

enum sql_type *sql_types_of(struct sql_arena *a, struct sql_list list)
{
    enum sql_type *result = sql_take(a, list.count * sizeof *result);
    for (uint32_t i = 0; i < list.count; i++) {
        result[i] = sql_expr_at(list, i)->type;
    }
    return result;
}

void sql_rows_init_for(struct sql_operator *op, struct sql_rows *rows, struct sql_list list)
{
    sql_rows_init(rows, op->run->context, sql_types_of(&op->scratch, list), list.count);
}

void sql_clear_rows(struct sql_rows *rows)
{
    for (size_t i = 0; i < rows->width; i++) {
        rows->columns[i].has_nulls = false;
    }
    rows->count = 0;
    sql_arena_reset(&rows->arena);
}

size_t sql_emit_defined(struct sql_operator *op, const struct sql_rows *rows, size_t *position)
{
    size_t count = sql_batch_size(rows->count - *position);
    uint32_t *selection = sql_take(&op->scratch, count * sizeof *selection);
    for (size_t i = 0; i < count; i++) {
        selection[i] = (uint32_t)(*position + i);
    }
    *position += count;
    for (uint32_t i = 0; i < op->plan->columns.count; i++) {
        const struct sql_expr *column = op->plan->columns.items[i];
        sql_emit_gathered(op, column, rows, sql_info(op->run->program, column)->source,
                          (struct sql_selection){selection, count});
    }
    return count;
}

static size_t eval_count(struct sql_operator *op, const struct sql_expr *e, bool is_limit)
{
    struct sql_datum count = e != NULL ? sql_eval_single(op, e) : (struct sql_datum){.null = true};
    if (count.null) {
        return is_limit ? SIZE_MAX : 0;
    }
    if (count.value.integer >= 0) {
        return (size_t)count.value.integer;
    }
    sql_fail(op->run->context,
             is_limit ? SQLSTATE_INVALID_ROW_COUNT_IN_LIMIT_CLAUSE
                      : SQLSTATE_INVALID_ROW_COUNT_IN_RESULT_OFFSET_CLAUSE,
             "%s must not be negative", is_limit ? "LIMIT" : "OFFSET");
    return 0;
}

size_t sql_rows_needed(struct sql_operator *op, size_t *offset)
{
    *offset = eval_count(op, op->plan->offset, false);
    size_t limit = eval_count(op, op->plan->limit, true);
    return limit == SIZE_MAX ? limit : limit + *offset;
}
