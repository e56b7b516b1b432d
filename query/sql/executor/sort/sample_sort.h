/* SPDX-License-Identifier: Apache-2.0 */
/* Gives stored rows in sorted order. Equal rows keep their order.
 *
 * Many rows are sorted on all cores, in pieces that fit in a core's cache:
 *
 *   1. A sorted sample gives splitters, which divide the order into classes of about equal size.
 *   2. Each block of adjacent rows is arranged by class, in place.
 *   3. While the rows are read, the next few classes are collected from all blocks and sorted.
 *
 * Few rows, or rows that leave little memory, are sorted at once by the statement's thread. */
#ifndef TIDEMARK_SQL_EXECUTOR_SORT_SAMPLE_SORT_H
#define TIDEMARK_SQL_EXECUTOR_SORT_SAMPLE_SORT_H

#include "sql/executor/executor.h"

struct sample_sort;

/* Estimates the bytes that sorting needs in addition to the rows. */
size_t sample_sort_size(size_t row_count);

/* The keys (struct sql_sort_key) are the first columns. It rearranges the rows and borrows them.
 * Its memory is in 'arena', so there is nothing to close. */
struct sample_sort *sample_sort_open(struct sql_arena *arena, struct sql_rows *rows,
                                     struct sql_list keys);
/* As sql_spill_read(), but values that are pointers stay valid as long as the rows. */
size_t sample_sort_read(struct sample_sort *s, const struct sql_vector **vectors);

#endif
