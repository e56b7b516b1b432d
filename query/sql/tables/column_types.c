/* SPDX-License-Identifier: Apache-2.0 */
/* ALTER COLUMN TYPE: checks the conversion, and rechecks the constraints and indexes on the changed
 * column. */
#include "sql/catalog/sql_class.h"
#include "sql/dml/row_changes.h"
#include "sql/functions/sql_cast.h"
#include "sql/hypertables/hypertables.h"

static bool is_text(const struct sql_stored_type *s)
{
    return s->type == SQL_TEXT || s->type == SQL_VARCHAR;
}

/* Returns the most characters that a text type can hold. A limit of n bytes allows up to n
 * characters. */
static uint32_t characters_max(const struct sql_stored_type *s)
{
    uint32_t count =
        s->modifier > SQL_MODIFIER_BIAS ? (uint32_t)(s->modifier - SQL_MODIFIER_BIAS) : UINT32_MAX;
    return count < s->size_max ? count : s->size_max;
}

bool type_keeps_values(const struct sql_stored_type *from, const struct sql_stored_type *to)
{
    if (!value_can_widen(from->stored, to->stored) || to->size_max < from->size_max) {
        return false;
    }
    if (is_text(from) && is_text(to)) {
        return characters_max(from) <= characters_max(to);
    }
    if (!from->is_declared && !to->is_declared) {
        return true;
    }
    if (from->type != to->type || from->modifier == to->modifier) {
        return from->type == to->type;
    }
    if (from->type != SQL_NUMERIC || from->modifier < 0 || to->modifier < 0) {
        return to->modifier < 0 && from->type != SQL_BPCHAR && from->type < SQL_ARRAY;
    }
    struct sql_numeric_limit before = sql_numeric_limit_of(from->modifier);
    struct sql_numeric_limit after = sql_numeric_limit_of(to->modifier);
    return before.scale == after.scale && before.precision <= after.precision;
}

static bool check_dependents(const struct table_draft *d, const char *field)
{
    struct sql_context *c = d->x->context;
    const struct table *t = NULL;
    size_t place = 0;
    if (sql_names_have(d->retyped, field)) {
        return sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "cannot alter type of column \"%s\" twice", field);
    }
    while ((t = sql_next_dependent(c->catalog, table_relation_id(d->table), field, &place)) !=
           NULL) {
        if (table_is_view(t)) {
            sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "cannot alter type of a column used by a view or rule");
            sql_hint(
                c, "Drop the views that read \"%.63s\", and create them again afterwards.%s", field,
                table_is_rollup(t) ? " A materialized view then loses its frozen buckets." : "");
            return false;
        }
    }
    return true;
}

static bool check_identity_type(struct sql_context *c, struct table_field field, enum sql_type to)
{
    return field.declared->identity == IDENTITY_NONE || sql_type_is_integer(to) ||
           sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "the type of an identity column must be smallint, integer, or bigint");
}

static bool check_conversion(const struct table_draft *d, struct stored_index index,
                             const struct table_action *a, enum sql_type to)
{
    struct sql_context *c = d->x->context;
    const char *name = a->column.field.name;
    struct sql_stored_expression e = {.type = sql_stored_attribute(d->table, index).column.type};
    if (a->transform.node != NULL &&
        !sql_expression_store(d->x->arena, d->before, SQL_USE_TRANSFORM, a->transform, to, &e)) {
        return false;
    }
    if (sql_cast_level(e.type, to) <= SQL_CAST_ASSIGNMENT) {
        return true;
    }
    sql_fail(
        c, SQLSTATE_DATATYPE_MISMATCH, "%scolumn \"%s\" cannot be cast automatically to type %s",
        a->transform.node != NULL ? "result of USING clause for " : "", name, sql_type_name(to));
    sql_hint(c, "Write a cast to %s in the USING clause.", sql_type_name(to));
    return false;
}

/* Whether the USING clause is absent or only casts the column to its new type. */
static bool is_plain_transform(const struct table_action *a)
{
    const struct sql_node *n = a->transform.node;
    const struct sql_type_name *written = &a->column.field.written;
    if (n != NULL && n->kind == SQL_NODE_CAST && n->type->type == written->type &&
        n->type->modifier == written->modifier) {
        n = n->args.items[0];
    }
    return n == NULL || (n->kind == SQL_NODE_NAME && strcmp(n->text, a->column.field.name) == 0);
}

static bool check_default(struct table_draft *d, struct table_field field, enum sql_type type)
{
    struct sql_context *c = d->x->context;
    struct sql_arena *a = d->x->arena;
    struct sql_stored_expression e;
    if (field.declared->identity == IDENTITY_NONE && field.declared->default_text != NULL &&
        sql_expression_store(a, d->table, SQL_USE_DEFAULT,
                             sql_fragment_of_default(a, field.declared, d->table->database), type,
                             &e) &&
        sql_cast_level(e.type, type) > SQL_CAST_ASSIGNMENT) {
        sql_fail(c, SQLSTATE_DATATYPE_MISMATCH,
                 "default for column \"%s\" cannot be cast automatically to type %s", field.name,
                 sql_type_name(type));
    }
    return !sql_failed(c);
}

static void follow_identity(struct table_draft *d, struct table_field field, enum sql_type type)
{
    if (field.declared->identity != IDENTITY_NONE) {
        struct sequence_clause clause = {.options[SEQUENCE_TYPE].is_given = true, .type = type};
        sequence_alter(d->x, catalog_relation(d->x->context->catalog, field.declared->sequence_id),
                       &clause);
    }
}

/* Rejects a timestamp type that a replacing table would silently store as another: a different
 * precision, or timestamp without time zone. */
static bool check_time_type(struct sql_context *c, const struct table *t, struct stored_index index,
                            const struct sql_field *wanted, const struct sql_stored_type *to)
{
    struct table_field field = table_field(t, index);
    struct sql_stored_type from = sql_stored_type_of(t, index);
    if (wanted->precision > 0 && wanted->precision != t->precision) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "all times of a table have one precision, and \"%s\" has %u", t->name,
                 t->precision);
        sql_hint(c, "Copy the rows into a new table.");
    } else if (wanted->written.type == SQL_TIMESTAMP && from.type == SQL_TIMESTAMPTZ &&
               (from.modifier == to->modifier || !field.declared->was_timestamp)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "\"%s\" cannot become a timestamp without time zone, because timestamp means "
                 "timestamptz in a replacing table",
                 field.name);
        sql_hint(c, "Declare it as timestamptz, or SET ordinary_keys = on before CREATE TABLE.");
    }
    return !sql_failed(c);
}

void draft_retype(struct table_draft *d, struct stored_index index, const struct table_action *a)
{
    struct sql_context *c = d->x->context;
    struct table *t = d->table;
    struct table_field field = table_field(t, index);
    struct sql_field wanted = a->column.field;
    bool is_hypertable = table_traits(t)->tags_are_columns;
    wanted.is_tag = field.is_tag && !is_hypertable;
    struct sql_stored_type from = sql_stored_type_of(t, index);
    struct sql_stored_type to;
    if (!sql_field_stored_type(c, &wanted, t->declared.kind, t->precision, &to) ||
        (is_hypertable && !check_hypertable_type(c, field, &to)) ||
        !check_identity_type(c, field, to.type) || !check_conversion(d, index, a, to.type) ||
        !check_default(d, field, to.type) || !check_dependents(d, field.name)) {
        return;
    }
    bool keeps = is_plain_transform(a) && type_keeps_values(&from, &to) &&
                 !(field.is_tag && from.stored == VALUE_FLOAT && to.stored != VALUE_FLOAT);
    if (table_traits(t)->replaces_duplicates && !check_time_type(c, t, index, &wanted, &to)) {
        return;
    }
    if (!keeps && !is_hypertable && (field.is_tag || field.is_key)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "converting the values of \"%s\" is not supported, because rows could replace "
                 "each other",
                 field.name);
        sql_hint(c, "The type of a time or a tag can only become wider. Otherwise copy the rows "
                    "into a new table.");
        return;
    }
    if (!keeps) {
        d->changes_storage = true;
        draft_add_source(d, field.name,
                         a->transform.node != NULL ? a->transform.node
                                                   : sql_make_name(d->x->arena, wanted.name));
    }
    if (!is_plain_transform(a)) {
        table_edit_declared(t, index)->lineage.conversion = t->id;
    }
    sql_names_add(d->x->arena, &d->retyped, field.name);
    set_stored_type(t, index, &to);
    if (index.in_storage == 0) {
        draft_follow_time_type(d, is_plain_transform(a));
    }
    note_written_type(t, index, &wanted);
    follow_identity(d, table_field(t, index), to.type);
}

/* --- the constraints on the changed fields --- */

static void follow_index(struct table_draft *d, struct constraint *k)
{
    const struct index_clause *index = index_clause_of(d->x->arena, k);
    struct sql_stored_expression e;
    for (uint32_t i = 0; i < index->elements.count; i++) {
        const struct index_element *element = index->elements.items[i];
        sql_expression_store(d->x->arena, d->table, SQL_USE_INDEX, element->value, SQL_NONE, &e);
    }
    if (index->predicate.node != NULL) {
        sql_expression_store(d->x->arena, d->table, SQL_USE_PREDICATE, index->predicate, SQL_NONE,
                             &e);
    }
    for (size_t i = 0; i < k->field_count; i++) {
        struct stored_index field;
        if (find_column(d->table, k->fields[i], &field) &&
            table_field(d->table, field).declared->is_opaque) {
            k->kind = CONSTRAINT_RECORDED_INDEX;
        }
    }
}

/* Marks a partial unique index for revalidation, because with the new types other rows may meet its
 * condition. */
static void follow_partial_index(struct table_draft *d, const struct constraint *k)
{
    struct sql_list fields = {0};
    (void)draft_store_key_condition(d, index_clause_of(d->x->arena, k)->predicate, &fields);
    check_constraint_fields(d->x->context, d->table, k);
    sql_names_add(d->x->arena, &d->unproved_constraints, k->name);
}

static void follow_constraint(struct table_draft *d, struct constraint *k)
{
    struct sql_context *c = d->x->context;
    struct sql_stored_expression e;
    if (k->kind == CONSTRAINT_CHECK) {
        sql_expression_store(d->x->arena, d->table, SQL_USE_CHECK,
                             sql_fragment_of(d->x->arena, k->text), SQL_NONE, &e);
        sql_names_add(d->x->arena, &d->unproved_constraints, k->name);
    } else if (k->is_partial) {
        follow_partial_index(d, k);
    } else if (k->kind >= CONSTRAINT_INDEX) {
        follow_index(d, k);
    } else if (k->kind == CONSTRAINT_FOREIGN_KEY) {
        const struct table *parent = k->parent_id == table_relation_id(d->table)
                                         ? d->table
                                         : catalog_relation(c->catalog, k->parent_id);
        if (check_foreign_key_types(c, d->table, k, parent) && parent != d->table) {
            sql_relation_renew(d->x, parent, d->table->name);
        }
    } else {
        check_constraint_fields(c, d->table, k);
    }
}

void draft_follow_types(struct table_draft *d)
{
    struct sql_context *c = d->x->context;
    struct declarations *declared = &d->table->declared;
    if (d->retyped.count == 0 || sql_failed(c)) {
        return;
    }
    for (size_t i = 0; i < declared->constraint_count && sql_continue(c); i++) {
        if (constraint_lists_any(&declared->constraints[i], d->retyped)) {
            follow_constraint(d, &declared->constraints[i]);
        }
    }
    struct referrer at = {0};
    while (!sql_failed(c) &&
           references_next_referrer(c->catalog, table_relation_id(d->table), &at)) {
        check_foreign_key_types(c, at.table->id == d->table->id ? d->table : at.table, at.key,
                                d->table);
    }
    /* The position would refer to a stored expression, not to the statement. */
    c->error.position = 0;
}
