/* SPDX-License-Identifier: Apache-2.0 */
/* The scan that returns or counts rows series by series, in ascending time within each series.
 * One thread at a time. The view and the request must outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_ROW_SCAN_H
#define TIDEMARK_TSDB_QUERY_ROW_SCAN_H

#include "tsdb/query/batch_builder.h"
#include "tsdb/query/scan.h"
#include "tsdb/view.h"

struct row_scan;

struct row_scan *row_scan_open(const struct tsdb_view *v, const struct scan_request *r);
void row_scan_close(struct row_scan *s); /* NULL is fine */
/* Whether the first batch may take long: there are many series to look at, or rows to sort. */
bool row_scan_is_long(const struct row_scan *s);
/* Returns whether the scan may have to read parts. It examines every series, so call it only if
 * row_scan_is_long() is false. */
bool row_scan_reads_parts(const struct row_scan *s);
/* Fills the next batch, of at most row_count_max rows and about size_max bytes of strings and tags.
 * The batch is empty if one step of work finds no row that passes the column filters. ERR_CORRUPT,
 * ERR_IO: a block can't be read. */
MUST_CHECK enum err_code row_scan_next(struct row_scan *s, size_t row_count_max, size_t size_max,
                                       struct batch_builder *out, struct err *e);
/* These implement tsdb_scan_progress(), tsdb_scan_cut(), tsdb_scan_fork() and tsdb_scan_trim().
 * They do not support a scan of listed row ids. */
struct scan_progress row_scan_progress(const struct row_scan *s);
void row_scan_cut(struct row_scan *s, size_t count, uint64_t rows_min);
struct row_scan *row_scan_fork(const struct row_scan *s, size_t first, size_t end);
void row_scan_trim(struct row_scan *s, size_t end);

#endif
