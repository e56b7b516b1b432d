/* SPDX-License-Identifier: Apache-2.0 */
/* InfluxQL's functions, and its arithmetic on single values.
 *
 * No operation fails. An operation on a null or on the wrong type gives null, and such a comparison
 * is false. Integers wrap around and divide as floats. Division by zero gives 0. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_VALUE_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_VALUE_H

#include "influxql/influxql_ast.h"
#include "sql/types/sql_numeric.h"

enum influxql_function_id {
    INFLUXQL_COUNT, /* from here to LAST: functions that SQL can compute */
    INFLUXQL_SUM,
    INFLUXQL_MEAN,
    INFLUXQL_SPREAD,
    INFLUXQL_MIN, /* from here to BOTTOM: selectors, which return points of their input */
    INFLUXQL_MAX,
    INFLUXQL_FIRST,
    INFLUXQL_LAST,
    INFLUXQL_PERCENTILE,
    INFLUXQL_SAMPLE,
    INFLUXQL_TOP,
    INFLUXQL_BOTTOM,
    INFLUXQL_MEDIAN,
    INFLUXQL_MODE,
    INFLUXQL_STDDEV,
    INFLUXQL_DISTINCT,
    INFLUXQL_INTEGRAL,
    INFLUXQL_DERIVATIVE, /* from here to ELAPSED: transformations of a series */
    INFLUXQL_DIFFERENCE,
    INFLUXQL_MOVING_AVERAGE,
    INFLUXQL_CUMULATIVE_SUM,
    INFLUXQL_ELAPSED,
    INFLUXQL_MATH,
};

struct influxql_function {
    const char *name;
    enum influxql_function_id id;
    enum influxql_type result; /* INFLUXQL_NULL: the type of the first argument */
    uint32_t args_min;
    uint32_t args_max;
    unsigned types; /* accepted argument types, one bit for each enum influxql_type */
    bool drops_negative;
    double (*of_one)(double x);
    double (*of_two)(double x, double y);
};

/* NULL if the name is unknown. */
const struct influxql_function *influxql_function_named(const char *name);

static inline bool influxql_is_selector(const struct influxql_function *f)
{
    return f->id >= INFLUXQL_MIN && f->id <= INFLUXQL_BOTTOM;
}

static inline bool influxql_has_sql_aggregate(const struct influxql_function *f)
{
    return f->id <= INFLUXQL_LAST;
}

/* Whether a running count and sum give the result, so that no point is held. */
static inline bool influxql_needs_only_total(const struct influxql_function *f)
{
    return f->id <= INFLUXQL_MEAN;
}

/* Whether the result is the point with the least or greatest value or time. */
static inline bool influxql_selects_extreme(const struct influxql_function *f)
{
    return f->id >= INFLUXQL_MIN && f->id <= INFLUXQL_LAST;
}

static inline bool influxql_selects_several(const struct influxql_function *f)
{
    return f->id >= INFLUXQL_SAMPLE && f->id <= INFLUXQL_BOTTOM;
}

/* Whether fill() applies to the empty buckets of the function. */
static inline bool influxql_is_fillable(const struct influxql_function *f)
{
    return f->id <= INFLUXQL_STDDEV && !influxql_selects_several(f);
}

static inline bool influxql_is_transformation(const struct influxql_function *f)
{
    return f->id >= INFLUXQL_DERIVATIVE && f->id <= INFLUXQL_ELAPSED;
}

static inline bool influxql_is_number(enum influxql_type type)
{
    return type >= INFLUXQL_FLOAT && type <= INFLUXQL_UNSIGNED;
}

static inline struct influxql_value influxql_float(double real)
{
    return (struct influxql_value){INFLUXQL_FLOAT, .real = real};
}

static inline struct influxql_value influxql_integer(int64_t integer)
{
    return (struct influxql_value){INFLUXQL_INTEGER, .integer = integer};
}

struct influxql_value influxql_string(struct sql_arena *a, const char *text); /* borrows 'text' */
double influxql_real(struct influxql_value number);
sql_wide influxql_wide(struct influxql_value v); /* widens a signed or unsigned integer */
bool influxql_is_nan(struct influxql_value v);
/* Numbers convert to each other. Any other change of the type gives null. */
struct influxql_value influxql_cast(struct influxql_value v, enum influxql_type type);
/* Three-way comparison of two numbers, or of two values of the same type. */
int influxql_compare(struct influxql_value a, struct influxql_value b);
struct influxql_value influxql_keep(struct sql_arena *a, struct influxql_value v); /* a deep copy */

/* Returns the result type, or INFLUXQL_NULL if the operator does not accept these types. */
enum influxql_type influxql_operation_type(enum influxql_operator op, enum influxql_type left,
                                           enum influxql_type right);
struct influxql_value influxql_operate(enum influxql_operator op, struct influxql_value a,
                                       struct influxql_value b);
/* Evaluates a planned expression. 'row' holds the input values, indexed by slot. */
struct influxql_value influxql_evaluate(const struct influxql_expr *e,
                                        const struct influxql_value *row);
bool influxql_holds(const struct influxql_expr *condition, const struct influxql_value *row);

#endif
