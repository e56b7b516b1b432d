/* SPDX-License-Identifier: Apache-2.0 */
/* Reads one series from one memtable in ascending time. Rows with the same time are combined
 * into one by the table's dedup rule, or kept in their order of arrival.
 *
 * Rows that arrived in order are read in place. If newer rows override older ones, the last row
 * of each time is used. In all other cases, and if a delete hides some rows of the series, the
 * reader sorts a list of row positions, or takes it from the directory of an ordinary table. One thread at a time. The memtable must outlive the
 * reader. */
#ifndef TIDEMARK_TSDB_STORE_MEMORY_SOURCE_H
#define TIDEMARK_TSDB_STORE_MEMORY_SOURCE_H

#include "tsdb/codec/rows.h"
#include "tsdb/store/memtable.h"
#include "tsdb/store/tombstones.h"

struct memory_place {
    int64_t time;
    uint32_t chunk;
    uint32_t row;
};

struct memory_piece {
    const struct memory_chunk *chunk;
    size_t from; /* rows [from, to) of the chunk */
    size_t to;
};

struct memory_source {
    bool repeats; /* for rows in time order: some have the same time */
    bool merges;  /* the rule is DEDUP_MERGE */
    /* For rows in time order, the ranges left to read; otherwise all chunks. */
    struct memory_piece *pieces;
    size_t piece_count;
    size_t piece_at;
    /* Row positions sorted by time; NULL if the rows are read in place. A time repeats only under
     * DEDUP_MERGE or DEDUP_KEEP. */
    struct memory_place *places;
    size_t place_count;
    size_t place_at;
};

/* Selects the rows as of log index 'index' with a time in [from, until], except deleted rows. */
struct memory_range {
    uint64_t index;
    int64_t from;
    int64_t until;
    const struct hidden *hidden;
    size_t hidden_count;
    const struct series_tombstones *tombstones; /* NULL: none */
};

void memory_source_init(struct memory_source *s, const struct memory_series *series,
                        const struct memory_range *range);
void memory_source_deinit(struct memory_source *s);
/* Replaces the contents of 'rows' with up to 'max' further rows. An empty result means the end. */
void memory_source_next(struct memory_source *s, struct rows *rows, size_t max);
/* Appends one row of a chunk, which may be of an earlier version of the table. */
void memory_chunk_append_row(const struct memory_chunk *c, size_t row, struct rows *rows);
/* Appends all rows of the state after 'index', as they arrived. */
void memory_series_append_rows(const struct memory_series *s, uint64_t index, struct rows *rows);

#endif
