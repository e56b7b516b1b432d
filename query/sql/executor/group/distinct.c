/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the first row of each key, for aggregates with DISTINCT and for the DISTINCT operator.
 *
 * The operator keeps the order of its input. It numbers the rows that spill to disk, and sorts the
 * distinct ones among them by that number. If it outputs only its keys and all are wanted, it reads its
 * input on all cores. */
#include "sql/executor/group/groups.h"
#include "sql/executor/sort/sql_sorter.h"
#include "sql/executor/sql_slices.h"

void sql_first_rows_init(struct sql_first_rows *f, struct sql_operator *op, struct sql_list columns,
                         size_t key_count)
{
    f->overflow = (struct sql_overflow){.op = op, .columns = columns, .key_count = key_count};
    sql_rows_init(&f->seen.keys, op->run->context, sql_types_of(&op->scratch, columns), key_count);
}

void sql_first_rows_deinit(struct sql_first_rows *f)
{
    sql_key_table_deinit(&f->seen);
    sql_overflow_deinit(&f->overflow);
}

struct sql_selection sql_first_rows_add(struct sql_first_rows *f, const struct sql_vector *columns,
                                        size_t count)
{
    struct sql_operator *op = f->overflow.op;
    if (!sql_overflow_is_on(&f->overflow)) {
        sql_key_table_reserve_ahead(&f->seen, count, 0);
        struct sql_selection s = sql_select_new_rows(op, &f->seen, columns, count);
        if (s.count > 0) {
            sql_overflow_check(&f->overflow, sql_key_table_size(&f->seen));
        }
        return s;
    }
    uint32_t *rows = sql_take(&op->scratch, count * sizeof *rows);
    sql_key_table_find(&f->seen, columns, count, false, rows);
    size_t unknown = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool is_unknown = rows[i] == SQL_NO_ROW;
        rows[unknown] = i;
        unknown += (size_t)is_unknown;
    }
    sql_partitions_write(&f->overflow.writing, columns, rows, unknown);
    return (struct sql_selection){rows, 0};
}

struct sql_selection sql_first_rows_next(struct sql_first_rows *f,
                                         const struct sql_vector **columns)
{
    struct sql_overflow *o = &f->overflow;
    while (sql_continue(o->op->run->context)) {
        sql_arena_reset(&o->op->scratch);
        size_t count = o->reading != NULL ? sql_spill_read(o->reading, columns) : 0;
        struct sql_selection s =
            count > 0 ? sql_first_rows_add(f, *columns, count) : sql_all_rows(0);
        if (s.count > 0) {
            return s;
        }
        if (count == 0) {
            sql_key_table_empty(&f->seen, sql_overflow_is_on(o));
            if (!sql_overflow_next(o)) {
                break;
            }
        }
    }
    return sql_all_rows(0);
}

/* --- the operator --- */

struct distinct {
    struct sql_operator op;
    struct sql_expr number;
    struct sql_list columns; /* the keys, the number of the row, and the other output columns */
    struct sql_first_rows firsts;
    int64_t numbered;
    struct sql_slices slices;
    bool outputs_keys; /* the output comes from the stored keys, and not from the input batch */
    size_t position;   /* the next stored key to output */
    /* Sorts spilled rows by input position; holds that position and the output columns. */
    struct sql_sorter *sorter;
};

static void prepare(struct distinct *d)
{
    struct sql_operator *op = &d->op;
    d->number.type = SQL_INT8;
    sql_list_extend(&op->arena, &d->columns, op->plan->values);
    sql_list_add(&op->arena, &d->columns, &d->number);
    for (uint32_t i = 0; i < op->plan->columns.count; i++) {
        if (sql_expr_find(op->plan->values, op->plan->columns.items[i]) == SIZE_MAX) {
            sql_list_add(&op->arena, &d->columns, op->plan->columns.items[i]);
        }
    }
    sql_first_rows_init(&d->firsts, op, d->columns, op->plan->values.count);
    sql_overflow_check(&d->firsts.overflow, SQL_SPILL_SIZE_MIN);
}

static struct sql_vector number_rows(struct distinct *d, size_t count)
{
    union sql_value *numbers = sql_take(&d->op.scratch, count * sizeof *numbers);
    for (size_t i = 0; i < count; i++) {
        numbers[i].integer = d->numbered++;
    }
    return (struct sql_vector){numbers, NULL};
}

static size_t add_batch(struct distinct *d, size_t count)
{
    struct sql_operator *op = &d->op;
    struct sql_vector *vectors = sql_new(&op->scratch, d->columns.count, sizeof *vectors);
    for (uint32_t i = 0; i < d->columns.count; i++) {
        if (d->columns.items[i] != &d->number) {
            vectors[i] = sql_eval(op, d->columns.items[i], sql_all_rows(count));
        } else if (sql_overflow_is_on(&d->firsts.overflow)) {
            vectors[i] = number_rows(d, count);
        }
    }
    struct sql_selection s = sql_first_rows_add(&d->firsts, vectors, count);
    if (s.count > 0 && s.count < count && !d->outputs_keys) {
        sql_emit_selected(op, op->plan->columns, sql_eval_all(op, op->plan->columns, count), s.rows,
                          s.count);
    }
    return s.count;
}

static size_t add_distinct_keys(struct sql_operator *op, size_t count)
{
    struct distinct *d = (struct distinct *)op;
    if (d->columns.count == 0) {
        prepare(d);
        d->outputs_keys = true;
    }
    (void)add_batch(d, count);
    sql_arena_reset(&op->scratch);
    return sql_overflow_is_on(&d->firsts.overflow) ? SIZE_MAX : sql_key_table_size(&d->firsts.seen);
}

/* Makes the stored keys from 'first' on the current batch, and returns its size. */
static size_t emit_distinct_keys(struct sql_operator *op, const struct sql_rows *keys, size_t first)
{
    for (uint32_t i = 0; i < op->plan->values.count; i++) {
        sql_emit_stored(op, op->plan->values.items[i], keys, i, first);
    }
    return sql_batch_size(keys->count - first);
}

static void merge_distinct_keys(struct sql_operator *op, struct sql_operator *copy)
{
    const struct sql_rows *keys = &((struct distinct *)copy)->firsts.seen.keys;
    for (size_t first = 0; first < keys->count && sql_continue(op->run->context);
         first += SQL_LIMIT_BATCH_ROWS) {
        (void)add_distinct_keys(op, emit_distinct_keys(op, keys, first));
    }
}

static bool can_output_keys(const struct distinct *d)
{
    struct sql_list keys = d->op.plan->values;
    bool can = d->op.wanted == SIZE_MAX && !d->op.run->program->is_volatile &&
               d->columns.count == keys.count + 1;
    for (uint32_t i = 0; can && i < keys.count; i++) {
        can = sql_expr_at(keys, i)->kind == SQL_EXPR_COLUMN;
    }
    return can;
}

/* These two output the next rows that were not spilled. */
static size_t next_distinct_keys(struct distinct *d)
{
    static const struct sql_reducer reducer = {.add = add_distinct_keys,
                                               .merge = merge_distinct_keys};
    struct sql_operator *op = &d->op;
    const struct sql_rows *keys = &d->firsts.seen.keys;
    for (size_t count = 1; count > 0 && d->position == keys->count;) {
        d->slices.is_decided |= sql_overflow_is_on(&d->firsts.overflow);
        count = sql_slices_pull(&d->slices, op, &reducer);
        if (count > 0) {
            (void)add_distinct_keys(op, count);
        }
    }
    size_t count = emit_distinct_keys(op, keys, d->position);
    d->position += count;
    return count;
}

static size_t next_distinct_rows(struct distinct *d)
{
    for (size_t count = sql_pull_left(&d->op); count > 0; count = sql_pull_left(&d->op)) {
        size_t kept = add_batch(d, count);
        if (kept > 0) {
            return kept;
        }
        sql_arena_reset(&d->op.scratch);
    }
    return 0;
}

static void sort_overflow(struct distinct *d)
{
    struct sql_operator *op = &d->op;
    struct sql_list outputs = op->plan->columns;
    struct sql_list sorted = {0};
    sql_list_add(&op->arena, &sorted, &d->number);
    sql_list_extend(&op->arena, &sorted, outputs);
    size_t *sources = sql_take(&op->arena, sorted.count * sizeof *sources);
    sources[0] = op->plan->values.count;
    for (size_t i = 0, other = sources[0]; i < outputs.count; i++) {
        size_t key = sql_expr_find(op->plan->values, outputs.items[i]);
        sources[i + 1] = key != SIZE_MAX ? key : ++other;
    }
    struct sql_sort_key *by_number = sql_new(&op->arena, 1, sizeof *by_number);
    struct sql_list keys = {0};
    by_number->value = &d->number;
    sql_list_add(&op->arena, &keys, by_number);
    d->sorter = sql_sorter_open(op, sql_types_of(&op->arena, sorted), sorted.count, keys, SIZE_MAX);
    struct sql_vector *vectors = sql_take(&op->arena, sorted.count * sizeof *vectors);
    const struct sql_vector *columns = NULL;
    for (struct sql_selection s = sql_first_rows_next(&d->firsts, &columns); s.count > 0;
         s = sql_first_rows_next(&d->firsts, &columns)) {
        for (uint32_t i = 0; i < sorted.count; i++) {
            vectors[i] = columns[sources[i]];
        }
        sql_sorter_add(d->sorter, vectors, s.rows, s.count);
    }
}

static size_t distinct_next(struct sql_operator *op)
{
    struct distinct *d = (struct distinct *)op;
    if (!op->started) {
        prepare(d);
        d->outputs_keys = can_output_keys(d);
    }
    if (d->sorter == NULL) {
        size_t kept = d->outputs_keys ? next_distinct_keys(d) : next_distinct_rows(d);
        if (kept > 0) {
            return kept;
        }
    }
    if (sql_overflow_is_on(&d->firsts.overflow) && d->sorter == NULL) {
        sort_overflow(d);
    }
    const struct sql_vector *vectors = NULL;
    size_t count = d->sorter != NULL ? sql_sorter_read(d->sorter, &vectors) : 0;
    if (count > 0) {
        sql_emit_selected(op, op->plan->columns, vectors + 1, NULL, count);
    }
    return count;
}

static void distinct_close(struct sql_operator *op)
{
    struct distinct *d = (struct distinct *)op;
    sql_slices_deinit(&d->slices);
    sql_first_rows_deinit(&d->firsts);
    sql_sorter_close(d->sorter);
}

const struct sql_operator_type sql_distinct_operator = {sizeof(struct distinct), distinct_next,
                                                        distinct_close};
