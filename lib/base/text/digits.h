/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and prints decimal numbers. Integers and common floats are printed without printf(),
 * because they dominate large results.
 *
 * The digits_of_ functions need a buffer of DIGITS_SIZE bytes. They return the length of the
 * text and write no terminator. */
#ifndef TIDEMARK_BASE_TEXT_DIGITS_H
#define TIDEMARK_BASE_TEXT_DIGITS_H

#include "base/bytes.h"

enum { DIGITS_SIZE = 32 };

/* Parses and consumes the leading digits of *text. Returns false and changes nothing if there
 * are no digits or the value exceeds 'max'. */
bool digits_take(struct bytes *text, uint64_t max, uint64_t *out);
/* Like digits_take(), but the whole text must be digits. */
bool digits_read(struct bytes text, uint64_t max, uint64_t *out);

/* Writes exactly the last 'count' digits of the number. */
static inline void digits_put_fixed(uint8_t *text, uint64_t number, size_t count)
{
    for (; count > 0; number /= 10) {
        text[--count] = (uint8_t)('0' + (number % 10));
    }
}

size_t digits_of_unsigned(uint64_t number, uint8_t *text);
size_t digits_of_integer(int64_t integer, uint8_t *text);

/* Every form reads back as the same value, and has NaN, Infinity and -Infinity. The forms differ
 * in when a large number gets an exponent, and in the digits of subnormal numbers. */
enum digits_form {
    DIGITS_GENERAL,  /* the shortest of %.15g to %.17g, or for a float of %.6g to %.9g */
    DIGITS_POSTGRES, /* the fewest digits, with an exponent from 1e15 on, or for a float 1e6 */
    DIGITS_EXPORT,   /* as GENERAL, but a float below 1e9 has no exponent and rounds a half up */
};

/* With 'narrow', 'real' holds a float. */
size_t digits_of_real(double real, bool narrow, enum digits_form form, uint8_t *text);
/* The fast path of digits_of_real() for doubles. Returns 0 unless the magnitude is zero or in
 * [1e-4, 1e15). */
size_t digits_of_plain_double(double real, uint8_t *text);

struct digits_short {
    uint8_t text[7];
    uint8_t size; /* 0 if the value was not printed */
};

/* Prints each value that fits a struct digits_short and has at most four digits on either side
 * of the point. Vector instructions make this much faster than printing the values one by one. */
void digits_of_short_doubles(const double *reals, size_t count, struct digits_short *out);

/* Prints DIGITS_GENERAL with a terminating NUL. Returns dst. */
const char *digits_print_real(double real, bool narrow, char dst[DIGITS_SIZE]);

#endif
