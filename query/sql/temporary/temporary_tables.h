/* SPDX-License-Identifier: Apache-2.0 */
/* The temporary tables of a session, as its transactions use them (decision 47).
 *
 * They are ordinary tables of a private database (tsdb/catalog/temporary_catalog.h). Statements
 * bind to a catalog that has them beside the shared tables, and make the usual steps. Those go to
 * the session's store and not to the log. No other session knows these relations, so they need no
 * locks, and the session has their counters.
 *
 * Functions that return false, 0 or NULL have set the context's error. */
#ifndef TIDEMARK_SQL_CHANGES_TEMPORARY_TEMPORARY_TABLES_H
#define TIDEMARK_SQL_CHANGES_TEMPORARY_TEMPORARY_TABLES_H

#include "proto/table_steps.h"
#include "sql/session/sql_transaction.h"
#include "tsdb/catalog/temporary_catalog.h"

enum { SQL_TEMPORARY_SIZE_MAX = 256 * LIMIT_MIB }; /* limit on temporary_store_size() */

enum sql_on_commit { SQL_PRESERVE_ROWS, SQL_DELETE_ROWS, SQL_DROP_TABLE };

struct sql_joined_view;
struct sql_own_counter;

/* --- changing --- */

uint64_t sql_temporary_new_id(struct sql_transaction *t, struct sql_context *c);
/* Sets the ON COMMIT action of a table whose id came from sql_temporary_new_id(). */
void sql_temporary_set_on_commit(struct sql_transaction *t, const struct table *table,
                                 enum sql_on_commit action);
enum sql_on_commit sql_temporary_on_commit(const struct sql_transaction *t,
                                           const struct table *table);
/* Checks that 'size' more bytes of temporary rows fit. Fails with SQLSTATE 54000 otherwise. */
bool sql_temporary_has_space(const struct sql_transaction *t, struct sql_context *c, size_t size);
/* Like sql_transaction_add_definition(), for a temporary relation. */
bool sql_temporary_define(struct sql_transaction *t, struct sql_context *c,
                          const struct definition_step *d, struct err *refusal);
bool sql_temporary_change(struct sql_transaction *t, struct sql_context *c,
                          const struct table *table, const struct step *step);
bool sql_temporary_fail_dropped(struct sql_context *c, const struct table *relation);
/* Returns the counter of a temporary relation that an earlier transaction created. Otherwise
 * returns NULL without setting an error. */
struct sql_own_counter *sql_temporary_counter(const struct sql_transaction *t, uint64_t id);

/* --- rollback and commit --- */

/* Rolls back the transaction's temporary steps, except the first 'step_count'. */
void sql_temporary_rewind(struct sql_transaction *t, size_t step_count);
/* Commits the temporary steps and runs the ON COMMIT actions. Call it after everything else has
 * committed. It cannot fail. */
void sql_temporary_commit(struct sql_transaction *t);
/* Undoes any uncommitted temporary steps. Call it after each transaction. */
void sql_temporary_end(struct sql_transaction *t);
void sql_temporary_close(struct sql_transaction *t);

/* --- reading --- */

/* Returns the catalog 'shared' extended by the temporary relations. Takes over the reference to
 * 'shared', and returns a new reference. */
struct catalog *sql_temporary_join_catalog(struct sql_transaction *t, struct catalog *shared);
/* Opens a read view that combines 'shared', which it borrows, with the current temporary relations.
 * The session must have a temporary store. */
struct sql_joined_view *sql_joined_view_open(struct sql_transaction *t, struct sql_context *c,
                                             const struct tsdb_view *shared);
struct tsdb_view *sql_joined_view_get(struct sql_joined_view *j);
void sql_joined_view_close(struct sql_joined_view *j); /* NULL is fine */

#endif
