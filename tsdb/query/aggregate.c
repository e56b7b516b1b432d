/* SPDX-License-Identifier: Apache-2.0 */
/* Computes a scan's aggregates from rows or block statistics, merges partial states, and
 * interpolates results for gap fill. */
#include "tsdb/query/aggregate.h"

#include <math.h>
#include <stdio.h>

#include "base/check.h"
#include "tsdb/catalog/history.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/core/long_numeric.h"

enum { NAME_SIZE = LIMIT_SCHEMA_NAME_SIZE_MAX + 16, PIECE = 1024 };

/* The vector loops are faster from this many values on. */
enum { VECTOR_COUNT_MIN = 16 };

static const char *const names[] = {
    [AGGREGATE_COUNT] = "count", [AGGREGATE_SUM] = "sum",       [AGGREGATE_AVG] = "avg",
    [AGGREGATE_MIN] = "min",     [AGGREGATE_MAX] = "max",       [AGGREGATE_FIRST] = "first",
    [AGGREGATE_LAST] = "last",   [AGGREGATE_STDDEV] = "stddev", [AGGREGATE_DROPS] = "drops",
};

static uint64_t word_of(double v)
{
    /* A canonical NaN, so that all machines produce the same bits. */
    uint64_t word = UINT64_C(0x7ff8000000000000);
    if (v == v) {
        memcpy(&word, &v, sizeof word);
    }
    return word;
}

/* Returns the bits of 'v' as a DOUBLE or FLOAT, with a canonical NaN. */
static uint64_t word_of_real(enum value_type type, double v)
{
    if (type == VALUE_DOUBLE) {
        return word_of(v);
    }
    float narrow = (float)v;
    uint32_t low = UINT32_C(0x7fc00000);
    if (v == v) {
        memcpy(&low, &narrow, sizeof low);
    }
    return low;
}

/* --- resolving an aggregate --- */

/* Returns the result type, or VALUE_TYPE_END if the function does not apply to 'type'. */
static enum value_type result_of(enum aggregate_function function, enum value_type type)
{
    bool number = value_is_real(type) || value_is_integer(type);
    enum value_type integer = value_is_unsigned(type) ? VALUE_UINT64 : VALUE_INT64;
    switch (function) {
    case AGGREGATE_COUNT:
        return VALUE_INT64;
    case AGGREGATE_SUM:
        return !number ? VALUE_TYPE_END : value_is_real(type) ? VALUE_DOUBLE : integer;
    case AGGREGATE_AVG:
    case AGGREGATE_STDDEV:
        return number ? VALUE_DOUBLE : VALUE_TYPE_END;
    case AGGREGATE_DROPS:
        return type == VALUE_DOUBLE ? type : VALUE_TYPE_END;
    case AGGREGATE_MIN:
    case AGGREGATE_MAX:
    case AGGREGATE_FIRST:
    case AGGREGATE_LAST:
        break;
    }
    return value_is_long(type) ? VALUE_TYPE_END : type;
}

static enum err_code resolve(struct aggregate *a, const struct table *table,
                             const struct query_aggregate *wanted, struct arena *arena,
                             struct err *e)
{
    struct bytes column = wanted->column;
    enum aggregate_function function = wanted->function;
    if (function < AGGREGATE_COUNT ||
        function > (a->partial ? AGGREGATE_DROPS : AGGREGATE_STDDEV)) {
        return err_set(e, ERR_INVALID, "an aggregate of the scan request is malformed");
    }
    a->function = function;
    bool rows = column.size == 0 && a->function == AGGREGATE_COUNT;
    enum err_code code = rows ? ERR_OK : table_need_column(table, column, &a->position, e);
    if (code != ERR_OK) {
        return code;
    }
    const struct column *of = &table->columns[a->position];
    a->column_id = of->id;
    a->type = of->type;
    bool takes_strings =
        aggregate_is_end(a) ||
        (column_is_long_numeric(of) &&
         (function == AGGREGATE_SUM || function == AGGREGATE_MIN || function == AGGREGATE_MAX));
    a->type_result = a->partial && takes_strings ? a->type : result_of(a->function, a->type);
    if (a->type_result == VALUE_TYPE_END) {
        return err_set(e, ERR_INVALID, "no %s of column \"%s\", which is %s", names[function],
                       of->name, value_type_name(a->type));
    }
    char *name = arena_take(arena, NAME_SIZE);
    (void)snprintf(name, NAME_SIZE, "%s(%s)", names[function], rows ? "*" : of->name);
    a->name = name;
    return ERR_OK;
}

enum err_code aggregate_init(struct aggregate *a, const struct table *table,
                             const struct query_aggregate *wanted, struct arena *arena,
                             struct err *e)
{
    *a = (struct aggregate){.partial = false};
    return resolve(a, table, wanted, arena, e);
}

enum err_code aggregate_init_partial(struct aggregate *a, const struct table *table,
                                     const struct query_aggregate *wanted, struct arena *arena,
                                     struct err *e)
{
    *a = (struct aggregate){.partial = true};
    return resolve(a, table, wanted, arena, e);
}

/* --- accumulating rows --- */

static void add_wide(struct wide_sum *s, uint64_t low, uint64_t high)
{
    s->low += low;
    s->high += high + (s->low < low ? 1 : 0);
}

/* Sums integers exactly. Adding their 32-bit halves separately vectorizes and cannot overflow. */
static void sum_whole(enum value_type type, struct wide_sum *s, const uint64_t *words, size_t n)
{
    struct half_sums sums = n < VECTOR_COUNT_MIN ? column_loops_portable.sum_halves(words, n)
                                                 : column_loops()->sum_halves(words, n);
    add_wide(s, sums.lower, value_is_unsigned(type) ? 0 : 0 - sums.negatives);
    add_wide(s, sums.upper << 32, sums.upper >> 32);
}

static void sum_reals(enum decimal_kind kind, struct real_sum *s, const uint64_t *words, size_t n)
{
    double sum = s->value;
    for (size_t i = 0; i < n; i++) {
        sum += decimal_value(kind, words[i]);
    }
    s->value = sum;
}

static void sum_partial_reals(enum decimal_kind kind, struct aggregate_state *s,
                              const uint64_t *words, size_t n)
{
    double sum = s->count == 0 ? -0.0 : s->real_sum.value;
    s->real_sum.value = sum;
    sum_reals(kind, &s->real_sum, words, n);
    for (size_t i = 0; i < n && !isfinite(s->real_sum.value) && isfinite(sum); i++) {
        double v = decimal_value(kind, words[i]);
        sum += v;
        s->real_sum.overflows += isinf(sum) && isfinite(v) ? 1 : 0;
    }
}

/* Returns word - base as a double. Integers are subtracted first, so the result is exact for large
 * values that are close together. */
static double above(enum value_type type, uint64_t base, uint64_t word)
{
    if (value_is_real(type)) {
        return decimal_value(decimal_kind_of(type), word) -
               decimal_value(decimal_kind_of(type), base);
    }
    uint64_t order = value_order_bit(type);
    return (int64_t)(word ^ order) >= (int64_t)(base ^ order) ? (double)(word - base)
                                                              : -(double)(base - word);
}

/* Welford's algorithm, applied to the differences from the first value. With a large mean, a plain
 * sum of squares would lose precision, and so would the running mean. */
static void add_deviations(enum value_type type, struct aggregate_state *s, const uint64_t *words,
                           size_t n)
{
    struct deviation *d = &s->deviation;
    if (s->count == 0) {
        d->base = words[0];
    }
    for (size_t i = 0; i < n; i++) {
        double v = above(type, d->base, words[i]);
        double distance = v - d->mean;
        d->mean += distance / (double)(s->count + i + 1);
        d->squares += distance * (v - d->mean);
    }
}

/* Updates an integer minimum or maximum. The first of equal values wins. */
static void find_whole(enum value_type type, struct aggregate_state *s, const uint64_t *words,
                       size_t n, bool least)
{
    uint64_t order = value_order_bit(type);
    int64_t best = (int64_t)((s->count == 0 ? words[0] : s->extreme) ^ order);
    for (size_t i = 0; i < n; i++) {
        int64_t v = (int64_t)(words[i] ^ order);
        if ((least ? v < best : v > best)) {
            best = v;
        }
    }
    s->extreme = (uint64_t)best ^ order;
}

/* Updates a floating-point minimum or maximum. The result is NaN only if all values are NaN,
 * because comparisons with NaN are false. */
static void find_real(enum value_type type, struct aggregate_state *s, const uint64_t *words,
                      size_t n, bool least)
{
    enum decimal_kind kind = decimal_kind_of(type);
    double best = decimal_value(kind, s->count == 0 ? words[0] : s->extreme);
    size_t i = 0;
    for (; i < n && best != best; i++) {
        best = decimal_value(kind, words[i]);
    }
    for (; i < n && least; i++) {
        double v = decimal_value(kind, words[i]);
        best = v < best ? v : best;
    }
    for (; i < n; i++) {
        double v = decimal_value(kind, words[i]);
        best = v > best ? v : best;
    }
    s->extreme = word_of_real(type, best);
}

static void find_partial_greatest(enum value_type type, struct aggregate_state *s,
                                  const uint64_t *words, size_t n)
{
    enum decimal_kind kind = decimal_kind_of(type);
    double best = decimal_value(kind, s->count == 0 ? words[0] : s->extreme);
    bool nan = best != best;
    for (size_t i = 0; i < n; i++) {
        double v = decimal_value(kind, words[i]);
        best = best > v ? best : v;
        nan |= v != v;
    }
    s->extreme = word_of_real(type, nan ? (double)NAN : best);
}

/* Finds the minimum or maximum of n > 0 values with vector loops. The result matches find_whole(),
 * find_real() and find_partial_greatest(). */
static uint64_t pick_extreme(const struct aggregate *a, const uint64_t *words, size_t n)
{
    bool least = a->function == AGGREGATE_MIN;
    if (!value_is_real(a->type)) {
        uint64_t order = value_order_bit(a->type);
        struct whole_bounds b = column_loops()->bound_whole(order, words, n);
        return (uint64_t)(least ? b.least : b.greatest) ^ order;
    }
    bool partial_greatest = a->partial && !least;
    struct real_bounds b = column_loops()->bound_reals(decimal_kind_of(a->type), words, n);
    if (b.least > b.greatest || (b.any_nan && partial_greatest)) {
        return word_of_real(a->type, (double)NAN);
    }
    double best = least ? b.least : b.greatest;
    for (size_t i = 0; i < n && best == 0; i++) { /* row order decides between +0 and -0 */
        uint64_t word = words[partial_greatest ? n - 1 - i : i];
        if (decimal_value(decimal_kind_of(a->type), word) == 0) {
            return word;
        }
    }
    return word_of_real(a->type, best);
}

static void find_extreme(const struct aggregate *a, struct aggregate_state *s,
                         const uint64_t *words, size_t n)
{
    bool least = a->function == AGGREGATE_MIN;
    uint64_t picked = 0;
    if (n >= VECTOR_COUNT_MIN) {
        picked = pick_extreme(a, words, n);
        words = &picked;
        n = 1;
    }
    if (value_is_real(a->type) && a->partial && !least) {
        find_partial_greatest(a->type, s, words, n);
    } else if (value_is_real(a->type)) {
        find_real(a->type, s, words, n, least);
    } else {
        find_whole(a->type, s, words, n, least);
    }
}

static void append_drops(struct drops *d, struct drops later)
{
    d->sum += later.sum + (later.first < d->last ? d->last : 0);
    d->last = later.last;
}

static void add_drops(struct aggregate_state *s, const uint64_t *words, size_t n)
{
    double first = decimal_value(DECIMAL_DOUBLE, words[0]);
    struct drops d = s->count > 0 ? s->drops : (struct drops){first, first, 0};
    for (size_t i = 0; i < n; i++) {
        double v = decimal_value(DECIMAL_DOUBLE, words[i]);
        append_drops(&d, (struct drops){v, v, 0});
    }
    s->drops = d;
}

/* Adds n > 0 non-null values to the state. */
static void add_values(const struct aggregate *a, struct aggregate_state *s, const uint64_t *words,
                       size_t n)
{
    switch (a->function) {
    case AGGREGATE_SUM:
    case AGGREGATE_AVG:
        if (value_is_real(a->type) && a->partial) {
            sum_partial_reals(decimal_kind_of(a->type), s, words, n);
        } else if (value_is_real(a->type)) {
            sum_reals(decimal_kind_of(a->type), &s->real_sum, words, n);
        } else {
            sum_whole(a->type, &s->wide_sum, words, n);
        }
        break;
    case AGGREGATE_MIN:
    case AGGREGATE_MAX:
        find_extreme(a, s, words, n);
        break;
    case AGGREGATE_STDDEV:
        add_deviations(a->type, s, words, n);
        break;
    case AGGREGATE_DROPS:
        add_drops(s, words, n);
        break;
    case AGGREGATE_COUNT:
    case AGGREGATE_FIRST:
    case AGGREGATE_LAST:
        break;
    }
    s->count += n;
}

/* Returns whether 'v' replaces a FIRST or LAST value with the same time. Without 'ties_by_value',
 * the older series wins. Rows of one series arrive in their stored order. */
static bool wins_tie(const struct aggregate *a, struct end_value v, const struct end_value *own)
{
    if (!a->ties_by_value || value_is_long(a->type)) {
        return v.series_id == own->series_id ? a->function == AGGREGATE_LAST
                                             : v.series_id < own->series_id;
    }
    double distance = above(a->type, own->word, v.word);
    return a->type == VALUE_BOOL && a->function == AGGREGATE_FIRST ? distance < 0 : distance > 0;
}

bool aggregate_takes_end(const struct aggregate *a, const struct aggregate_state *s,
                         struct end_value v)
{
    const struct end_value *own = &s->end;
    bool nearer = a->function == AGGREGATE_FIRST ? v.time < own->time : v.time > own->time;
    return s->count == 0 || nearer || (v.time == own->time && wins_tie(a, v, own));
}

/* Replaces the state's FIRST value if 'v' is earlier, or its LAST value if 'v' is later. */
static void take_end(const struct aggregate *a, struct aggregate_state *s, struct end_value v)
{
    if (aggregate_takes_end(a, s, v)) {
        s->end = v;
    }
}

/* The position of the first or last value among rows [from, to), or 'to'. */
static size_t find_end(const uint8_t *nulls, size_t from, size_t to, bool first)
{
    for (size_t i = 0; i < to - from; i++) {
        size_t at = first ? from + i : to - 1 - i;
        if (nulls == NULL || nulls[at] == 0) {
            return at;
        }
    }
    return to;
}

static void add_end(const struct aggregate *a, struct aggregate_state *s, const struct rows *rows,
                    const uint64_t *words, const uint8_t *nulls, const size_t range[2])
{
    bool first = a->function == AGGREGATE_FIRST;
    size_t at = find_end(a->with_nulls ? NULL : nulls, range[0], range[1], first);
    if (at == range[1]) {
        return;
    }
    struct end_value v = {words[at], rows->times[at], rows->series_id,
                          nulls != NULL && nulls[at] != 0};
    take_end(a, s, v);
    s->count++;
    /* A series of a hypertable may have further rows of that time. */
    size_t far_end = first ? range[1] - 1 : range[0];
    while (a->ties_by_value && at != far_end) {
        at = first ? at + 1 : at - 1;
        if (rows->times[at] != v.time) {
            break;
        }
        if (nulls == NULL || nulls[at] == 0) {
            v.word = words[at];
            take_end(a, s, v);
        }
    }
}

static void add_without_nulls(const struct aggregate *a, struct aggregate_state *s,
                              const struct rows_column *c, size_t from, size_t to)
{
    uint64_t values[PIECE];
    size_t n = 0;
    for (size_t row = from; row < to; row++) {
        values[n] = c->words[row];
        n += c->nulls[row] == 0 ? 1 : 0;
        if (n == PIECE || (row + 1 == to && n > 0)) {
            add_values(a, s, values, n);
            n = 0;
        }
    }
}

void aggregate_add(const struct aggregate *a, struct aggregate_state *s, const struct rows *rows,
                   size_t from, size_t to)
{
    CHECK(from < to);
    CHECK(to <= rows->count);
    const struct rows_column *c = a->position == 0 ? NULL : &rows->columns[a->column];
    CHECK(c == NULL || c->place == a->position);
    const void *times = rows->times;
    const uint64_t *words = c == NULL ? times : c->words;
    bool any_null = c != NULL && c->any_null;
    if (a->function == AGGREGATE_FIRST || a->function == AGGREGATE_LAST) {
        size_t range[2] = {from, to};
        add_end(a, s, rows, words, any_null ? c->nulls : NULL, range);
    } else if (any_null) {
        add_without_nulls(a, s, c, from, to);
    } else {
        add_values(a, s, words + from, to - from);
    }
}

/* --- whole blocks --- */

/* Returns the block statistic for a MIN, MAX, FIRST or LAST aggregate. */
static uint64_t word_for(const struct aggregate *a, const struct block_column *c)
{
    const struct block_statistics *s = &c->statistics;
    return a->function == AGGREGATE_MIN     ? s->least
           : a->function == AGGREGATE_MAX   ? s->greatest
           : a->function == AGGREGATE_FIRST ? s->first
                                            : s->last;
}

bool aggregate_may_know_blocks(const struct aggregate *a)
{
    bool sum = a->function == AGGREGATE_SUM || a->function == AGGREGATE_AVG;
    return a->function != AGGREGATE_STDDEV && a->function != AGGREGATE_DROPS &&
           !aggregate_has_string(a) && !(sum && value_is_real(a->type));
}

bool aggregate_knows_block(const struct aggregate *a, const struct block_column *c)
{
    CHECK(aggregate_may_know_blocks(a));
    if (c == NULL || a->function == AGGREGATE_COUNT) {
        return !a->with_nulls;
    }
    if (a->partial && a->function == AGGREGATE_MAX && value_is_real(c->type) &&
        isnan(decimal_value(DECIMAL_DOUBLE, c->statistics.sum_low))) {
        return false; /* the block may have a NaN, which its maximum skips */
    }
    if (!value_can_widen(c->type, a->type)) {
        return false;
    }
    bool end = a->function == AGGREGATE_FIRST || a->function == AGGREGATE_LAST;
    if (end && c->nulls.size > 0) { /* with nulls, the time of the first or last value is unknown */
        return false;
    }
    return a->function == AGGREGATE_SUM || a->function == AGGREGATE_AVG ||
           value_word_is_valid(c->type, word_for(a, c));
}

void aggregate_add_block(const struct aggregate *a, struct aggregate_state *s,
                         const struct block_header *h, const struct block_column *c)
{
    if (c == NULL) {
        return;
    }
    uint64_t count = s->count + c->value_count;
    if (a->function == AGGREGATE_SUM || a->function == AGGREGATE_AVG) {
        add_wide(&s->wide_sum, c->statistics.sum_low, c->statistics.sum_high);
    } else if (a->function != AGGREGATE_COUNT) {
        uint64_t word = value_widen(c->type, a->type, word_for(a, c));
        if (a->function == AGGREGATE_MIN || a->function == AGGREGATE_MAX) {
            add_values(a, s, &word, 1);
        } else {
            int64_t time = a->function == AGGREGATE_FIRST ? h->time_first : h->time_last;
            take_end(a, s, (struct end_value){word, time, h->series_id, false});
        }
    }
    s->count = count;
}

/* --- merging states --- */

/* Chan, Golub and LeVeque, "Updating Formulae and a Pairwise Algorithm for Computing Sample
 * Variances", 1979. */
static void merge_deviations(enum value_type type, struct aggregate_state *s,
                             const struct aggregate_state *other)
{
    struct deviation *d = &s->deviation;
    const struct deviation *o = &other->deviation;
    double own = (double)s->count;
    double more = (double)other->count;
    double distance = above(type, d->base, o->base) + o->mean - d->mean;
    d->mean += distance * more / (own + more);
    d->squares += o->squares + distance * distance * own * more / (own + more);
}

static void merge_reals(struct real_sum *s, const struct real_sum *other, bool partial)
{
    double sum = s->value + other->value;
    bool overflows = partial && isinf(sum) && isfinite(s->value) && isfinite(other->value);
    s->overflows += other->overflows + (overflows ? 1 : 0);
    s->value = sum;
}

void aggregate_merge(const struct aggregate *a, struct aggregate_state *s,
                     const struct aggregate_state *other)
{
    if (s->count == 0 || other->count == 0) {
        if (s->count == 0) {
            *s = *other;
        }
        return;
    }
    uint64_t count = s->count + other->count;
    switch (a->function) {
    case AGGREGATE_SUM:
    case AGGREGATE_AVG:
        if (value_is_real(a->type)) {
            merge_reals(&s->real_sum, &other->real_sum, a->partial);
        } else {
            add_wide(&s->wide_sum, other->wide_sum.low, other->wide_sum.high);
        }
        break;
    case AGGREGATE_MIN:
    case AGGREGATE_MAX:
        add_values(a, s, &other->extreme, 1);
        break;
    case AGGREGATE_STDDEV:
        merge_deviations(a->type, s, other);
        break;
    case AGGREGATE_DROPS:
        append_drops(&s->drops, other->drops);
        break;
    case AGGREGATE_FIRST:
    case AGGREGATE_LAST:
        take_end(a, s, other->end);
        break;
    case AGGREGATE_COUNT:
        break;
    }
    s->count = count;
}

void aggregate_merge_numeric(const struct aggregate *a, struct buf *state, struct bytes value)
{
    if (state->size > 0 && a->function == AGGREGATE_SUM) {
        long_numeric_add(state, value);
        return;
    }
    /* As in PostgreSQL, the later of two equal numbers wins. Their scales may differ. */
    int order = state->size > 0 ? long_numeric_compare(value, buf_bytes(state)) : 0;
    if (a->function == AGGREGATE_MIN ? order <= 0 : order >= 0) {
        buf_reset(state);
        buf_put_bytes(state, value);
    }
}

/* --- results --- */

/* Converts a 128-bit sum to the nearest double or its neighbor. It converts the magnitude, because
 * halves with opposite signs would cancel and lose precision. */
static double wide_value(struct wide_sum s)
{
    bool negative = (int64_t)s.high < 0;
    if (negative) {
        s.low = 0 - s.low;
        s.high = ~s.high + (s.low == 0 ? 1 : 0);
    }
    double v = (double)s.high * 18446744073709551616.0 + (double)s.low;
    return negative ? -v : v;
}

static enum err_code sum_result(const struct aggregate *a, const struct aggregate_state *s,
                                uint64_t *word, struct err *e)
{
    if (value_is_real(a->type)) {
        *word = word_of(s->real_sum.value);
        return ERR_OK;
    }
    bool negative = !value_is_unsigned(a->type) && (int64_t)s->wide_sum.low < 0;
    if (s->wide_sum.high != (negative ? UINT64_MAX : 0)) {
        return err_set(e, ERR_RANGE, "%s is %.17g, outside the range of %s", a->name,
                       wide_value(s->wide_sum), value_type_name(a->type_result));
    }
    *word = s->wide_sum.low;
    return ERR_OK;
}

enum err_code aggregate_result(const struct aggregate *a, const struct aggregate_state *s,
                               uint64_t *word, bool *null, struct err *e)
{
    uint64_t needed = a->function == AGGREGATE_STDDEV ? 2 : a->function == AGGREGATE_COUNT ? 0 : 1;
    *word = 0;
    *null = s->count < needed;
    if (*null) {
        return ERR_OK;
    }
    switch (a->function) {
    case AGGREGATE_COUNT:
        *word = s->count;
        break;
    case AGGREGATE_SUM:
        return sum_result(a, s, word, e);
    case AGGREGATE_AVG:
        *word = word_of((value_is_real(a->type) ? s->real_sum.value : wide_value(s->wide_sum)) /
                        (double)s->count);
        break;
    case AGGREGATE_STDDEV:
        *word = word_of(sqrt(s->deviation.squares / (double)(s->count - 1)));
        break;
    case AGGREGATE_MIN:
    case AGGREGATE_MAX:
        *word = s->extreme;
        break;
    case AGGREGATE_DROPS:
        *word = word_of(s->drops.sum);
        break;
    case AGGREGATE_FIRST:
    case AGGREGATE_LAST:
        *word = s->end.word;
        break;
    }
    return ERR_OK;
}

/* --- interpolation for gap fill --- */

static uint64_t real_between(enum value_type type, uint64_t from, uint64_t to, size_t at,
                             size_t steps)
{
    double first = decimal_value(decimal_kind_of(type), from);
    double last = decimal_value(decimal_kind_of(type), to);
    double v = first + (last - first) * (double)at / (double)steps;
    if (isinf(v) && isfinite(first) && isfinite(last)) { /* the intermediate result overflowed */
        v = first * ((double)(steps - at) / (double)steps) + last * ((double)at / (double)steps);
    }
    return word_of_real(type, v);
}

uint64_t aggregate_between(const struct aggregate *a, uint64_t from, uint64_t to, size_t at,
                           size_t steps)
{
    CHECK(at < steps);
    CHECK(steps <= UINT32_MAX);
    if (from == to) {
        return from;
    }
    if (value_is_real(a->type_result)) {
        return real_between(a->type_result, from, to, at, steps);
    }
    uint64_t order = value_order_bit(a->type_result);
    bool rises = (int64_t)(from ^ order) < (int64_t)(to ^ order);
    uint64_t distance = rises ? to - from : from - to;
    uint64_t part = distance / steps * at + (distance % steps * at + steps / 2) / steps;
    return rises ? from + part : from - part;
}
