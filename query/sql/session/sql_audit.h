/* SPDX-License-Identifier: Apache-2.0 */
/* The audit log of sessions, in a cluster with users. A statement is logged without its constants,
 * so that the log keeps no password, and no value that was erased. */
#ifndef TIDEMARK_SQL_SESSION_SQL_AUDIT_H
#define TIDEMARK_SQL_SESSION_SQL_AUDIT_H

#include "sql/session/sql_statement_kind.h"

struct sql_portal;

/* Logs a statement that has run, if it may destroy data or change a definition. */
void sql_audit_statement(const struct sql_portal *portal);
/* Logs the error if it is a refusal for a privilege. 'parsed' may be NULL. */
void sql_audit_refusal(const struct sql_session *s, const struct sql_parsed *parsed,
                       const struct sql_error *error);
/* For a function that may destroy data, wherever a query calls it. */
void sql_audit_call(const struct sql_context *c, const char *function);
/* For work that needs no session. */
void sql_audit_action(const struct sql_backend *b, const char *database, const char *action,
                      bool is_allowed);

#endif
