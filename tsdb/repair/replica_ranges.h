/* SPDX-License-Identifier: Apache-2.0 */
/* The ranges of one file that have been fetched from its replicas, and the
 * choice of which range to fetch next.
 *
 * This module does no I/O. A function that needs more bytes returns RANGE_WAITS.
 * The caller then fetches replica_ranges_wanted(), passes the result to
 * replica_ranges_give() or replica_ranges_drop(), and repeats the same call.
 * Only the latest range of each replica is kept. One thread at a time. */
#ifndef TIDEMARK_TSDB_REPAIR_REPLICA_RANGES_H
#define TIDEMARK_TSDB_REPAIR_REPLICA_RANGES_H

#include "base/bytes.h"
#include "tsdb/repair/copy_merge.h"

/* Replicas are numbered from 0. A set of them has one bit for each. */
enum { REPLICAS_MAX = 32, REPLICA_PAGE_SIZE = 4096 };

enum range_result { RANGE_DONE, RANGE_WAITS, RANGE_FAILED };

struct replica_request {
    unsigned replica;
    uint64_t offset;
    size_t size; /* 1 to LIMIT_CHUNK_SIZE_MAX */
};

struct replica_totals {
    uint64_t size_fetched;
    uint32_t used;    /* replicas that contributed to the result */
    uint32_t corrupt; /* replicas that returned wrong bytes or could not read */
};

struct replica_ranges;

struct replica_ranges *replica_ranges_open(uint32_t replicas);
void replica_ranges_close(struct replica_ranges *r); /* NULL is fine */

/* Replaces the corrupt bytes in 'content' by the first copy that verifies, or
 * else by a merge of all copies. The replica that helped last is asked first.
 * Bytes up to 'read_ahead_end' may be fetched with the range: the caller expects
 * to need them next. 'content' changes only with RANGE_DONE. */
enum range_result replica_ranges_repair(struct replica_ranges *r, const struct checked_range *range,
                                        uint64_t read_ahead_end, uint8_t *content);
/* One replica's bytes, unverified, valid until the next call. Pages that it
 * cannot read are zeros. RANGE_FAILED: the replica was dropped or is not in the set. */
enum range_result replica_ranges_read(struct replica_ranges *r, struct replica_request request,
                                      struct bytes *out);

/* These three may be called only after RANGE_WAITS. */
struct replica_request replica_ranges_wanted(const struct replica_ranges *r);
/* Supplies the fetched bytes, a prefix of the wanted range. Empty 'data' means that the replica
 * could not read it. */
void replica_ranges_give(struct replica_ranges *r, struct bytes data);
/* Reports that the wanted replica lacks the file or does not respond. It is not asked again. */
void replica_ranges_drop(struct replica_ranges *r);

struct replica_totals replica_ranges_totals(const struct replica_ranges *r);

#endif
