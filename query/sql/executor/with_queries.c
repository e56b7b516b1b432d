/* SPDX-License-Identifier: Apache-2.0 */
/* The queries of WITH that are read more than once, and recursive queries.
 *
 * Both compute only the rows that a reader asks for, so LIMIT ends an endless recursion. */
#include "sql/executor/executor.h"

/* The rows that a query of WITH has produced so far. */
struct sql_store {
    struct sql_rows rows;
    struct sql_operator *source;
};

struct with {
    struct sql_operator op;
    struct sql_store store;
};

static size_t with_next(struct sql_operator *op)
{
    struct with *w = (struct with *)op;
    const struct sql_shared *shared = op->plan->shared;
    if (!op->started) {
        sql_rows_init_for(op, &w->store.rows, shared->columns);
        w->store.source = sql_operator_open(op->run, shared->plan);
    }
    op->run->stores[shared->index] = &w->store;
    return sql_pull_left(op);
}

static void with_close(struct sql_operator *op)
{
    struct with *w = (struct with *)op;
    sql_operator_close(w->store.source);
    sql_rows_deinit(&w->store.rows);
}

const struct sql_operator_type sql_with_operator = {sizeof(struct with), with_next, with_close};

struct reader {
    struct sql_operator op;
    size_t position;
};

static size_t shared_next(struct sql_operator *op)
{
    struct reader *r = (struct reader *)op;
    const struct sql_shared *shared = op->plan->shared;
    struct sql_store *store = op->run->stores[shared->index];
    store->source->wanted = sql_wanted_of_input(op);
    size_t count = r->position == store->rows.count ? sql_pull(store->source) : 0;
    if (count > 0) {
        sql_rows_append(&store->rows, sql_eval_all(op, shared->columns, count), NULL, count);
    }
    return sql_emit_defined(op, &store->rows, &r->position);
}

const struct sql_operator_type sql_sliced_operator = {sizeof(struct reader), shared_next, NULL};

static size_t working_next(struct sql_operator *op)
{
    return sql_emit_defined(op, op->run->working[op->plan->shared->index],
                            &((struct reader *)op)->position);
}

const struct sql_operator_type sql_working_operator = {sizeof(struct reader), working_next, NULL};

struct recursion {
    struct sql_operator op;
    struct sql_rows previous;  /* rows of the previous iteration, which the right input reads */
    struct sql_rows current;   /* rows of the current iteration */
    struct sql_key_table seen; /* all distinct rows so far, for UNION without ALL */
    bool repeating;
};

/* Outputs the new rows of a batch, and keeps them for the next iteration. */
static size_t take_rows(struct recursion *r, struct sql_list values, size_t count)
{
    struct sql_operator *op = &r->op;
    const struct sql_vector *vectors = sql_eval_all(op, values, count);
    struct sql_selection s =
        op->plan->all ? sql_all_rows(count) : sql_select_new_rows(op, &r->seen, vectors, count);
    sql_rows_append(&r->current, vectors, s.rows, s.count);
    sql_emit_selected(op, op->plan->defined, vectors, s.rows, s.count);
    return s.count;
}

static void repeat(struct recursion *r)
{
    sql_operator_close(r->op.right);
    r->op.right = NULL;
    struct sql_rows read = r->previous;
    r->previous = r->current;
    r->current = read;
    sql_clear_rows(&r->current);
    r->repeating = true;
}

static size_t recursive_next(struct sql_operator *op)
{
    struct recursion *r = (struct recursion *)op;
    const struct sql_plan *plan = op->plan;
    if (!op->started) {
        sql_rows_init_for(op, &r->previous, plan->values);
        sql_rows_init_for(op, &r->current, plan->values);
        sql_rows_init_for(op, &r->seen.keys, plan->values);
    }
    op->run->working[plan->shared->index] = &r->previous;
    size_t kept = 0;
    while (kept == 0 && !sql_failed(op->run->context)) {
        sql_arena_reset(&op->scratch);
        size_t count = r->repeating ? sql_pull_right(op) : sql_pull_left(op);
        if (count > 0) {
            kept = take_rows(r, r->repeating ? plan->right_values : plan->values, count);
        } else if (r->current.count > 0) {
            repeat(r);
        } else {
            break;
        }
    }
    return kept;
}

static void recursive_close(struct sql_operator *op)
{
    struct recursion *r = (struct recursion *)op;
    sql_rows_deinit(&r->previous);
    sql_rows_deinit(&r->current);
    sql_key_table_deinit(&r->seen);
}

const struct sql_operator_type sql_recursive_operator = {sizeof(struct recursion), recursive_next,
                                                         recursive_close};
