/* SPDX-License-Identifier: Apache-2.0 */
/* What SQL sees of the catalog: stored tables, virtual tables, and the OIDs of both.
 *
 * The stored tables of the session's database are in the schema public. In a name with two parts,
 * a first part that is no schema names a database. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_CATALOG_H
#define TIDEMARK_SQL_CATALOG_SQL_CATALOG_H

#include "sql/parser/sql_ast.h"
#include "sql/types/sql_rows.h"
#include "tsdb/catalog/table.h"

enum {
    SQL_OID_OWNER = 10,
    SQL_OID_PG_CATALOG = 11,
    SQL_OID_PUBLIC = 2200,
    SQL_OID_INFORMATION_SCHEMA = 13000,
    SQL_OID_FIRST_TABLE = 16384, /* plus the id of a stored table */
};

/* A table whose rows are computed each time that a query reads it. */
struct sql_virtual_table {
    const char *schema; /* "pg_catalog" or "information_schema" */
    const char *name;
    uint32_t oid;
    const struct sql_column *columns;
    size_t column_count;
    /* Appends all rows with sql_rows_add(), which copies their values. scratch->context gives the
     * catalog and the settings, and takes an error. NULL: the table is empty. */
    void (*fill)(struct sql_arena *scratch, struct sql_rows *rows);
};

/* The virtual tables of one source file. sql_catalog.c lists all sets. */
struct sql_virtual_set {
    const struct sql_virtual_table *tables;
    size_t count;
};

extern const struct sql_virtual_set sql_namespace_tables;

/* NULL after the last. */
const struct sql_virtual_table *sql_virtual_table_at(size_t index);

/* One of the two is set. */
struct sql_relation {
    const struct table *stored;
    const struct sql_virtual_table *virtual;
};

/* Fails with 42P01. */
bool sql_relation_find(struct sql_context *c, struct sql_table_name name, struct sql_relation *out);

enum sql_type sql_type_of_stored(enum value_type type);
/* The columns of a stored table in SQL are its columns, then its tags. */
struct sql_column sql_stored_column(const struct table *t, size_t index);

/* Input and output of regclass, regtype, regnamespace, regrole and regproc. */
bool sql_object_find(struct sql_arena *a, enum sql_type type, struct bytes name, int64_t *oid);
/* False, with nothing appended: no object has that OID. */
bool sql_object_print(const struct sql_context *c, enum sql_type type, int64_t oid,
                      struct buf *out);
/* Appends a name, in double quotes if it needs them. */
void sql_quote_name(struct bytes name, struct buf *out);

#endif
