/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the rows of one series from all its sources (memtables and parts) into ascending time,
 * with one row for each time. A hypertable keeps all rows of a time, and the oldest comes first.
 *
 * If several sources have a row of the same time, each memtable's dedup rule (rows.h) decides
 * how its row combines with the older ones. A row in a part replaces those in older parts,
 * because the checkpoint that wrote it has applied the rule.
 *
 * To apply the rule, a checkpoint adds the parts that it does not rewrite as sources "beneath".
 * A row of such a source appears only if a source above has a row of the same time, and the two
 * combine into a new row.
 *
 * The merge drops rows before the table's retention cutoff (table.h). Scans, checkpoints and
 * compaction all read through it, so none of them sees an expired row. Deleted rows are dropped
 * before the sources are compared, and a block whose rows are all deleted is not read.
 *
 * A part is read only when its rows are next. The merge holds one batch for each source that it
 * has started and not finished. One thread at a time. The sources must outlive the merge. */
#ifndef TIDEMARK_TSDB_STORE_ROW_MERGE_H
#define TIDEMARK_TSDB_STORE_ROW_MERGE_H

#include "tsdb/codec/rows.h"
#include "tsdb/store/memory_source.h"
#include "tsdb/store/part_source.h"
#include "tsdb/store/tombstones.h"

/* Which rows and columns are wanted. */
struct row_range {
    const struct table *table;
    const uint32_t *places; /* of columns, without the timestamp */
    size_t place_count;
    int64_t from; /* both included */
    int64_t until;
};

struct row_merge;

struct row_merge *row_merge_new(const struct row_range *range); /* 'places' is borrowed */
void row_merge_close(struct row_merge *m);                      /* NULL is fine */
/* Only these of the times that it was made for; for places that are added later. */
void row_merge_set_times(struct row_merge *m, int64_t from, int64_t until);
const struct row_range *row_merge_range(const struct row_merge *m); /* with the times of now */
/* Last rows of blocks are looked for there before they are read, and kept there. */
void row_merge_keep_last(struct row_merge *m, struct last_rows *l);
/* Tells which series will be read after the current one, so that their blocks in cold parts are
 * fetched ahead (read_ahead.h). 'context' is borrowed. */
void row_merge_expect(struct row_merge *m, bool (*wants)(const void *context, uint64_t series_id),
                      const void *context);
/* From now on, row_merge_next() also returns when a batch of a source is used up and a whole block
 * (row_merge_whole_block()) is next. */
void row_merge_stop_at_blocks(struct row_merge *m);
/* The same whenever a run (row_merge_next_run()) is next. */
void row_merge_stop_at_runs(struct row_merge *m);
/* Places of rows, newest first. A merge can be used for one series after the other. */
void row_merge_begin(struct row_merge *m);
/* Before the places are added: the deletes in force. */
void row_merge_hide(struct row_merge *m, const struct tombstones *t, uint64_t series_id);
void row_merge_add_memory(struct row_merge *m, const struct memory_series *series, uint64_t index);
/* One that has no rows of the table and time is passed over, even where it is damaged. */
void row_merge_add_part(struct row_merge *m, struct part *part, uint64_t series_id);
/* After all others: a part beneath them. */
void row_merge_add_beneath(struct row_merge *m, struct part *part, uint64_t series_id);
/* Whether the next rows are all those of one block of a part, and all of them wanted: no
 * other place has rows within its time, no delete hides one. The block is the next one of
 * that source; who does not need its rows passes over it with part_source_skip(). NULL: it
 * is not so. */
struct part_source *row_merge_whole_block(struct row_merge *m);
/* Whether the next rows are those of one local part up to the time *until, all of them wanted and
 * not yet read. Its next block has one series. The caller may take rows, by passing over blocks and
 * raising the source's 'from'. NULL: it is not so, or they are a small piece of a block. */
struct part_source *row_merge_next_run(struct row_merge *m, int64_t *until);
/* Appends the next rows to 'out', until it holds 'max', or more than ROWS_HEAP_SIZE of
 * strings, or there are no more.
 * *done: there are no more. ERR_CORRUPT, ERR_IO: a block can't be read. ERR_UNAVAILABLE,
 * ERR_CANCELLED: a cold part can't be read (cold_objects.h). */
MUST_CHECK enum err_code row_merge_next(struct row_merge *m, struct rows *out, size_t max,
                                        bool *done, struct err *e);
/* Rows that were taken from the places so far, given or not. */
uint64_t row_merge_rows_read(const struct row_merge *m);

#endif
