/* SPDX-License-Identifier: Apache-2.0 */
/* The steps that VACUUM (ERASE) takes around its vacuum (docs/internals/erasure.md).
 *
 *   begin ──► the vacuum ──► recall ──► another vacuum, if rows were recalled ──► finish
 *
 * The steps run on the statement's thread and hold no read view while they wait. An error fails the
 * statement. */
#ifndef TIDEMARK_SQL_VACUUM_SQL_ERASURE_H
#define TIDEMARK_SQL_VACUUM_SQL_ERASURE_H

#include "sql/session/sql_statement_kind.h"

struct sql_erasure; /* lives in the statement's arena */

/* Begins an erasure, and waits until the materialized views reflect all deletes. 'ids' lists the
 * tables and their materialized views, and is borrowed until the erasure ends. */
struct sql_erasure *sql_erasure_begin(struct sql_execution *x, const uint64_t *ids, size_t count);
/* Creates tombstones for the replaced rows that the vacuum at log index 'index' has left on disk.
 * Returns whether there were any. */
bool sql_erasure_recall(struct sql_erasure *er, uint64_t index);
/* Whether one of the tables was dropped or rewritten since the erasure began. The steps so far may
 * then have missed some of its rows. */
bool sql_erasure_has_lost_table(struct sql_erasure *er);
/* Waits until the empty series are removed, and then until all running members have erased their
 * logs, old checkpoints and caches. Tells the client what may still hold the values. */
void sql_erasure_finish(struct sql_erasure *er, uint64_t index);

/* Fails the statement if the node cannot reach a majority, because the erasure would then wait
 * forever. */
bool sql_erasure_can_go_on(struct sql_execution *x);

#endif
