/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the writes over cold rows in a replay that has skipped corrupt records (safety rule O6).
 *
 * Such a write was accepted because an earlier entry had recalled or deleted the cold rows. If that
 * entry is lost, applying refuses the write. The replay then reads the rows from the store, applies
 * the recall at the write's own index, and applies the write again.
 *
 * The log also holds the first attempt of each write, which was refused. After a gap the two look
 * alike, so the first attempt takes effect. The second then changes nothing: a write gives the same
 * rows, a session knows its request, and a repeated transaction without a session is left out.
 *
 * Only a standalone node does this, before it serves. Apply lane. */
#ifndef TIDEMARK_TSDB_GAP_RECALL_H
#define TIDEMARK_TSDB_GAP_RECALL_H

#include "tsdb/tsdb.h"

struct command_run;
struct gap_recall;

/* Enables the recall of cold rows for the entries from the first skipped index on. Call it after
 * tsdb_expect_gaps(), whose next call ends it. 'has_skipped': the checkpoint may already be past
 * that index. */
void gap_recall_begin(struct tsdb *db, bool has_skipped);
void gap_recall_end(struct tsdb *db);

/* Call this before each entry is applied, to detect skipped indexes. */
void gap_recall_note_entry(struct tsdb *db, uint64_t index);
/* Applies the command with 'run', which sets its result. If it is refused for cold rows, this
 * recalls them and applies it again. */
void gap_recall_run(struct command_run *r, void (*run)(struct command_run *r));
/* Call this after the commands of an entry. ERR_UNAVAILABLE: one of them needs the store, which
 * does not answer. The replay must stop, because it would otherwise drop an intact write. */
MUST_CHECK enum err_code gap_recall_check(const struct tsdb *db, struct err *e);

#endif
