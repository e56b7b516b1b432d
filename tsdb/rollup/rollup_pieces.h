/* SPDX-License-Identifier: Apache-2.0 */
/* Divides the times of one series after the other among the levels of a plan (rollup_plan.h) and the
 * rows. Each time belongs to exactly one piece. One thread at a time. The plan must outlive it. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_PIECES_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_PIECES_H

#include "tsdb/rollup/rollup_plan.h"

enum { ROLLUP_FROM_ROWS = ROLLUP_LEVELS_MAX };

/* Times of a series, and where they come from. Of stored buckets these are their starts. */
struct rollup_piece {
    size_t level; /* or ROLLUP_FROM_ROWS */
    int64_t first;
    int64_t last;
};

struct rollup_pieces {
    struct rollup_piece *items; /* by ascending time */
    size_t count;
    size_t capacity;
    struct rollup_piece *before; /* those that a level divides */
    size_t before_capacity;
    const struct rollup_plan *plan; /* NULL: all comes from the rows */
    struct dirty_times dirty[ROLLUP_LEVELS_MAX];
};

void rollup_pieces_init(struct rollup_pieces *r, const struct rollup_plan *plan);
void rollup_pieces_deinit(struct rollup_pieces *r); /* one of zeros is fine */
/* Replaces the pieces. Both times are included. */
void rollup_pieces_divide(struct rollup_pieces *r, uint64_t series_id, int64_t from, int64_t until);

#endif
