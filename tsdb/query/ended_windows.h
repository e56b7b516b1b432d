/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a scan its series one window at a time, so that its memory does not grow with the
 * number of ended series. The first window is the active series. Each window gives its own partial
 * aggregates, which the caller combines. One thread at a time. */
#ifndef TIDEMARK_TSDB_QUERY_ENDED_WINDOWS_H
#define TIDEMARK_TSDB_QUERY_ENDED_WINDOWS_H

#include "tsdb/query/scan_batch.h"
#include "tsdb/query/scan_request.h"
#include "tsdb/view.h"

struct ended_windows;

/* Whether to use windows. Totals always do. Rows do if their series may not fit into memory, and
 * the series then come in no fixed order. */
bool ended_windows_suit(const struct tsdb_view *v, const struct scan_request *r);
/* Borrows the view and the request. */
struct ended_windows *ended_windows_open(const struct tsdb_view *v, struct scan_request *r);
/* Frees the last window, and makes the next one the request's list of series. It may be empty.
 * Fails like ended_scan_end(). */
MUST_CHECK enum err_code ended_windows_next(struct ended_windows *w, struct err *e);
/* Makes a window's batch one of the whole scan. Returns true if the next window must follow. */
bool ended_windows_take(struct ended_windows *w, struct scan_batch *batch);
void ended_windows_close(struct ended_windows *w); /* NULL is fine */

#endif
