/* SPDX-License-Identifier: Apache-2.0 */
/* Lets new rows outlast harmless DDL on their table.
 *
 * A step names the version of the table that its rows were checked against (safety-rules.md T4).
 * A lock usually keeps that version current, but DDL can pass while the lease is lost, or between
 * the batches of a statement. A table has only *grown* if each row that was valid is still valid,
 * and means the same: it has gained nullable columns without defaults, comments, or indexes that
 * are not unique, and none of its own sequences has changed. The checks then hold for the new
 * version too, so the steps may name it. */
#ifndef TIDEMARK_SQL_TRANSACTION_GROWN_TABLES_H
#define TIDEMARK_SQL_TRANSACTION_GROWN_TABLES_H

#include "sql/session/sql_transaction.h"

/* Notes the definition that a step's rows were checked against, until they are all forgotten. */
void sql_grown_tables_note(struct sql_transaction *t, const struct catalog *catalog,
                           const struct table *table);
void sql_grown_tables_forget(struct sql_transaction *t);
/* Makes the writes to grown tables name the versions that this node has applied. Returns whether
 * a step has changed. Only the commit may call it, because it moves the steps. */
bool sql_grown_tables_follow(struct sql_transaction *t);
/* As sql_transaction_find_bound(), but an insert that cannot be rerun accepts a grown table. */
const struct table *sql_grown_tables_find(struct sql_transaction *t, struct sql_context *c,
                                          const struct catalog *catalog, uint64_t id,
                                          uint32_t version);

#endif
