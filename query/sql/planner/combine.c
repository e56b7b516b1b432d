/* SPDX-License-Identifier: Apache-2.0 */
/* The aggregates that combine the partial counts and sums of a scan. Their arguments are a count,
 * a sum, and either the upper half of an integer sum or the number of overflows of a float sum.
 * An integer sum may stand for a numeric, whose scale is then the modifier of the call. */
#include <math.h>

#include "sql/functions/sql_numeric_sum.h"
#include "sql/planner/push_down.h"

struct total {
    int64_t count;
    double real;
    /* The 128-bit sum is kept in two halves, because an aggregate state is not 16-byte aligned. */
    uint64_t low;
    uint64_t high;
};

static bool add_counts(struct sql_call *call, struct sql_states states,
                       const union sql_value *const *args, size_t count)
{
    (void)call;
    for (size_t i = 0; i < count; i++) {
        ((struct total *)sql_state_of(states, i))->count += args[0][i].integer;
    }
    return true;
}

static bool add_count(struct sql_call *call, void *state)
{
    return add_counts(call, (struct sql_states){.first = state}, &call->args, 1);
}

static bool finish_count(struct sql_call *call, void *state)
{
    call->result.integer = ((const struct total *)state)->count;
    return true;
}

static inline bool add_partial(struct sql_call *call, struct total *t,
                               const union sql_value args[3])
{
    if (args[0].integer == 0) {
        return true;
    }
    /* As in PostgreSQL, a sum starts with its first value and an average with zero. */
    double before = t->count == 0 && call->function == &sql_combine_sum ? -0.0 : t->real;
    t->count += args[0].integer;
    if (call->types[1] == SQL_INT8) {
        uint64_t low = (uint64_t)args[1].integer;
        t->low += low;
        t->high += (uint64_t)args[2].integer + (t->low < low ? 1 : 0);
        return true;
    }
    t->real = before + args[1].real;
    bool overflow =
        args[2].integer != 0 || (isinf(t->real) && isfinite(before) && isfinite(args[1].real));
    return !overflow || sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                                 "value out of range: overflow");
}

static bool add_sum(struct sql_call *call, void *state)
{
    return add_partial(call, state, call->args);
}

static bool add_sums(struct sql_call *call, struct sql_states states,
                     const union sql_value *const *args, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const union sql_value row[] = {args[0][i], args[1][i], args[2][i]};
        if (!add_partial(call, sql_state_of(states, i), row)) {
            return false;
        }
    }
    return true;
}

static bool finish_sum(struct sql_call *call, void *state)
{
    const struct total *t = state;
    bool average = call->function == &sql_combine_average;
    if (t->count == 0) {
        return sql_return_null(call);
    }
    if (call->result_type == SQL_FLOAT8) {
        call->result.real = average ? t->real / (double)t->count : t->real;
        return true;
    }
    if (call->result_type == SQL_FLOAT4) {
        call->result.real = (double)(float)t->real;
        return !isinf(call->result.real) || isinf(t->real) ||
               sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                        "value out of range: overflow");
    }
    sql_wide sum = ((int64_t)t->high * ((sql_wide)1 << 64)) + t->low;
    if (call->result_type == SQL_INT8) {
        call->result.integer = (int64_t)t->low;
        return sum == call->result.integer ||
               sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "bigint out of range");
    }
    call->result.numeric =
        sql_numeric_of(call->arena, sum, call->modifier > 0 ? call->modifier : 0);
    if (average) {
        call->result.numeric = sql_numeric_divide(call->arena, call->result.numeric,
                                                  sql_numeric_of(call->arena, t->count, 0));
    }
    return !sql_failed(call->context);
}

static const struct sql_aggregate counting = {.state_size = sizeof(struct total),
                                              .step = add_count,
                                              .finish = finish_count,
                                              .step_rows = add_counts};
static const struct sql_aggregate summing = {.state_size = sizeof(struct total),
                                             .step = add_sum,
                                             .finish = finish_sum,
                                             .step_rows = add_sums};

const struct sql_function sql_combine_count = {.name = "count", .aggregate = &counting};
const struct sql_function sql_combine_sum = {.name = "sum", .aggregate = &summing};
const struct sql_function sql_combine_average = {.name = "avg", .aggregate = &summing};

/* --- partial sums of a long numeric --- */

struct long_total {
    int64_t count;
    struct sql_numeric_sum sum;
};

static bool add_long_sum(struct sql_call *call, void *state)
{
    struct long_total *t = state;
    t->count += call->args[0].integer;
    return sql_numeric_sum_add(call, &t->sum, &call->args[1], 1);
}

static bool finish_long_sum(struct sql_call *call, void *state)
{
    const struct long_total *t = state;
    if (t->count == 0) {
        return sql_return_null(call);
    }
    call->result.numeric = sql_numeric_sum_total(call->arena, &t->sum);
    if (call->function == &sql_combine_long_average) {
        call->result.numeric = sql_numeric_divide(call->arena, call->result.numeric,
                                                  sql_numeric_of(call->arena, t->count, 0));
    }
    return !sql_failed(call->context);
}

static const struct sql_aggregate long_summing = {
    .state_size = sizeof(struct long_total), .step = add_long_sum, .finish = finish_long_sum};

const struct sql_function sql_combine_long_sum = {.name = "sum", .aggregate = &long_summing};
const struct sql_function sql_combine_long_average = {.name = "avg", .aggregate = &long_summing};

/* --- a partial sum of integers, times a factor --- */

static bool multiply_sum(struct sql_call *call)
{
    sql_wide sum = (call->args[1].integer * ((sql_wide)1 << 64)) + (uint64_t)call->args[0].integer;
    sql_wide factor = call->args[2].integer;
    if (fabs((double)sum * (double)factor) >= 0x1p126) {
        return sql_fail(
            call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
            "a sum is out of range: multiply the result of the aggregate instead of its argument");
    }
    sql_wide product = sum * factor;
    if (call->function == &sql_product_real) {
        int32_t scale = (int32_t)call->args[3].integer;
        return sql_return_real(call, sql_numeric_real(sql_numeric_of(call->arena, product, scale)));
    }
    return sql_return_integer(
        call, (int64_t)(call->function == &sql_product_high ? product >> 64 : product));
}

const struct sql_function sql_product_low = {
    "scaled_sum", SQL_INT8, {SQL_INT8, SQL_INT8, SQL_INT8}, .call = multiply_sum};
const struct sql_function sql_product_high = {
    "scaled_carry", SQL_INT8, {SQL_INT8, SQL_INT8, SQL_INT8}, .call = multiply_sum};
const struct sql_function sql_product_real = {
    "scaled_sum", SQL_FLOAT8, {SQL_INT8, SQL_INT8, SQL_INT8, SQL_INT8}, .call = multiply_sum};
