/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of an INSERT whose VALUES are only literals and parameters.
 *
 * Such rows get no syntax tree and no plan. The parser only checks their text, and each run reads
 * that text again, directly into a row writer. An item is one of these:
 *
 *   NULL  TRUE  FALSE  -1.5e3  'text'  'text'::type  $1 */
#ifndef TIDEMARK_SQL_STATEMENTS_SQL_LITERAL_ROWS_H
#define TIDEMARK_SQL_STATEMENTS_SQL_LITERAL_ROWS_H

#include "sql/dml/sql_row_writer.h"
#include "sql/session/sql_statement_kind.h"

struct sql_literal_rows {
    struct bytes text; /* the parser's text, up to the end of the rows */
    size_t start;      /* the offset of the first row */
    size_t width;
    size_t parameter_count;
    /* For each parameter, 1 + the column of its first use; 0: unused. */
    uint32_t *parameter_columns;
};

/* Consumes a VALUES list that has only literals and parameters and is followed by nothing but an
 * optional RETURNING. Otherwise returns NULL. */
const struct sql_literal_rows *sql_literal_rows_parse(struct sql_parser *p);
/* Gives each parameter without a declared type the type of its target. */
void sql_literal_rows_bind(const struct sql_literal_rows *rows, const struct sql_targets *targets,
                           struct sql_binding *b);
bool sql_literal_rows_write(const struct sql_literal_rows *rows, const struct sql_targets *targets,
                            const enum sql_type *parameter_types, struct sql_execution *x,
                            struct sql_row_writer *w);

#endif
