/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the user which committed rows a shorter retention expires. The rows are counted before the
 * change, since they may expire at once, and reported when it has succeeded. */
#ifndef TIDEMARK_SQL_TABLES_EXPIRING_ROWS_H
#define TIDEMARK_SQL_TABLES_EXPIRING_ROWS_H

#include "sql/session/sql_statement_kind.h"

/* The warning for a change of a table or materialized view, in the statement's arena. NULL: no
 * further row expires. It never fails the statement. */
const char *expiring_rows_describe(struct sql_execution *x, const struct table *before,
                                   const struct table *after);
/* Sends that warning, unless the statement has failed. NULL is fine. */
void expiring_rows_report(struct sql_execution *x, const char *warning);

#endif
