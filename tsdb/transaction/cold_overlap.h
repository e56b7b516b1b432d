/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows of a write that a checkpoint could not store without reading a cold part (safety
 * rule O6). That holds for a row if all of these do:
 *
 *   - Its table combines it with an older row, under the dedup rule of the memory tables in use.
 *   - It has not expired, and its time lies in the extent of a cold part of its VGroup.
 *   - Its series is older than that part.
 *   - No tombstone or row tombstone hides what that part may have at its series and time.
 *
 * A part counts as cold from the start of its upload until it is rewritten. Even the checkpoint that
 * cools it then has no row that needs it.
 *
 * The result depends only on the replicated state, and needs no I/O. Any one thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_COLD_OVERLAP_H
#define TIDEMARK_TSDB_TRANSACTION_COLD_OVERLAP_H

#include "tsdb/state/version.h"
#include "tsdb/store/write_batch.h"

struct cold_span;

struct cold_overlap {
    const struct version *version;
    const struct write_batch *batch;
    const struct row_tombstones *recalled;
    struct cold_span *spans; /* sorted by VGroup and first time */
    size_t span_count;
    size_t span_capacity;
    /* Cached state for the series of the row that was checked last. */
    const struct write_series *named;
    const struct series *series; /* NULL: the series does not exist yet */
    struct series_tombstones tombstones;
    struct series_tombstones recalled_tombstones;
    struct hidden *hidden;
    size_t hidden_count;
};

/* Borrows all arguments. 'recalled' has tombstones that take effect before the write, and may be
 * NULL. */
void cold_overlap_init(struct cold_overlap *o, const struct version *v, const struct write_batch *w,
                       const struct row_tombstones *recalled);
void cold_overlap_deinit(struct cold_overlap *o);
/* Advances *row to the first row at or after it that needs a cold part, and sets o->series. Returns
 * false if there is none. */
bool cold_overlap_next(struct cold_overlap *o, size_t *row);

/* Quickly tests whether a tidemark.v1.WriteRequest may need a cold part, from its timestamps alone.
 * False positives are possible. */
bool cold_overlap_is_likely(const struct version *v, struct bytes request);
/* Returns ERR_UNAVAILABLE if storing a row of the write would need a cold part. */
MUST_CHECK enum err_code cold_overlap_check(const struct version *v, const struct write_batch *w,
                                            const struct row_tombstones *recalled, struct err *e);

#endif
