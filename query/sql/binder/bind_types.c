/* SPDX-License-Identifier: Apache-2.0 */
/* Conversions between types, and the inference of the types of literals and parameters. */
#include <stdlib.h>

#include "sql/binder/sql_notes.h"
#include "sql/core/sql_hints.h"
#include "sql/functions/sql_immutable.h"

struct sql_expr *sql_bind_null(struct sql_binder *b, enum sql_type type)
{
    return sql_constant(b->program, type, (struct sql_datum){.null = true});
}

struct sql_expr *sql_bind_integer(struct sql_binder *b, enum sql_type type, int64_t value)
{
    return sql_constant(b->program, type, (struct sql_datum){.value = sql_integer(value)});
}

struct sql_expr *sql_bind_parameter(struct sql_binder *b, const struct sql_node *node)
{
    unsigned long number = strtoul(node->text, NULL, 10);
    if (number < 1 || number > SQL_LIMIT_PARAMETERS) {
        sql_fail_at(b->context, node->position, SQLSTATE_UNDEFINED_PARAMETER,
                    "there is no parameter $%s", node->text);
        return sql_bind_null(b, SQL_UNKNOWN);
    }
    if (number > b->parameter_capacity) {
        enum sql_type *grown = sql_new(b->arena, 2 * number, sizeof *grown);
        memcpy(grown, b->parameters, b->parameter_count * sizeof *grown);
        b->parameters = grown;
        b->parameter_capacity = 2 * number;
    }
    b->parameter_count = number > b->parameter_count ? number : b->parameter_count;
    enum sql_type *type = &b->parameters[number - 1];
    if (*type == SQL_NONE) {
        *type = SQL_UNKNOWN;
    }
    struct sql_expr *e = sql_expr_new(b->program, SQL_EXPR_PARAMETER, *type, (struct sql_list){0});
    e->id = (uint32_t)number - 1;
    return e;
}

bool sql_check_type(struct sql_binder *b, struct sql_type_name type, uint32_t position)
{
    static const char unsupported[] =
        " jsonpath macaddr money xml bit varbit timetz point geometry ";
    if (type.type != SQL_NONE) {
        return true;
    }
    if (strcmp(type.name, "tsvector") == 0 || strcmp(type.name, "tsquery") == 0 ||
        strcmp(type.name, "regconfig") == 0) {
        sql_fail_at(b->context, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "type \"%s\" is not supported", type.name);
        sql_hint(b->context, SQL_HINT_TEXT_SEARCH);
        return false;
    }
    const char *found = strstr(unsupported, type.name);
    bool known =
        found != NULL && found > unsupported && found[-1] == ' ' && found[strlen(type.name)] == ' ';
    return sql_fail_at(b->context, position,
                       known ? SQLSTATE_FEATURE_NOT_SUPPORTED : SQLSTATE_UNDEFINED_OBJECT,
                       "type \"%s\" %s", type.name, known ? "is not supported" : "does not exist");
}

struct sql_expr *sql_relabel(struct sql_binder *b, const struct sql_expr *e, enum sql_type type)
{
    struct sql_expr *copy = sql_take(b->arena, sizeof *copy);
    *copy = *e;
    copy->type = type;
    copy->modifier = -1;
    return copy;
}

static struct sql_expr *convert(struct sql_binder *b, struct sql_expr *e, enum sql_type type,
                                enum sql_cast_level level)
{
    if (e->kind == SQL_EXPR_PARAMETER && e->type == SQL_UNKNOWN && type != SQL_UNKNOWN) {
        enum sql_type *inferred = &b->parameters[e->id];
        if (*inferred == SQL_UNKNOWN) {
            *inferred = type;
        }
        e = sql_relabel(b, e, *inferred);
    }
    if (e->type == type) {
        return e;
    }
    /* A column stays a column, so that a scan can take over a condition on it. */
    if (e->kind == SQL_EXPR_COLUMN && e->type == SQL_VARCHAR && type == SQL_TEXT) {
        return sql_relabel(b, e, type);
    }
    if (sql_cast_level(e->type, type) > level) {
        sql_fail_at(b->context, e->position, SQLSTATE_CANNOT_COERCE, "cannot cast type %s to %s",
                    sql_type_name(e->type), sql_type_name(type));
    }
    if (sql_failed(b->context)) {
        return sql_bind_null(b, type);
    }
    /* A conversion of a literal is done now, so that a bad one is reported with its position. */
    if (e->kind != SQL_EXPR_CONSTANT) {
        struct sql_expr *call =
            sql_call_new(b->program, &sql_cast_function, type, sql_list_of(b->program, e, NULL));
        sql_adjust_time_cast(b, e, call);
        return call;
    }
    if (b->home != NULL && type == SQL_REGCLASS && e->type == SQL_UNKNOWN && !e->constant.null) {
        return sql_bind_home_class(b, e);
    }
    struct sql_expr *converted = sql_relabel(b, e, type);
    if (!e->constant.null && !sql_cast(b->arena, e->type, type, &converted->constant.value)) {
        sql_locate(b->context, e->position);
        converted->constant.null = true;
    }
    b->has_mutable_constant |= e->type != SQL_UNKNOWN && !sql_cast_is_immutable(e->type, type);
    sql_adjust_time_cast(b, e, converted);
    return converted;
}

struct sql_expr *sql_coerce(struct sql_binder *b, struct sql_expr *e, enum sql_type type,
                            enum sql_cast_level level)
{
    struct sql_expr *converted = convert(b, e, type, level);
    if (b->notes != NULL && converted != e) {
        sql_note_conversion(b->notes, e, converted, level);
    }
    return converted;
}

struct sql_expr *sql_require(struct sql_binder *b, struct sql_expr *e, enum sql_type type,
                             const char *clause)
{
    if (sql_cast_level(e->type, type) > SQL_CAST_ASSIGNMENT) {
        sql_fail_at(b->context, e->position, SQLSTATE_DATATYPE_MISMATCH,
                    "argument of %s must be type %s, not type %s", clause, sql_type_name(type),
                    sql_type_name(e->type));
    }
    return sql_coerce(b, e, type, SQL_CAST_ASSIGNMENT);
}

struct sql_expr *sql_settle(struct sql_binder *b, struct sql_expr *e)
{
    if (e->type != SQL_UNKNOWN) {
        return e;
    }
    bool inferred = e->kind == SQL_EXPR_PARAMETER && b->parameters[e->id] != SQL_UNKNOWN;
    return sql_coerce(b, e, inferred ? b->parameters[e->id] : SQL_TEXT, SQL_CAST_IMPLICIT);
}

/* Whether the type is text, varchar or char(n). These convert implicitly to each other, so the
 * first one encountered is the common type. */
static bool is_plain_string(enum sql_type type)
{
    return type == SQL_TEXT || type == SQL_VARCHAR || type == SQL_BPCHAR;
}

enum sql_type sql_common_type(enum sql_type a, enum sql_type b)
{
    if (a == b || b == SQL_UNKNOWN) {
        return a;
    }
    if (a == SQL_UNKNOWN) {
        return b;
    }
    if (sql_type_category(a) != sql_type_category(b)) {
        return SQL_NONE;
    }
    if (sql_type_category(a) == 'S') {
        return is_plain_string(a) && is_plain_string(b) ? a : SQL_TEXT;
    }
    if (sql_cast_level(b, a) == SQL_CAST_IMPLICIT) {
        return a;
    }
    return sql_cast_level(a, b) == SQL_CAST_IMPLICIT ? b : SQL_NONE;
}

enum sql_type sql_widest_type(enum sql_type a, enum sql_type b)
{
    bool mixes_padding =
        is_plain_string(a) && is_plain_string(b) && (a == SQL_BPCHAR) != (b == SQL_BPCHAR);
    return mixes_padding ? SQL_TEXT : sql_common_type(a, b);
}

enum sql_type sql_operand_type(enum sql_type a, enum sql_type b)
{
    enum sql_type type = sql_widest_type(a, b);
    if ((a == SQL_BPCHAR && b == SQL_VARCHAR) || (a == SQL_VARCHAR && b == SQL_BPCHAR)) {
        return SQL_BPCHAR;
    }
    if (type == SQL_VARCHAR) {
        return SQL_TEXT;
    }
    return type == SQL_FLOAT4 && a != b && a != SQL_UNKNOWN && b != SQL_UNKNOWN ? SQL_FLOAT8 : type;
}

enum sql_type sql_unify(struct sql_binder *b, struct sql_list list, const char *construct)
{
    enum sql_type type = SQL_UNKNOWN;
    for (uint32_t i = 0; i < list.count; i++) {
        const struct sql_expr *e = list.items[i];
        enum sql_type common = sql_common_type(type, e->type);
        if (common == SQL_NONE) {
            sql_fail_at(b->context, e->position, SQLSTATE_DATATYPE_MISMATCH,
                        "%s types %s and %s cannot be matched", construct, sql_type_name(type),
                        sql_type_name(e->type));
            return type;
        }
        type = common;
    }
    if (type == SQL_UNKNOWN) {
        type = SQL_TEXT;
    }
    for (uint32_t i = 0; i < list.count; i++) {
        list.items[i] = sql_coerce(b, list.items[i], type, SQL_CAST_IMPLICIT);
    }
    return type;
}
