/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the commands that concern materialized views (docs/internals/safety-rules-rollups.md).
 * Apply lane only, unless a function says otherwise. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_APPLY_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_APPLY_H

#include "proto/rollup_change.h"
#include "tsdb/effect/effect.h"
#include "tsdb/state/db.h"

/* Applies a ROLLUP_ADVANCE. It moves each view's watermark to the last bucket that has ended, and
 * marks the passed buckets as dirty. */
MUST_CHECK enum err_code rollup_apply_advance(struct tsdb *db, struct bytes body, uint64_t index,
                                              struct err *e);
/* rollup_watermark_at() returns the watermark that a ROLLUP_ADVANCE at 'time_ms' gives a view. Rows
 * in flight when a bucket ends get ROLLUP_GRACE_MS to arrive. If the time column has no unit, all
 * buckets count as ended. Any thread. */
enum { ROLLUP_GRACE_MS = 1000 };
int64_t rollup_watermark_at(const struct table *view, uint64_t time_ms);

/* Applies a ROLLUP_REFRESH (rollup_refresh.h). ERR_STATE: another refresh has overtaken it, or the
 * view was dropped. */
MUST_CHECK enum err_code rollup_apply_refresh(const struct effect_context *context,
                                              struct bytes body, struct err *e);

/* Validates a ROLLUP command (proto/rollup_change.h). Adds upper bounds on the series and tag bytes
 * that it creates to the two counters. Fails with ERR_NOT_FOUND, ERR_STATE or ERR_INVALID. Any
 * thread. */
MUST_CHECK enum err_code rollup_check_change(const struct catalog *catalog, struct bytes body,
                                             uint64_t *series_count, uint64_t *series_size,
                                             struct err *e);
/* Any thread. ERR_STATE: a valid ROLLUP would freeze a bucket that is dirty or not stored. Its
 * transaction must not have changed the source or the buckets before. */
MUST_CHECK enum err_code rollup_check_freeze(const struct rollups *all, struct bytes body,
                                             struct err *e);
/* Applies a ROLLUP command that has passed rollup_check_change() and rollup_check_freeze(), and
 * returns the effect that it has announced. */
struct effect rollup_apply_change(const struct effect_context *context, struct bytes body);

#endif
