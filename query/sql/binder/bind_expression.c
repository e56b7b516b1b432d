/* SPDX-License-Identifier: Apache-2.0 */
/* Binds expressions, except predicates and calls. */
#include <stdlib.h>

#include "sql/binder/row_parts.h"
#include "sql/binder/sql_notes.h"
#include "sql/types/sql_numeric.h"

typedef struct sql_expr *node_binder(struct sql_binder *b, struct sql_scope *scope,
                                     const struct sql_node *node);

struct sql_list sql_bind_list(struct sql_binder *b, struct sql_scope *scope, struct sql_list nodes)
{
    struct sql_list list = {0};
    for (uint32_t i = 0; i < nodes.count; i++) {
        sql_list_add(b->arena, &list, sql_bind_expression(b, scope, nodes.items[i]));
    }
    return list;
}

static struct sql_expr *bind_leaf(struct sql_binder *b, struct sql_scope *scope,
                                  const struct sql_node *node)
{
    (void)scope;
    if (node->kind == SQL_NODE_NULL) {
        return sql_bind_null(b, SQL_UNKNOWN);
    }
    if (node->kind == SQL_NODE_BOOL) {
        return sql_bind_integer(b, SQL_BOOL, node->text[0] == 't');
    }
    if (node->kind == SQL_NODE_PARAMETER) {
        return sql_bind_parameter(b, node);
    }
    if (node->kind == SQL_NODE_STRING) {
        return sql_constant(
            b->program, SQL_UNKNOWN,
            (struct sql_datum){.value = sql_text_ref(b->arena, bytes_str(node->text))});
    }
    const struct sql_numeric *number = sql_numeric_parse(b->arena, bytes_str(node->text));
    int64_t integer = 0;
    if (strpbrk(node->text, ".eE") == NULL && sql_numeric_integer(number, &integer)) {
        return sql_bind_integer(b, integer == (int32_t)integer ? SQL_INT4 : SQL_INT8, integer);
    }
    sql_locate(b->context, node->position);
    return sql_constant(b->program, SQL_NUMERIC, (struct sql_datum){.value.numeric = number});
}

static struct sql_expr *bind_logic(struct sql_binder *b, struct sql_scope *scope,
                                   const struct sql_node *node)
{
    static const char *const names[] = {"AND", "OR", "NOT"};
    static const enum sql_expr_kind kinds[] = {SQL_EXPR_AND, SQL_EXPR_OR, SQL_EXPR_NOT};
    size_t which = node->kind - SQL_NODE_AND;
    struct sql_list args = sql_bind_list(b, scope, node->args);
    for (uint32_t i = 0; i < args.count; i++) {
        args.items[i] = sql_require(b, args.items[i], SQL_BOOL, names[which]);
    }
    return sql_expr_new(b->program, kinds[which], SQL_BOOL, args);
}

/* Converts the operand of CASE and the values of its WHEN clauses to the type in which = compares. */
static void unify_compared(struct sql_binder *b, struct sql_list compared)
{
    enum sql_type type = sql_expr_at(compared, 0)->type;
    for (uint32_t i = 1; i < compared.count && type != SQL_NONE; i++) {
        type = sql_operand_type(type, sql_expr_at(compared, i)->type);
    }
    if (type != SQL_NONE) {
        compared.items[0] = sql_coerce(b, compared.items[0], type, SQL_CAST_IMPLICIT);
    }
    sql_unify(b, compared, "CASE/WHEN");
}

static struct sql_expr *bind_case(struct sql_binder *b, struct sql_scope *scope,
                                  const struct sql_node *node)
{
    struct sql_list parts = sql_bind_list(b, scope, node->args);
    struct sql_expr *operand = node->has_operand ? sql_settle(b, parts.items[0]) : NULL;
    uint32_t first = node->has_operand ? 1 : 0;
    struct sql_list results = sql_list_of(b->program, parts.items[parts.count - 1], NULL);
    for (uint32_t i = first + 1; i < parts.count; i += 2) {
        sql_list_add(b->arena, &results, parts.items[i]);
    }
    enum sql_type type = sql_unify(b, results, "CASE");
    struct sql_list args = {0};
    /* A volatile operand stays in the expression, which computes it once for all its tests. */
    bool keeps_operand = operand != NULL && (operand->traits & SQL_HAS_VOLATILE) != 0;
    struct sql_list compared = sql_list_of(b->program, operand, NULL);
    for (uint32_t i = 1; keeps_operand && i + 1 < parts.count; i += 2) {
        sql_list_add(b->arena, &compared, parts.items[i]);
    }
    if (keeps_operand) {
        unify_compared(b, compared);
        sql_list_add(b->arena, &args, compared.items[0]);
    }
    for (uint32_t i = 1; i < results.count; i++) {
        struct sql_expr *test = parts.items[first + (2 * (i - 1))];
        if (operand != NULL && !keeps_operand) {
            test = sql_bind_operator(b, "=", operand, test, test->position);
        }
        sql_list_add(b->arena, &args,
                     keeps_operand ? compared.items[i]
                                   : sql_require(b, test, SQL_BOOL, "CASE/WHEN"));
        sql_list_add(b->arena, &args, results.items[i]);
    }
    sql_list_add(b->arena, &args, results.items[0]);
    struct sql_expr *e = sql_expr_new(b->program, SQL_EXPR_CASE, type, args);
    if ((e->traits & SQL_HAS_SET) != 0) {
        sql_fail_at(b->context, node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "set-returning functions are not allowed in CASE");
    }
    return e;
}

static struct sql_expr *bind_array_as(struct sql_binder *b, struct sql_scope *scope,
                                      const struct sql_node *node, enum sql_type type)
{
    struct sql_list items = sql_bind_list(b, scope, node->args);
    for (uint32_t i = 0; type != SQL_NONE && i < items.count; i++) {
        items.items[i] = sql_coerce(b, items.items[i], sql_type_element(type), SQL_CAST_EXPLICIT);
    }
    if (items.count > 0) {
        sql_unify(b, items, "ARRAY");
        return sql_resolve(b, "array of", items, NULL, node->position);
    }
    if (type == SQL_NONE) {
        sql_fail_at(b->context, node->position, SQLSTATE_INDETERMINATE_DATATYPE,
                    "cannot determine type of empty array");
        return sql_bind_null(b, SQL_UNKNOWN);
    }
    return sql_constant(
        b->program, type,
        (struct sql_datum){.value.array = sql_array_new(b->arena, sql_type_element(type), 0)});
}

static struct sql_expr *bind_cast(struct sql_binder *b, struct sql_scope *scope,
                                  const struct sql_node *node)
{
    const struct sql_node *operand = node->args.items[0];
    struct sql_type_name type = *node->type;
    if (!sql_check_type(b, type, node->position)) {
        return sql_bind_null(b, SQL_UNKNOWN);
    }
    bool constructs =
        operand->kind == SQL_NODE_ARRAY && operand->select == NULL && type.type >= SQL_ARRAY;
    struct sql_expr *e = constructs ? bind_array_as(b, scope, operand, type.type)
                                    : sql_bind_expression(b, scope, operand);
    e = sql_coerce(b, e, type.type, SQL_CAST_EXPLICIT);
    if (type.modifier >= 0) {
        e = sql_call_new(b->program, &sql_cast_function, type.type,
                         sql_list_of(b->program, e, NULL));
        e->modifier = type.modifier;
        sql_note_time_digits(b, sql_has_seconds(type.type) ? type.modifier : 0);
    } else if (e->kind == SQL_EXPR_COLUMN && e->modifier >= 0) {
        e = sql_relabel(b, e, type.type);
    }
    return e;
}

struct sql_result sql_bind_subquery(struct sql_binder *b, struct sql_scope *scope,
                                    const struct sql_select *select, struct sql_subquery *subquery)
{
    scope->capture = &subquery->correlation;
    uint32_t volatile_count = b->volatile_count;
    b->repeat_level++;
    struct sql_result result =
        sql_coerce_result(b, sql_bind_select(b, scope, select), NULL, SQL_CAST_IMPLICIT);
    b->repeat_level--;
    scope->capture = NULL;
    subquery->plan = result.plan;
    subquery->correlation.effects = sql_tree_effects(b->program, result.plan);
    subquery->repeatable = b->volatile_count == volatile_count && !subquery->correlation.dependent;
    return result;
}

struct sql_expr *sql_subquery_expr(struct sql_binder *b, struct sql_subquery *subquery,
                                   enum sql_type type)
{
    struct sql_expr pattern = {
        .kind = SQL_EXPR_SUBQUERY, .type = type, .modifier = -1, .subquery = subquery};
    return sql_expr_with(b->program, &pattern, subquery->correlation.args);
}

static struct sql_expr *bind_subquery(struct sql_binder *b, struct sql_scope *scope,
                                      const struct sql_node *node)
{
    if (node->select == NULL) {
        return bind_array_as(b, scope, node, SQL_NONE);
    }
    struct sql_subquery *subquery = sql_new(b->arena, 1, sizeof *subquery);
    const struct sql_select *tested = b->tested;
    b->tested = node->kind == SQL_NODE_EXISTS ? node->select : NULL;
    struct sql_result result = sql_bind_subquery(b, scope, node->select, subquery);
    b->tested = tested;
    if (node->kind == SQL_NODE_EXISTS) {
        subquery->kind = SQL_SUBQUERY_EXISTS;
        return sql_subquery_expr(b, subquery, SQL_BOOL);
    }
    if (result.columns.count != 1) {
        sql_fail_at(b->context, node->position, SQLSTATE_SYNTAX_ERROR,
                    "subquery must return only one column");
        return sql_bind_null(b, SQL_UNKNOWN);
    }
    subquery->column = result.columns.items[0];
    if (node->kind == SQL_NODE_SUBQUERY) {
        return sql_subquery_expr(b, subquery, subquery->column->type);
    }
    if (subquery->column->type >= SQL_ARRAY) {
        sql_fail_at(b->context, node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "an array of several dimensions is not supported");
    }
    subquery->kind = SQL_SUBQUERY_ARRAY;
    return sql_subquery_expr(b, subquery, SQL_ARRAY_OF(subquery->column->type));
}

struct sql_list sql_bind_fields(struct sql_binder *b, struct sql_scope *scope,
                                const struct sql_node *row)
{
    for (uint32_t i = 0; i < row->args.count; i++) {
        const struct sql_node *field = row->args.items[i];
        if (field->kind == SQL_NODE_STAR) {
            sql_fail_at(b->context, field->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "* in a row is not supported");
        }
    }
    return sql_bind_list(b, scope, row->args);
}

static struct sql_expr *bind_row(struct sql_binder *b, struct sql_scope *scope,
                                 const struct sql_node *node)
{
    return sql_resolve(b, "row of", sql_bind_fields(b, scope, node), NULL, node->position);
}

/* j[a][b] is j #> ARRAY[a, b]. */
static struct sql_expr *subscript_jsonb(struct sql_binder *b, struct sql_expr *value,
                                        struct sql_list subscripts, uint32_t position)
{
    struct sql_list steps = {0};
    for (uint32_t i = 0; i < subscripts.count; i++) {
        const struct sql_list *bounds = subscripts.items[i];
        struct sql_expr *step = sql_settle(b, bounds->items[0]);
        if (bounds->count > 1 || (sql_cast_level(step->type, SQL_INT4) != SQL_CAST_IMPLICIT &&
                                  sql_cast_level(step->type, SQL_TEXT) != SQL_CAST_IMPLICIT)) {
            sql_fail_at(b->context, position, SQLSTATE_DATATYPE_MISMATCH,
                        "a subscript of jsonb must be one integer or one text");
        }
        sql_list_add(b->arena, &steps, sql_coerce(b, step, SQL_TEXT, SQL_CAST_EXPLICIT));
    }
    return sql_bind_operator(b, "#>", value, sql_resolve(b, "array of", steps, NULL, position),
                             position);
}

/* Binds array[low:high], or array[low] if 'high' is NULL. */
static struct sql_expr *part_of_array(struct sql_binder *b, struct sql_expr *array,
                                      struct sql_expr *low, struct sql_expr *high,
                                      uint32_t position)
{
    struct sql_list args =
        sql_list_of(b->program, array, sql_require(b, low, SQL_INT4, "a subscript"));
    if (high != NULL) {
        sql_list_add(b->arena, &args, sql_require(b, high, SQL_INT4, "a subscript"));
    }
    return sql_resolve(b, high == NULL ? "item of" : "slice of", args, NULL, position);
}

/* Binds a subscript of a value of type name, where n[0] is the first character. pg_dump uses this
 * to recognize array types. */
static struct sql_expr *character_of_name(struct sql_binder *b, struct sql_expr *name,
                                          struct sql_expr *index, uint32_t position)
{
    struct sql_expr *one = sql_bind_integer(b, SQL_INT4, 1);
    index = sql_require(b, index, SQL_INT4, "a subscript");
    struct sql_list args =
        sql_list_of(b->program, name, sql_bind_operator(b, "+", index, one, position));
    sql_list_add(b->arena, &args, sql_bind_integer(b, SQL_INT4, 1));
    return sql_coerce(b, sql_resolve(b, "substr", args, NULL, position), SQL_CHAR,
                      SQL_CAST_EXPLICIT);
}

/* a[i][j] addresses a second dimension, which no array has. So an item is null, and a slice is
 * empty. Each subscript is still evaluated, as a slice. */
static struct sql_expr *subscript_array(struct sql_binder *b, struct sql_expr *array,
                                        struct sql_list subscripts, uint32_t position)
{
    const struct sql_list *first = subscripts.items[0];
    if (array->type == SQL_NAME && subscripts.count == 1 && first->count == 1) {
        return character_of_name(b, array, first->items[0], position);
    }
    if (sql_type_element(array->type) == SQL_NONE) {
        sql_fail_at(b->context, position, SQLSTATE_DATATYPE_MISMATCH,
                    "cannot subscript type %s because it is not an array",
                    sql_type_name(array->type));
    }
    struct sql_expr *zero = subscripts.count > 1 ? sql_bind_integer(b, SQL_INT4, 0) : NULL;
    bool has_slice = false;
    for (uint32_t i = 0; i < subscripts.count; i++) {
        const struct sql_list *bounds = subscripts.items[i];
        has_slice |= bounds->count > 1;
        array = part_of_array(b, array, bounds->items[0],
                              bounds->count > 1 ? bounds->items[1] : zero, position);
    }
    return subscripts.count == 1 ? array
                                 : part_of_array(b, array, sql_bind_integer(b, SQL_INT4, INT32_MAX),
                                                 has_slice ? zero : NULL, position);
}

/* Returns the value before the first bracket, and appends a list of bounds for each subscript. */
static struct sql_expr *bind_subscripts(struct sql_binder *b, struct sql_scope *scope,
                                        const struct sql_node *node, struct sql_list *subscripts)
{
    struct sql_expr *value = node->is_chained
                                 ? bind_subscripts(b, scope, node->args.items[0], subscripts)
                                 : sql_bind_expression(b, scope, node->args.items[0]);
    struct sql_list *bounds = sql_take(b->arena, sizeof *bounds);
    *bounds =
        sql_bind_list(b, scope, (struct sql_list){node->args.items + 1, node->args.count - 1, 0});
    sql_list_add(b->arena, subscripts, bounds);
    return value;
}

static struct sql_expr *bind_subscript(struct sql_binder *b, struct sql_scope *scope,
                                       const struct sql_node *node)
{
    struct sql_list subscripts = {0};
    struct sql_expr *value = bind_subscripts(b, scope, node, &subscripts);
    return (value->type == SQL_JSONB ? subscript_jsonb : subscript_array)(b, value, subscripts,
                                                                          node->position);
}

static struct sql_expr *bind_field(struct sql_binder *b, struct sql_scope *scope,
                                   const struct sql_node *node)
{
    struct sql_expr *record = sql_bind_expression(b, scope, node->args.items[0]);
    struct sql_list values = {0};
    struct sql_list labels = {0};
    bool named = sql_expand_record(b, record, &values, &labels) && !node->selects_all_fields;
    for (uint32_t i = 0; named && i < labels.count; i++) {
        if (strcmp(labels.items[i], node->text) == 0) {
            return values.items[i];
        }
    }
    sql_fail_at(b->context, node->position,
                named ? SQLSTATE_UNDEFINED_COLUMN : SQLSTATE_FEATURE_NOT_SUPPORTED,
                "cannot select the field \"%s\" of this value", node->text);
    return record;
}

struct sql_expr *sql_bind_expression(struct sql_binder *b, struct sql_scope *scope,
                                     const struct sql_node *node)
{
    static node_binder *const binders[SQL_NODE_GROUPING + 1] = {
        [SQL_NODE_NULL] = bind_leaf,
        [SQL_NODE_BOOL] = bind_leaf,
        [SQL_NODE_NUMBER] = bind_leaf,
        [SQL_NODE_STRING] = bind_leaf,
        [SQL_NODE_PARAMETER] = bind_leaf,
        [SQL_NODE_NAME] = sql_bind_name,
        [SQL_NODE_STAR] = sql_bind_whole_row,
        [SQL_NODE_OPERATOR] = sql_bind_predicate,
        [SQL_NODE_AND] = bind_logic,
        [SQL_NODE_OR] = bind_logic,
        [SQL_NODE_NOT] = bind_logic,
        [SQL_NODE_IS] = sql_bind_predicate,
        [SQL_NODE_DISTINCT] = sql_bind_predicate,
        [SQL_NODE_BETWEEN] = sql_bind_predicate,
        [SQL_NODE_IN] = sql_bind_predicate,
        [SQL_NODE_QUANTIFIED] = sql_bind_predicate,
        [SQL_NODE_CASE] = bind_case,
        [SQL_NODE_CAST] = bind_cast,
        [SQL_NODE_CALL] = sql_bind_call,
        [SQL_NODE_ROW] = bind_row,
        [SQL_NODE_ARRAY] = bind_subquery,
        [SQL_NODE_SUBSCRIPT] = bind_subscript,
        [SQL_NODE_FIELD] = bind_field,
        [SQL_NODE_SUBQUERY] = bind_subquery,
        [SQL_NODE_EXISTS] = bind_subquery,
        [SQL_NODE_ROW_PART] = sql_bind_row_part,
    };
    if (binders[node->kind] == NULL) {
        sql_fail_at(b->context, node->position, SQLSTATE_SYNTAX_ERROR,
                    "%s is not allowed in this context",
                    node->kind == SQL_NODE_DEFAULT ? "DEFAULT" : "this syntax");
    }
    if (binders[node->kind] == NULL ||
        (node->args.count > 0 ? !sql_continue(b->context) : sql_failed(b->context))) {
        return sql_bind_null(b, SQL_UNKNOWN);
    }
    struct sql_expr *e = sql_fold_effects(b, binders[node->kind](b, scope, node));
    if (e->position == 0) {
        e->position = node->position;
    }
    return b->notes != NULL ? sql_note_value(b->notes, node, e) : e;
}

struct sql_expr *sql_bind_clause(struct sql_binder *b, struct sql_scope *scope,
                                 const struct sql_node *node, const char *clause)
{
    struct sql_block *own = scope->block;
    struct sql_block restricted = {.clause = clause};
    scope->block = &restricted;
    struct sql_expr *e = sql_bind_expression(b, scope, node);
    scope->block = own;
    return e;
}
