/* SPDX-License-Identifier: Apache-2.0 */
/* Shows pg_dump a placeholder table that it cannot lock, so that a dump fails if its user cannot
 * see all tables. */
#include "sql/catalog/sql_hidden_tables.h"

#include "sql/catalog/sql_class.h"
#include "sql/core/client_behaviour.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/table_role.h"

static const char stand_in[] = "(tables that the user cannot see)";

static bool is_due(const struct sql_context *c)
{
    const struct catalog *dumped = client_has(c, CLIENT_SEES_HIDDEN_STAND_IN) ? c->catalog : NULL;
    const struct table *t = NULL;
    for (size_t at = 0;
         (t = catalog_next(dumped, TABLES_DUMPED, c->settings->database, &at)) != NULL;) {
        if (!sql_class_may_see(c, t)) {
            return true;
        }
    }
    return false;
}

void sql_hidden_tables_fill_class(struct sql_row *r)
{
    if (is_due(r->context)) {
        /* An unused OID: it would be the bucket table of a view with OID 0. */
        sql_row_integer(r, "oid", SQL_OID_BUCKETS_OFFSET);
        sql_row_text(r, "relname", stand_in);
        sql_row_integer(r, "relnamespace", SQL_OID_PUBLIC);
        sql_row_char(r, "relkind", 'r');
        sql_row_add(r);
    }
}

bool sql_hidden_tables_allow_lock(struct sql_context *c, const char *name)
{
    if (strcmp(name, stand_in) != 0 || !is_due(c)) {
        return true;
    }
    sql_fail(c, SQLSTATE_INSUFFICIENT_PRIVILEGE,
             "permission denied: the dump would lack the tables on which \"%s\" has no privilege",
             c->settings->user);
    sql_hint(c, "Dump as a user with SELECT on the database, or choose tables with --table.");
    return false;
}
