/* SPDX-License-Identifier: Apache-2.0 */
/* The SQL lexer, the list of reserved words, and the quoting of identifiers. */
#include "sql/parser/sql_lexer.h"

#include <stdio.h>
#include <stdlib.h>
#include <utf8proc.h>

#include "base/text/ascii.h"
#include "base/text/quote.h"
#include "base/utf8.h"

struct lexer {
    struct sql_arena *arena;
    struct bytes text;
    size_t start; /* offset of the current token */
    size_t at;
};

/* The reserved words, sorted for binary search. */
static const char *const reserved[] = {"all",
                                       "analyse",
                                       "analyze",
                                       "and",
                                       "any",
                                       "array",
                                       "as",
                                       "asc",
                                       "asymmetric",
                                       "authorization",
                                       "binary",
                                       "both",
                                       "case",
                                       "cast",
                                       "check",
                                       "collate",
                                       "collation",
                                       "column",
                                       "concurrently",
                                       "constraint",
                                       "create",
                                       "cross",
                                       "current_catalog",
                                       "current_date",
                                       "current_role",
                                       "current_schema",
                                       "current_time",
                                       "current_timestamp",
                                       "current_user",
                                       "default",
                                       "deferrable",
                                       "desc",
                                       "distinct",
                                       "do",
                                       "else",
                                       "end",
                                       "except",
                                       "false",
                                       "fetch",
                                       "for",
                                       "foreign",
                                       "freeze",
                                       "from",
                                       "full",
                                       "grant",
                                       "group",
                                       "having",
                                       "ilike",
                                       "in",
                                       "initially",
                                       "inner",
                                       "intersect",
                                       "into",
                                       "is",
                                       "isnull",
                                       "join",
                                       "lateral",
                                       "leading",
                                       "left",
                                       "like",
                                       "limit",
                                       "localtime",
                                       "localtimestamp",
                                       "natural",
                                       "not",
                                       "notnull",
                                       "null",
                                       "offset",
                                       "on",
                                       "only",
                                       "or",
                                       "order",
                                       "outer",
                                       "overlaps",
                                       "placing",
                                       "primary",
                                       "references",
                                       "returning",
                                       "right",
                                       "select",
                                       "session_user",
                                       "similar",
                                       "some",
                                       "symmetric",
                                       "table",
                                       "tablesample",
                                       "then",
                                       "to",
                                       "trailing",
                                       "true",
                                       "union",
                                       "unique",
                                       "user",
                                       "using",
                                       "variadic",
                                       "verbose",
                                       "when",
                                       "where",
                                       "window",
                                       "with"};

static int compare_words(const void *word, const void *entry)
{
    return strcmp(word, *(const char *const *)entry);
}

bool sql_is_reserved(const char *word)
{
    return bsearch(word, reserved, SQL_COUNT(reserved), sizeof *reserved, compare_words) != NULL;
}

const char *sql_reserved_word(size_t index)
{
    return index < SQL_COUNT(reserved) ? reserved[index] : NULL;
}

static uint8_t peek(const struct lexer *l, size_t ahead)
{
    return l->at + ahead < l->text.size ? l->text.data[l->at + ahead] : 0;
}

static bool starts_name(uint8_t c)
{
    return ascii_is_letter(c) || c == '_' || c >= 0x80;
}

static bool is_one_of(uint8_t c, const char *set)
{
    return c != 0 && strchr(set, c) != NULL;
}

static struct sql_token fail(struct lexer *l, const char *state, const char *message)
{
    sql_fail_at(l->arena->context, (uint32_t)l->start + 1, state, "%s", message);
    return (struct sql_token){SQL_TOKEN_END, (uint32_t)l->start + 1, (uint32_t)l->text.size, ""};
}

static struct sql_token token(const struct lexer *l, enum sql_token_kind kind, const char *text)
{
    return (struct sql_token){kind, (uint32_t)l->start + 1, (uint32_t)l->at, text};
}

static char *copy_from(const struct lexer *l, size_t start)
{
    return sql_string(l->arena, bytes_of(l->text.data + start, l->at - start));
}

static bool at_pair(const struct lexer *l, const char *pair)
{
    return peek(l, 0) == (uint8_t)pair[0] && peek(l, 1) == (uint8_t)pair[1];
}

static bool skip_block_comment(struct lexer *l)
{
    size_t depth = 0;
    do {
        if (l->at >= l->text.size) {
            return false;
        }
        bool opens = at_pair(l, "/*");
        bool closes = at_pair(l, "*/");
        depth = depth + (opens ? 1 : 0) - (closes ? 1 : 0);
        l->at += opens || closes ? 2 : 1;
    } while (depth > 0);
    return true;
}

static bool skip_space(struct lexer *l)
{
    for (;;) {
        l->start = l->at;
        if (is_one_of(peek(l, 0), " \t\n\r\f\v")) {
            l->at++;
        } else if (at_pair(l, "--")) {
            while (peek(l, 0) != 0 && !is_one_of(peek(l, 0), "\n\r")) {
                l->at++;
            }
        } else if (!at_pair(l, "/*")) {
            return true;
        } else if (!skip_block_comment(l)) {
            return false;
        }
    }
}

static void truncate_name(char *name)
{
    if (strlen(name) <= SQL_LIMIT_NAME_SIZE) {
        return;
    }
    size_t size = SQL_LIMIT_NAME_SIZE;
    while (size > 0 && ((uint8_t)name[size] & 0xc0) == 0x80) {
        size--;
    }
    name[size] = 0;
}

static struct sql_token lex_word(struct lexer *l, enum sql_token_kind kind)
{
    while (starts_name(peek(l, 0)) || ascii_is_digit(peek(l, 0)) || peek(l, 0) == '$') {
        l->at++;
    }
    char *word = copy_from(l, l->start);
    for (char *c = word; *c != 0; c++) {
        *c = (char)ascii_lower(*c);
    }
    truncate_name(word);
    return token(l, kind, word);
}

static void skip_digits(struct lexer *l)
{
    while (ascii_is_digit(peek(l, 0))) {
        l->at++;
    }
}

static struct sql_token lex_number(struct lexer *l)
{
    skip_digits(l);
    if (peek(l, 0) == '.' && peek(l, 1) != '.') {
        l->at++;
        skip_digits(l);
    }
    size_t sign = is_one_of(peek(l, 1), "+-") ? 1 : 0;
    if (is_one_of(peek(l, 0), "eE") && ascii_is_digit(peek(l, 1 + sign))) {
        l->at += 1 + sign;
        skip_digits(l);
    }
    if (starts_name(peek(l, 0))) {
        return lex_word(l, SQL_TOKEN_DURATION);
    }
    return token(l, SQL_TOKEN_NUMBER, copy_from(l, l->start));
}

static uint32_t read_digits(struct lexer *l, int base, size_t count_max, size_t *count)
{
    uint32_t value = 0;
    for (*count = 0; *count < count_max; ++*count, l->at++) {
        int digit = bytes_hex_digit(peek(l, 0));
        if (digit < 0 || digit >= base) {
            break;
        }
        value = (value * (uint32_t)base) + (uint32_t)digit;
    }
    return value;
}

static void put_code_point(struct buf *out, uint32_t code)
{
    uint8_t encoded[4];
    buf_put(out, encoded, (size_t)utf8proc_encode_char((int32_t)code, encoded));
}

/* Reads the 4 hex digits after \u, or the 8 after \U. */
static uint32_t read_code_unit(struct lexer *l)
{
    size_t size = l->text.data[l->at - 1] == 'u' ? 4 : 8;
    size_t count = 0;
    uint32_t code = read_digits(l, 16, size, &count);
    if (count != size) {
        fail(l, SQLSTATE_INVALID_ESCAPE_SEQUENCE,
             "invalid Unicode escape: write \\uXXXX or \\UXXXXXXXX");
    }
    return code;
}

static void lex_unicode_escape(struct lexer *l, struct buf *out)
{
    uint32_t code = read_code_unit(l);
    if (code >> 10 == 0xd800 >> 10 && (at_pair(l, "\\u") || at_pair(l, "\\U"))) {
        l->at += 2;
        uint32_t low = read_code_unit(l);
        if (low >> 10 == 0xdc00 >> 10) {
            code = 0x10000 + ((code & 0x3ff) << 10) + (low & 0x3ff);
        }
    }
    if (code >> 11 == 0xd800 >> 11) {
        fail(l, SQLSTATE_SYNTAX_ERROR, "invalid Unicode surrogate pair");
    } else if (code == 0 || code > 0x10ffff) {
        fail(l, SQLSTATE_SYNTAX_ERROR, "invalid Unicode escape value");
    }
    put_code_point(out, sql_failed(l->arena->context) ? 0 : code);
}

/* Decodes what follows a backslash. A bad escape leaves a zero byte, which the caller refuses. */
static void lex_escape(struct lexer *l, struct buf *out)
{
    static const char letters[] = "bfnrt";
    uint8_t c = peek(l, 0);
    size_t count = 0;
    if (c >= '0' && c <= '7') {
        buf_put_u8(out, (uint8_t)read_digits(l, 8, 3, &count));
        return;
    }
    l->at++;
    if (c == 'x' && bytes_hex_digit(peek(l, 0)) >= 0) {
        buf_put_u8(out, (uint8_t)read_digits(l, 16, 2, &count));
    } else if (c == 'u' || c == 'U') {
        lex_unicode_escape(l, out);
    } else {
        buf_put_u8(out,
                   is_one_of(c, letters) ? (uint8_t)"\b\f\n\r\t"[strchr(letters, c) - letters] : c);
    }
}

/* Two strings with only white space and a line break between them are one string. */
static bool continues_string(struct lexer *l)
{
    size_t ahead = 0;
    bool line_break = false;
    for (; is_one_of(peek(l, ahead), " \t\n\r"); ahead++) {
        line_break |= peek(l, ahead) == '\n';
    }
    if (!line_break || peek(l, ahead) != '\'') {
        return false;
    }
    l->at += ahead + 1;
    return true;
}

static bool read_quoted(struct lexer *l, bool escapes, struct buf *out)
{
    uint8_t quote = l->text.data[l->at++];
    while (l->at < l->text.size) {
        size_t start = l->at;
        while (l->at < l->text.size && peek(l, 0) != quote && !(escapes && peek(l, 0) == '\\')) {
            l->at++;
        }
        buf_put(out, l->text.data + start, l->at - start);
        uint8_t c = peek(l, 0);
        l->at++;
        if (c == '\\') {
            lex_escape(l, out);
        } else if (c == quote && peek(l, 0) == quote) {
            buf_put_u8(out, quote);
            l->at++;
        } else if (c == quote && (quote == '"' || !continues_string(l))) {
            return true;
        }
    }
    return false;
}

static struct sql_token lex_quoted(struct lexer *l, bool escapes)
{
    bool name = peek(l, 0) == '"';
    struct buf decoded = {0};
    bool closed = read_quoted(l, escapes, &decoded);
    char *text = sql_string(l->arena, buf_bytes(&decoded));
    size_t size = decoded.size;
    buf_deinit(&decoded);
    if (!closed) {
        return fail(l, SQLSTATE_SYNTAX_ERROR,
                    name ? "unterminated quoted identifier" : "unterminated quoted string");
    }
    if (escapes && (strlen(text) != size || !utf8_is_valid(bytes_of(text, size)))) {
        return fail(l, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                    "invalid byte sequence for encoding \"UTF8\"");
    }
    if (name && size == 0) {
        return fail(l, SQLSTATE_SYNTAX_ERROR, "zero-length delimited identifier");
    }
    if (name) {
        truncate_name(text);
    }
    return token(l, name ? SQL_TOKEN_QUOTED : SQL_TOKEN_STRING, text);
}

static struct sql_token lex_dollar(struct lexer *l)
{
    l->at++;
    if (ascii_is_digit(peek(l, 0))) {
        skip_digits(l);
        return token(l, SQL_TOKEN_PARAMETER, copy_from(l, l->start + 1));
    }
    while (starts_name(peek(l, 0)) || ascii_is_digit(peek(l, 0))) {
        l->at++;
    }
    if (peek(l, 0) != '$') {
        struct sql_token end = fail(l, SQLSTATE_SYNTAX_ERROR, "syntax error at or near \"$\"");
        sql_set_cause(l->arena->context, SQL_CAUSE_UNEXPECTED_TOKEN);
        return end;
    }
    size_t body = ++l->at;
    size_t tag_size = body - l->start;
    for (; l->at + tag_size <= l->text.size; l->at++) {
        if (peek(l, 0) == '$' &&
            memcmp(l->text.data + l->at, l->text.data + l->start, tag_size) == 0) {
            const char *text = copy_from(l, body);
            l->at += tag_size;
            return token(l, SQL_TOKEN_STRING, text);
        }
    }
    return fail(l, SQLSTATE_SYNTAX_ERROR, "unterminated dollar-quoted string");
}

static struct sql_token lex_operator(struct lexer *l)
{
    bool may_end_in_sign = false;
    while (is_one_of(peek(l, 0), "+-*/<>=~!@#%^&|`?") && !at_pair(l, "--") && !at_pair(l, "/*") &&
           l->at - l->start < SQL_LIMIT_NAME_SIZE) {
        may_end_in_sign |= is_one_of(peek(l, 0), "~!@#%^&|`?");
        l->at++;
    }
    if (l->at == l->start) {
        return fail(l, SQLSTATE_SYNTAX_ERROR, "syntax error: unexpected character");
    }
    while (!may_end_in_sign && l->at > l->start + 1 && is_one_of(l->text.data[l->at - 1], "+-")) {
        l->at--;
    }
    const char *text = copy_from(l, l->start);
    return token(l, strcmp(text, "=>") == 0 ? SQL_TOKEN_SYMBOL : SQL_TOKEN_OPERATOR,
                 strcmp(text, "!=") == 0 ? "<>" : text);
}

struct sql_token sql_lex(struct sql_arena *a, struct bytes text, size_t offset)
{
    static const char symbols[] = "()[],;.:";
    static const char *const symbol_texts[] = {"(", ")", "[", "]", ",", ";", ".", ":"};
    struct lexer l = {.arena = a, .text = text, .at = offset};
    if (!skip_space(&l)) {
        return fail(&l, SQLSTATE_SYNTAX_ERROR, "unterminated /* comment");
    }
    uint8_t c = peek(&l, 0);
    if (l.at >= text.size) {
        return token(&l, SQL_TOKEN_END, "");
    }
    if (ascii_is_digit(c) || (c == '.' && ascii_is_digit(peek(&l, 1)))) {
        return lex_number(&l);
    }
    if (at_pair(&l, "::") || at_pair(&l, ":=")) {
        l.at += 2;
        return token(&l, SQL_TOKEN_SYMBOL, copy_from(&l, l.start));
    }
    if (is_one_of(c, symbols)) {
        l.at++;
        return token(&l, SQL_TOKEN_SYMBOL, symbol_texts[strchr(symbols, c) - symbols]);
    }
    if (c == '\'' || c == '"') {
        return lex_quoted(&l, false);
    }
    if (peek(&l, 1) == '\'' && is_one_of(c, "eEnN")) {
        l.at++;
        return lex_quoted(&l, is_one_of(c, "eE"));
    }
    if ((peek(&l, 1) == '\'' && is_one_of(c, "bBxX")) ||
        (is_one_of(c, "uU") && peek(&l, 1) == '&' && is_one_of(peek(&l, 2), "'\""))) {
        return fail(&l, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "bit strings and U& strings are not supported");
    }
    if (starts_name(c)) {
        return lex_word(&l, SQL_TOKEN_WORD);
    }
    return c == '$' ? lex_dollar(&l) : lex_operator(&l);
}

/* These words can name a column, but PostgreSQL quotes them, and clients compare with its output. */
static bool is_type_or_function_keyword(const char *word)
{
    static const char words[] =
        " between bigint bit boolean char character coalesce dec decimal exists extract float"
        " greatest grouping inout int integer interval least national nchar none normalize nullif"
        " numeric out overlay position precision real row setof smallint substring time timestamp"
        " treat trim values varchar xmlattributes xmlconcat xmlelement xmlexists xmlforest"
        " xmlnamespaces xmlparse xmlpi xmlroot xmlserialize xmltable ";
    char padded[SQL_LIMIT_NAME_SIZE + 3];
    (void)snprintf(padded, sizeof padded, " %s ", word);
    return strstr(words, padded) != NULL;
}

void sql_quote_name(struct bytes name, struct buf *out)
{
    char word[SQL_LIMIT_NAME_SIZE + 1] = "";
    bool plain = name.size > 0 && !ascii_is_digit(name.data[0]);
    for (size_t i = 0; i < name.size; i++) {
        plain &= name.data[i] != 0 &&
                 strchr("abcdefghijklmnopqrstuvwxyz0123456789_", name.data[i]) != NULL;
    }
    if (plain && name.size < sizeof word) {
        memcpy(word, name.data, name.size);
    }
    plain = plain && !sql_is_reserved(word) && !is_type_or_function_keyword(word);
    if (plain) {
        buf_put_bytes(out, name);
    } else {
        quote_put(out, name, '"', '"');
    }
}
