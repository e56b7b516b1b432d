/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the user which committed rows a shorter retention expires. The rows are counted before the
 * change, since they may expire at once, and reported when it has succeeded. */
#ifndef TIDEMARK_SQL_TRANSACTION_RELATIONS_EXPIRING_ROWS_H
#define TIDEMARK_SQL_TRANSACTION_RELATIONS_EXPIRING_ROWS_H

#include "sql/session/sql_statement_kind.h"
#include "tsdb/catalog/table.h"

/* Returns the warning for a retention change of a table or materialized view, in the statement's
 * arena, or NULL if no additional rows expire. Never fails the statement. */
const char *expiring_rows_describe(struct sql_execution *x, const struct table *before,
                                   const struct table *after);
/* The same for the rows of 't' that are older than the last level of 'policy'. */
const char *expiring_rows_beyond_history(struct sql_execution *x, const struct table *t,
                                         const struct history_policy *policy);
/* Sends such a warning, unless it is NULL or the statement has failed. */
void expiring_rows_report(struct sql_execution *x, const char *warning);

/* Returns the end of a warning about a change that removes values from the history of 't'. It counts
 * the committed frozen buckets, and names the way back. It is empty if there are none. */
const char *expiring_rows_lost_history(struct sql_execution *x, const struct table *t);
/* Returns the notice for a statement that removes the history of 't', or that of its 'column' unless
 * this is NULL. Returns NULL if there are no frozen buckets. */
const char *expiring_rows_removed_history(struct sql_execution *x, const struct table *t,
                                          const char *column);
/* Sends such a notice, unless it is NULL or the statement has failed. */
void expiring_rows_notify(struct sql_execution *x, const char *notice);

#endif
