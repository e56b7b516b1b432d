/* SPDX-License-Identifier: Apache-2.0 */
/* What a state needs after log entries or parts were lost, in a salvage or in a replay with gaps.
 *
 * A lost entry may have reserved row ids or values of a sequence, so the rows after a gap raise
 * those counters. It may also have deleted or added a row on which a constraint depended. The table
 * control DOUBT_CONSTRAINTS therefore marks all constraints as not valid. They still check new
 * rows. It also makes all buckets of materialized views dirty that are not frozen.
 *
 * Apply lane only, unless a function says otherwise. */
#ifndef TIDEMARK_TSDB_LOSS_RECOVERY_H
#define TIDEMARK_TSDB_LOSS_RECOVERY_H

#include "tsdb/tsdb.h"

struct write_batch;

/* Moves the sequences of the batch's defaults and identity columns past its values. */
void loss_recovery_raise_sequences(struct tsdb *db, const struct write_batch *w);

/* Any thread. Whether there are valid constraints or sequences, and materialized views. */
bool loss_recovery_has_doubts(struct tsdb *db);
bool loss_recovery_has_views(struct tsdb *db);

/* Any thread. Appends the body of that TABLE_CONTROL. False: there is no constraint, sequence or
 * materialized view. */
bool loss_recovery_body(struct tsdb *db, struct buf *body);
/* Applies it, and logs what to run. Returns the number of constraints that it has marked. */
uint64_t loss_recovery_apply(struct tsdb *db, uint64_t index);

#endif
