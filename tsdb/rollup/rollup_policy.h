/* SPDX-License-Identifier: Apache-2.0 */
/* Warnings to writers about a materialized view that has a start_offset
 * (docs/internals/safety-rules-rollups.md R14). Its user expects the buckets that are older than
 * the offset to stay unchanged, so each change that reaches them is reported as a loss
 * (tsdb/apply/write_losses.h). Here a month of the offset has 30 days. Apply lane only. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_POLICY_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_POLICY_H

#include "proto/rollup_change.h"
#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/state/db.h"

/* Counts a warning if written or deleted rows change buckets older than a view's start_offset. Rows
 * before 'cutoff' were dropped and are ignored. */
void rollup_count_followed_rows(const struct tsdb *db, const struct write_batch *w, int64_t cutoff,
                                struct write_losses *losses);
/* Like rollup_count_followed_rows(), for a range delete from a table or from the frozen buckets of
 * a view. */
void rollup_count_followed_range(const struct tsdb *db, uint64_t input_id, struct time_range times,
                                 struct write_losses *losses);
/* Counts the warnings for a valid ROLLUP command. Call it before the command is applied. */
void rollup_count_change(const struct tsdb *db, const struct rollup_change *change,
                         struct write_losses *losses);

#endif
