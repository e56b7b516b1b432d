/* SPDX-License-Identifier: Apache-2.0 */
/* Reproducible summation of doubles in fixed-point digits. sql_fixed_sum.h describes the method. */
#include "sql/functions/summaries/sql_fixed_sum.h"

#include <math.h>

enum { DIGIT_BITS = 32, FRACTION_BITS = 52, EXPONENT_MIN = -1074, POSITION_MAX = 63 };

/* Shifts the sum's digits up to 'position' if that is higher, dropping the lowest digits. Returns
 * how far 'position' is below the sum's position. */
static int make_room(struct sql_fixed_sum *s, int position)
{
    if (position > s->position) {
        int distance = position - s->position;
        for (int i = 0; i < SQL_FIXED_SUM_DIGITS; i++) {
            s->digits[i] = i + distance < SQL_FIXED_SUM_DIGITS ? s->digits[i + distance] : 0;
        }
        s->position = position;
    }
    return s->position - position;
}

void sql_fixed_sum_add(struct sql_fixed_sum *s, double value)
{
    uint64_t bits = (uint64_t)sql_real(fabs(value)).integer;
    uint64_t biased = bits >> FRACTION_BITS;
    uint64_t exponent = biased > 0 ? biased - 1 : 0;
    sql_wide rest = (sql_wide)(bits - (exponent << FRACTION_BITS)) << (exponent % DIGIT_BITS);
    int64_t sign = value < 0 ? -1 : 1;
    int below = make_room(s, (int)(exponent / DIGIT_BITS));
    for (int i = 1; i < SQL_FIXED_SUM_DIGITS; i++, rest >>= DIGIT_BITS) {
        int64_t digit = sign * (uint32_t)rest;
        if (i >= below) {
            s->digits[i - below] += digit;
        }
    }
}

double sql_fixed_sum_divide(const struct sql_fixed_sum *s, double divisor)
{
    const sql_wide digit = (sql_wide)1 << DIGIT_BITS;
    const sql_wide word = digit * digit;
    sql_wide low = (s->digits[1] * digit) + s->digits[0];
    sql_wide high = (s->digits[3] * digit) + s->digits[2];
    /* The halves may cancel each other, so they are joined as integers if they fit. */
    bool fits = high > -word / 4 && high < word / 4;
    double sum = fits ? (double)((high * word) + low) : ((double)high * 0x1p64) + (double)low;
    return ldexp(sum / divisor, ((s->position - 1) * DIGIT_BITS) + EXPONENT_MIN);
}

void sql_fixed_sum_encode(const struct sql_fixed_sum *s, struct buf *out)
{
    buf_put_u8(out, (uint8_t)s->position);
    for (int i = 0; i < SQL_FIXED_SUM_DIGITS; i++) {
        sql_put_signed(out, s->digits[i]);
    }
}

void sql_fixed_sum_merge(struct sql_fixed_sum *s, struct cursor *in, int64_t count)
{
    uint8_t position = cursor_u8(in);
    in->bad |= position > POSITION_MAX;
    int below = make_room(s, position);
    for (int i = 0; i < SQL_FIXED_SUM_DIGITS; i++) {
        sql_wide digit = sql_read_signed(in, (sql_wide)count << DIGIT_BITS);
        if (i >= below) {
            s->digits[i - below] += digit;
        }
    }
}
