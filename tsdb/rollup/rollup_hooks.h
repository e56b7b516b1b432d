/* SPDX-License-Identifier: Apache-2.0 */
/* Updates materialized views when rows change, expire or are lost
 * (docs/internals/safety-rules-rollups.md). A function that adds dirty marks makes a new version
 * current, with the same catalog. Apply lane only, unless a function says otherwise. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_HOOKS_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_HOOKS_H

#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/state/db.h"

/* Returns a dirty mark for the times [first, last] of all existing series. */
struct rollup_mark rollup_mark_of_all(const struct tsdb *db, uint64_t index, int64_t first,
                                      int64_t last);

/* Marks the stored buckets that an insert's rows fall into as dirty. The batch's series must be
 * resolved. Returns the time before which its rows must be dropped, or INT64_MIN. */
int64_t rollup_admit_insert(struct tsdb *db, const struct write_batch *w, uint64_t index);
/* Returns the commit time to pass to write_losses_count(). It is 0 for a table with materialized
 * views, because they still count a row past the retention until its whole bucket expires. */
uint64_t rollup_expiry_time_us(const struct tsdb *db, const struct table *t);
/* Adds to 'losses' the inserted or updated rows that the table keeps, but that a view misses
 * because their bucket is frozen. */
void rollup_count_frozen(const struct tsdb *db, const struct write_batch *w, int64_t cutoff,
                         struct write_losses *losses);
/* These add one loss to 'losses' if a delete overlaps frozen buckets, which a view of the table
 * keeps unchanged. */
void rollup_count_frozen_delete(const struct tsdb *db, uint64_t table_id, struct time_range times,
                                struct write_losses *losses);
void rollup_count_frozen_removal(const struct tsdb *db, const struct write_batch *w,
                                 struct write_losses *losses);
/* Marks the stored buckets of updated or deleted rows as dirty. The batch's series need not be
 * resolved. */
void rollup_note_rows(struct tsdb *db, const struct write_batch *w, uint64_t index);
/* Marks the buckets that a range delete affects as dirty, in the views of the table. */
void rollup_note_delete(struct tsdb *db, uint64_t table_id, struct rollup_mark mark);
/* Marks the series with ids 'first' to 'last', whose tags have changed, as dirty in the views whose
 * buckets depend on such tags. */
void rollup_note_tags(struct tsdb *db, uint64_t table_id, uint64_t first, uint64_t last,
                      uint64_t index);
/* Marks all buckets that are not frozen as dirty, after data was lost. */
void rollup_note_loss(struct tsdb *db, uint64_t index);

/* Whether a materialized view is computed from the table. Any thread. */
bool rollup_is_source(const struct version *v, uint64_t table_id);

/* Returns whether a materialized view of the table depends on a tag that can change. Any thread. */
bool rollup_reads_tags(const struct version *v, uint64_t table_id);
/* Returns the retention cutoff that a stored table gets at 'now_ms' if no materialized view delays
 * it. Any thread. */
int64_t rollup_floor_at(const struct version *v, const struct table *t, uint64_t now_ms);
/* Advances the retention cutoffs in 'next', and freezes the buckets whose rows expire. */
void rollup_expire(const struct tsdb *db, struct version *next, uint64_t now_ms);

/* Adds and removes view states after the catalog of 'next' has changed. */
void rollup_follow_catalog(const struct tsdb *db, struct version *next);

#endif
