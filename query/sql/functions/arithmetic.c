/* SPDX-License-Identifier: Apache-2.0 */
/* The operators + - * / % and the bitwise operators of numbers, with PostgreSQL's overflow checks. */
#include <math.h>

#include "sql/functions/sql_function.h"
#include "sql/types/sql_loops.h"
#include "sql/types/sql_numeric.h"
#include "sql/types/sql_text.h"

static bool divide_integers(struct sql_call *call, int64_t a, int64_t b, int64_t *out)
{
    bool remainder = call->function->name[0] == '%';
    *out = 0;
    if (b == 0) {
        return !sql_fail(call->context, SQLSTATE_DIVISION_BY_ZERO, "division by zero");
    }
    if (b == -1) {
        return !remainder && __builtin_sub_overflow(0, a, out);
    }
    *out = remainder ? a % b : a / b;
    return false;
}

static bool integer_kernel(struct sql_call *call, const union sql_value *const *args, size_t count,
                           union sql_value *results)
{
    const union sql_value *a = args[0];
    const union sql_value *b = args[1];
    char symbol = call->function->name[0];
    bool overflow = false;
    for (size_t i = 0; symbol == '+' && i < count; i++) {
        overflow |= __builtin_add_overflow(a[i].integer, b[i].integer, &results[i].integer);
    }
    for (size_t i = 0; symbol == '-' && i < count; i++) {
        overflow |= __builtin_sub_overflow(a[i].integer, b[i].integer, &results[i].integer);
    }
    for (size_t i = 0; symbol == '*' && i < count; i++) {
        overflow |= __builtin_mul_overflow(a[i].integer, b[i].integer, &results[i].integer);
    }
    for (size_t i = 0; (symbol == '/' || symbol == '%') && i < count; i++) {
        overflow |= divide_integers(call, a[i].integer, b[i].integer, &results[i].integer);
    }
    int64_t high = call->result_type == SQL_INT2 ? INT16_MAX : INT32_MAX;
    for (size_t i = 0; call->result_type != SQL_INT8 && i < count; i++) {
        overflow |= results[i].integer > high || results[i].integer < -high - 1;
    }
    return !overflow || sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                                 "%s out of range", sql_type_name(call->result_type));
}

/* Raises division by zero, overflow or underflow as needed, for a result that is zero, infinite or
 * NaN. */
static bool check_real(struct sql_call *call, double a, double b, double result)
{
    char symbol = call->function->name[0];
    if (symbol == '/' && b == 0 && !isnan(a)) {
        return sql_fail(call->context, SQLSTATE_DIVISION_BY_ZERO, "division by zero");
    }
    if (isinf(result) && !isinf(a) && !isinf(b)) {
        return sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                        "value out of range: overflow");
    }
    if (result == 0 && a != 0 && b != 0 && !isinf(b) && (symbol == '*' || symbol == '/')) {
        return sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                        "value out of range: underflow");
    }
    return true;
}

static bool real_kernel(struct sql_call *call, const union sql_value *const *args, size_t count,
                        union sql_value *results)
{
    const union sql_value *a = args[0];
    const union sql_value *b = args[1];
    bool doubtful = sql_loop_compute(call->function->name[0], a, b, count, results);
    bool single = call->result_type == SQL_FLOAT4;
    for (size_t i = 0; (doubtful || single) && i < count; i++) {
        if (single) {
            results[i].real = (float)results[i].real;
        }
        if (!isnormal(results[i].real) &&
            !check_real(call, a[i].real, b[i].real, results[i].real)) {
            return false;
        }
    }
    return true;
}

static bool numeric_kernel(struct sql_call *call, const union sql_value *const *args, size_t count,
                           union sql_value *results)
{
    static const char symbols[] = "+-*/%";
    static const struct sql_numeric *(*const operations[])(
        struct sql_arena *, const struct sql_numeric *,
        const struct sql_numeric *) = {sql_numeric_add, sql_numeric_subtract, sql_numeric_multiply,
                                       sql_numeric_divide, sql_numeric_modulo};
    char symbol = call->function->name[0];
    if (count > 1 && symbol != '/' && symbol != '%' &&
        sql_loop_compute_numerics(symbol, args[0], args[1], count, results)) {
        return true;
    }
    size_t index = strcspn(symbols, call->function->name);
    for (size_t i = 0; i < count && !sql_failed(call->context); i++) {
        results[i].numeric = operations[index](call->arena, args[0][i].numeric, args[1][i].numeric);
    }
    return !sql_failed(call->context);
}

static bool apply_sign(struct sql_call *call)
{
    union sql_value value = call->args[0];
    if (call->function->name[0] == '+') {
        call->result = value;
    } else if (call->result_type == SQL_NUMERIC) {
        call->result.numeric = sql_numeric_negate(call->arena, value.numeric);
    } else if (call->result_type > SQL_NUMERIC) {
        call->result.real = -value.real;
    } else if (__builtin_sub_overflow(0, value.integer, &call->result.integer)) {
        return sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "bigint out of range");
    } else {
        return sql_check_integer(call->context, call->result_type, call->result.integer);
    }
    return true;
}

static bool bitwise(struct sql_call *call)
{
    int64_t a = call->args[0].integer;
    int64_t b = call->args[call->count - 1].integer;
    int64_t shift = b & (call->result_type == SQL_INT8 ? 63 : 31);
    const int64_t results[] = {a & b,     a | b, a ^ b, ~a, (int64_t)((uint64_t)a << shift),
                               a >> shift};
    int64_t result = results[strcspn("&|#~<>", call->function->name)];
    if (call->result_type == SQL_INT4) {
        result = (int32_t)result;
    }
    call->result.integer = call->result_type == SQL_INT2 ? (int16_t)result : result;
    return true;
}

#define ARITHMETIC(type, ...)                                                                      \
    {"+", type, {type, type}, __VA_ARGS__}, {"-", type, {type, type}, __VA_ARGS__},                \
        {"*", type, {type, type}, __VA_ARGS__}, {"/", type, {type, type}, __VA_ARGS__},            \
        {"+", type, {type}, .call = apply_sign},                                                   \
    {                                                                                              \
        "-", type, {type}, .call = apply_sign                                                      \
    }
#define INTEGER(type)                                                                              \
    ARITHMETIC(type, .kernel = integer_kernel),                                                    \
        {"%", type, {type, type}, .kernel = integer_kernel},                                       \
        {"&", type, {type, type}, .call = bitwise}, {"|", type, {type, type}, .call = bitwise},    \
        {"#", type, {type, type}, .call = bitwise}, {"~", type, {type}, .call = bitwise},          \
        {"<<", type, {type, SQL_INT4}, .call = bitwise},                                           \
    {                                                                                              \
        ">>", type, {type, SQL_INT4}, .call = bitwise                                              \
    }

static const struct sql_function functions[] = {
    INTEGER(SQL_INT4),
    INTEGER(SQL_INT8),
    INTEGER(SQL_INT2),
    ARITHMETIC(SQL_NUMERIC, .kernel = numeric_kernel),
    {"%", SQL_NUMERIC, {SQL_NUMERIC, SQL_NUMERIC}, .kernel = numeric_kernel},
    ARITHMETIC(SQL_FLOAT8, .kernel = real_kernel),
    ARITHMETIC(SQL_FLOAT4, .kernel = real_kernel),
};

const struct sql_function_set sql_arithmetic_functions = {functions, SQL_COUNT(functions)};
