/* SPDX-License-Identifier: Apache-2.0 */
/* Updates materialized views when rows change, expire or are lost
 * (docs/internals/safety-rules-rollups.md). A function that adds dirty marks makes a new version
 * current, with the same catalog. Apply lane only, unless a function says otherwise. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_HOOKS_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_HOOKS_H

#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/state/db.h"

struct effect;
struct effect_context;

/* Returns a dirty mark for the times [first, last] of all existing series. */
struct rollup_mark rollup_mark_of_all(const struct tsdb *db, uint64_t index, int64_t first,
                                      int64_t last);

/* Call it before an insert is stored. If the table has views, it sets the effect's cutoff and its
 * first time. */
void rollup_admit_insert(const struct version *v, struct effect *x);
/* An observer (tsdb/apply/observers.h), which marks the stored buckets of a change as dirty. */
void rollup_observe(const struct effect_context *c, const struct effect *x);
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
void rollup_expire(const struct tsdb *db, struct version *next, uint64_t now_ms, uint64_t index);

/* Adds and removes view states after the catalog of 'next' has changed. */
void rollup_follow_catalog(const struct tsdb *db, struct version *next);

#endif
