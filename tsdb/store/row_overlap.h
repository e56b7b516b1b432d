/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the rows that are lost because a different row of the same request has their series and time.
 *
 * Each row that meets an earlier one counts once, if the table's rule for duplicates then gives up a
 * value. An exact repeat loses nothing, and neither do the parts of a merged row. Expired rows are
 * left out. Rows are compared only if the times of some series do not rise. Any thread. */
#ifndef TIDEMARK_TSDB_STORE_ROW_OVERLAP_H
#define TIDEMARK_TSDB_STORE_ROW_OVERLAP_H

#include "base/bytes.h"
#include "tsdb/codec/rows.h"

struct catalog;
struct table;
struct write_batch;

/* Within one write. 'dedup' is the cluster's rule, and rows before 'floor' have expired. */
uint64_t row_overlap_count(const struct write_batch *w, enum dedup_rule dedup, int64_t floor);

/* --- for the node that turns one request into several writes --- */

/* A quick test of parsed writes to one table. False: no two rows share a series and a time. */
bool row_overlap_is_possible(const struct write_batch *const *batches, size_t count);

struct overlap_rule {
    enum dedup_rule dedup;
    uint64_t now_ms; /* since 1970 UTC; 0: not known */
};

/* The first time that a write at 'now_ms' is expected to find unexpired. */
int64_t row_overlap_floor(const struct catalog *c, const struct table *t, uint64_t now_ms);

/* It begins as zeros and a table. */
struct overlap_writes {
    const struct table *table;
    struct bytes *requests;
    size_t count;
    size_t capacity;
};

/* Borrows a WriteRequest for the table's database. One for another table is ignored. */
void row_overlap_offer(struct overlap_writes *writes, struct bytes request);
/* Returns the losses that row_overlap_count() does not find in the single writes, and frees the list. */
uint64_t row_overlap_finish(struct overlap_writes *writes, const struct catalog *c,
                            struct overlap_rule rule);

#endif
