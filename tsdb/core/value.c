/* SPDX-License-Identifier: Apache-2.0 */
/* Validates schema names, and parses and prints tag values. */
#include "tsdb/core/value.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "base/text/quote.h"
#include "base/utf8.h"
#include "proto/number_text.h"

enum { REAL_SIZE_MAX = 400 };

/* --- names --- */

static enum err_code check_size(const char *what, struct bytes name, struct err *e)
{
    if (name.size == 0) {
        return err_set(e, ERR_INVALID, "the %s has no name", what);
    }
    if (name.size > LIMIT_SCHEMA_NAME_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "the name of the %s has %zu bytes, at most %d are allowed",
                       what, name.size, LIMIT_SCHEMA_NAME_SIZE_MAX);
    }
    return ERR_OK;
}

enum err_code value_check_name(const char *what, struct bytes name, struct err *e)
{
    enum err_code code = check_size(what, name, e);
    if (code != ERR_OK) {
        return code;
    }
    if (!utf8_is_valid(name)) {
        return err_set(e, ERR_INVALID, "the name of the %s is not UTF-8", what);
    }
    for (size_t i = 0; i < name.size; i++) {
        if (name.data[i] < 0x20 || name.data[i] == 0x7f) {
            return err_set(e, ERR_INVALID, "the name of the %s holds a control character", what);
        }
    }
    return ERR_OK;
}

/* --- tags --- */

static enum err_code parse_bool(struct bytes text, struct buf *stored, struct err *e)
{
    if (bytes_equal(text, bytes_str("true"))) {
        buf_put_u8(stored, 1);
    } else if (bytes_equal(text, bytes_str("false"))) {
        buf_put_u8(stored, 0);
    } else {
        return err_set(e, ERR_INVALID, "neither true nor false");
    }
    return ERR_OK;
}

static enum err_code parse_whole(enum value_type type, struct bytes text, struct buf *stored,
                                 struct err *e)
{
    bool negative = text.size > 0 && text.data[0] == '-';
    size_t i = negative ? 1 : 0;
    if (i == text.size) {
        return err_set(e, ERR_INVALID, "not a whole number");
    }
    uint64_t limit = (uint64_t)INT64_MAX + (negative ? 1 : 0);
    if (value_is_unsigned(type)) {
        limit = negative ? 0 : UINT64_MAX;
    }
    uint64_t v = 0;
    bool fits = true;
    for (; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (!ascii_is_digit(c)) {
            return err_set(e, ERR_INVALID, "not a whole number");
        }
        uint64_t digit = (uint64_t)(c - '0');
        fits = fits && digit <= limit && v <= (limit - digit) / 10;
        v = v * 10 + digit;
    }
    if (negative) {
        v = 0 - v;
    }
    if (!fits || !value_word_is_valid(type, v)) {
        return err_set(e, ERR_RANGE, "outside the range of %s", value_type_name(type));
    }
    buf_put_u64(stored, v);
    return ERR_OK;
}

static enum err_code parse_real(enum value_type type, struct bytes text, struct buf *stored,
                                struct err *e)
{
    char copy[REAL_SIZE_MAX + 1];
    /* number_read() accepts a letter as an integer suffix, which is not allowed here. */
    if (text.size == 0 || text.size > REAL_SIZE_MAX || number_read(text).size != text.size ||
        ascii_is_letter(text.data[text.size - 1])) {
        return err_set(e, ERR_INVALID, "not a number");
    }
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    double v = type == VALUE_FLOAT ? (double)strtof(copy, NULL) : strtod(copy, NULL);
    if (v - v != 0) {
        return err_set(e, ERR_RANGE, "outside the range of %s", value_type_name(type));
    }
    uint64_t word = 0;
    memcpy(&word, &v, sizeof word);
    buf_put_u64(stored, v == 0 ? 0 : word);
    return ERR_OK;
}

static enum err_code parse_hex(struct bytes text, struct buf *stored, struct err *e)
{
    return quote_read_hex(text, stored)
               ? ERR_OK
               : err_set(e, ERR_INVALID, "not \\x and pairs of hex digits");
}

static enum err_code parse_long(enum value_type type, size_t size_max, struct bytes text,
                                struct buf *stored, struct err *e)
{
    size_t size =
        value_kind(type) == VALUE_KIND_TEXT || text.size < 2 ? text.size : text.size / 2 - 1;
    if (size > size_max) {
        return err_set(e, ERR_RANGE, "%zu bytes, at most %zu are allowed", size, size_max);
    }
    if (value_kind(type) == VALUE_KIND_BYTES) {
        return parse_hex(text, stored, e);
    }
    if (!utf8_is_valid(text)) {
        return err_set(e, ERR_INVALID, "not UTF-8");
    }
    buf_put_bytes(stored, text);
    return ERR_OK;
}

enum err_code value_check_characters(struct bytes text, uint32_t count_max, struct err *e)
{
    return utf8_exceeds(text, count_max)
               ? err_set(e, ERR_RANGE, "a string of %zu characters, at most %u are allowed",
                         utf8_count(text), count_max)
               : ERR_OK;
}

enum err_code value_parse_tag(enum value_type type, size_t size_max, struct bytes text,
                              struct buf *stored, struct err *e)
{
    switch (value_kind(type)) {
    case VALUE_KIND_BOOL:
        return parse_bool(text, stored, e);
    case VALUE_KIND_TIME:
    case VALUE_KIND_SIGNED:
    case VALUE_KIND_UNSIGNED:
        return parse_whole(type, text, stored, e);
    case VALUE_KIND_REAL:
        return parse_real(type, text, stored, e);
    case VALUE_KIND_TEXT:
    case VALUE_KIND_BYTES:
        return parse_long(type, size_max, text, stored, e);
    case VALUE_KIND_NONE:
        break;
    }
    PANIC("a tag of type %d", (int)type);
}

static bool print_bool(struct bytes stored, struct buf *text)
{
    if (stored.size != 1 || stored.data[0] > 1) {
        return false;
    }
    buf_put_bytes(text, bytes_str(stored.data[0] == 1 ? "true" : "false"));
    return true;
}

static void print_real(enum value_type type, uint64_t word, struct buf *text)
{
    char digits[DIGITS_SIZE];
    double v = 0;
    memcpy(&v, &word, sizeof v);
    buf_put_bytes(text, bytes_str(digits_print_real(v, type == VALUE_FLOAT, digits)));
}

static bool print_word(enum value_type type, struct bytes stored, struct buf *text)
{
    if (stored.size != 8) {
        return false;
    }
    uint64_t word = bytes_get_u64(stored.data);
    if (value_is_real(type)) {
        print_real(type, word, text);
        return true;
    }
    if (value_is_unsigned(type)) {
        buf_printf(text, "%" PRIu64, word);
    } else {
        buf_printf(text, "%" PRId64, (int64_t)word);
    }
    return value_word_is_valid(type, word);
}

bool value_print_tag(enum value_type type, struct bytes stored, struct buf *text)
{
    switch (value_kind(type)) {
    case VALUE_KIND_BOOL:
        return print_bool(stored, text);
    case VALUE_KIND_BYTES:
        quote_put_hex(text, "\\x", stored);
        return true;
    case VALUE_KIND_TEXT:
        buf_put_bytes(text, stored);
        return true;
    case VALUE_KIND_TIME:
    case VALUE_KIND_SIGNED:
    case VALUE_KIND_UNSIGNED:
    case VALUE_KIND_REAL:
        return print_word(type, stored, text);
    case VALUE_KIND_NONE:
        break;
    }
    PANIC("a tag of type %d", (int)type);
}

uint64_t value_word_of_tag(enum value_type type, struct bytes stored)
{
    CHECK(stored.size == (type == VALUE_BOOL ? 1 : sizeof(uint64_t)));
    uint64_t word = type == VALUE_BOOL ? stored.data[0] : bytes_get_u64(stored.data);
    if (type != VALUE_FLOAT) {
        return word;
    }
    double wide = 0;
    memcpy(&wide, &word, sizeof wide);
    float narrow = (float)wide;
    uint32_t bits = 0;
    memcpy(&bits, &narrow, sizeof bits);
    return bits;
}
