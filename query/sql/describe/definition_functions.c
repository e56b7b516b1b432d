/* SPDX-License-Identifier: Apache-2.0 */
/* The system functions that give definitions and comments. As in PostgreSQL, they give null for an
 * OID that names no object of their kind. */
#include <strings.h>

#include "sql/catalog/key_comments.h"
#include "sql/describe/sql_describe.h"
#include "sql/functions/sql_function.h"

static bool return_string(struct sql_call *call, const char *text)
{
    return text != NULL ? sql_return_text(call, bytes_str(text)) : sql_return_null(call);
}

/* Returns the print style for a call. Overloads that have a 'pretty' argument take it last. */
static struct sql_print_style style_of(const struct sql_call *call)
{
    size_t last = call->count - 1;
    return sql_describe_style(call->context,
                              call->types[last] == SQL_BOOL && call->args[last].integer != 0);
}

static bool find_stored(struct sql_call *call, int64_t oid, struct sql_class *k)
{
    return sql_class_of_oid(call->context, oid, k) && k->stored != NULL;
}

static bool find_constraint(struct sql_call *call, struct sql_constraint *k)
{
    int64_t oid = call->args[0].integer;
    return sql_constraint_of_oid(call->context->catalog, oid, k) && k->oid == oid &&
           sql_class_may_see(call->context, k->table);
}

/* --- comments --- */

static bool column_description(struct sql_call *call)
{
    struct sql_class k;
    int64_t number = call->args[1].integer;
    if (!find_stored(call, call->args[0].integer, &k) || k.kind == 'i' || number < 0 ||
        number > (int64_t)table_declared_count(k.stored)) {
        return sql_return_null(call);
    }
    if (number == 0) {
        return return_string(call, k.stored->declared.comment);
    }
    struct declared_index index = {(size_t)number - 1};
    return return_string(
        call, sql_stored_attribute(k.stored, table_stored_index(k.stored, index)).comment);
}

static bool asks_for(const struct sql_call *call, const char *catalog)
{
    return call->count == 1 || bytes_equal(sql_text_arg(call, 1), bytes_str(catalog));
}

static bool object_description(struct sql_call *call)
{
    struct sql_class k;
    struct sql_constraint constraint;
    const char *comment = NULL;
    if (asks_for(call, "pg_class") && find_stored(call, call->args[0].integer, &k)) {
        comment = k.stored->declared.comment;
        if (k.kind == 'i') {
            comment = key_comments_of_index(k.index);
        }
    } else if (asks_for(call, "pg_constraint") && find_constraint(call, &constraint)) {
        struct bytes text = key_comments_of_constraint(constraint.declared);
        return text.size > 0 ? sql_return_text(call, text) : sql_return_null(call);
    } else if (asks_for(call, "pg_namespace") && call->args[0].integer == SQL_OID_PUBLIC) {
        comment = SQL_PUBLIC_COMMENT;
    }
    return return_string(call, comment);
}

/* --- definitions --- */

static bool constraint_definition(struct sql_call *call)
{
    struct sql_constraint k;
    if (!find_constraint(call, &k)) {
        return sql_return_null(call);
    }
    struct buf text = {0};
    sql_describe_constraint(call->arena, &k, style_of(call), &text);
    return sql_return_buf(call, &text);
}

static bool index_definition(struct sql_call *call)
{
    struct sql_class k;
    if (!find_stored(call, call->args[0].integer, &k) || k.kind != 'i') {
        return sql_return_null(call);
    }
    struct sql_index index = sql_index_of_class(call->arena, &k);
    struct sql_print_style style = style_of(call);
    struct buf text = {0};
    int64_t number = call->count > 1 ? call->args[1].integer : 0;
    if (number == 0) {
        struct sql_class table = sql_class_of_table(call->context, k.stored);
        bool hides =
            style.pretty && style.hides_schema && sql_class_is_visible(call->context, &table);
        sql_index_print(call->arena, &index, hides ? NULL : k.schema, style, &text);
    } else if (number > 0 && number <= index.items.count) {
        sql_index_print_item(call->arena, &index, (size_t)number - 1, style, &text);
    }
    return sql_return_buf(call, &text);
}

/* Implements pg_index_column_has_property(). Only a B-tree has the ordering properties. The other
 * properties concern index scans, which do not exist here. */
static bool index_column_property(struct sql_call *call)
{
    struct sql_class k;
    if (!find_stored(call, call->args[0].integer, &k) || k.kind != 'i') {
        return sql_return_null(call);
    }
    struct sql_index index = sql_index_of_class(call->arena, &k);
    int64_t number = call->args[1].integer;
    if (number < 1 || number > index.items.count) {
        return sql_return_null(call);
    }
    const struct sql_index_item *item = index.items.items[number - 1];
    const struct {
        const char *name;
        bool holds;
    } properties[] = {{"asc", !item->descending},
                      {"desc", item->descending},
                      {"nulls_first", item->nulls_first},
                      {"nulls_last", !item->nulls_first},
                      {"orderable", true},
                      {"distance_orderable", false},
                      {"returnable", false},
                      {"search_array", false},
                      {"search_nulls", false}};
    const char *name = sql_string(call->arena, sql_text_arg(call, 2));
    for (size_t i = 0; i < SQL_COUNT(properties); i++) {
        if (strcasecmp(name, properties[i].name) == 0) {
            call->result.integer = properties[i].holds && strcmp(index.method, "btree") == 0;
            return true;
        }
    }
    return sql_return_null(call);
}

static bool view_definition(struct sql_call *call)
{
    struct sql_class k;
    int64_t oid = call->args[0].integer;
    if (call->types[0] == SQL_TEXT &&
        !sql_object_find(call->arena, SQL_REGCLASS, sql_text_arg(call, 0), &oid)) {
        return false;
    }
    bool pretty = style_of(call).pretty || call->types[call->count - 1] == SQL_INT4;
    return return_string(
        call, find_stored(call, oid, &k) ? sql_describe_view(call->arena, &k, pretty) : NULL);
}

static bool is_text_of(const struct table *t, const char *text)
{
    bool found = false;
    for (size_t i = 0; i < table_field_count(t); i++) {
        const char *own = table_field(t, (struct stored_index){i}).declared->default_text;
        found |= own != NULL && strcmp(own, text) == 0;
    }
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        found |= k->kind == CONSTRAINT_CHECK && strcmp(k->text, text) == 0;
    }
    return found;
}

/* Implements pg_get_expr(). Only a table's own stored expressions are bound and normalized, because
 * that binding checks no rights. Other texts, such as those of pg_index, are already in normal
 * form. */
static bool expression_text(struct sql_call *call)
{
    struct sql_class k;
    if (!find_stored(call, call->args[1].integer, &k)) {
        return sql_return_null(call);
    }
    const char *stored = sql_string(call->arena, sql_text_arg(call, 0));
    struct buf text = {0};
    if (is_text_of(k.stored, stored)) {
        sql_normal_print_expression(call->arena, k.stored, stored, style_of(call), &text);
    } else {
        sql_reprint_expressions(call->arena, stored, style_of(call), &text);
        call->context->error.position = 0;
    }
    return sql_return_buf(call, &text);
}

#define DEFINITION(name, function, ...)                                                            \
    {name, SQL_TEXT, {__VA_ARGS__}, function, .flags = SQL_READS_CATALOG}

static const struct sql_function functions[] = {
    DEFINITION("col_description", column_description, SQL_OID, SQL_INT4),
    DEFINITION("obj_description", object_description, SQL_OID),
    DEFINITION("obj_description", object_description, SQL_OID, SQL_NAME),
    DEFINITION("pg_get_constraintdef", constraint_definition, SQL_OID),
    DEFINITION("pg_get_constraintdef", constraint_definition, SQL_OID, SQL_BOOL),
    DEFINITION("pg_get_indexdef", index_definition, SQL_OID),
    DEFINITION("pg_get_indexdef", index_definition, SQL_OID, SQL_INT4, SQL_BOOL),
    {"pg_index_column_has_property",
     SQL_BOOL,
     {SQL_REGCLASS, SQL_INT4, SQL_TEXT},
     index_column_property,
     .flags = SQL_READS_CATALOG},
    DEFINITION("pg_get_viewdef", view_definition, SQL_TEXT),
    DEFINITION("pg_get_viewdef", view_definition, SQL_TEXT, SQL_BOOL),
    DEFINITION("pg_get_viewdef", view_definition, SQL_OID),
    DEFINITION("pg_get_viewdef", view_definition, SQL_OID, SQL_BOOL),
    DEFINITION("pg_get_viewdef", view_definition, SQL_OID, SQL_INT4),
    DEFINITION("pg_get_expr", expression_text, SQL_TEXT, SQL_OID),
    DEFINITION("pg_get_expr", expression_text, SQL_TEXT, SQL_OID, SQL_BOOL),
};

const struct sql_function_set sql_definition_functions = {functions, SQL_COUNT(functions)};
