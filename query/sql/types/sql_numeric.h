/* SPDX-License-Identifier: Apache-2.0 */
/* The type numeric: exact decimal numbers, with PostgreSQL's rules for the scale of a result.
 *
 * A number is an integer coefficient divided by 10^scale. It has at most SQL_LIMIT_NUMERIC_DIGITS
 * digits on each side of the point. Results are allocated in the arena. A function that fails sets
 * the error of the arena's context and returns NaN.
 *
 * A number has one of two forms, and every function takes both. A long number is the address of an
 * object. A short number takes no memory, because the bits of the pointer hold it:
 *
 *   coefficient, with its sign: 58 bits | scale: 5 bits | 1
 *
 * Two short numbers of one scale are therefore ordered like their 64-bit representations. */
#ifndef TIDEMARK_SQL_TYPES_SQL_NUMERIC_H
#define TIDEMARK_SQL_TYPES_SQL_NUMERIC_H

#include "sql/core/sql_context.h"

/* A 128-bit integer with 8-byte alignment, because it is stored in arenas, which align to only 8
 * bytes. */
__extension__ typedef __int128 sql_wide __attribute__((aligned(8)));

enum sql_numeric_kind { SQL_NUMERIC_FINITE, SQL_NUMERIC_INFINITE, SQL_NUMERIC_NAN };

struct sql_numeric;

struct sql_long_numeric {
    enum sql_numeric_kind kind;
    bool negative;    /* never set for zero */
    int32_t scale;    /* digits after the point */
    uint32_t count;   /* limbs, without leading zeros; 0: the number is zero */
    uint32_t limbs[]; /* the coefficient in base 10^9, least significant first */
};

enum {
    SQL_NUMERIC_BASE = 1000000000,
    SQL_SHORT_TAG_BITS = 6, /* 5 bits of scale, and the low bit that marks a short number */
    SQL_SHORT_TAG_MASK = (1 << SQL_SHORT_TAG_BITS) - 1,
    SQL_SHORT_SCALE_MAX = SQL_SHORT_TAG_MASK / 2,
    SQL_POWER_COUNT = 19,
};

/* The coefficient of a short number is in [-SQL_SHORT_END, SQL_SHORT_END). */
#define SQL_SHORT_END (INT64_C(1) << (63 - SQL_SHORT_TAG_BITS))

_Static_assert(sizeof(void *) == sizeof(int64_t), "a pointer holds a short number");

extern const int64_t sql_powers_of_ten[SQL_POWER_COUNT];

/* --- the short and long forms --- */

static inline bool sql_numeric_is_short(const struct sql_numeric *x)
{
    return ((intptr_t)x & 1) != 0;
}

static inline const struct sql_long_numeric *sql_long_numeric(const struct sql_numeric *x)
{
    return (const void *)x;
}

static inline int64_t sql_short_coefficient(const struct sql_numeric *x)
{
    return (intptr_t)x >> SQL_SHORT_TAG_BITS;
}

static inline int32_t sql_short_scale(const struct sql_numeric *x)
{
    return (int32_t)((intptr_t)x & SQL_SHORT_TAG_MASK) >> 1;
}

/* Packs a number into a pointer. Returns NULL if it does not fit the short form. */
static inline const struct sql_numeric *sql_short_numeric(int64_t coefficient, int32_t scale)
{
    if (coefficient < -SQL_SHORT_END || coefficient >= SQL_SHORT_END ||
        (uint32_t)scale > SQL_SHORT_SCALE_MAX) {
        return NULL;
    }
    return (const struct sql_numeric *)(((uintptr_t)coefficient << SQL_SHORT_TAG_BITS) |
                                        ((uintptr_t)scale << 1) | 1);
}

/* Sets *a and *b to the coefficients of x and y at the larger of their scales, and returns that
 * scale. Returns -1 if a number is in the long form or a coefficient would overflow int64. */
static inline int32_t sql_short_align(const struct sql_numeric *x, const struct sql_numeric *y,
                                      int64_t *a, int64_t *b)
{
    int32_t shift = sql_short_scale(x) - sql_short_scale(y);
    *a = sql_short_coefficient(x);
    *b = sql_short_coefficient(y);
    if (((intptr_t)x & (intptr_t)y & 1) == 0 || shift >= SQL_POWER_COUNT ||
        shift <= -SQL_POWER_COUNT) {
        return -1;
    }
    if (shift < 0) {
        return __builtin_mul_overflow(*a, sql_powers_of_ten[-shift], a) ? -1 : sql_short_scale(y);
    }
    return __builtin_mul_overflow(*b, sql_powers_of_ten[shift], b) ? -1 : sql_short_scale(x);
}

/* Returns the allocated bytes of a numeric, which is 0 for the short form. */
static inline size_t sql_numeric_size(const struct sql_numeric *x)
{
    return sql_numeric_is_short(x)
               ? 0
               : sizeof(struct sql_long_numeric) + (sql_long_numeric(x)->count * sizeof(uint32_t));
}

/* --- accessors that work for both the short and the long form --- */

enum sql_numeric_kind sql_numeric_kind(const struct sql_numeric *x);
bool sql_numeric_is_negative(const struct sql_numeric *x);
int32_t sql_numeric_scale(const struct sql_numeric *x);
uint32_t sql_numeric_limb_count(const struct sql_numeric *x);
uint32_t sql_numeric_limb(const struct sql_numeric *x, uint32_t index);

/* --- arithmetic --- */

/* The decoded type modifier of numeric(precision, scale). */
struct sql_numeric_limit {
    int32_t precision;
    int32_t scale;
};

/* The offset that PostgreSQL adds to the type modifier of numeric, varchar and char. */
enum { SQL_MODIFIER_BIAS = 4 };

static inline struct sql_numeric_limit sql_numeric_limit_of(int32_t modifier)
{
    int32_t bits = modifier - SQL_MODIFIER_BIAS;
    return (struct sql_numeric_limit){bits >> 16, ((bits & 0x7ff) ^ 0x400) - 0x400};
}

enum sql_rounding { SQL_ROUND_HALF_AWAY, SQL_ROUND_TRUNCATE, SQL_ROUND_FLOOR, SQL_ROUND_CEILING };

const struct sql_numeric *sql_numeric_of(struct sql_arena *a, sql_wide coefficient, int32_t scale);
/* Keeps 'digits' significant digits: 15 for float8, 6 for float4. */
const struct sql_numeric *sql_numeric_of_real(struct sql_arena *a, double real, int digits);
const struct sql_numeric *sql_numeric_parse(struct sql_arena *a, struct bytes text);
const struct sql_numeric *sql_numeric_copy(struct sql_arena *a, const struct sql_numeric *x);

void sql_numeric_print(const struct sql_numeric *x, struct buf *out);
double sql_numeric_real(const struct sql_numeric *x);
/* Rounds half away from zero. False: the number is not finite or does not fit. */
bool sql_numeric_integer(const struct sql_numeric *x, int64_t *out);
int sql_numeric_compare(const struct sql_numeric *x, const struct sql_numeric *y);
uint64_t sql_numeric_hash(const struct sql_numeric *x);
/* Digits before the point; 0 or less for a number below 1. */
int32_t sql_numeric_magnitude(const struct sql_numeric *x);
/* The scale without trailing zeros. */
int32_t sql_numeric_least_scale(const struct sql_numeric *x);

const struct sql_numeric *sql_numeric_negate(struct sql_arena *a, const struct sql_numeric *x);
const struct sql_numeric *sql_numeric_add(struct sql_arena *a, const struct sql_numeric *x,
                                          const struct sql_numeric *y);
const struct sql_numeric *sql_numeric_subtract(struct sql_arena *a, const struct sql_numeric *x,
                                               const struct sql_numeric *y);
const struct sql_numeric *sql_numeric_multiply(struct sql_arena *a, const struct sql_numeric *x,
                                               const struct sql_numeric *y);
const struct sql_numeric *sql_numeric_divide(struct sql_arena *a, const struct sql_numeric *x,
                                             const struct sql_numeric *y);
/* The quotient with a given scale, which is not negative. 'rounding' is to nearest or toward zero. */
const struct sql_numeric *sql_numeric_divide_to(struct sql_arena *a, const struct sql_numeric *x,
                                                const struct sql_numeric *y, int32_t scale,
                                                enum sql_rounding rounding);
const struct sql_numeric *sql_numeric_modulo(struct sql_arena *a, const struct sql_numeric *x,
                                             const struct sql_numeric *y);
/* 'scale' may be negative, to round to tens, hundreds and so on. */
const struct sql_numeric *sql_numeric_round(struct sql_arena *a, const struct sql_numeric *x,
                                            int64_t scale, enum sql_rounding rounding);

#endif
