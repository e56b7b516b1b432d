/* SPDX-License-Identifier: Apache-2.0 */
/* How SQL names the session's temporary relations. Their private database shows as the schema
 * pg_temp, which comes first in a search for a name unless search_path gives it another place. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_TEMPORARY_NAMES_H
#define TIDEMARK_SQL_CATALOG_SQL_TEMPORARY_NAMES_H

#include "sql/parser/sql_ast.h"
#include "tsdb/catalog/temporary_catalog.h"

#define SQL_TEMPORARY_SCHEMA "pg_temp"

enum { SQL_OID_TEMPORARY_SCHEMA = 15001 };

/* Returns the schema name of a relation that the session's catalogs list. */
static inline const char *sql_schema_of(const struct table *t)
{
    return table_is_temporary(t) ? SQL_TEMPORARY_SCHEMA : "public";
}

static inline bool sql_is_temporary_schema(const char *schema)
{
    return schema != NULL && strcmp(schema, SQL_TEMPORARY_SCHEMA) == 0;
}

/* Whether 't' is temporary or in the session's database. */
bool sql_is_local(const struct sql_context *c, const struct table *t);
/* Whether the context's catalog has a temporary relation. */
bool sql_has_temporary(const struct sql_context *c);
/* Whether the unqualified 'name' resolves to a temporary relation or index. */
bool sql_finds_temporary(const struct sql_context *c, const char *name);
/* Qualifies a name with pg_temp if it is unqualified and resolves to a temporary relation or
 * index. */
struct sql_table_name sql_prefer_temporary(const struct sql_context *c, struct sql_table_name name);
/* Returns the database that pg_temp.NAME refers to. A user database may also be called pg_temp. It
 * is meant whenever no temporary relation or index has the name. */
const char *sql_temporary_database_of(const struct sql_context *c, struct sql_table_name name);
/* Fails with SQLSTATE 0A000. 'what' completes the message "temporary table t cannot ...". */
bool sql_refuse_temporary(struct sql_context *c, const struct table *t, const char *what);

#endif
