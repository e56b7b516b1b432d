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

void import_check_roles(struct sql_context *c, const struct create_table *exported,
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

void import_match_columns(struct sql_arena *a, struct import_table *table, struct bytes meta)
{
    const struct create_table *exported =
        table->columns.count == 0 ? parse_exported_table(a, meta) : NULL;
    struct sql_targets targets;
    if (exported == NULL || !sql_targets_bind(a, table->name, table->columns, &targets) ||
        targets.count != exported->columns.count) {
        return;
    }
    struct sql_list names = {0};
    const char *moved = NULL;
    const char *unknown = NULL;
    sql_create_table_names(a, exported, &names);
    for (size_t i = 0; i < targets.count; i++) {
        const char *name = targets.columns[i].name;
        if (!sql_names_have(names, name)) {
            unknown = name;
        } else if (strcmp(name, names.items[i]) != 0) {
            moved = name;
        }
    }
    if (unknown == NULL) {
        table->columns = names;
    } else if (moved != NULL) {
        sql_fail(a->context, SQLSTATE_DATATYPE_MISMATCH,
                 "cannot import into \"%s\", because the export has no column \"%s\", and has "
                 "\"%s\" in another position",
                 targets.table->name, unknown, moved);
        sql_hint(a->context, HINT_COLUMNS);
    }
}
