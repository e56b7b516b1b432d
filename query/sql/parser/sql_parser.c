/* SPDX-License-Identifier: Apache-2.0 */
/* The parser's basic operations: matching tokens, parsing names and type names, and creating tree
 * nodes. */
#include "sql/parser/sql_parser.h"

#include <stdlib.h>

#include "base/utf8.h"
#include "sql/parser/grammar.h"
#include "sql/types/sql_encoding.h"

static void read_token(struct sql_parser *p, size_t offset)
{
    if (!sql_failed(p->arena->context)) {
        p->token = sql_lex(p->arena, p->text, offset);
    }
    if (sql_failed(p->arena->context)) {
        p->token = (struct sql_token){SQL_TOKEN_END, (uint32_t)offset + 1, (uint32_t)offset, ""};
    }
}

void sql_parser_init(struct sql_parser *p, struct sql_arena *a, struct bytes text)
{
    *p = (struct sql_parser){.arena = a, .text = text};
    if (text.size > SQL_LIMIT_STATEMENT_SIZE) {
        sql_fail(a->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "the statement has %zu bytes, the limit is %d MiB", text.size,
                 SQL_LIMIT_STATEMENT_SIZE >> 20);
        sql_hint(a->context, "Split the statement, or load the rows with COPY.");
    } else if (text.size > 0 && (!utf8_is_valid(text) || memchr(text.data, 0, text.size) != NULL)) {
        sql_fail(a->context, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                 "invalid byte sequence for encoding \"UTF8\"");
        sql_hint(a->context, SQL_ENCODING_HINT);
    }
    read_token(p, 0);
}

struct sql_token sql_advance(struct sql_parser *p)
{
    struct sql_token token = p->token;
    p->previous_end = token.end;
    if (token.kind == SQL_TOKEN_SYMBOL && token.text[0] == ';') {
        p->has_asof_alias = false;
    }
    read_token(p, token.end);
    return token;
}

struct sql_token sql_peek_second(const struct sql_parser *p)
{
    struct sql_parser ahead = *p;
    sql_advance(&ahead);
    return ahead.token;
}

static bool is_plain(const struct sql_token *t)
{
    return t->kind == SQL_TOKEN_WORD || t->kind == SQL_TOKEN_SYMBOL ||
           t->kind == SQL_TOKEN_OPERATOR;
}

bool sql_at(const struct sql_parser *p, const char *words)
{
    if (p->token.text[0] != words[0] || !is_plain(&p->token) || sql_failed(p->arena->context)) {
        return false;
    }
    size_t size = strcspn(words, " ");
    if (strncmp(p->token.text, words, size) != 0 || p->token.text[size] != 0) {
        return false;
    }
    if (words[size] == 0) {
        return true;
    }
    struct sql_parser ahead = *p;
    sql_advance(&ahead);
    return sql_at(&ahead, words + size + 1);
}

bool sql_accept(struct sql_parser *p, const char *words)
{
    if (!sql_at(p, words)) {
        return false;
    }
    for (const char *word = words; word != NULL; word = strchr(word + 1, ' ')) {
        sql_advance(p);
    }
    return true;
}

void sql_expect(struct sql_parser *p, const char *words)
{
    if (!sql_accept(p, words)) {
        sql_syntax_error(p);
        sql_hint(p->arena->context, "Expected \"%s\".", words);
    }
}

bool sql_at_name(const struct sql_parser *p)
{
    return p->token.kind == SQL_TOKEN_QUOTED ||
           (p->token.kind == SQL_TOKEN_WORD && !sql_is_reserved(p->token.text));
}

bool sql_at_query(const struct sql_parser *p)
{
    struct sql_parser ahead = *p;
    for (size_t i = 0; i < SQL_LIMIT_DEPTH && sql_at(&ahead, "("); i++) {
        sql_advance(&ahead);
    }
    return sql_at(&ahead, "select") || sql_at(&ahead, "with") || sql_at(&ahead, "values (") ||
           sql_at(&ahead, "table");
}

void sql_syntax_error(struct sql_parser *p)
{
    struct sql_token t = p->token;
    if (t.kind == SQL_TOKEN_END) {
        sql_fail_at(p->arena->context, t.position, SQLSTATE_SYNTAX_ERROR,
                    "syntax error at end of input");
    } else {
        uint32_t size = t.end + 1 - t.position;
        sql_fail_at(p->arena->context, t.position, SQLSTATE_SYNTAX_ERROR,
                    "syntax error at or near \"%.*s\"", (int)(size < 100 ? size : 100),
                    (const char *)p->text.data + t.position - 1);
        sql_set_cause(p->arena->context, SQL_CAUSE_UNEXPECTED_TOKEN);
    }
    read_token(p, t.end);
}

void sql_unsupported(struct sql_parser *p, const char *what)
{
    sql_fail_at(p->arena->context, p->token.position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                "%s is not supported", what);
    read_token(p, p->token.end);
}

static void fail_too_deep(struct sql_parser *p)
{
    sql_fail_at(p->arena->context, p->token.position, SQLSTATE_STATEMENT_TOO_COMPLEX,
                "the statement is nested more than %d levels deep", SQL_LIMIT_DEPTH);
    read_token(p, p->token.end);
}

bool sql_enter(struct sql_parser *p)
{
    if (p->nesting >= SQL_LIMIT_DEPTH) {
        fail_too_deep(p);
    }
    if (sql_failed(p->arena->context)) {
        return false;
    }
    p->nesting++;
    return true;
}

void sql_leave(struct sql_parser *p)
{
    p->nesting--;
}

void sql_deepen(struct sql_parser *p, uint16_t *depth, uint16_t child)
{
    if (child >= SQL_LIMIT_DEPTH) {
        fail_too_deep(p);
    } else if (child >= *depth) {
        *depth = (uint16_t)(child + 1);
    }
    p->deepest = *depth > p->deepest ? *depth : p->deepest;
}

static const char *take_text(struct sql_parser *p, bool allowed)
{
    if (!allowed) {
        sql_syntax_error(p);
    }
    return sql_advance(p).text;
}

const char *sql_parse_name(struct sql_parser *p)
{
    return take_text(p, sql_at_name(p));
}

const char *sql_parse_label(struct sql_parser *p)
{
    return take_text(p, p->token.kind == SQL_TOKEN_WORD || p->token.kind == SQL_TOKEN_QUOTED);
}

const char *sql_parse_string(struct sql_parser *p)
{
    return take_text(p, p->token.kind == SQL_TOKEN_STRING);
}

int32_t sql_parse_integer(struct sql_parser *p)
{
    bool negative = sql_accept(p, "-");
    char *end = NULL;
    long long value = strtoll(p->token.text, &end, 10);
    take_text(p, p->token.kind == SQL_TOKEN_NUMBER && *end == 0 && value <= INT32_MAX);
    return sql_failed(p->arena->context) ? 0 : (int32_t)(negative ? -value : value);
}

struct sql_list sql_parse_names(struct sql_parser *p)
{
    struct sql_list names = {0};
    sql_expect(p, "(");
    do {
        sql_list_add(p->arena, &names, (void *)(uintptr_t)sql_parse_name(p));
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
    return names;
}

struct sql_table_name sql_parse_table_name(struct sql_parser *p)
{
    struct sql_table_name name = {.position = p->token.position};
    name.name = sql_parse_name(p);
    while (name.database == NULL && sql_accept(p, ".")) {
        name.database = name.schema;
        name.schema = name.name;
        name.name = sql_parse_label(p);
    }
    return name;
}

/* The names of types that are keywords. A longer spelling comes before its prefix. */
static const struct {
    const char *words;
    enum sql_type type;
} spellings[] = {
    {"double precision", SQL_FLOAT8},
    {"double", SQL_FLOAT8},
    {"float", SQL_FLOAT8},
    {"real", SQL_FLOAT4},
    {"integer", SQL_INT4},
    {"int", SQL_INT4},
    {"smallint", SQL_INT2},
    {"bigint", SQL_INT8},
    {"boolean", SQL_BOOL},
    {"decimal", SQL_NUMERIC},
    {"dec", SQL_NUMERIC},
    {"character varying", SQL_VARCHAR},
    {"char varying", SQL_VARCHAR},
    {"nvarchar", SQL_VARCHAR},
    {"character", SQL_BPCHAR},
    {"char", SQL_BPCHAR},
    {"nchar", SQL_BPCHAR},
    {"varbytes", SQL_BYTEA},
};

static void parse_modifier(struct sql_parser *p, struct sql_type_name *t, bool is_float)
{
    uint32_t position = p->token.position;
    int32_t first = sql_parse_integer(p);
    int32_t second = t->type == SQL_NUMERIC && sql_accept(p, ",") ? sql_parse_integer(p) : 0;
    sql_expect(p, ")");
    bool valid = first >= 1;
    if (is_float) {
        valid = valid && first <= 53;
        t->type = first <= 24 ? SQL_FLOAT4 : SQL_FLOAT8;
    } else if (t->type == SQL_NUMERIC) {
        valid =
            valid && first <= SQL_LIMIT_NUMERIC_DIGITS && abs(second) <= SQL_LIMIT_NUMERIC_DIGITS;
        t->modifier =
            valid ? (int32_t)((uint32_t)first << 16 | ((uint32_t)second & 0x7ff)) + 4 : -1;
    } else if (t->type >= SQL_TIMESTAMP && t->type <= SQL_INTERVAL) {
        valid = first >= 0 && first <= 9;
        t->modifier = first;
    } else {
        valid = valid && first <= SQL_LIMIT_VALUE_SIZE &&
                (t->type == SQL_VARCHAR || t->type == SQL_BPCHAR || t->type == SQL_BYTEA ||
                 t->type == SQL_NONE);
        t->modifier = valid ? first + 4 : -1;
    }
    if (!valid) {
        sql_fail_at(p->arena->context, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "invalid modifier for type %s", t->name);
    }
}

bool sql_at_interval_unit(const struct sql_parser *p)
{
    return sql_at(p, "year") || sql_at(p, "month") || sql_at(p, "day") || sql_at(p, "hour") ||
           sql_at(p, "minute") || sql_at(p, "second");
}

struct sql_type_name sql_parse_type(struct sql_parser *p)
{
    struct sql_type_name t = {.modifier = -1, .name = p->token.text};
    bool is_float = sql_at(p, "float");
    for (size_t i = 0; i < SQL_COUNT(spellings) && t.type == SQL_NONE; i++) {
        t.type = sql_accept(p, spellings[i].words) ? spellings[i].type : SQL_NONE;
    }
    if (t.type == SQL_BPCHAR) {
        t.modifier = 1 + 4;
    }
    if (t.type == SQL_NONE) {
        t.name = sql_parse_name(p);
        if (sql_accept(p, ".")) {
            t.name = sql_parse_label(p);
        }
        t.type = sql_type_of_name(t.name);
    }
    if (sql_accept(p, "(")) {
        parse_modifier(p, &t, is_float);
    }
    if ((t.type == SQL_TIMESTAMP || t.type == SQL_TIME) && !sql_accept(p, "without time zone") &&
        sql_accept(p, "with time zone")) {
        t.type = t.type == SQL_TIMESTAMP ? SQL_TIMESTAMPTZ : SQL_NONE;
        t.name = "timetz";
    }
    if (t.type == SQL_INTERVAL && sql_at_interval_unit(p)) {
        sql_unsupported(p, "an interval type with fields");
    }
    if (t.type != SQL_NONE) {
        t.name = sql_type_info(t.type)->name;
    }
    bool array = sql_accept(p, "array");
    while (sql_accept(p, "[")) {
        if (p->token.kind == SQL_TOKEN_NUMBER) {
            sql_advance(p);
        }
        sql_expect(p, "]");
        array = true;
    }
    if (array && t.type != SQL_NONE) {
        t.type = SQL_ARRAY_OF(t.type);
    }
    return t;
}

struct sql_node *sql_node_new(struct sql_parser *p, enum sql_node_kind kind, uint32_t position,
                              const char *text, struct sql_node *first, struct sql_node *second)
{
    struct sql_node *node = sql_take(p->arena, sizeof *node);
    *node = (struct sql_node){.kind = kind, .position = position, .text = text};
    if (first != NULL) {
        sql_node_add(p, node, first);
    }
    if (second != NULL) {
        sql_node_add(p, node, second);
    }
    return node;
}

void sql_node_add(struct sql_parser *p, struct sql_node *node, struct sql_node *argument)
{
    sql_list_add(p->arena, &node->args, argument);
    sql_deepen(p, &node->depth, argument->depth);
}

struct sql_select *sql_select_of(struct sql_arena *a, struct sql_list values)
{
    struct sql_select *select = sql_new(a, 1, sizeof *select);
    for (uint32_t i = 0; i < values.count; i++) {
        struct sql_target *target = sql_new(a, 1, sizeof *target);
        target->value = values.items[i];
        sql_list_add(a, &select->targets, target);
    }
    return select;
}
