/* SPDX-License-Identifier: Apache-2.0 */
/* What changes of rows, expiry and lost data mean for materialized views
 * (docs/internals/safety-rules-rollups.md). A function that adds marks makes a new version current,
 * with the same catalog. Apply lane only, unless a function says otherwise. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_HOOKS_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_HOOKS_H

#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/state/db.h"

/* A mark of all series that exist. */
struct rollup_mark rollup_mark_of_all(const struct tsdb *db, uint64_t index, int64_t first,
                                      int64_t last);

/* Marks the late rows of an insert whose series are set. Returns the time before which its rows
 * must be dropped, or INT64_MIN. */
int64_t rollup_admit_insert(struct tsdb *db, const struct write_batch *w, uint64_t index);
/* The commit time for write_losses_count(). It is 0 for a table with views, which count a row that
 * is older than the retention until its whole bucket expires. */
uint64_t rollup_expiry_time_us(const struct tsdb *db, const struct table *t);
/* Adds the rows of an insert or update which the table keeps, and a view misses in a frozen bucket. */
void rollup_count_frozen(const struct tsdb *db, const struct write_batch *w, int64_t cutoff,
                         struct write_losses *losses);
/* Both add a delete, if a view of the table keeps frozen buckets within its times. */
void rollup_count_frozen_delete(const struct tsdb *db, uint64_t table_id, struct time_range times,
                                struct write_losses *losses);
void rollup_count_frozen_removal(const struct tsdb *db, const struct write_batch *w,
                                 struct write_losses *losses);
/* Marks the late ones among rows that are changed or removed. Their series need not be set. */
void rollup_note_rows(struct tsdb *db, const struct write_batch *w, uint64_t index);
/* Marks what a delete has taken from a table. */
void rollup_note_delete(struct tsdb *db, uint64_t table_id, struct rollup_mark mark);
/* Marks the series from 'first' to 'last', whose tags have changed, in the views whose buckets depend
 * on such tags. */
void rollup_note_tags(struct tsdb *db, uint64_t table_id, uint64_t first, uint64_t last,
                      uint64_t index);
/* Marks all buckets that are not frozen. */
void rollup_note_loss(struct tsdb *db, uint64_t index);

/* Whether a materialized view is computed from the table. Any thread. */
bool rollup_is_source(const struct version *v, uint64_t table_id);

/* Whether the buckets of one depend on a tag that can change. Any thread. */
bool rollup_reads_tags(const struct version *v, uint64_t table_id);
/* Any thread. The floor that a stored table gets at a time, unless a view holds it up. */
int64_t rollup_floor_at(const struct version *v, const struct table *t, uint64_t now_ms);
/* Raises the floors in 'next', and freezes the buckets that lose their rows. */
void rollup_expire(const struct tsdb *db, struct version *next, uint64_t now_ms);

/* After 'next' has got another catalog. */
void rollup_follow_catalog(const struct tsdb *db, struct version *next);

#endif
