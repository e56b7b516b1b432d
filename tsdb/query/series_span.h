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
    uint64_t row_count; /* 0: there are none, and no times */
    int64_t first;
    int64_t last;
};

/* Adds some series of the request's table to what is there; one of zeros is empty. Rows in parts
 * count where the part has some of the table in the request's times. Many series are not looked
 * up in parts: all rows that these have of the table count. Gives how often it looked for a series
 * somewhere. */
uint64_t series_span_add(struct series_span *x, const struct tsdb_view *v,
                         const struct scan_request *r, const struct series *const *series,
                         size_t count);
/* How many of its rows lie in these times, both included, if they are evenly spread. */
uint64_t series_span_rows_within(const struct series_span *x, int64_t from, int64_t until);
/* The rows of a series in one memory table, as of 'index'. */
void series_span_add_memory(struct series_span *x, const struct memory_series *s, uint64_t index);
/* The time from which on, up to 'until', the newest rows of a series are: that of the newest,
 * or, if this can't be told, of the first that stands with it in a block. False: there are
 * none up to 'until'. */
bool series_span_newest(const struct tsdb_view *v, const struct table *t, const struct series *s,
                        int64_t until, int64_t *from);

/* The latest time that a cold part has of the table. False: none has rows of it. */
bool series_span_cold_until(const struct tsdb_view *v, const struct table *t, int64_t *out);

/* Whether its rows in memory came by rising time; else they are sorted before the first is read. */
bool series_span_is_ordered(const struct tsdb_view *v, const struct series *s);

/* Whether a part may have rows of it in the request's times. */
bool series_span_is_in_parts(const struct tsdb_view *v, const struct scan_request *r,
                             const struct series *s);

/* Where on the way from 'time' on, up or down, the first rows of any of these series may be.
 * False: there are none. */
bool series_span_nearest(const struct tsdb_view *v, const struct table *t,
                         const struct series_groups *groups, bool down, int64_t time, int64_t *out);

#endif
