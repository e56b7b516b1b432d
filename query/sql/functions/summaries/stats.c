/* SPDX-License-Identifier: Apache-2.0 */
/* stats_agg() of one and of two variables, and its accessors.
 *
 * Sets of values are merged as in Pébay, "Formulas for Robust, One-Pass Parallel Computation of
 * Covariances and Arbitrary-Order Statistical Moments", 2008. */
#include <math.h>

#include "sql/functions/summaries/sql_summary.h"

enum { Y, X, VARIABLES_MAX };

struct powers {
    double sum;
    double mean; /* kept in addition to the sum, so that equal values have exactly zero deviation */
    /* Sum of the squared deviations from the mean; the next two sum their 3rd and 4th powers. */
    double squares;
    double cubes;
    double fourths;
};

struct stats {
    int64_t count;
    struct powers of[VARIABLES_MAX]; /* with one variable, only Y */
    double products;                 /* sum of the products of the deviations of x and y */
};

/* Merges the moments 'b' into 'a'. 'n' is their combined row count, of which 'a' has the fraction
 * 'p' and 'b' the fraction 'q'. */
static inline void add_powers(struct powers *a, const struct powers *b, double p, double q,
                              double n)
{
    double d = b->mean - a->mean;
    double shift = d * d * p * q * n;
    a->fourths += b->fourths + (shift * d * d * ((p * p) - (p * q) + (q * q))) +
                  (6 * d * d * ((p * p * b->squares) + (q * q * a->squares))) +
                  (4 * d * ((p * b->cubes) - (q * a->cubes)));
    a->cubes += b->cubes + (shift * d * (p - q)) + (3 * d * ((p * b->squares) - (q * a->squares)));
    a->squares += b->squares + shift;
    a->mean += d * q;
    a->sum += b->sum;
}

static inline void add_stats(struct stats *a, const struct stats *b, size_t variables)
{
    if (a->count == 0 || b->count == 0) {
        *a = a->count == 0 ? *b : *a;
        return;
    }
    double n = (double)(a->count + b->count);
    double p = (double)a->count / n;
    double q = (double)b->count / n;
    a->products += b->products +
                   ((b->of[Y].mean - a->of[Y].mean) * (b->of[X].mean - a->of[X].mean) * p * q * n);
    for (size_t i = 0; i < variables; i++) {
        add_powers(&a->of[i], &b->of[i], p, q, n);
    }
    a->count += b->count;
}

static inline struct powers powers_of(const union sql_value *values, size_t count)
{
    struct powers m = {0};
    double offsets = 0;
    for (size_t i = 0; i < count; i++) {
        m.sum += values[i].real;
        offsets += values[i].real - values[0].real;
    }
    m.mean = values[0].real + (offsets / (double)count);
    for (size_t i = 0; i < count; i++) {
        double d = values[i].real - m.mean;
        m.squares += d * d;
        m.cubes += d * d * d;
        m.fourths += (d * d) * (d * d);
    }
    return m;
}

/* Adds 'count' rows to the statistics. 'x' is NULL for one variable. */
static inline void add_run(struct stats *s, const union sql_value *y, const union sql_value *x,
                           size_t count)
{
    struct stats run = {.count = (int64_t)count, .of[Y] = powers_of(y, count)};
    if (x != NULL) {
        run.of[X] = powers_of(x, count);
        for (size_t i = 0; i < count; i++) {
            run.products += (y[i].real - run.of[Y].mean) * (x[i].real - run.of[X].mean);
        }
    }
    add_stats(s, &run, x != NULL ? 2 : 1);
}

/* --- aggregates --- */

static bool step(struct sql_call *call, void *state)
{
    add_run(state, call->args + Y, call->count > 1 ? call->args + X : NULL, 1);
    return true;
}

static bool step_rows(struct sql_call *call, struct sql_states states,
                      const union sql_value *const *args, size_t count)
{
    if (states.groups == NULL) {
        add_run(sql_state_of(states, 0), args[Y], call->count > 1 ? args[X] : NULL, count);
        return true;
    }
    for (size_t i = 0; i < count; i++) {
        add_run(sql_state_of(states, i), args[Y] + i, call->count > 1 ? args[X] + i : NULL, 1);
    }
    return true;
}

static size_t variables_of(enum sql_type summary)
{
    return summary == SQL_STATS_2D ? 2 : 1;
}

static bool merge(struct sql_call *call, void *state, const void *later)
{
    add_stats(state, later, variables_of(call->result_type));
    return true;
}

static void encode(struct sql_call *call, const void *state, struct buf *out)
{
    const struct stats *s = state;
    size_t variables = variables_of(call->result_type);
    if (s->count == 0) {
        return;
    }
    buf_put_varint(out, (uint64_t)s->count);
    for (const struct powers *m = s->of; m < s->of + variables; m++) {
        sql_put_real(out, m->sum);
        sql_put_real(out, m->mean);
        sql_put_real(out, m->squares);
        sql_put_real(out, m->cubes);
        sql_put_real(out, m->fourths);
    }
    if (variables > 1) {
        sql_put_real(out, s->products);
    }
}

static void decode(struct stats *s, struct cursor *in, size_t variables)
{
    struct stats more = {.count = sql_read_count(in, s->count)};
    for (struct powers *m = more.of; m < more.of + variables; m++) {
        m->sum = sql_read_real(in);
        m->mean = sql_read_real(in);
        m->squares = sql_read_real(in);
        m->cubes = sql_read_real(in);
        m->fourths = sql_read_real(in);
    }
    more.products = variables > 1 ? sql_read_real(in) : 0;
    add_stats(s, &more, variables);
}

static void decode_single(struct sql_call *call, void *state, struct cursor *in)
{
    (void)call;
    decode(state, in, 1);
}

static void decode_pair(struct sql_call *call, void *state, struct cursor *in)
{
    (void)call;
    decode(state, in, 2);
}

static const struct sql_state_codec single_codec = {
    .format = SQL_FORMAT_STATS_1D, .encode = encode, .merge = decode_single};
static const struct sql_state_codec pair_codec = {
    .format = SQL_FORMAT_STATS_2D, .encode = encode, .merge = decode_pair};

/* --- accessors --- */

/* The 'variant' of a one-variable accessor is its measure, plus OF_X if it reads x instead of y. */
enum measure { AVERAGE, SUM, VARIANCE, DEVIATION, SKEWNESS, KURTOSIS, OF_X };
enum relation { COVARIANCE, SLOPE, INTERCEPT, X_INTERCEPT, DETERMINATION, CORRELATION };

/* Reads the summary argument and the optional method argument. Sets *divisor to the row count,
 * minus one for the method 'sample'. */
static bool read_summary(struct sql_call *call, struct stats *s, double *divisor)
{
    *s = (struct stats){0};
    bool is_sample = call->count > 1 && !sql_summary_word_is(call, 1, "population") &&
                     !sql_summary_word_is(call, 1, "pop");
    if (is_sample && !sql_summary_word_is(call, 1, "sample") &&
        !sql_summary_word_is(call, 1, "samp")) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the method of %s() must be 'population' or 'sample'",
                        call->function->name);
    }
    bool ok =
        sql_summary_read(call, 0, call->types[0] == SQL_STATS_2D ? &pair_codec : &single_codec, s);
    *divisor = (double)s->count - (is_sample ? 1 : 0);
    return ok;
}

static bool access_count(struct sql_call *call)
{
    struct stats s;
    double n = 0;
    return read_summary(call, &s, &n) && sql_return_integer(call, s.count);
}

static bool access_measure(struct sql_call *call)
{
    struct stats s;
    double n = 0;
    if (!read_summary(call, &s, &n)) {
        return false;
    }
    int wanted = call->function->variant % OF_X;
    const struct powers *m = &s.of[call->function->variant / OF_X];
    double variance = m->squares / n;
    const double results[] = {
        [AVERAGE] = m->sum / n,
        [SUM] = m->sum,
        [VARIANCE] = variance,
        [DEVIATION] = sqrt(variance),
        [SKEWNESS] = m->cubes / n / (variance * sqrt(variance)),
        [KURTOSIS] = m->fourths / n / (variance * variance),
    };
    return sql_summary_return(call, n > 0 && (wanted < SKEWNESS || variance != 0), results[wanted]);
}

static bool access_relation(struct sql_call *call)
{
    struct stats s;
    double n = 0;
    if (!read_summary(call, &s, &n)) {
        return false;
    }
    double xx = s.of[X].squares;
    double yy = s.of[Y].squares;
    double xy = s.products;
    const struct {
        bool is_defined;
        double value;
    } results[] = {
        [COVARIANCE] = {n > 0, xy / n},
        [SLOPE] = {xx != 0, xy / xx},
        [INTERCEPT] = {xx != 0, s.of[Y].mean - (s.of[X].mean * xy / xx)},
        /* A vertical regression line has an x-intercept too. */
        [X_INTERCEPT] = {xx == 0 ? yy != 0 : xy != 0,
                         s.of[X].mean - (xx == 0 ? 0 : s.of[Y].mean * xx / xy)},
        [DETERMINATION] = {xx != 0, yy == 0 ? 1 : xy * xy / (xx * yy)},
        [CORRELATION] = {xx != 0 && yy != 0, xy / sqrt(xx * yy)},
    };
    int wanted = call->function->variant;
    return sql_summary_return(call, results[wanted].is_defined, results[wanted].value);
}

#define METHODS(step_row, step_batch, state_codec)                                                 \
    {.state_size = sizeof(struct stats),                                                           \
     .step = (step_row),                                                                           \
     .finish = sql_summary_finish,                                                                 \
     .step_rows = (step_batch),                                                                    \
     .merge = merge,                                                                               \
     .codec = &(state_codec)}

static const struct sql_aggregate of_values = METHODS(step, step_rows, single_codec);
static const struct sql_aggregate of_pairs = METHODS(step, step_rows, pair_codec);
static const struct sql_aggregate of_1d = METHODS(sql_summary_roll_up, NULL, single_codec);
static const struct sql_aggregate of_2d = METHODS(sql_summary_roll_up, NULL, pair_codec);

#define PLAIN(name, type, function, which) {name, SQL_FLOAT8, {type}, function, .variant = (which)}
#define BY_METHOD(name, type, function, which)                                                     \
    {name,     SQL_FLOAT8,         {type, SQL_TEXT},                                               \
     function, .variant = (which), .parameters = "summary,method=sample"}
#define MEASURE(form, name, which)                                                                 \
    form(name, SQL_STATS_1D, access_measure, which),                                               \
        form(name "_y", SQL_STATS_2D, access_measure, which),                                      \
        form(name "_x", SQL_STATS_2D, access_measure, (which) + OF_X)

static const struct sql_function functions[] = {
    {"stats_agg", SQL_STATS_1D, {SQL_FLOAT8}, .aggregate = &of_values},
    {"stats_agg", SQL_STATS_2D, {SQL_FLOAT8, SQL_FLOAT8}, .aggregate = &of_pairs},
    {"rollup", SQL_STATS_1D, {SQL_STATS_1D}, .aggregate = &of_1d},
    {"rollup", SQL_STATS_2D, {SQL_STATS_2D}, .aggregate = &of_2d},
    {"rolling", SQL_STATS_1D, {SQL_STATS_1D}, .aggregate = &of_1d},
    {"rolling", SQL_STATS_2D, {SQL_STATS_2D}, .aggregate = &of_2d},
    {"num_vals", SQL_INT8, {SQL_STATS_1D}, .call = access_count},
    {"num_vals", SQL_INT8, {SQL_STATS_2D}, .call = access_count},
    MEASURE(PLAIN, "average", AVERAGE),
    MEASURE(PLAIN, "sum", SUM),
    MEASURE(BY_METHOD, "variance", VARIANCE),
    MEASURE(BY_METHOD, "stddev", DEVIATION),
    MEASURE(BY_METHOD, "skewness", SKEWNESS),
    MEASURE(BY_METHOD, "kurtosis", KURTOSIS),
    BY_METHOD("covariance", SQL_STATS_2D, access_relation, COVARIANCE),
    PLAIN("slope", SQL_STATS_2D, access_relation, SLOPE),
    PLAIN("intercept", SQL_STATS_2D, access_relation, INTERCEPT),
    PLAIN("x_intercept", SQL_STATS_2D, access_relation, X_INTERCEPT),
    PLAIN("determination_coeff", SQL_STATS_2D, access_relation, DETERMINATION),
    PLAIN("corr", SQL_STATS_2D, access_relation, CORRELATION),
};

const struct sql_function_set sql_stats_functions = {functions, SQL_COUNT(functions)};
