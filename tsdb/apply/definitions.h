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
 * A closure, the write ban that CLOSE sets, is identified by the index of its entry, and ends with
 * its lease at the latest. Apply lane only, except for the check. */
#ifndef TIDEMARK_TSDB_DEFINITIONS_H
#define TIDEMARK_TSDB_DEFINITIONS_H

#include "tsdb/state/db.h"

/* Refuses a command that definitions_apply() would refuse in the state 'v'. Any thread may call
 * it. */
MUST_CHECK enum err_code definitions_check(const struct version *v, const struct command *command,
                                           struct err *e);
/* Applies a catalog command through catalog_change(). Also returns ERR_STATE if it would break a
 * reference (references.h). */
MUST_CHECK enum err_code definitions_apply(struct tsdb *db, const struct command *command,
                                           uint64_t index, struct err *e);
/* Makes a catalog current, and takes the reference. Rows that have expired stay hidden, and the
 * grants and counters of dropped tables end. ERR_FULL comes from tombstones_add_expired(). */
MUST_CHECK enum err_code definitions_install(struct tsdb *db, struct catalog *catalog,
                                             uint64_t index, struct err *e);

/* Applies a TABLE_CONTROL command at result->index. ERR_STATE: the table has changed. ERR_RANGE:
 * the counter is exhausted. */
MUST_CHECK enum err_code definitions_control(struct tsdb *db, struct bytes body,
                                             struct tsdb_result *result, struct err *e);
/* Lifts the write bans that were set under a lease, and drops the hidden tables created under it. A
 * 'lease' of 0 means all leases. */
void definitions_end_lease(struct tsdb *db, uint64_t lease, uint64_t index);

#endif
