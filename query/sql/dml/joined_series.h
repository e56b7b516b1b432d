/* SPDX-License-Identifier: Apache-2.0 */
/* Lets DELETE ... USING and UPDATE ... FROM change whole series, if they join by tags alone.
 *
 * Such a statement usually logs its rows, which wakes their series. If its table has ended series,
 * it joins one row for each series instead, and can name those by id:
 *
 *   SELECT DISTINCT ON (key) values, summaries, key
 *   FROM (SELECT tags, summaries FROM target WHERE bounds of the time GROUP BY tags) target, others
 *   WHERE the other conditions */
#ifndef TIDEMARK_SQL_DML_JOINED_SERIES_H
#define TIDEMARK_SQL_DML_JOINED_SERIES_H

#include "sql/dml/row_changes.h"

/* Builds that query, for a statement that is already bound. 'summaries' are aggregates of a series'
 * rows. NULL: the table has no ended series, or the statement needs single rows. */
struct sql_select *sql_select_joined_series(const struct sql_changed_table *t,
                                            struct sql_node *where, struct sql_list values,
                                            struct sql_list summaries);

#endif
