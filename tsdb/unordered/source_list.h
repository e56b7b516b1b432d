/* SPDX-License-Identifier: Apache-2.0 */
/* The parts and the rows in memory that an unordered scan reads, and the series that it selects.
 *
 * No row of a hypertable replaces another, so its sources need no merge. They are listed from the
 * oldest on, which keeps the rows of one series and time in the order of their writes. A scan for
 * the latest times goes backward instead.
 *
 * Each source has positions in proportion to its rows, and threads divide the positions among them.
 * Any thread may use an open list. The view and the request must outlive it. */
#ifndef TIDEMARK_TSDB_UNORDERED_SOURCE_LIST_H
#define TIDEMARK_TSDB_UNORDERED_SOURCE_LIST_H

#include "tsdb/query/series_groups.h"
#include "tsdb/store/row_groups.h"

struct listed_source {
    struct part *part; /* NULL: the rows in memory that lie within the two times */
    int64_t time_first;
    int64_t time_last;
    uint64_t row_count; /* an estimate of those that the scan examines */
    bool has_deletes;   /* a tombstone may hide rows of the part */
    size_t position_first;
    size_t position_end;
    _Atomic(struct row_groups *) groups; /* see source_list_groups() */
};

struct source_list {
    const struct tsdb_view *view;
    const struct scan_request *request;
    int64_t from; /* that of the request, or the retention cutoff */
    bool goes_backward;
    struct series_groups series; /* the ids in 'by_age' ascend */
    uint64_t *ids;               /* of series.by_age */
    struct listed_source *items;
    size_t count;
    size_t capacity;
    size_t position_count;
    uint64_t row_count;
};

/* Implements tsdb_scan_prefers_any_order(). */
bool source_list_suits(const struct table *t, uint64_t row_count, uint64_t rows_min);
/* Returns NULL if the request must be read series by series, or is faster that way. */
struct source_list *source_list_open(const struct tsdb_view *v, const struct scan_request *r);
void source_list_close(struct source_list *l);        /* NULL is fine */
size_t source_list_size(const struct source_list *l); /* bytes of memory */

/* The number of selected series with a lower id. */
size_t source_list_rank(const struct source_list *l, uint64_t series_id);

/* A source divides its 'count' row groups or series among its positions. Returns how many come before this one. */
static inline size_t source_list_share(const struct listed_source *s, size_t position, size_t count)
{
    return count * (position - s->position_first) / (s->position_end - s->position_first);
}

/* The row groups of a source, or NULL if it is read series by series. The first call reads the
 * part's index, and all threads get the same answer. */
const struct row_groups *source_list_groups(const struct source_list *l, struct listed_source *s);

#endif
