/* SPDX-License-Identifier: Apache-2.0 */
/* Updates the states and buckets of the levels of history (tsdb/catalog/history.h) when their table
 * changes. Apply lane only. */
#ifndef TIDEMARK_TSDB_ROLLUP_HISTORY_HOOKS_H
#define TIDEMARK_TSDB_ROLLUP_HISTORY_HOOKS_H

#include "tsdb/effect/effect.h"
#include "tsdb/state/db.h"

struct rollup_state;

/* Call it after rollup_follow_catalog(), while the version before 'next' is still current. A level
 * that has changed refuses the refreshes of its older definition, and computes its buckets again if
 * it has gained a column that may have values. */
void history_follow_catalog(const struct tsdb *db, struct version *next, uint64_t index);
/* Adds the gaps that the change from the catalog 'before' to that of 'next' opens: in a level that
 * gains measures of a column, and in a new view. 'edit' gives the state to change. Any thread. */
void history_open_gaps(const struct catalog *before, const struct version *next,
                       struct rollup_state *(*edit)(void *self, uint64_t id), void *self);
/* Like rollups_freeze_stored(). The dirty buckets that a level freezes become gaps. */
void history_freeze_stored(const struct tsdb *db, struct rollups **all, const struct table *view,
                           int64_t last);
/* An observer (tsdb/apply/observers.h). It removes or freezes the history that a DELETE command
 * selects, and reports what remains. A transaction has steps of its own for that. */
void history_observe(const struct effect_context *c, const struct effect *x);

#endif
