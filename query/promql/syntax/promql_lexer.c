/* SPDX-License-Identifier: Apache-2.0 */
/* Splits the text of a query into tokens. */
#include <stdarg.h>
#include <stdio.h>

#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "base/utf8.h"
#include "promql/syntax/promql_syntax.h"
#include "sql/core/sql_strings.h"
#include "sql/functions/text/sql_chars.h"

enum { SHOWN_SIZE_MAX = 60 };

const char *promql_print_position(struct sql_arena *a, struct bytes text, uint32_t position)
{
    uint32_t line = 1;
    uint32_t column = 1;
    sql_charge(position);
    for (uint32_t i = 0; i < position; i++) {
        line += text.data[i] == '\n';
        column = text.data[i] == '\n' ? 1 : column + 1;
    }
    return sql_printf(a, "%u:%u", line, column);
}

void promql_refuse(struct promql_parser *p, uint32_t position, const char *format, ...)
{
    char message[2 * SQL_ERROR_TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    promql_fail(p->arena->context, SQLSTATE_SYNTAX_ERROR, "%s: parse error: %s",
                promql_print_position(p->arena, p->request->text, position), message);
}

static const char *show(struct promql_parser *p, size_t from, size_t end)
{
    size_t size = end - from < SHOWN_SIZE_MAX ? end - from : SHOWN_SIZE_MAX;
    return promql_quote(p->arena, bytes_of(p->request->text.data + from, size));
}

void promql_unexpected(struct promql_parser *p, const char *expected)
{
    promql_refuse(p, p->token.position, "unexpected %s, expected %s",
                  p->token.kind == PROMQL_TOKEN_END ? "end of input"
                                                    : show(p, p->token.position, p->at),
                  expected);
}

/* Returns the byte 'ahead' positions from the current one, or -1 past the end. */
static int peek(const struct promql_parser *p, size_t ahead)
{
    struct bytes text = p->request->text;
    return p->at + ahead < text.size ? text.data[p->at + ahead] : -1;
}

static struct bytes text_since(const struct promql_parser *p, size_t from)
{
    return bytes_of(p->request->text.data + from, p->at - from);
}

static void skip_space(struct promql_parser *p)
{
    bool in_comment = false;
    for (int c = peek(p, 0); c >= 0 && (in_comment || c == '#' || ascii_is_space(c));
         c = peek(p, 0)) {
        in_comment = (in_comment || c == '#') && c != '\n' && c != '\r';
        p->at++;
    }
}

/* --- numbers --- */

bool promql_read_duration(struct bytes text, int64_t *ms)
{
    static const struct {
        const char *name;
        uint64_t ms;
    } units[] = {{"y", 31536000000}, {"w", 604800000}, {"d", 86400000}, {"h", 3600000},
                 {"m", 60000},       {"s", 1000},      {"ms", 1}};
    uint64_t total = 0;
    size_t unit = 0;
    do {
        uint64_t count = 0;
        if (!digits_take(&text, PROMQL_LIMIT_DURATION_MS, &count)) {
            return false;
        }
        size_t size = 0;
        while (size < text.size && !ascii_is_digit(text.data[size])) {
            size++;
        }
        while (unit < SQL_COUNT(units) &&
               !bytes_equal(bytes_of(text.data, size), bytes_str(units[unit].name))) {
            unit++;
        }
        if (unit == SQL_COUNT(units) ||
            count > (PROMQL_LIMIT_DURATION_MS - total) / units[unit].ms) {
            return false;
        }
        total += count * units[unit++].ms;
        text = bytes_of(text.data + size, text.size - size);
    } while (text.size > 0);
    *ms = (int64_t)total;
    return true;
}

/* Parses a decimal, hexadecimal or octal number. Single underscores may separate digits. */
static bool read_literal(struct promql_parser *p, struct bytes text, double *out)
{
    uint8_t *plain = sql_take(p->arena, text.size);
    size_t size = 0;
    bool is_hex = ascii_starts_with(text, "0x");
    bool is_octal = text.data[0] == '0';
    double octal = 0;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (c != '_') {
            plain[size++] = c;
            is_octal &= c >= '0' && c <= '7';
            octal = (octal * 8) + (c - '0');
        } else if (i + 1 == text.size || bytes_hex_digit(text.data[i + 1]) < 0 ||
                   !(is_hex ||
                     (ascii_is_digit(text.data[i - 1]) && ascii_is_digit(text.data[i + 1])))) {
            return false;
        }
    }
    *out = octal;
    return (is_octal || promql_read_number(bytes_of(plain, size), out)) && isfinite(*out);
}

static void scan_number(struct promql_parser *p, struct promql_token *t)
{
    bool is_hex = peek(p, 0) == '0' && (peek(p, 1) == 'x' || peek(p, 1) == 'X');
    for (int c = peek(p, 0); ascii_is_alnum(c) || c == '_' || c == '.'; c = peek(p, 0)) {
        bool has_sign =
            !is_hex && (c == 'e' || c == 'E') && (peek(p, 1) == '+' || peek(p, 1) == '-');
        p->at += has_sign ? 2 : 1;
    }
    t->kind = PROMQL_TOKEN_NUMBER;
    t->text = text_since(p, t->position);
    int64_t ms = 0;
    if (promql_read_duration(t->text, &ms)) {
        t->number = (double)ms / 1000;
    } else if (!read_literal(p, t->text, &t->number)) {
        promql_refuse(p, t->position, "bad number or duration syntax: %s",
                      show(p, t->position, p->at));
    }
}

/* --- strings --- */

static uint32_t scan_code(struct promql_parser *p, size_t count, int base)
{
    uint32_t code = 0;
    for (size_t i = 0; i < count; i++, p->at++) {
        int digit = peek(p, 0) < 0 ? -1 : bytes_hex_digit((uint8_t)peek(p, 0));
        if (digit < 0 || digit >= base) {
            promql_refuse(p, (uint32_t)p->at, "the escape sequence needs %zu digits", count);
        }
        code = (code * (uint32_t)base) + (uint32_t)digit;
    }
    return code;
}

static void scan_escape(struct promql_parser *p, int quote, struct buf *out)
{
    static const char letters[] = "abfnrtv\\";
    static const char meanings[] = "\a\b\f\n\r\t\v\\";
    uint32_t position = (uint32_t)p->at - 1;
    int c = peek(p, 0);
    const char *letter = c > 0 ? strchr(letters, c) : NULL;
    bool is_octal = c >= '0' && c <= '7';
    p->at += c >= 0 && !is_octal;
    if (letter != NULL || c == quote) {
        buf_put_u8(out, (uint8_t)(letter != NULL ? meanings[letter - letters] : c));
    } else if (is_octal || c == 'x') {
        uint32_t code = is_octal ? scan_code(p, 3, 8) : scan_code(p, 2, 16);
        if (code > UINT8_MAX) {
            promql_refuse(p, position, "the escape sequence is more than one byte");
        }
        buf_put_u8(out, (uint8_t)code);
    } else if (c == 'u' || c == 'U') {
        uint32_t code = scan_code(p, c == 'u' ? 4 : 8, 16);
        if (!promql_is_character(code)) {
            promql_refuse(p, position, "escape sequence is an invalid Unicode code point");
        }
        sql_char_put(out, (int32_t)code);
    } else {
        promql_refuse(p, position, "unknown escape sequence %s; write \\\\ for a backslash",
                      show(p, position, p->at));
    }
}

static void scan_string(struct promql_parser *p, struct promql_token *t)
{
    struct buf value = {0};
    int quote = peek(p, 0);
    p->at++;
    for (int c = peek(p, 0); c != quote; c = peek(p, 0)) {
        if (c < 0 || (c == '\n' && quote != '`')) {
            promql_refuse(p, t->position, "unterminated quoted string");
        }
        p->at++;
        if (c == '\\' && quote != '`') {
            scan_escape(p, quote, &value);
        } else {
            buf_put_u8(&value, (uint8_t)c);
        }
    }
    p->at++;
    t->kind = PROMQL_TOKEN_STRING;
    t->text = promql_copy(p->arena, buf_bytes(&value));
    buf_deinit(&value);
}

/* --- words and symbols --- */

static bool is_word_byte(const struct promql_parser *p, int c)
{
    return ascii_is_alnum(c) || c == '_' || (c == ':' && !p->in_brackets);
}

static void scan_word(struct promql_parser *p, struct promql_token *t)
{
    while (is_word_byte(p, peek(p, 0))) {
        p->at++;
    }
    t->text = text_since(p, t->position);
    bool is_infinite = ascii_is_word(t->text, "inf");
    bool is_number = !p->in_braces && (is_infinite || ascii_is_word(t->text, "nan"));
    t->kind = is_number ? PROMQL_TOKEN_NUMBER : PROMQL_TOKEN_WORD;
    t->number = is_infinite ? INFINITY : NAN;
}

static bool is_bare_label_byte(int c)
{
    return c > ' ' && strchr("(),\"'`", c) == NULL;
}

static void scan_bare_label(struct promql_parser *p, struct promql_token *t)
{
    while (is_bare_label_byte(peek(p, 0))) {
        p->at++;
    }
    t->kind = PROMQL_TOKEN_STRING;
    t->text = text_since(p, t->position);
}

static void scan_symbol(struct promql_parser *p, struct promql_token *t)
{
    static const char *const pairs[] = {"==", "!=", "<=", ">=", "=~", "!~", "</", ">/"};
    int c = peek(p, 0);
    size_t size = c > 0 && strchr("+-*/%^<>=(){}[],:@", c) != NULL;
    for (size_t i = 0; i < SQL_COUNT(pairs); i++) {
        size = c == pairs[i][0] && peek(p, 1) == pairs[i][1] ? 2 : size;
    }
    if (size == 0) {
        size = utf8_size(bytes_of(p->request->text.data + p->at, p->request->text.size - p->at));
        promql_refuse(p, t->position, "unexpected character %s; a name that has it needs quotes",
                      show(p, p->at, p->at + size));
    }
    p->at += size;
    p->in_brackets = c == '[' || (p->in_brackets && c != ']');
    p->in_braces = c == '{' || (p->in_braces && c != '}');
    p->in_bare_labels &= c != ')';
    t->kind = PROMQL_TOKEN_SYMBOL;
    t->text = text_since(p, t->position);
}

struct promql_token promql_advance(struct promql_parser *p)
{
    struct promql_token taken = p->token;
    skip_space(p);
    struct promql_token t = {.position = (uint32_t)p->at};
    int c = peek(p, 0);
    if (p->in_bare_labels && is_bare_label_byte(c)) {
        scan_bare_label(p, &t);
    } else if (ascii_is_digit(c) || (c == '.' && ascii_is_digit(peek(p, 1)))) {
        scan_number(p, &t);
    } else if (c == '"' || c == '\'' || c == '`') {
        scan_string(p, &t);
    } else if (is_word_byte(p, c)) {
        scan_word(p, &t);
    } else if (c >= 0) {
        scan_symbol(p, &t);
    }
    p->token = t;
    return taken;
}

bool promql_sees(const struct promql_parser *p, const char *text)
{
    return (p->token.kind == PROMQL_TOKEN_WORD || p->token.kind == PROMQL_TOKEN_SYMBOL) &&
           ascii_is_word(p->token.text, text);
}

bool promql_accept(struct promql_parser *p, const char *text)
{
    bool is_next = promql_sees(p, text);
    if (is_next) {
        promql_advance(p);
    }
    return is_next;
}

void promql_expect(struct promql_parser *p, const char *text)
{
    if (!promql_accept(p, text)) {
        promql_unexpected(p, promql_quote(p->arena, bytes_str(text)));
    }
}
