/* SPDX-License-Identifier: Apache-2.0 */
/* What a writer is told about a materialized view that has a start_offset
 * (docs/internals/safety-rules-rollups.md R14). Its user expects the buckets that are older than the
 * offset to stay, so each change that they follow is a loss (tsdb/apply/write_losses.h). Here a month of
 * the offset has 30 days. Apply lane only. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_POLICY_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_POLICY_H

#include "proto/rollup_change.h"
#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/state/db.h"

/* For rows that are written or removed. Those before 'cutoff' were dropped. */
void rollup_count_followed_rows(const struct tsdb *db, const struct write_batch *w, int64_t cutoff,
                                struct write_losses *losses);
/* For a delete of these times from a table, or from the frozen buckets of a view. */
void rollup_count_followed_range(const struct tsdb *db, uint64_t input_id, struct time_range times,
                                 struct write_losses *losses);
/* Before a valid change of buckets is applied. */
void rollup_count_change(const struct tsdb *db, const struct rollup_change *change,
                         struct write_losses *losses);

#endif
