/* SPDX-License-Identifier: Apache-2.0 */
/* Reads Go's numbers, strings and characters. */
#include "base/text/ascii.h"
#include "base/text/json_reader.h"
#include "base/utf8.h"
#include "promql/templates/template_parts.h"

enum { NUMBER_SIZE_MAX = 400 };

static bool read_digits(struct bytes digits, unsigned base, uint64_t max, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < digits.size; i++) {
        int digit = bytes_hex_digit(digits.data[i]);
        if (digit < 0 || (unsigned)digit >= base || *out > (max - (unsigned)digit) / base) {
            return false;
        }
        *out = (*out * base) + (unsigned)digit;
    }
    return digits.size > 0;
}

static bool read_integer(struct bytes word, int64_t *out)
{
    bool is_negative = bytes_take_prefix(&word, "-");
    if (!is_negative) {
        (void)bytes_take_prefix(&word, "+");
    }
    unsigned base = word.size > 1 && word.data[0] == '0' ? 8 : 10;
    uint8_t mark = base == 8 ? ascii_lower(word.data[1]) : 0;
    if (mark == 'x' || mark == 'o' || mark == 'b') {
        base = mark == 'x' ? 16 : base;
        base = mark == 'b' ? 2 : base;
        word = sql_part(word, 2, word.size);
    }
    uint64_t size = 0;
    bool ok = read_digits(word, base, (uint64_t)INT64_MAX + is_negative, &size);
    *out = (int64_t)(is_negative ? 0 - size : size);
    return ok;
}

bool template_read_number(struct bytes word, struct template_value *out)
{
    uint8_t plain[NUMBER_SIZE_MAX] = {0};
    size_t size = 0;
    if (word.size > sizeof plain) {
        return false;
    }
    for (size_t i = 0; i < word.size; i++) {
        bool separates = word.data[i] == '_' && i > 0 && i + 1 < word.size &&
                         ascii_is_alnum(word.data[i - 1]) && ascii_is_alnum(word.data[i + 1]);
        if (!separates) {
            plain[size++] = word.data[i];
        }
    }
    *out = template_integer(TEMPLATE_INT, 0);
    if (read_integer(bytes_of(plain, size), &out->integer)) {
        return true;
    }
    *out = template_float(0);
    return promql_read_number(bytes_of(plain, size), &out->number);
}

size_t template_quoted_size(struct bytes text)
{
    uint8_t quote = text.size > 0 ? text.data[0] : 0;
    for (size_t i = 1; (quote == '"' || quote == '`' || quote == '\'') && i < text.size; i++) {
        if (text.data[i] == quote) {
            return i + 1;
        }
        i += quote != '`' && text.data[i] == '\\' ? 1 : 0;
    }
    return 0;
}

static bool take_code(struct cursor *in, size_t count, unsigned base, uint64_t max, uint64_t *out)
{
    return read_digits(cursor_take(in, count), base, max, out);
}

/* 'in' is after the backslash. */
static bool take_escape(struct cursor *in, uint8_t quote, struct buf *out)
{
    static const char letters[] = "abfnrtv\\";
    static const char meanings[] = "\a\b\f\n\r\t\v\\";
    uint64_t code = 0;
    bool ok = true;
    uint8_t c = in->size > 0 && ascii_is_digit(in->data[0]) ? '0' : cursor_u8(in);
    const char *letter = c != 0 ? strchr(letters, c) : NULL;
    if (c == 'u' || c == 'U') {
        ok = take_code(in, c == 'u' ? 4 : 8, 16, UINT32_MAX, &code) &&
             promql_is_character((uint32_t)code);
        sql_char_put(out, ok ? (int32_t)code : '?');
        return ok;
    }
    if (c == '0' || c == 'x') {
        ok = take_code(in, c == 'x' ? 2 : 3, c == 'x' ? 16 : 8, UINT8_MAX, &code);
    } else {
        ok = letter != NULL || c == quote;
        code = letter != NULL ? (uint8_t)meanings[letter - letters] : c;
    }
    buf_put_u8(out, (uint8_t)code);
    return ok;
}

static bool unquote(struct bytes word, struct buf *out)
{
    uint8_t quote = word.data[0];
    struct cursor in = cursor_of(sql_part(word, 1, word.size - 1));
    bool ok = true;
    while (ok && in.size > 0) {
        uint8_t c = cursor_u8(&in);
        if (quote != '`' && c == '\\') {
            ok = take_escape(&in, quote, out);
        } else if (quote != '`' || c != '\r') {
            ok = quote == '`' || c != '\n';
            buf_put_u8(out, c);
        }
    }
    return ok;
}

/* Stored rules may have JSON's escapes, such as \/ and pairs of surrogates. */
static bool unquote_json(struct bytes word, struct buf *out)
{
    size_t offset = 0;
    buf_reset(out);
    return word.data[0] == '"' && json_reader_check(word, &offset) == JSON_FINE &&
           json_reader_unquote(word, out) == JSON_FINE;
}

bool template_read_quoted(struct sql_arena *a, struct bytes word, struct template_value *out)
{
    struct buf value = {0};
    bool ok = word.size >= 2 && (unquote(word, &value) || unquote_json(word, &value));
    struct bytes text = promql_copy(a, buf_bytes(&value));
    buf_deinit(&value);
    *out = template_string(text);
    out->is_literal = true;
    if (!ok || word.data[0] != '\'') {
        return ok;
    }
    if (text.size == 0 || (text.size > 1 && utf8_size(text) != text.size)) {
        return false;
    }
    size_t at = 0;
    *out = template_integer(TEMPLATE_INT, text.size == 1 ? text.data[0] : sql_char_next(text, &at));
    return true;
}
