/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/catalog/sql_catalog.h"

#include "base/check.h"
#include "sql/parser/sql_parser.h"
#include "tsdb/catalog/catalog.h"

static const struct sql_virtual_set *const sets[] = {
    &sql_namespace_tables,
};

static const struct {
    const char *name;
    uint32_t oid;
} schemas[] = {{"pg_catalog", SQL_OID_PG_CATALOG},
               {"public", SQL_OID_PUBLIC},
               {"information_schema", SQL_OID_INFORMATION_SCHEMA}};

static void fill_namespaces(struct sql_arena *scratch, struct sql_rows *rows)
{
    for (size_t i = 0; i < SQL_COUNT(schemas); i++) {
        const struct sql_datum row[] = {
            {.value = sql_integer(schemas[i].oid)},
            {.value = sql_text_ref(scratch, bytes_str(schemas[i].name))},
            {.value = sql_integer(SQL_OID_OWNER)},
            {.null = true}};
        sql_rows_add(rows, row);
    }
}

static const struct sql_column namespace_columns[] = {{"oid", SQL_OID, -1},
                                                      {"nspname", SQL_NAME, -1},
                                                      {"nspowner", SQL_OID, -1},
                                                      {"nspacl", SQL_ARRAY_OF(SQL_TEXT), -1}};
static const struct sql_virtual_table namespace_table = {
    "pg_catalog",   "pg_namespace", 2615, namespace_columns, SQL_COUNT(namespace_columns),
    fill_namespaces};
const struct sql_virtual_set sql_namespace_tables = {&namespace_table, 1};

const struct sql_virtual_table *sql_virtual_table_at(size_t index)
{
    for (size_t i = 0; i < SQL_COUNT(sets); index -= sets[i++]->count) {
        if (index < sets[i]->count) {
            return &sets[i]->tables[index];
        }
    }
    return NULL;
}

bool sql_relation_find(struct sql_context *c, struct sql_table_name name, struct sql_relation *out)
{
    *out = (struct sql_relation){0};
    const struct sql_virtual_table *v = NULL;
    for (size_t i = 0; (v = sql_virtual_table_at(i)) != NULL; i++) {
        if (strcmp(v->name, name.name) == 0 &&
            strcmp(v->schema, name.schema != NULL ? name.schema : "pg_catalog") == 0) {
            out->virtual = v;
            return true;
        }
    }
    bool in_public = name.schema == NULL || strcmp(name.schema, "public") == 0;
    const char *database = name.database != NULL ? name.database : c->settings->database;
    struct table *table = NULL;
    if (c->catalog != NULL && (in_public || name.database == NULL) &&
        catalog_find(c->catalog, bytes_str(in_public ? database : name.schema),
                     bytes_str(name.name), &table, NULL) == ERR_OK) {
        CHECK(table != NULL);
        out->stored = table;
        return true;
    }
    sql_fail_at(c, name.position, "42P01", "relation \"%s%s%s\" does not exist",
                name.schema != NULL ? name.schema : "", name.schema != NULL ? "." : "", name.name);
    return false;
}

enum sql_type sql_type_of_stored(enum value_type type)
{
    static const enum sql_type types[VALUE_TYPE_END] = {
        [VALUE_TIMESTAMP] = SQL_TIMESTAMPTZ,
        [VALUE_INT64] = SQL_INT8,
        [VALUE_DOUBLE] = SQL_FLOAT8,
        [VALUE_BOOL] = SQL_BOOL,
        [VALUE_STRING] = SQL_TEXT,
        [VALUE_INT16] = SQL_INT2,
        [VALUE_INT32] = SQL_INT4,
        [VALUE_FLOAT] = SQL_FLOAT4,
        [VALUE_BYTES] = SQL_BYTEA,
    };
    return types[type];
}

struct sql_column sql_stored_column(const struct table *t, size_t index)
{
    bool is_tag = index >= t->column_count;
    enum value_type type = is_tag ? t->tags[index - t->column_count].type : t->columns[index].type;
    return (struct sql_column){is_tag ? t->tags[index - t->column_count].name
                                      : t->columns[index].name,
                               sql_type_of_stored(type), -1};
}

static bool find_named(struct sql_context *c, enum sql_type type, const char *name, int64_t *oid)
{
    if (type == SQL_REGPROC) {
        return sql_fail(c, "0A000", "names of functions as regproc are not supported");
    }
    if (type == SQL_REGROLE) {
        *oid = SQL_OID_OWNER;
        return strcmp(name, c->settings->user) == 0 ||
               sql_fail(c, "42704", "role \"%s\" does not exist", name);
    }
    for (size_t i = 0; i < SQL_COUNT(schemas); i++) {
        *oid = schemas[i].oid;
        if (strcmp(name, schemas[i].name) == 0) {
            return true;
        }
    }
    return sql_fail(c, "3F000", "schema \"%s\" does not exist", name);
}

bool sql_object_find(struct sql_arena *a, enum sql_type type, struct bytes name, int64_t *oid)
{
    struct sql_context *c = a->context;
    struct sql_parser p;
    struct sql_relation relation;
    sql_parser_init(&p, a, name);
    if (type == SQL_REGTYPE) {
        struct sql_type_name found = sql_parse_type(&p);
        *oid = sql_type_oid(found.type);
        if (found.type == SQL_NONE) {
            sql_fail(c, "42704", "type \"%s\" does not exist", found.name);
        }
    } else if (type != SQL_REGCLASS) {
        find_named(c, type, sql_parse_label(&p), oid);
    } else if (sql_relation_find(c, sql_parse_table_name(&p), &relation)) {
        *oid = relation.stored != NULL ? SQL_OID_FIRST_TABLE + (int64_t)relation.stored->id
                                       : relation.virtual->oid;
    }
    if (p.token.kind != SQL_TOKEN_END) {
        sql_syntax_error(&p);
    }
    c->error.position = 0; /* it counts in the name, not in the statement */
    return !sql_failed(c);
}

void sql_quote_name(struct bytes name, struct buf *out)
{
    char word[SQL_LIMIT_NAME_SIZE + 1] = "";
    bool plain = name.size > 0 && (name.data[0] < '0' || name.data[0] > '9');
    for (size_t i = 0; i < name.size; i++) {
        plain &= name.data[i] != 0 &&
                 strchr("abcdefghijklmnopqrstuvwxyz0123456789_", name.data[i]) != NULL;
    }
    if (plain && name.size < sizeof word) {
        memcpy(word, name.data, name.size);
    }
    plain = plain && !sql_is_reserved(word);
    buf_put(out, "\"", plain ? 0 : 1);
    for (size_t i = 0; i < name.size; i++) {
        buf_put(out, "\"", name.data[i] == '"' ? 1 : 0);
        buf_put_u8(out, name.data[i]);
    }
    buf_put(out, "\"", plain ? 0 : 1);
}

static bool print_name(const char *schema, const char *default_schema, const char *name,
                       struct buf *out)
{
    if (strcmp(schema, default_schema) != 0) {
        buf_printf(out, "%s.", schema);
    }
    sql_quote_name(bytes_str(name), out);
    return true;
}

static bool print_relation(const struct sql_context *c, int64_t oid, struct buf *out)
{
    const struct sql_virtual_table *v = NULL;
    for (size_t i = 0; (v = sql_virtual_table_at(i)) != NULL; i++) {
        if (v->oid == oid) {
            return print_name(v->schema, "pg_catalog", v->name, out);
        }
    }
    for (size_t i = 0; c->catalog != NULL && i < catalog_table_count(c->catalog); i++) {
        const struct table *t = catalog_table(c->catalog, i);
        if (SQL_OID_FIRST_TABLE + (int64_t)t->id == oid) {
            return print_name(t->database, c->settings->database, t->name, out);
        }
    }
    return false;
}

bool sql_object_print(const struct sql_context *c, enum sql_type type, int64_t oid, struct buf *out)
{
    const char *name = oid == 0 ? "-" : NULL;
    if (type == SQL_REGCLASS && oid != 0) {
        return print_relation(c, oid, out);
    }
    if (type == SQL_REGTYPE && sql_type_of_oid((uint32_t)oid) != SQL_NONE) {
        name = sql_type_name(sql_type_of_oid((uint32_t)oid));
    }
    if (type == SQL_REGROLE && oid == SQL_OID_OWNER) {
        name = c->settings->user;
    }
    for (size_t i = 0; type == SQL_REGNAMESPACE && i < SQL_COUNT(schemas); i++) {
        name = schemas[i].oid == oid ? schemas[i].name : name;
    }
    if (name != NULL) {
        buf_put_bytes(out, bytes_str(name));
    }
    return name != NULL;
}
