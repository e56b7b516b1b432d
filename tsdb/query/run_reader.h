/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the rows of a scan through the column cache (column_cache.h), a run at a time.
 *
 * It tests the filters and the optional value-set filters (struct query_sieve) on the codes of the
 * columns, and then expands only the rows that pass. One thread at a time. The view and the request
 * must outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_CACHED_RUN_READER_H
#define TIDEMARK_TSDB_QUERY_CACHED_RUN_READER_H

#include "tsdb/query/scan_request.h"
#include "tsdb/view.h"

struct run_reader;

/* Whether a filter compares a text column with a value, which block statistics cannot decide. */
bool run_reader_compares_texts(const struct scan_request *r);

/* Returns NULL if the column cache does not suit this request. 'like' has the request's columns. */
struct run_reader *run_reader_open(const struct tsdb_view *v, const struct scan_request *request,
                                   const struct rows *like);
void run_reader_close(struct run_reader *r); /* NULL is fine */

/* Takes the next run of rows, possibly empty, from the merge, and advances *time to its last row.
 * Returns false if the next rows must be read through the merge. */
bool run_reader_take(struct run_reader *r, struct row_merge *m, int64_t *time);
/* Returns whether the current run has rows left, which precede the merge's next rows. Returns false
 * for a NULL reader. */
bool run_reader_has_rows(const struct run_reader *r);
void run_reader_drop_rows(struct run_reader *r); /* NULL is fine */
/* Examines up to 'count_max' rows of the run, appends those that pass the filters, and returns the
 * number examined. */
size_t run_reader_read(struct run_reader *r, struct rows *out, size_t count_max);

#endif
