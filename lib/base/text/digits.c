/* SPDX-License-Identifier: Apache-2.0 */
/* Fast number formatting. Integers are converted eight digits at a time in a 64-bit word.
 *
 * A double takes the first of three paths that applies. A value with at most four digits on
 * either side of the point is printed as a scaled integer. A value in [1e-4, 1e15) uses
 * shortest_digits(). Other values use snprintf(), with more digits until the text round-trips. */
#include "base/text/digits.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

#include "base/cpu.h"
#include "base/text/ascii.h"

__extension__ typedef unsigned __int128 wide;

#define ZEROS UINT64_C(0x3030303030303030)

bool digits_take(struct bytes *text, uint64_t max, uint64_t *out)
{
    uint64_t number = 0;
    size_t size = 0;
    for (; size < text->size && ascii_is_digit(text->data[size]); size++) {
        if (__builtin_mul_overflow(number, 10, &number) ||
            __builtin_add_overflow(number, text->data[size] - '0', &number)) {
            return false;
        }
    }
    if (size == 0 || number > max) {
        return false;
    }
    *text = bytes_of(text->data + size, text->size - size);
    *out = number;
    return true;
}

bool digits_read(struct bytes text, uint64_t max, uint64_t *out)
{
    uint64_t number = 0;
    if (!digits_take(&text, max, &number) || text.size > 0) {
        return false;
    }
    *out = number;
    return true;
}

/* The eight digits of a number below 10^8, one in each byte, the first in the lowest. Each step
 * divides all parts of the word at once: by 10,000, by 100 and by 10. */
static inline uint64_t spread_digits(uint32_t number)
{
    uint64_t fours = (number / 10000) | (uint64_t)(number % 10000) << 32;
    uint64_t high = (fours * 10486 >> 20) & UINT64_C(0x0000007f0000007f);
    uint64_t twos = high | (fours - (high * 100)) << 16;
    high = (twos * 103 >> 10) & UINT64_C(0x000f000f000f000f);
    return high | (twos - (high * 10)) << 8;
}

/* Prints a number below 10^8 without leading zeros. Always stores eight bytes. */
static inline size_t put_leading(uint32_t number, uint8_t *text)
{
    uint64_t digits = spread_digits(number);
    unsigned zeros = (unsigned)__builtin_ctzll(digits | UINT64_C(1) << 56) / 8;
    bytes_put_u64(text, (digits + ZEROS) >> (8 * zeros));
    return 8 - zeros;
}

size_t digits_of_unsigned(uint64_t number, uint8_t *text)
{
    enum { EIGHT_DIGITS = 100000000 };
    if (number < EIGHT_DIGITS) {
        return put_leading((uint32_t)number, text);
    }
    uint64_t high = number / EIGHT_DIGITS;
    size_t size = put_leading((uint32_t)(high < EIGHT_DIGITS ? high : high / EIGHT_DIGITS), text);
    if (high >= EIGHT_DIGITS) {
        bytes_put_u64(text + size, spread_digits((uint32_t)(high % EIGHT_DIGITS)) + ZEROS);
        size += 8;
    }
    bytes_put_u64(text + size, spread_digits((uint32_t)(number % EIGHT_DIGITS)) + ZEROS);
    return size + 8;
}

size_t digits_of_integer(int64_t integer, uint8_t *text)
{
    size_t sign = integer < 0 ? 1 : 0;
    text[0] = '-';
    return sign +
           digits_of_unsigned(integer < 0 ? 0 - (uint64_t)integer : (uint64_t)integer, text + sign);
}

/* Prints number / 10^4, for a number below 10^8, without a branch on its digits. */
static inline size_t put_four_decimals(uint32_t number, uint8_t *text)
{
    uint64_t digits = spread_digits(number);
    unsigned zeros = (unsigned)__builtin_ctzll(digits | UINT64_C(1) << 24) / 8;
    size_t size = 4 - zeros;
    bytes_put_u64(text, (digits + ZEROS) >> (8 * zeros));
    bytes_put_u64(text + size, (digits + ZEROS) >> 32 << 8 | '.');
    unsigned decimals = 4 - ((unsigned)__builtin_clzll(digits | UINT64_C(1) << 31) / 8);
    return size + decimals + (decimals > 0 ? 1 : 0);
}

/* Returns the digits of a float from 1e-4 to 1e15, and how many of them follow the point.
 *
 * The value and the midpoints to its neighbours are multiplied by a power of ten, exactly, so that
 * they have 18 digits or more. Digits are then removed while a number between the midpoints is
 * left (Adams, "Ryu: fast float-to-string conversion", 2018). */
static uint64_t shortest_digits(double real, size_t *decimals)
{
    uint64_t bits = 0;
    memcpy(&bits, &real, sizeof bits);
    uint64_t fraction = bits & ((UINT64_C(1) << 52) - 1);
    int exponent = (int)(bits >> 52) - 1023;
    int places = 17 - (((exponent * 78913) + (5 << 18)) >> 18) + 5; /* 78913 / 2^18 is log10(2) */
    static const uint64_t small_fives[] = {1, 5, 25, 125, 625, 3125, 15625, 78125};
    static const uint64_t large_fives[] = {1, 390625, 152587890625, 59604644775390625};
    uint64_t fives = small_fives[(unsigned)places % 8] * large_fives[(unsigned)places / 8 % 4];
    int shift = 54 - exponent - places;
    wide mantissa = fraction | UINT64_C(1) << 52;
    wide value = mantissa * 4 * fives;
    uint64_t low = (uint64_t)((value - (fraction == 0 ? fives : (wide)2 * fives)) >> shift) + 1;
    uint64_t high = (uint64_t)((value + ((wide)2 * fives) - 1) >> shift);
    uint64_t digits = (uint64_t)(value >> shift);
    uint64_t unit = 1;
    for (; places > 0 && (low + 9) / 10 <= high / 10; places--) {
        low = (low + 9) / 10;
        high /= 10;
        digits /= 10;
        unit *= 10;
    }
    wide twice_rest = 2 * (value - (((wide)digits * unit) << shift));
    wide step = (wide)unit << shift;
    digits += twice_rest > step || (twice_rest == step && digits % 2 == 1) ? 1 : 0;
    digits = digits < low ? low : digits;
    *decimals = (size_t)places;
    return digits > high ? high : digits;
}

static size_t put_shortest(double real, uint8_t *text)
{
    size_t decimals = 0;
    uint8_t digits[2 * DIGITS_SIZE];
    uint8_t *start = (uint8_t *)memset(digits, '0', DIGITS_SIZE) + DIGITS_SIZE;
    size_t count = digits_of_unsigned(shortest_digits(real, &decimals), start);
    size_t whole = count > decimals ? count - decimals : 1;
    const uint8_t *point = start + count - decimals;
    memcpy(text, point - whole, whole);
    text[whole] = '.';
    memcpy(text + whole + 1, point, decimals);
    return whole + decimals + (decimals > 0 ? 1 : 0);
}

/* Returns the magnitude 'size' times 10^4 if it is below 9999 and has at most four decimals, as
 * most measurements do. Otherwise returns -1. The test is exact, because the division rounds to
 * the same double as parsing the decimal would. */
static inline int32_t scale_short(double size)
{
    int32_t scaled = (int32_t)(((size < 9999 ? size : 0) * 1e4) + 0.5);
    return scaled / 1e4 == size ? scaled : -1;
}

size_t digits_of_plain_double(double real, uint8_t *text)
{
    size_t sign = signbit(real) != 0 ? 1 : 0;
    double size = fabs(real);
    text[0] = '-';
    int32_t scaled = scale_short(size);
    if (scaled >= 0) {
        return sign + put_four_decimals((uint32_t)scaled, text + sign);
    }
    return size >= 1e-4 && size < 1e15 ? sign + put_shortest(size, text + sign) : 0;
}

static struct digits_short print_short(double real)
{
    struct digits_short result = {0};
    uint8_t text[DIGITS_SIZE] = {'-'};
    size_t sign = signbit(real) != 0 ? 1 : 0;
    int32_t scaled = scale_short(fabs(real));
    size_t size = scaled >= 0 ? sign + put_four_decimals((uint32_t)scaled, text + sign) : 0;
    memcpy(result.text, text, sizeof result.text);
    result.size = size <= sizeof result.text ? (uint8_t)size : 0;
    return result;
}

#if defined(__x86_64__)
CPU_VECTORS static inline __m256i four_of(int64_t number)
{
    return _mm256_set1_epi64x(number);
}

/* -1 in the lanes that are above the number, and 0 in the others. */
CPU_VECTORS static inline __m256i above(__m256i lanes, int64_t number)
{
    return _mm256_cmpgt_epi64(lanes, four_of(number));
}

/* spread_digits() of four numbers, whose quotients by 10,000 are 'wholes'. */
CPU_VECTORS static inline __m256i spread_four(__m256i numbers, __m256i wholes)
{
    __m256i fours =
        wholes | _mm256_slli_epi64(numbers - _mm256_mul_epu32(wholes, four_of(10000)), 32);
    __m256i high = _mm256_srli_epi16(_mm256_mulhi_epu16(fours, _mm256_set1_epi16(5243)), 3);
    __m256i twos =
        high | _mm256_slli_epi32(fours - _mm256_mullo_epi16(high, _mm256_set1_epi16(100)), 16);
    high = _mm256_mulhi_epu16(twos, _mm256_set1_epi16(6554));
    return high | _mm256_slli_epi16(twos - _mm256_mullo_epi16(high, _mm256_set1_epi16(10)), 8);
}

/* print_short() of four values at a time. Returns how many values it has printed. */
CPU_VECTORS static size_t print_short_fours(const double *reals, size_t count,
                                            struct digits_short *out)
{
    const __m256d scale = _mm256_set1_pd(1e4);
    for (size_t i = 0; i + 4 <= count; i += 4) {
        __m256d real = _mm256_loadu_pd(reals + i);
        __m256d size = _mm256_andnot_pd(_mm256_set1_pd(-0.0), real);
        __m256d small = _mm256_and_pd(size, _mm256_cmp_pd(size, _mm256_set1_pd(9999), _CMP_LT_OQ));
        __m128i scaled = _mm256_cvttpd_epi32((small * scale) + _mm256_set1_pd(0.5));
        __m256i is_short = _mm256_castpd_si256(
            _mm256_cmp_pd(_mm256_cvtepi32_pd(scaled) / scale, size, _CMP_EQ_OQ));
        __m256i numbers = _mm256_cvtepu32_epi64(scaled);
        __m256i wholes = _mm256_srli_epi64(_mm256_mul_epu32(numbers, four_of(3518437209)), 45);
        __m256i digits = spread_four(numbers, wholes);
        __m256i decimals = _mm256_srli_epi64(digits, 32);
        __m256i whole_size = four_of(1) - above(wholes, 9) - above(wholes, 99) - above(wholes, 999);
        __m256i whole_bits = _mm256_slli_epi64(whole_size, 3);
        __m256i text =
            _mm256_srlv_epi64((digits & four_of(UINT32_MAX)) | four_of(0x30303030),
                              four_of(32) - whole_bits) |
            _mm256_sllv_epi64(_mm256_slli_epi64(decimals, 8) | four_of(0x303030302e), whole_bits);
        __m256i negative = _mm256_cmpgt_epi64(four_of(0), _mm256_castpd_si256(real));
        text = _mm256_blendv_epi8(text, _mm256_slli_epi64(text, 8) | four_of('-'), negative);
        __m256i text_size = whole_size - negative - above(decimals, 0) - above(decimals, 0) -
                            above(decimals, 0xff) - above(decimals, 0xffff) -
                            above(decimals, 0xffffff);
        text_size &= is_short & ~above(text_size, sizeof out->text);
        __m256i results = (text & four_of(INT64_MAX >> 7)) | _mm256_slli_epi64(text_size, 56);
        memcpy(out + i, &results, sizeof results);
    }
    return count - (count % 4);
}
#endif

void digits_of_short_doubles(const double *reals, size_t count, struct digits_short *out)
{
    size_t done = 0;
#if defined(__x86_64__)
    done = cpu_uses_vectors() ? print_short_fours(reals, count, out) : 0;
#endif
    for (size_t i = done; i < count; i++) {
        out[i] = print_short(reals[i]);
    }
}

/* Prints a float without an exponent, or returns 0. Tries 6 to 9 digits, for which size * scale
 * is exact. Double rounding is harmless in this range, because no such decimal is close enough
 * to the midpoint of two floats. */
static size_t put_plain_float(double real, enum digits_form form, uint8_t *text)
{
    double size = fabs(real);
    double scale = 1;
    if (!(size >= 1e-4 && size < (form == DIGITS_EXPORT ? 1e9 : 1e6))) {
        return size == 0 ? digits_of_plain_double(real, text) : 0;
    }
    while (size * scale < 1e5) {
        scale *= 10;
    }
    for (int count = FLT_DIG; count <= FLT_DECIMAL_DIG; count++) {
        double raised = (size * scale) + 0.5;
        int64_t digits = (int64_t)raised;
        digits -= form != DIGITS_EXPORT && (double)digits == raised ? digits % 2 : 0;
        double decimal = (double)digits / scale;
        if ((float)decimal == (float)size) {
            return digits_of_plain_double(real < 0 ? -decimal : decimal, text);
        }
        scale *= 10;
    }
    return 0;
}

static int print_by_trial(double real, bool narrow, bool postgres, char *text)
{
    int count = narrow ? FLT_DIG : DBL_DIG;
    if (postgres && fabs(real) < (narrow ? (double)FLT_MIN : DBL_MIN)) {
        count = 1;
    }
    int size = snprintf(text, DIGITS_SIZE, "%.*g", count, real);
    while (count < DBL_DECIMAL_DIG &&
           (narrow ? (double)strtof(text, NULL) : strtod(text, NULL)) != real) {
        size = snprintf(text, DIGITS_SIZE, "%.*g", ++count, real);
    }
    bool lacks_exponent = postgres && fabs(real) >= 1 && strchr(text, 'e') == NULL;
    return lacks_exponent ? snprintf(text, DIGITS_SIZE, "%.*e", count - 1, real) : size;
}

size_t digits_of_real(double real, bool narrow, enum digits_form form, uint8_t *text)
{
    size_t size = narrow ? put_plain_float(real, form, text) : digits_of_plain_double(real, text);
    if (size > 0) {
        return size;
    }
    if (isfinite(real)) {
        return (size_t)print_by_trial(real, narrow, form == DIGITS_POSTGRES, (char *)text);
    }
    return (size_t)snprintf((char *)text, DIGITS_SIZE, "%s%s", real < 0 ? "-" : "",
                            isnan(real) ? "NaN" : "Infinity");
}

const char *digits_print_real(double real, bool narrow, char dst[DIGITS_SIZE])
{
    dst[digits_of_real(real, narrow, DIGITS_GENERAL, (uint8_t *)dst)] = '\0';
    return dst;
}
