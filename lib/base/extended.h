/* SPDX-License-Identifier: Apache-2.0 */
/* Finite floating-point numbers with a significand of 64 bits, which hold every double and every
 * integer of 64 bits.
 *
 * Use them instead of long double, whose precision depends on the processor. Each operation rounds
 * to the nearest number, with ties to even. It so gives on every processor what long double gives
 * on x86-64. Replicated state depends on these results. Any thread. */
#ifndef TIDEMARK_BASE_EXTENDED_H
#define TIDEMARK_BASE_EXTENDED_H

#include <stdbool.h>
#include <stdint.h>

__extension__ typedef __int128 extended_integer;

/* The magnitude is significand * 2^exponent. */
struct extended {
    uint64_t significand; /* 0, or its highest bit is set */
    int32_t exponent;
    bool is_negative;
};

enum extended_rounding { EXTENDED_TIES_TO_EVEN, EXTENDED_TIES_AWAY, EXTENDED_TOWARD_ZERO };

struct extended extended_of_integer(extended_integer n);
struct extended extended_of_double(double finite);

struct extended extended_add(struct extended a, struct extended b);
struct extended extended_multiply(struct extended a, struct extended b);
/* Returns a * 10^power. It rounds once for every 27 powers of ten. */
struct extended extended_scale(struct extended a, int32_t power);

/* Returns false if the magnitude is 2^127 or more. */
bool extended_to_integer(struct extended a, enum extended_rounding rounding, extended_integer *out);
/* These two return an infinity if the magnitude exceeds the largest number of the type. */
double extended_to_double(struct extended a);
float extended_to_float(struct extended a);

#endif
