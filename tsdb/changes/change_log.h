/* SPDX-License-Identifier: Apache-2.0 */
/* The change log: the effects of the applied commands, kept for the replication slots.
 *
 * While a slot exists that has lost nothing, each command that changes rows or definitions
 * appends one transaction of records (change_record.h). The records form one sequence of bytes. It
 * is stored in the catalog's internal table, in pieces whose timestamp is their position in the
 * sequence. Checkpoints, snapshots, repair and the state hash therefore cover it like any rows.
 * Each checkpoint raises the table's retention cutoff to the oldest slot. Without such a slot
 * there is no table, and nothing is recorded.
 *
 * The apply lane calls these functions, unless they say otherwise. */
#ifndef TIDEMARK_TSDB_CHANGES_CHANGE_LOG_H
#define TIDEMARK_TSDB_CHANGES_CHANGE_LOG_H

#include "tsdb/changes/change_record.h"
#include "tsdb/changes/slots.h"
#include "tsdb/tsdb.h"

struct change_log;
struct series;
struct table;

struct change_log *change_log_open(void);
void change_log_close(struct change_log *l);
/* Returns the only series of the internal table, or NULL if the table never had a row. Any
 * thread. */
struct series *change_log_series(const struct table *t);

/* --- slots --- */

/* Applies a SLOT command. *lsn and the errors are as for slots_change(). ERR_STATE also: wal_level
 * is not logical. */
MUST_CHECK enum err_code change_log_change_slot(struct tsdb *db, struct bytes body, uint64_t index,
                                                uint64_t *lsn, struct err *e);
/* Returns ERR_STATE if these settings conflict with the existing replication slots. Any thread. */
MUST_CHECK enum err_code change_log_check_settings(struct tsdb *db, const struct settings *s,
                                                   struct err *e);
/* Returns a copy of the replication slots, or NULL if there are none. The caller frees it with
 * mem_free(). Any thread. */
struct slots *change_log_slots(struct tsdb *db);
bool change_log_has_slots(struct tsdb *db); /* any thread */

/* The codec of SECTION_SLOTS. */
void change_log_encode(const struct tsdb *db, struct buf *out);
void change_log_decode(struct tsdb *db, struct cursor *in);

/* --- recording. change_capture.h makes the records. --- */

/* Whether the command must come first in its entry. A tombstone hides no row of its own entry, but
 * the change stream shows an entry's commands in order. An earlier write would wrongly appear
 * deleted there. Any thread. */
bool change_log_needs_first_place(const struct command *command);
/* Call these before and after each command. change_log_end() records the command's changes to the
 * catalog. */
void change_log_begin(struct tsdb *db, const struct command *command, uint64_t index);
void change_log_end(struct tsdb *db);
/* Records what the command has done to the catalog so far, ahead of the rows that follow. */
void change_log_note_catalog(struct tsdb *db);
/* Returns whether the effects of the current command are being recorded. */
bool change_log_is_recording(const struct tsdb *db);
/* An empty buffer for the body of a record, which change_log_add() then appends. */
struct buf *change_log_draft(struct tsdb *db);
void change_log_add(struct tsdb *db, enum change_kind kind);

/* Advances the change log's retention cutoff, so that a checkpoint omits the changes that all slots
 * have confirmed. Call it before the checkpoint freezes the state. */
void change_log_trim(struct tsdb *db);

#endif
