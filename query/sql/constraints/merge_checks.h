/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the checks of several columns true in a table whose rows can be merged.
 *
 * A merge takes each null of the new row from the stored row. A row that has all columns of a check,
 * or none, thus yields values that have passed that check together. Any other row is "partial".
 *
 * A write with partial rows takes a snapshot, so its commit conflicts with a rival's change of the
 * same rows, and with a change of the rule for duplicates. If the rule merges, it also reads the
 * resulting rows, which must pass the checks. */
#ifndef TIDEMARK_SQL_CHANGES_KEYS_MERGE_CHECKS_H
#define TIDEMARK_SQL_CHANGES_KEYS_MERGE_CHECKS_H

#include "sql/transaction/transaction_state.h"

/* Whether a row of the table can be partial. */
bool sql_merge_checks_apply_to(const struct table *table);
/* Adds the request as a write step of the running statement, and takes it. False: the context has
 * the error. */
bool sql_merge_checks_write(struct sql_transaction *t, struct sql_context *c,
                            const struct table *table, struct buf *request);

#endif
