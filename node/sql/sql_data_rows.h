/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the rows of a batch as DataRow messages, one after the other.
 *
 * Floats are printed ahead, column by column, for a strip of a few rows. The other values are
 * printed directly into the message. It runs on the connection's thread. Writing may longjmp() out
 * of the statement's guard (sql_guard.h). */
#ifndef TIDEMARK_NODE_SQL_SQL_DATA_ROWS_H
#define TIDEMARK_NODE_SQL_SQL_DATA_ROWS_H

#include "base/text/digits.h"
#include "sql/session/sql_session.h"

enum { SQL_DATA_ROWS_PRINTED_MAX = 2048 };

/* The writer's state. It borrows its arguments and needs no cleanup. */
struct sql_data_rows {
    const struct sql_context *context;
    const struct sql_shape *shape;
    const struct sql_vector *columns;
    size_t count;
    size_t next;
    /* Rows whose floats are printed in advance at a time; 0: a row has too many floats for that. */
    size_t strip_rows;
    size_t strip_start;
    size_t strip_end;
    /* 'strip_rows' formatted values for each float column. */
    struct digits_short printed[SQL_DATA_ROWS_PRINTED_MAX];
};

void sql_data_rows_init(struct sql_data_rows *r, const struct sql_context *c,
                        const struct sql_shape *shape, const struct sql_vector *columns,
                        size_t count);
/* False: the row is larger than SQL_LIMIT_ROW_SIZE, and nothing was appended. */
bool sql_data_rows_put_next(struct sql_data_rows *r, struct buf *out);

#endif
