/* SPDX-License-Identifier: Apache-2.0 */
/* How SQL names the session's temporary relations. Their private database shows as the schema
 * pg_temp, which comes first in a search for a name unless search_path gives it another place. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_TEMPORARY_NAMES_H
#define TIDEMARK_SQL_CATALOG_SQL_TEMPORARY_NAMES_H

#include "sql/parser/sql_ast.h"
#include "tsdb/catalog/temporary_catalog.h"

#define SQL_TEMPORARY_SCHEMA "pg_temp"

enum { SQL_OID_TEMPORARY_SCHEMA = 15001 };

/* Of a relation that the session's catalogs list. */
static inline const char *sql_schema_of(const struct table *t)
{
    return table_is_temporary(t) ? SQL_TEMPORARY_SCHEMA : "public";
}

static inline bool sql_is_temporary_schema(const char *schema)
{
    return schema != NULL && strcmp(schema, SQL_TEMPORARY_SCHEMA) == 0;
}

/* Whether the context's catalog has a temporary relation. */
bool sql_has_temporary(const struct sql_context *c);
/* Whether that name without a schema means a temporary relation or index. */
bool sql_finds_temporary(const struct sql_context *c, const char *name);
/* Adds the schema pg_temp to a name without one that means a temporary relation or index. */
struct sql_table_name sql_prefer_temporary(const struct sql_context *c, struct sql_table_name name);
/* The database that a name in pg_temp means. As with any name of two parts, pg_temp may also be a
 * database of the user. That has all names that no temporary relation or index has. */
const char *sql_temporary_database_of(const struct sql_context *c, struct sql_table_name name);
/* Fails with 0A000. 'what' completes "temporary table t cannot". */
bool sql_refuse_temporary(struct sql_context *c, const struct table *t, const char *what);

#endif
