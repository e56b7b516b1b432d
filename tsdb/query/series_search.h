/* SPDX-License-Identifier: Apache-2.0 */
/* Iterates over the series that match a scan request's tag filters, in order of creation.
 *
 * A request with a list of series gets them in the order of that list.
 * If a filter is selective, the search examines only the candidates from the tag index
 * (tag_index.h). Otherwise it examines all series of the table. One thread at a time. The view
 * and the request must outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_SERIES_SEARCH_H
#define TIDEMARK_TSDB_QUERY_SERIES_SEARCH_H

#include "tsdb/ended/ended_scan.h"
#include "tsdb/query/scan_request.h"
#include "tsdb/view.h"

struct series_search {
    const struct scan_request *request;
    uint32_t *found; /* candidate positions in the table's series set; NULL: examine all series */
    size_t at;
    size_t end; /* number of entries in 'found', or of series if 'found' is NULL */
};

void series_search_init_active(struct series_search *x, const struct tsdb_view *v,
                               const struct scan_request *r);
/* Apply lane only. Searches the series as they are now, also those of the current entry. */
void series_search_init_active_now(struct series_search *x, const struct scan_request *r);
void series_search_deinit(struct series_search *x); /* accepts a zeroed struct */
/* Returns the candidate at position 'at' (below x->end), whether or not it matches. */
const struct series *series_search_at(const struct series_search *x, size_t at);
const struct series *series_search_next(struct series_search *x); /* returns NULL at the end */
/* The position in the table's series of the one that series_search_next() returned last. Not for
 * a request with a list of series. */
size_t series_search_position(const struct series_search *x);

/* --- series that are not active --- */

/* Chooses the series that match the request's tag filters, at any time. It borrows the request. */
struct series_choice series_search_choice(const struct scan_request *r);
/* The same, but only those that may have rows or buckets in the request's times. */
struct series_choice series_search_choice_of_rows(const struct tsdb_view *v,
                                                  const struct scan_request *r);
/* Whether series_search_add_ended() has to read a file. */
bool series_search_reads_files(const struct tsdb_view *v, const struct scan_request *r);
/* If woken or ended series may have rows for the request, gives it a list of those and of its active
 * series. Without that call, a search finds only active series. Fails like view_list_ended(). */
MUST_CHECK enum err_code series_search_add_ended(const struct tsdb_view *v, struct scan_request *r,
                                                 struct err *e);

#endif
