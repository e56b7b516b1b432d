/* SPDX-License-Identifier: Apache-2.0 */
/* Splits the time range of a series into pieces. Each piece is read from one level of materialized
 * views (rollup_plan.h) or from the raw rows. Each time belongs to exactly one piece. One thread at
 * a time. The plan must outlive the pieces. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_PIECES_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_PIECES_H

#include "tsdb/rollup/rollup_plan.h"

enum { ROLLUP_FROM_ROWS = ROLLUP_LEVELS_MAX };

/* A time range of a series and its source. For stored buckets, the range selects by bucket
 * start. */
struct rollup_piece {
    size_t level; /* level of the plan, or ROLLUP_FROM_ROWS */
    int64_t first;
    int64_t last;
};

struct rollup_pieces {
    struct rollup_piece *items; /* by ascending time */
    size_t count;
    size_t capacity;
    struct rollup_piece *before; /* scratch: the pieces before the current level splits them */
    size_t before_capacity;
    const struct rollup_plan *plan; /* NULL: everything is read from the raw rows */
    struct dirty_times dirty[ROLLUP_LEVELS_MAX];
};

void rollup_pieces_init(struct rollup_pieces *r, const struct rollup_plan *plan);
void rollup_pieces_deinit(struct rollup_pieces *r); /* accepts a zeroed struct */
/* Computes the pieces of a series for the inclusive time range, replacing the previous pieces. */
void rollup_pieces_divide(struct rollup_pieces *r, uint64_t series_id, int64_t from, int64_t until);

#endif
