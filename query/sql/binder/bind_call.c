/* SPDX-License-Identifier: Apache-2.0 */
/* Binds function calls. A call of an aggregate, a window function or a set-returning function is
 * collected in the block of its SELECT, and the expression reads the column of its result. */
#include <stdio.h>

#include "sql/binder/binder.h"

struct sql_list sql_bind_order(struct sql_binder *b, struct sql_scope *scope, struct sql_list order)
{
    struct sql_list keys = {0};
    for (uint32_t i = 0; i < order.count; i++) {
        const struct sql_order *item = order.items[i];
        struct sql_sort_key *key = sql_take(b->arena, sizeof *key);
        *key = (struct sql_sort_key){sql_settle(b, sql_bind_expression(b, scope, item->value)),
                                     item->descending, item->nulls_first};
        sql_list_add(b->arena, &keys, key);
    }
    return keys;
}

bool sql_orders_equal(struct sql_list a, struct sql_list b)
{
    for (uint32_t i = 0; i < a.count && i < b.count; i++) {
        const struct sql_sort_key *x = a.items[i];
        const struct sql_sort_key *y = b.items[i];
        if (x->descending != y->descending || x->nulls_first != y->nulls_first ||
            !sql_expr_equal(x->value, y->value)) {
            return false;
        }
    }
    return a.count == b.count;
}

static bool optionals_equal(const struct sql_expr *a, const struct sql_expr *b)
{
    return a == NULL || b == NULL ? a == b : sql_expr_equal(a, b);
}

static bool calls_equal(const struct sql_plan_call *a, const struct sql_plan_call *b)
{
    bool equal = sql_expr_equal(a->call, b->call) && a->distinct == b->distinct &&
                 optionals_equal(a->filter, b->filter) && sql_orders_equal(a->order, b->order) &&
                 a->partition.count == b->partition.count &&
                 memcmp(&a->frame, &b->frame, sizeof a->frame) == 0 &&
                 optionals_equal(a->offsets[0], b->offsets[0]) &&
                 optionals_equal(a->offsets[1], b->offsets[1]);
    for (uint32_t i = 0; equal && i < a->partition.count; i++) {
        equal = sql_expr_equal(a->partition.items[i], b->partition.items[i]);
    }
    return equal && (a->call->traits & SQL_HAS_VOLATILE) == 0;
}

static void check_placement(struct sql_binder *b, const struct sql_block *block,
                            struct sql_plan_call *call, enum sql_trait kind)
{
    const char *what = kind == SQL_HAS_AGGREGATE ? "aggregate" : "window";
    const char *state =
        kind == SQL_HAS_AGGREGATE ? SQLSTATE_GROUPING_ERROR : SQLSTATE_WINDOWING_ERROR;
    uint32_t position = call->call->position;
    unsigned inside = 0;
    sql_call_visit(call, sql_add_traits, &inside);
    if (kind == SQL_HAS_AGGREGATE && (inside & (SQL_HAS_OUTER | SQL_HAS_COLUMN)) == SQL_HAS_OUTER) {
        sql_fail_at(b->context, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "an aggregate over the columns of an outer query is not supported");
    }
    if ((block->allowed & kind) == 0) {
        sql_fail_at(b->context, position,
                    kind == SQL_HAS_SET ? SQLSTATE_FEATURE_NOT_SUPPORTED : state,
                    "%s functions are not allowed in %s",
                    kind == SQL_HAS_SET ? "set-returning" : what, block->clause);
    }
    if (kind == SQL_HAS_SET) {
        return;
    }
    if ((inside & SQL_HAS_SET) != 0) {
        sql_fail_at(b->context, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "%s function calls cannot contain set-returning function calls", what);
    }
    if ((inside & (kind | SQL_HAS_WINDOW)) != 0) {
        sql_fail_at(b->context, position, state, "%s function calls cannot be nested", what);
    }
}

struct sql_expr *sql_collect_call(struct sql_binder *b, struct sql_scope *scope,
                                  struct sql_plan_call *call, enum sql_trait kind)
{
    if (call->call->kind != SQL_EXPR_CALL) {
        return call->call; /* binding has failed, and this is its placeholder */
    }
    struct sql_block *block = scope->block;
    struct sql_list *list = kind == SQL_HAS_AGGREGATE ? &block->aggregates : &block->windows;
    if (kind == SQL_HAS_SET) {
        list = &block->sets;
    }
    check_placement(b, block, call, kind);
    if (list->count >= SQL_LIMIT_COLUMNS) {
        sql_fail_at(b->context, call->call->position, SQLSTATE_STATEMENT_TOO_COMPLEX,
                    "a query may have at most %d different calls of one kind", SQL_LIMIT_COLUMNS);
    }
    for (uint32_t i = 0; i < list->count; i++) {
        const struct sql_plan_call *earlier = list->items[i];
        if (calls_equal(earlier, call)) {
            return earlier->results.items[0];
        }
    }
    struct sql_expr *result =
        sql_column_new(b->program, call->call->function->name, call->call->type);
    result->traits |= (uint8_t)(kind | (call->call->traits & (SQL_HAS_AGGREGATE | SQL_HAS_WINDOW)));
    result->position = call->call->position;
    sql_info(b->program, result)->fields = call->call->function->columns;
    call->results = sql_list_of(b->program, result, NULL);
    sql_list_add(b->arena, list, call);
    return result;
}

/* The timestamp of the row that an expression reads, or NULL. */
static struct sql_expr *time_of_row(struct sql_binder *b, const struct sql_expr *e)
{
    struct sql_expr *found = e->kind == SQL_EXPR_COLUMN ? sql_info(b->program, e)->time : NULL;
    for (uint32_t i = 0; found == NULL && i < e->args.count; i++) {
        found = time_of_row(b, e->args.items[i]);
    }
    return found;
}

/* Adds the implicit time argument of first(value), last(value) and their variants, taken from the
 * value's table. Returns the name of the function to call. */
static const char *add_implicit_time(struct sql_binder *b, const struct sql_node *node,
                                     struct sql_list *args)
{
    static const struct {
        const char *name;
        const char *function;
    } forms[] = {
        {"first", "first value"},
        {"last", "last value"},
        {"first_row", "first"},
        {"last_row", "last"},
        {"firstts", "first time"},
        {"lastts", "last time"},
        {"first_row_ts", "first row time"},
        {"last_row_ts", "last row time"},
    };
    /* In KWDB's last(value, 'time'), the second argument is an upper bound on the rows' times. */
    bool bounded = args->count == 2 && sql_expr_at(*args, 1)->type == SQL_UNKNOWN &&
                   strcmp(node->text, "last") == 0;
    for (size_t i = 0; i < SQL_COUNT(forms) && (args->count == 1 || bounded); i++) {
        if (strcmp(node->text, forms[i].name) != 0) {
            continue;
        }
        struct sql_expr *row_time = time_of_row(b, args->items[0]);
        /* An int8 here is an ordinary table's row id, not a time. */
        if (row_time == NULL || row_time->type == SQL_INT8) {
            sql_fail_at(b->context, node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "%s() with one argument needs a column of a time-series table", node->text);
            sql_hint(b->context, "Name the time: first(value, time) or last(value, time).");
            break;
        }
        sql_list_add(b->arena, args, bounded ? args->items[1] : row_time);
        args->items[1] = row_time;
        return bounded ? "last value until" : forms[i].function;
    }
    return node->text;
}

/* Binds NULLIF, which compares in the common type. Among integers, floats or times, the result
 * keeps the type of the first argument. */
static struct sql_expr *bind_nullif(struct sql_binder *b, struct sql_list args, uint32_t position)
{
    enum sql_type own = sql_expr_at(args, 0)->type;
    enum sql_type type = sql_operand_type(own, sql_expr_at(args, 1)->type);
    for (uint32_t i = 0; i < args.count && type > SQL_UNKNOWN; i++) {
        args.items[i] = sql_coerce(b, args.items[i], type, SQL_CAST_IMPLICIT);
    }
    struct sql_expr *call = sql_resolve(b, "nullif", args, NULL, position);
    bool keeps = own == SQL_FLOAT4 || own == SQL_DATE || own == SQL_TIMESTAMP ||
                 (sql_type_is_integer(own) && type <= SQL_INT8);
    return keeps ? sql_coerce(b, call, own, SQL_CAST_EXPLICIT) : call;
}

/* Converts each (start, interval) period of OVERLAPS to (start, start + interval). */
static void add_period_lengths(struct sql_binder *b, struct sql_list args, uint32_t position)
{
    for (uint32_t i = 1; i < args.count; i += 2) {
        if (sql_expr_at(args, i)->type == SQL_INTERVAL) {
            args.items[i] = sql_bind_operator(b, "+", args.items[i - 1], args.items[i], position);
        }
    }
}

static struct sql_expr *resolve_call(struct sql_binder *b, struct sql_scope *scope,
                                     const struct sql_node *node, struct sql_list order)
{
    struct sql_list args = {0};
    const char **names = NULL;
    for (uint32_t i = 0; i < node->args.count; i++) {
        const struct sql_node *arg = node->args.items[i];
        if (arg->kind == SQL_NODE_NAMED) {
            if (names == NULL) {
                names = sql_new(b->arena, node->args.count + order.count + 1, sizeof *names);
            }
            names[args.count] = arg->text;
            arg = arg->args.items[0];
        }
        struct sql_expr *value = sql_bind_expression(b, scope, arg);
        /* JDBC passes the result of {? = call f(?)} as a parameter of type void. */
        if (value->kind != SQL_EXPR_PARAMETER || value->type != SQL_VOID || node->call != NULL ||
            names != NULL) {
            sql_list_add(b->arena, &args, value);
        }
    }
    for (uint32_t i = 0; node->call != NULL && node->call->within_group && i < order.count; i++) {
        sql_list_add(b->arena, &args, ((struct sql_sort_key *)order.items[i])->value);
    }
    if (strcmp(node->text, "coalesce") == 0 && args.count > 0) {
        return sql_expr_new(b->program, SQL_EXPR_COALESCE, sql_unify(b, args, "COALESCE"), args);
    }
    if (strcmp(node->text, "greatest") == 0 || strcmp(node->text, "least") == 0) {
        sql_unify(b, args, node->text);
    }
    if (strcmp(node->text, "nullif") == 0 && args.count == 2) {
        return bind_nullif(b, args, node->position);
    }
    if (strcmp(node->text, "overlaps") == 0) {
        add_period_lengths(b, args, node->position);
    }
    enum sql_type type = sql_type_of_name(node->text);
    if (type != SQL_NONE && args.count == 1) {
        return sql_coerce(b, args.items[0], type, SQL_CAST_EXPLICIT);
    }
    const char *name = add_implicit_time(b, node, &args);
    return sql_resolve(b, name, args, names, node->position);
}

static void check_clauses(struct sql_binder *b, const struct sql_node *node,
                          const struct sql_call_clauses *c, const struct sql_plan_call *call)
{
    const struct sql_function *f = call->call->function;
    const char *problem = NULL;
    if (f->aggregate == NULL &&
        (c->distinct || c->order.count > 0 || c->filter != NULL || (c->star && c->over == NULL))) {
        problem = "is not an aggregate function";
    } else if (f->aggregate == NULL && (c->over != NULL) != ((f->flags & SQL_WINDOW_ONLY) != 0)) {
        problem = c->over != NULL ? "is not a window function nor an aggregate function"
                                  : "requires an OVER clause";
    } else if (c->within_group != ((f->flags & SQL_ORDERED_SET) != 0)) {
        problem = c->within_group ? "is not an ordered-set aggregate" : "requires WITHIN GROUP";
    } else if (f->aggregate != NULL && call->call->args.count == 0 && !c->star) {
        problem = "requires an argument or *";
    }
    if (problem != NULL) {
        sql_fail_at(b->context, node->position, SQLSTATE_WRONG_OBJECT_TYPE, "%s %s", node->text,
                    problem);
    }
    if (c->over != NULL && (c->distinct || c->order.count > 0)) {
        sql_fail_at(b->context, node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "DISTINCT and ORDER BY are not supported in the call of a window function");
    }
    for (uint32_t i = 0; c->distinct && i < call->order.count; i++) {
        if (sql_expr_find(call->call->args, ((struct sql_sort_key *)call->order.items[i])->value) ==
            SIZE_MAX) {
            sql_fail_at(
                b->context, node->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list");
        }
    }
}

/* Sorts the input of array_agg(DISTINCT x) and similar aggregates. PostgreSQL finds distinct values
 * by sorting, and users rely on that order. */
static void order_distinct_values(struct sql_binder *b, struct sql_plan_call *call)
{
    if (call->distinct && call->order.count == 0 &&
        strstr(call->call->function->name, "_agg") != NULL) {
        struct sql_sort_key *key = sql_new(b->arena, 1, sizeof *key);
        key->value = call->call->args.items[0];
        call->order = sql_list_of(b->program, key, NULL);
    }
}

/* Binds an aggregate over the columns of an outer query, which belongs to that query. Returns NULL
 * for any other call. */
static struct sql_expr *bind_outer_aggregate(struct sql_binder *b, struct sql_scope *scope,
                                             const struct sql_node *node)
{
    struct sql_scope *owner = scope->parent != NULL ? sql_scope_of_aggregate(scope, node) : scope;
    const struct sql_function *f = owner != scope ? sql_function_named(node->text) : NULL;
    if (f == NULL || f->aggregate == NULL || owner->block == NULL) {
        return NULL;
    }
    return sql_capture(b, scope, owner, sql_bind_call(b, owner, node));
}

/* Removes the sort key of an ordered-set aggregate, which needs no sorted input. For DESC, the call
 * switches to the function's "descending" variant. */
static void leave_order_to_aggregate(struct sql_binder *b, struct sql_plan_call *call)
{
    const struct sql_sort_key *key = call->order.count == 1 ? call->order.items[0] : NULL;
    if (key == NULL || ((call->call->function->flags & SQL_CALLED_ON_NULL) != 0 &&
                        key->nulls_first != key->descending)) {
        sql_fail_at(b->context, call->call->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "WITHIN GROUP supports one sort key, with the default place of nulls");
    } else if (key->descending) {
        char name[SQL_LIMIT_NAME_SIZE];
        (void)snprintf(name, sizeof name, "%s descending", call->call->function->name);
        call->call = sql_resolve(b, name, call->call->args, NULL, call->call->position);
    }
    call->order = (struct sql_list){0};
}

struct sql_expr *sql_bind_call(struct sql_binder *b, struct sql_scope *scope,
                               const struct sql_node *node)
{
    static const struct sql_call_clauses none = {0};
    const struct sql_call_clauses *clauses = node->call != NULL ? node->call : &none;
    struct sql_expr *special = node->call == NULL ? sql_bind_fill(b, scope, node) : NULL;
    if (special == NULL) {
        special = bind_outer_aggregate(b, scope, node);
    }
    if (special != NULL) {
        return special;
    }
    struct sql_plan_call call = {.distinct = clauses->distinct,
                                 .order = sql_bind_order(b, scope, clauses->order)};
    call.call = resolve_call(b, scope, node, call.order);
    if (call.call->kind != SQL_EXPR_CALL || sql_failed(b->context)) {
        if (node->call != NULL) {
            sql_fail_at(b->context, node->position, SQLSTATE_WRONG_OBJECT_TYPE,
                        "%s is not an aggregate function", node->text);
        }
        return call.call;
    }
    const struct sql_function *f = call.call->function;
    check_clauses(b, node, clauses, &call);
    order_distinct_values(b, &call);
    b->volatile_count += (f->flags & SQL_VOLATILE) != 0 ? 1 : 0;
    if (strcmp(f->name, "grouping") == 0) {
        check_placement(b, scope->block, &call, SQL_HAS_AGGREGATE);
        call.call->traits |= SQL_HAS_AGGREGATE;
    }
    if ((f->flags & SQL_ORDERED_SET) != 0) {
        leave_order_to_aggregate(b, &call);
    }
    if (sql_failed(b->context) ||
        (f->aggregate == NULL && (f->flags & (SQL_WINDOW_ONLY | SQL_RETURNS_SET)) == 0)) {
        return call.call;
    }
    if (clauses->filter != NULL) {
        call.filter = sql_require(b, sql_bind_clause(b, scope, clauses->filter, "FILTER"), SQL_BOOL,
                                  "FILTER");
    }
    if (clauses->over != NULL) {
        sql_bind_window(b, scope, clauses->over, &call);
    }
    enum sql_trait kind = f->aggregate != NULL ? SQL_HAS_AGGREGATE : SQL_HAS_SET;
    return sql_collect_call(b, scope, memcpy(sql_take(b->arena, sizeof call), &call, sizeof call),
                            clauses->over != NULL ? SQL_HAS_WINDOW : kind);
}
