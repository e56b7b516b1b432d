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
    size_t from; /* rows [from, to) of it */
    size_t to;
};

struct memory_source {
    bool repeats;                /* in order: some rows have the same time */
    bool merges;                 /* the rule is DEDUP_MERGE */
    struct memory_piece *pieces; /* in order: what is left to read. Else: all chunks */
    size_t piece_count;
    size_t piece_at;
    struct memory_place *places; /* not in order: the rows, sorted; NULL: in order. Several
                                    of one time only where they are merged or kept */
    size_t place_count;
    size_t place_at;
};

/* Rows of the state after 'index' with time in [from, until], but those that are hidden. */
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
/* Puts the next rows, at most 'max', into 'rows', which is cleared first. None:
 * that was all. */
void memory_source_next(struct memory_source *s, struct rows *rows, size_t max);
/* Appends one row of a chunk, which may be of an earlier version of the table. */
void memory_chunk_append_row(const struct memory_chunk *c, size_t row, struct rows *rows);
/* Appends all rows of the state after 'index', as they arrived. */
void memory_series_append_rows(const struct memory_series *s, uint64_t index, struct rows *rows);

#endif
