/* SPDX-License-Identifier: Apache-2.0 */
/* Makes DDL on a time-series table wait for the open transactions that have inserted into it.
 *
 * Their rows fit one version of the table, so DDL would fail their commit (safety-rules.md T4), and
 * collectors repeat no transaction. An insert therefore locks the table in the mode ACCESS SHARE,
 * which stops only DDL. No result depends on that lock, and taking it pins no snapshot.
 *
 * The functions do nothing for other relations. If the table has changed
 * since the statement was bound, they ask for a rerun. False: the context has an error. */
#ifndef TIDEMARK_SQL_TRANSACTION_DEFINITION_LOCKS_H
#define TIDEMARK_SQL_TRANSACTION_DEFINITION_LOCKS_H

#include "sql/session/sql_statement_kind.h"

/* For an INSERT. It takes no lock if it is a whole transaction, which the commit can run again. */
bool sql_lock_for_insert(struct sql_execution *x, const struct table *table, bool returns_rows);
/* For a COPY, also into an ordinary table. The statement cannot be rerun afterwards. With
 * 'in_batches', the lock outlasts the commits within the statement. */
bool sql_lock_for_copy(struct sql_execution *x, const struct table *table, bool in_batches);
/* For DDL on a plain table that would make the rows of open transactions invalid. */
bool sql_lock_out_inserts(struct sql_execution *x, const struct table *table);
/* For other DDL on a plain table. Waits for a validation or a rewrite, and keeps no lock. */
bool sql_await_definitions(struct sql_execution *x, const struct table *table);
/* For DDL that changes no field and no rule of 'table', before it locks. Open inserts into a plain
 * table stay valid, so the statement then locks in the mode EXCLUSIVE, and does not wait for them. */
void sql_spare_inserts(struct sql_execution *x, const struct table *table);

#endif
