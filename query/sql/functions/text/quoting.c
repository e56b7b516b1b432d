/* SPDX-License-Identifier: Apache-2.0 */
/* Functions that write or read the names and literals of SQL text, and format(). */
#include <stdlib.h>

#include "base/text/ascii.h"
#include "sql/functions/sql_cast.h"
#include "sql/functions/sql_function.h"
#include "sql/functions/text/sql_chars.h"
#include "sql/parser/sql_lexer.h"
#include "sql/types/sql_text.h"

static void put_literal(struct bytes text, struct buf *out)
{
    if (sql_chars_find(text, 0, bytes_str("\\")) != SQL_NOT_FOUND) {
        buf_put_u8(out, 'E');
    }
    buf_put_u8(out, '\'');
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '\'' || text.data[i] == '\\') {
            buf_put_u8(out, text.data[i]);
        }
        buf_put_u8(out, text.data[i]);
    }
    buf_put_u8(out, '\'');
}

static bool quote_ident(struct sql_call *call)
{
    struct buf out = {0};
    sql_quote_name(sql_text_arg(call, 0), &out);
    return sql_return_buf(call, &out);
}

static bool quote_literal(struct sql_call *call)
{
    union sql_value value = call->args[0];
    if (call->nulls[0] != 0) {
        return sql_return_part(call, bytes_str("NULL"));
    }
    if (!sql_cast(call->arena, call->types[0], SQL_TEXT, &value)) {
        return false;
    }
    struct buf out = {0};
    put_literal(*value.text, &out);
    return sql_return_buf(call, &out);
}

struct reader {
    struct sql_call *call;
    struct bytes text;
    size_t at;
    size_t argument; /* index of the format() argument that was used last */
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

static void skip_blanks(struct reader *r)
{
    while (ascii_is_space(peek(r))) {
        r->at++;
    }
}

static bool read_identifier(struct reader *r, struct buf *name)
{
    buf_reset(name);
    skip_blanks(r);
    if (accept(r, '"')) {
        while (r->at < r->text.size) {
            if (accept(r, '"') && peek(r) != '"') {
                return name->size > 0;
            }
            buf_put_u8(name, r->text.data[r->at++]);
        }
        return false;
    }
    for (uint8_t c = peek(r); ascii_is_letter(c) || c == '_' || c >= 0x80 ||
                              (name->size > 0 && (ascii_is_digit(c) || c == '$'));
         c = peek(r)) {
        buf_put_u8(name, (uint8_t)(c < 0x80 ? sql_char_lower(c) : c));
        r->at++;
    }
    return name->size > 0;
}

static bool parse_ident(struct sql_call *call)
{
    struct reader r = {.text = sql_text_arg(call, 0)};
    struct sql_list names = {0};
    struct buf name = {0};
    bool ok = true;
    do {
        ok = read_identifier(&r, &name);
        sql_list_add(call->arena, &names,
                     (void *)(uintptr_t)sql_text(call->arena, buf_bytes(&name)).text);
        skip_blanks(&r);
    } while (ok && !sql_failed(call->context) && accept(&r, '.'));
    buf_deinit(&name);
    if (!ok || (r.at < r.text.size && call->args[1].integer != 0)) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "string is not a valid identifier: \"%.*s\"", (int)r.text.size,
                        (const char *)r.text.data);
    }
    struct sql_array *array = sql_return_array(call, names.count);
    for (size_t i = 0; i < array->count && i < names.count; i++) {
        array->values[i].text = names.items[i];
    }
    return !sql_failed(call->context);
}

/* Reads a decimal number. Returns -1 if there are no digits. */
static int64_t read_number(struct reader *r)
{
    int64_t number = ascii_is_digit(peek(r)) ? 0 : -1;
    for (; ascii_is_digit(peek(r)); r->at++) {
        number = (number * 10) + (peek(r) - '0');
        if (number > INT32_MAX) {
            sql_fail(r->call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                     "number is out of range");
            number = 1;
        }
    }
    return number;
}

/* Returns the index of format() argument 'number', or of the next argument if 'number' is -1.
 * Returns 0 after an error. */
static size_t take_argument(struct reader *r, int64_t number)
{
    r->argument = number < 0 ? r->argument + 1 : (size_t)number;
    if (number == 0) {
        sql_fail(r->call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "the arguments of format() are numbered from 1");
    } else if (r->argument >= r->call->count) {
        sql_fail(r->call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "too few arguments for format()");
    }
    return sql_failed(r->call->context) ? 0 : r->argument;
}

/* Reads the width of a format() specifier: [-][width | * | *n$]. A negative result means left
 * alignment. */
static int64_t read_width(struct reader *r)
{
    bool left = false;
    while (accept(r, '-')) {
        left = true;
    }
    if (!accept(r, '*')) {
        int64_t width = read_number(r);
        return width < 0 ? 0 : (left ? -width : width);
    }
    int64_t number = read_number(r);
    if (number >= 0 && !accept(r, '$')) {
        sql_fail(r->call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "width argument position must be ended by \"$\"");
    }
    size_t i = take_argument(r, number);
    union sql_value width = r->call->args[i];
    if (i == 0 || r->call->nulls[i] != 0 ||
        !sql_cast(r->call->arena, r->call->types[i], SQL_TEXT, &width) ||
        !sql_cast(r->call->arena, SQL_TEXT, SQL_INT4, &width)) {
        return 0;
    }
    return left ? -llabs(width.integer) : width.integer;
}

static void put_argument(struct sql_call *call, size_t i, uint8_t style, struct buf *out)
{
    if (call->nulls[i] != 0) {
        buf_put(out, "NULL", style == 'L' ? 4 : 0);
        if (style == 'I') {
            sql_fail(call->context, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                     "null values cannot be formatted as an SQL identifier");
        }
        return;
    }
    struct buf text = {0};
    sql_format(call->context, call->types[i], call->args[i], style == 's' ? out : &text);
    if (style != 's') {
        (style == 'I' ? sql_quote_name : put_literal)(buf_bytes(&text), out);
    }
    buf_deinit(&text);
}

/* Reads and expands the format() specifier after a percent sign: [n$][width]style. */
static void format_field(struct reader *r, struct buf *out)
{
    size_t start = r->at;
    int64_t number = read_number(r);
    if (number < 0 || !accept(r, '$')) {
        number = -1;
        r->at = start;
    }
    int64_t width = read_width(r);
    uint8_t style = peek(r);
    if (!accept(r, 's') && !accept(r, 'I') && !accept(r, 'L')) {
        sql_fail(r->call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "a format() specifier must end with s, I or L");
        sql_hint(r->call->context, "For a single \"%%\" use \"%%%%\".");
    }
    size_t i = take_argument(r, number);
    if (i == 0 || !sql_check_size(r->call->context, (uint64_t)llabs(width))) {
        return;
    }
    struct buf field = {0};
    put_argument(r->call, i, style, &field);
    int64_t missing = llabs(width) - (int64_t)sql_char_count(buf_bytes(&field));
    buf_printf(out, "%*s", width > 0 && missing > 0 ? (int)missing : 0, "");
    buf_put_bytes(out, buf_bytes(&field));
    buf_printf(out, "%*s", width < 0 && missing > 0 ? (int)missing : 0, "");
    buf_deinit(&field);
}

static bool format(struct sql_call *call)
{
    if (call->nulls[0] != 0) {
        return sql_return_null(call);
    }
    struct reader r = {.call = call, .text = sql_text_arg(call, 0)};
    struct buf out = {0};
    while (r.at < r.text.size && out.size <= SQL_LIMIT_VALUE_SIZE && !sql_failed(call->context)) {
        if (accept(&r, '%') && peek(&r) != '%') {
            format_field(&r, &out);
        } else {
            buf_put_u8(&out, r.text.data[r.at++]);
        }
    }
    return sql_return_buf(call, &out);
}

static const struct sql_function functions[] = {
    {"quote_ident", SQL_TEXT, {SQL_TEXT}, .call = quote_ident},
    {"quote_literal", SQL_TEXT, {SQL_ANY}, .call = quote_literal},
    {"quote_nullable", SQL_TEXT, {SQL_ANY}, quote_literal, .flags = SQL_CALLED_ON_NULL},
    {"parse_ident",
     SQL_ARRAY_OF(SQL_TEXT),
     {SQL_TEXT, SQL_BOOL},
     parse_ident,
     .parameters = "str,strict=true"},
    {"format", SQL_TEXT, {SQL_TEXT}, .call = format},
    {"format", SQL_TEXT, {SQL_TEXT, SQL_ANY}, format, .flags = SQL_CALLED_ON_NULL | SQL_VARIADIC},
};

const struct sql_function_set sql_quoting_functions = {functions, SQL_COUNT(functions)};
