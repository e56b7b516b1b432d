/* SPDX-License-Identifier: Apache-2.0 */
/* Decimal arithmetic on text, digit by digit. */
#include "tsdb/core/long_numeric.h"

enum rank { MINUS_INFINITY, NEGATIVE, POSITIVE, PLUS_INFINITY, NOT_A_NUMBER, RANK_COUNT };

static const char *const names[RANK_COUNT] = {
    [MINUS_INFINITY] = "-Infinity", [PLUS_INFINITY] = "Infinity", [NOT_A_NUMBER] = "NaN"};

struct number {
    enum rank rank;
    struct bytes whole;
    struct bytes fraction;
};

static struct bytes take_digits(struct bytes *text)
{
    struct bytes digits = {text->data, 0};
    for (; text->size > 0 && *text->data >= '0' && *text->data <= '9'; text->size--) {
        text->data++;
        digits.size++;
    }
    return digits;
}

static struct number parse(struct bytes text)
{
    struct number n = {.rank = bytes_take_prefix(&text, "-") ? NEGATIVE : POSITIVE};
    n.whole = take_digits(&text);
    if (n.whole.size == 0 && bytes_equal(text, bytes_str(names[PLUS_INFINITY]))) {
        return (struct number){.rank = n.rank == NEGATIVE ? MINUS_INFINITY : PLUS_INFINITY};
    }
    if (bytes_take_prefix(&text, ".")) {
        n.fraction = take_digits(&text);
    }
    bool is_valid = text.size == 0 && n.whole.size > 0 && n.whole.size <= LONG_NUMERIC_DIGITS_MAX &&
                    n.fraction.size <= LONG_NUMERIC_DIGITS_MAX;
    return is_valid ? n : (struct number){.rank = NOT_A_NUMBER};
}

/* The digit that counts 10^power. */
static int digit_at(const struct number *n, int power)
{
    if (power >= 0) {
        return (size_t)power < n->whole.size
                   ? n->whole.data[n->whole.size - 1 - (size_t)power] - '0'
                   : 0;
    }
    return (size_t)-power <= n->fraction.size ? n->fraction.data[-power - 1] - '0' : 0;
}

static int longer(struct bytes a, struct bytes b)
{
    return (int)(a.size > b.size ? a.size : b.size);
}

static int compare_magnitudes(const struct number *a, const struct number *b)
{
    int order = 0;
    for (int power = longer(a->whole, b->whole) - 1;
         order == 0 && power >= -longer(a->fraction, b->fraction); power--) {
        order = digit_at(a, power) - digit_at(b, power);
    }
    return order;
}

bool long_numeric_is_valid(struct bytes text)
{
    return parse(text).rank != NOT_A_NUMBER || bytes_equal(text, bytes_str(names[NOT_A_NUMBER]));
}

int long_numeric_compare(struct bytes a, struct bytes b)
{
    const struct number x = parse(a);
    const struct number y = parse(b);
    if (x.rank != y.rank) {
        return x.rank < y.rank ? -1 : 1;
    }
    return x.rank == NEGATIVE ? compare_magnitudes(&y, &x) : compare_magnitudes(&x, &y);
}

/* Writes the sum backwards from 'end'. 'large' has the greater magnitude. */
static struct bytes add_finite(const struct number *large, const struct number *small, uint8_t *end)
{
    int sign = large->rank == small->rank ? 1 : -1;
    int whole_count = longer(large->whole, small->whole) + 1;
    int carry = 0;
    bool is_zero = true;
    uint8_t *at = end;
    for (int power = -longer(large->fraction, small->fraction); power < whole_count; power++) {
        int digit = 10 + digit_at(large, power) + (sign * digit_at(small, power)) + carry;
        carry = (digit / 10) - 1;
        is_zero &= digit % 10 == 0;
        *--at = (uint8_t)('0' + (digit % 10));
        if (power == -1) {
            *--at = '.';
        }
    }
    for (; whole_count > 1 && at < end && *at == '0'; whole_count--) {
        at++;
    }
    if (large->rank == NEGATIVE && !is_zero) {
        *--at = '-';
    }
    return whole_count <= LONG_NUMERIC_DIGITS_MAX ? bytes_of(at, (size_t)(end - at))
                                                  : bytes_str(names[NOT_A_NUMBER]);
}

void long_numeric_add(struct buf *sum, struct bytes more)
{
    uint8_t room[(2 * LONG_NUMERIC_DIGITS_MAX) + 3]; /* with a carry, the point and the sign */
    const struct number x = parse(buf_bytes(sum));
    const struct number y = parse(more);
    const char *x_name = names[x.rank];
    const char *y_name = names[y.rank];
    struct bytes result = bytes_str(names[NOT_A_NUMBER]);
    if (x_name == NULL && y_name == NULL) {
        result = compare_magnitudes(&x, &y) >= 0 ? add_finite(&x, &y, room + sizeof room)
                                                 : add_finite(&y, &x, room + sizeof room);
    } else if (x_name == NULL || y_name == NULL || x.rank == y.rank) {
        result = bytes_str(x_name != NULL ? x_name : y_name);
    }
    buf_reset(sum);
    buf_put_bytes(sum, result);
}
