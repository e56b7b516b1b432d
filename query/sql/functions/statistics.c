/* SPDX-License-Identifier: Apache-2.0 */
/* The statistical aggregates. Those of floats use the updates of Youngs and Cramer (1971), which
 * avoid the cancellation of a sum of squares. A long run of values is summed around its own mean
 * first, and then merged. Those of integers and numeric are exact. */
#include <math.h>

#include "sql/functions/sql_space.h"
#include "sql/functions/sql_state_format.h"
#include "sql/types/sql_loops.h"
#include "sql/types/sql_numeric_power.h"

/* Flags in the 'variant' of the variance and standard deviation functions. */
enum { OF_SAMPLE = 1, AS_ROOT = 2 };

enum { LONG_RUN_COUNT_MIN = 64 };

struct moments {
    double count;
    double sum;
    double squares; /* sum of the squared deviations from the mean */
};

/* Adds 'x' to the moments. Returns count * (x - mean), using the updated count and mean. */
static inline double add_moment(struct sql_call *call, struct moments *m, double x)
{
    double sum_before = m->sum;
    m->count++;
    m->sum += x;
    double deviation = (x * m->count) - m->sum;
    if (m->count > 1) {
        double weight = m->count * (m->count - 1);
        /* PostgreSQL rounds differently for aggregates of one and of two arguments, and this
         * matches both. */
        m->squares += call->count == 1 ? deviation * deviation / weight
                                       : deviation * deviation * (1 / weight);
    }
    if (isinf(m->sum) || isinf(m->squares) || isnan(x)) {
        if (isfinite(x) && !isinf(sum_before)) {
            sql_state_allow_overflow(call);
        }
        m->squares = NAN;
    }
    return deviation;
}

static bool is_finite(struct moments m)
{
    return isfinite(m.sum) && isfinite(m.squares);
}

/* The correction to a sum of products of deviations when two sets with different means are
 * merged. */
static double shift_of(const struct moments x[2], const struct moments y[2])
{
    if (x[0].count == 0 || x[1].count == 0) {
        return 0;
    }
    return ((x[0].sum / x[0].count) - (x[1].sum / x[1].count)) *
           ((y[0].sum / y[0].count) - (y[1].sum / y[1].count)) *
           (x[0].count * x[1].count / (x[0].count + x[1].count));
}

static struct moments merge_moments(const struct moments m[2])
{
    return (struct moments){m[0].count + m[1].count, m[0].sum + m[1].sum,
                            m[0].squares + m[1].squares + shift_of(m, m)};
}

static bool real_merge(struct sql_call *call, void *state, const void *later)
{
    const struct moments m[] = {*(struct moments *)state, *(const struct moments *)later};
    struct moments merged = merge_moments(m);
    *(struct moments *)state = merged;
    return is_finite(merged) || !is_finite(m[0]) || !is_finite(m[1]) ||
           sql_state_allow_overflow(call);
}

static bool real_many(struct sql_call *call, void *state, const union sql_value *values,
                      size_t count)
{
    struct moments m = *(struct moments *)state;
    if (count >= LONG_RUN_COUNT_MIN) {
        struct sql_deviations d = sql_loop_deviations(values, values, count);
        struct moments merged =
            merge_moments((struct moments[]){m, {(double)count, d.sum[0], d.squares[0]}});
        if (is_finite(merged)) {
            *(struct moments *)state = merged;
            return true;
        }
    }
    for (size_t i = 0; i < count; i++) {
        add_moment(call, &m, values[i].real);
    }
    *(struct moments *)state = m;
    return !sql_failed(call->context);
}

static bool real_step(struct sql_call *call, void *state)
{
    return real_many(call, state, call->args, 1);
}

static bool real_rows(struct sql_call *call, struct sql_states states,
                      const union sql_value *const *args, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        add_moment(call, sql_state_of(states, i), args[0][i].real);
    }
    return !sql_failed(call->context);
}

static bool real_finish(struct sql_call *call, void *state)
{
    const struct moments *m = state;
    double degrees = m->count - (call->function->variant & OF_SAMPLE);
    if (degrees <= 0) {
        return sql_return_null(call);
    }
    double variance = m->squares / degrees;
    return sql_return_real(call,
                           (call->function->variant & AS_ROOT) != 0 ? sqrt(variance) : variance);
}

/* 'x' is the count times the sum of squares, minus the square of the sum. */
static bool finish_spread(struct sql_call *call, int64_t count, const struct sql_numeric *x)
{
    struct sql_arena *a = call->arena;
    int64_t degrees = count - (call->function->variant & OF_SAMPLE);
    if (degrees <= 0) {
        return sql_return_null(call);
    }
    if (sql_numeric_kind(x) == SQL_NUMERIC_FINITE &&
        (sql_numeric_limb_count(x) == 0 || sql_numeric_is_negative(x))) {
        x = sql_numeric_of(a, 0, 0);
    } else if (sql_numeric_kind(x) == SQL_NUMERIC_FINITE) {
        x = sql_numeric_divide(a, x, sql_numeric_of(a, (sql_wide)count * degrees, 0));
        if ((call->function->variant & AS_ROOT) != 0) {
            x = sql_numeric_root_to(a, x, sql_numeric_scale(x));
        }
    }
    call->result.numeric = x;
    return !sql_failed(call->context);
}

static bool finish_exactly(struct sql_call *call, int64_t count, const struct sql_numeric *sum,
                           const struct sql_numeric *squares)
{
    struct sql_arena *a = call->arena;
    if (count <= (call->function->variant & OF_SAMPLE)) {
        return sql_return_null(call);
    }
    return finish_spread(
        call, count,
        sql_numeric_subtract(a, sql_numeric_multiply(a, sql_numeric_of(a, count, 0), squares),
                             sql_numeric_multiply(a, sum, sum)));
}

/* Exact sums for the variance of integers. */
struct integer_sums {
    sql_wide sum;
    sql_wide low_squares; /* sums of the low and of the high 64 bits of the squares */
    sql_wide high_squares;
    int64_t count;
};

static inline void add_integer(struct integer_sums *s, int64_t value)
{
    sql_wide square = (sql_wide)value * value;
    s->sum += value;
    s->low_squares += (uint64_t)square;
    s->high_squares += square >> 64;
    s->count++;
}

static bool integer_many(struct sql_call *call, void *state, const union sql_value *values,
                         size_t count)
{
    (void)call;
    struct integer_sums s = *(struct integer_sums *)state;
    for (size_t i = 0; i < count; i++) {
        add_integer(&s, values[i].integer);
    }
    *(struct integer_sums *)state = s;
    return true;
}

static bool integer_step(struct sql_call *call, void *state)
{
    add_integer(state, call->args[0].integer);
    return true;
}

static bool integer_rows(struct sql_call *call, struct sql_states states,
                         const union sql_value *const *args, size_t count)
{
    (void)call;
    for (size_t i = 0; i < count; i++) {
        add_integer(sql_state_of(states, i), args[0][i].integer);
    }
    return true;
}

static bool integer_merge(struct sql_call *call, void *state, const void *later)
{
    (void)call;
    struct integer_sums *s = state;
    const struct integer_sums *other = later;
    s->sum += other->sum;
    s->low_squares += other->low_squares;
    s->high_squares += other->high_squares;
    s->count += other->count;
    return true;
}

static bool integer_finish(struct sql_call *call, void *state)
{
    struct sql_arena *a = call->arena;
    const struct integer_sums *s = state;
    if (s->high_squares == 0 && s->low_squares <= INT64_MAX && s->sum == (int64_t)s->sum) {
        return finish_spread(call, s->count,
                             sql_numeric_of(a, (s->count * s->low_squares) - (s->sum * s->sum), 0));
    }
    const struct sql_numeric *high = sql_numeric_multiply(a, sql_numeric_of(a, s->high_squares, 0),
                                                          sql_numeric_of(a, (sql_wide)1 << 64, 0));
    return finish_exactly(call, s->count, sql_numeric_of(a, s->sum, 0),
                          sql_numeric_add(a, high, sql_numeric_of(a, s->low_squares, 0)));
}

struct numeric_sums {
    int64_t count;
    union sql_value sum;
    union sql_value squares;
    struct sql_space spaces[2];
};

static bool numeric_many(struct sql_call *call, void *state, const union sql_value *values,
                         size_t count)
{
    struct numeric_sums *s = state;
    struct sql_arena a = {.context = call->context};
    if (s->count == 0) {
        s->sum.numeric = s->squares.numeric = sql_numeric_of(&a, 0, 0);
    }
    for (size_t i = 0; i < count; i++) {
        const struct sql_numeric *x = values[i].numeric;
        s->sum.numeric = sql_numeric_add(&a, s->sum.numeric, x);
        s->squares.numeric =
            sql_numeric_add(&a, s->squares.numeric, sql_numeric_multiply(&a, x, x));
    }
    s->count += (int64_t)count;
    s->sum = sql_space_keep(call, &s->spaces[0], SQL_NUMERIC, s->sum);
    s->squares = sql_space_keep(call, &s->spaces[1], SQL_NUMERIC, s->squares);
    sql_arena_deinit(&a);
    return !sql_failed(call->context);
}

static bool numeric_step(struct sql_call *call, void *state)
{
    return numeric_many(call, state, call->args, 1);
}

static bool numeric_merge(struct sql_call *call, void *state, const void *later)
{
    struct numeric_sums *s = state;
    struct numeric_sums other = *(const struct numeric_sums *)later;
    if (other.count == 0) {
        return true;
    }
    struct sql_arena a = {.context = call->context};
    if (s->count > 0) {
        other.sum.numeric = sql_numeric_add(&a, s->sum.numeric, other.sum.numeric);
        other.squares.numeric = sql_numeric_add(&a, s->squares.numeric, other.squares.numeric);
    }
    s->count += other.count;
    s->sum = sql_space_keep(call, &s->spaces[0], SQL_NUMERIC, other.sum);
    s->squares = sql_space_keep(call, &s->spaces[1], SQL_NUMERIC, other.squares);
    sql_arena_deinit(&a);
    return !sql_failed(call->context);
}

static bool numeric_finish(struct sql_call *call, void *state)
{
    const struct numeric_sums *s = state;
    return finish_exactly(call, s->count, s->sum.numeric, s->squares.numeric);
}

/* The state of the two-variable aggregates, whose arguments are (y, x). */
struct pairs {
    struct moments y;
    struct moments x;
    double products; /* sum of the products of the deviations of x and y */
};

static bool add_pair(struct sql_call *call, struct pairs *p, double y, double x)
{
    double dy = add_moment(call, &p->y, y);
    double dx = add_moment(call, &p->x, x);
    if (p->x.count > 1) {
        p->products += dx * dy * (1 / (p->x.count * (p->x.count - 1)));
    }
    if (isnan(p->x.squares) || isnan(p->y.squares)) {
        p->products = NAN;
    }
    return (!isinf(p->products) || sql_state_allow_overflow(call)) && !sql_failed(call->context);
}

static bool pair_step(struct sql_call *call, void *state)
{
    return add_pair(call, state, call->args[0].real, call->args[1].real);
}

static bool are_finite(const struct pairs *p)
{
    return is_finite(p->y) && is_finite(p->x) && isfinite(p->products);
}

static struct pairs merge_pairs(const struct pairs *a, const struct pairs *b)
{
    const struct moments y[] = {a->y, b->y};
    const struct moments x[] = {a->x, b->x};
    return (struct pairs){merge_moments(y), merge_moments(x),
                          a->products + b->products + shift_of(x, y)};
}

static bool pair_merge(struct sql_call *call, void *state, const void *later)
{
    bool were_finite = are_finite(state) && are_finite(later);
    *(struct pairs *)state = merge_pairs(state, later);
    return are_finite(state) || !were_finite || sql_state_allow_overflow(call);
}

static bool pair_rows(struct sql_call *call, struct sql_states states,
                      const union sql_value *const *args, size_t count)
{
    if (states.groups == NULL && count >= LONG_RUN_COUNT_MIN) {
        struct sql_deviations d = sql_loop_deviations(args[0], args[1], count);
        struct pairs run = {{(double)count, d.sum[0], d.squares[0]},
                            {(double)count, d.sum[1], d.squares[1]},
                            d.products};
        struct pairs *p = sql_state_of(states, 0);
        struct pairs merged = merge_pairs(p, &run);
        if (are_finite(&merged)) {
            *p = merged;
            return true;
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (!add_pair(call, sql_state_of(states, i), args[0][i].real, args[1][i].real)) {
            return false;
        }
    }
    return true;
}

enum regression {
    COUNT,
    MEAN_X,
    MEAN_Y,
    SQUARES_X,
    SQUARES_Y,
    PRODUCTS,
    COVARIANCE,
    SAMPLE_COVARIANCE,
    SLOPE, /* this and the following results are defined only if x varies */
    INTERCEPT,
    DETERMINATION,
    CORRELATION,
};

static bool pair_finish(struct sql_call *call, void *state)
{
    const struct pairs *p = state;
    int wanted = call->function->variant;
    double n = p->x.count;
    double xx = p->x.squares;
    double yy = p->y.squares;
    double xy = p->products;
    if (wanted == COUNT) {
        return sql_return_integer(call, (int64_t)n);
    }
    if (n < (wanted == SAMPLE_COVARIANCE ? 2 : 1) || (wanted >= SLOPE && xx == 0) ||
        (wanted == CORRELATION && yy == 0)) {
        return sql_return_null(call);
    }
    const double results[] = {
        [MEAN_X] = p->x.sum / n,
        [MEAN_Y] = p->y.sum / n,
        [SQUARES_X] = xx,
        [SQUARES_Y] = yy,
        [PRODUCTS] = xy,
        [COVARIANCE] = xy / n,
        [SAMPLE_COVARIANCE] = xy / (n - 1),
        [SLOPE] = xy / xx,
        [INTERCEPT] = (p->y.sum - (p->x.sum * xy / xx)) / n,
        [DETERMINATION] = yy == 0 ? 1 : xy * xy / (xx * yy),
        [CORRELATION] = xy / sqrt(xx * yy),
    };
    return sql_return_real(call, results[wanted]);
}

/* --- stored states --- */

static void put_moments(struct buf *out, const struct moments *m)
{
    sql_put_real(out, m->sum);
    sql_put_real(out, m->squares);
}

static struct moments read_moments(struct cursor *in, int64_t count)
{
    double sum = sql_read_real(in);
    return (struct moments){(double)count, sum, sql_read_real(in)};
}

static void real_encode(struct sql_call *call, const void *state, struct buf *out)
{
    (void)call;
    const struct moments *m = state;
    if (m->count > 0) {
        buf_put_varint(out, (uint64_t)m->count);
        put_moments(out, m);
    }
}

static void real_decode(struct sql_call *call, void *state, struct cursor *in)
{
    const struct moments *m = state;
    struct moments other = read_moments(in, sql_read_count(in, (int64_t)m->count));
    real_merge(call, state, &other);
}

static void integer_encode(struct sql_call *call, const void *state, struct buf *out)
{
    (void)call;
    struct integer_sums s;
    memcpy(&s, state, sizeof s);
    if (s.count > 0) {
        buf_put_varint(out, (uint64_t)s.count);
        sql_put_signed(out, s.sum);
        sql_put_signed(out, s.low_squares);
        sql_put_signed(out, s.high_squares);
    }
}

static void integer_decode(struct sql_call *call, void *state, struct cursor *in)
{
    struct integer_sums s;
    memcpy(&s, state, sizeof s);
    s.count = sql_read_count(in, s.count);
    sql_wide limit = (sql_wide)s.count << 64;
    s.sum = sql_read_signed(in, limit);
    sql_wide low = sql_read_signed(in, limit);
    sql_wide high = sql_read_signed(in, limit);
    in->bad |= low < 0 || high < 0;
    s.low_squares = low;
    s.high_squares = high;
    integer_merge(call, state, &s);
}

static void numeric_encode(struct sql_call *call, const void *state, struct buf *out)
{
    (void)call;
    const struct numeric_sums *s = state;
    if (s->count > 0) {
        buf_put_varint(out, (uint64_t)s->count);
        sql_put_value(out, SQL_NUMERIC, s->sum);
        sql_put_value(out, SQL_NUMERIC, s->squares);
    }
}

static void numeric_decode(struct sql_call *call, void *state, struct cursor *in)
{
    struct sql_arena a = {.context = call->context};
    struct numeric_sums other = {.count =
                                     sql_read_count(in, ((struct numeric_sums *)state)->count)};
    other.sum = sql_read_value(in, &a, SQL_NUMERIC);
    other.squares = sql_read_value(in, &a, SQL_NUMERIC);
    if (!in->bad) {
        numeric_merge(call, state, &other);
    }
    sql_arena_deinit(&a);
}

static void pair_encode(struct sql_call *call, const void *state, struct buf *out)
{
    const struct pairs *p = state;
    if (p->y.count > 0) {
        real_encode(call, &p->y, out);
        put_moments(out, &p->x);
        sql_put_real(out, p->products);
    }
}

static void pair_decode(struct sql_call *call, void *state, struct cursor *in)
{
    int64_t count = sql_read_count(in, (int64_t)((struct pairs *)state)->y.count);
    struct pairs other = {.y = read_moments(in, count)};
    other.x = read_moments(in, count);
    other.products = sql_read_real(in);
    pair_merge(call, state, &other);
}

/* --- states from finished values --- */

enum { SPREAD_PART, COUNT_PART, MEAN_PART, SPREAD_PART_COUNT };

static size_t spread_parts(const struct sql_state_call *call, struct sql_state_part *parts)
{
    parts[COUNT_PART] = (struct sql_state_part){"count", 1, SQL_INT8};
    parts[MEAN_PART] = (struct sql_state_part){"avg", 1, call->result};
    return SPREAD_PART_COUNT;
}

/* Validates the values to restore from, and returns their row count, or 0 after an error. The
 * sample variance of one row is null. */
static int64_t restored_count(struct sql_call *call, const struct sql_datum *values)
{
    int64_t count = values[COUNT_PART].null ? 0 : values[COUNT_PART].value.integer;
    if (count < 0 || count > SQL_STATE_COUNT_MAX || values[MEAN_PART].null != (count == 0) ||
        values[SPREAD_PART].null != (count <= (call->function->variant & OF_SAMPLE))) {
        sql_state_fail_parts(call);
        return 0;
    }
    return count;
}

static void real_restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    int variant = call->function->variant;
    double count = (double)restored_count(call, values);
    double spread = values[SPREAD_PART].null ? 0 : values[SPREAD_PART].value.real;
    if (spread < 0) {
        sql_state_fail_parts(call);
    } else if (count > 0) {
        *(struct moments *)state =
            (struct moments){count, values[MEAN_PART].value.real * count,
                             ((variant & AS_ROOT) != 0 ? spread * spread : spread) *
                                 (count - (variant & OF_SAMPLE))};
    }
}

static void numeric_restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    struct sql_arena *a = call->arena;
    struct numeric_sums *s = state;
    int variant = call->function->variant;
    s->count = restored_count(call, values);
    if (s->count == 0) {
        return;
    }
    const struct sql_numeric *count = sql_numeric_of(a, s->count, 0);
    const struct sql_numeric *mean = values[MEAN_PART].value.numeric;
    const struct sql_numeric *spread =
        values[SPREAD_PART].null ? sql_numeric_of(a, 0, 0) : values[SPREAD_PART].value.numeric;
    if (sql_numeric_is_negative(spread)) {
        sql_state_fail_parts(call);
    }
    if ((variant & AS_ROOT) != 0) {
        spread = sql_numeric_multiply(a, spread, spread);
    }
    const struct sql_numeric *sum = sql_numeric_multiply(a, mean, count);
    const struct sql_numeric *of_mean = sql_numeric_multiply(a, sum, mean);
    if (call->types[0] != SQL_NUMERIC) {
        /* A sum of integers is an integer, so rounding it removes the rounding error of the
         * mean. */
        enum { SCALE = 4 };
        sum = sql_numeric_round(a, sum, 0, SQL_ROUND_HALF_AWAY);
        of_mean = sql_numeric_divide_to(a, sql_numeric_multiply(a, sum, sum), count, SCALE,
                                        SQL_ROUND_HALF_AWAY);
    }
    s->sum.numeric = sum;
    s->squares.numeric = sql_numeric_add(
        a, of_mean,
        sql_numeric_multiply(a, spread, sql_numeric_of(a, s->count - (variant & OF_SAMPLE), 0)));
}

static void integer_restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    struct sql_arena *a = call->arena;
    struct numeric_sums exact = {0};
    numeric_restore(call, &exact, values);
    if (exact.count == 0) {
        return;
    }
    const struct sql_numeric *base = sql_numeric_of(a, (sql_wide)1 << 64, 0);
    const struct sql_numeric *squares =
        sql_numeric_round(a, exact.squares.numeric, 0, SQL_ROUND_HALF_AWAY);
    sql_wide sum = 0;
    sql_wide low = 0;
    sql_wide high = 0;
    if (!sql_wide_of_numeric(a, exact.sum.numeric, &sum) ||
        !sql_wide_of_numeric(a, sql_numeric_modulo(a, squares, base), &low) ||
        !sql_wide_of_numeric(a, sql_numeric_divide_to(a, squares, base, 0, SQL_ROUND_TRUNCATE),
                             &high) ||
        high > (sql_wide)exact.count << 63) {
        sql_state_fail_parts(call);
    }
    struct integer_sums s = {sum, low, high, exact.count};
    memcpy(state, &s, sizeof s);
}

static size_t pair_parts(const struct sql_state_call *call, struct sql_state_part *parts)
{
    (void)call;
    static const char *const names[SQL_STATE_PARTS_MAX] = {"regr_count", "regr_avgy", "regr_avgx",
                                                           "regr_syy",   "regr_sxx",  "regr_sxy"};
    for (size_t i = 0; i < SQL_COUNT(names); i++) {
        parts[i] = (struct sql_state_part){names[i], 3, i == 0 ? SQL_INT8 : SQL_FLOAT8};
    }
    return SQL_COUNT(names);
}

static void pair_restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    int64_t count = values[0].null ? 0 : values[0].value.integer;
    bool is_valid = count >= 0 && count <= SQL_STATE_COUNT_MAX;
    for (size_t i = 1; i < SQL_STATE_PARTS_MAX; i++) {
        is_valid = is_valid && values[i].null == (count == 0);
    }
    double n = (double)count;
    if (!is_valid || (count > 0 && (values[3].value.real < 0 || values[4].value.real < 0))) {
        sql_state_fail_parts(call);
    } else if (count > 0) {
        *(struct pairs *)state = (struct pairs){{n, values[1].value.real * n, values[3].value.real},
                                                {n, values[2].value.real * n, values[4].value.real},
                                                values[5].value.real};
    }
}

/* --- the registry --- */

#define CODEC(which, prefix, list_parts)                                                           \
    {.format = (which),                                                                            \
     .is_shared = true,                                                                            \
     .encode = prefix##_encode,                                                                    \
     .merge = prefix##_decode,                                                                     \
     .restore = prefix##_restore,                                                                  \
     .parts = (list_parts)}

static const struct sql_state_codec real_codec = CODEC(SQL_FORMAT_REAL_SPREAD, real, spread_parts);
static const struct sql_state_codec integer_codec =
    CODEC(SQL_FORMAT_WHOLE_SPREAD, integer, spread_parts);
static const struct sql_state_codec numeric_codec =
    CODEC(SQL_FORMAT_EXACT_SPREAD, numeric, spread_parts);
static const struct sql_state_codec pair_codec = CODEC(SQL_FORMAT_PAIRS, pair, pair_parts);

static const struct sql_aggregate of_reals = {.state_size = sizeof(struct moments),
                                              .step = real_step,
                                              .finish = real_finish,
                                              .step_many = real_many,
                                              .step_rows = real_rows,
                                              .merge = real_merge,
                                              .codec = &real_codec};
static const struct sql_aggregate of_integers = {.state_size = sizeof(struct integer_sums),
                                                 .step = integer_step,
                                                 .finish = integer_finish,
                                                 .step_many = integer_many,
                                                 .step_rows = integer_rows,
                                                 .merge = integer_merge,
                                                 .codec = &integer_codec};
static const struct sql_aggregate of_numerics = {.state_size = sizeof(struct numeric_sums),
                                                 .step = numeric_step,
                                                 .finish = numeric_finish,
                                                 .step_many = numeric_many,
                                                 .merge = numeric_merge,
                                                 .codec = &numeric_codec};
static const struct sql_aggregate of_pairs = {.state_size = sizeof(struct pairs),
                                              .step = pair_step,
                                              .finish = pair_finish,
                                              .step_rows = pair_rows,
                                              .merge = pair_merge,
                                              .codec = &pair_codec};

#define OF(name, which, result, type, methods)                                                     \
    {name, result, {type}, .variant = (which), .aggregate = &(methods)}
#define SPREAD(name, which)                                                                        \
    OF(name, which, SQL_FLOAT8, SQL_FLOAT8, of_reals),                                             \
        OF(name, which, SQL_NUMERIC, SQL_INT2, of_integers),                                       \
        OF(name, which, SQL_NUMERIC, SQL_INT4, of_integers),                                       \
        OF(name, which, SQL_NUMERIC, SQL_INT8, of_integers),                                       \
        OF(name, which, SQL_NUMERIC, SQL_NUMERIC, of_numerics)
#define PAIRS(name, result, which)                                                                 \
    {name, result, {SQL_FLOAT8, SQL_FLOAT8}, .variant = (which), .aggregate = &of_pairs}

static const struct sql_function functions[] = {
    SPREAD("var_pop", 0),
    SPREAD("var_samp", OF_SAMPLE),
    SPREAD("variance", OF_SAMPLE),
    SPREAD("stddev_pop", AS_ROOT),
    SPREAD("stddev_samp", OF_SAMPLE | AS_ROOT),
    SPREAD("stddev", OF_SAMPLE | AS_ROOT),
    PAIRS("regr_count", SQL_INT8, COUNT),
    PAIRS("regr_avgx", SQL_FLOAT8, MEAN_X),
    PAIRS("regr_avgy", SQL_FLOAT8, MEAN_Y),
    PAIRS("regr_sxx", SQL_FLOAT8, SQUARES_X),
    PAIRS("regr_syy", SQL_FLOAT8, SQUARES_Y),
    PAIRS("regr_sxy", SQL_FLOAT8, PRODUCTS),
    PAIRS("covar_pop", SQL_FLOAT8, COVARIANCE),
    PAIRS("covar_samp", SQL_FLOAT8, SAMPLE_COVARIANCE),
    PAIRS("regr_slope", SQL_FLOAT8, SLOPE),
    PAIRS("regr_intercept", SQL_FLOAT8, INTERCEPT),
    PAIRS("regr_r2", SQL_FLOAT8, DETERMINATION),
    PAIRS("corr", SQL_FLOAT8, CORRELATION),
};

const struct sql_function_set sql_statistics_functions = {functions, SQL_COUNT(functions)};
