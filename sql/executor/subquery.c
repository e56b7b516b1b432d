/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates subqueries in expressions, by running their plans once for each outer row. */
#include "sql/executor/executor.h"

static struct sql_datum read_scalar(struct sql_operator *op, const struct sql_subquery *q,
                                    struct sql_operator *root)
{
    size_t count = sql_pull(root);
    struct sql_datum datum = count > 0 ? sql_datum_at(op->run->columns[q->column->id], 0)
                                       : (struct sql_datum){.null = true};
    if (!datum.null) {
        datum.value = sql_copy(&op->scratch, q->column->type, datum.value);
    }
    if (count > 1 || sql_pull(root) > 0) {
        sql_fail(op->run->context, "21000",
                 "more than one row returned by a subquery used as an expression");
    }
    return datum;
}

static struct sql_datum read_array(struct sql_operator *op, const struct sql_subquery *q,
                                   struct sql_operator *root)
{
    struct sql_rows rows;
    sql_rows_init(&rows, op->run->context, &q->column->type, 1);
    for (size_t count = sql_pull(root); count > 0; count = sql_pull(root)) {
        sql_rows_append(&rows, &op->run->columns[q->column->id], NULL, count);
    }
    struct sql_array items = {.element = q->column->type,
                              .lower = 1,
                              .count = rows.count,
                              .values = rows.columns[0].values,
                              .nulls = rows.columns[0].nulls};
    struct sql_datum datum = {.null = sql_failed(op->run->context)};
    if (!datum.null) {
        datum.value =
            sql_copy(&op->scratch, SQL_ARRAY_OF(items.element), (union sql_value){.array = &items});
    }
    sql_rows_deinit(&rows);
    return datum;
}

static struct sql_datum run_subquery(struct sql_operator *op, const struct sql_subquery *q)
{
    struct sql_operator *root = sql_operator_open(op->run, q->plan);
    struct sql_datum datum = {0};
    if (q->kind == SQL_SUBQUERY_EXISTS) {
        datum.value.integer = sql_pull(root) > 0;
    } else {
        datum = q->kind == SQL_SUBQUERY_SCALAR ? read_scalar(op, q, root) : read_array(op, q, root);
    }
    sql_operator_close(root);
    return datum;
}

struct sql_vector sql_eval_subquery(struct sql_operator *op, const struct sql_expr *e,
                                    struct sql_selection s)
{
    struct sql_list slots = e->subquery->correlation.slots;
    struct sql_vector *args = sql_take(&op->scratch, slots.count * sizeof *args);
    for (uint32_t i = 0; i < slots.count; i++) {
        args[i] = sql_eval(op, e->args.items[i], s);
    }
    union sql_value *values = sql_new(&op->scratch, s.count, sizeof *values);
    uint8_t *nulls = sql_new(&op->scratch, s.count, 1);
    for (size_t row = 0; row < s.count && !sql_failed(op->run->context); row++) {
        for (uint32_t i = 0; i < slots.count; i++) {
            op->run->slots[sql_expr_at(slots, i)->id] = sql_datum_at(args[i], row);
        }
        struct sql_datum datum = run_subquery(op, e->subquery);
        values[row] = datum.value;
        nulls[row] = datum.null;
    }
    return (struct sql_vector){values, nulls};
}
