/* SPDX-License-Identifier: Apache-2.0 */
/* Numerics of up to 36 digits as 128-bit integers.
 *
 * Quotients and averages have 16 digits or more, so most of them do not fit the short form. Machine
 * arithmetic on them is several times faster than arithmetic on limbs. */
#ifndef TIDEMARK_SQL_TYPES_NUMERIC_WIDE_H
#define TIDEMARK_SQL_TYPES_NUMERIC_WIDE_H

#include "sql/types/sql_numeric.h"

__extension__ typedef unsigned __int128 unsigned_wide;

enum { WIDE_LIMBS_MAX = 4, WIDE_DIGITS_MAX = 36 };

struct wide_number {
    unsigned_wide size; /* the absolute value of the coefficient */
    int32_t scale;
    bool negative;
};

/* Returns 0 past the last limb, without a branch. The number must have a limb. */
static inline uint64_t wide_limb(const struct sql_long_numeric *x, uint32_t index)
{
    uint32_t mask = 0 - (uint32_t)(index < x->count);
    return x->limbs[index & mask] & mask;
}

/* Returns false if the number is not finite or has too many digits. */
__attribute__((always_inline)) static inline bool wide_unpack(const struct sql_numeric *number,
                                                              struct wide_number *out)
{
    if (sql_numeric_is_short(number)) {
        int64_t n = sql_short_coefficient(number);
        *out = (struct wide_number){(uint64_t)(n < 0 ? -n : n), sql_short_scale(number), n < 0};
        return true;
    }
    const struct sql_long_numeric *x = sql_long_numeric(number);
    if (x->kind != SQL_NUMERIC_FINITE || x->count > WIDE_LIMBS_MAX) {
        return false;
    }
    unsigned_wide size = 0;
    if (x->count > 0) {
        uint64_t low = x->limbs[0] + (wide_limb(x, 1) * SQL_NUMERIC_BASE);
        uint64_t high = wide_limb(x, 2) + (wide_limb(x, 3) * SQL_NUMERIC_BASE);
        size = ((unsigned_wide)high * SQL_NUMERIC_BASE * SQL_NUMERIC_BASE) + low;
    }
    *out = (struct wide_number){size, x->scale, x->negative};
    return true;
}

extern const unsigned_wide wide_powers[WIDE_DIGITS_MAX + 1]; /* of ten */

/* Zero has no digits. */
static inline int32_t wide_digit_count(unsigned_wide size)
{
    uint64_t high = (uint64_t)(size >> 64);
    int32_t bits =
        high != 0 ? 128 - __builtin_clzll(high) : 64 - __builtin_clzll((uint64_t)size | 1);
    int32_t digits = (bits * 1233) >> 12; /* 1233 / 4096 is just below log10(2) */
    return digits + (size >= wide_powers[digits] ? 1 : 0);
}

/* Avoids the library call for operands that fit one word. */
static inline unsigned_wide wide_quotient(unsigned_wide x, unsigned_wide y)
{
    return (x | y) >> 64 == 0 ? (uint64_t)x / (uint64_t)y : x / y;
}

#endif
