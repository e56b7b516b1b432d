/* SPDX-License-Identifier: Apache-2.0 */
/* Parses names, literals, bound values and expressions. */
#include "influxql/influxql_parser.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "base/text/json_reader.h"
#include "base/utf8.h"
#include "sql/types/sql_type.h"

enum { SHOWN_SIZE_MAX = 40 };

/* A symbol must be listed before its own prefixes, such as <= before <. */
static const struct {
    const char *symbol;
    int precedence;
} operators[] = {
    [INFLUXQL_OR] = {"OR", 1},      [INFLUXQL_AND] = {"AND", 2},
    [INFLUXQL_MATCHES] = {"=~", 3}, [INFLUXQL_MISMATCHES] = {"!~", 3},
    [INFLUXQL_EQUAL] = {"=", 3},    [INFLUXQL_UNEQUAL] = {"!=", 3},
    [INFLUXQL_AT_MOST] = {"<=", 3}, [INFLUXQL_AT_LEAST] = {">=", 3},
    [INFLUXQL_LESS] = {"<", 3},     [INFLUXQL_GREATER] = {">", 3},
    [INFLUXQL_ADD] = {"+", 4},      [INFLUXQL_SUBTRACT] = {"-", 4},
    [INFLUXQL_BIT_OR] = {"|", 4},   [INFLUXQL_BIT_XOR] = {"^", 4},
    [INFLUXQL_MULTIPLY] = {"*", 5}, [INFLUXQL_DIVIDE] = {"/", 5},
    [INFLUXQL_MODULO] = {"%", 5},   [INFLUXQL_BIT_AND] = {"&", 5},
};

const char *influxql_operator_symbol(enum influxql_operator op)
{
    return operators[op].symbol;
}

const char *influxql_type_name(enum influxql_type type)
{
    static const char *const names[] = {"unknown", "float",   "integer", "unsigned",
                                        "string",  "boolean", "tag",     "field"};
    return names[type];
}

/* --- tokens --- */

void influxql_parser_fail(struct influxql_parser *p, const char *state, const char *format, ...)
{
    char message[SQL_ERROR_TEXT_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(message, sizeof message, format, args);
    va_end(args);
    sql_fail(p->arena->context, state, "%s", message);
    p->rest = bytes_of(p->text.data + p->text.size, 0);
}

void influxql_parser_expected(struct influxql_parser *p, const char *what)
{
    size_t line = 1;
    size_t line_start = 0;
    size_t at = p->text.size - p->rest.size;
    for (size_t i = 0; i < at; i++) {
        line += p->text.data[i] == '\n' ? 1 : 0;
        line_start = p->text.data[i] == '\n' ? i + 1 : line_start;
    }
    struct bytes rest = p->rest;
    struct bytes found = influx_take_plain(&rest);
    if (found.size == 0) {
        found = p->rest.size == 0 ? bytes_str("EOF") : bytes_of(p->rest.data, utf8_size(p->rest));
    }
    influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR, "found %.*s, expected %s at line %zu, char %zu",
                         (int)(found.size < SHOWN_SIZE_MAX ? found.size : SHOWN_SIZE_MAX),
                         (const char *)found.data, what, line,
                         utf8_count(bytes_of(p->text.data + line_start, at - line_start)) + 1);
}

bool influxql_parser_accept(struct influxql_parser *p, const char *words)
{
    struct bytes rest = p->rest;
    for (struct bytes wanted = bytes_str(words); wanted.size > 0;) {
        if (!ascii_equal(influx_take_plain(&wanted), influx_take_plain(&rest))) {
            return false;
        }
    }
    p->rest = rest;
    return true;
}

static bool take_token(struct bytes *text, const char *token)
{
    return ascii_is_letter(token[0]) ? influx_take_word(text, token)
                                     : influx_take_symbol(text, token);
}

void influxql_parser_expect(struct influxql_parser *p, const char *token)
{
    if (!take_token(&p->rest, token)) {
        influxql_parser_expected(p, token);
    }
}

bool influxql_parser_is_at(const struct influxql_parser *p, char c)
{
    return p->rest.size > 0 && p->rest.data[0] == (uint8_t)c;
}

static void fail_too_complex(struct influxql_parser *p)
{
    influxql_parser_fail(p, SQLSTATE_STATEMENT_TOO_COMPLEX,
                         "the statement has more than %d levels of nesting, or more than %d "
                         "operators in a row: use a pattern in place of a long list",
                         INFLUXQL_LIMIT_DEPTH, INFLUXQL_LIMIT_HEIGHT);
}

bool influxql_parser_descend(struct influxql_parser *p)
{
    if (++p->depth > INFLUXQL_LIMIT_DEPTH) {
        fail_too_complex(p);
    }
    return !sql_failed(p->arena->context);
}

static const char *parse_quoted(struct influxql_parser *p)
{
    struct buf text = {0};
    if (!influx_take_quoted(&p->rest, &text)) {
        influxql_parser_expected(p, "its closing partner");
    }
    return sql_keep_buf(p->arena, &text);
}

/* Only the keywords that can follow an expression or a name are reserved. */
static bool is_reserved(struct bytes word)
{
    static const char *const words[] = {"AND",    "AS",     "BY",   "FROM",   "GROUP", "INTO",
                                        "LIMIT",  "OFFSET", "ON",   "OR",     "ORDER", "SELECT",
                                        "SLIMIT", "WHERE",  "WITH", "SOFFSET"};
    for (size_t i = 0; i < SQL_COUNT(words); i++) {
        if (ascii_is_word(word, words[i])) {
            return true;
        }
    }
    return false;
}

/* Consumes an identifier. Returns NULL if none comes next. */
static const char *take_name(struct influxql_parser *p)
{
    if (influxql_parser_is_at(p, '"')) {
        return parse_quoted(p);
    }
    struct bytes rest = p->rest;
    struct bytes word = influx_take_plain(&rest);
    if (word.size == 0 || ascii_is_digit(word.data[0]) || is_reserved(word)) {
        return NULL;
    }
    p->rest = rest;
    return sql_string(p->arena, word);
}

/* --- literals --- */

static struct influxql_expr *new_expr(struct influxql_parser *p, enum influxql_expr_kind kind,
                                      const char *name)
{
    struct influxql_expr *e = sql_new(p->arena, 1, sizeof *e);
    e->kind = kind;
    e->name = name;
    return e;
}

static struct influxql_expr *new_literal(struct influxql_parser *p, struct influxql_value value)
{
    struct influxql_expr *e = new_expr(p, INFLUXQL_LITERAL, NULL);
    e->value = value;
    return e;
}

static struct influxql_expr *new_string(struct influxql_parser *p, const char *text)
{
    return new_literal(
        p, (struct influxql_value){INFLUXQL_STRING,
                                   .text = sql_text_ref(p->arena, bytes_str(text)).text});
}

static struct influxql_expr *new_boolean(struct influxql_parser *p, bool value)
{
    return new_literal(p, (struct influxql_value){INFLUXQL_BOOLEAN, .integer = value});
}

static struct influxql_expr *new_duration(struct influxql_parser *p, int64_t ns)
{
    struct influxql_expr *e =
        new_literal(p, (struct influxql_value){INFLUXQL_INTEGER, .integer = ns});
    e->kind = INFLUXQL_DURATION;
    return e;
}

/* 'digits' has no sign. */
static struct influxql_expr *new_number(struct influxql_parser *p, struct bytes digits,
                                        bool is_negative)
{
    uint64_t n = 0;
    if (digits_read(digits, is_negative ? (uint64_t)INT64_MAX + 1 : UINT64_MAX, &n)) {
        enum influxql_type type =
            is_negative || n <= INT64_MAX ? INFLUXQL_INTEGER : INFLUXQL_UNSIGNED;
        return new_literal(p, (struct influxql_value){type, .natural = is_negative ? 0 - n : n});
    }
    double real = strtod(sql_string(p->arena, digits), NULL);
    if (!isfinite(real)) {
        influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR, "a number is too large");
    }
    return new_literal(p,
                       (struct influxql_value){INFLUXQL_FLOAT, .real = is_negative ? -real : real});
}

static bool is_at_number(const struct influxql_parser *p)
{
    size_t first = influxql_parser_is_at(p, '.') ? 1 : 0;
    return first < p->rest.size && ascii_is_digit(p->rest.data[first]);
}

static struct influxql_expr *parse_number(struct influxql_parser *p, bool is_negative)
{
    int64_t ns = 0;
    if (influx_take_duration(&p->rest, &ns)) {
        return new_duration(p, is_negative ? -ns : ns);
    }
    struct bytes digits = bytes_of(p->rest.data, 0);
    for (bool has_point = false; digits.size < p->rest.size; digits.size++) {
        uint8_t c = digits.data[digits.size];
        if (!ascii_is_digit(c) && (c != '.' || has_point)) {
            break;
        }
        has_point |= c == '.';
    }
    if (digits.size < p->rest.size && ascii_is_letter(digits.data[digits.size])) {
        influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR,
                             "invalid duration: use integers with the units ns, u, ms, s, m, h, d "
                             "and w, for at most 292 years");
        return new_duration(p, 0);
    }
    p->rest = bytes_of(digits.data + digits.size, p->rest.size - digits.size);
    influx_skip_blanks(&p->rest);
    return new_number(p, digits, is_negative);
}

/* --- bound parameters: each becomes one tree node, so it cannot inject syntax --- */

/* Decodes a JSON string. Returns NULL if the value is not a string or its text is invalid. */
static const char *read_string(struct influxql_parser *p, struct bytes json)
{
    struct buf text = {0};
    bool good = json.data[0] == '"' && json_reader_unquote(json, &text) == JSON_FINE &&
                utf8_is_valid(buf_bytes(&text));
    const char *kept = sql_keep_buf(p->arena, &text);
    return good ? kept : NULL;
}

static struct influxql_expr *read_scalar(struct influxql_parser *p, struct bytes json)
{
    uint8_t first = json.data[0];
    if (first == 't' || first == 'f') {
        return new_boolean(p, first == 't');
    }
    if (first == '-' || ascii_is_digit(first)) {
        size_t sign = first == '-' ? 1 : 0;
        return new_number(p, bytes_of(json.data + sign, json.size - sign), sign > 0);
    }
    const char *text = read_string(p, json);
    return text != NULL ? new_string(p, text) : NULL;
}

/* Reads a parameter given as a JSON object whose key names the type, as in {"duration": "1h"}. */
static struct influxql_expr *read_typed(struct influxql_parser *p, struct bytes json)
{
    struct json_members m = {.text = json};
    if (!json_reader_next(&m)) {
        return NULL;
    }
    struct bytes value = json_reader_trim(m.value);
    const char *text = read_string(p, value);
    if (json_reader_is(m.key, "identifier") || json_reader_is(m.key, "ident")) {
        return text != NULL ? new_expr(p, INFLUXQL_NAME, text) : NULL;
    }
    if (json_reader_is(m.key, "regex")) {
        return text != NULL ? new_expr(p, INFLUXQL_PATTERN, text) : NULL;
    }
    struct influxql_expr *e = read_scalar(p, value);
    bool is_integer = e != NULL && e->value.type == INFLUXQL_INTEGER;
    if (json_reader_is(m.key, "duration")) {
        struct bytes rest = bytes_str(text != NULL ? text : "");
        int64_t ns = is_integer ? e->value.integer : 0;
        return is_integer || (influx_take_duration(&rest, &ns) && rest.size == 0)
                   ? new_duration(p, ns)
                   : NULL;
    }
    if (is_integer && (json_reader_is(m.key, "float") || json_reader_is(m.key, "number"))) {
        e->value = (struct influxql_value){INFLUXQL_FLOAT, .real = (double)e->value.integer};
    }
    return e;
}

static struct influxql_expr *parse_bound(struct influxql_parser *p)
{
    influxql_parser_expect(p, "$");
    const char *name = influxql_parser_is_at(p, '"')
                           ? parse_quoted(p)
                           : sql_string(p->arena, influx_take_plain(&p->rest));
    struct json_members m = {.text = p->parameters};
    bool is_found = false;
    while (!is_found && p->parameters.size > 0 && json_reader_next(&m)) {
        is_found = json_reader_is(m.key, name);
    }
    struct influxql_expr *e = NULL;
    if (is_found) {
        struct bytes json = json_reader_trim(m.value);
        e = json.data[0] == '{' ? read_typed(p, json) : read_scalar(p, json);
    }
    if (e == NULL) {
        influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR, "%s parameter: %.100s",
                             is_found ? "unable to bind" : "missing", name);
    }
    return e != NULL ? e : new_boolean(p, false);
}

/* --- expressions --- */

const char *influxql_parse_name(struct influxql_parser *p)
{
    const struct influxql_expr *bound = influxql_parser_is_at(p, '$') ? parse_bound(p) : NULL;
    const char *name = bound == NULL ? take_name(p) : bound->name;
    if (name == NULL || (bound != NULL && bound->kind != INFLUXQL_NAME)) {
        influxql_parser_expected(p, "identifier");
    }
    return name != NULL ? name : "";
}

static void add_arg(struct influxql_parser *p, struct influxql_expr *e, struct influxql_expr *arg)
{
    sql_list_add(p->arena, &e->args, arg);
    e->height = arg->height >= e->height ? arg->height + 1 : e->height;
    if (e->height > INFLUXQL_LIMIT_HEIGHT) {
        fail_too_complex(p);
    }
}

static struct influxql_expr *new_operation(struct influxql_parser *p, enum influxql_operator op,
                                           struct influxql_expr *left, struct influxql_expr *right)
{
    struct influxql_expr *e = new_expr(p, INFLUXQL_OPERATION, NULL);
    e->op = op;
    add_arg(p, e, left);
    add_arg(p, e, right);
    return e;
}

static struct influxql_expr *parse_cast(struct influxql_parser *p, struct influxql_expr *e)
{
    if (!influx_take_symbol(&p->rest, "::")) {
        return e;
    }
    for (e->type = INFLUXQL_FIELD; e->type != INFLUXQL_NULL; e->type--) {
        if (influx_take_word(&p->rest, influxql_type_name(e->type))) {
            return e;
        }
    }
    influxql_parser_expected(p, "float, integer, unsigned, string, boolean, field, tag");
    return e;
}

static struct influxql_expr *parse_call(struct influxql_parser *p, const char *name)
{
    char *lower = sql_string(p->arena, bytes_str(name));
    for (char *c = lower; *c != '\0'; c++) {
        *c = (char)ascii_lower(*c);
    }
    struct influxql_expr *e = new_expr(p, INFLUXQL_CALL, lower);
    if (influx_take_symbol(&p->rest, ")")) {
        return e;
    }
    do {
        add_arg(p, e, influxql_parse_expression(p));
    } while (influx_take_symbol(&p->rest, ","));
    influxql_parser_expect(p, ")");
    return e;
}

static struct influxql_expr *parse_named(struct influxql_parser *p)
{
    bool is_distinct = influxql_parser_accept(p, "DISTINCT");
    if (is_distinct && !influxql_parser_is_at(p, '(')) {
        struct influxql_expr *e = new_expr(p, INFLUXQL_CALL, "distinct");
        add_arg(p, e, new_expr(p, INFLUXQL_NAME, influxql_parse_name(p)));
        return e;
    }
    const char *name = is_distinct ? "distinct" : take_name(p);
    if (name == NULL) {
        influxql_parser_expected(p, "identifier, string, number, bool");
        return new_boolean(p, false);
    }
    if (influx_take_symbol(&p->rest, "(")) {
        return parse_call(p, name);
    }
    while (influx_take_symbol(&p->rest, ".")) {
        name = sql_printf(p->arena, "%s.%s", name, influxql_parse_name(p));
    }
    return parse_cast(p, new_expr(p, INFLUXQL_NAME, name));
}

static struct influxql_expr *parse_negation(struct influxql_parser *p)
{
    if (is_at_number(p)) {
        return parse_number(p, true);
    }
    struct influxql_expr *minus_one =
        new_literal(p, (struct influxql_value){INFLUXQL_INTEGER, .integer = -1});
    return new_operation(p, INFLUXQL_MULTIPLY, minus_one, influxql_parse_operand(p));
}

static struct influxql_expr *parse_primary(struct influxql_parser *p)
{
    if (influx_take_symbol(&p->rest, "(")) {
        struct influxql_expr *e = influxql_parse_expression(p);
        influxql_parser_expect(p, ")");
        return e;
    }
    if (influx_take_symbol(&p->rest, "-")) {
        return parse_negation(p);
    }
    if (influx_take_symbol(&p->rest, "+")) {
        return influxql_parse_operand(p);
    }
    if (influx_take_symbol(&p->rest, "*")) {
        return parse_cast(p, new_expr(p, INFLUXQL_WILDCARD, NULL));
    }
    if (influxql_parser_is_at(p, '/')) {
        return new_expr(p, INFLUXQL_PATTERN, parse_quoted(p));
    }
    if (influxql_parser_is_at(p, '\'')) {
        return new_string(p, parse_quoted(p));
    }
    if (influxql_parser_is_at(p, '$')) {
        return parse_bound(p);
    }
    if (influxql_parser_accept(p, "TRUE")) {
        return new_boolean(p, true);
    }
    if (influxql_parser_accept(p, "FALSE")) {
        return new_boolean(p, false);
    }
    return is_at_number(p) ? parse_number(p, false) : parse_named(p);
}

struct influxql_expr *influxql_parse_operand(struct influxql_parser *p)
{
    struct influxql_expr *e = influxql_parser_descend(p) ? parse_primary(p) : new_boolean(p, false);
    p->depth--;
    return e;
}

/* Consumes the next operator if its precedence is at least 'precedence'. */
static bool take_operator(struct influxql_parser *p, int precedence, enum influxql_operator *out)
{
    struct bytes rest = p->rest;
    bool is_found = influx_take_symbol(&rest, "<>");
    *out = INFLUXQL_UNEQUAL;
    for (size_t i = 0; !is_found && i < SQL_COUNT(operators); i++) {
        is_found = take_token(&rest, operators[i].symbol);
        *out = (enum influxql_operator)i;
    }
    if (!is_found || operators[*out].precedence < precedence) {
        return false;
    }
    p->rest = rest;
    return true;
}

static struct influxql_expr *parse_operations(struct influxql_parser *p, int precedence)
{
    struct influxql_expr *e = influxql_parse_operand(p);
    enum influxql_operator op;
    while (take_operator(p, precedence, &op)) {
        struct bytes before = p->rest;
        struct influxql_expr *right = parse_operations(p, operators[op].precedence + 1);
        bool needs_pattern = op == INFLUXQL_MATCHES || op == INFLUXQL_MISMATCHES;
        if (needs_pattern && right->kind != INFLUXQL_PATTERN) {
            p->rest = before;
            influxql_parser_expected(p, "regex");
        }
        e = new_operation(p, op, e, right);
    }
    return e;
}

struct influxql_expr *influxql_parse_expression(struct influxql_parser *p)
{
    return parse_operations(p, 0);
}
