/* SPDX-License-Identifier: Apache-2.0 */
/* The views of information_schema on constraints. As in PostgreSQL, NOT NULL counts as a check.
 * Replacing tables are the exception: they show only their implicit key and the constraints that
 * they declare. */
#include <stdio.h>

#include "sql/catalog/sql_temporary_names.h"
#include "sql/describe/sql_describe.h"

static const char *yes_or_no(bool yes)
{
    return yes ? "YES" : "NO";
}

static void set_name(struct sql_row *r, const struct table *t, const char *name)
{
    sql_row_text(r, "constraint_catalog", r->context->settings->database);
    sql_row_text(r, "constraint_schema", sql_schema_of(t));
    sql_row_text(r, "constraint_name", name);
}

static void set_table(struct sql_row *r, const struct table *t)
{
    sql_row_text(r, "table_catalog", r->context->settings->database);
    sql_row_text(r, "table_schema", sql_schema_of(t));
    sql_row_text(r, "table_name", t->name);
}

/* Steps to the next constraint, skipping indexes that are not constraints. */
static bool next_constraint(struct sql_row *r, size_t *position, struct sql_constraint *k)
{
    while (sql_class_next_constraint(r->context, position, k)) {
        if (k->oid != 0) {
            return true;
        }
    }
    return false;
}

/* Sets *used to the key that a foreign key references, or else to 'k' itself. Returns false if the
 * user may not see its table. */
static bool find_used(const struct sql_row *r, const struct sql_constraint *k,
                      struct sql_constraint *used)
{
    *used = *k;
    return (k->declared->kind != CONSTRAINT_FOREIGN_KEY ||
            sql_constraint_parent(r->context->catalog, k, used)) &&
           sql_class_may_see(r->context, used->table);
}

static void add_not_null(struct sql_row *r,
                         void (*set_rest)(struct sql_row *, const struct table *, const char *))
{
    struct sql_class k;
    for (size_t position = 0; sql_class_next_stored(r->context, &position, &k);) {
        size_t count =
            !table_traits(k.stored)->replaces_duplicates ? table_declared_count(k.stored) : 0;
        for (size_t i = 0; i < count; i++) {
            struct table_field field = table_declared_field(k.stored, (struct declared_index){i});
            char name[64];
            (void)snprintf(name, sizeof name, "%d_%u_%zu_not_null", SQL_OID_PUBLIC, k.oid, i + 1);
            if (field.not_null) {
                set_name(r, k.stored, name);
                set_rest(r, k.stored, field.name);
                sql_row_add(r);
            }
        }
    }
}

static void set_not_null_table(struct sql_row *r, const struct table *t, const char *field)
{
    (void)field;
    set_table(r, t);
    sql_row_text(r, "constraint_type", "CHECK");
}

static void fill_constraints(struct sql_row *r)
{
    struct sql_constraint k;
    for (size_t position = 0; next_constraint(r, &position, &k);) {
        set_name(r, k.table, k.name);
        set_table(r, k.table);
        sql_row_text(r, "constraint_type", sql_describe_kind(k.declared->kind));
        sql_row_text(r, "is_deferrable", yes_or_no(k.declared->is_deferrable));
        sql_row_text(r, "initially_deferred", yes_or_no(k.declared->is_deferred));
        sql_row_text(r, "nulls_distinct", k.declared->kind == CONSTRAINT_UNIQUE ? "YES" : NULL);
        sql_row_add(r);
    }
    add_not_null(r, set_not_null_table);
}

static void set_not_null_clause(struct sql_row *r, const struct table *t, const char *field)
{
    (void)t;
    struct buf clause = {0};
    buf_printf(&clause, "%s IS NOT NULL", field);
    sql_row_buf(r, "check_clause", &clause);
}

static void fill_checks(struct sql_row *r)
{
    struct sql_constraint k;
    for (size_t position = 0; next_constraint(r, &position, &k);) {
        if (k.declared->kind == CONSTRAINT_CHECK) {
            struct buf text = {0};
            sql_describe_constraint(r->arena, &k, sql_describe_style(r->context, false), &text);
            buf_put_u8(&text, 0);
            set_name(r, k.table, k.name);
            sql_row_text(r, "check_clause", (const char *)text.data + strlen("CHECK "));
            buf_deinit(&text);
            sql_row_add(r);
        }
    }
    add_not_null(r, set_not_null_clause);
}

static void fill_references(struct sql_row *r)
{
    struct sql_constraint k;
    struct sql_constraint parent;
    for (size_t position = 0; next_constraint(r, &position, &k);) {
        if (k.declared->kind != CONSTRAINT_FOREIGN_KEY) {
            continue;
        }
        set_name(r, k.table, k.name);
        if (find_used(r, &k, &parent) && parent.oid != 0) {
            sql_row_text(r, "unique_constraint_catalog", r->context->settings->database);
            sql_row_text(r, "unique_constraint_schema", sql_schema_of(k.table));
            sql_row_text(r, "unique_constraint_name", parent.name);
        }
        sql_row_text(r, "match_option", k.declared->matches_full ? "FULL" : "NONE");
        sql_row_text(r, "update_rule", sql_describe_action(k.declared->on_update));
        sql_row_text(r, "delete_rule", sql_describe_action(k.declared->on_delete));
        sql_row_add(r);
    }
}

static void set_column(struct sql_row *r, const struct sql_constraint *k, size_t index)
{
    set_table(r, k->table);
    sql_row_text(r, "column_name", table_field(k->table, sql_constraint_field(k, index)).name);
}

static void fill_key_columns(struct sql_row *r)
{
    struct sql_constraint k;
    for (size_t position = 0; next_constraint(r, &position, &k);) {
        for (size_t i = 0; k.declared->kind != CONSTRAINT_CHECK && i < k.field_count; i++) {
            set_name(r, k.table, k.name);
            set_column(r, &k, i);
            sql_row_integer(r, "ordinal_position", (int64_t)i + 1);
            if (k.declared->kind == CONSTRAINT_FOREIGN_KEY) {
                sql_row_integer(r, "position_in_unique_constraint", (int64_t)i + 1);
            }
            sql_row_add(r);
        }
    }
}

static void fill_used_columns(struct sql_row *r)
{
    struct sql_constraint k;
    struct sql_constraint used;
    for (size_t position = 0; next_constraint(r, &position, &k);) {
        size_t count = find_used(r, &k, &used) ? used.field_count : 0;
        for (size_t i = 0; i < count; i++) {
            set_column(r, &used, i);
            set_name(r, k.table, k.name);
            sql_row_add(r);
        }
    }
}

static void fill_used_tables(struct sql_row *r)
{
    struct sql_constraint k;
    struct sql_constraint used;
    for (size_t position = 0; next_constraint(r, &position, &k);) {
        if (k.declared->kind != CONSTRAINT_CHECK && find_used(r, &k, &used)) {
            set_table(r, used.table);
            set_name(r, k.table, k.name);
            sql_row_add(r);
        }
    }
}

static const struct sql_virtual_table tables[] = {
    {"table_constraints", 13411, 'v',
     "constraint_catalog:name constraint_schema:name constraint_name:name table_catalog:name "
     "table_schema:name table_name:name constraint_type:varchar is_deferrable:varchar=NO "
     "initially_deferred:varchar=NO enforced:varchar=YES nulls_distinct:varchar",
     fill_constraints},
    {"check_constraints", 13260, 'v',
     "constraint_catalog:name constraint_schema:name constraint_name:name check_clause:varchar",
     fill_checks},
    {"referential_constraints", 13339, 'v',
     "constraint_catalog:name constraint_schema:name constraint_name:name "
     "unique_constraint_catalog:name unique_constraint_schema:name unique_constraint_name:name "
     "match_option:varchar update_rule:varchar delete_rule:varchar",
     fill_references},
    {"key_column_usage", 13329, 'v',
     "constraint_catalog:name constraint_schema:name constraint_name:name table_catalog:name "
     "table_schema:name table_name:name column_name:name ordinal_position:int4 "
     "position_in_unique_constraint:int4",
     fill_key_columns},
    {"constraint_column_usage", 13300, 'v',
     "table_catalog:name table_schema:name table_name:name column_name:name "
     "constraint_catalog:name constraint_schema:name constraint_name:name",
     fill_used_columns},
    {"constraint_table_usage", 13305, 'v',
     "table_catalog:name table_schema:name table_name:name constraint_catalog:name "
     "constraint_schema:name constraint_name:name",
     fill_used_tables},
};

const struct sql_virtual_set sql_information_constraints = {tables, SQL_COUNT(tables), true};
