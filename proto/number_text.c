/* SPDX-License-Identifier: Apache-2.0 */
/* Parses line protocol numbers, with an exact fast path for short floats and strtod() for the
 * rest. */
#include "proto/number_text.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"

_Static_assert(FLT_EVAL_METHOD == 0, "a double that is rounded twice may not be the nearest");

/* 10^22 is the largest power that a double holds exactly. */
enum { POWER_MAX = 22, DIGITS_MAX = 19, EXPONENT_MAX = 99999 };

#define MANTISSA_MAX (1ULL << DBL_MANT_DIG)

static const double powers[POWER_MAX + 1] = {1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
                                             1e8,  1e9,  1e10, 1e11, 1e12, 1e13, 1e14, 1e15,
                                             1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22};

/* The components of a decimal number. 'digits' is valid only if digit_count is at most
 * DIGITS_MAX. */
struct parts {
    bool negative;
    uint64_t digits;
    size_t digit_count;
    int exponent; /* the power of ten */
};

static bool at_digit(const uint8_t *p, const uint8_t *end)
{
    return p < end && ascii_is_digit(*p);
}

static const uint8_t *take_digits(const uint8_t *p, const uint8_t *end, struct parts *n)
{
    const uint8_t *first = p;
    uint64_t digits = n->digits;
    for (; at_digit(p, end); p++) {
        digits = digits * 10 + (uint64_t)(*p - '0');
    }
    n->digits = digits;
    n->digit_count += (size_t)(p - first);
    return p;
}

/* Parses the exponent that starts at the letter 'e'. Without digits after it, the 'e' is not part
 * of the number. */
static const uint8_t *take_exponent(const uint8_t *e, const uint8_t *end, struct parts *n)
{
    const uint8_t *p = e + 1;
    bool negative = p < end && *p == '-';
    if (p < end && (*p == '-' || *p == '+')) {
        p++;
    }
    if (!at_digit(p, end)) {
        return e;
    }
    int exponent = 0;
    for (; at_digit(p, end); p++) {
        if (exponent < EXPONENT_MAX) {
            exponent = exponent * 10 + (*p - '0');
        }
    }
    n->exponent += negative ? -exponent : exponent;
    return p;
}

static enum number_type read_integer(struct parts n, const uint8_t *digits, const uint8_t *suffix,
                                     uint64_t *word)
{
    uint64_t sum = 0;
    if (n.digit_count >= DIGITS_MAX &&
        !digits_read(bytes_of(digits, n.digit_count), UINT64_MAX, &sum)) {
        return NUMBER_NONE;
    }
    bool is_unsigned = *suffix == 'u';
    if (is_unsigned ? n.negative : n.digits > (uint64_t)INT64_MAX + (n.negative ? 1 : 0)) {
        return NUMBER_NONE;
    }
    *word = n.negative ? 0 - n.digits : n.digits;
    return is_unsigned ? NUMBER_UNSIGNED : NUMBER_INTEGER;
}

static uint64_t double_bits(double v)
{
    uint64_t word = 0;
    memcpy(&word, &v, sizeof word);
    return word;
}

/* The fast conversion to a double. Returns false if it could not guarantee correct rounding. */
static bool convert_exactly(const struct parts *n, double *out)
{
    if (n->digit_count > DIGITS_MAX || n->digits > MANTISSA_MAX || n->exponent > POWER_MAX ||
        n->exponent < -POWER_MAX) {
        return false;
    }
    double v = (double)n->digits;
    v = n->exponent < 0 ? v / powers[-n->exponent] : v * powers[n->exponent];
    *out = n->negative ? -v : v;
    return true;
}

/* The slow conversion. strtod() expects '.' as the decimal point, because no Tidemark program
 * leaves the C locale. */
static bool convert(struct bytes text, double *out)
{
    char copy[NUMBER_TEXT_SIZE_MAX + 1];
    if (text.size > NUMBER_TEXT_SIZE_MAX) {
        return false;
    }
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    char *end = NULL;
    *out = strtod(copy, &end);
    CHECK(end == copy + text.size);
    return isfinite(*out) != 0;
}

/* Each result is built where it is returned. Copying a struct that was filled field by field stalls
 * the processor for longer than a short number takes to read. */
struct number number_read(struct bytes text)
{
    const uint8_t *end = text.data + text.size;
    struct parts n = {.negative = text.size > 0 && text.data[0] == '-'};
    const uint8_t *first = text.data + (n.negative ? 1 : 0);
    const uint8_t *p = take_digits(first, end, &n);
    if (n.digit_count > 0 && p < end && (*p == 'i' || *p == 'u')) {
        uint64_t word = 0;
        enum number_type type = read_integer(n, first, p, &word);
        return (struct number){type, word, (size_t)(p + 1 - text.data)};
    }
    if (p < end && *p == '.') {
        const uint8_t *fraction = p + 1;
        p = take_digits(fraction, end, &n);
        n.exponent = (int)(fraction - p);
    }
    if (n.digit_count == 0 || n.digit_count > NUMBER_TEXT_SIZE_MAX) {
        return (struct number){NUMBER_NONE, 0, 0};
    }
    if (p < end && (*p == 'e' || *p == 'E')) {
        p = take_exponent(p, end, &n);
    }
    double v = 0;
    size_t size = (size_t)(p - text.data);
    if (convert_exactly(&n, &v) || convert(bytes_of(text.data, size), &v)) {
        return (struct number){NUMBER_FLOAT, double_bits(v), size};
    }
    return (struct number){NUMBER_NONE, 0, size};
}
