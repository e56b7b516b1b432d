/* SPDX-License-Identifier: Apache-2.0 */
/* The operator for ORDER BY. */
#include "sql/executor/sort/top_groups.h"
#include "sql/executor/sql_slices.h"

enum { SHARED_NEEDED_MAX = 64 * 1024 }; /* most rows that each thread may keep for a LIMIT */

struct sort {
    struct sql_operator op;
    struct sql_list stored; /* the sort keys, then the other output columns */
    size_t needed;
    struct sql_sorter *sorter;
    struct sql_slices slices;
    size_t memory_before; /* the context's memory use when the sorter was opened */
};

static void prepare(struct sort *s)
{
    struct sql_operator *op = &s->op;
    size_t offset = 0;
    s->needed = sql_rows_needed(op, &offset);
    sql_add_key_values(&op->arena, &s->stored, op->plan->order);
    struct sql_list keys = s->stored;
    for (uint32_t i = 0; i < op->plan->columns.count; i++) {
        if (sql_expr_find(keys, op->plan->columns.items[i]) == SIZE_MAX) {
            sql_list_add(&op->arena, &s->stored, op->plan->columns.items[i]);
        }
    }
    s->memory_before = op->run->context->memory_used;
    s->sorter = sql_sorter_open(op, sql_types_of(&op->scratch, s->stored), s->stored.count,
                                op->plan->order, s->needed);
}

static size_t add_batch(struct sql_operator *op, size_t count)
{
    struct sort *s = (struct sort *)op;
    if (s->sorter == NULL) {
        prepare(s);
    }
    sql_sorter_add(s->sorter, sql_eval_all(op, s->stored, count), NULL, count);
    sql_arena_reset(&op->scratch);
    size_t used = op->run->context->memory_used;
    return used > s->memory_before ? used - s->memory_before : 0;
}

static void merge_slice(struct sql_operator *op, struct sql_operator *copy)
{
    struct sql_sorter *from = ((struct sort *)copy)->sorter;
    const struct sql_vector *vectors = NULL;
    for (size_t count = sql_sorter_read(from, &vectors); count > 0;
         count = sql_sorter_read(from, &vectors)) {
        sql_sorter_add(((struct sort *)op)->sorter, vectors, NULL, count);
    }
}

/* Whether few of the rows that are read will be kept. */
static bool keeps_few(const struct sort *s)
{
    const struct sql_plan *input = s->op.plan->left;
    while (input->kind == SQL_PLAN_PROJECT) {
        input = input->left;
    }
    return s->needed <= SHARED_NEEDED_MAX || input->kind == SQL_PLAN_TOP ||
           input->kind == SQL_PLAN_FILTER;
}

static void load(struct sort *s)
{
    static const struct sql_reducer reducer = {.add = add_batch, .merge = merge_slice};
    struct sql_operator *op = &s->op;
    prepare(s);
    s->slices.is_decided = op->plan->ordered_scan != NULL || !keeps_few(s);
    size_t seen = 0;
    for (size_t count = sql_slices_pull(&s->slices, op, &reducer); count > 0;
         count = sql_slices_pull(&s->slices, op, &reducer)) {
        (void)add_batch(op, count);
        if (seen == 0 && s->needed <= SHARED_NEEDED_MAX) {
            sql_top_groups_offer(op, s->sorter);
        }
        seen += count;
        if (op->plan->ordered_scan != NULL) {
            op->run->notices[op->plan->ordered_scan->id].has_enough = seen >= s->needed;
        }
    }
    sql_slices_deinit(&s->slices);
    sql_operator_close(op->left);
    op->left = NULL;
}

static size_t sort_next(struct sql_operator *op)
{
    struct sort *s = (struct sort *)op;
    if (!op->started) {
        load(s);
    }
    const struct sql_vector *vectors = NULL;
    size_t count = sql_sorter_read(s->sorter, &vectors);
    for (uint32_t i = 0; count > 0 && i < s->stored.count; i++) {
        const struct sql_expr *e = s->stored.items[i];
        if (e->kind == SQL_EXPR_COLUMN) {
            sql_emit(op, e, vectors[i], e->type, count);
        }
    }
    return count;
}

static void sort_close(struct sql_operator *op)
{
    struct sort *s = (struct sort *)op;
    sql_slices_deinit(&s->slices);
    sql_sorter_close(s->sorter);
}

const struct sql_operator_type sql_sort_operator = {sizeof(struct sort), sort_next, sort_close};
