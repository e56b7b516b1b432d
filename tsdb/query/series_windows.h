/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the series that a query selects, one window at a time, so that memory does not grow with the
 * number of ended series. The first window has the active series. Each later one has up to
 * ts.series.per_file others. One thread at a time. */
#ifndef TIDEMARK_TSDB_QUERY_SERIES_WINDOWS_H
#define TIDEMARK_TSDB_QUERY_SERIES_WINDOWS_H

#include "tsdb/ended/loaded_series.h"
#include "tsdb/query/scan_request.h"

/* It must not move. */
struct series_windows {
    struct series_list list; /* the current window, by ascending id; it may be empty */
    bool has_more;
    /* The remaining fields are private. */
    const struct tsdb_view *view;
    struct scan_request request;
    struct ended_scan rest;
    bool has_key; /* the query selects only the series with 'key' */
    struct buf key;
    size_t window_count;
    size_t count_max; /* of each window after the first */
};

/* Reads no file. It borrows the view, and uses only the query's table, times and tag filters. Fails
 * like scan_request_init(). Call series_windows_deinit() also after an error. */
MUST_CHECK enum err_code series_windows_init(struct series_windows *w, const struct tsdb_view *v,
                                             const struct tsdb_query *query, struct err *e);
/* Leaves out the first window, for a scan that searches the active series itself. It borrows the
 * request. Only series_windows_next() and series_windows_deinit() may follow. */
void series_windows_init_rest(struct series_windows *w, const struct tsdb_view *v,
                              const struct scan_request *r);
void series_windows_deinit(struct series_windows *w); /* accepts a zeroed struct */
/* Whether the query may select series of ended files. */
bool series_windows_read_files(const struct series_windows *w);
/* Whether a scan could load all the series at once. It may read files. */
bool series_windows_fit(const struct series_windows *w);
/* Frees the current window and makes the next. Requires 'has_more'. Fails like ended_scan_end(). */
MUST_CHECK enum err_code series_windows_next(struct series_windows *w, struct err *e);

#endif
