/* SPDX-License-Identifier: Apache-2.0 */
/* The scan of aggregates. It reads a few groups of series at a time, and returns their buckets
 * as soon as they are complete.
 *
 *   READING ── a few groups are read ──► RETURNING ── all are returned ──► READING ...
 *                                            └───── no group is left ──► ENDED
 *
 * In time order it reads all groups, one time window after the other (time_windows.h).
 *
 * Between two batches, several threads may read ahead, each in one partition (group_partition.h).
 * Otherwise one thread at a time uses the scan. The view and the request must outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_GROUP_SCAN_H
#define TIDEMARK_TSDB_QUERY_GROUP_SCAN_H

#include "tsdb/query/batch_builder.h"
#include "tsdb/view.h"

struct group_scan;

struct group_scan *group_scan_open(const struct tsdb_view *v, const struct scan_request *r);
void group_scan_close(struct group_scan *g);        /* NULL is fine */
size_t group_scan_size(const struct group_scan *g); /* approximate bytes of memory */
/* Fills the next batch, of at most row_count_max rows and about size_max bytes of tags. The batch
 * is empty if one step of work did not complete the buckets. ERR_FULL: there are too many buckets.
 * ERR_RANGE: a sum does not fit. ERR_CORRUPT, ERR_IO: a block can't be read. */
MUST_CHECK enum err_code group_scan_next(struct group_scan *g, size_t row_count_max,
                                         size_t size_max, struct batch_builder *out, struct err *e);

/* Returns the number of partitions that can be read ahead after a batch. 0 means that the next
 * batch needs no more reading. */
size_t group_scan_partition_count(const struct group_scan *g);
/* Does one step of reading in a partition. Fails like group_scan_next(). */
MUST_CHECK enum err_code group_scan_read_partition(struct group_scan *g, size_t partition,
                                                   struct err *e);

#endif
