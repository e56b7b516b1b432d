/* SPDX-License-Identifier: Apache-2.0 */
/* What SQL sees of the catalog: stored tables, virtual tables, and the OIDs of both.
 *
 * The stored tables of the session's database are in the schema public. In a name with two parts,
 * a first part that is no schema names a database. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_CATALOG_H
#define TIDEMARK_SQL_CATALOG_SQL_CATALOG_H

#include "sql/catalog/sql_virtual.h"
#include "sql/parser/sql_ast.h"
#include "sql/parser/sql_lexer.h"
#include "sql/types/sql_text.h"
#include "tsdb/catalog/table_field.h"

/* All OIDs are below 2^31, because some drivers keep an OID in a signed integer. */
enum {
    SQL_OID_TABLE_METHOD = 2, /* access method of time-series tables */
    SQL_OID_HEAP_METHOD = 3,
    SQL_OID_OWNER = 10,
    SQL_OID_PG_CATALOG = 11,
    SQL_OID_COLLATION_DEFAULT = 100,
    SQL_OID_INDEX_METHOD = 403,
    SQL_OID_COLLATION_C = 950,
    SQL_OID_PG_CLASS = 1259,
    SQL_OID_PUBLIC = 2200,
    SQL_OID_FIRST_FUNCTION = 7000,
    SQL_OID_INFORMATION_SCHEMA = 13000,
    SQL_OID_TIMESCALE_SCHEMA = 15000,
    SQL_OID_FIRST_TABLE = 16384, /* a table's OID is this plus its relation id */
    /* Added to a materialized view's OID for its bucket table (sql_bucket_tables.h). */
    SQL_OID_BUCKETS_OFFSET = 1 << 27,
    SQL_OID_FIRST_ROLE = 1 << 28, /* a role's OID is this plus the user id */
    /* For the OIDs of indexes, constraints and defaults, see sql_constraint.h. */
    SQL_OID_FIRST_INDEX = 1 << 29,
    SQL_OID_FIRST_CONSTRAINT = 2 << 29, /* also the base for the rewrite rule of a view */
    SQL_OID_FIRST_DEFAULT = 0,
    SQL_OID_FIRST_DATABASE = 3 << 29, /* a database's OID is this plus a hash of its name */
};

static inline uint32_t sql_relation_oid(const struct table *t)
{
    return (uint32_t)(SQL_OID_FIRST_TABLE + table_relation_id(t));
}

/* The schema with that index; NULL after the last. pg_temp is listed while it has a relation. */
const char *sql_schema_at(const struct sql_context *c, size_t index);
uint32_t sql_schema_oid(const char *name); /* returns 0 for an unknown schema */
/* Steps through defaultdb, the current database and those that the user may see.
 * *position starts at 0. */
const char *sql_database_next(const struct sql_context *c, size_t *position);
uint32_t sql_database_oid(const char *name);
/* OID in pg_am; an unknown name gives the OID of btree. */
uint32_t sql_method_oid(const char *name);

/* One of the two is set. */
struct sql_relation {
    const struct table *stored;
    const struct sql_virtual_table *virtual;
};

/* Fails with 42P01, or with 42501 if the user would have no right on a table of that name. */
bool sql_relation_find(struct sql_context *c, struct sql_table_name name, struct sql_relation *out);

/* Describes a stored field as queries read and write it. A varchar field has the type text here. */
struct sql_column sql_stored_column(const struct table *t, struct stored_index index);

/* As sql_object_find(), but gives 0 for an object that does not exist. */
bool sql_object_lookup(struct sql_arena *a, enum sql_type type, struct bytes name, int64_t *oid);

const char *sql_search_path(const struct sql_context *c);
/* Whether the value of a search_path names the schema public. */
bool sql_path_has_public(const char *path);
struct sql_temporary_place sql_path_temporary_place(const char *path);

#endif
