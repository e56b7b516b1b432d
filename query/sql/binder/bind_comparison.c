/* SPDX-License-Identifier: Apache-2.0 */
/* Binds operators and predicates. Comparisons of rows are expanded into those of their fields. */
#include "sql/binder/binder.h"

static uint8_t comparison_of(const char *name)
{
    for (unsigned i = SQL_LESS; i <= (SQL_EQUAL | SQL_GREATER); i++) {
        if (strcmp(name, sql_comparison_name((uint8_t)i)) == 0) {
            return (uint8_t)i;
        }
    }
    return 0;
}

static struct sql_expr *logic(struct sql_binder *b, enum sql_expr_kind kind, struct sql_expr *first,
                              struct sql_expr *second)
{
    return sql_expr_new(b->program, kind, SQL_BOOL, sql_list_of(b->program, first, second));
}

static enum sql_type comparable_type(struct sql_binder *b, enum sql_type left, enum sql_type right,
                                     const char *name, uint32_t position)
{
    enum sql_type type = sql_operand_type(left, right);
    if (type == SQL_NONE || type == SQL_JSON) {
        sql_fail_at(b->context, position, SQLSTATE_UNDEFINED_FUNCTION,
                    "operator does not exist: %s %s %s", sql_type_name(left), name,
                    sql_type_name(right));
        bool is_epoch = left == SQL_TIMESTAMPTZ && sql_type_category(right) == 'N';
        sql_hint(b->context, is_epoch ? "Convert seconds since 1970 with to_timestamp()."
                                      : "Add an explicit type cast.");
    }
    return type == SQL_UNKNOWN || type == SQL_NONE ? SQL_TEXT : type;
}

static bool are_rows(struct sql_binder *b, const struct sql_expr *left,
                     const struct sql_expr *right, uint32_t position)
{
    if (!sql_is_call(left, "row of") || !sql_is_call(right, "row of")) {
        return false;
    }
    return left->args.count == right->args.count ||
           sql_fail_at(b->context, position, SQLSTATE_SYNTAX_ERROR,
                       "unequal number of entries in row expressions");
}

static bool any_acts(struct sql_list fields)
{
    bool acts = false;
    for (uint32_t i = 0; i < fields.count; i++) {
        acts |= sql_acts_by_row(sql_expr_at(fields, i)->traits);
    }
    return acts;
}

/* Binds <, <=, > or >= between two rows without evaluating any field twice. COALESCE finds the
 * first unequal pair, and CASE turns its difference into the result. */
static struct sql_expr *order_rows_once(struct sql_binder *b, const char *name,
                                        struct sql_list left, struct sql_list right,
                                        uint32_t position)
{
    enum { ALL_EQUAL = 2 };
    static const int outcomes[][2] = {{-1, SQL_LESS}, {ALL_EQUAL, SQL_EQUAL}, {1, SQL_GREATER}};
    struct sql_list differences = {0};
    for (uint32_t i = 0; i < left.count; i++) {
        enum sql_type type = comparable_type(b, sql_expr_at(left, i)->type,
                                             sql_expr_at(right, i)->type, name, position);
        struct sql_list pair =
            sql_list_of(b->program, sql_coerce(b, left.items[i], type, SQL_CAST_IMPLICIT),
                        sql_coerce(b, right.items[i], type, SQL_CAST_IMPLICIT));
        sql_list_add(b->arena, &differences, sql_resolve(b, "difference of", pair, NULL, position));
    }
    sql_list_add(b->arena, &differences, sql_bind_integer(b, SQL_INT4, ALL_EQUAL));
    struct sql_list args = sql_list_of(
        b->program, sql_expr_new(b->program, SQL_EXPR_COALESCE, SQL_INT4, differences), NULL);
    for (size_t i = 0; i < SQL_COUNT(outcomes); i++) {
        sql_list_add(b->arena, &args, sql_bind_integer(b, SQL_INT4, outcomes[i][0]));
        sql_list_add(b->arena, &args,
                     sql_bind_integer(b, SQL_BOOL, (comparison_of(name) & outcomes[i][1]) != 0));
    }
    sql_list_add(b->arena, &args, sql_bind_null(b, SQL_BOOL));
    return sql_expr_new(b->program, SQL_EXPR_CASE, SQL_BOOL, args);
}

static struct sql_expr *compare_rows(struct sql_binder *b, const char *name, struct sql_list left,
                                     struct sql_list right, uint32_t position)
{
    uint8_t comparison = comparison_of(name);
    if (comparison == SQL_EQUAL || comparison == (SQL_LESS | SQL_GREATER)) {
        struct sql_list fields = {0};
        for (uint32_t i = 0; i < left.count; i++) {
            sql_list_add(b->arena, &fields,
                         sql_bind_operator(b, name, left.items[i], right.items[i], position));
        }
        return sql_expr_new(b->program, comparison == SQL_EQUAL ? SQL_EXPR_AND : SQL_EXPR_OR,
                            SQL_BOOL, fields);
    }
    if (any_acts(left) || any_acts(right)) {
        return order_rows_once(b, name, left, right, position);
    }
    /* The first field that is unequal or null decides. */
    struct sql_list steps = {0};
    for (uint32_t i = 0; i < left.count; i++) {
        if (i + 1 < left.count) {
            sql_list_add(b->arena, &steps,
                         logic(b, SQL_EXPR_COALESCE,
                               sql_bind_operator(b, "<>", left.items[i], right.items[i], position),
                               sql_bind_integer(b, SQL_BOOL, 1)));
        }
        sql_list_add(b->arena, &steps,
                     sql_bind_operator(b, name, left.items[i], right.items[i], position));
    }
    struct sql_expr *e = sql_expr_new(b->program, SQL_EXPR_CASE, SQL_BOOL, steps);
    /* A scan can use the bound on the first field, as in paging by (time, host) > (...). */
    const char *bound = (comparison & SQL_LESS) != 0 ? "<=" : ">=";
    return (sql_expr_at(steps, 0)->traits & SQL_HAS_VOLATILE) != 0
               ? e
               : logic(b, SQL_EXPR_AND,
                       sql_bind_operator(b, bound, left.items[0], right.items[0], position), e);
}

struct sql_expr *sql_bind_operator(struct sql_binder *b, const char *name, struct sql_expr *left,
                                   struct sql_expr *right, uint32_t position)
{
    uint8_t comparison = comparison_of(name);
    if (comparison == 0) {
        if (name[1] == 0 && sql_operand_type(left->type, right->type) == SQL_FLOAT8) {
            left = sql_coerce(b, left, SQL_FLOAT8, SQL_CAST_IMPLICIT);
            right = sql_coerce(b, right, SQL_FLOAT8, SQL_CAST_IMPLICIT);
        }
        return sql_resolve(b, name, sql_list_of(b->program, left, right), NULL, position);
    }
    if (are_rows(b, left, right, position)) {
        return compare_rows(b, name, left->args, right->args, position);
    }
    enum sql_type type = comparable_type(b, left->type, right->type, name, position);
    left = sql_coerce(b, left, type, SQL_CAST_IMPLICIT);
    right = sql_coerce(b, right, type, SQL_CAST_IMPLICIT);
    /* Put the operand that reads a column on the left, which is the form that the optimizer looks
     * for. */
    bool swap = (left->traits & SQL_HAS_COLUMN) == 0 && (right->traits & SQL_HAS_COLUMN) != 0 &&
                !(b->program->has_effects && (left->traits & SQL_HAS_VOLATILE) != 0);
    struct sql_expr *e = logic(b, SQL_EXPR_COMPARE, swap ? right : left, swap ? left : right);
    e->comparison = swap ? sql_mirror_comparison(comparison) : comparison;
    return e;
}

/* The fields of a row constructor keep the type unknown until they meet the other operand. */
static struct sql_expr *bind_operand(struct sql_binder *b, struct sql_scope *scope,
                                     const struct sql_node *node)
{
    if (node->kind != SQL_NODE_ROW || node->args.count == 0) {
        return sql_bind_expression(b, scope, node);
    }
    return sql_call_new(b->program, sql_function_named("row of"), SQL_RECORD,
                        sql_bind_fields(b, scope, node));
}

static struct sql_expr *bind_distinct(struct sql_binder *b, struct sql_expr *left,
                                      struct sql_expr *right, uint32_t position)
{
    if (are_rows(b, left, right, position)) {
        struct sql_list fields = {0};
        for (uint32_t i = 0; i < left->args.count; i++) {
            sql_list_add(b->arena, &fields,
                         bind_distinct(b, left->args.items[i], right->args.items[i], position));
        }
        return sql_expr_new(b->program, SQL_EXPR_OR, SQL_BOOL, fields);
    }
    enum sql_type type = comparable_type(b, left->type, right->type, "=", position);
    return sql_resolve(b, "is distinct",
                       sql_list_of(b->program, sql_coerce(b, left, type, SQL_CAST_IMPLICIT),
                                   sql_coerce(b, right, type, SQL_CAST_IMPLICIT)),
                       NULL, position);
}

static struct sql_expr *bind_is(struct sql_binder *b, struct sql_expr *value,
                                const struct sql_node *node)
{
    /* A row IS NULL if all its fields are, and IS NOT NULL if none is. */
    if (node->text[0] == 'n' && value->type == SQL_RECORD) {
        return sql_resolve(b, node->is_negated ? "any field is null" : "all fields are null",
                           sql_list_of(b->program, value, NULL), NULL, node->position);
    }
    if (node->text[0] == 'n') {
        return logic(b, SQL_EXPR_IS_NULL, value, NULL);
    }
    value = sql_require(b, value, SQL_BOOL, "IS");
    if (node->text[0] == 'u') {
        return logic(b, SQL_EXPR_IS_NULL, value, NULL);
    }
    return logic(b, SQL_EXPR_COALESCE,
                 node->text[0] == 't' ? value : logic(b, SQL_EXPR_NOT, value, NULL),
                 sql_bind_integer(b, SQL_BOOL, 0));
}

static struct sql_expr *between(struct sql_binder *b, struct sql_expr *value, struct sql_expr *low,
                                struct sql_expr *high, uint32_t position)
{
    return logic(b, SQL_EXPR_AND, sql_bind_operator(b, ">=", value, low, position),
                 sql_bind_operator(b, "<=", value, high, position));
}

static struct sql_expr *quantify(struct sql_binder *b, const struct sql_node *node,
                                 struct sql_expr *left, struct sql_expr *array)
{
    const char *name = node->text != NULL ? node->text : "=";
    enum sql_type element =
        array->type == SQL_UNKNOWN ? SQL_UNKNOWN : sql_type_element(array->type);
    const struct sql_function *function = NULL;
    if (element == SQL_NONE || left->type >= SQL_ARRAY) {
        sql_fail_at(b->context, node->position, SQLSTATE_WRONG_OBJECT_TYPE,
                    "ANY and ALL need a value on the left and an array on the right");
    }
    if (comparison_of(name) != 0) {
        element = comparable_type(b, left->type, element, name, node->position);
        left = sql_coerce(b, left, element, SQL_CAST_IMPLICIT);
    } else {
        struct sql_expr *call =
            sql_resolve(b, name, sql_list_of(b->program, left, sql_bind_null(b, element)), NULL,
                        node->position);
        if (call->kind != SQL_EXPR_CALL || call->type != SQL_BOOL) {
            sql_fail_at(b->context, node->position, SQLSTATE_WRONG_OBJECT_TYPE,
                        "ANY and ALL need an operator that yields boolean");
            return call;
        }
        function = call->function;
        left = call->args.items[0];
        element = sql_expr_at(call->args, 1)->type;
    }
    array = sql_type_element(array->type) == element
                ? array
                : sql_coerce(b, array, SQL_ARRAY_OF(element), SQL_CAST_IMPLICIT);
    struct sql_expr *e = logic(b, node->is_for_all ? SQL_EXPR_ALL : SQL_EXPR_ANY, left, array);
    e->comparison = comparison_of(name);
    e->function = function;
    return e;
}

/* --- IN with a list --- */

static enum sql_type type_of_items(enum sql_type left, struct sql_list items,
                                   enum sql_type (*combine)(enum sql_type, enum sql_type))
{
    enum sql_type type = left;
    for (uint32_t i = 0; i < items.count && type != SQL_NONE; i++) {
        type = combine(type, sql_expr_at(items, i)->type);
    }
    return type == SQL_UNKNOWN || type == SQL_VARCHAR ? SQL_TEXT : type;
}

static struct sql_expr *match_array(struct sql_binder *b, const struct sql_node *node,
                                    struct sql_expr *left, struct sql_list items)
{
    enum sql_type type = type_of_items(left->type, items, sql_common_type);
    for (uint32_t i = 0; i < items.count; i++) {
        items.items[i] = sql_coerce(b, items.items[i], type, SQL_CAST_IMPLICIT);
    }
    return quantify(b, node, left, sql_resolve(b, "array of", items, NULL, node->position));
}

/* Binds IN as an OR of one equality for each item. 'first' is an optional condition that is tested
 * before them. */
static struct sql_expr *match_each(struct sql_binder *b, const struct sql_node *node,
                                   struct sql_expr *left, struct sql_list items,
                                   struct sql_expr *first)
{
    struct sql_list tests = sql_list_of(b->program, first, NULL);
    for (uint32_t i = 0; i < items.count; i++) {
        sql_list_add(b->arena, &tests,
                     sql_bind_operator(b, "=", left, items.items[i], node->position));
    }
    return tests.count == 1 ? tests.items[0]
                            : sql_expr_new(b->program, SQL_EXPR_OR, SQL_BOOL, tests);
}

/* Whether comparing with one array of all items gives the same result as a separate = for each
 * item. */
static bool compare_alike(enum sql_type left, struct sql_list items)
{
    enum sql_type type = type_of_items(left, items, sql_common_type);
    bool alike = true;
    for (uint32_t i = 0; i < items.count; i++) {
        alike &= sql_operand_type(left, sql_expr_at(items, i)->type) == type;
    }
    return alike || sql_type_is_integer(type) || type == SQL_NUMERIC;
}

/* Gives untyped operands of IN the widest type of the list, where a single comparison could infer
 * too narrow a type. That applies to a parameter on the left, and to an operand that is compared
 * with an integer. */
static void type_unknowns(struct sql_binder *b, struct sql_list args, enum sql_type widest)
{
    const struct sql_expr *left = args.items[0];
    bool types_left = left->kind == SQL_EXPR_PARAMETER;
    for (uint32_t i = 1; i < args.count; i++) {
        types_left |= sql_type_is_integer(sql_expr_at(args, i)->type);
    }
    for (uint32_t i = 0; i < args.count; i++) {
        if (sql_expr_at(args, i)->type == SQL_UNKNOWN &&
            (i == 0 ? types_left : sql_type_is_integer(left->type))) {
            args.items[i] = sql_coerce(b, args.items[i], widest, SQL_CAST_IMPLICIT);
        }
    }
}

/* Binds IN with a list. As in PostgreSQL, two or more items that read no column are tested first,
 * as one array. For each other item, the left side is evaluated again and compared with =. If
 * neither types nor side effects can show the difference, all items form one array. */
static struct sql_expr *bind_in(struct sql_binder *b, const struct sql_node *node,
                                struct sql_list args)
{
    struct sql_expr *left = args.items[0];
    struct sql_list items = {args.items + 1, args.count - 1, args.count - 1};
    enum sql_type widest = type_of_items(left->type, items, sql_widest_type);
    if (widest == SQL_NONE || sql_type_storage(widest) == SQL_AS_ARRAY || items.count == 1) {
        return match_each(b, node, left, items, NULL);
    }
    if (!(any_acts(args) && b->notes == NULL) && compare_alike(left->type, items)) {
        return match_array(b, node, left, items);
    }
    type_unknowns(b, args, widest);
    left = args.items[0];
    struct sql_list fixed = {0};
    struct sql_list varying = {0};
    for (uint32_t i = 0; i < items.count; i++) {
        struct sql_expr *item = items.items[i];
        sql_list_add(b->arena, (item->traits & SQL_HAS_COLUMN) != 0 ? &varying : &fixed, item);
    }
    return fixed.count > 1 ? match_each(b, node, left, varying, match_array(b, node, left, fixed))
                           : match_each(b, node, left, items, NULL);
}

/* --- subqueries --- */

/* Casts the subquery's column to the comparison type. Casting the array of its results instead
 * would keep the planner from joining on the column. */
static void widen_column(struct sql_binder *b, struct sql_subquery *subquery,
                         const struct sql_node *node, enum sql_type other)
{
    enum sql_type own = subquery->column->type;
    enum sql_type type = sql_operand_type(other, own);
    if (b->notes == NULL && type != own && type > SQL_UNKNOWN && type < SQL_JSON &&
        comparison_of(node->text != NULL ? node->text : "=") != 0) {
        struct sql_expr *value = sql_coerce(b, subquery->column, type, SQL_CAST_IMPLICIT);
        struct sql_result r = sql_project(b, subquery->plan, sql_list_of(b->program, value, NULL),
                                          (struct sql_list){0});
        subquery->plan = r.plan;
        subquery->column = r.columns.items[0];
    }
}

/* Binds IN, ANY or ALL over a subquery. The subquery's rows become an array, which holds records if
 * there are several columns. */
static struct sql_expr *quantify_subquery(struct sql_binder *b, struct sql_scope *scope,
                                          const struct sql_node *node, struct sql_expr *left)
{
    struct sql_subquery *subquery = sql_new(b->arena, 1, sizeof *subquery);
    struct sql_result result = sql_bind_subquery(b, scope, node->select, subquery);
    struct sql_list fields =
        sql_is_call(left, "row of") ? left->args : sql_list_of(b->program, left, NULL);
    if (fields.count != result.columns.count) {
        sql_fail_at(b->context, node->position, SQLSTATE_SYNTAX_ERROR,
                    "subquery has too %s columns",
                    fields.count < result.columns.count ? "many" : "few");
    }
    if (sql_failed(b->context)) {
        return sql_bind_null(b, SQL_BOOL);
    }
    subquery->kind = SQL_SUBQUERY_ARRAY;
    subquery->column = result.columns.items[0];
    left = fields.items[0];
    if (fields.count > 1) {
        struct sql_list values = {0};
        for (uint32_t i = 0; i < fields.count; i++) {
            enum sql_type type =
                comparable_type(b, sql_expr_at(fields, i)->type,
                                sql_expr_at(result.columns, i)->type, node->text, node->position);
            fields.items[i] = sql_coerce(b, fields.items[i], type, SQL_CAST_IMPLICIT);
            sql_list_add(b->arena, &values,
                         sql_coerce(b, result.columns.items[i], type, SQL_CAST_IMPLICIT));
        }
        left = sql_resolve(b, "row of", fields, NULL, node->position);
        result = sql_project(
            b, result.plan,
            sql_list_of(b->program, sql_resolve(b, "row of", values, NULL, node->position), NULL),
            (struct sql_list){0});
        subquery->plan = result.plan;
        subquery->column = result.columns.items[0];
    }
    widen_column(b, subquery, node, left->type);
    if (subquery->column->type >= SQL_ARRAY) {
        sql_fail_at(b->context, node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "ANY and ALL over a column of arrays are not supported");
    }
    return quantify(b, node, left,
                    sql_subquery_expr(b, subquery, SQL_ARRAY_OF(subquery->column->type)));
}

/* Rewrites an expression of 'scope' for use inside the subquery that is being bound. Calls that
 * have or observe side effects move into the subquery. Everything else is passed to it as an
 * argument. */
static struct sql_expr *move_inside(struct sql_binder *b, struct sql_scope *scope,
                                    struct sql_expr *e)
{
    if (e->traits == 0) {
        return e;
    }
    if (e->kind == SQL_EXPR_SUBQUERY || (e->traits & (SQL_HAS_EFFECT | SQL_HAS_OBSERVER)) == 0) {
        return sql_capture(b, scope, scope, e);
    }
    struct sql_list args = {0};
    for (uint32_t i = 0; i < e->args.count; i++) {
        sql_list_add(b->arena, &args, move_inside(b, scope, e->args.items[i]));
    }
    return sql_expr_with(b->program, e, args);
}

/* Makes a scalar subquery that computes 'value' from the row of its plan. */
static struct sql_expr *select_value(struct sql_binder *b, struct sql_subquery *subquery,
                                     struct sql_expr *value)
{
    struct sql_result r =
        sql_project(b, subquery->plan, sql_list_of(b->program, value, NULL), (struct sql_list){0});
    subquery->plan = r.plan;
    subquery->column = r.columns.items[0];
    return sql_subquery_expr(b, subquery, value->type);
}

/* Binds (a, b) = (SELECT x, y). The subquery's row becomes a record, which is split into fields
 * again. That runs a correlated subquery once for each field, so if it has side effects, the
 * comparison moves into the subquery instead. */
static struct sql_expr *compare_with_subquery(struct sql_binder *b, struct sql_scope *scope,
                                              const struct sql_node *node, struct sql_expr *left)
{
    const struct sql_node *right = node->args.items[1];
    struct sql_subquery *subquery = sql_new(b->arena, 1, sizeof *subquery);
    struct sql_result result = sql_bind_subquery(b, scope, right->select, subquery);
    if (result.columns.count == 0) {
        sql_fail_at(b->context, right->position, SQLSTATE_SYNTAX_ERROR,
                    "subquery has too few columns");
        return sql_bind_null(b, SQL_BOOL);
    }
    struct sql_expr *row = sql_resolve(b, "row of", result.columns, NULL, right->position);
    struct sql_correlation *c = &subquery->correlation;
    if ((c->effects & SQL_HAS_EFFECT) != 0 && c->args.count > 0 && b->notes == NULL &&
        comparison_of(node->text) != 0) {
        struct sql_list inside = {0};
        scope->capture = c;
        for (uint32_t i = 0; i < left->args.count; i++) {
            sql_list_add(b->arena, &inside, move_inside(b, scope, left->args.items[i]));
        }
        scope->capture = NULL;
        c->effects |= (uint16_t)(left->traits & SQL_HAS_OBSERVER);
        left = sql_expr_with(b->program, left, inside);
        return select_value(b, subquery,
                            sql_bind_operator(b, node->text, left, row, node->position));
    }
    struct sql_expr *record = select_value(b, subquery, row);
    struct sql_list fields = {0};
    for (uint32_t i = 0; i < result.columns.count; i++) {
        sql_list_add(b->arena, &fields,
                     sql_record_field(b, record, i, sql_expr_at(result.columns, i)->type));
    }
    row = sql_resolve(b, "row of", fields, NULL, right->position);
    return sql_bind_operator(b, node->text, left, row, node->position);
}

struct sql_expr *sql_bind_predicate(struct sql_binder *b, struct sql_scope *scope,
                                    const struct sql_node *node)
{
    struct sql_list args =
        sql_list_of(b->program, bind_operand(b, scope, node->args.items[0]), NULL);
    for (uint32_t i = 1; i < node->args.count; i++) {
        const struct sql_node *arg = node->args.items[i];
        if (node->kind == SQL_NODE_OPERATOR && arg->kind == SQL_NODE_SUBQUERY &&
            sql_is_call(args.items[0], "row of")) {
            return compare_with_subquery(b, scope, node, args.items[0]);
        }
        sql_list_add(b->arena, &args, bind_operand(b, scope, arg));
    }
    struct sql_expr *left = args.items[0];
    if (node->kind == SQL_NODE_IS) {
        return bind_is(b, left, node);
    }
    if (node->kind == SQL_NODE_IN) {
        return bind_in(b, node, args);
    }
    if (args.count == 1) {
        return node->kind == SQL_NODE_OPERATOR
                   ? sql_resolve(b, node->text, args, NULL, node->position)
                   : quantify_subquery(b, scope, node, left);
    }
    struct sql_expr *right = args.items[1];
    if (node->kind == SQL_NODE_OPERATOR) {
        return sql_bind_operator(b, node->text, left, right, node->position);
    }
    if (node->kind == SQL_NODE_DISTINCT) {
        return bind_distinct(b, left, right, node->position);
    }
    if (node->kind == SQL_NODE_QUANTIFIED) {
        return quantify(b, node, left, right);
    }
    struct sql_expr *e = between(b, left, right, args.items[2], node->position);
    return node->is_symmetric
               ? logic(b, SQL_EXPR_OR, e, between(b, left, args.items[2], right, node->position))
               : e;
}
