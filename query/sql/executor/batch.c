/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the vectors of an operator's batch, and checks them before the next operator reads them. */
#include "sql/core/sql_check.h"
#include "sql/executor/executor.h"
#include "sql/planner/sql_plan_check.h"

void sql_emit_selected(struct sql_operator *op, struct sql_list columns,
                       const struct sql_vector *vectors, const uint32_t *selection, size_t count)
{
    for (uint32_t i = 0; i < columns.count; i++) {
        const struct sql_expr *column = columns.items[i];
        sql_emit(op, column,
                 selection != NULL ? sql_gather(&op->scratch, vectors[i], selection, count)
                                   : vectors[i],
                 column->type, count);
    }
}

void sql_emit_stored(struct sql_operator *op, const struct sql_expr *column,
                     const struct sql_rows *rows, size_t index, size_t first)
{
    sql_emit(op, column, sql_rows_vector(rows, index, first), rows->columns[index].type,
             rows->count - first);
}

void sql_emit_gathered(struct sql_operator *op, const struct sql_expr *column,
                       const struct sql_rows *rows, size_t index, struct sql_selection s)
{
    sql_emit(op, column, sql_gather(&op->scratch, sql_rows_vector(rows, index, 0), s.rows, s.count),
             rows->columns[index].type, s.count);
}

void sql_skip_rows(struct sql_operator *op, struct sql_list columns, size_t count)
{
    for (uint32_t i = 0; i < columns.count; i++) {
        uint32_t id = sql_expr_at(columns, i)->id;
        struct sql_vector *v = &op->run->columns[id];
        *v = (struct sql_vector){v->values + count, v->nulls != NULL ? v->nulls + count : NULL};
        op->run->shapes[id].count -= count;
    }
}

void sql_batch_begin(struct sql_operator *op)
{
    for (uint32_t i = 0; i < op->plan->columns.count; i++) {
        op->run->shapes[((const struct sql_expr *)op->plan->columns.items[i])->id].count = 0;
    }
}

bool sql_batch_check(const struct sql_operator *op, size_t count)
{
    struct sql_context *c = op->run->context;
    bool ok = SQL_CHECK(c, count <= SQL_LIMIT_BATCH_ROWS);
    for (uint32_t i = 0; ok && i < op->plan->columns.count; i++) {
        const struct sql_expr *column = op->plan->columns.items[i];
        struct sql_vector_shape shape = op->run->shapes[column->id];
        ok = SQL_CHECK(c, shape.count >= count) &&
             SQL_CHECK(c, op->run->columns[column->id].values != NULL) &&
             SQL_CHECK(c, shape.type == column->type || sql_same_storage(shape.type, column->type));
    }
    return ok;
}
