/* SPDX-License-Identifier: Apache-2.0 */
/* The right that each kind of statement, each system function and each statistics view needs.
 *
 * Anything that needs a row in the table but lacks one is restricted to admins, and
 * test_rights_table fails until the row is added. These need a row: every kind of statement; every
 * volatile function whose name starts with pg_; and every view that has rows and whose name starts
 * with pg_stat, sys_stat or pg_replication. All other functions and views need only a login, and
 * must hide what sql_may_see() or sql_may_see_user() refuses. */
#ifndef TIDEMARK_SQL_ACCESS_RIGHTS_TABLE_H
#define TIDEMARK_SQL_ACCESS_RIGHTS_TABLE_H

#include "sql/core/sql_context.h"

struct sql_function;

struct sql_rule {
    const char *name; /* for a statement, its leading keywords; "" for queries and EXPLAIN */
    /* For admin-only rules: the text that completes the error message "may not ...". NULL: open to
     * every user. */
    const char *admin_action;
    /* For a statement: one of these rights is needed on the table or database that it changes or
     * describes. In addition, every table that it reads needs SELECT. */
    unsigned target_rights;
};

/* The admin-only fallback for a statement, function or view that should have a rule but has
 * none. */
extern const struct sql_rule sql_missing_rule;

const struct sql_rule *sql_rule_of_statement(const char *words);
const struct sql_rule *sql_rule_of_function(const struct sql_function *f);
const struct sql_rule *sql_rule_of_view(const char *name, bool has_rows);

/* Fails with SQLSTATE 42501 if the rule is admin-only and the user is not an admin. */
bool sql_rule_check(struct sql_context *c, const struct sql_rule *rule);

#endif
