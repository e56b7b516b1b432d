/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the rows that SQL statements lose or reject to the write account
 * (tsdb/account/write_account.h). Ingest requests count their own records. Call these functions on
 * the session's thread. */
#ifndef TIDEMARK_SQL_SESSION_SQL_ACCOUNT_H
#define TIDEMARK_SQL_SESSION_SQL_ACCOUNT_H

#include "sql/session/sql_statement_kind.h"
#include "tsdb/account/write_account.h"

/* Counts the rows and values that commits did not keep. Then removes the tables that the user may
 * not see from 'losses'. */
void sql_account_losses(struct sql_session *s, struct write_losses *losses);
/* Counts rows that COPY has skipped. */
void sql_account_skipped_rows(struct sql_session *s, const struct table *t, uint64_t count);
/* Counts an INSERT or COPY FROM that failed because of its data or missing rights. 'parsed' may be
 * NULL. */
void sql_account_failure(struct sql_session *s, const struct sql_parsed *parsed,
                         const struct sql_error *error);
bool sql_account_may_see(const struct sql_session *s, const struct write_entry *entry);

/* Return the target table of an INSERT or COPY FROM, or NULL for any other statement. Defined in
 * sql/statements/. */
const struct sql_table_name *sql_insert_target(const struct sql_parsed *parsed);
const struct sql_table_name *sql_copy_target(const struct sql_parsed *parsed);

#endif
