/* SPDX-License-Identifier: Apache-2.0 */
/* The mathematical functions of numeric. */
#include <math.h>

#include "sql/functions/sql_function.h"
#include "sql/types/sql_numeric_power.h"
#include "sql/types/sql_text.h"

static bool give(struct sql_call *call, const struct sql_numeric *result)
{
    call->result.numeric = result;
    return !sql_failed(call->context);
}

static const struct sql_numeric *size_of(struct sql_arena *a, const struct sql_numeric *x)
{
    return sql_numeric_is_negative(x) ? sql_numeric_negate(a, x) : x;
}

static bool absolute(struct sql_call *call)
{
    return give(call, size_of(call->arena, call->args[0].numeric));
}

static bool sign(struct sql_call *call)
{
    const struct sql_numeric *x = call->args[0].numeric;
    int size = sql_numeric_kind(x) == SQL_NUMERIC_INFINITE || sql_numeric_limb_count(x) > 0;
    return give(call,
                sql_numeric_kind(x) == SQL_NUMERIC_NAN
                    ? x
                    : sql_numeric_of(call->arena, sql_numeric_is_negative(x) ? -size : size, 0));
}

/* 'variant' is the enum sql_rounding. */
static bool round_digits(struct sql_call *call)
{
    return give(call, sql_numeric_round(call->arena, call->args[0].numeric,
                                        call->count == 2 ? call->args[1].integer : 0,
                                        (enum sql_rounding)call->function->variant));
}

static bool root(struct sql_call *call)
{
    return give(call, sql_numeric_root(call->arena, call->args[0].numeric));
}

static bool exponential(struct sql_call *call)
{
    return give(call, sql_numeric_exp(call->arena, call->args[0].numeric));
}

static bool natural_logarithm(struct sql_call *call)
{
    return give(call, sql_numeric_ln(call->arena, call->args[0].numeric));
}

static bool logarithm(struct sql_call *call)
{
    const struct sql_numeric *base =
        call->count == 2 ? call->args[0].numeric : sql_numeric_of(call->arena, 10, 0);
    return give(call, sql_numeric_log(call->arena, base, call->args[call->count - 1].numeric));
}

static bool power(struct sql_call *call)
{
    return give(call, sql_numeric_power(call->arena, call->args[0].numeric, call->args[1].numeric));
}

static bool modulo(struct sql_call *call)
{
    return give(call,
                sql_numeric_modulo(call->arena, call->args[0].numeric, call->args[1].numeric));
}

static bool quotient(struct sql_call *call)
{
    return give(call, sql_numeric_divide_to(call->arena, call->args[0].numeric,
                                            call->args[1].numeric, 0, SQL_ROUND_TRUNCATE));
}

/* 'variant' is 1 for the least common multiple. */
static bool common_divisor(struct sql_call *call)
{
    struct sql_arena *a = call->arena;
    const struct sql_numeric *x = size_of(a, call->args[0].numeric);
    const struct sql_numeric *y = size_of(a, call->args[1].numeric);
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE || sql_numeric_kind(y) != SQL_NUMERIC_FINITE) {
        return give(call, sql_numeric_of_real(a, NAN, 1));
    }
    const struct sql_numeric *result = x;
    for (const struct sql_numeric *rest = y; sql_numeric_limb_count(rest) > 0;) {
        const struct sql_numeric *next = sql_numeric_modulo(a, result, rest);
        result = rest;
        rest = next;
    }
    if (call->function->variant != 0 && sql_numeric_limb_count(result) > 0) {
        result =
            sql_numeric_multiply(a, sql_numeric_divide_to(a, x, result, 0, SQL_ROUND_TRUNCATE), y);
    }
    return give(call, sql_numeric_round(a, result,
                                        sql_numeric_scale(x) > sql_numeric_scale(y)
                                            ? sql_numeric_scale(x)
                                            : sql_numeric_scale(y),
                                        SQL_ROUND_TRUNCATE));
}

static bool factorial(struct sql_call *call)
{
    if (call->args[0].integer < 0) {
        return sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                        "factorial of a negative number is undefined");
    }
    const struct sql_numeric *product = sql_numeric_of(call->arena, 1, 0);
    for (int64_t i = 2; i <= call->args[0].integer && !sql_failed(call->context); i++) {
        product = sql_numeric_multiply(call->arena, product, sql_numeric_of(call->arena, i, 0));
    }
    return give(call, product);
}

static bool scale(struct sql_call *call)
{
    call->result_null = sql_numeric_kind(call->args[0].numeric) != SQL_NUMERIC_FINITE;
    return sql_return_integer(call, sql_numeric_scale(call->args[0].numeric));
}

static bool least_scale(struct sql_call *call)
{
    call->result_null = sql_numeric_kind(call->args[0].numeric) != SQL_NUMERIC_FINITE;
    return sql_return_integer(call, sql_numeric_least_scale(call->args[0].numeric));
}

static bool trim_scale(struct sql_call *call)
{
    const struct sql_numeric *x = call->args[0].numeric;
    return give(call,
                sql_numeric_round(call->arena, x, sql_numeric_least_scale(x), SQL_ROUND_TRUNCATE));
}

static bool width_bucket(struct sql_call *call)
{
    struct sql_arena *a = call->arena;
    const struct sql_numeric *x = call->args[0].numeric;
    const struct sql_numeric *first = call->args[1].numeric;
    const struct sql_numeric *last = call->args[2].numeric;
    int64_t count = call->args[3].integer;
    int direction = sql_numeric_compare(last, first);
    if (count <= 0 || sql_numeric_kind(x) == SQL_NUMERIC_NAN ||
        sql_numeric_kind(first) != SQL_NUMERIC_FINITE ||
        sql_numeric_kind(last) != SQL_NUMERIC_FINITE || direction == 0) {
        return sql_fail(call->context, SQLSTATE_INVALID_ARGUMENT_FOR_WIDTH_BUCKET_FUNCTION,
                        "width_bucket() needs a number, two different finite bounds and a "
                        "positive count");
    }
    int64_t passed = count;
    if (sql_numeric_compare(first, x) == direction) {
        passed = -1;
    } else if (sql_numeric_compare(last, x) == direction) {
        const struct sql_numeric *part =
            sql_numeric_multiply(a, sql_numeric_subtract(a, x, first), sql_numeric_of(a, count, 0));
        (void)sql_numeric_integer(sql_numeric_divide_to(a, part,
                                                        sql_numeric_subtract(a, last, first), 0,
                                                        SQL_ROUND_TRUNCATE),
                                  &passed);
    }
    return sql_check_integer(call->context, SQL_INT4, passed + 1) &&
           sql_return_integer(call, passed + 1);
}

#define ONE                                                                                        \
    SQL_NUMERIC,                                                                                   \
    {                                                                                              \
        SQL_NUMERIC                                                                                \
    }
#define TWO                                                                                        \
    SQL_NUMERIC,                                                                                   \
    {                                                                                              \
        SQL_NUMERIC, SQL_NUMERIC                                                                   \
    }

static const struct sql_function functions[] = {
    {"abs", ONE, .call = absolute},
    {"@", ONE, .call = absolute},
    {"sign", ONE, .call = sign},
    {"ceil", ONE, round_digits, .variant = SQL_ROUND_CEILING},
    {"ceiling", ONE, round_digits, .variant = SQL_ROUND_CEILING},
    {"floor", ONE, round_digits, .variant = SQL_ROUND_FLOOR},
    {"round", ONE, round_digits, .variant = SQL_ROUND_HALF_AWAY},
    {"trunc", ONE, round_digits, .variant = SQL_ROUND_TRUNCATE},
    {"round", SQL_NUMERIC, {SQL_NUMERIC, SQL_INT4}, round_digits, .variant = SQL_ROUND_HALF_AWAY},
    {"trunc", SQL_NUMERIC, {SQL_NUMERIC, SQL_INT4}, round_digits, .variant = SQL_ROUND_TRUNCATE},
    {"sqrt", ONE, .call = root},
    {"exp", ONE, .call = exponential},
    {"ln", ONE, .call = natural_logarithm},
    {"log", ONE, .call = logarithm},
    {"log10", ONE, .call = logarithm},
    {"log", TWO, .call = logarithm},
    {"^", TWO, .call = power},
    {"power", TWO, .call = power},
    {"pow", TWO, .call = power},
    {"mod", TWO, .call = modulo},
    {"div", TWO, .call = quotient},
    {"gcd", TWO, common_divisor, .variant = 0},
    {"lcm", TWO, common_divisor, .variant = 1},
    {"factorial", SQL_NUMERIC, {SQL_INT8}, .call = factorial},
    {"scale", SQL_INT4, {SQL_NUMERIC}, .call = scale},
    {"min_scale", SQL_INT4, {SQL_NUMERIC}, .call = least_scale},
    {"trim_scale", ONE, .call = trim_scale},
    {"width_bucket",
     SQL_INT4,
     {SQL_NUMERIC, SQL_NUMERIC, SQL_NUMERIC, SQL_INT4},
     .call = width_bucket},
};

const struct sql_function_set sql_numeric_functions = {functions, SQL_COUNT(functions)};
