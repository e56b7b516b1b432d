/* SPDX-License-Identifier: Apache-2.0 */
/* The right that each kind of statement, each system function and each statistics view needs.
 *
 * Only an admin may use what has no row, and test_rights_table fails until it has one. These need a
 * row: every kind of statement; every volatile function whose name starts with pg_; and every view
 * that has rows and whose name starts with pg_stat, sys_stat or pg_replication. All other functions
 * and views need only a login, and must hide what sql_may_see() or sql_may_see_user() refuses. */
#ifndef TIDEMARK_SQL_ACCESS_RIGHTS_TABLE_H
#define TIDEMARK_SQL_ACCESS_RIGHTS_TABLE_H

#include "sql/core/sql_context.h"

struct sql_function;

struct sql_rule {
    const char *name; /* of a statement, its words; "" for queries and EXPLAIN */
    /* What only an admin may do, to complete "may not ...". NULL: every user may. */
    const char *admin_action;
    /* Of a statement: one of these rights is needed on the table or database that it changes or
     * describes. Every table that a statement reads needs SELECT besides. */
    unsigned target_rights;
};

/* The rule of whatever needs a row and has none. */
extern const struct sql_rule sql_missing_rule;

const struct sql_rule *sql_rule_of_statement(const char *words);
const struct sql_rule *sql_rule_of_function(const struct sql_function *f);
const struct sql_rule *sql_rule_of_view(const char *name, bool has_rows);

/* Fails with 42501 if the rule is for admins and the user is none. */
bool sql_rule_check(struct sql_context *c, const struct sql_rule *rule);

#endif
