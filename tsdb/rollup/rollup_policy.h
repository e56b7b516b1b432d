/* SPDX-License-Identifier: Apache-2.0 */
/* Warns a writer whose change does to a materialized view what its user may not expect
 * (tsdb/apply/write_losses.h):
 *
 * - Frozen buckets do not follow the change.
 * - Buckets that are older than the view's start_offset do follow it
 *   (docs/internals/safety-rules-rollups.md R14). Here a month of the offset has 30 days.
 *
 * Apply lane only. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_POLICY_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_POLICY_H

#include "tsdb/effect/effect.h"

/* An observer (tsdb/apply/observers.h). */
void rollup_policy_observe(const struct effect_context *c, const struct effect *x);

#endif
