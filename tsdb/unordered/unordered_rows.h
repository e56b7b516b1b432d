/* SPDX-License-Identifier: Apache-2.0 */
/* The unordered scan of rows (struct query_unordered). A batch has the chosen rows of one row group,
 * and borrows their strings from the column cache. A request for the newest rows gets the last row of each series in each row group, and its caller picks among them.
 *
 * The functions implement those of scan.h with similar names. One thread at a time, except in
 * unordered_rows_read_partition(). The list must outlive every call but the close. */
#ifndef TIDEMARK_TSDB_UNORDERED_UNORDERED_ROWS_H
#define TIDEMARK_TSDB_UNORDERED_UNORDERED_ROWS_H

#include "tsdb/query/batch_builder.h"
#include "tsdb/query/scan.h"
#include "tsdb/unordered/source_list.h"

struct unordered_rows;

struct unordered_rows *unordered_rows_open(const struct source_list *l);
void unordered_rows_close(struct unordered_rows *s); /* NULL is fine */
size_t unordered_rows_size(const struct unordered_rows *s);
MUST_CHECK enum err_code unordered_rows_next(struct unordered_rows *s, struct batch_builder *out,
                                             struct err *e);
MUST_CHECK enum err_code unordered_rows_complete(struct unordered_rows *s, const uint16_t *kept,
                                                 size_t count, struct batch_builder *out,
                                                 struct err *e);

struct scan_progress unordered_rows_progress(const struct unordered_rows *s);
/* Drops the last positions if they lie outside the times, so that forks get equal shares of the rest. */
void unordered_rows_cut(struct unordered_rows *s);
struct unordered_rows *unordered_rows_fork(const struct unordered_rows *s, size_t first,
                                           size_t end);
void unordered_rows_trim(struct unordered_rows *s, size_t end);

/* A caller forks a scan only after it has got rows. While the scan finds none, several threads may
 * instead look ahead for the positions that it can skip. They leave errors to the scan. */
size_t unordered_rows_partition_count(const struct unordered_rows *s);
void unordered_rows_read_partition(struct unordered_rows *s, size_t partition);

#endif
