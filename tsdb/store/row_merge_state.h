/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a merge of rows (row_merge.h), which its two sources share. */
#ifndef TIDEMARK_TSDB_STORE_ROW_MERGE_STATE_H
#define TIDEMARK_TSDB_STORE_ROW_MERGE_STATE_H

#include "tsdb/codec/shared_block.h"
#include "tsdb/store/row_merge.h"

/* Up to this many sources keep their index pages and shared blocks for the next series. */
enum { KEEPING_SOURCES_MAX = 32 };

/* One input of the merge: a memtable or a part. */
struct source {
    bool is_part;
    bool beneath; /* read only at times where a newer source has a row (row_merge_add_beneath()) */
    enum dedup_rule rule;
    struct memory_source memory;
    struct part_source part;
    struct rows head; /* the current batch */
    size_t at;
    bool keeps; /* keeps its cached pages between series (KEEPING_SOURCES_MAX) */
    bool ended;
    bool waits;     /* the part's next block has not been read yet */
    int64_t begins; /* while 'waits' is set, a lower bound on the next row's time */
    /* A cold part is opened only when its rows may be next. Until then 'part' is not in use. */
    struct part *unopened;
    uint64_t series_id;
    size_t position; /* position in row_merge.sources */
};

struct row_merge {
    struct row_range range;
    bool keeps_all;          /* the rule is DEDUP_KEEP */
    bool begun;              /* reading of the current series has started */
    bool narrowed;           /* row_merge_set_times() has narrowed 'range' */
    int64_t from, until;     /* the original time range */
    struct source **sources; /* newest first; those beyond 'count' are kept for use again */
    size_t count;
    size_t kept;
    size_t capacity;
    struct hidden *hidden; /* the deleted time ranges of the current series */
    size_t hidden_count;
    size_t hidden_capacity;
    struct series_tombstones tombstones; /* the row tombstones of the current series */
    struct buf kept_rows;                /* a byte for each row of a block */
    uint64_t rows_read;
    bool stops_at_blocks;
    bool stops_at_runs;
    struct last_rows *last_rows; /* cache of last rows; may be NULL */
    struct read_ahead ahead;
    struct buf scratch;         /* block read buffer, lent to one source at a time */
    struct part_source *reader; /* the source that has borrowed 'scratch', or NULL */
};

/* Lends the block read buffer, which all parts share, to 'reader'. NULL only takes it back. */
void row_merge_lend_scratch(struct row_merge *m, struct part_source *reader);
/* Opens a cold part, and prefetches the summaries of the next newer parts. Those usually have the
 * later rows and are needed next. */
void row_merge_open_cold(struct row_merge *m, struct source *s);

#endif
