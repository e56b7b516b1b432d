/* SPDX-License-Identifier: Apache-2.0 */
/* The general aggregates: counts, sums, averages, extremes, first and last, and concatenations. */
#include <math.h>

#include "sql/functions/concatenations.h"
#include "sql/functions/sql_numeric_sum.h"
#include "sql/functions/sql_space.h"
#include "sql/functions/sql_state_format.h"
#include "sql/types/sql_time.h"

static bool count_step(struct sql_call *call, void *state)
{
    (void)call;
    ++*(int64_t *)state;
    return true;
}

static bool count_many(struct sql_call *call, void *state, const union sql_value *values,
                       size_t count)
{
    (void)call;
    (void)values;
    *(int64_t *)state += (int64_t)count;
    return true;
}

static bool count_rows(struct sql_call *call, struct sql_states states,
                       const union sql_value *const *args, size_t count)
{
    (void)call;
    (void)args;
    for (size_t i = 0; i < count; i++) {
        ++*(int64_t *)sql_state_of(states, i);
    }
    return true;
}

static bool count_merge(struct sql_call *call, void *state, const void *later)
{
    (void)call;
    *(int64_t *)state += *(const int64_t *)later;
    return true;
}

static bool count_finish(struct sql_call *call, void *state)
{
    call->result.integer = *(int64_t *)state;
    return true;
}

struct sum {
    int64_t count;
    union {
        struct {
            union sql_value total;
            int64_t carry; /* for integers: the sum is carry * 2^64 + total */
        };
        struct sql_numeric_sum numerics;
    };
};

struct sum_of_intervals {
    struct sum sum;
    struct sql_space space;
};

static sql_wide integer_sum(const struct sum *s)
{
    return (s->carry * ((sql_wide)1 << 64)) + s->total.integer;
}

static bool sum_integers(struct sum *s, const union sql_value *values, size_t count)
{
    sql_wide total = s->total.integer;
    for (size_t i = 0; i < count; i++) {
        total += values[i].integer;
    }
    s->total.integer = (int64_t)total;
    s->carry += (int64_t)((total - s->total.integer) >> 64);
    return true;
}

/* Long runs use four independent partial sums, so that an addition need not wait for the previous
 * one. */
enum { LANES = 4, LANE_COUNT_MIN = 64 };

static double add_reals(double total, const union sql_value *values, size_t count)
{
    size_t i = 0;
    if (count >= LANE_COUNT_MIN) {
        double lanes[LANES] = {total, -0.0, -0.0, -0.0};
        for (; i + LANES <= count; i += LANES) {
            lanes[0] += values[i].real;
            lanes[1] += values[i + 1].real;
            lanes[2] += values[i + 2].real;
            lanes[3] += values[i + 3].real;
        }
        total = (lanes[0] + lanes[1]) + (lanes[2] + lanes[3]);
    }
    for (; i < count; i++) {
        total += values[i].real;
    }
    return total;
}

static bool sum_reals(struct sql_call *call, struct sum *s, const union sql_value *values,
                      size_t count)
{
    double total = s->count > 0 || call->function->variant != 0 ? s->total.real : -0.0;
    bool was_finite = isfinite(total);
    if (call->result_type == SQL_FLOAT8) {
        total = add_reals(total, values, count);
    }
    for (size_t i = 0; call->result_type == SQL_FLOAT4 && i < count; i++) {
        total = (float)(total + values[i].real);
    }
    s->total.real = total;
    if (isfinite(total) || !was_finite) {
        return true;
    }
    for (size_t i = 0; i < count; i++) {
        if (!isfinite(values[i].real)) {
            return true;
        }
    }
    return sql_state_allow_overflow(call);
}

static bool sum_intervals(struct sql_call *call, struct sum *s, const union sql_value *values,
                          size_t count)
{
    struct sql_interval total = *(s->count > 0 ? s->total : values[0]).interval;
    for (size_t i = s->count > 0 ? 0 : 1; i < count; i++) {
        const struct sql_interval *more = values[i].interval;
        total = sql_interval_make(call->context, (int64_t)total.months + more->months,
                                  (int64_t)total.days + more->days,
                                  sql_interval_nanos(&total) + sql_interval_nanos(more));
    }
    s->total = sql_space_keep(call, &((struct sum_of_intervals *)s)->space, SQL_INTERVAL,
                              (union sql_value){.interval = &total});
    return !sql_failed(call->context);
}

static bool sum_many(struct sql_call *call, void *state, const union sql_value *values,
                     size_t count)
{
    struct sum *s = state;
    enum sql_type type = call->types[0];
    bool ok = false;
    if (type == SQL_FLOAT8 || type == SQL_FLOAT4) {
        ok = sum_reals(call, s, values, count);
    } else if (type == SQL_NUMERIC) {
        ok = sql_numeric_sum_add(call, &s->numerics, values, count);
    } else {
        ok = type <= SQL_INT8 ? sum_integers(s, values, count)
                              : sum_intervals(call, s, values, count);
    }
    s->count += (int64_t)count;
    return ok;
}

static bool sum_step(struct sql_call *call, void *state)
{
    return sum_many(call, state, call->args, 1);
}

/* Fast path that sums numerics from 'row' on. Returns the first row that needs the
 * general code. */
static size_t sum_numerics(struct sql_call *call, struct sql_states states,
                           const union sql_value *values, size_t row, size_t count)
{
    for (; row < count; row++) {
        struct sum *s = sql_state_of(states, row);
        if (s->count == 0 && sql_numeric_is_short(values[row].numeric)) {
            s->numerics.recent = values[row];
        } else if (!sql_numeric_sum_try(&s->numerics, values[row]) &&
                   !sql_numeric_sum_try_long(call, &s->numerics, values[row])) {
            break;
        }
        s->count++;
    }
    return row;
}

/* Long numbers and their sums are scattered in memory. The ends of a batch show whether it has many. */
static void prefetch_long_numerics(struct sql_states states, const union sql_value *values,
                                   size_t count)
{
    if (count == 0 || (sql_numeric_is_short(values[0].numeric) &&
                       sql_numeric_is_short(values[count - 1].numeric))) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        __builtin_prefetch(values[i].numeric);
        const void *sum = ((const struct sum *)sql_state_of(states, i))->numerics.earlier;
        if (sum != NULL) {
            __builtin_prefetch(sum);
            __builtin_prefetch((const uint8_t *)sum + sizeof(sql_wide)); /* may be the next line */
        }
    }
}

/* The loops leave the first value of a state and all special cases to sum_many(). */
static bool sum_rows(struct sql_call *call, struct sql_states states,
                     const union sql_value *const *args, size_t count)
{
    const union sql_value *values = args[0];
    bool of_doubles = call->result_type == SQL_FLOAT8;
    bool of_integers = call->types[0] <= SQL_INT8;
    if (call->types[0] == SQL_NUMERIC) {
        prefetch_long_numerics(states, values, count);
    }
    for (size_t i = 0; i < count; i++) {
        for (; of_doubles && i < count; i++) {
            struct sum *s = sql_state_of(states, i);
            double total = s->total.real + values[i].real;
            if (s->count == 0 || !isfinite(total)) {
                break;
            }
            s->total.real = total;
            s->count++;
        }
        for (; of_integers && i < count; i++) {
            struct sum *s = sql_state_of(states, i);
            int64_t total = 0;
            if (__builtin_add_overflow(s->total.integer, values[i].integer, &total)) {
                break;
            }
            s->total.integer = total;
            s->count++;
        }
        if (call->types[0] == SQL_NUMERIC) {
            i = sum_numerics(call, states, values, i, count);
        }
        if (i < count && !sum_many(call, sql_state_of(states, i), values + i, 1)) {
            return false;
        }
    }
    return true;
}

static bool sum_merge(struct sql_call *call, void *state, const void *later)
{
    struct sum *s = state;
    const struct sum *other = later;
    if (other->count == 0) {
        return true;
    }
    if (call->types[0] == SQL_NUMERIC) {
        s->count += other->count;
        return sql_numeric_sum_merge(call, &s->numerics, &other->numerics);
    }
    bool ok = sum_many(call, s, &other->total, 1);
    s->count += other->count - 1;
    s->carry += other->carry;
    return ok;
}

/* 'variant' is 1 for an average. */
static bool sum_finish(struct sql_call *call, void *state)
{
    const struct sum *s = state;
    enum sql_type type = call->result_type;
    if (s->count == 0) {
        return sql_return_null(call);
    }
    if (call->types[0] <= SQL_INT8 && type == SQL_NUMERIC) {
        call->result.numeric = sql_numeric_of(call->arena, integer_sum(s), 0);
    } else if (type == SQL_NUMERIC) {
        call->result.numeric = sql_numeric_sum_total(call->arena, &s->numerics);
    } else {
        call->result = sql_copy(call->arena, type, s->total);
    }
    if (call->function->variant == 0) {
        return type != SQL_INT8 || s->carry == 0 ||
               sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "bigint out of range");
    }
    if (type == SQL_NUMERIC) {
        call->result.numeric = sql_numeric_divide(call->arena, call->result.numeric,
                                                  sql_numeric_of(call->arena, s->count, 0));
    } else if (type == SQL_INTERVAL) {
        call->result = sql_interval_value(
            call->arena, sql_interval_scale(call->context, s->total.interval, 1, (double)s->count));
    } else {
        call->result.real /= (double)s->count;
    }
    return !sql_failed(call->context);
}

/* The state of min(), max(), first() and last(): the value chosen so far. The function's 'variant'
 * is the sign of the comparison that makes a later row win. */
struct choice {
    bool present;
    bool null;
    union sql_value value;
    struct sql_space value_space;
};

struct choice_by_key {
    struct choice choice;
    union sql_value key;
    struct sql_space key_space;
};

static union sql_value extreme_integer(int sign, union sql_value best,
                                       const union sql_value *values, size_t count)
{
    for (size_t i = 0; sign > 0 && i < count; i++) {
        best.integer = values[i].integer > best.integer ? values[i].integer : best.integer;
    }
    for (size_t i = 0; sign < 0 && i < count; i++) {
        best.integer = values[i].integer < best.integer ? values[i].integer : best.integer;
    }
    return best;
}

/* Returns the maximum (sign > 0) or minimum of 'best' and the values. Few values beat the best so
 * far, so the first test is well predicted. Between 0 and -0, the later wins. */
static union sql_value extreme_real(int sign, union sql_value best, const union sql_value *values,
                                    size_t count)
{
    for (size_t i = 0; sign > 0 && i < count; i++) {
        if (!(values[i].real < best.real) && !isnan(best.real)) {
            best = values[i];
        }
    }
    for (size_t i = 0; sign < 0 && i < count; i++) {
        if (!(values[i].real > best.real) && !isnan(values[i].real)) {
            best = values[i];
        }
    }
    return best;
}

/* Whether 'later' replaces 'best'. Equal values may print differently, as 2.0 and 2.00 do.
 * PostgreSQL keeps the later of two equal numerics or intervals. */
static bool beats(enum sql_type type, int sign, union sql_value later, union sql_value best)
{
    int order = sql_compare(type, later, best);
    return order == sign || (order == 0 && (type == SQL_NUMERIC || type == SQL_INTERVAL));
}

static bool extreme_many(struct sql_call *call, void *state, const union sql_value *values,
                         size_t count)
{
    struct choice *c = state;
    enum sql_type type = call->types[0];
    enum sql_storage storage = sql_type_storage(type);
    int sign = call->function->variant;
    union sql_value best = c->present ? c->value : values[0];
    if (sql_is_by_value(storage)) {
        best = (storage == SQL_AS_REAL ? extreme_real : extreme_integer)(sign, best, values, count);
    }
    for (size_t i = 0; !sql_is_by_value(storage) && i < count; i++) {
        bool repeated = i > 0 && values[i].integer == values[i - 1].integer;
        if (!repeated && beats(type, sign, values[i], best)) {
            best = values[i];
        }
    }
    if (!c->present || best.integer != c->value.integer) {
        c->value = sql_space_keep(call, &c->value_space, type, best);
    }
    c->present = true;
    return true;
}

static bool extreme_step(struct sql_call *call, void *state)
{
    return extreme_many(call, state, call->args, 1);
}

static bool extreme_rows(struct sql_call *call, struct sql_states states,
                         const union sql_value *const *args, size_t count)
{
    const union sql_value *values = args[0];
    enum sql_storage storage = sql_type_storage(call->types[0]);
    int sign = call->function->variant;
    for (size_t i = 0; i < count; i++) {
        struct choice *c = sql_state_of(states, i);
        if (c->present && storage == SQL_AS_REAL) {
            /* Reject most values with one comparison. extreme_real() handles the rest, including
             * NaN. */
            if (!(values[i].real * sign < c->value.real * sign)) {
                c->value = extreme_real(sign, c->value, values + i, 1);
            }
        } else if (c->present && storage == SQL_AS_INTEGER) {
            c->value = extreme_integer(sign, c->value, values + i, 1);
        } else if (c->present && storage == SQL_AS_NUMERIC &&
                   sql_numeric_is_short(values[i].numeric)) {
            if (sql_numeric_compare(values[i].numeric, c->value.numeric) != -sign) {
                c->value = values[i];
            }
        } else if (sql_is_by_value(storage)) {
            c->present = true;
            c->value = values[i];
        } else {
            extreme_many(call, c, values + i, 1);
        }
    }
    return true;
}

static bool extreme_merge(struct sql_call *call, void *state, const void *later)
{
    const struct choice *other = later;
    return !other->present || extreme_many(call, state, &other->value, 1);
}

/* Whether 'datum' replaces the value chosen so far when their keys are equal. */
static bool wins_tie(const struct sql_call *call, const struct choice *c, struct sql_datum datum)
{
    if (!call->context->settings->ties_by_value || datum.null || c->null) {
        return false;
    }
    int sign = call->types[0] == SQL_BOOL ? call->function->variant : 1;
    return sql_compare(call->types[0], datum.value, c->value) == sign;
}

static void choose_by_key(struct sql_call *call, struct choice_by_key *k, union sql_value key,
                          struct sql_datum datum)
{
    struct choice *c = &k->choice;
    int sign = call->function->variant;
    int order = c->present ? sql_compare(call->types[1], key, k->key) : sign;
    if (order != sign && !(order == 0 && wins_tie(call, c, datum))) {
        return;
    }
    c->present = true;
    c->null = datum.null;
    k->key = sql_space_keep(call, &k->key_space, call->types[1], key);
    if (!c->null) {
        c->value = sql_space_keep(call, &c->value_space, call->types[0], datum.value);
    }
}

static bool by_key_step(struct sql_call *call, void *state)
{
    if (call->nulls[1] == 0 &&
        (call->count < 3 || call->args[1].integer <= call->args[2].integer)) {
        choose_by_key(call, state, call->args[1],
                      (struct sql_datum){call->args[0], call->nulls[0] != 0});
    }
    return true;
}

static bool by_key_merge(struct sql_call *call, void *state, const void *later)
{
    const struct choice_by_key *other = later;
    if (other->choice.present) {
        choose_by_key(call, state, other->key,
                      (struct sql_datum){other->choice.value, other->choice.null});
    }
    return true;
}

static bool choice_finish(struct sql_call *call, void *state)
{
    const struct choice *c = state;
    if (!c->present || c->null) {
        return sql_return_null(call);
    }
    call->result = sql_copy(call->arena, call->result_type, c->value);
    return true;
}

static bool add_bits(const struct sql_call *call, struct choice *c, int64_t bits)
{
    const int64_t results[] = {c->value.integer & bits, c->value.integer | bits,
                               c->value.integer ^ bits};
    c->value.integer = c->present ? results[call->function->variant] : bits;
    c->present = true;
    return true;
}

static bool bits_step(struct sql_call *call, void *state)
{
    return add_bits(call, state, call->args[0].integer);
}

static bool bits_merge(struct sql_call *call, void *state, const void *later)
{
    const struct choice *other = later;
    return !other->present || add_bits(call, state, other->value.integer);
}

/* --- stored states --- */

static void count_encode(struct sql_call *call, const void *state, struct buf *out)
{
    (void)call;
    if (*(const int64_t *)state > 0) {
        buf_put_varint(out, *(const uint64_t *)state);
    }
}

static void count_decode(struct sql_call *call, void *state, struct cursor *in)
{
    (void)call;
    *(int64_t *)state += sql_read_count(in, *(int64_t *)state);
}

static void count_restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    int64_t count = values[0].null ? 0 : values[0].value.integer;
    if (count < 0 || count > SQL_STATE_COUNT_MAX) {
        sql_state_fail_parts(call);
    }
    *(int64_t *)state = count;
}

#define INTEGER_SUM_MAX ((sql_wide)SQL_STATE_COUNT_MAX << 63)

static void set_integer_sum(struct sum *s, sql_wide total)
{
    s->total.integer = (int64_t)total;
    s->carry = (int64_t)((total - s->total.integer) >> 64);
}

static void sum_encode(struct sql_call *call, const void *state, struct buf *out)
{
    const struct sum *s = state;
    if (s->count == 0) {
        return;
    }
    buf_put_varint(out, (uint64_t)s->count);
    if (call->types[0] <= SQL_INT8) {
        sql_put_signed(out, integer_sum(s));
    } else if (call->types[0] == SQL_NUMERIC) {
        struct sql_arena scratch = {.context = call->context};
        sql_put_value(out, SQL_NUMERIC,
                      (union sql_value){.numeric = sql_numeric_sum_total(&scratch, &s->numerics)});
        sql_arena_deinit(&scratch);
    } else {
        sql_put_value(out, call->types[0], s->total);
    }
}

static void sum_decode(struct sql_call *call, void *state, struct cursor *in)
{
    struct sum *s = state;
    struct sum other = {.count = sql_read_count(in, s->count)};
    if (call->types[0] <= SQL_INT8) {
        sql_wide total = integer_sum(s) + sql_read_signed(in, INTEGER_SUM_MAX);
        in->bad |= total > INTEGER_SUM_MAX || total < -INTEGER_SUM_MAX;
        set_integer_sum(s, total);
        s->count += other.count;
        return;
    }
    struct sql_arena scratch = {.context = call->context};
    other.total = sql_read_value(in, &scratch, call->types[0]);
    if (!in->bad && other.count > 0) {
        sum_many(call, s, &other.total, 1);
        s->count += other.count - 1;
    }
    sql_arena_deinit(&scratch);
}

static size_t sum_parts(const struct sql_state_call *call, struct sql_state_part *parts)
{
    parts[1] = (struct sql_state_part){"count", 1, SQL_INT8};
    return call->function->variant != 0 ? 2 : 1;
}

/* Rebuilds the state from result values. A restored sum counts as one row, so avg() cannot share
 * the state of sum(). */
static void sum_restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    struct sum *s = state;
    struct sql_arena *a = call->arena;
    s->count = values[0].null ? 0 : 1;
    if (call->function->variant != 0) {
        count_restore(call, &s->count, values + 1);
    }
    if (values[0].null != (s->count == 0)) {
        sql_state_fail_parts(call);
    }
    if (values[0].null || sql_failed(call->context)) {
        return;
    }
    s->total = values[0].value;
    if (call->result_type == SQL_NUMERIC) {
        s->total.numeric =
            sql_numeric_multiply(a, s->total.numeric, sql_numeric_of(a, s->count, 0));
    } else if (call->result_type == SQL_INTERVAL && s->count > 1) {
        s->total = sql_interval_value(
            a, sql_interval_scale(call->context, s->total.interval, (double)s->count, 1));
    } else if (sql_type_storage(call->result_type) == SQL_AS_REAL) {
        s->total.real *= (double)s->count;
    }
    if (call->result_type == SQL_NUMERIC && call->types[0] <= SQL_INT8) {
        sql_wide total = 0;
        if (!sql_wide_of_numeric(a, s->total.numeric, &total)) {
            sql_state_fail_parts(call);
        }
        set_integer_sum(s, total);
    } else if (call->result_type == SQL_NUMERIC) {
        union sql_value total = s->total;
        s->numerics = (struct sql_numeric_sum){0};
        sql_numeric_sum_add(call, &s->numerics, &total, 1);
    }
}

static void choice_encode(struct sql_call *call, const void *state, struct buf *out)
{
    const struct choice *c = state;
    if (c->present) {
        sql_put_value(out, call->types[0], c->value);
    }
}

static void choice_decode(struct sql_call *call, void *state, struct cursor *in)
{
    struct sql_arena scratch = {.context = call->context};
    struct choice other = {.present = true, .value = sql_read_value(in, &scratch, call->types[0])};
    if (!in->bad) {
        call->function->aggregate->merge(call, state, &other);
    }
    sql_arena_deinit(&scratch);
}

static void choice_restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    (void)call;
    *(struct choice *)state = (struct choice){.present = !values[0].null, .value = values[0].value};
}

static void by_key_encode(struct sql_call *call, const void *state, struct buf *out)
{
    const struct choice_by_key *k = state;
    if (!k->choice.present) {
        return;
    }
    sql_put_value(out, call->types[1], k->key);
    buf_put_u8(out, k->choice.null);
    if (!k->choice.null) {
        sql_put_value(out, call->types[0], k->choice.value);
    }
}

static void by_key_decode(struct sql_call *call, void *state, struct cursor *in)
{
    struct sql_arena scratch = {.context = call->context};
    union sql_value key = sql_read_value(in, &scratch, call->types[1]);
    struct sql_datum datum = {.null = sql_read_flag(in)};
    if (!datum.null) {
        datum.value = sql_read_value(in, &scratch, call->types[0]);
    }
    if (!in->bad) {
        choose_by_key(call, state, key, datum);
    }
    sql_arena_deinit(&scratch);
}

static size_t by_key_parts(const struct sql_state_call *call, struct sql_state_part *parts)
{
    parts[1] =
        (struct sql_state_part){call->function->variant < 0 ? "min" : "max", 2, call->types[1]};
    return 2;
}

static void by_key_restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    if (values[1].null && !values[0].null) {
        sql_state_fail_parts(call);
    }
    if (!values[1].null && (!values[0].null || (call->function->flags & SQL_CALLED_ON_NULL) != 0)) {
        choose_by_key(call, state, values[1].value, values[0]);
    }
}

static const struct sql_state_codec count_codec = {.format = SQL_FORMAT_COUNT,
                                                   .encode = count_encode,
                                                   .merge = count_decode,
                                                   .restore = count_restore};
static const struct sql_state_codec sum_codec = {.format = SQL_FORMAT_SUM,
                                                 .encode = sum_encode,
                                                 .merge = sum_decode,
                                                 .restore = sum_restore,
                                                 .parts = sum_parts};
static const struct sql_state_codec choice_codec = {.format = SQL_FORMAT_CHOICE,
                                                    .keeps_arguments = true,
                                                    .encode = choice_encode,
                                                    .merge = choice_decode,
                                                    .restore = choice_restore};
static const struct sql_state_codec by_key_codec = {.format = SQL_FORMAT_KEYED_CHOICE,
                                                    .keeps_arguments = true,
                                                    .encode = by_key_encode,
                                                    .merge = by_key_decode,
                                                    .restore = by_key_restore,
                                                    .parts = by_key_parts};

/* --- the registry --- */

static const struct sql_aggregate counting = {sizeof(int64_t), count_step, count_finish,
                                              count_many,      count_rows, count_merge,
                                              &count_codec,    false};
static const struct sql_aggregate of_words = {sizeof(struct sum), sum_step,  sum_finish, sum_many,
                                              sum_rows,           sum_merge, &sum_codec, false};
static const struct sql_aggregate of_intervals = {sizeof(struct sum_of_intervals),
                                                  sum_step,
                                                  sum_finish,
                                                  sum_many,
                                                  sum_rows,
                                                  sum_merge,
                                                  &sum_codec,
                                                  false};
static const struct sql_aggregate extreme = {sizeof(struct choice), extreme_step, choice_finish,
                                             extreme_many,          extreme_rows, extreme_merge,
                                             &choice_codec,         false};
static const struct sql_aggregate by_key = {.state_size = sizeof(struct choice_by_key),
                                            .step = by_key_step,
                                            .finish = choice_finish,
                                            .merge = by_key_merge,
                                            .codec = &by_key_codec};
static const struct sql_aggregate bits = {.state_size = sizeof(struct choice),
                                          .step = bits_step,
                                          .finish = choice_finish,
                                          .merge = bits_merge,
                                          .codec = &choice_codec};

#define SUM(type, sum_type, average_type, methods)                                                 \
    {"sum", sum_type, {type}, .aggregate = &(methods)},                                            \
    {                                                                                              \
        "avg", average_type, {type}, .variant = 1, .aggregate = &(methods)                         \
    }
#define BITS(type)                                                                                 \
    {"bit_and", type, {type}, .variant = 0, .aggregate = &bits},                                   \
        {"bit_or", type, {type}, .variant = 1, .aggregate = &bits},                                \
    {                                                                                              \
        "bit_xor", type, {type}, .variant = 2, .aggregate = &bits                                  \
    }
#define BY_KEY(name, sign, call_flags)                                                             \
    {name,                                                                                         \
     SQL_ANYELEMENT,                                                                               \
     {SQL_ANYELEMENT, SQL_ANY},                                                                    \
     .flags = (call_flags),                                                                        \
     .variant = (sign),                                                                            \
     .aggregate = &by_key}

static const struct sql_function functions[] = {
    {"count", SQL_INT8, {SQL_NONE}, .aggregate = &counting},
    {"count", SQL_INT8, {SQL_ANY}, .aggregate = &counting},
    SUM(SQL_INT2, SQL_INT8, SQL_NUMERIC, of_words),
    SUM(SQL_INT4, SQL_INT8, SQL_NUMERIC, of_words),
    SUM(SQL_INT8, SQL_NUMERIC, SQL_NUMERIC, of_words),
    SUM(SQL_NUMERIC, SQL_NUMERIC, SQL_NUMERIC, of_words),
    SUM(SQL_FLOAT4, SQL_FLOAT4, SQL_FLOAT8, of_words),
    SUM(SQL_FLOAT8, SQL_FLOAT8, SQL_FLOAT8, of_words),
    SUM(SQL_INTERVAL, SQL_INTERVAL, SQL_INTERVAL, of_intervals),
    {"min", SQL_ANYELEMENT, {SQL_ANYELEMENT}, .variant = -1, .aggregate = &extreme},
    {"max", SQL_ANYELEMENT, {SQL_ANYELEMENT}, .variant = 1, .aggregate = &extreme},
    {"min", SQL_TEXT, {SQL_TEXT}, .variant = -1, .aggregate = &extreme},
    {"max", SQL_TEXT, {SQL_TEXT}, .variant = 1, .aggregate = &extreme},
    {"min", SQL_BPCHAR, {SQL_BPCHAR}, .variant = -1, .aggregate = &extreme},
    {"max", SQL_BPCHAR, {SQL_BPCHAR}, .variant = 1, .aggregate = &extreme},
    {"bool_and", SQL_BOOL, {SQL_BOOL}, .variant = -1, .aggregate = &extreme},
    {"every", SQL_BOOL, {SQL_BOOL}, .variant = -1, .aggregate = &extreme},
    {"bool_or", SQL_BOOL, {SQL_BOOL}, .variant = 1, .aggregate = &extreme},
    BITS(SQL_INT2),
    BITS(SQL_INT4),
    BITS(SQL_INT8),
    BY_KEY("first", -1, SQL_CALLED_ON_NULL),
    BY_KEY("last", 1, SQL_CALLED_ON_NULL),
    /* The binder calls these for first(value) and last(value), which skip nulls. A third
     * argument is the latest time that counts. */
    BY_KEY("first value", -1, 0),
    BY_KEY("last value", 1, 0),
    {"last value until",
     SQL_ANYELEMENT,
     {SQL_ANYELEMENT, SQL_TIMESTAMPTZ, SQL_TIMESTAMPTZ},
     .variant = 1,
     .aggregate = &by_key},
    {"string_agg",
     SQL_TEXT,
     {SQL_TEXT, SQL_TEXT},
     .flags = SQL_CALLED_ON_NULL,
     .aggregate = &sql_string_concatenation},
    {"string_agg",
     SQL_BYTEA,
     {SQL_BYTEA, SQL_BYTEA},
     .flags = SQL_CALLED_ON_NULL,
     .aggregate = &sql_string_concatenation},
    {"array_agg",
     SQL_ANYARRAY,
     {SQL_ANYELEMENT},
     .flags = SQL_CALLED_ON_NULL,
     .aggregate = &sql_array_concatenation},
};

const struct sql_function_set sql_basic_aggregates = {functions, SQL_COUNT(functions)};
