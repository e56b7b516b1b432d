/* SPDX-License-Identifier: Apache-2.0 */
/* Repairs the state after log entries or parts were lost, in a salvage or in a replay with gaps.
 *
 * A lost entry may have reserved row ids or values of a sequence, so the rows after a gap raise
 * those counters. It may also have deleted or added a row on which a constraint depended. The table
 * control DOUBT_CONSTRAINTS therefore marks all constraints as not valid. They still check new
 * rows. It also makes all buckets of materialized views dirty that are not frozen.
 *
 * Apply lane only, unless a function says otherwise. */
#ifndef TIDEMARK_TSDB_LOSS_RECOVERY_H
#define TIDEMARK_TSDB_LOSS_RECOVERY_H

#include "tsdb/catalog/counters.h"
#include "tsdb/tsdb.h"

struct write_batch;

/* Advances the sequences behind the table's defaults and identity columns past the values in the
 * batch. */
void loss_recovery_raise_sequences(struct tsdb *db, const struct write_batch *w);

enum { LOSS_RECOVERY_LEAP_MAX = 1000000 };

/* The number of values that one leap skips from 'counter'. */
uint64_t loss_recovery_leap_count(const struct table *sequence, struct counter counter);
/* Advances every sequence past the values that a replaced cluster may have issued (rule S9). This is
 * in no log, so a checkpoint must follow before the state is used. */
void loss_recovery_leap_sequences(struct tsdb *db, uint32_t leap_count);

/* loss_recovery_has_doubts() tells whether there are valid constraints or sequences, and
 * loss_recovery_has_views() whether there are materialized views. Any thread may call them. */
bool loss_recovery_has_doubts(struct tsdb *db);
bool loss_recovery_has_views(struct tsdb *db);

/* Appends the body of the TABLE_CONTROL command DOUBT_CONSTRAINTS. Returns false if there is no
 * constraint, sequence or materialized view. Any thread may call it. */
bool loss_recovery_body(struct tsdb *db, struct buf *body);
/* Applies DOUBT_CONSTRAINTS, and logs the statements that the operator should run. Returns the
 * number of constraints marked as not valid. */
uint64_t loss_recovery_apply(struct tsdb *db, uint64_t index);

#endif
