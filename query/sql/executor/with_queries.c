/* SPDX-License-Identifier: Apache-2.0 */
/* The queries of WITH that are read more than once, and recursive queries.
 *
 * Both compute only the rows that a reader asks for, so LIMIT ends an endless recursion.
 *
 * When the rows of a shared query have used up their memory, the further rows go to disk. A spill
 * cannot be read while it is written, so those are computed ahead, in segments of doubling size. */
#include "sql/executor/spill/sql_spill.h"
#include "sql/planner/joins/join_planning.h"

enum { SEGMENTS_MAX = 48 };

/* The rows that a query of WITH has produced so far. */
struct sql_store {
    struct sql_rows rows;
    struct sql_operator *source;
    struct sql_spill *segments[SEGMENTS_MAX]; /* the rows after 'rows' */
    size_t segment_count;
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
    for (size_t i = 0; i < w->store.segment_count; i++) {
        sql_spill_close(w->store.segments[i]);
    }
}

const struct sql_operator_type sql_with_operator = {sizeof(struct with), with_next, with_close};

struct reader {
    struct sql_operator op;
    size_t position; /* among the rows in memory */
    size_t segment_index;
    struct sql_spill *segment; /* reads that segment; NULL: not opened yet */
};

/* The rows outlive the operators that read them, so they get only half of the budget. Computing
 * ahead could add side effects, or never end in a recursion. */
static bool must_spill(const struct sql_operator *reader, const struct sql_store *store)
{
    size_t size = sql_rows_size(&store->rows);
    return store->segment_count > 0 ||
           (store->rows.count >= SQL_LIMIT_BATCH_ROWS &&
            size > sql_spill_budget(reader->run->context, size, 0) / 2 &&
            !reader->run->program->has_effects &&
            !sql_plan_may_fail(reader->plan, SQL_OVERFLOWS_NONE));
}

static void write_segment(struct sql_operator *op, struct sql_store *store)
{
    struct sql_list columns = op->plan->shared->columns;
    CHECK(store->segment_count < SEGMENTS_MAX);
    struct sql_spill *s = sql_spill_open(op, sql_types_of(&op->scratch, columns), columns.count);
    uint64_t batch_count = UINT64_C(1) << store->segment_count;
    store->segments[store->segment_count++] = s;
    for (uint64_t i = 0; i < batch_count; i++) {
        size_t count = sql_pull(store->source);
        if (count == 0) {
            break;
        }
        sql_spill_write(s, sql_eval_all(op, columns, count), NULL, count);
        sql_arena_reset(&op->scratch);
    }
    sql_spill_finish(s);
}

static size_t read_segments(struct reader *r, struct sql_store *store)
{
    struct sql_operator *op = &r->op;
    while (sql_continue(op->run->context) &&
           (r->segment_index < store->segment_count || !store->source->ended)) {
        if (r->segment_index == store->segment_count) {
            write_segment(op, store);
        }
        if (r->segment == NULL) {
            r->segment =
                sql_spill_open_reader(op, sql_types_of(&op->scratch, op->plan->shared->columns),
                                      store->segments[r->segment_index]);
        }
        const struct sql_vector *vectors = NULL;
        size_t count = sql_spill_read(r->segment, &vectors);
        if (count > 0) {
            sql_emit_selected(op, op->plan->defined, vectors, NULL, count);
            return count;
        }
        sql_spill_close(r->segment);
        r->segment = NULL;
        r->segment_index++;
    }
    return 0;
}

/* Outputs the next rows without a copy. No row may be added any more, since that moves them. */
static size_t read_in_place(struct reader *r, const struct sql_rows *rows)
{
    size_t count = sql_batch_size(rows->count - r->position);
    for (uint32_t i = 0; i < rows->width; i++) {
        sql_emit_stored(&r->op, r->op.plan->defined.items[i], rows, i, r->position);
    }
    r->position += count;
    return count;
}

static size_t shared_next(struct sql_operator *op)
{
    struct reader *r = (struct reader *)op;
    const struct sql_shared *shared = op->plan->shared;
    struct sql_store *store = op->run->stores[shared->index];
    store->source->wanted = sql_wanted_of_input(op);
    if (r->position == store->rows.count && must_spill(op, store)) {
        return read_segments(r, store);
    }
    if (store->source->ended) {
        return read_in_place(r, &store->rows);
    }
    size_t count = r->position == store->rows.count ? sql_pull(store->source) : 0;
    if (count > 0) {
        sql_rows_append(&store->rows, sql_eval_all(op, shared->columns, count), NULL, count);
    }
    return sql_emit_defined(op, &store->rows, &r->position);
}

static void shared_close(struct sql_operator *op)
{
    sql_spill_close(((struct reader *)op)->segment);
}

const struct sql_operator_type sql_sliced_operator = {sizeof(struct reader), shared_next,
                                                      shared_close};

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
