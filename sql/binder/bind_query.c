/* SPDX-License-Identifier: Apache-2.0 */
/* Binds whole queries: VALUES, set operations and WITH. */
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
    if (index >= b->options->target_count) {
        return SQL_NONE;
    }
    const struct sql_column *target = &b->options->targets[index];
    if (target->type == SQL_TIMESTAMPTZ && from >= SQL_INT2 && from <= SQL_INT8) {
        return SQL_INT8;
    }
    if (sql_cast_level(from, target->type) > SQL_CAST_ASSIGNMENT) {
        sql_fail_at(b->context, position, "42804",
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
            sql_fail_at(b->context, e->position, "42804",
                        "VALUES types %s and %s cannot be matched", sql_type_name(type),
                        sql_type_name(next));
        }
        type = sql_common_type(type, next);
    }
    if (type == SQL_UNKNOWN) {
        type = assigned ? b->options->targets[column].type : SQL_TEXT;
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
    size_t target_count = select == b->top ? b->options->target_count : 0;
    uint32_t width = ((const struct sql_node *)select->rows.items[0])->args.count;
    plan->row_count = select->rows.count;
    for (uint32_t i = 0; i < select->rows.count && !sql_failed(b->context); i++) {
        const struct sql_node *row = select->rows.items[i];
        if (row->args.count != width) {
            sql_fail_at(b->context, row->position, "42601",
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
        sql_fail(b->context, "54011", "VALUES may have at most %d columns", SQL_LIMIT_COLUMNS);
    }
    for (uint32_t j = 0; j < width && !sql_failed(b->context); j++) {
        char name[24];
        (void)snprintf(name, sizeof name, "column%u", j + 1);
        sql_plan_define(b->program, plan, sql_string(b->arena, bytes_str(name)),
                        type_values(b, plan->values, j, width, j < target_count));
    }
    return (struct sql_result){plan, plan->defined};
}

static struct sql_result combine(struct sql_binder *b, const struct sql_select *select,
                                 enum sql_plan_kind kind, struct sql_result left,
                                 struct sql_result right)
{
    static const char *const names[] = {"UNION", "INTERSECT", "EXCEPT"};
    const char *name = names[select->kind - SQL_SELECT_UNION];
    if (left.columns.count != right.columns.count) {
        sql_fail_at(b->context, select->right->position, "42601",
                    "each %s query must have the same number of columns", name);
        return left;
    }
    enum sql_type *types = sql_new(b->arena, left.columns.count, sizeof *types);
    for (uint32_t i = 0; i < left.columns.count; i++) {
        const struct sql_expr *x = left.columns.items[i];
        const struct sql_expr *y = right.columns.items[i];
        types[i] = sql_common_type(x->type, y->type);
        types[i] = types[i] == SQL_UNKNOWN ? SQL_TEXT : types[i];
        if (types[i] == SQL_NONE || (kind == SQL_PLAN_RECURSIVE && types[i] != x->type)) {
            sql_fail_at(b->context, y->position, "42804", "%s types %s and %s cannot be matched",
                        name, sql_type_name(x->type), sql_type_name(y->type));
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

static struct sql_result bind_body(struct sql_binder *b, struct sql_scope *outer,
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
        result = combine(b, select, kinds[select->kind - SQL_SELECT_UNION], result,
                         sql_bind_select(b, outer, select->right));
    }
    return sql_bind_tail(b, outer, select, result);
}

bool sql_bind_shared(struct sql_binder *b, struct sql_scope *scope, struct sql_table_name name,
                     struct sql_result *out)
{
    struct sql_scope *owner = name.schema == NULL ? scope : NULL;
    while (owner != NULL &&
           (owner->with == NULL || strcmp(owner->with->with->name, name.name) != 0)) {
        owner = owner->parent;
    }
    if (owner == NULL) {
        return false;
    }
    struct sql_with_entry *entry = owner->with;
    struct sql_shared *shared = entry->shared;
    if (entry->defining && (shared->plan == NULL || entry->working_references++ > 0 ||
                            b->repeat_level != entry->repeat_level + 1)) {
        sql_fail_at(
            b->context, name.position, "42P19",
            "recursive query \"%s\" must refer to itself once, in the FROM clause after UNION",
            name.name);
    }
    for (struct sql_scope *between = scope; between != owner && entry->repeat_level > 0;
         between = between->parent) {
        if (between->capture != NULL) {
            between->capture->dependent = true;
        }
    }
    shared->references += entry->defining ? 0U : 1U + (b->repeat_level > entry->repeat_level);
    b->with_depth = entry->depth > b->with_depth ? entry->depth : b->with_depth;
    struct sql_plan *plan =
        sql_plan_new(b->program, entry->defining ? SQL_PLAN_WORKING : SQL_PLAN_SHARED, NULL, NULL);
    plan->shared = shared;
    struct sql_list aliases = entry->with->columns;
    for (uint32_t i = 0; i < shared->columns.count; i++) {
        const struct sql_expr *column = shared->columns.items[i];
        sql_plan_define(b->program, plan,
                        i < aliases.count ? aliases.items[i] : sql_info(b->program, column)->name,
                        column->type);
    }
    *out = (struct sql_result){plan, plan->defined};
    return true;
}

static struct sql_result bind_recursive(struct sql_binder *b, struct sql_scope *scope,
                                        const struct sql_select *select)
{
    struct sql_with_entry *entry = scope->with;
    entry->defining = true;
    if (select->kind != SQL_SELECT_UNION || select->with.count > 0) {
        return sql_bind_select(b, scope, select);
    }
    struct sql_result left =
        sql_coerce_result(b, sql_bind_select(b, scope, select->left), NULL, SQL_CAST_IMPLICIT);
    entry->shared->plan = left.plan;
    entry->shared->columns = left.columns;
    b->repeat_level++;
    struct sql_result right = sql_bind_select(b, scope, select->right);
    b->repeat_level--;
    if (entry->working_references == 0) {
        return sql_bind_tail(b, scope, select, combine(b, select, SQL_PLAN_APPEND, left, right));
    }
    if (select->order.count > 0 || select->limit != NULL || select->offset != NULL) {
        sql_fail_at(b->context, select->position, "0A000",
                    "ORDER BY and LIMIT in a recursive query are not supported");
    }
    struct sql_result result = combine(b, select, SQL_PLAN_RECURSIVE, left, right);
    result.plan->shared = entry->shared;
    return result;
}

/* Returns the scope in which the query is visible. */
static struct sql_scope *bind_with(struct sql_binder *b, struct sql_scope *outer,
                                   const struct sql_with *with, bool recursive)
{
    struct sql_shared *shared = sql_new(b->arena, 1, sizeof *shared);
    struct sql_with_entry *entry = sql_take(b->arena, sizeof *entry);
    struct sql_scope *scope = sql_take(b->arena, sizeof *scope);
    *entry =
        (struct sql_with_entry){.with = with, .shared = shared, .repeat_level = b->repeat_level};
    *scope = (struct sql_scope){.parent = outer, .with = entry};
    shared->name = with->name;
    shared->index = b->program->shared_count++;
    uint32_t with_depth = b->with_depth;
    b->with_depth = 0;
    struct sql_result result = recursive ? bind_recursive(b, scope, with->select)
                                         : sql_bind_select(b, outer, with->select);
    result = sql_coerce_result(b, result, NULL, SQL_CAST_IMPLICIT);
    entry->defining = false;
    entry->depth = b->with_depth + with->select->depth;
    b->with_depth = with_depth;
    shared->plan = result.plan;
    shared->columns = result.columns;
    if (entry->depth > SQL_LIMIT_DEPTH || shared->index >= SQL_LIMIT_DEPTH) {
        sql_fail_at(b->context, with->position, "54001",
                    "the queries of WITH are too many or nested more than %d levels deep",
                    SQL_LIMIT_DEPTH);
    }
    if (with->columns.count > result.columns.count) {
        sql_fail_at(b->context, with->position, "42P10",
                    "WITH query \"%s\" has %u columns available but %u columns specified",
                    with->name, result.columns.count, with->columns.count);
    }
    return scope;
}

struct sql_result sql_bind_select(struct sql_binder *b, struct sql_scope *outer,
                                  const struct sql_select *select)
{
    struct sql_scope *scope = outer;
    for (uint32_t i = 0; i < select->with.count && !sql_failed(b->context); i++) {
        const struct sql_with *with = select->with.items[i];
        for (uint32_t j = 0; j < i; j++) {
            if (strcmp(((const struct sql_with *)select->with.items[j])->name, with->name) == 0) {
                sql_fail_at(b->context, with->position, "42712",
                            "WITH query name \"%s\" specified more than once", with->name);
            }
        }
        scope = bind_with(b, scope, with, select->recursive);
    }
    if (!sql_continue(b->context)) {
        return (struct sql_result){.plan = sql_one_row(b)};
    }
    struct sql_result result = bind_body(b, scope, select);
    for (; scope != outer; scope = scope->parent) {
        result.plan = sql_plan_new(b->program, SQL_PLAN_WITH, result.plan, NULL);
        result.plan->shared = scope->with->shared;
    }
    return result;
}
