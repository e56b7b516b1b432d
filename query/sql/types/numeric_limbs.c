/* SPDX-License-Identifier: Apache-2.0 */
/* Multi-precision arithmetic in base 10^9, for the coefficients of numeric values. */
#include "sql/types/numeric_parts.h"

/* The remainder of a divisor with this many limbs fits in 128 bits with one more limb. */
enum { WIDE_DIVISOR_LIMBS_MAX = 3 };

static uint32_t divide_small(struct limbs *w, uint32_t divisor)
{
    uint64_t rest = 0;
    for (uint32_t i = w->count; i-- > 0;) {
        rest = (rest * BASE) + w->limbs[i];
        w->limbs[i] = (uint32_t)(rest / divisor);
        rest %= divisor;
    }
    limbs_trim(w);
    return (uint32_t)rest;
}

void limbs_shift_up(struct limbs *w, int32_t digits)
{
    limbs_trim(w);
    if (digits <= 0 || w->count == 0) {
        return;
    }
    limbs_multiply_add(w, limb_powers[digits % LIMB_DIGITS], 0);
    uint32_t zeros = (uint32_t)digits / LIMB_DIGITS;
    CHECK(w->count + zeros <= LIMB_COUNT_MAX);
    for (uint32_t i = w->count + zeros; zeros > 0 && i-- > 0;) {
        w->limbs[i] = i >= zeros ? w->limbs[i - zeros] : 0;
    }
    w->count += zeros;
}

void limbs_shift_down(struct limbs *w, int32_t digits, enum sql_rounding rounding, bool negative)
{
    bool inexact = false;
    for (digits--; digits > 0; digits -= LIMB_DIGITS) {
        inexact |= divide_small(w, limb_powers[digits < LIMB_DIGITS ? digits : LIMB_DIGITS]) != 0;
    }
    uint32_t first_dropped = divide_small(w, 10);
    inexact |= first_dropped != 0;
    bool outward = rounding == (negative ? SQL_ROUND_FLOOR : SQL_ROUND_CEILING);
    if ((rounding == SQL_ROUND_HALF_AWAY && first_dropped >= 5) || (outward && inexact)) {
        limbs_multiply_add(w, 1, 1);
    }
}

int limbs_compare(const struct limbs *x, const struct limbs *y)
{
    if (x->count != y->count) {
        return x->count < y->count ? -1 : 1;
    }
    for (uint32_t i = x->count; i-- > 0;) {
        if (x->limbs[i] != y->limbs[i]) {
            return x->limbs[i] < y->limbs[i] ? -1 : 1;
        }
    }
    return 0;
}

void limbs_add(struct limbs *x, const struct limbs *y, int64_t sign)
{
    int64_t carry = 0;
    uint32_t count = (x->count > y->count ? x->count : y->count) + 1;
    for (uint32_t i = 0; i < count; i++) {
        int64_t sum =
            carry + (i < x->count ? x->limbs[i] : 0) + (i < y->count ? sign * y->limbs[i] : 0);
        carry = sum < 0 ? -1 : sum / BASE;
        x->limbs[i] = (uint32_t)(sum - (carry * BASE));
    }
    x->count = count;
    limbs_trim(x);
}

/* Returns the four limbs from position 'top' down as an approximate double. */
static double leading(const struct limbs *w, uint32_t top)
{
    double value = 0;
    for (uint32_t i = 0; i < 4; i++) {
        value = (value * (double)BASE) + (i <= top && top - i < w->count ? w->limbs[top - i] : 0);
    }
    return value;
}

static void divide_wide(struct limbs *x, const struct limbs *y, struct limbs *rest)
{
    sql_wide divisor = 0;
    for (uint32_t i = y->count; i-- > 0;) {
        divisor = (divisor * BASE) + y->limbs[i];
    }
    CHECK(divisor > 0);
    sql_wide left = 0;
    for (uint32_t i = x->count; i-- > 0;) {
        left = (left * BASE) + x->limbs[i];
        x->limbs[i] = left < divisor ? 0 : (uint32_t)(left / divisor);
        left -= divisor * x->limbs[i];
    }
    for (; left > 0; left /= BASE) {
        rest->limbs[rest->count++] = (uint32_t)(left % BASE);
    }
    limbs_trim(x);
}

void limbs_divide(struct limbs *x, const struct limbs *y, struct limbs *rest)
{
    rest->count = 0;
    if (y->count == 1) {
        limbs_multiply_add(rest, 1, divide_small(x, y->limbs[0]));
        return;
    }
    if (y->count <= WIDE_DIVISOR_LIMBS_MAX) {
        divide_wide(x, y, rest);
        return;
    }
    for (uint32_t i = x->count; i-- > 0;) {
        limbs_multiply_add(rest, BASE, x->limbs[i]);
        /* The estimated quotient limb is never too large, and too small by at most 2. */
        double estimate = (leading(rest, y->count) / leading(y, y->count)) - 1;
        uint32_t digit = estimate > 0 ? (uint32_t)estimate : 0;
        struct limbs product;
        product.count = digit > 0 ? y->count : 0;
        memcpy(product.limbs, y->limbs, product.count * sizeof *y->limbs);
        limbs_multiply_add(&product, digit, 0);
        limbs_add(rest, &product, -1);
        for (; limbs_compare(rest, y) >= 0; digit++) {
            limbs_add(rest, y, -1);
        }
        x->limbs[i] = digit;
    }
    limbs_trim(x);
}
