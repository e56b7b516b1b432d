/* SPDX-License-Identifier: Apache-2.0 */
/* Remembers times in which a series has no rows, so that queries skip the series that have ended.
 *
 * A reader notes a gap when it has found no rows. The gap has no end if no part has later rows of
 * the table, so it also serves a range that moves with the clock. Each series keeps one gap.
 *
 * Rows reach a series only through a memtable, and the series records the last one that got any. A
 * gap is therefore valid for the view in which it was found and for later ones, until that record
 * changes. The gaps exist only in memory, as long as the set of series, and take up to 32 bytes for
 * each series. A transaction that has written neither uses nor notes any.
 *
 * Several threads may use the gaps of a table, each with its own struct. */
#ifndef TIDEMARK_TSDB_METRICS_SERIES_GAPS_H
#define TIDEMARK_TSDB_METRICS_SERIES_GAPS_H

#include "tsdb/catalog/table.h"

struct tsdb_view;

/* The time range of one query. Both bounds are inclusive, in the table's precision. */
struct series_gaps {
    const struct tsdb_view *view;
    const struct table *table;
    int64_t from;
    int64_t until;
    bool is_widened; /* initialize to false */
};

/* Records that the series at 'position' has no rows in g's time range. It may widen that range. */
void series_gaps_note(struct series_gaps *g, size_t position);
/* Removes the positions of series that are known to have no rows in g's time range, and returns how
 * many are left. It holds a lock meanwhile. */
size_t series_gaps_filter(const struct series_gaps *g, uint32_t *positions, size_t count);

/* The position of a series that is not active. It gets no gaps. */
#define SERIES_GAPS_NO_POSITION UINT32_MAX

#endif
