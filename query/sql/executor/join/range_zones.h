/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a range join whose inputs are both on disk read only the probe rows near each piece of its
 * build side.
 *
 * Each input is sorted by the start of its ranges, and is stored in zones of at most a batch. For
 * each bound, a zone records the least restrictive value of its rows. A piece consists of
 * consecutive build zones, and skips the probe zones whose values rule out a pair with it.
 *
 * A long range makes the join read more zones, but has about as many partners as those have rows.
 * Errors and threads are as in sql_spill.h. */
#ifndef TIDEMARK_SQL_EXECUTOR_JOIN_RANGE_ZONES_H
#define TIDEMARK_SQL_EXECUTOR_JOIN_RANGE_ZONES_H

#include "sql/executor/join/joins.h"

/* Moves all rows of in->spill into in->zones, and drops the stored rows. */
void sql_zones_make(struct sql_join_input *in);
void sql_zones_close(struct sql_zones *z); /* NULL is fine */
/* Reads the next zone that is not skipped, in the manner of sql_spill_read(). */
size_t sql_zones_read(struct sql_zones *z, const struct sql_vector **vectors);
/* Returns the number of rows before the zone that was read last. */
uint64_t sql_zones_position(const struct sql_zones *z);
/* Rewinds 'probe' for the piece that 'build' has read since the last call. If 'build' is NULL, no
 * zone will be skipped. */
void sql_zones_rewind(struct sql_zones *probe, struct sql_zones *build);

#endif
