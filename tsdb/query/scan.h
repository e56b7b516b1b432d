/* SPDX-License-Identifier: Apache-2.0 */
/* The typed scan interface: a query (query.h) goes in, and batches of
 * columns (scan_batch.h) come out. scan_protobuf.h wraps it for gRPC.
 *
 *   tsdb_scan_open_query() ── tsdb_scan_next_batch() until done ── tsdb_scan_close()
 *
 *   query                    columns of a batch            tags of its series
 *   rows (any order, newest) timestamp, selected columns   all
 *   aggregates               bucket start (with buckets),  those of group_by
 *                            one for each aggregate
 *   partial aggregates       bucket start (with buckets)   those of group_by
 *   series_only              none                          all
 *   count_only               no rows; see rows_total
 *
 * One thread at a time may use a scan, except in tsdb_scan_read_partition(). */
#ifndef TIDEMARK_TSDB_QUERY_SCAN_H
#define TIDEMARK_TSDB_QUERY_SCAN_H

#include "base/err.h"
#include "tsdb/query/query.h"
#include "tsdb/query/scan_batch.h"

struct tsdb_view;
struct tsdb_scan;

/* Borrows the query for the call. The view must outlive the scan. Reads no file.
 * ERR_NOT_FOUND: database, table, column or tag. ERR_STATE: the table has another
 * id. ERR_INVALID, ERR_RANGE: the query makes no sense or exceeds a limit. */
MUST_CHECK enum err_code tsdb_scan_open_query(struct tsdb_view *v, const struct tsdb_query *query,
                                              struct tsdb_scan **out, struct err *e);

/* For a client other than SQL. ERR_INVALID: the scan would show values of a declared type in their
 * stored form. */
MUST_CHECK enum err_code tsdb_scan_need_plain(const struct tsdb_scan *s, struct err *e);

/* The scan's batch. Before the first tsdb_scan_next_batch() it has no rows, but
 * describes the table, the tags, and the names and types of the columns. */
const struct scan_batch *tsdb_scan_batch(const struct tsdb_scan *s);

/* Produces the next batch, of about size_max bytes at most. *out and all that it
 * points to are valid until the next call or the close. A call examines about a
 * million rows at most and may then return a batch without rows, so that the
 * caller can cancel a long scan. After an error the scan can only be closed.
 * ERR_CORRUPT, ERR_IO: a block cannot be read. ERR_RANGE: a sum overflows.
 * ERR_FULL: sorting or grouping needs too much memory. ERR_UNAVAILABLE,
 * ERR_CANCELLED: a cold part cannot be read now (tsdb/cold/cold_objects.h). */
MUST_CHECK enum err_code tsdb_scan_next_batch(struct tsdb_scan *s, size_t size_max,
                                              const struct scan_batch **out, struct err *e);

/* Must follow a batch with 'is_incomplete' (struct query_unordered), and gives that batch all its
 * columns. Only 'count' rows stay, or fewer. 'kept' lists them in ascending order, and may be NULL for
 * all. Errors as for tsdb_scan_next_batch(). */
MUST_CHECK enum err_code tsdb_scan_complete(struct tsdb_scan *s, const uint16_t *kept, size_t count,
                                            struct err *e);

void tsdb_scan_close(struct tsdb_scan *s); /* NULL is fine */

/* Statistics on a partial scan's use of a materialized view so far. Buckets are counted per
 * series. */
struct rollup_use {
    const struct table *view; /* NULL if the scan uses no materialized view */
    uint64_t stored_count;    /* buckets read from the view */
    uint64_t computed_count;  /* buckets computed from rows */
    bool lacks_aggregates;    /* a bucket from LOAD HISTORY had no value for an aggregate */
    bool has_doubts;          /* a bucket may count its late rows twice, or not at all */
};
struct rollup_use tsdb_scan_rollup_use(const struct tsdb_scan *s);

/* For a client other than SQL. Appends a warning if the range has times that only the table's
 * history has. */
void tsdb_scan_print_warning(const struct tsdb_scan *s, struct buf *out);

/* For a planner: whether a table of that size is read faster with struct query_unordered. 'rows_min'
 * is that of the query. */
bool tsdb_scan_prefers_any_order(const struct table *t, uint64_t row_count, uint64_t rows_min);
/* Whether the short series of the table share blocks that take long to decode. */
bool tsdb_scan_has_large_blocks(const struct table *t);

/* --- scheduling --- */

/* Whether a batch may take much longer to produce than to send, as with aggregates,
 * column filters and counts. Such a scan must not run on the apply lane. */
bool tsdb_scan_is_long(const struct tsdb_scan *s);
/* Whether a scan that is not long may read files. Such a scan must not run on the
 * apply lane either, because a hung disk would stall all writes. */
bool tsdb_scan_reads_parts(const struct tsdb_scan *s);
/* Returns whether the scan may wait for the object store (tsdb/cold/cold_wait.h). 'v' is the scan's
 * view. */
bool tsdb_scan_touches_cold(const struct tsdb_scan *s, const struct tsdb_view *v);
/* The approximate bytes held between two batches. 0 for rows in series order, which
 * are streamed. */
size_t tsdb_scan_size(const struct tsdb_scan *s);

enum { SCAN_PARTITIONS_MAX = 16 };

/* Between two batches of aggregates or of unordered rows, several threads may read ahead, each in its
 * own partition of the series or the times. This is optional and makes the next batch quicker. The
 * count is 0 when there is nothing to read ahead, and otherwise constant. */
size_t tsdb_scan_partition_count(const struct tsdb_scan *s);
/* Reads about a million rows. Errors as for tsdb_scan_next_batch(). */
MUST_CHECK enum err_code tsdb_scan_read_partition(struct tsdb_scan *s, size_t partition,
                                                  struct err *e);

/* A scan of rows in series order visits the positions [0, end). A position is at most one series,
 * or after tsdb_scan_cut() a time range of one series. In an unordered scan it is a piece of a part. */
struct scan_progress {
    size_t next; /* the first position that the scan has not started */
    size_t end;
    uint64_t work_left; /* estimated rows in the positions from 'next' on */
};

/* Returns the scan's progress, or all zeros if the scan cannot be split. */
struct scan_progress tsdb_scan_progress(const struct tsdb_scan *s);
/* If few series are left and the current one has about 'rows_min' rows or more, cuts each into
 * 'count' ranges of time. That renumbers the positions, and happens at most once. Otherwise it is
 * quick. Call it only on a scan that can be split, and before the first fork. */
void tsdb_scan_cut(struct tsdb_scan *s, size_t count, uint64_t rows_min);
/* Returns a new scan of the positions [first, end), which any thread may use. Once 's' is closed,
 * the fork can only be closed. */
struct tsdb_scan *tsdb_scan_fork(const struct tsdb_scan *s, size_t first, size_t end);
/* Ends the scan before position 'end', and leaves the rest to forks. The scan must not have started
 * those positions. */
void tsdb_scan_trim(struct tsdb_scan *s, size_t end);

#endif
