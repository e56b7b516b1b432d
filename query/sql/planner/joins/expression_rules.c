/* SPDX-License-Identifier: Apache-2.0 */
/* The properties of expressions that decide whether a rewrite may move them. */
#include "sql/core/sql_guard.h"
#include "sql/planner/joins/join_planning.h"
#include "sql/types/sql_numeric.h"

struct sql_expr *sql_compare_new(struct sql_program *p, uint8_t comparison, struct sql_expr *left,
                                 struct sql_expr *right)
{
    struct sql_expr *e = sql_expr_new(p, SQL_EXPR_COMPARE, SQL_BOOL, sql_list_of(p, left, right));
    e->comparison = comparison;
    return e;
}

struct sql_expr *sql_connect(struct sql_program *p, enum sql_expr_kind kind, struct sql_list args)
{
    return args.count == 1 ? args.items[0] : sql_expr_new(p, kind, SQL_BOOL, args);
}

/* --- searching --- */

struct search {
    sql_expr_test *test;
    const void *context;
    bool is_found;
};

bool sql_expr_has(const struct sql_expr *e, sql_expr_test *test, const void *context)
{
    sql_charge(SQL_WORK_STEP);
    bool has = test(e, context) ||
               (e->kind == SQL_EXPR_SUBQUERY && sql_tree_has(e->subquery->plan, test, context));
    for (uint32_t i = 0; !has && i < e->args.count; i++) {
        has = sql_expr_has(e->args.items[i], test, context);
    }
    return has;
}

static void search_expression(void *context, struct sql_expr **e)
{
    struct search *s = context;
    s->is_found = s->is_found || sql_expr_has(*e, s->test, s->context);
}

bool sql_tree_has(const struct sql_plan *plan, sql_expr_test *test, const void *context)
{
    if (plan == NULL) {
        return false;
    }
    struct search s = {test, context, false};
    sql_plan_visit((struct sql_plan *)(uintptr_t)plan, search_expression, &s);
    for (uint32_t i = 0; i < plan->calls.count && !s.is_found; i++) {
        s.is_found = test(((const struct sql_plan_call *)plan->calls.items[i])->call, context);
    }
    bool owns_query = plan->kind == SQL_PLAN_WITH;
    return s.is_found || sql_tree_has(plan->left, test, context) ||
           sql_tree_has(plan->right, test, context) ||
           (owns_query && sql_tree_has(plan->shared->plan, test, context));
}

bool sql_reads_any(const struct sql_expr *e, struct sql_list columns)
{
    bool reads = e->kind == SQL_EXPR_COLUMN && sql_expr_find(columns, e) != SIZE_MAX;
    for (uint32_t i = 0; !reads && i < e->args.count && (e->traits & SQL_HAS_COLUMN) != 0; i++) {
        reads = sql_reads_any(e->args.items[i], columns);
    }
    return reads;
}

/* --- volatile functions --- */

/* Whether the tree reads a WITH query in a statement with side effects. Reading may trigger those
 * effects, so the tree must not be moved. */
static bool reads_acting_query(const struct sql_program *p, const struct sql_plan *plan)
{
    return p->has_effects && plan != NULL &&
           (plan->kind == SQL_PLAN_SHARED || reads_acting_query(p, plan->left) ||
            reads_acting_query(p, plan->right));
}

static bool is_unstable_part(const struct sql_expr *e, const void *program)
{
    return (e->traits & (SQL_HAS_VOLATILE | SQL_HAS_EFFECT | SQL_HAS_OBSERVER)) != 0 ||
           (e->kind == SQL_EXPR_SUBQUERY && reads_acting_query(program, e->subquery->plan));
}

bool sql_is_unstable(const struct sql_program *p, const struct sql_expr *e)
{
    return p->is_volatile && sql_expr_has(e, is_unstable_part, p);
}

bool sql_tree_is_unstable(const struct sql_program *p, const struct sql_plan *plan)
{
    return p->is_volatile &&
           (sql_tree_has(plan, is_unstable_part, p) || reads_acting_query(p, plan));
}

/* --- errors --- */

static bool is_among(const char *name, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool cast_may_fail(const struct sql_expr *cast)
{
    enum sql_type from = sql_expr_at(cast->args, 0)->type;
    enum sql_type to = cast->type;
    bool widens = from >= SQL_INT2 && from <= to && to <= SQL_FLOAT8;
    bool keeps_time =
        from >= SQL_DATE && from <= SQL_TIMESTAMPTZ && to >= SQL_DATE && to <= SQL_TIMESTAMPTZ;
    bool prints = to >= SQL_TEXT && to <= SQL_BPCHAR;
    return cast->modifier >= 0 || !(widens || keeps_time || prints);
}

static bool is_positive_constant(const struct sql_expr *e)
{
    while (sql_is_call(e, "cast") && !cast_may_fail(e)) {
        e = e->args.items[0];
    }
    if (e->kind != SQL_EXPR_CONSTANT || e->constant.null) {
        return false;
    }
    if (e->type == SQL_NUMERIC) {
        return sql_numeric_real(e->constant.value.numeric) > 0;
    }
    if (e->type == SQL_FLOAT4 || e->type == SQL_FLOAT8) {
        return e->constant.value.real > 0;
    }
    return sql_type_is_integer(e->type) && e->constant.value.integer > 0;
}

static bool varies_only_at(const struct sql_expr *call, uint32_t index)
{
    for (uint32_t i = 0; i < call->args.count; i++) {
        if (i != index && (sql_expr_at(call->args, i)->traits & SQL_VARIES) != 0) {
            return false;
        }
    }
    return true;
}

static bool call_may_fail(const struct sql_expr *e)
{
    static const char *const total[] = {
        "+",      "-",        "*",           "||",          "abs",   "lower", "upper",    "length",
        "btrim",  "ltrim",    "rtrim",       "left",        "right", "least", "greatest", "nullif",
        "row of", "array of", "is distinct", "starts_with", "floor", "ceil"};
    /* These fail only for a bad pattern, position or unit, which is then bad for every row. */
    static const char *const of_first[] = {"~~", "~~*", "!~~",   "!~~*",      "~",     "~*",
                                           "!~", "!~*", "round", "substring", "substr"};
    static const char *const of_second[] = {"extract", "date_part", "date_trunc", "date_bin",
                                            "time_bucket"};
    const char *name = e->function->name;
    if (sql_is_call(e, "cast")) {
        return cast_may_fail(e);
    }
    if (sql_is_call(e, "/") || sql_is_call(e, "%")) {
        return !is_positive_constant(e->args.items[e->args.count - 1]);
    }
    if (e->args.count > 0 && sql_expr_at(e->args, 0)->type >= SQL_JSON && e->type != SQL_BOOL &&
        !sql_is_call(e, "row of") && !sql_is_call(e, "array of")) {
        /* On JSON, network addresses and arrays, even the functions listed above can fail. */
        return true;
    }
    return !is_among(name, total, SQL_COUNT(total)) &&
           !(is_among(name, of_first, SQL_COUNT(of_first)) && varies_only_at(e, 0)) &&
           !(is_among(name, of_second, SQL_COUNT(of_second)) && varies_only_at(e, 1));
}

static bool call_may_overflow(const struct sql_expr *e, enum sql_overflows counted)
{
    static const char *const names[] = {"+", "-", "*", "abs"};
    bool is_inner_integer = e->type <= SQL_INT8 && (e->traits & SQL_HAS_OUTER) == 0;
    return (counted == SQL_OVERFLOWS_ALL || (counted == SQL_OVERFLOWS_INNER && is_inner_integer)) &&
           e->type != SQL_NUMERIC && is_among(e->function->name, names, SQL_COUNT(names));
}

struct failure_search {
    enum sql_overflows counted;
    bool is_found;
};

static void note_failure(void *context, struct sql_expr **e)
{
    struct failure_search *s = context;
    s->is_found = s->is_found || sql_may_fail_with(*e, s->counted);
}

static const struct sql_plan *below_projections(const struct sql_plan *plan)
{
    while (plan->kind == SQL_PLAN_PROJECT) {
        plan = plan->left;
    }
    return plan;
}

bool sql_plan_may_fail(const struct sql_plan *plan, enum sql_overflows counted)
{
    if (plan == NULL) {
        return false;
    }
    bool may = plan->kind == SQL_PLAN_RECURSIVE ||
               (plan->kind == SQL_PLAN_SHARED &&
                below_projections(plan->shared->plan)->kind == SQL_PLAN_RECURSIVE) ||
               (plan->kind == SQL_PLAN_EXPAND &&
                (sql_plan_traits((struct sql_plan *)(uintptr_t)plan) & SQL_VARIES) != 0);
    /* A single correlated equality directly above a scan is evaluated for every row anyway, so
     * unnesting adds no new overflow. */
    bool sees_all = counted == SQL_OVERFLOWS_INNER && plan->kind == SQL_PLAN_FILTER &&
                    plan->left->kind == SQL_PLAN_SCAN && plan->conditions.count == 1 &&
                    sql_is_equality(plan->conditions.items[0]) &&
                    (sql_expr_at(plan->conditions, 0)->traits & SQL_HAS_OUTER) != 0;
    struct failure_search s = {sees_all ? SQL_OVERFLOWS_NONE : counted, may};
    sql_plan_visit((struct sql_plan *)(uintptr_t)plan, note_failure, &s);
    return s.is_found || sql_plan_may_fail(plan->left, counted) ||
           sql_plan_may_fail(plan->right, counted) ||
           (plan->kind == SQL_PLAN_WITH && sql_plan_may_fail(plan->shared->plan, counted));
}

static bool subquery_may_fail(const struct sql_subquery *q, enum sql_overflows counted)
{
    const struct sql_plan *top = below_projections(q->plan);
    int64_t limit = 0;
    bool has_one_row =
        (top->kind == SQL_PLAN_AGGREGATE && top->values.count + top->sets.count == 0) ||
        (top->kind == SQL_PLAN_LIMIT && top->order.count == 0 && sql_constant_limit(top, &limit) &&
         limit <= 1);
    return (q->kind == SQL_SUBQUERY_SCALAR && !has_one_row) || sql_plan_may_fail(q->plan, counted);
}

bool sql_may_fail_with(const struct sql_expr *e, enum sql_overflows counted)
{
    sql_charge(SQL_WORK_STEP);
    if ((e->traits & SQL_VARIES) == 0) {
        return false;
    }
    bool is_quantified = e->kind == SQL_EXPR_ANY || e->kind == SQL_EXPR_ALL;
    bool may = (e->kind == SQL_EXPR_SUBQUERY && subquery_may_fail(e->subquery, counted)) ||
               (e->kind == SQL_EXPR_CALL && (call_may_fail(e) || call_may_overflow(e, counted))) ||
               (is_quantified && e->function != NULL);
    for (uint32_t i = 0; !may && i < e->args.count; i++) {
        may = sql_may_fail_with(e->args.items[i], counted);
    }
    return may;
}

/* --- nulls --- */

static bool becomes_null(const struct sql_expr *e, struct sql_list columns)
{
    if (e->kind == SQL_EXPR_COLUMN) {
        return sql_expr_find(columns, e) != SIZE_MAX;
    }
    bool is_strict = e->kind == SQL_EXPR_COMPARE || e->kind == SQL_EXPR_NOT ||
                     (e->kind == SQL_EXPR_CALL && (e->function->flags & SQL_CALLED_ON_NULL) == 0);
    for (uint32_t i = 0; is_strict && i < e->args.count; i++) {
        if (becomes_null(e->args.items[i], columns)) {
            return true;
        }
    }
    return false;
}

bool sql_rejects_nulls(const struct sql_expr *e, struct sql_list columns)
{
    if (e->kind == SQL_EXPR_AND || e->kind == SQL_EXPR_OR) {
        uint32_t count = 0;
        for (uint32_t i = 0; i < e->args.count; i++) {
            count += sql_rejects_nulls(e->args.items[i], columns) ? 1 : 0;
        }
        return count > 0 && (e->kind == SQL_EXPR_AND || count == e->args.count);
    }
    if (e->kind == SQL_EXPR_NOT && sql_expr_at(e->args, 0)->kind == SQL_EXPR_IS_NULL) {
        return becomes_null(sql_expr_at(e->args, 0)->args.items[0], columns);
    }
    return becomes_null(e->kind == SQL_EXPR_ANY ? e->args.items[0] : e, columns);
}
