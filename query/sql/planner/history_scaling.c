/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes a column that is multiplied or divided by constants, so that an aggregate of it follows
 * from the stored aggregates of the column. */
#include <math.h>

#include "sql/planner/push_down.h"

/* Keeps the product of a factor and a sum within 128 bits. */
#define FACTOR_MAX (INT64_C(1) << 32)

static bool is_number(const struct sql_expr *e)
{
    return e->type >= SQL_INT2 && e->type <= SQL_FLOAT8;
}

/* Returns 0 for anything but a finite constant. */
static double constant_of(const struct sql_expr *e)
{
    if (e->kind != SQL_EXPR_CONSTANT || e->constant.null || !is_number(e)) {
        return 0;
    }
    union sql_value v = e->constant.value;
    if (e->type <= SQL_INT8) {
        return (double)v.integer;
    }
    double real = e->type == SQL_NUMERIC ? sql_numeric_real(v.numeric) : v.real;
    return isfinite(real) ? real : 0;
}

/* Returns false if the product has too many digits. */
static bool multiply(struct sql_scaling *s, const struct sql_expr *constant)
{
    union sql_value v = constant->constant.value;
    if (constant->type == SQL_NUMERIC) {
        if (!sql_numeric_is_short(v.numeric)) {
            return false;
        }
        s->scale += sql_short_scale(v.numeric);
        v.integer = sql_short_coefficient(v.numeric);
    }
    return !__builtin_mul_overflow(s->factor, v.integer, &s->factor) && s->factor <= FACTOR_MAX &&
           s->factor >= -FACTOR_MAX && s->scale <= SQL_SHORT_SCALE_MAX;
}

/* Notes the outermost operation of 'e', and returns its operand, or NULL if it does not scale. */
static struct sql_expr *take_step(struct sql_scaling *s, const struct sql_expr *e)
{
    s->is_linear &= e->type != SQL_FLOAT4;
    if (sql_is_call(e, "cast")) {
        return e->modifier < 0 && sql_expr_at(e->args, 0)->type < e->type ? e->args.items[0] : NULL;
    }
    bool divides = sql_is_call(e, "/");
    if (!divides && !sql_is_call(e, "*")) {
        return NULL;
    }
    size_t side = !divides && constant_of(e->args.items[0]) != 0 ? 0 : 1;
    double constant = constant_of(e->args.items[side]);
    if (constant == 0) {
        return NULL;
    }
    s->reverses ^= constant < 0;
    if (e->type <= SQL_NUMERIC) {
        s->is_linear = s->is_linear && !divides && multiply(s, e->args.items[side]);
    }
    return e->args.items[1 - side];
}

struct sql_scaling sql_scaling_of(struct sql_expr *e)
{
    struct sql_scaling s = {.is_linear = true, .factor = 1};
    while (e != NULL && is_number(e) && e->kind == SQL_EXPR_CALL) {
        e = take_step(&s, e);
    }
    s.column = e != NULL && is_number(e) && e->kind == SQL_EXPR_COLUMN ? e : NULL;
    return s;
}

struct sql_expr *sql_scale_real(struct sql_program *p, const struct sql_expr *e,
                                struct sql_expr *sum)
{
    if (e->type != SQL_FLOAT8 || e->args.count != 2) {
        return sum;
    }
    struct sql_list args = {0};
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_expr *arg = e->args.items[i];
        sql_list_add(p->arena, &args,
                     arg->kind == SQL_EXPR_CONSTANT ? arg : sql_scale_real(p, arg, sum));
    }
    return sql_expr_with(p, e, args);
}
