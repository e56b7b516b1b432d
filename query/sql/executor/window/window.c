/* SPDX-License-Identifier: Apache-2.0 */
/* The window operator. The rows of a partition must be adjacent in its input, and in the window's
 * order. It holds one partition and the rest of the batch in which that partition ends. A
 * partition that exceeds the memory of an operator goes to disk, except for its last rows.
 *
 * Arguments are evaluated once for each input row. PostgreSQL evaluates them whenever a function
 * needs them, which shows if they have effects. Such a call is lazy: the operator stores its whole
 * input, evaluates at each use, and outputs one row at a time. */
#include "sql/executor/spill/sql_spill.h"
#include "sql/executor/window/partition.h"
#include "sql/planner/effects.h"

struct window {
    struct sql_operator op;
    struct sql_list stored; /* the distinct expressions that the operator needs of each row */
    struct sql_rows rows;
    struct sql_rows spare; /* takes the unfinished partition when the earlier ones are dropped */
    /* Index in 'rows' of each output column; SIZE_MAX for a window function's result. */
    size_t *output_columns;
    size_t *key_columns; /* the partition keys, then the order keys */
    /* Index in 'rows' of each input column; NULL unless a call is evaluated lazily. */
    size_t *input_columns;
    struct sql_window_call *calls;
    bool input_ended;
    struct sql_partition partition;
    size_t rows_left; /* rows of the partition that are still to be output */
    size_t next;      /* index in 'rows' of the first row that no partition has yet */
    size_t scanned;   /* no partition starts between 'next' and this index */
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

struct sql_vector sql_window_eval(struct sql_partition *p, const struct sql_expr *e, size_t row)
{
    struct window *w = (struct window *)p->op;
    struct sql_list columns = w->op.plan->left->columns;
    size_t index = sql_partition_seek(p, row);
    for (uint32_t i = 0; i < columns.count; i++) {
        sql_emit_stored(&w->op, columns.items[i], p->current.rows, w->input_columns[i], index);
    }
    return sql_eval(&w->op, e, sql_all_rows(1));
}

static void prepare_call(struct window *w, size_t index)
{
    struct sql_operator *op = &w->op;
    struct sql_window_call *c = &w->calls[index];
    c->plan = op->plan->calls.items[index];
    c->is_lazy = is_lazy(op->run->program, c->plan);
    if (c->is_lazy && w->input_columns == NULL) {
        store_input(w);
    }
    struct sql_list args = c->plan->call->args;
    c->args = sql_new(&op->arena, args.count, sizeof *c->args);
    for (uint32_t i = 0; i < args.count; i++) {
        c->args[i] = store(w, c->is_lazy ? NULL : args.items[i]);
    }
    c->filter = store(w, c->is_lazy ? NULL : c->plan->filter);
    c->bounds[0] = store(w, c->plan->bounds[0]);
    c->bounds[1] = store(w, c->plan->bounds[1]);
    c->keys = w->key_columns + first_call(w)->partition.count;
    sql_invocation_init(&c->invocation, op, c->plan->call, &op->arena);
    sql_frame_prepare(op, c);
    if (c->plan->call->function->aggregate != NULL) {
        c->aggregate = sql_window_aggregate_open(&w->partition, c);
    }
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

/* Starts the output of the next partition. False: its end has not been read yet, or no row is left. */
static bool start_partition(struct window *w)
{
    if (w->next == w->rows.count) {
        return false;
    }
    size_t key_count = first_call(w)->partition.count;
    size_t from = w->scanned > w->next ? w->scanned : w->next + 1;
    w->scanned =
        find_next_change(w, w->key_columns, key_count, (struct sql_span){from, w->rows.count});
    if (w->scanned == w->rows.count && !w->input_ended) {
        return false;
    }
    sql_partition_finish(&w->partition, &w->rows, (struct sql_span){w->next, w->scanned});
    w->rows_left = w->partition.count;
    w->next = w->scanned;
    for (uint32_t i = 0; i < w->op.plan->calls.count; i++) {
        w->calls[i].progress = (struct sql_window_progress){0};
    }
    return true;
}

/* Drops the rows before 'next'. */
static void drop_finished_rows(struct window *w)
{
    struct sql_vector *rest = sql_take(&w->op.scratch, w->stored.count * sizeof *rest);
    for (uint32_t i = 0; i < w->stored.count; i++) {
        rest[i] = sql_rows_vector(&w->rows, i, w->next);
    }
    sql_rows_append(&w->spare, rest, NULL, w->rows.count - w->next);
    struct sql_rows emptied = w->rows;
    w->rows = w->spare;
    w->spare = emptied;
    sql_clear_rows(&w->spare);
    w->scanned -= w->next;
    w->next = 0;
}

/* Moves the rows of the unfinished partition to disk if they need too much memory. The last row
 * stays, to be compared with the row after it. */
static void limit_memory(struct window *w)
{
    bool has_page = w->partition.pages != NULL && w->rows.count > SQL_LIMIT_BATCH_ROWS;
    bool is_large = sql_spill_wanted(w->op.run->context, sql_rows_size(&w->rows), 0);
    if (w->rows.count < 2 || !(has_page || is_large)) {
        return;
    }
    w->next = w->rows.count - 1;
    sql_partition_spill(&w->partition, &w->rows, w->next);
    drop_finished_rows(w);
    if (is_large) { /* frees the capacity that the spilled rows had */
        sql_rows_deinit(&w->spare);
        sql_rows_init_for(&w->op, &w->spare, w->stored);
    }
}

static bool read_partition(struct window *w)
{
    sql_partition_clear(&w->partition);
    while (!start_partition(w)) {
        if (w->input_ended) {
            return false;
        }
        if (w->next > 0) {
            drop_finished_rows(w);
        }
        limit_memory(w);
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

/* Computes the results of up to 'size' rows, and returns their number. Partitions that are in
 * memory share a batch. */
static size_t compute_batch(struct window *w, size_t size)
{
    struct sql_partition *p = &w->partition;
    size_t count = 0;
    do {
        size_t start = p->count - w->rows_left;
        size_t more = w->rows_left < size - count ? w->rows_left : size - count;
        for (uint32_t i = 0; i < w->op.plan->calls.count; i++) {
            sql_window_compute(p, &w->calls[i], (struct sql_span){start, start + more}, count);
        }
        w->rows_left -= more;
        count += more;
        if (count == size || p->pages != NULL) {
            break;
        }
        sql_partition_clear(p);
    } while (start_partition(w));
    return count;
}

static size_t window_next(struct sql_operator *op)
{
    struct window *w = (struct window *)op;
    const struct sql_plan *plan = op->plan;
    if (!op->started) {
        prepare(w);
    }
    if (w->rows_left == 0 && !read_partition(w)) {
        return 0;
    }
    struct sql_partition *p = &w->partition;
    size_t row = p->count - w->rows_left;
    size_t first = sql_partition_seek(p, row);
    size_t size = w->input_columns != NULL ? 1 : sql_batch_size(p->current.rows->count - first);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        w->calls[i].values = sql_new(&op->scratch, size, sizeof(union sql_value));
        w->calls[i].nulls = sql_new(&op->scratch, size, 1);
    }
    size_t count = compute_batch(w, size);
    if (p->pages != NULL) { /* the calls have moved to other pages */
        first = sql_partition_seek(p, row);
    }
    if (sql_failed(op->run->context)) {
        return 0;
    }
    for (uint32_t i = 0; i < plan->columns.count; i++) {
        if (w->output_columns[i] != SIZE_MAX) {
            sql_emit_stored(op, plan->columns.items[i], p->current.rows, w->output_columns[i],
                            first);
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
        sql_window_aggregate_close(w->calls[i].aggregate);
    }
    sql_partition_clear(&w->partition);
    sql_rows_deinit(&w->rows);
    sql_rows_deinit(&w->spare);
}

const struct sql_operator_type sql_window_operator = {sizeof(struct window), window_next,
                                                      window_close};
