/* SPDX-License-Identifier: Apache-2.0 */
/* Solves an inequality on a difference for its operands, so that a range join can search by them.
 *
 *   x - y <= d        gives   x <= about y + d
 *   x - y >= d        gives   y <= about x - d
 *   abs(x - y) <= d   gives   x <= about y + d   and   y <= about x + d
 *
 * A difference of times may be inside extract(epoch FROM ...). "About" is a function that rounds
 * upward with a margin and never overflows, so the result holds however the difference rounds. */
#include <math.h>

#include "sql/planner/joins/range_bounds.h"

static const double relative_margin = 1e-6; /* covers the rounding of float4 */
static const double time_margin_ns = 1000;  /* extract() may round to microseconds */
static const double step_max = 1e30;        /* beyond all times, and within sql_wide */

static bool is_number(enum sql_type type)
{
    return type >= SQL_INT2 && type <= SQL_FLOAT8;
}

/* --- the function --- */

/* An interval gives its seconds. */
static double real_of(enum sql_type type, union sql_value value)
{
    if (type == SQL_INTERVAL) {
        return (double)sql_interval_span(value.interval) / (double)SQL_SECOND;
    }
    if (type == SQL_NUMERIC) {
        return sql_numeric_real(value.numeric);
    }
    return sql_type_is_integer(type) ? (double)value.integer : value.real;
}

static sql_wide whole_step(enum sql_type type, double step)
{
    double units =
        sql_type_is_timestamp(type) ? (step * (double)SQL_SECOND) + time_margin_ns : step;
    return (sql_wide)floor(isnan(units) ? step_max : fmax(-step_max, fmin(units, step_max)));
}

static int64_t add_whole(enum sql_type type, int64_t value, sql_wide step)
{
    if (sql_type_is_timestamp(type)) {
        return sql_time_is_finite(value) ? sql_time_clamp(sql_time_nanos(value) + step) : value;
    }
    sql_wide sum = value + step;
    if (sum > INT64_MAX) {
        return INT64_MAX;
    }
    return sum < INT64_MIN ? INT64_MIN : (int64_t)sum;
}

/* 'variant' is the sign of the distance. A sum of floats may be NaN, which is above all values. */
static bool add_about(struct sql_call *call, const union sql_value *const *args, size_t count,
                      union sql_value *results)
{
    enum sql_type type = call->types[0];
    double step = 0;
    sql_wide whole = 0;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || args[1][i].integer != args[1][i - 1].integer) {
            step = call->function->variant * real_of(call->types[1], args[1][i]);
            step += fabs(step) * relative_margin;
            whole = whole_step(type, step);
        }
        if (type == SQL_NUMERIC) {
            results[i].numeric =
                sql_numeric_add(call->arena, args[0][i].numeric, args[1][i].numeric);
        } else if (type == SQL_FLOAT4 || type == SQL_FLOAT8) {
            results[i].real = isfinite(step) ? args[0][i].real + step : (double)NAN;
        } else {
            results[i].integer = add_whole(type, args[0][i].integer, whole);
        }
    }
    return !sql_failed(call->context);
}

static const struct sql_function about_sum = {
    "about sum of", SQL_ANYELEMENT, {SQL_ANYELEMENT, SQL_ANY}, .kernel = add_about, .variant = 1};
static const struct sql_function about_difference = {"about difference of",
                                                     SQL_ANYELEMENT,
                                                     {SQL_ANYELEMENT, SQL_ANY},
                                                     .kernel = add_about,
                                                     .variant = -1};

/* --- the forms --- */

static const struct sql_expr *without_widening(const struct sql_expr *e)
{
    while (sql_is_call(e, "cast") && e->modifier < 0 && is_number(e->type) &&
           is_number(sql_expr_at(e->args, 0)->type) && sql_expr_at(e->args, 0)->type <= e->type) {
        e = e->args.items[0];
    }
    return e;
}

static bool is_epoch_of_interval(const struct sql_expr *e)
{
    if (!sql_is_call(e, "extract") && !sql_is_call(e, "date_part")) {
        return false;
    }
    const struct sql_expr *unit = e->args.items[0];
    return sql_expr_at(e->args, 1)->type == SQL_INTERVAL && unit->kind == SQL_EXPR_CONSTANT &&
           !unit->constant.null && bytes_equal(*unit->constant.value.text, bytes_str("epoch"));
}

/* Returns the subtraction whose result 'e' is, or NULL. */
static const struct sql_expr *difference_in(const struct sql_expr *e)
{
    e = without_widening(e);
    e = is_epoch_of_interval(e) ? e->args.items[1] : e;
    if (!sql_is_call(e, "-") || e->args.count != 2) {
        return NULL;
    }
    enum sql_type type = sql_expr_at(e->args, 0)->type;
    bool is_known = is_number(type) || sql_type_is_timestamp(type) || type == SQL_DATE;
    return is_known && type == sql_expr_at(e->args, 1)->type ? e : NULL;
}

static struct sql_ordered_pair solve(struct sql_program *p, const struct sql_expr *difference,
                                     size_t low, const struct sql_function *f,
                                     struct sql_expr *distance)
{
    struct sql_expr *base = difference->args.items[1 - low];
    return (struct sql_ordered_pair){
        difference->args.items[low],
        sql_call_new(p, f, base->type, sql_list_of(p, base, distance))};
}

size_t sql_solve_distance(struct sql_program *p, struct sql_ordered_pair known,
                          struct sql_ordered_pair solved[2])
{
    const struct sql_expr *low = without_widening(known.low);
    bool is_absolute = sql_is_call(low, "abs");
    const struct sql_expr *difference = difference_in(is_absolute ? low->args.items[0] : low);
    if (difference != NULL &&
        (difference->type != SQL_NUMERIC || known.high->type == SQL_NUMERIC)) {
        solved[0] = solve(p, difference, 0, &about_sum, known.high);
        solved[1] = solve(p, difference, 1, &about_sum, known.high);
        return is_absolute ? 2 : 1;
    }
    /* A difference of floats or numerics may be NaN, which exceeds every lower bound. */
    difference = difference_in(known.high);
    if (difference == NULL ||
        sql_type_storage(sql_expr_at(difference->args, 0)->type) != SQL_AS_INTEGER) {
        return 0;
    }
    solved[0] = solve(p, difference, 1, &about_difference, known.low);
    return 1;
}
