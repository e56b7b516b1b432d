/* SPDX-License-Identifier: Apache-2.0 */
/* The items of a WITH clause that all queries of a statement share (session/with_statement.h).
 *
 * A reader either gets the item's query as a subquery, or reads the rows that the statement has
 * kept of it. */
#ifndef TIDEMARK_SQL_BINDER_SQL_OUTER_WITH_H
#define TIDEMARK_SQL_BINDER_SQL_OUTER_WITH_H

#include "sql/parser/sql_ast.h"
#include "sql/types/sql_rows.h"

struct sql_outer_with {
    struct sql_outer_with *previous; /* the last item that this one can read; may be NULL */
    const struct sql_with *with;
    const struct sql_select *inlined; /* NULL: the rows are kept */
    const struct sql_column *columns; /* NULL: a change without RETURNING */
    size_t column_count;
    bool has_nanoseconds; /* see bind_times.c */

    /* The binder notes these. */
    uint32_t read_position; /* 0: nothing reads it */
    bool is_read_again;     /* at another position, or in a subquery */
};

struct sql_with_rows {
    const struct sql_with_rows *previous;
    const struct sql_with *with;
    struct sql_rows rows;
};

#endif
