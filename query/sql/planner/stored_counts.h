/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whether stored buckets count the values of a column. NOT NULL holds only for the present
 * rows, so their count of rows is no substitute. */
#ifndef TIDEMARK_SQL_PLANNER_STORED_COUNTS_H
#define TIDEMARK_SQL_PLANNER_STORED_COUNTS_H

#include "sql/planner/push_down.h"

bool sql_view_stores_count(const struct table *view, uint32_t column_id);
/* Whether the scan may read frozen buckets that count 'e', which is a constant or a column other than a tag. */
bool sql_reads_stored_count(struct sql_program *p, const struct sql_scan *scan,
                            const struct sql_expr *e);

#endif
