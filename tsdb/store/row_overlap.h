/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the rows that are lost because a different row of the same request has their series and
 * time.
 *
 * Each row that collides with an earlier one counts once, if the table's rule for duplicates then
 * discards a value. An exact repeat loses nothing, and neither do the parts of a merged row.
 * Expired rows are left out. Rows are compared only if the times of some series do not rise. Any
 * thread. */
#ifndef TIDEMARK_TSDB_STORE_ROW_OVERLAP_H
#define TIDEMARK_TSDB_STORE_ROW_OVERLAP_H

#include "base/bytes.h"
#include "tsdb/codec/rows.h"

struct catalog;
struct table;
struct write_batch;

/* Counts the rows lost to duplicates within one write. 'dedup' is the cluster's rule. Rows before
 * 'floor' have expired and are ignored. */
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

/* A list of write requests for one table. Zero it, and set 'table'. */
struct overlap_writes {
    const struct table *table;
    struct bytes *requests;
    size_t count;
    size_t capacity;
};

/* Adds a borrowed WriteRequest, which must be for the table's database. A request for another table
 * is ignored. */
void row_overlap_offer(struct overlap_writes *writes, struct bytes request);
/* Counts the rows lost to duplicates between different writes, which row_overlap_count() cannot
 * see. Frees the list. */
uint64_t row_overlap_finish(struct overlap_writes *writes, const struct catalog *c,
                            struct overlap_rule rule);

#endif
