/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that VACUUM (ERASE) takes around its vacuum (docs/internals/erasure.md).
 *
 *   begin ──► the vacuum ──► recall ──► another vacuum, if rows were recalled ──► finish
 *
 * They run on the statement's thread, hold no view while they wait, and fail the statement. */
#ifndef TIDEMARK_SQL_VACUUM_SQL_ERASURE_H
#define TIDEMARK_SQL_VACUUM_SQL_ERASURE_H

#include "sql/session/sql_statement_kind.h"

struct sql_erasure; /* lives in the statement's arena */

/* Takes the ids of the tables, with those of their materialized views, and waits until these views
 * have followed all deletes. 'ids' is borrowed until the end. */
struct sql_erasure *sql_erasure_begin(struct sql_execution *x, const uint64_t *ids, size_t count);
/* After the vacuum of that index. Gives tombstones to the replaced rows that it has not removed.
 * Returns whether there were any. */
bool sql_erasure_recall(struct sql_erasure *er, uint64_t index);
/* Whether one of the tables was dropped or rewritten since the beginning. The steps so far may then
 * have missed some of its rows. */
bool sql_erasure_has_lost_table(struct sql_erasure *er);
/* Waits until the empty series are gone, and then the copies on all running members. Tells the
 * client what may still hold the values. */
void sql_erasure_finish(struct sql_erasure *er, uint64_t index);

/* Fails the statement if the node has lost the majority, without which no step would end. */
bool sql_erasure_can_go_on(struct sql_execution *x);

#endif
