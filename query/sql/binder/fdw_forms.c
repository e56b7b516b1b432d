/* SPDX-License-Identifier: Apache-2.0 */
/* Binds ctid for postgres_fdw. */
#include "sql/binder/fdw_forms.h"

#include "tsdb/catalog/table.h"

bool sql_names_tid(const struct sql_binder *b, const struct sql_node *name)
{
    /* The names of internal queries have no position. */
    return b->context->settings->serves_fdw && name->position != 0 && b->view_count == 0 &&
           strcmp(name->text, TABLE_ROW_ID_NAME) == 0;
}

bool sql_is_fdw_estimate(const struct sql_binder *b)
{
    return b->context->settings->serves_fdw && b->program->explain && !b->program->analyze;
}

struct sql_expr *sql_bind_missing_tid(struct sql_binder *b, const struct sql_node *name)
{
    if (!sql_is_fdw_estimate(b)) {
        sql_fail_at(b->context, name->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "cannot name rows by ctid: only a scan of an ordinary table has that column");
        sql_hint(b->context,
                 "postgres_fdw must push the whole UPDATE or DELETE of a time-series table down. "
                 "Put expressions with now() into (SELECT ...), and replace joins with constants.");
    }
    return sql_bind_null(b, SQL_TID);
}
