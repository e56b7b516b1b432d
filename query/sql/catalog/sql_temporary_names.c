/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves names that may refer to the session's temporary relations in the schema pg_temp. */
#include "sql/catalog/sql_temporary_names.h"

#include "sql/catalog/sql_virtual.h"
#include "tsdb/catalog/references.h"

bool sql_has_temporary(const struct sql_context *c)
{
    return c->catalog != NULL && temporary_catalog_is_in(c->catalog);
}

static bool has_name(const struct sql_context *c, const char *database, const char *name)
{
    struct table *t = NULL;
    const struct table *indexed = NULL;
    return catalog_find(c->catalog, bytes_str(database), bytes_str(name), &t, NULL) == ERR_OK ||
           references_find_index(c->catalog, database, name, &indexed) != NULL;
}

static bool is_temporary_name(const struct sql_context *c, const char *name)
{
    return sql_has_temporary(c) && has_name(c, TEMPORARY_DATABASE, name);
}

bool sql_finds_temporary(const struct sql_context *c, const char *name)
{
    struct sql_temporary_place place = c->settings->temporary_place;
    return is_temporary_name(c, name) &&
           !(place.follows_public && has_name(c, c->settings->database, name)) &&
           !(place.follows_system && sql_virtual_find("pg_catalog", name) != NULL);
}

struct sql_table_name sql_prefer_temporary(const struct sql_context *c, struct sql_table_name name)
{
    if (name.schema == NULL && sql_finds_temporary(c, name.name)) {
        name.schema = SQL_TEMPORARY_SCHEMA;
    }
    return name;
}

const char *sql_temporary_database_of(const struct sql_context *c, struct sql_table_name name)
{
    bool is_of_user = name.database == NULL && c->catalog != NULL &&
                      catalog_find_database(c->catalog, bytes_str(SQL_TEMPORARY_SCHEMA)) != NULL &&
                      !is_temporary_name(c, name.name);
    return is_of_user ? SQL_TEMPORARY_SCHEMA : TEMPORARY_DATABASE;
}

bool sql_refuse_temporary(struct sql_context *c, const struct table *t, const char *what)
{
    const char *noun = table_traits(t)->noun;
    sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "temporary %s \"%s\" cannot %s", noun, t->name,
             what);
    sql_hint(c, "It exists only in this session. Use a permanent %s.", noun);
    return false;
}

bool sql_is_local(const struct sql_context *c, const struct table *t)
{
    return strcmp(t->database, c->settings->database) == 0 || table_is_temporary(t);
}
