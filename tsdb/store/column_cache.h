/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps decoded columns of local parts in memory, for scans.
 *
 * The cache holds stripes. A stripe is one column of some blocks that are neighbours in the index of
 * a part, as a flat column (flat_column.h). It has 32 of the small blocks of an ordinary table, or
 * one block of another table.
 *
 * A cursor decodes the first blocks that it misses only for itself, so a short scan reads nothing
 * extra. stripe.h decides which stripes are kept. The runs that it gives do not depend on what is
 * cached, because the last digits of a sum of floats depend on them.
 *
 * A cursor refuses the blocks that are very large, and all blocks after one that cannot be read. The
 * caller reads those from the file, and so it alone reports errors. One thread at a time uses a
 * cursor. */
#ifndef TIDEMARK_TSDB_STORE_COLUMN_CACHE_H
#define TIDEMARK_TSDB_STORE_COLUMN_CACHE_H

#include "tsdb/codec/flat_column.h"
#include "tsdb/store/part_source.h"

struct column_cursor;

/* Adjacent rows of one series. */
struct column_run {
    const struct flat_column *const *columns; /* the cursor's columns, followed by the times */
    size_t first;
    size_t end;
    int64_t time_last; /* valid only if the run has rows */
};

/* Opens a cursor for the columns of 'like'. It borrows the cache. The parts that it reads must
 * outlive it. */
struct column_cursor *column_cursor_open(struct part_cache *cache, const struct rows *like);
void column_cursor_close(struct column_cursor *c); /* NULL is fine */

/* Takes a run of rows, possibly empty, up to time 'until', and advances the source past them.
 * part_source_peek() must have returned a single-series block of a local part. The run is valid
 * until the next call. Returns false if the caller must read the block itself. */
bool column_cursor_take(struct column_cursor *c, struct part_source *s, int64_t until,
                        struct column_run *out);

#endif
