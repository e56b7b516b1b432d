/* SPDX-License-Identifier: Apache-2.0 */
/* Lossless conversion between floating-point numbers and scaled integers: v = m / 10^e.
 *
 * Measurements usually have few decimals. 21.57 is 2157 / 10^2, and that division gives exactly
 * the double (or float) nearest to 21.57. A number counts as a decimal only if the division
 * reproduces its bits, which excludes -0.0, NaN and the infinities. |m| is at most 2^51, so m
 * is unique and the result is the same on every machine. */
#ifndef TIDEMARK_TSDB_CODEC_DECIMAL_H
#define TIDEMARK_TSDB_CODEC_DECIMAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "proto/value_type.h"

enum { DECIMAL_EXPONENT_MAX = 18 };

#define DECIMAL_OFFSET_WORD UINT64_C(0x4338000000000000) /* the bits of the double 1.5 * 2^52 */

/* The floating-point format of a 64-bit word. */
enum decimal_kind {
    DECIMAL_DOUBLE,
    DECIMAL_FLOAT, /* in the low half; the upper half is 0 */
};

static inline enum decimal_kind decimal_kind_of(enum value_type type)
{
    return type == VALUE_FLOAT ? DECIMAL_FLOAT : DECIMAL_DOUBLE;
}

extern const double decimal_powers[DECIMAL_EXPONENT_MAX + 1]; /* 10^e, exact */

/* Converts m to a double, for |m| <= 2^51. Unlike the processor's conversion instruction, this
 * method vectorizes. A larger m occurs only in malformed input, and gives an arbitrary value. */
static inline double decimal_of(int64_t m)
{
    uint64_t word = (uint64_t)m + DECIMAL_OFFSET_WORD;
    double v = 0;
    memcpy(&v, &word, sizeof v);
    return v - 6755399441055744.0;
}

static inline uint64_t decimal_word(enum decimal_kind kind, int64_t m, unsigned exponent)
{
    double v = decimal_of(m) / decimal_powers[exponent];
    if (kind == DECIMAL_FLOAT) {
        float narrow = (float)v;
        uint32_t low = 0;
        memcpy(&low, &narrow, sizeof low);
        return low;
    }
    uint64_t word = 0;
    memcpy(&word, &v, sizeof word);
    return word;
}

static inline double decimal_value(enum decimal_kind kind, uint64_t word)
{
    if (kind == DECIMAL_FLOAT) {
        uint32_t low = (uint32_t)word;
        float v = 0;
        memcpy(&v, &low, sizeof v);
        return (double)v;
    }
    double v = 0;
    memcpy(&v, &word, sizeof v);
    return v;
}

/* The m nearest to v * 10^exponent. False: it is too large, or v is NaN. */
bool decimal_nearest(double v, unsigned exponent, int64_t *m);
/* Finds m such that 'word' is exactly m / 10^exponent. Returns false if there is no such m. */
bool decimal_exact(enum decimal_kind kind, uint64_t word, unsigned exponent, int64_t *m);
/* Finds the smallest exponent at which most of the words are exact decimals. Returns false if fewer
 * than three quarters of a sample are decimals at any exponent. */
bool decimal_exponent(enum decimal_kind kind, const uint64_t *words, size_t n, unsigned *exponent);

#endif
