/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the stored buckets of a view (tsdb/catalog/rollup_definition.h), one series at a time.
 *
 *   rollup_stored_begin() ── rollup_stored_next() until there is none ── again
 *
 * It ignores dirty marks, so its caller takes the times from rollup_pieces.h. One thread at a time.
 * The tsdb view must outlive it. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_STORED_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_STORED_H

#include "tsdb/view.h"

struct rollup_stored;

struct rollup_bucket {
    int64_t start;
    uint64_t row_count; /* 0: there is no bucket */
    struct bytes states;
};

struct rollup_stored *rollup_stored_open(const struct tsdb_view *v, const struct table *view);
void rollup_stored_close(struct rollup_stored *r); /* NULL is fine */
/* Starts reading the buckets of a source series that start in the inclusive time range. */
void rollup_stored_begin(struct rollup_stored *r, uint64_t series_id, int64_t first, int64_t last);
/* Reads the next bucket. Its states are valid until the next call. ERR_CORRUPT, ERR_IO,
 * ERR_UNAVAILABLE: a block cannot be read. */
MUST_CHECK enum err_code rollup_stored_next(struct rollup_stored *r, struct rollup_bucket *out,
                                            struct err *e);

/* Whether the view may have buckets of the series of rollup_stored_begin(), at any time. */
bool rollup_stored_has_series(const struct rollup_stored *r);

/* Opens a view that storage computes, to read at most ROLLUP_PIECES_MAX distinct words. */
struct rollup_stored *rollup_stored_open_words(const struct tsdb_view *v, const struct table *view,
                                               const size_t *words, size_t count);
/* Like rollup_stored_begin(), but a level of history then includes its late rows (late_reader.h). */
void rollup_stored_begin_series(struct rollup_stored *r, const struct series *s, int64_t first,
                                int64_t last);
/* Whether the late rows of some bucket that was read are in doubt. */
bool rollup_stored_has_doubts(const struct rollup_stored *r);
/* Reads the next buckets, with a column for each word. They are valid until the next call. *out is
 * NULL at the end. Fails like rollup_stored_next(). */
MUST_CHECK enum err_code rollup_stored_next_words(struct rollup_stored *r, const struct rows **out,
                                                  struct err *e);

struct rollup_tally {
    uint64_t count; /* buckets, counted per series */
    int64_t start_last;
};

/* Counts the stored buckets of any kind of view that start up to 'last'. It stops soon after
 * 'count_max'. Fails like rollup_stored_next(). */
MUST_CHECK enum err_code rollup_stored_tally(const struct tsdb_view *v, const struct table *view,
                                             int64_t last, uint64_t count_max,
                                             struct rollup_tally *out, struct err *e);

#endif
