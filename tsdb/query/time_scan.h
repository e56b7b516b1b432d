/* SPDX-License-Identifier: Apache-2.0 */
/* The scan that returns the rows of all series in time order. It reads one time window after
 * the other (time_windows.h), and sorts only the rows of that window.
 *
 *   READING ── the window is read ──► RETURNING ── all rows are returned ──► READING ...
 *      │ ▲                                └──── no window is left ──► ENDED
 *      └─┘ too many rows: the window is split and read again
 *
 * Memory is limited to LIMIT_SORTED_SIZE_MAX. A window of one time needs no sorting, so it is
 * returned in pieces of that size. One thread at a time. The view and the request
 * must outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_TIME_SCAN_H
#define TIDEMARK_TSDB_QUERY_TIME_SCAN_H

#include "tsdb/query/batch_builder.h"
#include "tsdb/view.h"

struct time_scan;

struct time_scan *time_scan_open(const struct tsdb_view *v, const struct scan_request *r);
void time_scan_close(struct time_scan *s);        /* NULL is fine */
size_t time_scan_size(const struct time_scan *s); /* approximate bytes of memory */
/* Fills the next batch, of at most row_count_max rows and about size_max bytes of strings. The
 * batch is empty if one step of work did not complete the window. ERR_CORRUPT, ERR_IO: a block
 * can't be read. */
MUST_CHECK enum err_code time_scan_next(struct time_scan *s, size_t row_count_max, size_t size_max,
                                        struct batch_builder *out, struct err *e);

#endif
