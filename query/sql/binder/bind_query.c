/* SPDX-License-Identifier: Apache-2.0 */
/* Binds VALUES and set operations, and converts the columns of results. */
#include <stdio.h>

#include "sql/binder/binder.h"

struct sql_result sql_project(struct sql_binder *b, struct sql_plan *input, struct sql_list values,
                              struct sql_list labels)
{
    struct sql_plan *plan = sql_plan_new(b->program, SQL_PLAN_PROJECT, input, NULL);
    plan->values = values;
    for (uint32_t i = 0; i < values.count; i++) {
        const struct sql_expr *value = values.items[i];
        const struct sql_column_info *source =
            value->kind == SQL_EXPR_COLUMN ? sql_info(b->program, value) : NULL;
        const char *unlabelled = source != NULL ? source->name : "?column?";
        struct sql_expr *column = sql_plan_define(
            b->program, plan, i < labels.count ? labels.items[i] : unlabelled, value->type);
        column->modifier = value->modifier;
        column->position = value->position;
        sql_info(b->program, column)->untyped =
            value->type == SQL_UNKNOWN ? &values.items[i] : NULL;
        sql_info(b->program, column)->fields = source != NULL ? source->fields : NULL;
    }
    return (struct sql_result){plan, plan->defined};
}

struct sql_result sql_coerce_result(struct sql_binder *b, struct sql_result result,
                                    const enum sql_type *types, enum sql_cast_level level)
{
    struct sql_list values = {0};
    struct sql_list labels = {0};
    bool converts = false;
    for (uint32_t i = 0; i < result.columns.count; i++) {
        struct sql_expr *column = result.columns.items[i];
        struct sql_column_info *info = sql_info(b->program, column);
        enum sql_type type = types != NULL ? types[i] : SQL_NONE;
        if (info->untyped != NULL) {
            struct sql_expr *typed = type != SQL_NONE ? sql_coerce(b, *info->untyped, type, level)
                                                      : sql_settle(b, *info->untyped);
            *info->untyped = typed;
            info->untyped = NULL;
            column->type = typed->type;
        }
        converts |= type != SQL_NONE && type != column->type;
        sql_list_add(b->arena, &values,
                     type != SQL_NONE ? sql_coerce(b, column, type, level) : column);
        sql_list_add(b->arena, &labels, (void *)(uintptr_t)info->name);
    }
    return converts ? sql_project(b, result.plan, values, labels) : result;
}

enum sql_type sql_target_type(struct sql_binder *b, size_t index, enum sql_type from,
                              uint32_t position)
{
    if (index >= b->target_count) {
        return SQL_NONE;
    }
    const struct sql_column *target = &b->targets[index];
    if (target->type == SQL_TIMESTAMPTZ && sql_type_is_integer(from)) {
        return SQL_INT8;
    }
    if (sql_cast_level(from, target->type) > SQL_CAST_ASSIGNMENT) {
        sql_fail_at(b->context, position, SQLSTATE_DATATYPE_MISMATCH,
                    "column \"%s\" is of type %s but expression is of type %s", target->name,
                    sql_type_name(target->type), sql_type_name(from));
        sql_hint(b->context, "Rewrite or cast the expression.");
    }
    return target->type;
}

/* Converts one column of VALUES, whose items are 'width' apart, and returns its type. */
static enum sql_type type_values(struct sql_binder *b, struct sql_list values, uint32_t column,
                                 uint32_t width, bool assigned)
{
    enum sql_type type = SQL_UNKNOWN;
    for (uint32_t i = column; i < values.count && !sql_failed(b->context); i += width) {
        const struct sql_expr *e = values.items[i];
        enum sql_type next = assigned && e->type != SQL_UNKNOWN
                                 ? sql_target_type(b, column, e->type, e->position)
                                 : e->type;
        if (sql_common_type(type, next) == SQL_NONE) {
            sql_fail_at(b->context, e->position, SQLSTATE_DATATYPE_MISMATCH,
                        "VALUES types %s and %s cannot be matched", sql_type_name(type),
                        sql_type_name(next));
        }
        type = sql_common_type(type, next);
    }
    if (type == SQL_UNKNOWN) {
        type = assigned ? b->targets[column].type : SQL_TEXT;
    }
    for (uint32_t i = column; i < values.count; i += width) {
        values.items[i] = sql_coerce(b, values.items[i], type, SQL_CAST_ASSIGNMENT);
    }
    return type;
}

static struct sql_result bind_values(struct sql_binder *b, struct sql_scope *outer,
                                     const struct sql_select *select)
{
    struct sql_plan *plan = sql_plan_new(b->program, SQL_PLAN_VALUES, NULL, NULL);
    struct sql_scope scope = {.parent = outer};
    size_t target_count = select == b->top ? b->target_count : 0;
    uint32_t width = ((const struct sql_node *)select->rows.items[0])->args.count;
    plan->row_count = select->rows.count;
    for (uint32_t i = 0; i < select->rows.count && !sql_failed(b->context); i++) {
        const struct sql_node *row = select->rows.items[i];
        if (row->args.count != width) {
            sql_fail_at(b->context, row->position, SQLSTATE_SYNTAX_ERROR,
                        "VALUES lists must all be the same length");
        }
        for (uint32_t j = 0; j < row->args.count; j++) {
            const struct sql_node *node = row->args.items[j];
            sql_list_add(b->arena, &plan->values,
                         node->kind == SQL_NODE_DEFAULT && target_count > 0
                             ? sql_bind_null(b, SQL_UNKNOWN)
                             : sql_bind_clause(b, &scope, node, "VALUES"));
        }
    }
    if (width > SQL_LIMIT_COLUMNS) {
        sql_fail(b->context, SQLSTATE_TOO_MANY_COLUMNS, "VALUES may have at most %d columns",
                 SQL_LIMIT_COLUMNS);
    }
    for (uint32_t j = 0; j < width && !sql_failed(b->context); j++) {
        char name[24];
        (void)snprintf(name, sizeof name, "column%u", j + 1);
        sql_plan_define(b->program, plan, sql_string(b->arena, bytes_str(name)),
                        type_values(b, plan->values, j, width, j < target_count));
    }
    return (struct sql_result){plan, plan->defined};
}

struct sql_result sql_combine(struct sql_binder *b, const struct sql_select *select,
                              enum sql_plan_kind kind, struct sql_result left,
                              struct sql_result right)
{
    static const char *const names[] = {"UNION", "INTERSECT", "EXCEPT"};
    const char *name = names[select->kind - SQL_SELECT_UNION];
    if (left.columns.count != right.columns.count) {
        sql_fail_at(b->context, select->right->position, SQLSTATE_SYNTAX_ERROR,
                    "each %s query must have the same number of columns", name);
        return left;
    }
    enum sql_type *types = sql_new(b->arena, left.columns.count, sizeof *types);
    for (uint32_t i = 0; i < left.columns.count; i++) {
        const struct sql_expr *x = left.columns.items[i];
        const struct sql_expr *y = right.columns.items[i];
        types[i] = sql_common_type(x->type, y->type);
        if (types[i] == SQL_UNKNOWN) {
            types[i] = SQL_TEXT;
        }
        if (types[i] == SQL_NONE || (kind == SQL_PLAN_RECURSIVE && types[i] != x->type)) {
            sql_fail_at(b->context, y->position, SQLSTATE_DATATYPE_MISMATCH,
                        "%s types %s and %s cannot be matched", name, sql_type_name(x->type),
                        sql_type_name(y->type));
        }
    }
    left = sql_coerce_result(b, left, types, SQL_CAST_IMPLICIT);
    right = sql_coerce_result(b, right, types, SQL_CAST_IMPLICIT);
    struct sql_plan *plan = sql_plan_new(b->program, kind, left.plan, right.plan);
    plan->values = left.columns;
    plan->right_values = right.columns;
    plan->all = select->all;
    for (uint32_t i = 0; i < left.columns.count; i++) {
        sql_plan_define(b->program, plan, sql_info(b->program, left.columns.items[i])->name,
                        types[i]);
    }
    struct sql_result result = {plan, plan->defined};
    if (kind == SQL_PLAN_APPEND && !select->all) {
        result.plan = sql_plan_new(b->program, SQL_PLAN_DISTINCT, plan, NULL);
        result.plan->values = result.columns;
    }
    return result;
}

struct sql_result sql_bind_body(struct sql_binder *b, struct sql_scope *outer,
                                const struct sql_select *select)
{
    static const enum sql_plan_kind kinds[] = {SQL_PLAN_APPEND, SQL_PLAN_INTERSECT,
                                               SQL_PLAN_EXCEPT};
    if (select->kind == SQL_SELECT_PLAIN) {
        return sql_bind_plain(b, outer, select);
    }
    struct sql_result result = select->kind == SQL_SELECT_VALUES
                                   ? bind_values(b, outer, select)
                                   : sql_bind_select(b, outer, select->left);
    if (select->kind >= SQL_SELECT_UNION) {
        result = sql_combine(b, select, kinds[select->kind - SQL_SELECT_UNION], result,
                             sql_bind_select(b, outer, select->right));
    }
    return sql_bind_tail(b, outer, select, result);
}
