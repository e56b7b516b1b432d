/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the default settings of the cluster, a database and a user (ALTER ... SET) to a session.
 *
 * A session loads them when it connects, with the precedence of enum sql_variable_scope. It also
 * picks up later changes of the cluster's defaults between transactions. Defaults are stored as
 * written, and each session validates them again.
 *
 * A database's ordinary_keys is not loaded, because it describes tables rather than sessions.
 * Unless the session or its user sets a value, each CREATE TABLE reads it from the new table's
 * database. */
#ifndef TIDEMARK_SQL_SESSION_DATABASE_SETTINGS_H
#define TIDEMARK_SQL_SESSION_DATABASE_SETTINGS_H

#include "sql/session/sql_statement_kind.h"

/* Fails unless a session could make the assignment. Gives the name its usual spelling, and
 * resolves FROM CURRENT. */
bool sql_database_setting_check(struct sql_execution *x, struct sql_assignment *a);
/* Fails with 42501 if the database has a setting that the user may not change. */
bool sql_database_may_reset_all(struct sql_context *c, const char *database);
/* Load the defaults into the session. A value that this node rejects, such as an unknown time zone,
 * causes only a warning. */
void sql_session_take_defaults(struct sql_session *s);
void sql_session_follow_cluster_defaults(struct sql_session *s);

/* Whether the database has ordinary_keys = on. */
bool sql_database_has_ordinary_keys(const struct catalog *catalog, const char *database);
/* Whether ordinary_keys applies to a table that the session creates in that database. */
bool sql_session_has_ordinary_keys(const struct sql_session *s, const struct catalog *catalog,
                                   const char *database);

#endif
