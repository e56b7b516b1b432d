/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks the rows that were written behind the frozen boundary of a level of history (rule R20).
 *
 *   a write ──► MARK_LATE ── expiry, ROLLUP_ABSORB ──► MARK_ABSORB ── a refresh ──► (gone)
 *                   └──── ROLLUP_ABSORB_COPIES ──► MARK_ABSORB_COPIES ──┘
 *
 * Within all three kinds of mark, reads join the rows with the frozen buckets (late_reader.h). The
 * result is stored as late as possible, because until then it follows changes of those rows. All of
 * this needs cluster version 6. Apply lane only, unless a function says otherwise. */
#ifndef TIDEMARK_TSDB_ROLLUP_LATE_MARKS_H
#define TIDEMARK_TSDB_ROLLUP_LATE_MARKS_H

#include "tsdb/rollup/rollup_state.h"

struct effect;
struct tsdb;
struct version;

/* Whether late rows join the frozen buckets of this view. Any thread. */
bool late_marks_apply_to(const struct version *v, const struct rollup_state *s);
/* 'mark' has whole frozen buckets of level 'id'. */
void late_marks_add(struct rollups **all, uint64_t id, struct rollup_mark mark);
/* Hands the table's late rows up to due.last to the refresher, in marks with the index, time and kind
 * of 'due'. */
void late_marks_absorb(struct rollups **all, uint64_t table_id, struct rollup_mark due);
/* Adds gaps for the values that an update has changed behind the boundary, outside late marks. An upsert has no condition from which SQL could tell them. */
void late_marks_note_update(struct tsdb *db, const struct effect *x);
/* Lets the refresher absorb the rows that earlier cluster versions have left out. */
void late_marks_upgrade(struct tsdb *db, uint64_t index);

#endif
