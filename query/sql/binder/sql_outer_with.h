/* SPDX-License-Identifier: Apache-2.0 */
/* The items of a WITH clause that all queries of a statement share (session/with_statement.h).
 *
 * A reference to an item either inlines its query as a subquery, or reads its materialized rows. */
#ifndef TIDEMARK_SQL_BINDER_SQL_OUTER_WITH_H
#define TIDEMARK_SQL_BINDER_SQL_OUTER_WITH_H

#include "sql/parser/sql_ast.h"
#include "sql/types/sql_rows.h"

struct sql_outer_with {
    struct sql_outer_with *previous; /* the last item that this one can read; may be NULL */
    const struct sql_with *with;
    const struct sql_select *inlined; /* the query to inline; NULL: the rows are materialized */
    const struct sql_column *columns; /* NULL: a data-modifying item without RETURNING */
    size_t column_count;
    /* The item's times must not be rounded to microseconds; see bind_times.c. */
    bool has_nanoseconds;

    /* Set by the binder. */
    uint32_t read_position; /* text position of a reference to the item; 0: none */
    bool is_read_again;     /* the item is also read at another position, or in a subquery */
};

struct sql_with_rows {
    const struct sql_with_rows *previous;
    const struct sql_with *with;
    struct sql_rows rows;
};

#endif
