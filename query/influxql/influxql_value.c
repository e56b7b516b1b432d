/* SPDX-License-Identifier: Apache-2.0 */
/* The table of InfluxQL functions, and the evaluation of casts, operators and expressions on single
 * values. */
#include "influxql/influxql_value.h"

#include <math.h>

#include "sql/core/sql_guard.h"
#include "sql/functions/text/sql_regex.h"
#include "sql/types/sql_numeric.h"

enum {
    NUMBERS = 1U << INFLUXQL_FLOAT | 1U << INFLUXQL_INTEGER | 1U << INFLUXQL_UNSIGNED,
    ORDERED = NUMBERS | 1U << INFLUXQL_BOOLEAN,
    ALL = ORDERED | 1U << INFLUXQL_STRING,
};

static const struct influxql_value null = {INFLUXQL_NULL, .integer = 0};

static double log_to_base(double x, double base)
{
    return log(x) / log(base);
}

#define SAME INFLUXQL_NULL
#define MATH(name, result, count) name, INFLUXQL_MATH, result, count, count, .types = NUMBERS

static const struct influxql_function functions[] = {
    {"count", INFLUXQL_COUNT, INFLUXQL_INTEGER, 1, 1, .types = ALL},
    {"sum", INFLUXQL_SUM, SAME, 1, 1, .types = NUMBERS},
    {"mean", INFLUXQL_MEAN, INFLUXQL_FLOAT, 1, 1, .types = NUMBERS},
    {"spread", INFLUXQL_SPREAD, SAME, 1, 1, .types = NUMBERS},
    {"min", INFLUXQL_MIN, SAME, 1, 1, .types = ORDERED},
    {"max", INFLUXQL_MAX, SAME, 1, 1, .types = ORDERED},
    {"first", INFLUXQL_FIRST, SAME, 1, 1, .types = ALL},
    {"last", INFLUXQL_LAST, SAME, 1, 1, .types = ALL},
    {"percentile", INFLUXQL_PERCENTILE, SAME, 2, 2, .types = NUMBERS},
    {"sample", INFLUXQL_SAMPLE, SAME, 2, 2, .types = ALL},
    {"top", INFLUXQL_TOP, SAME, 2, 100, .types = NUMBERS},
    {"bottom", INFLUXQL_BOTTOM, SAME, 2, 100, .types = NUMBERS},
    {"median", INFLUXQL_MEDIAN, INFLUXQL_FLOAT, 1, 1, .types = NUMBERS},
    {"mode", INFLUXQL_MODE, SAME, 1, 1, .types = ALL},
    {"stddev", INFLUXQL_STDDEV, INFLUXQL_FLOAT, 1, 1, .types = NUMBERS},
    {"distinct", INFLUXQL_DISTINCT, SAME, 1, 1, .types = ALL},
    {"integral", INFLUXQL_INTEGRAL, INFLUXQL_FLOAT, 1, 2, .types = NUMBERS},
    {"derivative", INFLUXQL_DERIVATIVE, INFLUXQL_FLOAT, 1, 2, .types = NUMBERS},
    {"non_negative_derivative", INFLUXQL_DERIVATIVE, INFLUXQL_FLOAT, 1, 2, .types = NUMBERS,
     .drops_negative = true},
    {"difference", INFLUXQL_DIFFERENCE, SAME, 1, 1, .types = NUMBERS},
    {"non_negative_difference", INFLUXQL_DIFFERENCE, SAME, 1, 1, .types = NUMBERS,
     .drops_negative = true},
    {"moving_average", INFLUXQL_MOVING_AVERAGE, INFLUXQL_FLOAT, 2, 2, .types = NUMBERS},
    {"cumulative_sum", INFLUXQL_CUMULATIVE_SUM, SAME, 1, 1, .types = NUMBERS},
    {"elapsed", INFLUXQL_ELAPSED, INFLUXQL_INTEGER, 1, 2, .types = ALL},
    {MATH("abs", SAME, 1), .of_one = fabs},
    {MATH("floor", SAME, 1), .of_one = floor},
    {MATH("ceil", SAME, 1), .of_one = ceil},
    {MATH("round", SAME, 1), .of_one = round},
    {MATH("sqrt", INFLUXQL_FLOAT, 1), .of_one = sqrt},
    {MATH("exp", INFLUXQL_FLOAT, 1), .of_one = exp},
    {MATH("ln", INFLUXQL_FLOAT, 1), .of_one = log},
    {MATH("log2", INFLUXQL_FLOAT, 1), .of_one = log2},
    {MATH("log10", INFLUXQL_FLOAT, 1), .of_one = log10},
    {MATH("sin", INFLUXQL_FLOAT, 1), .of_one = sin},
    {MATH("cos", INFLUXQL_FLOAT, 1), .of_one = cos},
    {MATH("tan", INFLUXQL_FLOAT, 1), .of_one = tan},
    {MATH("asin", INFLUXQL_FLOAT, 1), .of_one = asin},
    {MATH("acos", INFLUXQL_FLOAT, 1), .of_one = acos},
    {MATH("atan", INFLUXQL_FLOAT, 1), .of_one = atan},
    {MATH("atan2", INFLUXQL_FLOAT, 2), .of_two = atan2},
    {MATH("log", INFLUXQL_FLOAT, 2), .of_two = log_to_base},
    {MATH("pow", INFLUXQL_FLOAT, 2), .of_two = pow},
};

const struct influxql_function *influxql_function_named(const char *name)
{
    for (size_t i = 0; i < SQL_COUNT(functions); i++) {
        if (strcmp(functions[i].name, name) == 0) {
            return &functions[i];
        }
    }
    return NULL;
}

/* --- values --- */

struct influxql_value influxql_string(struct sql_arena *a, const char *text)
{
    return (struct influxql_value){INFLUXQL_STRING, .text = sql_text_ref(a, bytes_str(text)).text};
}

static struct influxql_value boolean(bool value)
{
    return (struct influxql_value){INFLUXQL_BOOLEAN, .integer = value};
}

double influxql_real(struct influxql_value number)
{
    if (number.type == INFLUXQL_FLOAT) {
        return number.real;
    }
    return number.type == INFLUXQL_UNSIGNED ? (double)number.natural : (double)number.integer;
}

struct influxql_value influxql_cast(struct influxql_value v, enum influxql_type type)
{
    if (v.type == type || (v.type == INFLUXQL_STRING && type == INFLUXQL_TAG)) {
        return v;
    }
    if (!influxql_is_number(v.type) || !influxql_is_number(type)) {
        return null;
    }
    if (type == INFLUXQL_FLOAT) {
        return influxql_float(influxql_real(v));
    }
    if (v.type != INFLUXQL_FLOAT) {
        return (struct influxql_value){type, .natural = v.natural};
    }
    if (type == INFLUXQL_UNSIGNED && v.real >= 0 && v.real < 0x1p64) {
        return (struct influxql_value){type, .natural = (uint64_t)v.real};
    }
    return fabs(v.real) < 0x1p63 ? (struct influxql_value){type, .integer = (int64_t)v.real} : null;
}

sql_wide influxql_wide(struct influxql_value v)
{
    return v.type == INFLUXQL_UNSIGNED ? (sql_wide)v.natural : (sql_wide)v.integer;
}

int influxql_compare(struct influxql_value a, struct influxql_value b)
{
    if (a.type == INFLUXQL_STRING) {
        return bytes_compare(*a.text, *b.text);
    }
    if (a.type == INFLUXQL_FLOAT || b.type == INFLUXQL_FLOAT) {
        return sql_compare_reals(influxql_real(a), influxql_real(b));
    }
    return (influxql_wide(a) > influxql_wide(b)) - (influxql_wide(a) < influxql_wide(b));
}

struct influxql_value influxql_keep(struct sql_arena *a, struct influxql_value v)
{
    if (v.type == INFLUXQL_STRING) {
        v.text = sql_text(a, *v.text).text;
    }
    return v;
}

/* --- operators --- */

static bool is_bitwise(enum influxql_operator op)
{
    return op == INFLUXQL_BIT_AND || op == INFLUXQL_BIT_OR || op == INFLUXQL_BIT_XOR;
}

enum influxql_type influxql_operation_type(enum influxql_operator op, enum influxql_type left,
                                           enum influxql_type right)
{
    if (influxql_gives_boolean(op) ||
        (is_bitwise(op) && left == INFLUXQL_BOOLEAN && right == INFLUXQL_BOOLEAN)) {
        return INFLUXQL_BOOLEAN;
    }
    if (!influxql_is_number(left) || !influxql_is_number(right)) {
        return INFLUXQL_NULL;
    }
    if (left == INFLUXQL_FLOAT || right == INFLUXQL_FLOAT) {
        return is_bitwise(op) ? INFLUXQL_NULL : INFLUXQL_FLOAT;
    }
    if (left == INFLUXQL_UNSIGNED || right == INFLUXQL_UNSIGNED) {
        return INFLUXQL_UNSIGNED;
    }
    return op == INFLUXQL_DIVIDE ? INFLUXQL_FLOAT : INFLUXQL_INTEGER;
}

bool influxql_is_nan(struct influxql_value v)
{
    return v.type == INFLUXQL_FLOAT && isnan(v.real);
}

/* Evaluates a comparison. Strings and booleans support only = and !=. */
static bool compare(enum influxql_operator op, struct influxql_value a, struct influxql_value b)
{
    bool are_numbers = influxql_is_number(a.type) && influxql_is_number(b.type);
    if (!are_numbers &&
        (a.type != b.type || a.type == INFLUXQL_NULL || influxql_compares_order(op))) {
        return false;
    }
    if (influxql_is_nan(a) || influxql_is_nan(b)) {
        return op == INFLUXQL_UNEQUAL;
    }
    int order = influxql_compare(a, b);
    if (order == 0) {
        return op == INFLUXQL_EQUAL || op == INFLUXQL_AT_MOST || op == INFLUXQL_AT_LEAST;
    }
    return op == INFLUXQL_UNEQUAL ||
           (order < 0 ? op == INFLUXQL_LESS || op == INFLUXQL_AT_MOST
                      : op == INFLUXQL_GREATER || op == INFLUXQL_AT_LEAST);
}

static double operate_on_reals(enum influxql_operator op, double a, double b)
{
    if (op == INFLUXQL_ADD || op == INFLUXQL_SUBTRACT) {
        return op == INFLUXQL_ADD ? a + b : a - b;
    }
    if (op == INFLUXQL_DIVIDE) {
        return b == 0 ? 0 : a / b;
    }
    return op == INFLUXQL_MULTIPLY ? a * b : fmod(a, b);
}

static uint64_t operate_on_words(enum influxql_operator op, struct influxql_value a,
                                 struct influxql_value b)
{
    if (op == INFLUXQL_ADD || op == INFLUXQL_SUBTRACT) {
        return op == INFLUXQL_ADD ? a.natural + b.natural : a.natural - b.natural;
    }
    if (op == INFLUXQL_DIVIDE || op == INFLUXQL_MODULO) {
        sql_wide x = influxql_wide(a);
        sql_wide y = influxql_wide(b);
        return y == 0 ? 0 : (uint64_t)(op == INFLUXQL_DIVIDE ? x / y : x % y);
    }
    if (op == INFLUXQL_BIT_OR || op == INFLUXQL_BIT_XOR) {
        return op == INFLUXQL_BIT_OR ? a.natural | b.natural : a.natural ^ b.natural;
    }
    return op == INFLUXQL_MULTIPLY ? a.natural * b.natural : a.natural & b.natural;
}

static bool is_true(struct influxql_value v)
{
    return v.type == INFLUXQL_BOOLEAN && v.integer != 0;
}

struct influxql_value influxql_operate(enum influxql_operator op, struct influxql_value a,
                                       struct influxql_value b)
{
    if (op == INFLUXQL_AND || op == INFLUXQL_OR) {
        return boolean(op == INFLUXQL_AND ? is_true(a) && is_true(b) : is_true(a) || is_true(b));
    }
    if (influxql_is_comparison(op)) {
        return boolean(compare(op, a, b));
    }
    /* Null counts as false if the other operand is a boolean. */
    if (is_bitwise(op) && a.type != b.type) {
        a = a.type == INFLUXQL_NULL && b.type == INFLUXQL_BOOLEAN ? boolean(false) : a;
        b = b.type == INFLUXQL_NULL && a.type == INFLUXQL_BOOLEAN ? boolean(false) : b;
    }
    enum influxql_type type = influxql_operation_type(op, a.type, b.type);
    if (type == INFLUXQL_FLOAT) {
        return influxql_float(operate_on_reals(op, influxql_real(a), influxql_real(b)));
    }
    return type == INFLUXQL_NULL
               ? null
               : (struct influxql_value){type, .natural = operate_on_words(op, a, b)};
}

/* --- expressions --- */

static struct influxql_value call_math(const struct influxql_expr *e,
                                       const struct influxql_value *row)
{
    const struct influxql_function *f = e->function;
    struct influxql_value x = influxql_evaluate(influxql_arg(e, 0), row);
    if (!influxql_is_number(x.type)) {
        return null;
    }
    if (f->of_two != NULL) {
        struct influxql_value y = influxql_evaluate(influxql_arg(e, 1), row);
        return influxql_is_number(y.type)
                   ? influxql_float(f->of_two(influxql_real(x), influxql_real(y)))
                   : null;
    }
    if (f->result == INFLUXQL_FLOAT || x.type == INFLUXQL_FLOAT) {
        return influxql_float(f->of_one(influxql_real(x)));
    }
    if (f->of_one == fabs && influxql_wide(x) < 0) {
        x.natural = 0 - x.natural;
    }
    return x;
}

/* Evaluates one operand of 'e'. In a comparison, a missing tag or an unknown name counts as the
 * empty string. */
static struct influxql_value evaluate_operand(const struct influxql_expr *e, size_t index,
                                              const struct influxql_value *row)
{
    static const struct bytes empty = {(const uint8_t *)"", 0};
    const struct influxql_expr *arg = influxql_arg(e, index);
    struct influxql_value v = influxql_evaluate(arg, row);
    bool is_tag =
        arg->kind == INFLUXQL_NAME && (arg->type == INFLUXQL_TAG || arg->type == INFLUXQL_NULL);
    return v.type == INFLUXQL_NULL && is_tag && influxql_is_comparison(e->op)
               ? (struct influxql_value){INFLUXQL_STRING, .text = &empty}
               : v;
}

struct influxql_value influxql_evaluate(const struct influxql_expr *e,
                                        const struct influxql_value *row)
{
    if (e->kind == INFLUXQL_NAME ||
        (e->kind == INFLUXQL_CALL && e->function->id != INFLUXQL_MATH)) {
        return row[e->slot];
    }
    sql_charge(SQL_WORK_STEP);
    if (e->kind != INFLUXQL_OPERATION) {
        return e->kind == INFLUXQL_CALL ? call_math(e, row) : e->value;
    }
    struct influxql_value left = evaluate_operand(e, 0, row);
    if (e->op == INFLUXQL_MATCHES || e->op == INFLUXQL_MISMATCHES) {
        struct sql_regex *regex = influxql_arg(e, 1)->regex;
        return boolean(left.type == INFLUXQL_STRING && regex != NULL &&
                       sql_regex_test(regex, *left.text) == (e->op == INFLUXQL_MATCHES));
    }
    return influxql_operate(e->op, left, evaluate_operand(e, 1, row));
}

bool influxql_holds(const struct influxql_expr *condition, const struct influxql_value *row)
{
    return is_true(influxql_evaluate(condition, row));
}
