/* SPDX-License-Identifier: Apache-2.0 */
/* Sorts any number of rows. Equal rows keep their order.
 *
 *   open ──► ADDING ── the first read ──► READING ── close ──► (freed)
 *
 * Rows that exceed the memory of an operator (sql_spill.h) go to disk as sorted runs, which are
 * merged in the end. With a limit, it drops the rows that cannot be among the first.
 *
 * Errors and threads are as in sql_spill.h. */
#ifndef TIDEMARK_SQL_EXECUTOR_SORT_SQL_SORTER_H
#define TIDEMARK_SQL_EXECUTOR_SORT_SQL_SORTER_H

#include "sql/executor/executor.h"

struct sql_sorter;

/* The keys (struct sql_sort_key) are borrowed, and are the first of the columns. The types are
 * copied. Only the first 'needed' rows of the result are sure to be right; SIZE_MAX: all. */
struct sql_sorter *sql_sorter_open(struct sql_operator *op, const enum sql_type *types,
                                   size_t width, struct sql_list keys, size_t needed);
void sql_sorter_close(struct sql_sorter *s); /* NULL is fine */
/* Adds at most a batch of rows. A NULL selection means the first 'count'. */
void sql_sorter_add(struct sql_sorter *s, const struct sql_vector *vectors,
                    const uint32_t *selection, size_t count);
/* Selects the rows with these keys that can still be among the needed ones. The result may point to
 * 'rows', which has space for 'count' numbers. */
struct sql_selection sql_sorter_select(struct sql_sorter *s, const struct sql_vector *keys,
                                       size_t count, uint32_t *rows);
/* Returns the next batch of sorted rows, in the manner of sql_spill_read(). */
size_t sql_sorter_read(struct sql_sorter *s, const struct sql_vector **vectors);

#endif
