/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the shifted sums of an aggregation without keys, and derives them in a projection. */
#include "sql/planner/shifted_sums.h"

#include "base/fast_path.h"
#include "sql/types/sql_numeric.h"

enum { SUMS_PER_COLUMN_MIN = 3 };

/* The arguments are the sum, the count, the minimum, and the shifted minimum and maximum. */
static bool shift_sum(struct sql_call *call)
{
    const union sql_value *args = call->args;
    sql_wide total = ((sql_wide)args[3].integer - args[2].integer) * args[1].integer;
    if (call->types[0] == SQL_NUMERIC) {
        call->result.numeric =
            sql_numeric_add(call->arena, args[0].numeric, sql_numeric_of(call->arena, total, 0));
        return !sql_failed(call->context);
    }
    total += args[0].integer;
    if (call->result_type == SQL_NUMERIC) {
        call->result.numeric = sql_numeric_of(call->arena, total, 0);
        return true;
    }
    call->result.integer = (int64_t)total;
    return total == call->result.integer ||
           sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "bigint out of range");
}

static const struct sql_function shifted_sum = {
    "shifted_sum", SQL_ANY, {SQL_ANY, SQL_INT8, SQL_ANY, SQL_ANY, SQL_ANY}, .call = shift_sum};

/* Returns the column to which 'e' adds constants, or NULL. */
static struct sql_expr *shifted_column(struct sql_expr *e)
{
    if (e->type < SQL_INT2 || e->type > SQL_INT8) {
        return NULL;
    }
    if (sql_is_call(e, "cast")) {
        return sql_expr_at(e->args, 0)->type <= e->type ? shifted_column(e->args.items[0]) : NULL;
    }
    bool adds = sql_is_call(e, "+");
    if (e->args.count != 2 || !(adds || sql_is_call(e, "-"))) {
        return e->kind == SQL_EXPR_COLUMN ? e : NULL;
    }
    size_t side = adds && sql_expr_at(e->args, 0)->traits == 0 ? 1 : 0;
    return sql_expr_at(e->args, 1 - side)->traits == 0 ? shifted_column(e->args.items[side]) : NULL;
}

static struct sql_expr *column_of_shifted_sum(const struct sql_plan_call *call)
{
    enum { SIZE_MAX_OF_SUM = 16 };
    const struct sql_expr *e = call->call;
    bool is_plain = sql_is_call(e, "sum") && e->args.count == 1 && e->size <= SIZE_MAX_OF_SUM &&
                    !call->distinct && call->filter == NULL && call->order.count == 0;
    return is_plain && sql_expr_at(e->args, 0)->kind == SQL_EXPR_CALL
               ? shifted_column(e->args.items[0])
               : NULL;
}

static bool has_many_shifted_sums(struct sql_program *p, const struct sql_plan *plan)
{
    struct sql_list columns = {0};
    size_t count = 0;
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        struct sql_expr *column = column_of_shifted_sum(plan->calls.items[i]);
        if (column != NULL && sql_expr_find(columns, column) == SIZE_MAX) {
            sql_list_add(p->arena, &columns, column);
        }
        count += column != NULL ? 1 : 0;
    }
    return count > 0 && count >= (size_t)columns.count * SUMS_PER_COLUMN_MIN;
}

/* Adds a copy of a call to the aggregation, and returns its new result. */
static struct sql_expr *add_copy_of_call(struct sql_program *p, struct sql_plan *plan,
                                         const struct sql_plan_call *call)
{
    struct sql_plan_call *copy = memcpy(sql_take(p->arena, sizeof *call), call, sizeof *call);
    struct sql_expr *result = sql_column_new(p, call->call->function->name, call->call->type);
    copy->results = sql_list_of(p, result, NULL);
    sql_list_add(p->arena, &plan->calls, copy);
    sql_list_add(p->arena, &plan->columns, result);
    return result;
}

static const struct sql_function *basic_aggregate(const char *name, enum sql_type type)
{
    for (size_t i = 0;; i++) {
        CHECK(i < sql_basic_aggregates.count);
        const struct sql_function *f = &sql_basic_aggregates.functions[i];
        if ((f->args[0] == type || f->args[0] == SQL_ANY || f->args[0] == SQL_ANYELEMENT) &&
            strcmp(f->name, name) == 0) {
            return f;
        }
    }
}

/* Returns the result of an aggregate of a column, which is added if it is new. */
static struct sql_expr *shared_result(struct sql_program *p, struct sql_plan *plan,
                                      const char *name, struct sql_expr *column)
{
    const struct sql_function *f = basic_aggregate(name, column->type);
    struct sql_expr *e = sql_call_new(p, f, f->result == SQL_ANYELEMENT ? column->type : f->result,
                                      sql_list_of(p, column, NULL));
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        if (!call->distinct && call->filter == NULL && sql_expr_equal(call->call, e)) {
            return call->results.items[0];
        }
    }
    return add_copy_of_call(p, plan, &(struct sql_plan_call){.call = e});
}

static struct sql_expr *derive_sum(struct sql_program *p, struct sql_plan *plan,
                                   const struct sql_expr *sum, struct sql_expr *column)
{
    static const char *const names[] = {"sum", "count", "min", "min", "max"};
    enum { FIRST_SHIFTED = 3 };
    struct sql_list args = {0};
    for (size_t i = 0; i < SQL_COUNT(names); i++) {
        struct sql_expr *e = shared_result(p, plan, names[i], column);
        if (i >= FIRST_SHIFTED) {
            e = sql_substitute(p, sum->args.items[0], sql_list_of(p, column, NULL),
                               sql_list_of(p, e, NULL));
            CHECK(e != NULL);
        }
        sql_list_add(p->arena, &args, e);
    }
    return sql_call_new(p, &shifted_sum, sum->type, args);
}

struct sql_plan *sql_share_shifted_sums(struct sql_program *p, struct sql_plan *plan)
{
    /* The aggregates decide whether history can answer a query. */
    if (p->arena->context->settings->rewrites_off || p->has_history || p->is_volatile ||
        plan->defined.count + plan->sets.count > 0 || plan->counter != NULL ||
        !has_many_shifted_sums(p, plan) || !fast_path_take(FAST_PATH_SHIFTED_SUMS)) {
        return plan;
    }
    struct sql_plan *below = sql_plan_new(p, SQL_PLAN_AGGREGATE, plan->left, NULL);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        struct sql_expr *column = column_of_shifted_sum(call);
        sql_list_add(p->arena, &plan->defined, call->results.items[0]);
        sql_list_add(p->arena, &plan->values,
                     column != NULL ? derive_sum(p, below, call->call, column)
                                    : add_copy_of_call(p, below, call));
    }
    plan->kind = SQL_PLAN_PROJECT;
    plan->columns = plan->defined;
    plan->calls = (struct sql_list){0};
    plan->left = below;
    return below;
}
