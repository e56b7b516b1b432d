/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the commands that change the catalog, and TABLE_CONTROL (proto/table_steps.h):
 *
 *   action              effect                                      rows of the result
 *   RESERVE_TABLE_IDS   uses up 'count' table ids                   the first
 *   DRAW                draws up to 'count' values (counters.h)     the first
 *   SET_COUNTER         as setval()
 *   CLOSE               refuses changes of the table's rows
 *   BEGIN_FILLING       creates a hidden table, which is closed
 *   REOPEN              ends a closure, if it still stands
 *   DOUBT_CONSTRAINTS   see loss_recovery.h                         the constraints marked
 *
 * A closure has the index of its entry, and ends with its lease at the latest. Apply lane only,
 * except for the check. */
#ifndef TIDEMARK_TSDB_DEFINITIONS_H
#define TIDEMARK_TSDB_DEFINITIONS_H

#include "tsdb/state/db.h"

/* Any thread. Refuses what definitions_apply() would refuse under that version. */
MUST_CHECK enum err_code definitions_check(const struct version *v, const struct command *command,
                                           struct err *e);
/* A command of catalog_change(). ERR_STATE also if it would break a reference (references.h). */
MUST_CHECK enum err_code definitions_apply(struct tsdb *db, const struct command *command,
                                           uint64_t index, struct err *e);
/* Makes a catalog current, and takes the reference. Rows that have expired stay hidden, and the
 * grants and counters of dropped tables end. ERR_FULL, as of tombstones_add_expired(). */
MUST_CHECK enum err_code definitions_install(struct tsdb *db, struct catalog *catalog,
                                             uint64_t index, struct err *e);

/* At result->index. ERR_STATE: the table has changed. ERR_RANGE: the counter is at its end. */
MUST_CHECK enum err_code definitions_control(struct tsdb *db, struct bytes body,
                                             struct tsdb_result *result, struct err *e);
/* Reopens the tables that a lease has closed, and drops its hidden ones. Lease 0: of all leases. */
void definitions_end_lease(struct tsdb *db, uint64_t lease, uint64_t index);

#endif
