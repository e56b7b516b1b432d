/* SPDX-License-Identifier: Apache-2.0 */
/* percentile_agg(), uddsketch() and their accessors. */
#include "sql/core/sql_guard.h"
#include "sql/functions/summaries/sql_sketch.h"
#include "sql/functions/summaries/sql_summary.h"

enum { DEFAULT_BUCKETS = 200 };

#define DEFAULT_ERROR 0.001

/* Adds rows to the sketches. The value is the last argument, optionally preceded by the bucket
 * limit and the error. */
static bool step_rows(struct sql_call *call, struct sql_states states,
                      const union sql_value *const *args, size_t count)
{
    bool has_settings = call->count > 1;
    for (size_t i = 0; i < count; i++) {
        struct sql_sketch *s = sql_state_of(states, i);
        int64_t limit = has_settings ? args[0][i].integer : DEFAULT_BUCKETS;
        double error = has_settings ? args[1][i].real : DEFAULT_ERROR;
        if ((s->limit == 0 || s->limit != limit || s->error != error) &&
            !sql_sketch_configure(call, s, limit, error)) {
            return false;
        }
        sql_sketch_add(call, s, args[call->count - 1][i].real);
    }
    return !sql_failed(call->context);
}

static bool step(struct sql_call *call, void *state)
{
    const union sql_value *args[] = {call->args, call->args + (call->count / 2),
                                     call->args + call->count - 1};
    return step_rows(call, (struct sql_states){.first = state}, args, 1);
}

/* --- accessors. The sketch is their last argument. --- */

static bool read_sketch(struct sql_call *call, struct sql_sketch_reader *r)
{
    *r = sql_sketch_read(sql_state_body(sql_text_arg(call, call->count - 1), SQL_FORMAT_UDDSKETCH));
    return !r->in.bad || sql_state_fail_malformed(call);
}

static bool find_percentile(struct sql_call *call, struct sql_sketch_reader *r, double fraction,
                            union sql_value *out)
{
    if (!(fraction >= 0 && fraction <= 1)) {
        return sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                        "percentile value %g is not between 0 and 1", fraction);
    }
    out->real = sql_sketch_percentile(r, fraction);
    return !r->in.bad || sql_state_fail_malformed(call);
}

static bool access_percentile(struct sql_call *call)
{
    struct sql_sketch_reader r;
    return read_sketch(call, &r) && find_percentile(call, &r, call->args[0].real, &call->result);
}

static bool access_percentiles(struct sql_call *call)
{
    const struct sql_array *fractions = call->args[0].array;
    struct sql_array *results = sql_return_array(call, fractions->count);
    struct sql_sketch_reader r;
    bool ok = read_sketch(call, &r);
    for (size_t i = 0; i < results->count && ok; i++) {
        sql_charge(r.in.size);
        results->nulls[i] = fractions->nulls[i];
        ok = fractions->nulls[i] != 0 ||
             find_percentile(call, &r, fractions->values[i].real, &results->values[i]);
    }
    return !sql_failed(call->context);
}

static bool access_rank(struct sql_call *call)
{
    struct sql_sketch_reader r;
    return read_sketch(call, &r) &&
           sql_return_real(call, sql_sketch_rank(&r, call->args[0].real)) &&
           (!r.in.bad || sql_state_fail_malformed(call));
}

enum accessor { COUNT, ERROR, MEAN, TOTAL };

static bool access_head(struct sql_call *call)
{
    struct sql_sketch_reader r;
    if (!read_sketch(call, &r)) {
        return false;
    }
    int wanted = call->function->variant;
    double count = (double)r.head.count;
    if (wanted == COUNT || wanted == ERROR) {
        return sql_return_real(call, wanted == COUNT ? count : sql_sketch_error(&r.head));
    }
    return sql_return_real(call, sql_sketch_sum(&r.head, wanted == MEAN ? count : 1));
}

static const struct sql_state_codec codec = {
    .format = SQL_FORMAT_UDDSKETCH, .encode = sql_sketch_encode, .merge = sql_sketch_merge};
static const struct sql_aggregate of_rows = {.state_size = sizeof(struct sql_sketch),
                                             .step = step,
                                             .finish = sql_summary_finish,
                                             .step_rows = step_rows,
                                             .merge = sql_summary_merge,
                                             .codec = &codec,
                                             .grows = true};
static const struct sql_aggregate of_summaries = {.state_size = sizeof(struct sql_sketch),
                                                  .step = sql_summary_roll_up,
                                                  .finish = sql_summary_finish,
                                                  .merge = sql_summary_merge,
                                                  .codec = &codec,
                                                  .grows = true};

static const struct sql_function functions[] = {
    {"percentile_agg", SQL_UDDSKETCH, {SQL_FLOAT8}, .aggregate = &of_rows},
    {"uddsketch",
     SQL_UDDSKETCH,
     {SQL_INT4, SQL_FLOAT8, SQL_FLOAT8},
     .parameters = "size,max_error,value",
     .aggregate = &of_rows},
    {"rollup", SQL_UDDSKETCH, {SQL_UDDSKETCH}, .aggregate = &of_summaries},
    {"approx_percentile",
     SQL_FLOAT8,
     {SQL_FLOAT8, SQL_UDDSKETCH},
     access_percentile,
     .parameters = "percentile,sketch"},
    {"approx_percentile_array",
     SQL_ARRAY_OF(SQL_FLOAT8),
     {SQL_ARRAY_OF(SQL_FLOAT8), SQL_UDDSKETCH},
     access_percentiles,
     .parameters = "percentiles,sketch"},
    {"approx_percentile_rank",
     SQL_FLOAT8,
     {SQL_FLOAT8, SQL_UDDSKETCH},
     access_rank,
     .parameters = "value,sketch"},
    {"num_vals", SQL_FLOAT8, {SQL_UDDSKETCH}, access_head, .variant = COUNT},
    {"error", SQL_FLOAT8, {SQL_UDDSKETCH}, access_head, .variant = ERROR},
    {"mean", SQL_FLOAT8, {SQL_UDDSKETCH}, access_head, .variant = MEAN},
    {"total", SQL_FLOAT8, {SQL_UDDSKETCH}, access_head, .variant = TOTAL},
};

const struct sql_function_set sql_sketch_functions = {functions, SQL_COUNT(functions)};
