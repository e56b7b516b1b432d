/* SPDX-License-Identifier: Apache-2.0 */
/* The operands of expressions: literals, names, CASE, casts, arrays and subqueries. */
#include <stdio.h>

#include "sql/parser/grammar.h"

static struct sql_node *leaf(struct sql_parser *p, enum sql_node_kind kind, uint32_t position,
                             const char *text)
{
    return sql_node_new(p, kind, position, text, NULL, NULL);
}

struct sql_node *sql_cast_node(struct sql_parser *p, struct sql_node *value,
                               struct sql_type_name type, uint32_t position)
{
    struct sql_node *node = sql_node_new(p, SQL_NODE_CAST, position, NULL, value, NULL);
    node->type = sql_take(p->arena, sizeof type);
    *node->type = type;
    return node;
}

void sql_parse_subquery(struct sql_parser *p, struct sql_node *node)
{
    sql_expect(p, "(");
    node->select = sql_parse_select(p);
    sql_deepen(p, &node->depth, node->select->depth);
    sql_expect(p, ")");
}

struct sql_node *sql_parse_parenthesized(struct sql_parser *p, bool as_list)
{
    struct sql_node *node = leaf(p, SQL_NODE_SUBQUERY, p->token.position, NULL);
    if (!sql_at(p, "( (") && sql_at_query(p)) {
        sql_parse_subquery(p, node);
        return node;
    }
    sql_expect(p, "(");
    struct sql_node *first = sql_parse_expression(p);
    if (first->kind == SQL_NODE_SUBQUERY && (sql_at_select_clause(p) || sql_at(p, ")"))) {
        node->select = sql_parse_select_after(p, first->select);
        sql_deepen(p, &node->depth, node->select->depth);
    } else if (as_list || sql_at(p, ",")) {
        node->kind = SQL_NODE_ROW;
        sql_node_add(p, node, first);
        while (sql_accept(p, ",")) {
            sql_node_add(p, node, sql_parse_expression(p));
        }
    } else {
        node = first;
    }
    sql_expect(p, ")");
    return node;
}

static struct sql_node *parse_case(struct sql_parser *p, uint32_t position)
{
    struct sql_node *node = leaf(p, SQL_NODE_CASE, position, NULL);
    node->has_operand = !sql_at(p, "when");
    if (node->has_operand) {
        sql_node_add(p, node, sql_parse_expression(p));
    }
    do {
        sql_expect(p, "when");
        sql_node_add(p, node, sql_parse_expression(p));
        sql_expect(p, "then");
        sql_node_add(p, node, sql_parse_expression(p));
    } while (sql_at(p, "when"));
    sql_node_add(p, node,
                 sql_accept(p, "else") ? sql_parse_expression(p)
                                       : leaf(p, SQL_NODE_NULL, position, NULL));
    sql_expect(p, "end");
    return node;
}

static struct sql_node *parse_items(struct sql_parser *p, struct sql_node *node,
                                    const char *closing)
{
    if (sql_at(p, "[")) {
        sql_unsupported(p, "an array of several dimensions");
    }
    if (!sql_at(p, closing)) {
        do {
            sql_node_add(p, node, sql_parse_expression(p));
        } while (sql_accept(p, ","));
    }
    sql_expect(p, closing);
    return node;
}

/* Parses the field range in INTERVAL '1:30' HOUR TO MINUTE. Only ranges that do not change the
 * meaning of the text are supported. */
static void parse_interval_fields(struct sql_parser *p, const char *text)
{
    bool has_time = strchr(text, ':') != NULL && text[strspn(text, "+-0123456789 :.")] == 0;
    bool has_seconds = strchr(text, ':') != strrchr(text, ':') || strchr(text, '.') != NULL;
    bool accepted =
        has_time ? sql_accept(p, "day to second") || sql_accept(p, "hour to second") ||
                       (!has_seconds &&
                        (sql_accept(p, "day to minute") || sql_accept(p, "hour to minute")))
                 : text[0] != 0 && strchr(text + 1, '-') != NULL &&
                       text[strspn(text, "-0123456789")] == 0 && sql_accept(p, "year to month");
    if (!accepted) {
        sql_unsupported(p, "this text with a range of interval fields");
    }
}

/* Parses the unit in INTERVAL '5' MINUTE, and returns 'text' with the unit appended. */
static const char *parse_interval_unit(struct sql_parser *p, const char *text)
{
    if (!sql_at_interval_unit(p)) {
        return text;
    }
    if (strcmp(sql_peek_second(p).text, "to") == 0) {
        parse_interval_fields(p, text);
        return text;
    }
    if (text[strspn(text, sql_at(p, "second") ? "+-0123456789 ." : "+-0123456789 ")] != 0) {
        sql_unsupported(p, "an interval unit after anything but an integer");
    }
    size_t size = strlen(text) + 10;
    char *with_unit = sql_take(p->arena, size);
    (void)snprintf(with_unit, size, "%s %s", text, sql_advance(p).text);
    return with_unit;
}

/* TYPE 'text'. Returns NULL, and consumes nothing, if the next tokens are something else. */
static struct sql_node *parse_typed_literal(struct sql_parser *p)
{
    struct sql_parser ahead = *p;
    sql_advance(&ahead);
    bool has_modifier = sql_accept(&ahead, "(") && ahead.token.kind == SQL_TOKEN_NUMBER;
    while (has_modifier && (ahead.token.kind == SQL_TOKEN_NUMBER || sql_at(&ahead, ","))) {
        sql_advance(&ahead);
    }
    bool possible = has_modifier ? sql_accept(&ahead, ")") : ahead.previous_end == p->token.end;
    possible = possible && (ahead.token.kind == SQL_TOKEN_STRING || sql_at(&ahead, "with time") ||
                            sql_at(&ahead, "without time") || sql_at(p, "double precision") ||
                            sql_at(p, "character varying"));
    if (!possible) {
        return NULL;
    }
    uint32_t position = p->token.position;
    struct sql_type_name type = sql_parse_type(p);
    struct sql_node *literal = leaf(p, SQL_NODE_STRING, p->token.position, NULL);
    literal->text = sql_parse_string(p);
    if (type.type == SQL_INTERVAL) {
        literal->text = parse_interval_unit(p, literal->text);
    }
    if (type.type == SQL_BPCHAR && !has_modifier) {
        type.modifier = -1;
    }
    return sql_cast_node(p, literal, type, position);
}

static struct sql_node *parse_name_or_call(struct sql_parser *p)
{
    struct sql_node *node = leaf(p, SQL_NODE_NAME, p->token.position, NULL);
    do {
        if (node->args.count > 0 && sql_accept(p, "*")) {
            node->kind = SQL_NODE_STAR;
            return node;
        }
        node->is_quoted = p->token.kind == SQL_TOKEN_QUOTED;
        node->text = sql_parse_label(p);
        sql_list_add(p->arena, &node->args, (void *)(uintptr_t)node->text);
    } while (sql_accept(p, "."));
    if (!sql_at(p, "(")) {
        return node;
    }
    const char *schema = node->args.count > 1 ? node->args.items[node->args.count - 2] : "public";
    if (strcmp(schema, "pg_catalog") != 0 && strcmp(schema, "sys_catalog") != 0 &&
        strcmp(schema, "information_schema") != 0 && strcmp(schema, "public") != 0) {
        sql_fail_at(p->arena->context, node->position, SQLSTATE_INVALID_SCHEMA_NAME,
                    "schema \"%s\" does not exist", schema);
        sql_hint(p->arena->context, "All functions are built in. Use the name without a schema.");
    }
    return sql_parse_call(p, node->text, node->position);
}

static const char *const value_keywords[] = {
    "current_date", "current_timestamp", "localtimestamp", "localtime",
    "current_time", "current_user",      "current_role",   "session_user",
    "user",         "current_catalog",   "current_schema"};

bool sql_is_value_keyword(const char *word)
{
    for (size_t i = 0; i < SQL_COUNT(value_keywords); i++) {
        if (strcmp(word, value_keywords[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Parses a keyword such as CURRENT_DATE as a call of the function with that name. */
static struct sql_node *parse_value_keyword(struct sql_parser *p)
{
    for (size_t i = 0; i < SQL_COUNT(value_keywords); i++) {
        if (!sql_at(p, value_keywords[i])) {
            continue;
        }
        struct sql_node *node = leaf(p, SQL_NODE_CALL, sql_advance(p).position, value_keywords[i]);
        if (sql_accept(p, "( )") || !sql_accept(p, "(")) {
            return node;
        }
        struct sql_type_name type = {i == 1 ? SQL_TIMESTAMPTZ : SQL_TIMESTAMP, sql_parse_integer(p),
                                     value_keywords[i]};
        if (i < 1 || i > 2 || type.modifier < 0 || type.modifier > 9) {
            sql_unsupported(p, "this precision");
        }
        sql_expect(p, ")");
        return sql_cast_node(p, node, type, node->position);
    }
    return NULL;
}

static struct sql_node *parse_keyword(struct sql_parser *p)
{
    uint32_t position = p->token.position;
    if (sql_accept(p, "null")) {
        return leaf(p, SQL_NODE_NULL, position, NULL);
    }
    if (sql_at(p, "true") || sql_at(p, "false")) {
        return leaf(p, SQL_NODE_BOOL, position, sql_advance(p).text);
    }
    if (sql_accept(p, "default")) {
        return leaf(p, SQL_NODE_DEFAULT, position, NULL);
    }
    if (sql_accept(p, "case")) {
        return parse_case(p, position);
    }
    if (sql_accept(p, "cast (")) {
        struct sql_node *value = sql_parse_expression(p);
        sql_expect(p, "as");
        struct sql_node *node = sql_cast_node(p, value, sql_parse_type(p), position);
        sql_expect(p, ")");
        return node;
    }
    if (sql_accept(p, "array [")) {
        return parse_items(p, leaf(p, SQL_NODE_ARRAY, position, NULL), "]");
    }
    if (sql_accept(p, "row (")) {
        return parse_items(p, leaf(p, SQL_NODE_ROW, position, NULL), ")");
    }
    if (sql_at(p, "array (") || sql_at(p, "exists (")) {
        struct sql_node *node =
            leaf(p, sql_at(p, "array") ? SQL_NODE_ARRAY : SQL_NODE_EXISTS, position, NULL);
        sql_advance(p);
        sql_parse_subquery(p, node);
        return node;
    }
    if (sql_at(p, "left (") || sql_at(p, "right (")) {
        return parse_name_or_call(p);
    }
    return parse_value_keyword(p);
}

static struct sql_node *parse_atom(struct sql_parser *p)
{
    struct sql_token t = p->token;
    if (t.kind == SQL_TOKEN_NUMBER) {
        return leaf(p, SQL_NODE_NUMBER, t.position, sql_advance(p).text);
    }
    if (t.kind == SQL_TOKEN_STRING) {
        return leaf(p, SQL_NODE_STRING, t.position, sql_advance(p).text);
    }
    if (t.kind == SQL_TOKEN_PARAMETER) {
        return leaf(p, SQL_NODE_PARAMETER, t.position, sql_advance(p).text);
    }
    if (t.kind == SQL_TOKEN_DURATION) {
        struct sql_node *text = leaf(p, SQL_NODE_STRING, t.position, sql_advance(p).text);
        return sql_cast_node(p, text, (struct sql_type_name){SQL_INTERVAL, -1, "interval"},
                             t.position);
    }
    if (sql_at(p, "(")) {
        return sql_parse_parenthesized(p, false);
    }
    struct sql_node *node = t.kind == SQL_TOKEN_WORD ? parse_keyword(p) : NULL;
    if (node != NULL) {
        return node;
    }
    if (!sql_at_name(p)) {
        sql_syntax_error(p);
        return leaf(p, SQL_NODE_NULL, t.position, NULL);
    }
    node = parse_typed_literal(p);
    return node != NULL ? node : parse_name_or_call(p);
}

static struct sql_node *parse_subscript(struct sql_parser *p, struct sql_node *array,
                                        uint32_t position)
{
    struct sql_node *low = sql_at(p, ":") ? leaf(p, SQL_NODE_NUMBER, position, "-2147483648")
                                          : sql_parse_expression(p);
    struct sql_node *node = sql_node_new(p, SQL_NODE_SUBSCRIPT, position, NULL, array, low);
    if (sql_accept(p, ":")) {
        sql_node_add(p, node,
                     sql_at(p, "]") ? leaf(p, SQL_NODE_NUMBER, position, "2147483647")
                                    : sql_parse_expression(p));
    }
    sql_expect(p, "]");
    return node;
}

static struct sql_node *parse_subscripts(struct sql_parser *p, struct sql_node *array,
                                         uint32_t position)
{
    struct sql_node *node = parse_subscript(p, array, position);
    while (sql_accept(p, "[")) {
        node = parse_subscript(p, node, position);
        node->is_chained = true;
    }
    return node;
}

struct sql_node *sql_parse_primary(struct sql_parser *p)
{
    struct sql_node *node = parse_atom(p);
    for (;;) {
        uint32_t position = p->token.position;
        if (sql_accept(p, "::")) {
            node = sql_cast_node(p, node, sql_parse_type(p), position);
        } else if (sql_accept(p, "[")) {
            node = parse_subscripts(p, node, position);
        } else if (sql_accept(p, ".")) {
            bool all = sql_accept(p, "*");
            node = sql_node_new(p, SQL_NODE_FIELD, position, all ? "*" : sql_parse_label(p), node,
                                NULL);
            node->selects_all_fields = all;
        } else {
            return node;
        }
    }
}
