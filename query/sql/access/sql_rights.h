/* SPDX-License-Identifier: Apache-2.0 */
/* What the session's user may see and do.
 *
 * A check that passes is remembered in its context, so that a running statement or an open cursor
 * can be checked again after a revocation. A check that fails sets error 42501 and returns false.
 * Everything is allowed outside a session and in a cluster without users. Every user has all rights
 * on the temporary relations of the session.
 *
 * In all functions an empty 'table' means the database as a whole. */
#ifndef TIDEMARK_SQL_ACCESS_SQL_RIGHTS_H
#define TIDEMARK_SQL_ACCESS_SQL_RIGHTS_H

#include "sql/parser/sql_ast.h"
#include "tsdb/access/access.h"

struct setting;

bool sql_has_users(const struct sql_settings *s);
bool sql_is_admin(const struct sql_settings *s);
/* Returns the user's rights on the table or database, as bits of enum access_right. */
unsigned sql_rights_on(const struct sql_settings *s, const char *database, const char *table);
/* Whether listings show the database or table. */
bool sql_may_see(const struct sql_settings *s, const char *database, const char *table);
/* Whether that user's account, connections and statements are shown. */
bool sql_may_see_user(const struct sql_settings *s, const char *user);
/* Returns 'value', or a placeholder if the user may not see it. A free-text setting, such as a
 * shell command, may hold a secret. */
const char *sql_visible_setting(const struct sql_settings *s, const struct setting *setting,
                                const char *value);

/* Requires an admin. 'action' is a string literal that completes the error message "may not
 * ...". */
bool sql_need_admin(struct sql_context *c, const char *action);
/* Requires at least one of 'rights' on the table or database. If 'rights' is 0, only an admin
 * passes. */
bool sql_need_rights(struct sql_context *c, unsigned rights, const char *database,
                     const char *table);
/* Requires SELECT on a table that the statement names at text offset 'position'. */
bool sql_need_scan(struct sql_context *c, const char *database, const char *table,
                   uint32_t position);
/* UPDATE and DELETE find their rows with a scan. That scan needs no SELECT if the condition only
 * compares columns with constants, and all new 'values' are constants. Any other expression could
 * put stored values into an error message. 'where' may be NULL. */
void sql_allow_own_scan(struct sql_context *c, struct sql_table_name table,
                        const struct sql_node *where, struct sql_list values);

/* Repeats the checks that passed in context 'earlier' as checks of 'c', which records them. */
bool sql_rights_recheck(struct sql_context *c, const struct sql_context *earlier);

#endif
