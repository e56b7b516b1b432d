/* SPDX-License-Identifier: Apache-2.0 */
/* Adds foreign keys to a table definition being edited. */
#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/functions/sql_cast.h"
#include "sql/tables/table_changes.h"
#include "sql/temporary/temporary_tables.h"

/* --- types --- */

static bool is_between(enum sql_type type, enum sql_type first, enum sql_type last)
{
    return type >= first && type <= last;
}

static bool is_whole_number(const struct sql_stored_type *s)
{
    return is_between(s->type, SQL_INT2, SQL_INT8) || sql_stored_scale(s) == 0;
}

static bool are_stored_alike(const struct sql_stored_type *a, const struct sql_stored_type *b)
{
    static const enum sql_type families[][2] = {
        {SQL_FLOAT4, SQL_FLOAT8}, {SQL_TEXT, SQL_BPCHAR}, {SQL_INET, SQL_CIDR}};
    for (size_t i = 0; i < SQL_COUNT(families); i++) {
        if (is_between(a->type, families[i][0], families[i][1])) {
            return is_between(b->type, families[i][0], families[i][1]);
        }
    }
    if (is_whole_number(a) || is_whole_number(b)) {
        return is_whole_number(a) && is_whole_number(b);
    }
    return a->type == b->type && a->stored == b->stored && !a->is_opaque &&
           sql_stored_scale(a) == sql_stored_scale(b) &&
           (a->stored != VALUE_TIMESTAMP || a->precision == b->precision);
}

/* Whether PostgreSQL allows a foreign key between these two types. */
static bool are_comparable(enum sql_type child, enum sql_type parent)
{
    static const enum sql_type families[][2] = {{SQL_INT2, SQL_INT8},
                                                {SQL_FLOAT4, SQL_FLOAT8},
                                                {SQL_DATE, SQL_TIMESTAMPTZ},
                                                {SQL_INET, SQL_CIDR}};
    for (size_t i = 0; i < SQL_COUNT(families); i++) {
        if (is_between(child, families[i][0], families[i][1]) &&
            is_between(parent, families[i][0], families[i][1])) {
            return true;
        }
    }
    return sql_cast_level(child, parent) == SQL_CAST_IMPLICIT;
}

bool check_foreign_key_types(struct sql_context *c, const struct table *child,
                             const struct constraint *k, const struct table *parent)
{
    const struct constraint *key = declarations_constraint(parent, k->parent_key);
    for (size_t i = 0; key != NULL && i < k->field_count && !sql_failed(c); i++) {
        struct stored_index own;
        struct stored_index referred;
        if (!need_column(c, child, k->fields[i], &own) ||
            !need_column(c, parent, key->fields[i], &referred)) {
            break;
        }
        struct sql_stored_type a = sql_stored_type_of(child, own);
        struct sql_stored_type b = sql_stored_type_of(parent, referred);
        if (!are_comparable(a.type, b.type)) {
            sql_fail(c, SQLSTATE_DATATYPE_MISMATCH,
                     "foreign key constraint \"%s\" cannot be implemented", k->name);
            sql_hint(c, "Key columns \"%.40s\" and \"%.40s\" are of incompatible types: %s and %s.",
                     k->fields[i], key->fields[i], sql_type_name(a.type), sql_type_name(b.type));
        } else if (!are_stored_alike(&a, &b)) {
            sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "foreign key constraint \"%s\" is not supported, because \"%s\" and \"%s\" "
                     "store equal values differently",
                     k->name, k->fields[i], key->fields[i]);
            sql_hint(c, "Give both columns the same type, with the same scale or precision.");
        }
    }
    return !sql_failed(c);
}

/* --- the referenced (parent) table --- */

/* Fails unless both tables are temporary or both are permanent. Also qualifies the name of a
 * temporary parent with its schema. */
static bool check_persistence(const struct table_draft *d, struct sql_table_name *name)
{
    struct sql_context *c = d->x->context;
    bool is_temporary = table_is_temporary(d->table);
    struct sql_class k;
    bool is_self = name->schema == NULL && strcmp(name->name, d->table->name) == 0;
    if (!is_self && sql_class_of_name(c, *name, &k) && k.stored != NULL &&
        table_is_temporary(k.stored) != is_temporary) {
        const char *word = is_temporary ? "temporary" : "permanent";
        sql_fail_at(c, name->position, SQLSTATE_INVALID_TABLE_DEFINITION,
                    "constraints on %s tables may reference only %s tables", word, word);
        sql_hint(c, "Leave out the foreign key, or make both tables %s.", word);
        return false;
    }
    if (is_temporary && name->schema == NULL) {
        name->database = c->settings->database;
        name->schema = SQL_TEMPORARY_SCHEMA;
    }
    return true;
}

/* Rejects a foreign key to a table with ON COMMIT DELETE ROWS if the referencing rows would survive
 * the commit. */
static void check_on_commit(const struct table_draft *d, const struct table *parent)
{
    const struct sql_transaction *t = d->x->transaction;
    if (table_is_temporary(parent) && sql_temporary_on_commit(t, parent) == SQL_DELETE_ROWS &&
        sql_temporary_on_commit(t, d->table) == SQL_PRESERVE_ROWS) {
        sql_fail(d->x->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "table \"%s\" cannot refer to \"%s\", which loses its rows at each commit",
                 d->table->name, parent->name);
        sql_hint(d->x->context, "Give both tables ON COMMIT DELETE ROWS.");
    }
}

/* Finds the referenced table. The user needs the right to alter it, because the foreign key
 * restricts changes to it. */
static const struct table *need_parent(const struct table_draft *d, struct sql_table_name name)
{
    struct sql_context *c = d->x->context;
    const struct table *t = d->table;
    if (!check_persistence(d, &name)) {
        return NULL;
    }
    bool in_public = name.schema == NULL || strcmp(name.schema, "public") == 0;
    if (in_public && name.database == NULL) {
        name = (struct sql_table_name){t->database, "public", name.name, name.position};
    }
    const char *database = sql_database_of_name(c, name);
    if (database != NULL && strcmp(database, t->database) != 0) {
        sql_fail_at(c, name.position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "a foreign key to another database is not supported");
        sql_hint(c, "Keep both tables in one database.");
    }
    const struct table *parent = strcmp(name.name, t->name) == 0
                                     ? t
                                     : sql_named_find(d->x, name, SQL_RELATION_TABLE, false).table;
    if (parent != NULL && !table_traits(parent)->can_be_referenced) {
        sql_fail_at(c, name.position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "a foreign key to the time-series table \"%s\" is not supported", parent->name);
        sql_hint(
            c, "Keep the referenced values in an ordinary table, and let both tables refer to it.");
    }
    if (parent != NULL) {
        check_on_commit(d, parent);
    }
    return sql_failed(c) ? NULL : parent;
}

static bool check_columns(struct sql_context *c, const struct table *t, struct sql_list names)
{
    for (uint32_t i = 0; i < names.count && !sql_failed(c); i++) {
        struct stored_index index;
        if (!find_column(t, sql_name_at(names, i), &index)) {
            sql_fail(c, SQLSTATE_UNDEFINED_COLUMN,
                     "column \"%s\" referenced in foreign key constraint does not exist",
                     sql_name_at(names, i));
        }
    }
    return !sql_failed(c);
}

static bool has_exactly(const struct constraint *k, struct sql_list names)
{
    bool has = constraint_identifies_rows(k) && k->field_count == names.count;
    for (size_t i = 0; has && i < k->field_count; i++) {
        has =
            sql_names_have(names, k->fields[i]) && constraint_lists(k, sql_name_at(names, i)) &&
            !sql_names_have((struct sql_list){names.items, (uint32_t)i, 0}, sql_name_at(names, i));
    }
    return has;
}

static const struct constraint *need_key(struct sql_context *c, const struct table *parent,
                                         struct sql_list names)
{
    if (names.count == 0 && primary_key_of(parent) == NULL) {
        sql_fail(c, SQLSTATE_UNDEFINED_OBJECT,
                 "there is no primary key for referenced table \"%s\"", parent->name);
    }
    if (names.count == 0 || !check_columns(c, parent, names)) {
        return sql_failed(c) ? NULL : primary_key_of(parent);
    }
    for (size_t i = 0; i < parent->declared.constraint_count; i++) {
        if (has_exactly(&parent->declared.constraints[i], names)) {
            return &parent->declared.constraints[i];
        }
    }
    sql_fail(c, SQLSTATE_INVALID_FOREIGN_KEY,
             "there is no unique constraint matching given keys for referenced table \"%s\"",
             parent->name);
    return NULL;
}

/* --- the key --- */

static void follow_key_order(struct constraint *k, const struct constraint_clause *clause,
                             const struct constraint *key)
{
    for (size_t i = 0; i < key->field_count; i++) {
        for (uint32_t given = 0; given < clause->parent_columns.count; given++) {
            if (strcmp(sql_name_at(clause->parent_columns, given), key->fields[i]) == 0) {
                k->fields[i] = sql_name_at(clause->columns, given);
            }
        }
    }
}

/* Rejects a referential action that would update the time or a primary tag of a replacing table,
 * which can never change. */
static bool check_actions(struct sql_context *c, const struct table *t, const struct constraint *k)
{
    bool changes = table_traits(t)->replaces_duplicates &&
                   (k->on_update >= REFERENCE_CASCADE || k->on_delete > REFERENCE_CASCADE);
    for (size_t i = 0; changes && i < k->field_count; i++) {
        struct stored_index index;
        if (find_column(t, k->fields[i], &index) && table_field(t, index).is_key) {
            sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "an action that changes \"%s\" is not supported, because it is a time or a "
                     "primary tag",
                     k->fields[i]);
            sql_hint(c, "Use ON DELETE CASCADE, RESTRICT or NO ACTION.");
            return false;
        }
    }
    return true;
}

void draft_add_foreign_key(struct table_draft *d, const struct constraint_clause *clause)
{
    struct sql_context *c = d->x->context;
    struct constraint k = clause->declared;
    const struct table *parent = need_parent(d, clause->parent);
    if (parent == NULL || !check_columns(c, d->table, clause->columns) ||
        !set_constraint_fields(c, &k, clause->columns)) {
        return;
    }
    const struct constraint *key = need_key(c, parent, clause->parent_columns);
    if (key == NULL) {
        return;
    }
    if (key->field_count != k.field_count) {
        sql_fail(c, SQLSTATE_INVALID_FOREIGN_KEY,
                 "number of referencing and referenced columns for foreign key disagree");
        return;
    }
    follow_key_order(&k, clause, key);
    k.parent_id = table_relation_id(parent);
    k.parent_key = key->id;
    if (k.name == NULL) {
        k.name = sql_name_choose(d->x->arena, d->table, clause->columns, "fkey");
    }
    if (check_foreign_key_types(c, d->table, &k, parent) && check_actions(c, d->table, &k) &&
        draft_declare(d, &k) != NULL && parent != d->table) {
        sql_relation_renew(d->x, parent, NULL);
    }
}
