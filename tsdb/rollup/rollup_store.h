/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and removes the buckets in the store of a materialized view. Apply lane only. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_STORE_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_STORE_H

#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/state/db.h"

/* Removing buckets takes a shared tombstone only while fewer than this many are pending. */
enum { STORE_TOMBSTONES_MAX = LIMIT_TOMBSTONES / 8 };

/* One command's changes to the stored buckets of one view. Set the first three fields and zero the
 * rest. */
struct store_change {
    struct tsdb *db;
    const struct table *view;
    uint64_t index;
    struct row_tombstones_draft removed;
    struct time_ranges cleared; /* removed from all series of a view that has ended ones */
    struct buf *columns;        /* scratch */
    struct bytes *states;       /* scratch for a state view: the states of each row */
    size_t states_capacity;
};

/* Stores and removes those buckets of a valid run (rollup_words.h) that start in one of the ranges.
 * 'series' belongs to the source. */
void store_change_put_run(struct store_change *c, const struct series *series, struct bytes run,
                          const struct time_ranges *ranges);

/* Removes the buckets that start in the range from one series of the view's store. */
void store_change_remove(struct store_change *c, const struct series *twin,
                         struct time_range range);

/* The same for all its series. */
void store_change_remove_all(struct store_change *c, struct time_range range);

/* Adds the tombstones of the removed buckets to 'next', which the caller then makes current. */
void store_change_end(struct store_change *c, struct version *next);

#endif
