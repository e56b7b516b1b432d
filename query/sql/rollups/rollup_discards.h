/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the user of RECOMPUTE FROZEN which history the statement discards. */
#ifndef TIDEMARK_SQL_ROLLUPS_ROLLUP_DISCARDS_H
#define TIDEMARK_SQL_ROLLUPS_ROLLUP_DISCARDS_H

#include "sql/planner/view_buckets.h"
#include "sql/session/sql_statement_kind.h"

/* Warns if frozen buckets within the stored times 'first' to 'last' count rows that their source
 * lacks, and names the stacked views that follow. Data that cannot be read gives a warning too. */
void rollup_warn_of_discards(struct sql_execution *x, const struct view_buckets *buckets,
                             int64_t first, int64_t last);

#endif
