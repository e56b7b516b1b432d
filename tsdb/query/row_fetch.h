/* SPDX-License-Identifier: Apache-2.0 */
/* Reads single rows of an ordinary table by their row id.
 *
 * Newer versions override older ones, so it stops at the first memtable or part that has the row.
 * It keeps the block that it read last in each part. One thread. */
#ifndef TIDEMARK_TSDB_QUERY_ROW_FETCH_H
#define TIDEMARK_TSDB_QUERY_ROW_FETCH_H

#include "tsdb/view.h"

struct row_fetch;

/* Borrows the view and the table, which must belong to the view's catalog. */
struct row_fetch *row_fetch_open(const struct tsdb_view *v, const struct table *table);
void row_fetch_close(struct row_fetch *f); /* NULL is fine */
/* Appends the row with the columns that 'rows' has, and sets its series. *series NULL: the view has
 * no such row. ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code row_fetch_append(struct row_fetch *f, int64_t row_id, struct rows *rows,
                                          const struct series **series, struct err *e);

#endif
