/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the catalog rows that make pg_dump export the stored buckets of materialized views (see
 * sql_bucket_tables.h). */
#include "sql/catalog/sql_bucket_tables.h"

#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_procedure.h"
#include "sql/core/client_behaviour.h"
#include "sql/core/sql_strings.h"
#include "tsdb/catalog/catalog_lists.h"

enum { OID_PG_EXTENSION = 3079, OID_EXTENSION = 13001 };

bool sql_next_stored_view(const struct sql_context *c, size_t *position, struct sql_class *k)
{
    while (c->catalog != NULL && *position < catalog_list_count(c->catalog, CATALOG_ROLLUPS)) {
        const struct table *t = catalog_list_at(c->catalog, CATALOG_ROLLUPS, (*position)++);
        if (strcmp(t->database, c->settings->database) == 0 && sql_class_may_see(c, t)) {
            *k = sql_class_of_table(c, t);
            return true;
        }
    }
    return false;
}

/* Returns the OID of the next materialized view's bucket table, or 0 after the last. The table is
 * listed even if the user may not export the buckets, so that pg_dump fails instead of silently
 * omitting them. */
static uint32_t next_table(struct sql_context *c, size_t *position, struct sql_class *view)
{
    return client_has(c, CLIENT_SEES_BUCKET_TABLES) && sql_next_stored_view(c, position, view)
               ? view->oid + SQL_OID_BUCKETS_OFFSET
               : 0;
}

void sql_bucket_tables_fill_class(struct sql_row *r)
{
    struct sql_class view;
    uint32_t oid = 0;
    for (size_t position = 0; (oid = next_table(r->context, &position, &view)) != 0;) {
        sql_row_integer(r, "oid", oid);
        sql_row_text(r, "relname", view.name);
        sql_row_integer(r, "relnamespace", SQL_OID_PUBLIC);
        sql_row_char(r, "relkind", 'r');
        sql_row_integer(r, "relnatts", 1);
        sql_row_add(r);
    }
}

void sql_bucket_tables_fill_attribute(struct sql_row *r)
{
    struct sql_class view;
    uint32_t oid = 0;
    for (size_t position = 0; (oid = next_table(r->context, &position, &view)) != 0;) {
        sql_row_integer(r, "attrelid", oid);
        sql_row_text(r, "attname", SQL_BUCKETS_COLUMN);
        sql_row_integer(r, "atttypid", sql_type_oid(SQL_BYTEA));
        sql_row_integer(r, "attlen", -1);
        sql_row_integer(r, "attnum", 1);
        sql_row_integer(r, "attndims", 0);
        sql_row_integer(r, "atttypmod", -1);
        sql_row_integer(r, "attbyval", false);
        sql_row_char(r, "attalign", sql_type_alignment(SQL_BYTEA));
        sql_row_char(r, "attstorage", sql_type_toast(SQL_BYTEA));
        sql_row_integer(r, "attnotnull", true);
        sql_row_integer(r, "attcollation", 0);
        sql_row_add(r);
    }
}

void sql_bucket_tables_fill_depend(struct sql_row *r)
{
    struct sql_class view;
    uint32_t oid = 0;
    for (size_t position = 0; (oid = next_table(r->context, &position, &view)) != 0;) {
        sql_row_integer(r, "classid", SQL_OID_PG_CLASS);
        sql_row_integer(r, "objid", oid);
        sql_row_integer(r, "objsubid", 0);
        sql_row_integer(r, "refclassid", OID_PG_EXTENSION);
        sql_row_integer(r, "refobjid", OID_EXTENSION);
        sql_row_integer(r, "refobjsubid", 0);
        sql_row_char(r, "deptype", 'e');
        sql_row_add(r);
    }
}

/* pg_dump appends this to: SELECT "stored buckets" FROM public.cpu_1h */
static const char *condition_of(struct sql_arena *a, uint32_t view_oid)
{
    return sql_printf(a,
                      "AS v, (SELECT NULL::bytea) AS n (\"" SQL_BUCKETS_COLUMN "\") WHERE false "
                      "UNION ALL SELECT pg_catalog." SQL_BUCKETS_FUNCTION
                      "(%u::pg_catalog.regclass)",
                      view_oid);
}

void sql_bucket_tables_fill_extension(struct sql_row *r)
{
    struct sql_class view;
    size_t count = 0;
    for (size_t position = 0; next_table(r->context, &position, &view) != 0;) {
        count++;
    }
    struct sql_array *tables = sql_array_new(r->arena, SQL_OID, count);
    struct sql_array *conditions = sql_array_new(r->arena, SQL_TEXT, count);
    size_t position = 0;
    for (size_t i = 0; i < count && !sql_failed(r->context); i++) {
        tables->values[i] = sql_integer(next_table(r->context, &position, &view));
        conditions->values[i] = sql_text_ref(r->arena, bytes_str(condition_of(r->arena, view.oid)));
    }
    sql_row_integer(r, "oid", OID_EXTENSION);
    if (count > 0) {
        sql_row_value(r, "extconfig", (union sql_value){.array = tables});
        sql_row_value(r, "extcondition", (union sql_value){.array = conditions});
    }
    sql_row_add(r);
}
