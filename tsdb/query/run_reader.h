/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the rows of a scan through the column cache (column_cache.h), a run at a time.
 *
 * It tests the filters and the sieves on the codes of the columns, and then expands only the rows
 * that pass. One thread at a time. The view and the request must outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_CACHED_RUN_READER_H
#define TIDEMARK_TSDB_QUERY_CACHED_RUN_READER_H

#include "tsdb/query/scan_request.h"
#include "tsdb/view.h"

struct run_reader;

/* NULL: the cache does not serve this request. 'like' has the request's columns. */
struct run_reader *run_reader_open(const struct tsdb_view *v, const struct scan_request *request,
                                   const struct rows *like);
void run_reader_close(struct run_reader *r); /* NULL is fine */

/* Takes the next rows out of the merge, possibly none, and raises *time to theirs. False: the merge
 * must give them. */
bool run_reader_take(struct run_reader *r, struct row_merge *m, int64_t *time);
/* Whether rows of the run are left. They precede those of the merge. NULL has none. */
bool run_reader_has_rows(const struct run_reader *r);
void run_reader_drop_rows(struct run_reader *r); /* NULL is fine */
/* Looks at up to 'count_max' of them, appends those that pass, and returns how many it looked at. */
size_t run_reader_read(struct run_reader *r, struct rows *out, size_t count_max);

#endif
