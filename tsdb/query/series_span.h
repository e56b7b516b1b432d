/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates the time range and the row count of series without reading blocks. It uses only the
 * indexes of parts and the timestamps in memory.
 *
 * The estimate includes deleted and overwritten rows. For a part whose index is corrupt, it
 * assumes the part's whole time range for the table. The same holds for a cold part, whose index is
 * read only if the scan is about to read its times anyway. Any thread. */
#ifndef TIDEMARK_TSDB_QUERY_SERIES_SPAN_H
#define TIDEMARK_TSDB_QUERY_SERIES_SPAN_H

#include "tsdb/query/series_groups.h"
#include "tsdb/view.h"

struct series_span {
    uint64_t row_count; /* if 0, 'first' and 'last' are meaningless */
    int64_t first;
    int64_t last;
};

/* Adds the rows of some series to the estimate 'x', which starts zeroed. A part counts if its rows
 * of the table overlap the request's time range. If there are many series, they are not looked up
 * in parts, and all the table's rows in those parts count. Returns the number of lookups, as a
 * measure of work. */
uint64_t series_span_add(struct series_span *x, const struct tsdb_view *v,
                         const struct scan_request *r, const struct series *const *series,
                         size_t count);
/* Estimates how many of the span's rows lie in the inclusive time range, assuming an even
 * spread. */
uint64_t series_span_rows_within(const struct series_span *x, int64_t from, int64_t until);
/* Adds a series' rows in one memory table, as of log index 'index', to the span. */
void series_span_add_memory(struct series_span *x, const struct memory_series *s, uint64_t index);
/* The same for all memory tables of the view. */
void series_span_add_resident(struct series_span *x, const struct tsdb_view *v,
                              const struct series *s);
/* Finds where to start reading to get a series' newest row at or before 'until'. *from is the time
 * of that row, or if that is unknown, the first time of its block. Returns false if there is no
 * such row. */
bool series_span_newest(const struct tsdb_view *v, const struct table *t, const struct series *s,
                        int64_t until, int64_t *from);

/* Gets the table's latest time in cold parts. Returns false if no cold part has rows of the
 * table. */
bool series_span_cold_until(const struct tsdb_view *v, const struct table *t, int64_t *out);

/* Returns whether the series' rows in memory arrived in time order. If not, a reader must sort them
 * first. */
bool series_span_is_ordered(const struct tsdb_view *v, const struct series *s);

/* Returns whether a part may have rows of the series in the request's time range. */
bool series_span_is_in_parts(const struct tsdb_view *v, const struct scan_request *r,
                             const struct series *s);

/* Finds the nearest time at which any of the series may have a row. It searches forward from
 * 'time', or backward with 'down'. Returns false if there is none. */
bool series_span_nearest(const struct tsdb_view *v, const struct table *t,
                         const struct series_groups *groups, bool down, int64_t time, int64_t *out);

#endif
