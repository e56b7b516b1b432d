/* SPDX-License-Identifier: Apache-2.0 */
/* The SHOW statements on databases and tables. */
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_class.h"
#include "sql/describe/keep_text.h"
#include "sql/describe/sql_describe.h"
#include "sql/statements/definitions.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/table_role.h"

static void return_texts(struct sql_binding *b, const char *first, const char *second)
{
    struct sql_column *columns = sql_new(b->arena, 2, sizeof *columns);
    columns[0] = (struct sql_column){first, SQL_TEXT, -1};
    columns[1] = (struct sql_column){second, SQL_TEXT, -1};
    b->columns = columns;
    b->column_count = 2;
}

/* Adds a row of a name and a text, and releases the text. An empty text is null. */
static void add_named(struct sql_execution *x, const char *name, struct buf *text)
{
    const char *row[] = {name, text->size > 0 ? sql_string(x->arena, buf_bytes(text)) : NULL};
    sql_execution_add_texts(x, row);
    buf_deinit(text);
}

static void add_retention(struct sql_execution *x, const char *name, uint64_t retention_ms)
{
    struct buf text = {0};
    if (retention_ms > 0) {
        sql_print_period(retention_ms, &text);
    }
    add_named(x, name, &text);
}

/* --- databases --- */

static void bind_databases(struct sql_binding *b)
{
    return_texts(b, "database_name", "retention");
}

static void run_databases(struct sql_execution *x)
{
    const struct catalog *catalog = sql_execution_newest_catalog(x, true);
    if (catalog == NULL) {
        return;
    }
    bool default_listed = catalog_has_database(catalog, bytes_str(SQL_DEFAULT_DATABASE));
    for (size_t i = 0; i <= catalog_database_count(catalog); i++) {
        const char *name =
            i < catalog_database_count(catalog) ? catalog_database(catalog, i) : NULL;
        if (!default_listed && (name == NULL || strcmp(name, SQL_DEFAULT_DATABASE) > 0)) {
            add_retention(x, SQL_DEFAULT_DATABASE, 0);
            default_listed = true;
        }
        if (name != NULL && (sql_may_see(x->context->settings, name, "") ||
                             strcmp(name, SQL_DEFAULT_DATABASE) == 0)) {
            add_retention(x, name, catalog_find_database(catalog, bytes_str(name))->retention_ms);
        }
    }
}

/* Returns the database that the statement names, or else the session's. Fails and returns NULL if
 * it does not exist. */
static const struct database *need_database(struct sql_execution *x)
{
    static const struct database unstored = {.name = SQL_DEFAULT_DATABASE};
    const char *name = x->tree != NULL ? x->tree : x->context->settings->database;
    const struct catalog *catalog = sql_execution_newest_catalog(x, true);
    if (catalog == NULL) {
        return NULL;
    }
    const struct database *d = catalog_find_database(catalog, bytes_str(name));
    if (d == NULL && strcmp(name, SQL_DEFAULT_DATABASE) != 0) {
        sql_fail(x->context, SQLSTATE_INVALID_CATALOG_NAME, "database \"%s\" does not exist", name);
        return NULL;
    }
    return d != NULL ? d : &unstored;
}

static void *parse_database(struct sql_parser *p)
{
    return (void *)(uintptr_t)sql_parse_name(p);
}

static void bind_create_database(struct sql_binding *b)
{
    return_texts(b, "database_name", "create_statement");
}

void sql_print_database(const struct database *d, struct buf *out)
{
    buf_printf(out, "CREATE TS DATABASE ");
    sql_quote_name(bytes_str(d->name), out);
    if (d->retention_ms > 0) {
        buf_printf(out, " RETENTIONS ");
        sql_print_period(d->retention_ms, out);
    }
    if (d->policy[0] != 0) {
        buf_printf(out, " POLICY ");
        sql_quote_name(bytes_str(d->policy), out);
    }
}

static void run_create_database(struct sql_execution *x)
{
    const struct database *d = need_database(x);
    if (d == NULL || !sql_need_rights(x->context, x->context->target_rights, d->name, "")) {
        return;
    }
    struct buf text = {0};
    sql_print_database(d, &text);
    const char *keep = keep_text_of_database(x->arena, d);
    if (keep != NULL) {
        buf_printf(&text, ";\nALTER DATABASE ");
        sql_quote_name(bytes_str(d->name), &text);
        buf_printf(&text, " KEEP %s", keep);
    }
    add_named(x, d->name, &text);
}

/* --- tables --- */

static void *parse_tables(struct sql_parser *p)
{
    return sql_accept(p, "from") || sql_accept(p, "in") ? parse_database(p) : NULL;
}

static void bind_retentions(struct sql_binding *b)
{
    return_texts(b, "table_name", "retention");
}

static void add_table_retention(struct sql_execution *x, const struct table *t)
{
    const char *start = sql_describe_retention_start(x->arena, t);
    if (start != NULL) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "the retention of \"%.63s\" applies from %s on", t->name, start);
    }
    add_retention(x, t->name, t->retention_ms);
}

static void run_tables(struct sql_execution *x)
{
    const struct database *d = need_database(x);
    const struct table *t = NULL;
    for (size_t at = 0; d != NULL && (t = catalog_next(x->context->catalog, TABLES_LISTED, d->name,
                                                       &at)) != NULL;) {
        if (table_traits(t)->holds_rows &&
            sql_may_see(x->context->settings, t->database, t->name)) {
            add_table_retention(x, t);
        }
    }
}

void *sql_parse_shown_table(struct sql_parser *p)
{
    struct sql_table_name *name = sql_take(p->arena, sizeof *name);
    *name = sql_parse_table_name(p);
    return name;
}

const struct table *sql_need_shown_table(struct sql_execution *x)
{
    const struct sql_table_name *name = x->tree;
    return sql_execution_newest_catalog(x, true) != NULL ? sql_need_table(x, *name) : NULL;
}

static void run_retentions(struct sql_execution *x)
{
    const struct table *t = sql_need_shown_table(x);
    if (t != NULL && !table_is_base_table(t) && !table_is_rollup(t)) {
        sql_fail(x->context, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a table", t->name);
    } else if (t != NULL) {
        add_table_retention(x, t);
    }
}

static void bind_columns(struct sql_binding *b)
{
    static const struct sql_column columns[] = {{"column_name", SQL_TEXT, -1},
                                                {"data_type", SQL_TEXT, -1},
                                                {"is_nullable", SQL_BOOL, -1},
                                                {"is_tag", SQL_BOOL, -1},
                                                {"is_primary", SQL_BOOL, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

static void list_fields(struct sql_execution *x, bool only_tags)
{
    const struct table *t = sql_need_shown_table(x);
    struct buf type = {0};
    for (size_t i = 0; t != NULL && i < table_declared_count(t); i++) {
        struct declared_index index = {i};
        struct sql_field field = sql_field_of(t, index);
        buf_reset(&type);
        sql_print_field_type(t, &field, &type);
        const struct sql_datum row[] = {
            {.value = sql_text_ref(x->arena, bytes_str(field.name))},
            {.value = sql_text_ref(x->arena, buf_bytes(&type))},
            {.value = sql_integer(field.not_null ? 0 : 1)},
            {.value = sql_integer(field.is_tag ? 1 : 0)},
            {.value = sql_integer(table_declared_field(t, index).is_key ? 1 : 0)}};
        if (field.is_tag || !only_tags) {
            sql_execution_add_row(x, row);
        }
    }
    buf_deinit(&type);
}

static void run_columns(struct sql_execution *x)
{
    list_fields(x, false);
}

static void run_tags(struct sql_execution *x)
{
    list_fields(x, true);
}

/* --- SHOW CREATE --- */

/* Parses the name after SHOW CREATE VIEW or SEQUENCE. If no name follows, 'word' itself is the name
 * of a table or its database. */
static void *parse_after(struct sql_parser *p, const char *word)
{
    if (sql_at_name(p)) {
        return sql_parse_shown_table(p);
    }
    struct sql_table_name *name = sql_new(p->arena, 1, sizeof *name);
    bool is_database = sql_accept(p, ".");
    name->schema = is_database ? word : NULL;
    name->name = is_database ? sql_parse_label(p) : word;
    return name;
}

static void *parse_view(struct sql_parser *p)
{
    return parse_after(p, "view");
}

static void *parse_sequence(struct sql_parser *p)
{
    return parse_after(p, "sequence");
}

static void bind_create_table(struct sql_binding *b)
{
    return_texts(b, "table_name", "create_statement");
}

/* Prints the definition of a table together with the sequences that it owns. */
static void print_with_sequences(struct sql_arena *a, const struct table *t, struct buf *out)
{
    const struct catalog *catalog = a->context->catalog;
    const struct database *d = catalog_find_database(catalog, bytes_str(t->database));
    struct sql_list relations = {0};
    sql_list_add(a, &relations, (void *)(uintptr_t)t);
    for (size_t i = 0; i < catalog_table_count(catalog); i++) {
        const struct declarations *other = &catalog_table(catalog, i)->declared;
        if (table_is_sequence(catalog_table(catalog, i)) && other->dependency_count > 0 &&
            other->dependencies[0].relation_id == table_relation_id(t)) {
            sql_list_add(a, &relations, catalog_table(catalog, i));
        }
    }
    struct sql_list created = relations.count > 1 ? sql_order_relations(a, relations) : relations;
    for (uint32_t i = 0; i < created.count; i++) {
        sql_print_relation(a, created.items[i], d != NULL && d->retention_ms > 0, out);
        buf_printf(out, ";\n");
    }
    for (uint32_t i = 0; i < relations.count; i++) {
        sql_print_additions(a, relations.items[i], SQL_ADD_ALL, out);
    }
    out->size -= strlen(";\n");
}

static void run_create_table(struct sql_execution *x)
{
    const struct table *t = sql_need_shown_table(x);
    if (t != NULL) {
        t = sql_history_table(x->context, t);
        struct buf text = {0};
        print_with_sequences(x->arena, t, &text);
        add_named(x, t->name, &text);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"show databases", "SHOW", 0, NULL, bind_databases, run_databases},
    {"show create database", "SHOW", 0, parse_database, bind_create_database, run_create_database},
    {"show tables", "SHOW", 0, parse_tables, bind_retentions, run_tables},
    {"show retentions on table", "SHOW", 0, sql_parse_shown_table, bind_retentions, run_retentions},
    {"show columns from", "SHOW", 0, sql_parse_shown_table, bind_columns, run_columns},
    {"show tags from", "SHOW", 0, sql_parse_shown_table, bind_columns, run_tags},
    {"show create", "SHOW", 0, sql_parse_shown_table, bind_create_table, run_create_table},
    {"show create table", "SHOW", 0, sql_parse_shown_table, bind_create_table, run_create_table},
    {"show create view", "SHOW", 0, parse_view, bind_create_table, run_create_table},
    {"show create materialized view", "SHOW", 0, sql_parse_shown_table, bind_create_table,
     run_create_table},
    {"show create sequence", "SHOW", 0, parse_sequence, bind_create_table, run_create_table},
};
const struct sql_statement_set sql_show_statements = {kinds, SQL_COUNT(kinds)};
