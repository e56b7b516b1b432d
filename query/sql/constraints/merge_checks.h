/* SPDX-License-Identifier: Apache-2.0 */
/* Enforces multi-column CHECK constraints in a table whose duplicate rows can be merged.
 *
 * A merge takes each null of the new row from the stored row. A row that has all columns of a
 * check, or none, thus yields values that have passed that check together. Any other row is
 * "partial".
 *
 * A write with partial rows takes a snapshot, so its commit conflicts with a concurrent change of
 * the same rows, and with a change of the rule for duplicates. If the rule merges, it also reads
 * the resulting rows, which must pass the checks. */
#ifndef TIDEMARK_SQL_CHANGES_KEYS_MERGE_CHECKS_H
#define TIDEMARK_SQL_CHANGES_KEYS_MERGE_CHECKS_H

#include "sql/transaction/transaction_state.h"

/* Whether the table has a multi-column CHECK that merging duplicate rows could break. */
bool sql_merge_checks_apply_to(const struct table *table);
/* Adds the request as a write step of the running statement, and checks the merged rows. Takes
 * ownership of the request. On failure, returns false with the error in the context. */
bool sql_merge_checks_write(struct sql_transaction *t, struct sql_context *c,
                            const struct table *table, struct buf *request);

#endif
