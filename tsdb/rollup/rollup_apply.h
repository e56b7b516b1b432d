/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the commands that concern materialized views (docs/internals/safety-rules-rollups.md).
 * Apply lane only, unless a function says otherwise. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_APPLY_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_APPLY_H

#include "proto/rollup_change.h"
#include "tsdb/state/db.h"

/* A ROLLUP_ADVANCE: moves each watermark to the last bucket that has ended, and marks what it
 * passes. */
MUST_CHECK enum err_code rollup_apply_advance(struct tsdb *db, struct bytes body, uint64_t index,
                                              struct err *e);
/* Any thread. Where that command puts the watermark of a view. Rows that are on their way when a
 * bucket ends get ROLLUP_GRACE_MS to arrive. A time without a unit has no present, so all its
 * buckets count as ended. */
enum { ROLLUP_GRACE_MS = 1000 };
int64_t rollup_watermark_at(const struct table *view, uint64_t time_ms);

/* A ROLLUP_REFRESH (rollup_refresh.h). ERR_STATE: it was overtaken, or the view is gone. */
MUST_CHECK enum err_code rollup_apply_refresh(struct tsdb *db, struct bytes body, uint64_t index,
                                              struct err *e);

/* Any thread. Checks a ROLLUP (proto/rollup_change.h), and adds at most how many series and bytes of
 * tags it creates. ERR_NOT_FOUND, ERR_STATE, ERR_INVALID. */
MUST_CHECK enum err_code rollup_check_change(const struct catalog *catalog, struct bytes body,
                                             uint64_t *series_count, uint64_t *series_size,
                                             struct err *e);
/* Any thread. ERR_STATE: a valid ROLLUP would freeze a bucket that is dirty or not stored. Its
 * transaction must not have changed the source or the buckets before. */
MUST_CHECK enum err_code rollup_check_freeze(const struct rollups *all, struct bytes body,
                                             struct err *e);
/* Carries out one that both checks accept, and returns its action. */
enum rollup_action rollup_apply_change(struct tsdb *db, struct bytes body, uint64_t index);

#endif
