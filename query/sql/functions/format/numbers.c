/* SPDX-License-Identifier: Apache-2.0 */
/* to_char() of numbers, and to_number(), with the signs and separators of the C locale. */
#include <float.h>
#include <math.h>

#include "base/text/ascii.h"
#include "sql/core/sql_check.h"
#include "sql/functions/format/sql_template.h"
#include "sql/functions/sql_function.h"
#include "sql/functions/text/sql_chars.h"
#include "sql/types/sql_numeric.h"

enum key {
    NINE, /* NINE, ZERO and POINT each hold one character of the number */
    ZERO,
    POINT,
    GROUP,
    CURRENCY,
    SIGN, /* S: a sign adjacent to the digits */
    MINUS,
    PLUS,
    EITHER_SIGN,
    BRACKETS,
    COMPACT,
    ROMAN,
    ORDINAL,
    SHIFT,
    EXPONENT,
    IGNORED,
};

#define BIT(key) (1U << (key))
#define FIXED_SIGNS (BIT(MINUS) | BIT(PLUS) | BIT(EITHER_SIGN))

static const struct sql_keyword keywords[] = {
    {"9", NINE, 1, false},      {"0", ZERO, 1, false},         {".", POINT, 0, false},
    {"D", POINT, 0, false},     {",", GROUP, 0, false},        {"G", GROUP, 0, false},
    {"FM", COMPACT, 0, false},  {"SG", EITHER_SIGN, 0, false}, {"SP", IGNORED, 0, false},
    {"S", SIGN, 0, false},      {"MI", MINUS, 0, false},       {"PL", PLUS, 0, false},
    {"PR", BRACKETS, 0, false}, {"L", CURRENCY, 0, false},     {"RN", ROMAN, 0, false},
    {"TH", ORDINAL, 0, false},  {"V", SHIFT, 0, false},        {"EEEE", EXPONENT, 0, false},
    {"B", IGNORED, 0, false},   {"C", IGNORED, 0, false},      {NULL, 0, 0, false},
};

struct layout {
    unsigned keys;  /* one bit for each enum key that occurs in the template */
    int before;     /* digits before the point */
    int after;      /* digits after the point */
    int shift;      /* digits after V, which count as before the point */
    int first_zero; /* the place from which leading zeros are shown */
    int last_zero;  /* digits up to the last 0 */
    int sign_place; /* digits before S */
};

static bool has(const struct layout *l, enum key key)
{
    return (l->keys & BIT(key)) != 0;
}

/* Returns the bit set of the template keywords that must not precede 'key'. */
static unsigned conflicts_of(int key)
{
    static const unsigned conflicts[IGNORED + 1] = {
        [NINE] = BIT(BRACKETS),
        [ZERO] = BIT(BRACKETS),
        [POINT] = BIT(POINT) | BIT(SHIFT),
        [SIGN] = BIT(SIGN) | FIXED_SIGNS | BIT(BRACKETS),
        [MINUS] = BIT(SIGN),
        [PLUS] = BIT(SIGN),
        [EITHER_SIGN] = BIT(SIGN),
        [BRACKETS] = BIT(SIGN) | FIXED_SIGNS,
        [SHIFT] = BIT(POINT),
        [EXPONENT] =
            BIT(COMPACT) | BIT(SIGN) | FIXED_SIGNS | BIT(BRACKETS) | BIT(ROMAN) | BIT(SHIFT),
    };
    return conflicts[key] | BIT(EXPONENT);
}

static void add_digit(struct layout *l, int key)
{
    if (key == ZERO && !has(l, POINT) && l->first_zero == INT32_MAX) {
        l->first_zero = l->before;
    }
    l->shift += key == NINE && has(l, SHIFT) ? 1 : 0;
    *(has(l, POINT) ? &l->after : &l->before) += 1;
    if (key == ZERO) {
        l->last_zero = l->before + l->after;
    }
}

static bool read_layout(struct sql_call *call, struct layout *l)
{
    struct sql_template t = {.text = sql_text_arg(call, 1)};
    struct sql_template_item item;
    *l = (struct layout){.first_zero = INT32_MAX};
    while (sql_template_next(&t, keywords, &item)) {
        if (item.keyword == NULL) {
            continue;
        }
        int key = item.keyword->id;
        if (!SQL_CHECK(call->context, key >= 0)) {
            return false;
        }
        if ((l->keys & conflicts_of(key)) != 0) {
            return sql_fail(call->context, SQLSTATE_SYNTAX_ERROR,
                            "\"%s\" conflicts with an earlier part of the template",
                            item.keyword->name);
        }
        if (key <= ZERO) {
            add_digit(l, key);
        }
        if (key == SIGN) {
            l->sign_place = (has(l, POINT) ? INT32_MAX : l->before);
        }
        l->keys |= BIT(key);
    }
    return l->before + l->after <= SQL_LIMIT_NUMERIC_DIGITS ||
           sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                    "a template may have at most %d digits", SQL_LIMIT_NUMERIC_DIGITS);
}

static const struct sql_numeric *power_of_ten(struct sql_arena *a, int exponent)
{
    struct buf text = {0};
    buf_printf(&text, "1e%d", exponent);
    const struct sql_numeric *power = sql_numeric_parse(a, buf_bytes(&text));
    buf_deinit(&text);
    return power;
}

/* Prints a float argument, with its decimals limited to the type's significant digits. */
static void print_real(struct sql_call *call, struct layout *l, struct buf *digits)
{
    bool single = call->types[0] == SQL_FLOAT4;
    double real = call->args[0].real * pow(10, l->shift);
    if (single) {
        real = (double)(float)real;
    }
    if (!isfinite(real)) {
        sql_numeric_print(sql_numeric_of_real(call->arena, real, 1), digits);
        return;
    }
    buf_printf(digits, "%.0f", fabs(real));
    int left = (single ? FLT_DIG : DBL_DIG) - (int)digits->size;
    l->after = l->after < left ? l->after : left;
    l->after = l->after < 0 ? 0 : l->after;
    buf_reset(digits);
    buf_printf(digits, "%.*f", l->after, real);
}

static const struct sql_numeric *numeric_argument(struct sql_call *call)
{
    return call->types[0] == SQL_NUMERIC ? call->args[0].numeric
                                         : sql_numeric_of(call->arena, call->args[0].integer, 0);
}

/* The characters of a number, and their positions in the template. */
struct filling {
    const struct layout *layout;
    bool negative;
    struct bytes digits;
    int first;   /* template position of the first character of 'digits' */
    int visible; /* the first place that is not blank */
    int shown;   /* with FM, the characters up to the last decimal that is not zero */
    int place;   /* next template position to output */
    bool after_digit;
};

static struct filling fill(struct sql_call *call, struct layout *l, struct buf *text)
{
    struct sql_arena *a = call->arena;
    if (call->types[0] > SQL_NUMERIC) {
        print_real(call, l, text);
    } else {
        const struct sql_numeric *x = numeric_argument(call);
        if (l->shift > 0) {
            x = sql_numeric_multiply(a, x, power_of_ten(a, l->shift));
        }
        sql_numeric_print(sql_numeric_round(a, x, l->after, SQL_ROUND_HALF_AWAY), text);
    }
    struct filling f = {.layout = l, .negative = text->data[0] == '-'};
    f.digits = sql_part(buf_bytes(text), f.negative ? 1 : 0, text->size);
    size_t point = sql_chars_find(f.digits, 0, bytes_str("."));
    f.first = l->before - (int)(point != SQL_NOT_FOUND ? point : f.digits.size);
    if (f.first < 0) {
        buf_reset(text);
        memset(buf_extend(text, (size_t)(l->before + l->after) + 1), '#',
               (size_t)(l->before + l->after) + 1);
        text->data[l->before] = '.';
        f.digits = buf_bytes(text);
        f.first = 0;
    }
    f.shown = (int)f.digits.size;
    while (has(l, COMPACT) && point != SQL_NOT_FOUND && f.digits.data[f.shown - 1] == '0' &&
           f.first + f.shown - 1 > l->last_zero) {
        f.shown--;
    }
    /* The zero of 0.5 is blank, unless it is the only digit. */
    bool hides_zero = f.digits.data[0] == '0' && l->after > 0 && f.shown > 2;
    f.visible = l->first_zero < f.first ? l->first_zero : f.first;
    f.visible += hides_zero && l->first_zero == INT32_MAX ? 1 : 0;
    return f;
}

static void put_if(struct buf *out, const struct layout *l, bool wanted, uint8_t c)
{
    if (wanted || !has(l, COMPACT)) {
        buf_put_u8(out, wanted ? c : ' ');
    }
}

/* Appends the sign that goes directly before the digits, or after them if 'closing' is set. */
static void put_sign(const struct filling *f, bool closing, struct buf *out)
{
    const struct layout *l = f->layout;
    if (has(l, SIGN)) {
        buf_put(out, f->negative ? "-" : "+", closing == (l->sign_place >= l->before) ? 1 : 0);
    } else if (has(l, BRACKETS)) {
        put_if(out, l, f->negative, closing ? '>' : '<');
    } else if (!closing && !has(l, MINUS) && !has(l, EITHER_SIGN)) {
        put_if(out, l, f->negative, '-');
    }
}

static void put_place(struct filling *f, int key, struct buf *out)
{
    const struct layout *l = f->layout;
    int index = f->place - f->first;
    if (f->place == f->visible) {
        put_sign(f, false, out);
    }
    f->after_digit = f->place >= f->visible && key != POINT;
    if (f->place < f->visible || index < 0) {
        put_if(out, l, f->place >= f->visible, '0');
    } else if (index < (key == ZERO ? (int)f->digits.size : f->shown)) {
        buf_put_u8(out, f->digits.data[index]);
    } else {
        f->after_digit = false;
    }
    if (++f->place == l->before + l->after + (has(l, POINT) ? 1 : 0)) {
        put_sign(f, true, out);
    }
}

static void put_item(struct filling *f, const struct sql_template_item *item, struct buf *out)
{
    const struct layout *l = f->layout;
    int key = item->keyword->id;
    if (key <= POINT) {
        put_place(f, key, out);
    } else if (key == GROUP) {
        put_if(out, l, f->after_digit, ',');
    } else if (key == CURRENCY) {
        buf_put_u8(out, ' ');
    } else if (key >= MINUS && key <= EITHER_SIGN) {
        put_if(out, l, key == EITHER_SIGN || f->negative == (key == MINUS),
               f->negative ? '-' : '+');
    } else if (key == ORDINAL && !f->negative && !has(l, POINT) && f->digits.data[0] != '#') {
        sql_template_put_ordinal(out, f->digits, item->letter_case);
    }
}

static void put_roman(struct sql_call *call, const struct layout *l,
                      enum sql_letter_case letter_case, struct buf *out)
{
    static const char *const numerals[] = {"M",  "CM", "D",  "CD", "C",  "XC", "L",
                                           "XL", "X",  "IX", "V",  "IV", "I"};
    static const int values[] = {1000, 900, 500, 400, 100, 90, 50, 40, 10, 9, 5, 4, 1};
    double rest = call->types[0] > SQL_NUMERIC ? rint(call->args[0].real)
                                               : round(sql_numeric_real(numeric_argument(call)));
    struct buf text = {0};
    bool fits = rest >= 1 && rest <= 3999;
    buf_put(&text, "###############", fits ? 0 : 15);
    for (size_t i = 0, left = fits ? (size_t)rest : 0; left > 0; i++) {
        for (; left >= (size_t)values[i]; left -= (size_t)values[i]) {
            buf_put_bytes(&text, bytes_str(numerals[i]));
        }
    }
    buf_printf(out, "%*s", has(l, COMPACT) ? 0 : 15 - (int)text.size, "");
    sql_template_put_word(out, buf_bytes(&text), letter_case);
    buf_deinit(&text);
}

static void put_scientific(struct sql_call *call, const struct layout *l, struct buf *out)
{
    struct sql_arena *a = call->arena;
    const struct sql_numeric *x = call->types[0] > SQL_NUMERIC ? NULL : numeric_argument(call);
    if (x == NULL ? !isfinite(call->args[0].real) : sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        buf_put_u8(out, ' ');
        for (int i = 1; i < l->before + l->after + 6; i++) {
            buf_put_u8(out, i == l->before + 1 ? '.' : '#');
        }
    } else if (x == NULL) {
        buf_printf(out, "% .*e", l->after, call->args[0].real);
    } else {
        int exponent = sql_numeric_limb_count(x) > 0 ? sql_numeric_magnitude(x) - 1 : 0;
        buf_put(out, " ", sql_numeric_is_negative(x) ? 0 : 1);
        sql_numeric_print(
            sql_numeric_divide_to(a, x, power_of_ten(a, exponent), l->after, SQL_ROUND_HALF_AWAY),
            out);
        buf_printf(out, "e%+03d", exponent);
    }
}

static bool to_char(struct sql_call *call)
{
    struct layout l;
    if (!read_layout(call, &l)) {
        return false;
    }
    struct buf out = {0};
    if (has(&l, EXPONENT)) {
        put_scientific(call, &l, &out);
        return sql_return_buf(call, &out);
    }
    struct buf digits = {0};
    struct filling f = fill(call, &l, &digits);
    struct sql_template t = {.text = sql_text_arg(call, 1)};
    struct sql_template_item item;
    while (out.size <= SQL_LIMIT_VALUE_SIZE && sql_template_next(&t, keywords, &item)) {
        if (item.keyword == NULL) {
            buf_put_bytes(&out, item.character);
        } else if (item.keyword->id == ROMAN) {
            put_roman(call, &l, item.letter_case, &out);
        } else if (!has(&l, ROMAN)) {
            put_item(&f, &item, &out);
        }
    }
    buf_deinit(&digits);
    return sql_return_buf(call, &out);
}

struct reader {
    struct bytes text;
    size_t at;
    struct buf digits;
    bool negative;
    bool in_decimals;
    int decimals;
};

static uint8_t peek(const struct reader *r)
{
    return r->at < r->text.size ? r->text.data[r->at] : 0;
}

static bool accept(struct reader *r, uint8_t c)
{
    bool found = peek(r) == c;
    r->at += found ? 1 : 0;
    return found;
}

static bool accept_sign(struct reader *r)
{
    r->negative |= peek(r) == '-';
    return accept(r, '-') || accept(r, '+');
}

/* Skips one character that cannot be part of a number. */
static void skip_other(struct reader *r)
{
    if (r->at < r->text.size && strchr("0123456789.,+-", peek(r)) == NULL) {
        r->at = sql_char_end(r->text, r->at);
    }
}

/* Reads one character for a digit or point of the template, after an optional blank and sign. */
static void read_place(struct reader *r, const struct layout *l, int key)
{
    (void)accept(r, ' ');
    if (key != POINT && r->digits.size == 0 && !accept_sign(r) && has(l, BRACKETS)) {
        r->negative |= accept(r, '<');
    }
    uint8_t c = peek(r);
    bool is_point = c == '.' && has(l, POINT) && !r->in_decimals;
    if (is_point || (ascii_is_digit(c) && (!r->in_decimals || r->decimals++ < l->after))) {
        buf_put_u8(&r->digits, c);
        r->in_decimals |= is_point;
    } else if (r->digits.size > 0 && (l->keys & FIXED_SIGNS) != 0) {
        r->negative |= c == '-';
    }
    if (r->at < r->text.size) {
        r->at = sql_char_end(r->text, r->at);
    }
    if (has(l, SIGN) && (is_point || ascii_is_digit(c))) {
        (void)accept_sign(r);
    }
}

static void read_item(struct reader *r, const struct layout *l, int key)
{
    if (key <= POINT) {
        read_place(r, l, key);
    } else if (key == GROUP) {
        (void)accept(r, ',');
    } else if (key == CURRENCY || (key >= MINUS && key <= EITHER_SIGN && !accept_sign(r))) {
        skip_other(r);
    } else if (key == ORDINAL && !has(l, POINT)) {
        skip_other(r);
        skip_other(r);
    }
}

static bool to_number(struct sql_call *call)
{
    struct sql_arena *a = call->arena;
    struct sql_template t = {.text = sql_text_arg(call, 1)};
    struct layout l;
    if (t.text.size == 0 || !read_layout(call, &l)) {
        return sql_return_null(call);
    }
    if (has(&l, ROMAN) || has(&l, EXPONENT)) {
        return sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "RN and EEEE are not supported for input");
    }
    struct reader r = {.text = sql_text_arg(call, 0)};
    struct sql_template_item item;
    buf_reserve(&r.digits, 1);
    while (r.at < r.text.size && sql_template_next(&t, keywords, &item)) {
        if (item.keyword != NULL) {
            read_item(&r, &l, item.keyword->id);
        } else {
            r.at = sql_char_end(r.text, r.at);
        }
    }
    const struct sql_numeric *x = sql_numeric_parse(a, buf_bytes(&r.digits));
    buf_deinit(&r.digits);
    if (sql_numeric_limb_count(x) > 0 && sql_numeric_magnitude(x) > l.before) {
        return sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                        "the number has more digits than the template");
    }
    if (l.shift > 0) {
        x = sql_numeric_round(a, sql_numeric_multiply(a, x, power_of_ten(a, -l.shift)),
                              16 + sql_numeric_scale(x), SQL_ROUND_HALF_AWAY);
    }
    call->result.numeric = r.negative ? sql_numeric_negate(a, x) : x;
    return !sql_failed(call->context);
}

static const struct sql_function functions[] = {
    {"to_char", SQL_TEXT, {SQL_FLOAT8, SQL_TEXT}, .call = to_char},
    {"to_char", SQL_TEXT, {SQL_FLOAT4, SQL_TEXT}, .call = to_char},
    {"to_char", SQL_TEXT, {SQL_NUMERIC, SQL_TEXT}, .call = to_char},
    {"to_char", SQL_TEXT, {SQL_INT8, SQL_TEXT}, .call = to_char},
    {"to_char", SQL_TEXT, {SQL_INT4, SQL_TEXT}, .call = to_char},
    {"to_number", SQL_NUMERIC, {SQL_TEXT, SQL_TEXT}, .call = to_number},
};

const struct sql_function_set sql_number_format_functions = {functions, SQL_COUNT(functions)};
