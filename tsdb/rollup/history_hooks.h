/* SPDX-License-Identifier: Apache-2.0 */
/* Updates the states and buckets of the levels of history (tsdb/catalog/history.h) when their table
 * changes. Apply lane only. */
#ifndef TIDEMARK_TSDB_ROLLUP_HISTORY_HOOKS_H
#define TIDEMARK_TSDB_ROLLUP_HISTORY_HOOKS_H

#include "tsdb/effect/effect.h"
#include "tsdb/state/db.h"

/* Call it after rollup_follow_catalog(), while the version before 'next' is still current. A level
 * that has changed refuses the refreshes of its older definition, and computes its buckets again if
 * it has gained a column that may have values. */
void history_follow_catalog(const struct tsdb *db, struct version *next, uint64_t index);
/* An observer (tsdb/apply/observers.h). It removes or freezes the history that a DELETE command
 * selects, and reports what remains. A transaction has steps of its own for that. */
void history_observe(const struct effect_context *c, const struct effect *x);

#endif
