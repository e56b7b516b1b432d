/* SPDX-License-Identifier: Apache-2.0 */
/* TABLESAMPLE, as a filter above the table.
 *
 * A row is in the sample if a hash of the seed and of the row's identity falls below the percentage.
 * So a seed selects the same rows on each node, in any order of reading, and on any thread. */
#ifndef TIDEMARK_SQL_BINDER_TABLE_SAMPLE_H
#define TIDEMARK_SQL_BINDER_TABLE_SAMPLE_H

#include "sql/binder/binder.h"

/* Returns the filtered plan. 'clause' is sql_from.sample, and 'outer' the enclosing queries. */
struct sql_plan *sql_bind_sample(struct sql_binder *b, struct sql_scope *outer,
                                 const struct sql_node *clause, struct sql_plan *table);

#endif
