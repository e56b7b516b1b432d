/* SPDX-License-Identifier: Apache-2.0 */
/* Merges spills whose rows are sorted. Of equal rows, those of an earlier spill come first. */
#ifndef TIDEMARK_SQL_EXECUTOR_SORT_RUN_MERGE_H
#define TIDEMARK_SQL_EXECUTOR_SORT_RUN_MERGE_H

#include "sql/executor/spill/sql_spill.h"

struct run_merge;

/* The keys (struct sql_sort_key) are the first of 'width' columns. It borrows the runs, of which
 * there is at least one. Its memory is in 'arena', so there is nothing to close. */
struct run_merge *run_merge_open(struct sql_arena *arena, struct sql_spill *const *runs,
                                 size_t run_count, struct sql_list keys, const enum sql_type *types,
                                 size_t width);
/* Returns the next batch of merged rows, in the manner of sql_spill_read(). */
size_t run_merge_read(struct run_merge *m, const struct sql_vector **vectors);

#endif
