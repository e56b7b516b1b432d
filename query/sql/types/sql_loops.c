/* SPDX-License-Identifier: Apache-2.0 */
/* Arithmetic, conversion and comparison loops, written so that the compiler can vectorize them. The
 * baseline or the SIMD version is chosen at run time. */
#include "sql/types/sql_loops.h"

#include <math.h>

#include "base/cpu.h"
#include "sql/types/sql_numeric.h"

#define LOOP __attribute__((always_inline)) static inline

/* These macros define sql_loop_NAME(), which calls the SIMD or the baseline compilation of the loop
 * NAME(). */
#define TWICE(name, parameters, arguments)                                                         \
    CPU_VECTORS static void name##_wide parameters                                                 \
    {                                                                                              \
        name arguments;                                                                            \
    }                                                                                              \
    void sql_loop_##name parameters                                                                \
    {                                                                                              \
        cpu_uses_vectors() ? name##_wide arguments : name arguments;                               \
    }
#define TWICE_WITH_RESULT(type, name, parameters, arguments)                                       \
    CPU_VECTORS static type name##_wide parameters                                                 \
    {                                                                                              \
        return name arguments;                                                                     \
    }                                                                                              \
    type sql_loop_##name parameters                                                                \
    {                                                                                              \
        return cpu_uses_vectors() ? name##_wide arguments : name arguments;                        \
    }

LOOP void fill(union sql_value value, size_t count, union sql_value *restrict out)
{
    for (size_t i = 0; i < count; i++) {
        out[i].integer = value.integer;
    }
}
TWICE(fill, (union sql_value value, size_t count, union sql_value *out), (value, count, out))

LOOP bool falls(const union sql_value *values, size_t count)
{
    size_t fall_count = 0;
    for (size_t i = 1; i < count; i++) {
        fall_count += values[i].integer < values[i - 1].integer ? 1 : 0;
    }
    return fall_count > 0;
}
TWICE_WITH_RESULT(bool, falls, (const union sql_value *values, size_t count), (values, count))

LOOP size_t count_changes(const union sql_value *values, size_t count)
{
    size_t changes = 0;
    for (size_t i = 1; i < count; i++) {
        changes += values[i].integer != values[i - 1].integer ? 1 : 0;
    }
    return changes;
}
TWICE_WITH_RESULT(size_t, count_changes, (const union sql_value *values, size_t count),
                  (values, count))

LOOP void mark_changes(struct sql_vector v, size_t count, uint8_t *restrict marks)
{
    for (size_t i = 1; i < count; i++) {
        marks[i] |= v.values[i].integer != v.values[i - 1].integer;
    }
    for (size_t i = 1, end = v.nulls != NULL ? count : 0; i < end; i++) {
        marks[i] |= v.nulls[i] != v.nulls[i - 1];
    }
}
TWICE(mark_changes, (struct sql_vector v, size_t count, uint8_t *marks), (v, count, marks))

size_t sql_loop_select_marked(const uint8_t *marks, size_t count, uint32_t *rows)
{
    enum { STEP = 32 };
    static const uint8_t none[STEP];
    size_t kept = 0;
    size_t first = 0;
    for (; first + STEP <= count; first += STEP) {
        if (memcmp(marks + first, none, STEP) == 0) {
            continue;
        }
#pragma GCC unroll 8
        for (size_t i = 0; i < STEP; i++) {
            rows[kept] = (uint32_t)(first + i);
            kept += marks[first + i];
        }
    }
    for (; first < count; first++) {
        rows[kept] = (uint32_t)first;
        kept += marks[first];
    }
    return kept;
}

LOOP uint32_t largest_row(const uint32_t *rows, size_t count)
{
    uint32_t largest = 0;
    for (size_t i = 0; i < count; i++) {
        largest = rows[i] > largest ? rows[i] : largest;
    }
    return largest;
}
TWICE_WITH_RESULT(uint32_t, largest_row, (const uint32_t *rows, size_t count), (rows, count))

LOOP void number_rows(uint32_t first, size_t count, uint32_t *restrict rows)
{
    uint32_t row = first;
    for (size_t i = 0; i < count; i++) {
        rows[i] = row++;
    }
}
TWICE(number_rows, (uint32_t first, size_t count, uint32_t *rows), (first, count, rows))

/* --- arithmetic --- */

/* Callers pass a constant 'symbol', so the inlined loop has no branches. */
LOOP bool compute_with(char symbol, const union sql_value *a, const union sql_value *b,
                       size_t count, union sql_value *restrict out)
{
    int64_t doubtful = 0;
    for (size_t i = 0; i < count; i++) {
        double x = a[i].real;
        double y = b[i].real;
        double r = symbol == '+' ? x + y : x - y;
        if (symbol == '*' || symbol == '/') {
            r = symbol == '*' ? x * y : x / y;
            doubtful |= (int64_t)(r == 0) & (int64_t)(x != 0) & (int64_t)(y != 0);
        }
        doubtful |= (int64_t)!(fabs(r) < HUGE_VAL);
        out[i].real = r;
    }
    return doubtful != 0;
}

LOOP bool compute(char symbol, const union sql_value *a, const union sql_value *b, size_t count,
                  union sql_value *restrict out)
{
    switch (symbol) {
    case '+':
        return compute_with('+', a, b, count, out);
    case '-':
        return compute_with('-', a, b, count, out);
    case '*':
        return compute_with('*', a, b, count, out);
    default:
        return compute_with('/', a, b, count, out);
    }
}
TWICE_WITH_RESULT(bool, compute,
                  (char symbol, const union sql_value *a, const union sql_value *b, size_t count,
                   union sql_value *out),
                  (symbol, a, b, count, out))

LOOP void round_reals(enum sql_real_rounding how, const union sql_value *reals, size_t count,
                      union sql_value *restrict out)
{
    for (size_t i = 0; how == SQL_REAL_DOWN && i < count; i++) {
        out[i].real = floor(reals[i].real);
    }
    for (size_t i = 0; how == SQL_REAL_UP && i < count; i++) {
        out[i].real = ceil(reals[i].real);
    }
    for (size_t i = 0; how == SQL_REAL_TO_EVEN && i < count; i++) {
        out[i].real = rint(reals[i].real);
    }
    for (size_t i = 0; how == SQL_REAL_TO_ZERO && i < count; i++) {
        out[i].real = trunc(reals[i].real);
    }
}
TWICE(round_reals,
      (enum sql_real_rounding how, const union sql_value *reals, size_t count,
       union sql_value *out),
      (how, reals, count, out))

LOOP void absolute(const union sql_value *reals, size_t count, union sql_value *restrict out)
{
    for (size_t i = 0; i < count; i++) {
        out[i].integer = reals[i].integer & INT64_MAX;
    }
}
TWICE(absolute, (const union sql_value *reals, size_t count, union sql_value *out),
      (reals, count, out))

/* AVX2 cannot convert between doubles and 64-bit integers. The last mantissa bit of this constant
 * is worth 1, so adding a small number leaves that number, rounded, in the low bits. */
static const union sql_value carrier = {.real = 0x1.8p52};

LOOP bool to_integers(const union sql_value *reals, int64_t limit, size_t count,
                      union sql_value *restrict out)
{
    int64_t outside = 0;
    for (size_t i = 0; i < count; i++) {
        union sql_value sum = {.real = reals[i].real + carrier.real};
        outside |= (int64_t)!(fabs(reals[i].real) <= (double)limit);
        out[i].integer = (int64_t)((uint64_t)sum.integer - (uint64_t)carrier.integer);
    }
    return outside == 0;
}
TWICE_WITH_RESULT(bool, to_integers,
                  (const union sql_value *reals, int64_t limit, size_t count, union sql_value *out),
                  (reals, limit, count, out))

LOOP bool to_reals(const union sql_value *integers, size_t count, union sql_value *restrict out)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t word = (uint64_t)integers[i].integer;
        union sql_value sum = {.integer = (int64_t)(word + (uint64_t)carrier.integer)};
        bits |= word + (UINT64_C(1) << 51);
        out[i].real = sum.real - carrier.real;
    }
    return bits >> 52 == 0;
}
TWICE_WITH_RESULT(bool, to_reals,
                  (const union sql_value *integers, size_t count, union sql_value *out),
                  (integers, count, out))

LOOP bool scale(const uint64_t *words, uint64_t end, uint32_t factor, size_t count,
                union sql_value *restrict out)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < count; i++) {
        bits |= words[i] | (end - 1 - words[i]);
        out[i].integer = (int64_t)(words[i] * factor);
    }
    return bits >> 63 == 0;
}
TWICE_WITH_RESULT(bool, scale,
                  (const uint64_t *words, uint64_t end, uint32_t factor, size_t count,
                   union sql_value *out),
                  (words, end, factor, count, out))

/* The compiler may not reorder a floating-point sum, so these loops use explicit SIMD lanes. */
enum { LANES = 4 };
typedef double real_lanes __attribute__((vector_size(LANES * sizeof(double))));

LOOP double add_lanes(const real_lanes *lanes)
{
    return ((*lanes)[0] + (*lanes)[1]) + ((*lanes)[2] + (*lanes)[3]);
}

/* Sums the differences from the first value. They are small, which keeps precision, and exactly
 * zero if all values are equal. */
LOOP double add_distances(const union sql_value *values, size_t count)
{
    double first = values[0].real;
    real_lanes lanes = {0};
    size_t i = 0;
    for (; i + LANES <= count; i += LANES) {
        real_lanes x;
        memcpy(&x, values + i, sizeof x);
        lanes += x - first;
    }
    double sum = add_lanes(&lanes);
    for (; i < count; i++) {
        sum += values[i].real - first;
    }
    return sum;
}

LOOP struct sql_deviations deviations(const union sql_value *a, const union sql_value *b,
                                      size_t count)
{
    double n = (double)count;
    double distances_a = add_distances(a, count);
    double distances_b = a == b ? distances_a : add_distances(b, count);
    double mean_a = a[0].real + (distances_a / n);
    double mean_b = b[0].real + (distances_b / n);
    real_lanes aa = {0};
    real_lanes bb = {0};
    real_lanes ab = {0};
    size_t i = 0;
    for (; i + LANES <= count; i += LANES) {
        real_lanes x;
        real_lanes y;
        memcpy(&x, a + i, sizeof x);
        memcpy(&y, b + i, sizeof y);
        x -= mean_a;
        y -= mean_b;
        aa += x * x;
        bb += y * y;
        ab += x * y;
    }
    struct sql_deviations d = {{(a[0].real * n) + distances_a, (b[0].real * n) + distances_b},
                               {add_lanes(&aa), add_lanes(&bb)},
                               add_lanes(&ab)};
    for (; i < count; i++) {
        double x = a[i].real - mean_a;
        double y = b[i].real - mean_b;
        d.squares[0] += x * x;
        d.squares[1] += y * y;
        d.products += x * y;
    }
    return d;
}
TWICE_WITH_RESULT(struct sql_deviations, deviations,
                  (const union sql_value *a, const union sql_value *b, size_t count), (a, b, count))

/* --- conditions --- */

LOOP void compare_integers(unsigned holds, const union sql_value *a, const union sql_value *b,
                           size_t count, union sql_value *restrict out)
{
    int64_t less = holds & 1;
    int64_t equal = holds >> 1 & 1;
    int64_t greater = holds >> 2 & 1;
    for (size_t i = 0; i < count; i++) {
        int64_t result = a[i].integer < b[i].integer ? less : equal;
        out[i].integer = a[i].integer > b[i].integer ? greater : result;
    }
}
TWICE(compare_integers,
      (unsigned holds, const union sql_value *a, const union sql_value *b, size_t count,
       union sql_value *out),
      (holds, a, b, count, out))

LOOP void compare_reals(unsigned holds, const union sql_value *a, const union sql_value *b,
                        size_t count, union sql_value *restrict out)
{
    int64_t less = holds & 1;
    int64_t equal = holds >> 1 & 1;
    int64_t greater = holds >> 2 & 1;
    for (size_t i = 0; i < count; i++) {
        double x = a[i].real;
        double y = b[i].real;
        int64_t if_x_is_nan = isunordered(y, y) ? equal : greater;
        /* 'less' also covers the case that only y is NaN. */
        int64_t result = x > y ? greater : less;
        if (x == y) {
            result = equal;
        }
        out[i].integer = isunordered(x, x) ? if_x_is_nan : result;
    }
}
TWICE(compare_reals,
      (unsigned holds, const union sql_value *a, const union sql_value *b, size_t count,
       union sql_value *out),
      (holds, a, b, count, out))

LOOP void mark(struct sql_vector v, int64_t wanted, size_t count, union sql_value *restrict marks)
{
    const union sql_value *values = v.values;
    const uint8_t *nulls = v.nulls;
    if (nulls == NULL) {
        for (size_t i = 0; i < count; i++) {
            marks[i].integer |= values[i].integer == wanted;
        }
        return;
    }
    for (size_t i = 0; i < count; i++) {
        marks[i].integer |= (int64_t)(values[i].integer == wanted) & (nulls[i] ^ 1);
    }
}
TWICE(mark, (struct sql_vector v, int64_t wanted, size_t count, union sql_value *marks),
      (v, wanted, count, marks))

LOOP void blend(const union sql_value *marks, struct sql_vector v, size_t count,
                union sql_value *restrict values, uint8_t *restrict nulls)
{
    for (size_t i = 0; i < count; i++) {
        values[i].integer ^= (values[i].integer ^ v.values[i].integer) & -marks[i].integer;
    }
    for (size_t i = 0; nulls != NULL && v.nulls == NULL && i < count; i++) {
        nulls[i] &= (uint8_t)(marks[i].integer ^ 1);
    }
    for (size_t i = 0; nulls != NULL && v.nulls != NULL && i < count; i++) {
        nulls[i] ^= (uint8_t)((nulls[i] ^ v.nulls[i]) & marks[i].integer);
    }
}
TWICE(blend,
      (const union sql_value *marks, struct sql_vector v, size_t count, union sql_value *values,
       uint8_t *nulls),
      (marks, v, count, values, nulls))

size_t sql_loop_select_true(struct sql_vector v, size_t count, uint32_t *rows)
{
    size_t kept = 0;
    for (uint32_t i = 0; v.nulls == NULL && i < count; i++) {
        rows[kept] = i;
        kept += (size_t)(v.values[i].integer != 0);
    }
    for (uint32_t i = 0; v.nulls != NULL && i < count; i++) {
        rows[kept] = i;
        kept += (size_t)(v.values[i].integer != 0) & (size_t)(v.nulls[i] == 0);
    }
    return kept;
}

size_t sql_loop_select_present(const uint8_t *nulls, size_t count, uint32_t *rows)
{
    size_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        rows[kept] = i;
        kept += (size_t)(nulls[i] == 0);
    }
    return kept;
}

/* --- short numerics --- */

enum { SHORT_BITS = 63 - SQL_SHORT_TAG_BITS };

static uint64_t tag_of(int32_t scale)
{
    return (uint64_t)scale << 1 | 1;
}

LOOP bool to_numerics(const union sql_value *integers, int32_t scale, size_t count,
                      union sql_value *restrict out)
{
    uint64_t tag = tag_of(scale);
    uint64_t outside = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t word = (uint64_t)integers[i].integer;
        outside |= word + (uint64_t)SQL_SHORT_END;
        out[i].integer = (int64_t)(word << SQL_SHORT_TAG_BITS | tag);
    }
    return outside >> (SHORT_BITS + 1) == 0 && scale <= SQL_SHORT_SCALE_MAX;
}
TWICE_WITH_RESULT(bool, to_numerics,
                  (const union sql_value *integers, int32_t scale, size_t count,
                   union sql_value *out),
                  (integers, scale, count, out))

LOOP struct sql_short_span short_span(const union sql_value *numbers, size_t count)
{
    uint64_t first = (uint64_t)numbers[0].integer;
    uint64_t different = 0;
    uint64_t sizes = SQL_SHORT_TAG_MASK;
    for (size_t i = 0; i < count; i++) {
        uint64_t word = (uint64_t)numbers[i].integer;
        different |= word ^ first;
        sizes |= word ^ (0 - (word >> 63));
    }
    bool is_common = (different & SQL_SHORT_TAG_MASK) == 0 && (first & 1) != 0;
    return (struct sql_short_span){is_common ? sql_short_scale(numbers[0].numeric) : -1,
                                   64 - SQL_SHORT_TAG_BITS - __builtin_clzll(sizes)};
}
TWICE_WITH_RESULT(struct sql_short_span, short_span, (const union sql_value *numbers, size_t count),
                  (numbers, count))

/* The factors that bring two vectors to one scale. */
struct alignment {
    int32_t scale; /* the common scale; -1 if a sum might not fit the short form */
    uint64_t factors[2];
};

static struct alignment align(struct sql_short_span a, struct sql_short_span b)
{
    struct alignment x = {.scale = a.scale > b.scale ? a.scale : b.scale};
    const struct sql_short_span spans[] = {a, b};
    for (size_t i = 0; i < 2; i++) {
        int32_t shift = x.scale - spans[i].scale;
        if (spans[i].scale < 0 || shift >= SQL_POWER_COUNT) {
            return (struct alignment){.scale = -1};
        }
        x.factors[i] = (uint64_t)sql_powers_of_ten[shift];
        if (spans[i].bits + (64 - __builtin_clzll(x.factors[i])) >= SHORT_BITS) {
            return (struct alignment){.scale = -1};
        }
    }
    return x;
}

/* The coefficient times 2^SQL_SHORT_TAG_BITS. */
LOOP uint64_t untagged(union sql_value number)
{
    return (uint64_t)number.integer & ~(uint64_t)SQL_SHORT_TAG_MASK;
}

LOOP bool compute_numerics(char symbol, const union sql_value *a, const union sql_value *b,
                           size_t count, union sql_value *restrict out)
{
    struct sql_short_span left = short_span(a, count);
    struct sql_short_span right = short_span(b, count);
    if (symbol == '*') {
        int32_t scale = left.scale + right.scale;
        bool fits = left.scale >= 0 && right.scale >= 0 && scale <= SQL_SHORT_SCALE_MAX &&
                    left.bits + right.bits < SHORT_BITS;
        uint64_t tag = tag_of(scale);
        for (size_t i = 0; fits && i < count; i++) {
            uint64_t factor = (uint64_t)(b[i].integer >> SQL_SHORT_TAG_BITS);
            out[i].integer = (int64_t)((untagged(a[i]) * factor) | tag);
        }
        return fits;
    }
    struct alignment x = align(left, right);
    if (x.scale < 0) {
        return false;
    }
    uint64_t tag = tag_of(x.scale);
    uint64_t factor = symbol == '-' ? 0 - x.factors[1] : x.factors[1];
    for (size_t i = 0; i < count; i++) {
        out[i].integer =
            (int64_t)(((untagged(a[i]) * x.factors[0]) + (untagged(b[i]) * factor)) | tag);
    }
    return true;
}
TWICE_WITH_RESULT(bool, compute_numerics,
                  (char symbol, const union sql_value *a, const union sql_value *b, size_t count,
                   union sql_value *out),
                  (symbol, a, b, count, out))

LOOP bool add_numerics(const union sql_value *numbers, size_t count, union sql_value *sum)
{
    struct sql_short_span span = short_span(numbers, count);
    uint64_t total = 0;
    for (size_t i = 0; i < count; i++) {
        total += untagged(numbers[i]);
    }
    sum->integer = (int64_t)(total | tag_of(span.scale));
    return span.scale >= 0 && span.bits + (64 - __builtin_clzll(count)) < SHORT_BITS;
}

TWICE_WITH_RESULT(bool, add_numerics,
                  (const union sql_value *numbers, size_t count, union sql_value *sum),
                  (numbers, count, sum))

LOOP bool compare_numerics(unsigned holds, const union sql_value *a, const union sql_value *b,
                           size_t count, union sql_value *restrict out)
{
    struct alignment x = align(short_span(a, count), short_span(b, count));
    if (x.scale < 0) {
        return false;
    }
    int64_t if_less = holds & 1;
    int64_t if_equal = holds >> 1 & 1;
    int64_t if_greater = holds >> 2 & 1;
    for (size_t i = 0; i < count; i++) {
        int64_t left = (int64_t)(untagged(a[i]) * x.factors[0]);
        int64_t right = (int64_t)(untagged(b[i]) * x.factors[1]);
        out[i].integer = ((left < right) & if_less) | ((left == right) & if_equal) |
                         ((left > right) & if_greater);
    }
    return true;
}
TWICE_WITH_RESULT(bool, compare_numerics,
                  (unsigned holds, const union sql_value *a, const union sql_value *b, size_t count,
                   union sql_value *out),
                  (holds, a, b, count, out))
