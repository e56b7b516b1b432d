/* SPDX-License-Identifier: Apache-2.0 */
/* Helpers shared by the statements on users, grants and tokens. They are defined in
 * user_statements.c. */
#ifndef TIDEMARK_SQL_USERS_ACCESS_STATEMENTS_H
#define TIDEMARK_SQL_USERS_ACCESS_STATEMENTS_H

#include "sql/access/sql_rights.h"
#include "sql/session/sql_statement_kind.h"
#include "tsdb/access/access_change.h"

/* Parses a user name. CURRENT_USER and its synonyms give the session's user. */
const char *sql_parse_user(struct sql_parser *p);
/* Parses comma-separated user names into a list of strings. */
struct sql_list sql_parse_users(struct sql_parser *p);

/* Appends a change of 'user' to a command body, with the session's user as the actor. Fails the
 * statement if the change would make an admin without a password. */
void sql_put_access_change(const struct sql_execution *x, struct access_change change,
                           const char *user, struct buf *body);
/* Runs the changes at once, also inside a transaction, and releases the body. */
bool sql_change_access(struct sql_execution *x, struct buf *body);

#endif
