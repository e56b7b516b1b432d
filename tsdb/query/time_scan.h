/* SPDX-License-Identifier: Apache-2.0 */
/* A scan that answers with rows in the order of time over all series. It reads window
 * after window of time (time_windows.h) of all series, and sorts only its rows.
 *
 *   READING ── the window is read ──► GIVING ── all is given ──► READING ...
 *      │ ▲                              └──── no time is left ──► ENDED
 *      └─┘ too many rows: the window is read again, in narrower ones
 *
 * Memory is bounded by LIMIT_SORTED_SIZE_MAX. Any one thread; view and request must outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_TIME_SCAN_H
#define TIDEMARK_TSDB_QUERY_TIME_SCAN_H

#include "tsdb/query/batch_builder.h"
#include "tsdb/view.h"

struct time_scan;

struct time_scan *time_scan_open(const struct tsdb_view *v, const struct scan_request *r);
void time_scan_close(struct time_scan *s);        /* NULL is fine */
size_t time_scan_size(const struct time_scan *s); /* bytes of memory, about */
/* Fills the next batch, of at most row_count_max rows and about size_max bytes of
 * strings; it has none while a window takes longer than a step. ERR_FULL: too many rows have one time.
 * ERR_CORRUPT, ERR_IO: a block can't be read. */
MUST_CHECK enum err_code time_scan_next(struct time_scan *s, size_t row_count_max, size_t size_max,
                                        struct batch_builder *out, struct err *e);

#endif
