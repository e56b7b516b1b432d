/* SPDX-License-Identifier: Apache-2.0 */
/* The operators that pass each batch on at once: filter, projection and LIMIT. */
#include "sql/executor/executor.h"

static size_t emit_selection(struct sql_operator *op, struct sql_selection s, size_t count)
{
    if (s.count < count) {
        sql_emit_selected(op, op->plan->columns, sql_eval_all(op, op->plan->columns, count), s.rows,
                          s.count);
    }
    return s.count;
}

static size_t filter_next(struct sql_operator *op)
{
    for (size_t count = sql_pull_left(op); count > 0; count = sql_pull_left(op)) {
        struct sql_selection s = sql_eval_conditions(op, op->plan->conditions, count);
        if (s.count > 0) {
            return emit_selection(op, s, count);
        }
        sql_arena_reset(&op->scratch);
    }
    return 0;
}

const struct sql_operator_type sql_filter_operator = {sizeof(struct sql_operator), filter_next,
                                                      NULL};

static size_t project_next(struct sql_operator *op)
{
    size_t count = sql_pull_left(op);
    if (count > 0 && op->run->program->has_effects) {
        sql_announce_calls(op, count);
    }
    if (count > 0) {
        sql_emit_selected(op, op->plan->defined, sql_eval_all(op, op->plan->values, count), NULL,
                          count);
    }
    return count;
}

const struct sql_operator_type sql_project_operator = {sizeof(struct sql_operator), project_next,
                                                       NULL};

struct sql_selection sql_select_new_rows(struct sql_operator *op, struct sql_key_table *seen,
                                         const struct sql_vector *keys, size_t count)
{
    uint32_t *numbers = sql_take(&op->scratch, count * sizeof *numbers);
    size_t known = seen->keys.count;
    sql_key_table_find(seen, keys, count, true, numbers);
    size_t added = seen->keys.count - known;
    /* The first row of a new key is the last to write its place. Other keys share a spare one. */
    uint32_t *rows = sql_take(&op->scratch, (added + 1) * sizeof *rows);
    for (size_t i = added > 0 ? count : 0; i-- > 0;) {
        size_t place = numbers[i] - known;
        rows[place < added ? place : added] = (uint32_t)i;
    }
    return (struct sql_selection){rows, added};
}

struct limit {
    struct sql_operator op;
    size_t offset;
    size_t end;             /* the number of the input row after the last one to output */
    size_t seen;            /* input rows before the current batch */
    struct sql_datum *last; /* WITH TIES: the keys of the last row within the limit */
    bool full;
};

/* Moves the end past the rows of the batch that tie with the last row within the limit. */
static void extend_over_ties(struct limit *l, size_t count)
{
    struct sql_list order = l->op.plan->order;
    struct sql_list values = {0};
    sql_add_key_values(&l->op.scratch, &values, order);
    const struct sql_vector *keys = sql_eval_all(&l->op, values, count);
    if (l->last == NULL) {
        l->last = sql_new(&l->op.arena, order.count, sizeof *l->last);
        for (uint32_t i = 0; i < order.count; i++) {
            l->last[i] = sql_datum_at(keys[i], l->end - 1 - l->seen);
            if (!l->last[i].null) {
                l->last[i].value =
                    sql_copy(&l->op.arena, sql_expr_at(values, i)->type, l->last[i].value);
            }
        }
    }
    for (; l->end < l->seen + count; l->end++) {
        for (uint32_t i = 0; i < order.count; i++) {
            if (sql_compare_datums(order.items[i], l->last[i],
                                   sql_datum_at(keys[i], l->end - l->seen)) != 0) {
                return;
            }
        }
    }
}

/* Returns how many input rows are certainly needed, including those that OFFSET skips. */
static size_t wanted_of_input(const struct limit *l)
{
    size_t skipped = l->offset > l->seen ? l->offset - l->seen : 0;
    size_t left = l->end == SIZE_MAX ? SIZE_MAX : l->end - l->seen;
    return l->op.wanted < left - skipped ? skipped + l->op.wanted : left;
}

static size_t limit_next(struct sql_operator *op)
{
    struct limit *l = (struct limit *)op;
    bool ties = op->plan->order.count > 0;
    if (!op->started) {
        l->end = sql_rows_needed(op, &l->offset);
        l->full = l->end == l->offset;
    }
    while (!l->full) {
        size_t count = sql_pull_left_for(op, wanted_of_input(l));
        if (count == 0) {
            break;
        }
        if (ties && l->seen + count >= l->end) {
            extend_over_ties(l, count);
        }
        size_t first = l->offset > l->seen ? l->offset - l->seen : 0;
        size_t end = l->end - l->seen < count ? l->end - l->seen : count;
        l->seen += count;
        l->full = ties ? l->seen > l->end : l->seen >= l->end;
        if (first < end) {
            if (first > 0) {
                sql_skip_rows(op, op->plan->columns, first);
            }
            return end - first;
        }
    }
    return 0;
}

const struct sql_operator_type sql_limit_operator = {sizeof(struct limit), limit_next, NULL};
