/* SPDX-License-Identifier: Apache-2.0 */
/* The window operator. The rows of a partition must be adjacent in its input, and in the window's
 * order. It holds one partition and the rest of the batch in which that partition ends.
 *
 * Arguments are evaluated once for each input row. PostgreSQL evaluates them whenever a function
 * needs them, which shows if they have effects. Such a call is lazy: the operator stores its whole
 * input, evaluates at each use, and outputs one row at a time. */
#include "sql/executor/window/partition.h"
#include "sql/planner/effects.h"

struct window {
    struct sql_operator op;
    struct sql_list stored; /* the distinct expressions that the operator needs of each row */
    struct sql_rows rows;
    struct sql_rows spare; /* takes the unfinished partition when the earlier ones are dropped */
    /* Index in 'rows' of each output column; SIZE_MAX for a window function's result. */
    size_t *output_columns;
    size_t *key_columns;   /* the partition keys, then the order keys */
    size_t **call_columns; /* for each call: the arguments, the filter, the two bounds */
    /* Index in 'rows' of each input column; NULL unless a call is evaluated lazily. */
    size_t *input_columns;
    struct sql_window_call *calls;
    bool needs_groups;
    bool input_ended;
    struct sql_arena groups;
    struct sql_partition partition;
    size_t first;    /* the first row of the partition */
    size_t position; /* the next row to output */
    size_t scanned;  /* no partition starts between 'position' and this row */
};

static const struct sql_plan_call *first_call(const struct window *w)
{
    return w->op.plan->calls.items[0];
}

static size_t store(struct window *w, struct sql_expr *e)
{
    size_t index = e != NULL ? sql_expr_find(w->stored, e) : SIZE_MAX;
    if (e != NULL && index == SIZE_MAX) {
        index = w->stored.count;
        sql_list_add(&w->op.arena, &w->stored, e);
    }
    return index;
}

static bool is_lazy(const struct sql_program *p, const struct sql_plan_call *call)
{
    unsigned traits = call->call->traits | (call->filter != NULL ? call->filter->traits : 0U);
    return p->has_effects && !sql_window_fills(call) &&
           (sql_acts_by_row(traits) || (traits & SQL_HAS_OBSERVER) != 0);
}

static void store_input(struct window *w)
{
    struct sql_list columns = w->op.plan->left->columns;
    w->input_columns = sql_new(&w->op.arena, columns.count + 1, sizeof *w->input_columns);
    for (uint32_t i = 0; i < columns.count; i++) {
        w->input_columns[i] = store(w, columns.items[i]);
    }
}

struct sql_vector sql_window_eval(const struct sql_partition *p, const struct sql_expr *e,
                                  size_t row)
{
    struct window *w = (struct window *)p->op;
    struct sql_list columns = w->op.plan->left->columns;
    for (uint32_t i = 0; i < columns.count; i++) {
        sql_emit_stored(&w->op, columns.items[i], &w->rows, w->input_columns[i], w->first + row);
    }
    return sql_eval(&w->op, e, sql_all_rows(1));
}

static void prepare_call(struct window *w, size_t index)
{
    struct sql_operator *op = &w->op;
    struct sql_window_call *c = &w->calls[index];
    c->plan = op->plan->calls.items[index];
    c->state_arena.context = op->run->context;
    c->is_lazy = is_lazy(op->run->program, c->plan);
    if (c->is_lazy && w->input_columns == NULL) {
        store_input(w);
    }
    struct sql_list args = c->plan->call->args;
    size_t *columns = sql_take(&op->arena, (args.count + 3) * sizeof *columns);
    for (uint32_t i = 0; i < args.count; i++) {
        columns[i] = store(w, c->is_lazy ? NULL : args.items[i]);
    }
    columns[args.count] = store(w, c->is_lazy ? NULL : c->plan->filter);
    columns[args.count + 1] = store(w, c->plan->bounds[0]);
    columns[args.count + 2] = store(w, c->plan->bounds[1]);
    w->call_columns[index] = columns;
    c->args = sql_new(&op->arena, args.count, sizeof *c->args);
    sql_invocation_init(&c->invocation, op, c->plan->call, &op->arena);
    sql_frame_prepare(op, c);
    w->needs_groups |= sql_window_needs_groups(c->plan);
}

static bool is_result(const struct sql_plan *plan, const struct sql_expr *column)
{
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        if (sql_expr_at(call->results, 0)->id == column->id) {
            return true;
        }
    }
    return false;
}

static void prepare(struct window *w)
{
    struct sql_operator *op = &w->op;
    const struct sql_plan *plan = op->plan;
    w->groups.context = op->run->context;
    w->partition.op = op;
    w->output_columns = sql_new(&op->arena, plan->columns.count, sizeof *w->output_columns);
    for (uint32_t i = 0; i < plan->columns.count; i++) {
        struct sql_expr *column = plan->columns.items[i];
        w->output_columns[i] = store(w, is_result(plan, column) ? NULL : column);
    }
    struct sql_list keys = {0};
    sql_list_extend(&op->scratch, &keys, first_call(w)->partition);
    sql_add_key_values(&op->scratch, &keys, first_call(w)->order);
    w->key_columns = sql_new(&op->arena, keys.count, sizeof *w->key_columns);
    for (uint32_t i = 0; i < keys.count; i++) {
        w->key_columns[i] = store(w, keys.items[i]);
    }
    w->calls = sql_new(&op->arena, plan->calls.count, sizeof *w->calls);
    w->call_columns = sql_new(&op->arena, plan->calls.count, sizeof *w->call_columns);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        prepare_call(w, i);
    }
    sql_rows_init_for(op, &w->rows, w->stored);
    sql_rows_init_for(op, &w->spare, w->stored);
}

/* The first row of the span whose keys differ from those of the row before it, or its end. */
static size_t find_change(const struct window *w, const size_t *keys, size_t key_count,
                          struct sql_span span)
{
    for (size_t i = 0; i < key_count; i++) {
        const struct sql_rows_column *c = &w->rows.columns[keys[i]];
        size_t row = span.start;
        while (row < span.end && c->nulls[row] == c->nulls[row - 1] &&
               (c->values[row].integer == c->values[row - 1].integer ||
                sql_compare(c->type, c->values[row], c->values[row - 1]) == 0)) {
            row++;
        }
        span.end = row;
    }
    return span.end;
}

/* Like find_change(), but searches in doubling steps, so that the cost does not depend on how far
 * the first key stays unchanged. */
static size_t find_next_change(const struct window *w, const size_t *keys, size_t key_count,
                               struct sql_span span)
{
    for (size_t step = key_count > 1 ? 1 : span.end; span.start < span.end; step *= 2) {
        size_t end = span.end - span.start > step ? span.start + step : span.end;
        span.start = find_change(w, keys, key_count, (struct sql_span){span.start, end});
        if (span.start < end) {
            return span.start;
        }
    }
    return span.end;
}

static void find_groups(struct window *w)
{
    struct sql_partition *p = &w->partition;
    const size_t *keys = w->key_columns + first_call(w)->partition.count;
    size_t key_count = first_call(w)->order.count;
    size_t end = w->first + p->count;
    sql_arena_reset(&w->groups);
    uint32_t *groups = sql_take(&w->groups, ((key_count > 0 ? p->count : 1) + 1) * sizeof *groups);
    p->group_count = 0;
    for (size_t row = w->first; row < end;
         row = find_next_change(w, keys, key_count, (struct sql_span){row + 1, end})) {
        groups[p->group_count++] = (uint32_t)(row - w->first);
    }
    groups[p->group_count] = (uint32_t)p->count;
    p->groups = groups;
}

static struct sql_vector partition_column(const struct window *w, size_t column)
{
    return column != SIZE_MAX ? sql_rows_vector(&w->rows, column, w->first)
                              : (struct sql_vector){0};
}

/* Starts the partition at 'position'. False: its end has not been read yet, or no row is left. */
static bool start_partition(struct window *w)
{
    if (w->position == w->rows.count) {
        return false;
    }
    size_t key_count = first_call(w)->partition.count;
    size_t from = w->scanned > w->position ? w->scanned : w->position + 1;
    w->scanned =
        find_next_change(w, w->key_columns, key_count, (struct sql_span){from, w->rows.count});
    if (w->scanned == w->rows.count && !w->input_ended) {
        return false;
    }
    w->first = w->position;
    w->partition.count = w->scanned - w->first;
    w->partition.key =
        partition_column(w, first_call(w)->order.count > 0 ? w->key_columns[key_count] : SIZE_MAX);
    if (w->needs_groups) {
        find_groups(w);
    }
    for (uint32_t i = 0; i < w->op.plan->calls.count; i++) {
        struct sql_window_call *c = &w->calls[i];
        const size_t *columns = w->call_columns[i];
        size_t count = c->plan->call->args.count;
        for (size_t arg = 0; arg < count; arg++) {
            c->args[arg] = partition_column(w, columns[arg]);
        }
        c->filter = partition_column(w, columns[count]);
        c->bounds[0] = partition_column(w, columns[count + 1]);
        c->bounds[1] = partition_column(w, columns[count + 2]);
        c->progress = (struct sql_window_progress){0};
        c->state = NULL;
    }
    return true;
}

static void drop_finished_rows(struct window *w)
{
    struct sql_vector *rest = sql_take(&w->op.scratch, w->stored.count * sizeof *rest);
    for (uint32_t i = 0; i < w->stored.count; i++) {
        rest[i] = sql_rows_vector(&w->rows, i, w->position);
    }
    sql_rows_append(&w->spare, rest, NULL, w->rows.count - w->position);
    struct sql_rows emptied = w->rows;
    w->rows = w->spare;
    w->spare = emptied;
    sql_clear_rows(&w->spare);
    w->scanned -= w->position;
    w->position = 0;
    w->first = 0;
    w->partition.count = 0;
}

static bool read_partition(struct window *w)
{
    while (!start_partition(w)) {
        if (w->input_ended) {
            return false;
        }
        if (w->position > 0) {
            drop_finished_rows(w);
        }
        size_t count = sql_pull_left(&w->op);
        w->input_ended = count == 0;
        if (count > 0) {
            sql_rows_append(&w->rows, sql_eval_all(&w->op, w->stored, count), NULL, count);
        }
        sql_arena_reset(&w->op.scratch);
        if (sql_failed(w->op.run->context)) {
            return false;
        }
    }
    return true;
}

static size_t rows_left(const struct window *w)
{
    return w->first + w->partition.count - w->position;
}

static size_t window_next(struct sql_operator *op)
{
    struct window *w = (struct window *)op;
    const struct sql_plan *plan = op->plan;
    if (!op->started) {
        prepare(w);
    }
    if (rows_left(w) == 0 && !read_partition(w)) {
        return 0;
    }
    size_t size = w->input_columns != NULL ? 1 : sql_batch_size(w->rows.count - w->position);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        w->calls[i].values = sql_new(&op->scratch, size, sizeof(union sql_value));
        w->calls[i].nulls = sql_new(&op->scratch, size, 1);
    }
    size_t count = 0;
    while (count < size && (rows_left(w) > 0 || start_partition(w))) {
        size_t more = rows_left(w) < size - count ? rows_left(w) : size - count;
        struct sql_span rows = {w->position - w->first, w->position - w->first + more};
        for (uint32_t i = 0; i < plan->calls.count; i++) {
            sql_window_compute(&w->partition, &w->calls[i], rows, count);
        }
        w->position += more;
        count += more;
    }
    for (uint32_t i = 0; i < plan->columns.count; i++) {
        if (w->output_columns[i] != SIZE_MAX) {
            sql_emit_stored(op, plan->columns.items[i], &w->rows, w->output_columns[i],
                            w->position - count);
        }
    }
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        const struct sql_window_call *c = &w->calls[i];
        struct sql_vector v = {c->values, memchr(c->nulls, 1, count) != NULL ? c->nulls : NULL};
        sql_emit(op, c->plan->results.items[0], v, c->plan->call->type, count);
    }
    return count;
}

static void window_close(struct sql_operator *op)
{
    struct window *w = (struct window *)op;
    for (uint32_t i = 0; w->calls != NULL && i < op->plan->calls.count; i++) {
        sql_arena_deinit(&w->calls[i].state_arena);
    }
    sql_arena_deinit(&w->groups);
    sql_rows_deinit(&w->rows);
    sql_rows_deinit(&w->spare);
}

const struct sql_operator_type sql_window_operator = {sizeof(struct window), window_next,
                                                      window_close};
