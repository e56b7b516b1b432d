/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves relation names for CREATE, ALTER and DROP, checks new names for conflicts, and generates
 * default names. */
#include "sql/tables/sql_relation_names.h"

#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/core/sql_hints.h"
#include "sql/tables/table_changes.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/table_role.h"

enum { CHOSEN_NAME_SIZE_MAX = 63 };

static const char *const nouns[] = {"table",    "view",  "materialized view",
                                    "sequence", "index", "relation"};

enum sql_relation_kind sql_relation_kind_of(const struct table *t)
{
    if (table_is_view(t)) {
        return table_is_rollup(t) ? SQL_RELATION_MATERIALIZED_VIEW : SQL_RELATION_VIEW;
    }
    return table_is_sequence(t) ? SQL_RELATION_SEQUENCE : SQL_RELATION_TABLE;
}

const char *sql_relation_noun(const struct table *t)
{
    return nouns[sql_relation_kind_of(t)];
}

const struct table *sql_owner_of(const struct catalog *catalog, const struct table *t)
{
    return table_is_sequence(t) && t->declared.dependency_count > 0
               ? catalog_relation(catalog, t->declared.dependencies[0].relation_id)
               : NULL;
}

const char *sql_authority_of(const struct sql_context *c, const struct table *t)
{
    const struct table *owner = sql_owner_of(c->catalog, t);
    return owner != NULL &&
                   (sql_rights_on(c->settings, t->database, owner->name) & ACCESS_DEFINE) != 0
               ? owner->name
               : sql_history_table(c, t)->name;
}

/* --- finding --- */

/* Returns the database that 'name' refers to, or NULL if its schema cannot hold stored
 * relations. */
static const char *database_of(const struct sql_context *c, struct sql_table_name name)
{
    if (sql_is_temporary_schema(name.schema)) {
        return sql_temporary_database_of(c, name);
    }
    if (name.schema == NULL || strcmp(name.schema, "public") == 0) {
        return name.database != NULL ? name.database : c->settings->database;
    }
    return sql_schema_oid(name.schema) == 0 && name.database == NULL ? name.schema : NULL;
}

static struct sql_named look_up(const struct catalog *catalog, const char *database,
                                const char *name)
{
    struct table *t = NULL;
    if (catalog_find(catalog, bytes_str(database), bytes_str(name), &t, NULL) == ERR_OK) {
        return (struct sql_named){sql_relation_kind_of(t), t, NULL};
    }
    struct sql_named index = {.kind = SQL_RELATION_INDEX};
    index.index = references_find_index(catalog, database, name, &index.table);
    return index.index != NULL ? index : (struct sql_named){0};
}

bool sql_named_is(struct sql_context *c, struct sql_named named, enum sql_relation_kind kind)
{
    if (kind == SQL_RELATION_ANY || kind == named.kind) {
        return true;
    }
    sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not %s %s",
             named.index != NULL ? named.index->name : named.table->name,
             kind == SQL_RELATION_INDEX ? "an" : "a", nouns[kind]);
    if (named.kind == SQL_RELATION_MATERIALIZED_VIEW) {
        sql_hint(c, "It is a materialized view.");
    }
    return false;
}

/* Reports a missing relation. A user who would have no right on it gets a permission error instead,
 * which does not reveal whether it exists. */
static void report_missing(struct sql_execution *x, struct sql_table_name name,
                           enum sql_relation_kind kind, bool if_exists)
{
    struct sql_context lookup;
    struct sql_relation relation;
    sql_context_init(&lookup, x->context->settings, x->context->catalog);
    (void)sql_relation_find(&lookup, name, &relation);
    bool is_denied = sqlstate_is(lookup.error.state, SQLSTATE_INSUFFICIENT_PRIVILEGE);
    if (if_exists && !is_denied) {
        sql_notify(x, "%s \"%s\" does not exist, skipping", nouns[kind], name.name);
    } else if (!is_denied && (kind == SQL_RELATION_INDEX || !sql_failed(&lookup))) {
        sql_fail_at(x->context, name.position,
                    kind == SQL_RELATION_INDEX ? SQLSTATE_UNDEFINED_OBJECT
                                               : SQLSTATE_UNDEFINED_TABLE,
                    "%s \"%s\" does not exist", nouns[kind], name.name);
    } else {
        x->context->error = lookup.error;
    }
    sql_context_deinit(&lookup);
}

struct sql_named sql_named_find(struct sql_execution *x, struct sql_table_name name,
                                enum sql_relation_kind kind, bool if_exists)
{
    struct sql_context *c = x->context;
    struct sql_class listed;
    bool is_listed = !sql_failed(c) && sql_class_of_name(c, name, &listed);
    if (is_listed && listed.virtual != NULL) {
        sql_fail_at(c, name.position, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                    "permission denied: \"%s\" is a system catalog", name.name);
    }
    if (sql_failed(c)) {
        return (struct sql_named){0};
    }
    const char *database = database_of(c, sql_prefer_temporary(c, name));
    struct sql_named found =
        database != NULL ? look_up(c->catalog, database, name.name) : (struct sql_named){0};
    const char *authority = found.table != NULL ? sql_authority_of(c, found.table) : NULL;
    if (found.table == NULL && is_listed && kind != SQL_RELATION_TABLE) {
        sql_fail_at(c, name.position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "\"%s\" is the key of a replacing table, which cannot be changed", name.name);
    } else if (found.table == NULL || !table_is_among(found.table, TABLES_NAMED) ||
               (!is_listed && !sql_may_see(c->settings, database, authority))) {
        report_missing(x, name, kind, if_exists);
    } else if (sql_need_rights(c, c->target_rights, database, authority) &&
               sql_named_is(c, found, kind)) {
        return found;
    }
    return (struct sql_named){0};
}

/* --- new names --- */

const char *sql_database_of_name(struct sql_context *c, struct sql_table_name name)
{
    const char *database = database_of(c, name);
    if (database == NULL && sql_schema_oid(name.schema) != 0) {
        sql_fail_at(c, name.position, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                    "permission denied for schema %s", name.schema);
    } else if (database == NULL) {
        sql_fail_at(c, name.position, SQLSTATE_INVALID_SCHEMA_NAME, "schema \"%s\" does not exist",
                    name.schema);
        sql_hint(c, SQL_HINT_SCHEMAS);
    }
    return database;
}

const char *sql_database_by_path(struct sql_execution *x, struct sql_table_name name,
                                 bool can_be_temporary)
{
    if (name.schema == NULL && x->context->settings->temporary_place.takes_new_tables) {
        if (can_be_temporary) {
            return TEMPORARY_DATABASE;
        }
        sql_session_notice(
            x->session, "WARNING", SQLSTATE_WARNING,
            "\"%s\" is permanent although search_path begins with pg_temp, because views and "
            "time-series tables cannot be temporary. Drop it when you no longer need it.",
            name.name);
    }
    return sql_database_of_name(x->context, name);
}

void sql_name_report_taken(struct sql_execution *x, const char *name, bool if_not_exists)
{
    if (!if_not_exists) {
        sql_fail(x->context, SQLSTATE_DUPLICATE_TABLE, "relation \"%s\" already exists", name);
    } else if (!sql_failed(x->context)) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_DUPLICATE_TABLE,
                           "relation \"%s\" already exists, skipping", name);
    }
}

bool sql_name_check_free(struct sql_execution *x, const char *database, const char *name,
                         bool if_not_exists)
{
    bool is_free = look_up(x->context->catalog, database, name).table == NULL;
    if (!is_free) {
        sql_name_report_taken(x, name, if_not_exists);
    }
    return is_free;
}

bool sql_name_prepare(struct sql_execution *x, const char *database, const char *name,
                      bool if_not_exists)
{
    if (database == NULL || sql_execution_newest_catalog(x, false) == NULL) {
        return false;
    }
    if (database_is_temporary(database)) {
        return sql_name_check_free(x, database, name, if_not_exists);
    }
    bool had_database = catalog_has_database(x->context->catalog, bytes_str(database));
    return sql_need_database(x, database) &&
           (had_database || sql_execution_newest_catalog(x, false) != NULL) &&
           sql_name_check_free(x, database, name, if_not_exists);
}

void sql_name_compare_retention(struct sql_execution *x, const char *database, const char *name,
                                uint64_t wanted_ms)
{
    if (database == NULL || sql_failed(x->context)) {
        return;
    }
    const struct table *t = look_up(x->context->catalog, database, name).table;
    if (t != NULL) {
        sql_warn_of_kept_retention(x, name, t->retention_ms, wanted_ms);
    }
}

static bool is_constraint_name(const struct catalog *catalog, const char *database,
                               const char *name)
{
    for (size_t i = 0; i < catalog_list_count(catalog, CATALOG_LINKED); i++) {
        const struct table *t = catalog_list_at(catalog, CATALOG_LINKED, i);
        if (declarations_constraint_named(t, name) != NULL && strcmp(t->database, database) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_taken(const struct catalog *catalog, const struct table *t, const char *name,
                     const char *label)
{
    bool is_relation = strcmp(label, "check") != 0 && strcmp(label, "fkey") != 0;
    bool is_constraint = strcmp(label, "seq") != 0 && strcmp(label, "idx") != 0;
    return declarations_constraint_named(t, name) != NULL ||
           (is_constraint && is_constraint_name(catalog, t->database, name)) ||
           (is_relation &&
            (strcmp(t->name, name) == 0 || look_up(catalog, t->database, name).table != NULL));
}

static int whole_characters(const char *text, size_t size)
{
    while (size > 0 && ((uint8_t)text[size] & 0xc0) == 0x80) {
        size--;
    }
    return (int)size;
}

/* Builds TABLE_COLUMNS_LABEL, shortening the longer of 'table' and 'columns' until the name
 * fits. */
static const char *join_name(struct sql_arena *a, const char *table, const char *columns,
                             const char *label)
{
    size_t sizes[] = {strlen(table), strlen(columns)};
    const char *separator = sizes[1] > 0 ? "_" : "";
    size_t room = CHOSEN_NAME_SIZE_MAX - strlen(separator) - 1 - strlen(label);
    while (sizes[0] + sizes[1] > room) {
        sizes[sizes[1] == 0 || sizes[0] > sizes[1] ? 0 : 1]--;
    }
    return sql_printf(a, "%.*s%s%.*s_%s", whole_characters(table, sizes[0]), table, separator,
                      whole_characters(columns, sizes[1]), columns, label);
}

const char *sql_name_choose(struct sql_arena *a, const struct table *t, struct sql_list columns,
                            const char *label)
{
    const char *joined = "";
    for (uint32_t i = 0; i < columns.count && strlen(joined) <= CHOSEN_NAME_SIZE_MAX; i++) {
        joined = sql_printf(a, "%s%s%s", joined, i > 0 ? "_" : "", sql_name_at(columns, i));
    }
    const char *name = join_name(a, t->name, joined, label);
    for (unsigned n = 1; is_taken(a->context->catalog, t, name, label) && sql_continue(a->context);
         n++) {
        name = join_name(a, t->name, joined, sql_printf(a, "%s%u", label, n));
    }
    return name;
}
