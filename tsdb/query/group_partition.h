/* SPDX-License-Identifier: Apache-2.0 */
/* A partition of an aggregating scan: the partial aggregates of some of its series. Threads can
 * read the partitions of a scan in parallel. The result does not depend on which thread reads which.
 *
 *   begin() ── read() until it is done ── buckets() ── again
 *
 * A partition uses at most half of LIMIT_BUCKETS_SIZE_MAX, in addition to the scan's merged
 * buckets. One thread at a time. The view, the request and the groups must outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_GROUP_PARTITION_H
#define TIDEMARK_TSDB_QUERY_GROUP_PARTITION_H

#include "tsdb/query/buckets.h"
#include "tsdb/query/series_groups.h"

struct group_partition;

/* The unit of reading: a range of groups and a range of time. */
struct group_range {
    size_t first, end;   /* range of group numbers; 'end' is exclusive */
    int64_t from, until; /* inclusive time range */
};

/* Selects the series of a partition. Neighbouring ids of one VGroup stay together, as they do in
 * parts. */
struct series_choice {
    bool by_vgroup; /* select only series whose series_vgroup() equals 'vgroup' */
    size_t vgroup;
    uint64_t run_size; /* runs of this many ids are assigned to the partitions round-robin */
    size_t turn;
    size_t turn_count;
};

struct group_partition *group_partition_new(const struct tsdb_view *v, const struct scan_request *r,
                                            const struct series_groups *groups,
                                            struct series_choice choice);
void group_partition_close(struct group_partition *s);        /* NULL is fine */
size_t group_partition_size(const struct group_partition *s); /* approximate bytes of memory */
/* Starts reading 'range', and discards the previous buckets. */
void group_partition_begin(struct group_partition *s, const struct group_range *range);
/* Reads about 'work' more rows. ERR_FULL: there are too many buckets. ERR_CORRUPT, ERR_IO: a block
 * can't be read. */
MUST_CHECK enum err_code group_partition_read(struct group_partition *s, uint64_t work,
                                              struct err *e);
bool group_partition_is_done(const struct group_partition *s);
/* Returns the buckets, ordered by group. The partition must be done. */
const struct buckets *group_partition_buckets(const struct group_partition *s);

#endif
