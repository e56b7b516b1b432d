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
    const uint32_t *places; /* column positions in the table, without the timestamp */
    size_t place_count;
    int64_t from; /* 'from' and 'until' are inclusive */
    int64_t until;
};

struct row_merge;

struct row_merge *row_merge_new(const struct row_range *range); /* 'places' is borrowed */
void row_merge_close(struct row_merge *m);                      /* NULL is fine */
/* Narrows the merge's original time range. It applies to the sources that are added afterwards. */
void row_merge_set_times(struct row_merge *m, int64_t from, int64_t until);
/* Reflects row_merge_set_times(). */
const struct row_range *row_merge_range(const struct row_merge *m);
/* Makes the merge use and fill 'l', the cache of the last rows of blocks. */
void row_merge_keep_last(struct row_merge *m, struct last_rows *l);
/* Tells which series will be read after the current one, so that their blocks in cold parts are
 * fetched ahead (read_ahead.h). 'context' is borrowed. */
void row_merge_expect(struct row_merge *m, bool (*wants)(const void *context, uint64_t series_id),
                      const void *context);
/* From now on, row_merge_next() also returns when a batch of a source is used up and a whole block
 * (row_merge_whole_block()) is next. */
void row_merge_stop_at_blocks(struct row_merge *m);
/* Like row_merge_stop_at_blocks(), but stops whenever a run (row_merge_next_run()) is next. */
void row_merge_stop_at_runs(struct row_merge *m);
/* Starts a new series. Add its sources next, newest first. A merge can be reused for one series
 * after another. */
void row_merge_begin(struct row_merge *m);
/* Sets the deletes that apply to the series. Call it before adding sources. */
void row_merge_hide(struct row_merge *m, const struct tombstones *t, uint64_t series_id);
void row_merge_add_memory(struct row_merge *m, const struct memory_series *series, uint64_t index);
/* Adds a part as a source. A part without rows of the table in the time range is skipped, even if
 * it is corrupt. */
void row_merge_add_part(struct row_merge *m, struct part *part, uint64_t series_id);
/* Adds an older part that is read only to resolve duplicates of the other sources' rows. Add such
 * parts last. */
void row_merge_add_beneath(struct row_merge *m, struct part *part, uint64_t series_id);
/* Returns the source whose next block supplies exactly the next rows: all are wanted, none is
 * deleted, and no other source overlaps them. Returns NULL otherwise. A caller that does not need
 * the rows can skip the block with part_source_skip(). */
struct part_source *row_merge_whole_block(struct row_merge *m);
/* Returns the source of a local part if it alone supplies all rows up to time *until, and they are
 * all wanted and unread. Its next block has a single series. The caller may consume rows by
 * skipping blocks and raising the source's 'from'. Returns NULL if there is no such run, or if it
 * is only a small piece of a block. */
struct part_source *row_merge_next_run(struct row_merge *m, int64_t *until);
/* Appends the next rows to 'out', until it holds 'max', or more than ROWS_HEAP_SIZE of
 * strings, or there are no more.
 * *done: there are no more. ERR_CORRUPT, ERR_IO: a block can't be read. ERR_UNAVAILABLE,
 * ERR_CANCELLED: a cold part can't be read (cold_objects.h). */
MUST_CHECK enum err_code row_merge_next(struct row_merge *m, struct rows *out, size_t max,
                                        bool *done, struct err *e);
/* Returns the number of rows read from the sources so far, whether or not they were returned. */
uint64_t row_merge_rows_read(const struct row_merge *m);

#endif
