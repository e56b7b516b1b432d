/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes and normalizes locale-specific numbers, and recognizes markers for missing values. */
#include "csv/csv_number.h"

#include <strings.h>

#include "base/text/ascii.h"

enum { DOUBLE_DIGITS = 15 }; /* a double holds every integer of this many digits exactly */

/* Consumes a space, a no-break space, a narrow no-break space or a thin space. */
static bool take_space(struct bytes *text)
{
    return bytes_take_prefix(text, " ") || bytes_take_prefix(text, "\xc2\xa0") ||
           bytes_take_prefix(text, "\xe2\x80\xaf") || bytes_take_prefix(text, "\xe2\x80\x89");
}

static bool take_group_mark(struct bytes *text, bool comma)
{
    return bytes_take_prefix(text, comma ? "." : ",") || take_space(text) ||
           bytes_take_prefix(text, "'") || bytes_take_prefix(text, "\xe2\x80\x99");
}

static size_t count_digits(struct bytes text)
{
    size_t count = 0;
    while (count < text.size && ascii_is_digit(text.data[count])) {
        count++;
    }
    return count;
}

static void move_bytes(struct bytes *text, size_t count, char *dst, size_t *size)
{
    memcpy(dst + *size, text->data, count);
    *size += count;
    *text = bytes_of(text->data + count, text->size - count);
}

/* Normalizes a number whose decimal mark is a comma if 'comma' is set, and otherwise a point. */
static bool rewrite(struct bytes text, bool comma, char dst[CSV_NUMBER_SIZE], struct bytes *plain)
{
    if (text.size == 0 || text.size >= CSV_NUMBER_SIZE) {
        return false;
    }
    size_t size = 0;
    while (take_space(&text) || bytes_take_prefix(&text, "\t")) {
    }
    if (bytes_take_prefix(&text, "-") || bytes_take_prefix(&text, "\xe2\x88\x92") ||
        bytes_take_prefix(&text, "\xe2\x80\x93")) {
        dst[size++] = '-';
    } else if (bytes_take_prefix(&text, "+")) {
        dst[size++] = '+';
    }
    size_t first = count_digits(text);
    bool grouped = first >= 1 && first <= 3 && text.data[0] != '0';
    move_bytes(&text, first, dst, &size);
    for (struct bytes rest = text; grouped && take_group_mark(&rest, comma); rest = text) {
        if (count_digits(rest) != 3) {
            break;
        }
        text = rest;
        move_bytes(&text, 3, dst, &size);
    }
    if (bytes_take_prefix(&text, comma ? "," : ".")) {
        dst[size++] = '.';
        if (comma && count_digits(text) == 0) {
            return false;
        }
    }
    while (text.size > 0) { /* the fraction and the exponent */
        if (bytes_take_prefix(&text, "\xe2\x88\x92")) {
            dst[size++] = '-';
        } else if (text.data[0] == '.' || text.data[0] <= ' ' || text.data[0] >= 0x80) {
            break;
        } else {
            move_bytes(&text, 1, dst, &size);
        }
    }
    while (take_space(&text) || bytes_take_prefix(&text, "\t")) {
    }
    double number = 0;
    *plain = bytes_of(dst, size);
    return text.size == 0 && value_text_double(*plain, &number);
}

/* Whether the text is an IPv4 address like 192.168.100.200, which would otherwise pass as a number
 * with thousands separators. */
static bool is_address(struct bytes text)
{
    bool shaped = text.size >= 13 && text.size <= 15;
    for (size_t end = text.size; shaped && end > text.size - 12; end -= 4) {
        shaped = text.data[end - 4] == '.' && memcmp(text.data + end - 3, "255", 3) <= 0;
    }
    return shaped;
}

/* A fast path for the most common numbers. CSV_NUMBER_NONE means that the general parser must
 * decide. */
static enum csv_number_form short_form(struct bytes text)
{
    (void)bytes_take_prefix(&text, "-");
    size_t whole = count_digits(text);
    if (whole == 0 || text.size > 32) {
        return CSV_NUMBER_NONE;
    }
    if (whole == text.size) {
        return CSV_NUMBER_NEUTRAL;
    }
    size_t fraction = text.size - whole - 1;
    if (text.data[whole] != '.' ||
        count_digits(bytes_of(text.data + whole + 1, fraction)) != fraction) {
        return CSV_NUMBER_NONE;
    }
    bool open = fraction == 3 && whole <= 3 && text.data[0] != '0';
    return open ? CSV_NUMBER_OPEN_POINT : CSV_NUMBER_POINT;
}

enum csv_number_form csv_number_form(struct bytes text)
{
    enum csv_number_form form = short_form(text);
    if (form != CSV_NUMBER_NONE || text.size == 0) {
        return form;
    }
    uint8_t lower = text.data[0] | 0x20;
    /* Only nan and inf start with a letter. */
    if (lower >= 'a' && lower <= 'z' && lower != 'n' && lower != 'i') {
        return CSV_NUMBER_NONE;
    }
    char buffers[2][CSV_NUMBER_SIZE];
    struct bytes as_point;
    struct bytes as_comma;
    bool point = rewrite(text, false, buffers[0], &as_point);
    bool comma = rewrite(text, true, buffers[1], &as_comma) && !is_address(text);
    if (!point || !comma) {
        form = comma ? CSV_NUMBER_COMMA : CSV_NUMBER_NONE;
        return point ? CSV_NUMBER_POINT : form;
    }
    if (bytes_equal(as_point, as_comma)) {
        return CSV_NUMBER_NEUTRAL;
    }
    return as_point.size > as_comma.size ? CSV_NUMBER_OPEN_POINT : CSV_NUMBER_OPEN_COMMA;
}

bool csv_number_plain(struct bytes text, enum csv_decimal decimal, char dst[CSV_NUMBER_SIZE],
                      struct bytes *plain)
{
    if (decimal != CSV_DECIMAL_COMMA) {
        enum csv_number_form form = short_form(text);
        if (form != CSV_NUMBER_NONE) {
            *plain = text;
            return decimal != CSV_DECIMAL_EITHER || form != CSV_NUMBER_OPEN_POINT;
        }
    }
    if (decimal == CSV_DECIMAL_POINT || decimal == CSV_DECIMAL_COMMA) {
        return rewrite(text, decimal == CSV_DECIMAL_COMMA, dst, plain);
    }
    enum csv_number_form form = csv_number_form(text);
    bool either = decimal == CSV_DECIMAL_EITHER;
    if (form == CSV_NUMBER_OPEN_COMMA || (either && form == CSV_NUMBER_OPEN_POINT)) {
        return false;
    }
    return rewrite(text, either && form == CSV_NUMBER_COMMA, dst, plain);
}

bool csv_number_is_marker(struct bytes text)
{
    static const char *const markers[] = {
        "na",    "n/a",    "n.a.",  "<na>",   "nan",     "null",    "none",         "nil",
        "-",     "--",     "---",   "?",      ".",       "\\n",     "missing",      "#n/a",
        "#num!", "#null!", "#ref!", "#name?", "#div/0!", "#value!", "\xe2\x80\x93", "\xe2\x80\x94",
    };
    for (size_t i = 0; text.size > 0 && text.size < 8 && i < sizeof markers / sizeof *markers;
         i++) {
        if ((markers[i][0] | 0x20) == (char)(text.data[0] | 0x20) &&
            strlen(markers[i]) == text.size &&
            strncasecmp(markers[i], (const char *)text.data, text.size) == 0) {
            return true;
        }
    }
    return false;
}

bool csv_number_has_leading_zero(struct bytes plain)
{
    size_t first = plain.data[0] == '-' || plain.data[0] == '+' ? 1 : 0;
    return plain.size > first + 1 && plain.data[first] == '0' &&
           ascii_is_digit(plain.data[first + 1]);
}

bool csv_number_is_rounded(struct bytes plain)
{
    if (plain.size <= DOUBLE_DIGITS) {
        return false;
    }
    if (!bytes_take_prefix(&plain, "+")) {
        (void)bytes_take_prefix(&plain, "-");
    }
    uint64_t whole = 0;
    if (!value_text_uint64(plain, &whole) || whole > UINT64_C(1) << 63) {
        return count_digits(plain) == plain.size;
    }
    /* An integer is exact in a double if it fits 53 bits without its trailing zero bits. */
    return whole != 0 && whole >> __builtin_ctzll(whole) >= UINT64_C(1) << 53;
}
