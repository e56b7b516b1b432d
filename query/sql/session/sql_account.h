/* SPDX-License-Identifier: Apache-2.0 */
/* What SQL's own statements add to the write account (tsdb/account/write_account.h). The records of
 * ingest protocols are counted by their requests instead. The session's thread. */
#ifndef TIDEMARK_SQL_SESSION_SQL_ACCOUNT_H
#define TIDEMARK_SQL_SESSION_SQL_ACCOUNT_H

#include "sql/session/sql_statement_kind.h"
#include "tsdb/account/write_account.h"

/* Counts the losses of commits, and then removes the tables that the user may not see from them. */
void sql_account_losses(struct sql_session *s, struct write_losses *losses);
/* Counts rows that COPY has skipped. */
void sql_account_skipped_rows(struct sql_session *s, const struct table *t, uint64_t count);
/* Counts an INSERT or COPY FROM that has failed for its rows or rights. 'parsed' may be NULL. */
void sql_account_failure(struct sql_session *s, const struct sql_parsed *parsed,
                         const struct sql_error *error);
bool sql_account_may_see(const struct sql_session *s, const struct write_entry *entry);

/* In sql/statements/. The table that gets the rows, or NULL for any other statement. */
const struct sql_table_name *sql_insert_target(const struct sql_parsed *parsed);
const struct sql_table_name *sql_copy_target(const struct sql_parsed *parsed);

#endif
