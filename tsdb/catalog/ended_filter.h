/* SPDX-License-Identifier: Apache-2.0 */
/* Tells without I/O that a key belongs to no ended series.
 *
 * The filter of an ended file lists the fingerprint of each key, which is the top 38 bits of its
 * hash. Among 100 million ended series, one new key in 2,700 therefore causes a needless read.
 * The top bits of a fingerprint choose a bucket, and only the other bits are stored:
 *
 *   filter:  position u32 ... | remainder ... | 8 bytes of padding          little-endian
 *
 * The positions are those of each bucket's first remainder, and then the count. The remainders are
 * bit-packed. The number of buckets is the smallest power of two with at most 32 keys on average.
 *
 * A summary is one Bloom filter of the fingerprints of many files, and exists only in memory. It
 * rejects 99 % of the new keys with one memory access. It never rejects what one of its filters
 * accepts, so no result depends on when a node has built it.
 *
 * One thread adds to a summary, while any thread may test it. */
#ifndef TIDEMARK_TSDB_CATALOG_ENDED_FILTER_H
#define TIDEMARK_TSDB_CATALOG_ENDED_FILTER_H

#include "base/bytes.h"

struct ended_filter {
    size_t count;
    unsigned bucket_bits;
    const uint8_t *positions;
    const uint8_t *remainders;
};

/* Appends the filter of the hashes as a blob. */
void ended_filter_put(struct buf *out, const uint64_t *hashes, size_t count);
/* Borrows 'encoded' for the life of *f. False: it is not a filter of 'count' keys. */
bool ended_filter_init(struct ended_filter *f, struct bytes encoded, size_t count);
bool ended_filter_may_have(const struct ended_filter *f, uint64_t hash);

struct ended_summary;

/* Summarizes the filters, with space for a quarter more keys. The caller owns one reference. */
struct ended_summary *ended_summary_open(const struct ended_filter *filters, size_t count);
struct ended_summary *ended_summary_ref(struct ended_summary *s); /* NULL is fine */
void ended_summary_unref(struct ended_summary *s);                /* NULL is fine */
size_t ended_summary_capacity(const struct ended_summary *s);     /* in keys */
/* False: the keys do not fit, and none was added. */
bool ended_summary_add(struct ended_summary *s, const struct ended_filter *f);
bool ended_summary_may_have(const struct ended_summary *s, uint64_t hash);

#endif
