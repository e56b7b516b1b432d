/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and removes the buckets in the store of a materialized view. Apply lane only. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_STORE_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_STORE_H

#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/state/db.h"

/* One command's changes of one store. It begins with the first three fields and zeros. */
struct store_change {
    struct tsdb *db;
    const struct table *view;
    uint64_t index;
    struct row_tombstones_draft removed;
    struct buf *columns;  /* scratch */
    struct bytes *states; /* the same, of a state view: one for each row */
    size_t states_capacity;
};

/* Stores and removes those buckets of a valid run (rollup_words.h) that start in one of the ranges.
 * 'series' belongs to the source. */
void store_change_put_run(struct store_change *c, const struct series *series, struct bytes run,
                          const struct time_ranges *ranges);

/* Removes the buckets of a twin that start in the range. */
void store_change_remove(struct store_change *c, const struct series *twin,
                         struct time_range range);

/* Gives the removals to 'next', which the caller then makes current. */
void store_change_end(struct store_change *c, struct version *next);

#endif
