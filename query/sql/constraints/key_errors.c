/* SPDX-License-Identifier: Apache-2.0 */
/* The errors of violated keys (key_checks.h), in PostgreSQL's form. */
#include <stdio.h>

#include "base/check.h"
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/constraints/key_checks.h"
#include "tsdb/query/row_key.h"

static struct sql_stored_value next_stored(const struct table *t, const char *field,
                                           struct cursor *key, struct sql_stored_type *type)
{
    struct stored_index index = {0};
    bool found = table_find_field(t, bytes_str(field), &index);
    CHECK(found);
    *type = sql_stored_type_of(t, index);
    return value_is_long(type->stored)
               ? (struct sql_stored_value){.bytes = key_next_long(key)}
               : (struct sql_stored_value){.word = key_next_word(key, type->stored)};
}

struct sql_datum sql_key_next_value(struct sql_arena *a, const struct table *t, const char *field,
                                    struct cursor *key)
{
    struct sql_stored_type type;
    struct sql_stored_value stored = next_stored(t, field, key, &type);
    return sql_stored_decode(a, &type, stored);
}

/* Appends "Key (a, b)=(1, x)", or only "Key" if the user may not read the table. */
static void print_key(struct sql_context *c, const struct table *t, const struct constraint *k,
                      struct bytes key, struct buf *out)
{
    buf_printf(out, "Key");
    if ((sql_rights_on(c->settings, t->database, t->name) & ACCESS_SELECT) == 0) {
        return;
    }
    struct sql_arena arena = {.context = c};
    struct cursor in = cursor_of(key);
    for (size_t i = 0; i < k->field_count; i++) {
        buf_printf(out, "%s%s", i == 0 ? " (" : ", ", k->fields[i]);
    }
    for (size_t i = 0; i < k->field_count; i++) {
        struct sql_stored_type type;
        struct sql_stored_value stored = next_stored(t, k->fields[i], &in, &type);
        buf_printf(out, "%s", i == 0 ? ")=(" : ", ");
        (void)sql_stored_format(&arena, &type, stored, out);
    }
    buf_printf(out, ")");
    sql_arena_deinit(&arena);
}

static void name_violation(struct sql_context *c, const struct table *t, const char *column,
                           const char *constraint)
{
    struct sql_violation *v = &c->error.violation;
    if (!c->error.sealed) {
        (void)snprintf(v->schema, sizeof v->schema, "%s", sql_schema_of(t));
        (void)snprintf(v->table, sizeof v->table, "%s", t->name);
        (void)snprintf(v->column, sizeof v->column, "%s", column);
        (void)snprintf(v->constraint, sizeof v->constraint, "%s", constraint);
    }
}

bool sql_name_constraint(struct sql_context *c, const struct table *t, const struct constraint *k)
{
    name_violation(c, t, "", k->name);
    return false;
}

bool sql_name_null_column(struct sql_context *c, const struct table *t, const char *column)
{
    name_violation(c, t, column, "");
    return false;
}

bool sql_fail_stored_nulls(struct sql_context *c, const struct table *t, const char *column)
{
    sql_fail(c, SQLSTATE_NOT_NULL_VIOLATION,
             "column \"%s\" of relation \"%s\" contains null values", column, t->name);
    return sql_name_null_column(c, t, column);
}

bool sql_fail_key(struct sql_context *c, const struct catalog *catalog,
                  const struct sql_key_check *check)
{
    const struct constraint *k = check->constraint;
    const char *name = check->table->name;
    const struct table *parent = catalog_relation(catalog, k->parent_id);
    struct buf detail = {0};
    if (check->change == SQL_KEY_ADDED) {
        print_key(c, check->table, k, check->key, &detail);
        buf_printf(&detail, " already exists.");
        sql_fail(c, SQLSTATE_UNIQUE_VIOLATION,
                 "duplicate key value violates unique constraint \"%s\"", k->name);
    } else if (check->change == SQL_KEY_REFERRED) {
        print_key(c, check->table, k, check->key, &detail);
        buf_printf(&detail, " is not present in table \"%s\".", parent->name);
        sql_fail(c, SQLSTATE_FOREIGN_KEY_VIOLATION,
                 "insert or update on table \"%s\" violates foreign key constraint \"%s\"", name,
                 k->name);
    } else {
        print_key(c, parent, declarations_constraint(parent, k->parent_key), check->key, &detail);
        buf_printf(&detail, " is still referenced from table \"%s\".", name);
        sql_fail(c, SQLSTATE_FOREIGN_KEY_VIOLATION,
                 "update or delete on table \"%s\" violates foreign key constraint \"%s\" on table "
                 "\"%s\"",
                 parent->name, k->name, name);
    }
    if (!c->error.sealed) {
        (void)snprintf(c->error.detail, sizeof c->error.detail, "%.*s", (int)detail.size,
                       (const char *)detail.data);
    }
    buf_deinit(&detail);
    return sql_name_constraint(c, check->table, k);
}
