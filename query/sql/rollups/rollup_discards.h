/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the user of RECOMPUTE FROZEN which history the statement discards. */
#ifndef TIDEMARK_SQL_ROLLUPS_ROLLUP_DISCARDS_H
#define TIDEMARK_SQL_ROLLUPS_ROLLUP_DISCARDS_H

#include "sql/planner/view_buckets.h"
#include "sql/session/sql_statement_kind.h"

/* Warns if frozen buckets between the stored times 'first' and 'last' include rows that their
 * source no longer has, and names the dependent views that change too. Unreadable data also gives a
 * warning. */
void rollup_warn_of_discards(struct sql_execution *x, const struct view_buckets *buckets,
                             int64_t first, int64_t last);

#endif
