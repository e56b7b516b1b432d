/* SPDX-License-Identifier: Apache-2.0 */
/* Enumerates and looks up the relations that pg_class lists, and describes their columns and
 * sizes. */
#include "sql/catalog/sql_class.h"

#include <stdio.h>

#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/core/sql_stop.h"
#include "tsdb/catalog/table_role.h"

enum { UTF8_SIZE_MAX = 4 };

static size_t stored_count(const struct sql_context *c)
{
    return c->catalog != NULL ? catalog_table_count(c->catalog) : 0;
}

const struct table *sql_history_table(const struct sql_context *c, const struct table *t)
{
    const struct table *source =
        table_is_history(t) ? catalog_table_of_id(c->catalog, t->declared.rollup.source_id) : NULL;
    return source != NULL ? source : t;
}

bool sql_class_may_see(const struct sql_context *c, const struct table *t)
{
    if (!table_is_among(t, TABLES_NAMED)) {
        return false;
    }
    t = sql_history_table(c, t);
    const struct declarations *d = &t->declared;
    if (sql_may_see(c->settings, t->database, t->name)) {
        return true;
    }
    const struct table *owner = table_is_sequence(t) && d->dependency_count > 0
                                    ? catalog_relation(c->catalog, d->dependencies[0].relation_id)
                                    : NULL;
    return owner != NULL && sql_may_see(c->settings, owner->database, owner->name);
}

struct sql_class sql_class_of_table(const struct sql_context *c, const struct table *t)
{
    struct sql_class k = {.oid = sql_relation_oid(t),
                          .kind = (char)(table_is_rollup(t) ? 'm' : table_traits(t)->relkind),
                          .schema = sql_is_local(c, t) ? sql_schema_of(t) : t->database,
                          .stored = t};
    memcpy(k.name, t->name, sizeof k.name);
    return k;
}

static struct sql_class of_index(const struct sql_context *c, const struct sql_constraint *index)
{
    struct sql_class k = sql_class_of_table(c, index->table);
    k.oid = index->index_oid;
    k.kind = 'i';
    k.index = index->declared;
    memcpy(k.name, index->name, sizeof k.name);
    return k;
}

static struct sql_class of_virtual(const struct sql_virtual_table *v)
{
    struct sql_class k = {
        .oid = v->oid, .kind = v->kind, .schema = sql_virtual_schema(v), .virtual = v};
    (void)snprintf(k.name, sizeof k.name, "%s", v->name);
    return k;
}

bool sql_class_next_defined(struct sql_context *c, size_t *position, struct sql_class *out)
{
    const struct table *t = NULL;
    while (sql_continue(c) &&
           (t = catalog_next(c->catalog, TABLES_LISTED, NULL, position)) != NULL) {
        if (sql_is_local(c, t) && sql_class_may_see(c, t)) {
            *out = sql_class_of_table(c, t);
            return true;
        }
    }
    return false;
}

bool sql_class_next_stored(struct sql_context *c, size_t *position, struct sql_class *out)
{
    while (sql_class_next_defined(c, position, out)) {
        if (out->kind == 'r') {
            return true;
        }
    }
    return false;
}

bool sql_class_next_constraint(struct sql_context *c, size_t *position, struct sql_constraint *out)
{
    while (*position < stored_count(c) * SQL_CONSTRAINT_PLACES && sql_continue(c)) {
        const struct table *t = catalog_table(c->catalog, *position / SQL_CONSTRAINT_PLACES);
        size_t place = *position % SQL_CONSTRAINT_PLACES;
        if (sql_is_local(c, t) && sql_class_may_see(c, t) &&
            sql_constraint_at(c->catalog, t, place, out)) {
            (*position)++;
            return true;
        }
        *position += SQL_CONSTRAINT_PLACES - place;
    }
    return false;
}

bool sql_class_next(struct sql_context *c, size_t *position, struct sql_class *out)
{
    size_t count = stored_count(c);
    if (sql_class_next_defined(c, position, out)) {
        return true;
    }
    struct sql_constraint k;
    size_t place = *position - count;
    while (sql_class_next_constraint(c, &place, &k)) {
        if (k.index_oid != 0) {
            *position = count + place;
            *out = of_index(c, &k);
            return true;
        }
    }
    *position = count + place + 1;
    const struct sql_virtual_table *v =
        sql_failed(c) ? NULL : sql_virtual_table_at(place - (count * SQL_CONSTRAINT_PLACES));
    if (v != NULL) {
        *out = of_virtual(v);
    }
    return v != NULL;
}

struct sql_relation sql_relation_of_oid(const struct sql_context *c, int64_t oid)
{
    const struct sql_virtual_table *v = NULL;
    for (size_t i = 0; oid < SQL_OID_FIRST_TABLE && (v = sql_virtual_table_at(i)) != NULL; i++) {
        if (v->oid == oid) {
            return (struct sql_relation){.virtual = v};
        }
    }
    const struct table *t = oid > SQL_OID_FIRST_TABLE && c->catalog != NULL
                                ? catalog_relation(c->catalog, (uint64_t)oid - SQL_OID_FIRST_TABLE)
                                : NULL;
    return (struct sql_relation){.stored = t != NULL && table_is_among(t, TABLES_NAMED) ? t : NULL};
}

static bool of_relation(const struct sql_context *c, struct sql_relation r, struct sql_class *out)
{
    if (r.virtual == NULL && (r.stored == NULL || !sql_class_may_see(c, r.stored))) {
        return false;
    }
    *out = r.virtual != NULL ? of_virtual(r.virtual) : sql_class_of_table(c, r.stored);
    return true;
}

bool sql_class_of_oid(const struct sql_context *c, int64_t oid, struct sql_class *out)
{
    if (oid > SQL_OID_BUCKETS_OFFSET && oid < SQL_OID_FIRST_ROLE) {
        return of_relation(c, sql_relation_of_oid(c, oid - SQL_OID_BUCKETS_OFFSET), out) &&
               out->kind == 'm';
    }
    if (oid < SQL_OID_FIRST_INDEX) {
        return of_relation(c, sql_relation_of_oid(c, oid), out);
    }
    struct sql_constraint k;
    if (!sql_constraint_of_oid(c->catalog, oid, &k) || k.index_oid != oid ||
        !sql_class_may_see(c, k.table)) {
        return false;
    }
    *out = of_index(c, &k);
    return true;
}

static bool find_index(const struct sql_context *c, const char *database, const char *name,
                       struct sql_class *out)
{
    const struct table *t = NULL;
    for (size_t at = 0; (t = catalog_next(c->catalog, TABLES_LISTED, database, &at)) != NULL;) {
        bool may_match = t->name[0] == name[0] || declarations_constraint_named(t, name) != NULL;
        struct sql_constraint k;
        for (size_t place = 0; may_match && sql_constraint_at(c->catalog, t, place, &k); place++) {
            if (k.index_oid != 0 && strcmp(k.name, name) == 0 && sql_class_may_see(c, t)) {
                *out = of_index(c, &k);
                return true;
            }
        }
    }
    return false;
}

bool sql_postgres_spelling(const char *name, char out[SQL_LIMIT_NAME_SIZE + 1])
{
    static const char prefix[] = "sys_";
    if (strncmp(name, prefix, sizeof prefix - 1) != 0) {
        return false;
    }
    (void)snprintf(out, SQL_LIMIT_NAME_SIZE + 1, "pg_%s", name + sizeof prefix - 1);
    return true;
}

/* Returns the database that 'name' refers to when it is used in database 'current', or NULL if it
 * cannot name a stored relation. */
static const char *database_of(const struct sql_context *c, struct sql_table_name name,
                               const char *current)
{
    if (sql_is_temporary_schema(name.schema)) {
        return sql_temporary_database_of(c, name);
    }
    if (name.schema == NULL || strcmp(name.schema, "public") == 0) {
        return name.database != NULL ? name.database : current;
    }
    return name.database == NULL ? name.schema : NULL;
}

struct sql_relation sql_relation_in(const struct sql_context *c, const char *database,
                                    struct sql_table_name name)
{
    const struct sql_virtual_table *v =
        sql_virtual_find(name.schema != NULL ? name.schema : "pg_catalog", name.name);
    database = database_of(c, name, database);
    if (v != NULL || c->catalog == NULL || database == NULL) {
        return (struct sql_relation){.virtual = v};
    }
    return (struct sql_relation){.stored = catalog_named(c->catalog, database, name.name)};
}

bool sql_class_of_name(const struct sql_context *c, struct sql_table_name name,
                       struct sql_class *out)
{
    name = sql_prefer_temporary(c, name);
    const char *database = database_of(c, name, c->settings->database);
    return of_relation(c, sql_relation_in(c, c->settings->database, name), out) ||
           (database != NULL && find_index(c, database, name.name, out));
}

struct sql_table_name sql_class_respell(const struct sql_context *c, struct sql_table_name name)
{
    char spelling[SQL_LIMIT_NAME_SIZE + 1];
    bool sys_schema = name.schema != NULL && strcmp(name.schema, "sys_catalog") == 0;
    bool sys_name = sql_postgres_spelling(name.name, spelling);
    bool in_catalog = sys_schema || name.schema == NULL || strcmp(name.schema, "pg_catalog") == 0;
    struct sql_class k;
    if (!in_catalog || !(sys_schema || sys_name) || sql_class_of_name(c, name, &k)) {
        return name;
    }
    const struct sql_virtual_table *v = sql_virtual_find("pg_catalog", name.name);
    if (v == NULL && sys_name) {
        v = sql_virtual_find("pg_catalog", spelling);
    }
    if (v != NULL) {
        name.schema = "pg_catalog";
        name.name = v->name;
    }
    return name;
}

bool sql_class_is_visible(const struct sql_context *c, const struct sql_class *k)
{
    if (sql_prefer_temporary(c, (struct sql_table_name){.name = k->name}).schema != NULL) {
        return sql_is_temporary_schema(k->schema);
    }
    if (strcmp(k->schema, "public") == 0) {
        return sql_virtual_find("pg_catalog", k->name) == NULL;
    }
    return strcmp(k->schema, "pg_catalog") == 0;
}

struct sql_attribute sql_stored_attribute(const struct table *t, struct stored_index index)
{
    struct table_field field = table_field(t, index);
    struct sql_attribute a = {.column = sql_stored_column(t, index),
                              .size_max = field.size_max,
                              .not_null = field.not_null ||
                                          (field.is_key && !table_traits(t)->tags_are_columns),
                              .comment = declared_comment_text(field.declared->comment),
                              .declared = field.declared};
    if (table_is_view(t) && field.declared->type_oid != 0) {
        a.column.type = sql_type_of_oid(field.declared->type_oid);
        a.column.modifier = field.declared->modifier;
        a.size_max = (uint32_t)(a.column.modifier - SQL_MODIFIER_BIAS) * UTF8_SIZE_MAX;
        return a;
    }
    if (field.is_tag && field.declared->comment == NULL && table_traits(t)->replaces_duplicates) {
        /* Telegraf treats a column as a tag if its comment starts with "tag". */
        a.comment = field.is_key ? "tag (primary)" : "tag";
    }
    struct sql_stored_type stored = sql_stored_type_of(t, index);
    if (stored.is_declared) {
        a.column.type = stored.type;
        a.column.modifier = stored.modifier;
        return a;
    }
    if (a.column.type == SQL_TEXT && field.size_max < LIMIT_STRING_SIZE_MAX) {
        a.column.type = SQL_VARCHAR;
        a.column.modifier = (int32_t)field.size_max + 4;
    }
    if (a.column.type == SQL_NUMERIC) {
        a.column.modifier = (SQL_UINT64_DIGITS << 16) + 4;
    }
    if (a.column.type == SQL_TIMESTAMPTZ && t->precision != 6) {
        a.column.modifier = (int32_t)t->precision;
    }
    return a;
}

int64_t sql_attribute_number(const struct table *t, struct stored_index index)
{
    return (int64_t)table_declared_index(t, index).in_declaration + 1;
}

struct table_estimate sql_table_size(struct sql_context *c, const struct table *t,
                                     enum estimate_scope scope)
{
    return c->view != NULL ? table_estimate_rows(c->view, t, scope, sql_scan_stop(c))
                           : (struct table_estimate){0};
}
