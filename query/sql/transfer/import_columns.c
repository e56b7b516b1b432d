/* SPDX-License-Identifier: Apache-2.0 */
/* Fits the columns of an export to an existing table. A collector that creates a table again orders
 * its columns by their arrival, and may give the name of a tag to a field. */
#include "sql/core/sql_strings.h"
#include "sql/dml/sql_row_writer.h"
#include "sql/statements/definitions.h"
#include "sql/tables/table_syntax.h"
#include "sql/transfer/import_state.h"
#include "tsdb/catalog/written_name.h"

#define HINT_COLUMNS "List the columns in the order of the export: IMPORT INTO table (column, ...)."

static void check_roles(struct sql_context *c, const struct create_table *exported,
                        const struct table *t)
{
    for (uint32_t i = 0; i < exported->columns.count && !sql_failed(c); i++) {
        const struct column_clause *clause = exported->columns.items[i];
        const struct sql_field *f = &clause->field;
        struct stored_index index;
        if (!table_find_field(t, bytes_str(f->name), &index) || index.in_storage == 0 ||
            table_field(t, index).is_tag == f->is_tag) {
            continue;
        }
        const char *stored = written_name_find(t, f->is_tag, bytes_str(f->name));
        if (stored != NULL) {
            sql_fail(c, SQLSTATE_DATATYPE_MISMATCH,
                     "cannot import into \"%s\", because it stores the %s \"%s\" as \"%s\"",
                     t->name, f->is_tag ? "tag" : "field", f->name, stored);
            sql_hint(c, HINT_COLUMNS);
        }
    }
}

static void check_written_name(struct sql_context *c, const struct table *t, const char *name,
                               const char *comment)
{
    struct stored_index index;
    if (!table_find_field(t, bytes_str(name), &index)) {
        return;
    }
    const struct table_field live = table_field(t, index);
    const struct declared_field declared = {.comment = (char *)(uintptr_t)comment};
    struct table_field old = live;
    old.declared = &declared;
    if (written_names_differ(old, live)) {
        sql_fail(c, SQLSTATE_DATATYPE_MISMATCH,
                 "cannot import into \"%s\", because its \"%s\" is written as \"%.*s\", and that "
                 "of the export as \"%.*s\"",
                 t->name, name, (int)written_name_of(live).size, name,
                 (int)written_name_of(old).size, name);
        sql_hint(c, HINT_COLUMNS);
    }
}

static bool has_written_name(const struct table *t)
{
    for (size_t i = 0; i < table_field_count(t); i++) {
        if (written_name_of(table_field(t, (struct stored_index){i})).size > 0) {
            return true;
        }
    }
    return false;
}

/* The comments on columns record their written names. This reads all of 'meta', which may define
 * thousands of tables, so it leaves out a table that has no such name. */
static void check_comments(struct sql_arena *a, const struct table *t, const char *exported_name,
                           struct bytes meta)
{
    if (!has_written_name(t)) {
        return;
    }
    struct sql_parser p;
    sql_parser_init(&p, a, meta);
    while (p.token.kind != SQL_TOKEN_END && !sql_failed(a->context)) {
        if (!sql_accept(&p, "comment on column")) {
            sql_advance(&p);
        } else if (strcmp(sql_parse_label(&p), exported_name) == 0 && sql_accept(&p, ".")) {
            const char *name = sql_parse_label(&p);
            if (sql_accept(&p, "is") && p.token.kind == SQL_TOKEN_STRING) {
                check_written_name(a->context, t, name, sql_parse_string(&p));
            }
        }
    }
}

/* 'names' has the target of each exported column, in the order of the export's fields. */
static void list_keys(struct sql_arena *a, struct import_table *table,
                      const struct create_table *exported, struct sql_list names)
{
    struct sql_list exported_names = {0};
    sql_create_table_names(a, exported, &exported_names);
    for (uint32_t i = 0; i < exported->columns.count; i++) {
        const struct column_clause *clause = exported->columns.items[i];
        if (clause->field.primary) {
            sql_list_add(a, &table->header_keys, sql_string(a, bytes_str(clause->field.name)));
        }
    }
    for (uint32_t i = 0; i < exported_names.count && i < names.count; i++) {
        if (sql_names_have(table->header_keys, exported_names.items[i])) {
            sql_list_add(a, &table->keys, names.items[i]);
        }
    }
}

void import_fit_names(struct sql_arena *a, struct import_table *table, const struct table *existing,
                      const struct create_table *exported, struct bytes meta)
{
    check_roles(a->context, exported, existing);
    if (!sql_failed(a->context)) {
        check_comments(a, existing, exported->name.name, meta);
        list_keys(a, table, exported, table->columns);
    }
}

/* Returns NULL unless 'meta' is from the export of one table. */
static const struct create_table *parse_exported_table(struct sql_arena *a, struct bytes meta)
{
    struct sql_parser p;
    sql_parser_init(&p, a, meta);
    while (p.token.kind != SQL_TOKEN_END && !sql_at(&p, "create database") &&
           !sql_failed(a->context)) {
        if (sql_at(&p, "create table")) {
            const struct sql_parsed *parsed = sql_parse_statement(&p);
            return sql_failed(a->context) ? NULL : parsed->tree;
        }
        sql_advance(&p);
    }
    return NULL;
}

/* Both lists have the same length. */
static void check_positions(struct sql_execution *x, const char *table, struct sql_list targets,
                            struct sql_list exported)
{
    uint32_t other = 0;
    const char *moved = NULL;
    for (uint32_t i = 0; i < targets.count; i++) {
        if (!sql_names_have(exported, targets.items[i])) {
            other = i;
        } else if (strcmp(targets.items[i], exported.items[i]) != 0) {
            moved = targets.items[i];
        }
    }
    if (moved != NULL) {
        sql_fail(x->context, SQLSTATE_DATATYPE_MISMATCH,
                 "cannot import into \"%s\", because the export has no column \"%s\", and has "
                 "\"%s\" in another position",
                 table, (const char *)targets.items[other], moved);
        sql_hint(x->context, HINT_COLUMNS);
    } else {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the export has other column names than \"%s\", so it is matched by "
                           "position: \"%s\" goes into \"%s\"",
                           table, (const char *)exported.items[other],
                           (const char *)targets.items[other]);
    }
}

void import_match_columns(struct sql_execution *x, struct import_table *table, struct bytes meta)
{
    struct sql_arena *a = x->arena;
    const struct create_table *exported = parse_exported_table(a, meta);
    struct sql_targets targets;
    if (exported == NULL || !sql_targets_bind(a, table->name, table->columns, &targets)) {
        return;
    }
    struct sql_list names = {0};
    struct sql_list target_names = {0};
    size_t shared_count = 0;
    sql_create_table_names(a, exported, &names);
    for (size_t i = 0; i < targets.count; i++) {
        sql_list_add(a, &target_names, sql_string(a, bytes_str(targets.columns[i].name)));
        shared_count += sql_names_have(names, targets.columns[i].name) ? 1 : 0;
    }
    if (table->columns.count > 0) {
        list_keys(a, table, exported, target_names);
    } else if (shared_count == names.count) {
        table->columns = names;
        import_fit_names(a, table, targets.table, exported, meta);
    } else if (targets.count == names.count) {
        check_positions(x, targets.table->name, target_names, names);
        list_keys(a, table, exported, target_names);
    }
}
