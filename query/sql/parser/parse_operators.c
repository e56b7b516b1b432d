/* SPDX-License-Identifier: Apache-2.0 */
/* The operators of expressions, parsed by precedence climbing. */
#include <stdio.h>

#include "sql/parser/grammar.h"

static unsigned operator_precedence(const char *name)
{
    static const struct {
        const char *name;
        enum sql_precedence precedence;
    } known[] = {
        {"=", SQL_BINDS_COMPARISON},  {"<", SQL_BINDS_COMPARISON},  {">", SQL_BINDS_COMPARISON},
        {"<=", SQL_BINDS_COMPARISON}, {">=", SQL_BINDS_COMPARISON}, {"<>", SQL_BINDS_COMPARISON},
        {"+", SQL_BINDS_SUM},         {"-", SQL_BINDS_SUM},         {"*", SQL_BINDS_PRODUCT},
        {"/", SQL_BINDS_PRODUCT},     {"%", SQL_BINDS_PRODUCT},     {"^", SQL_BINDS_POWER},
    };
    for (size_t i = 0; i < SQL_COUNT(known); i++) {
        if (strcmp(name, known[i].name) == 0) {
            return known[i].precedence;
        }
    }
    return SQL_BINDS_OTHER;
}

/* Returns the precedence of the infix or postfix operator at the next token, or 0 if there is
 * none. */
static unsigned next_precedence(const struct sql_parser *p)
{
    static const struct {
        const char *words;
        enum sql_precedence precedence;
    } known[] = {
        {"or", SQL_BINDS_OR},
        {"and", SQL_BINDS_AND},
        {"is", SQL_BINDS_IS},
        {"isnull", SQL_BINDS_IS},
        {"notnull", SQL_BINDS_IS},
        {"between", SQL_BINDS_LIKE},
        {"in", SQL_BINDS_LIKE},
        {"like", SQL_BINDS_LIKE},
        {"ilike", SQL_BINDS_LIKE},
        {"similar to", SQL_BINDS_LIKE},
        {"not between", SQL_BINDS_LIKE},
        {"not in", SQL_BINDS_LIKE},
        {"not like", SQL_BINDS_LIKE},
        {"not ilike", SQL_BINDS_LIKE},
        {"not similar", SQL_BINDS_LIKE},
        {"operator (", SQL_BINDS_OTHER},
        {"at time zone", SQL_BINDS_ZONE},
        {"collate", SQL_BINDS_ZONE},
        {"overlaps", SQL_BINDS_LIKE},
    };
    if (p->token.kind == SQL_TOKEN_OPERATOR) {
        return operator_precedence(p->token.text);
    }
    for (size_t i = 0; i < SQL_COUNT(known) && p->token.kind == SQL_TOKEN_WORD; i++) {
        if (sql_at(p, known[i].words)) {
            return known[i].precedence;
        }
    }
    return 0;
}

static struct sql_node *negate_if(struct sql_parser *p, bool negated, struct sql_node *node)
{
    return negated ? sql_node_new(p, SQL_NODE_NOT, node->position, NULL, node, NULL) : node;
}

/* Builds an IS [NOT] test. node->flag records the NOT for the binder, because for a row value IS
 * NOT NULL is not the negation of IS NULL. */
static struct sql_node *test_node(struct sql_parser *p, struct sql_node *value, const char *text,
                                  bool negated, uint32_t position)
{
    struct sql_node *node = sql_node_new(p, SQL_NODE_IS, position, text, value, NULL);
    node->is_negated = negated;
    return negate_if(p, negated, node);
}

static struct sql_node *parse_is(struct sql_parser *p, struct sql_node *left, uint32_t position)
{
    if (!sql_accept(p, "is")) {
        bool negated = strcmp(sql_advance(p).text, "notnull") == 0;
        return test_node(p, left, "null", negated, position);
    }
    bool negated = sql_accept(p, "not");
    if (sql_accept(p, "distinct from")) {
        struct sql_node *right = sql_parse_operand(p, SQL_BINDS_COMPARISON);
        return negate_if(p, negated,
                         sql_node_new(p, SQL_NODE_DISTINCT, position, NULL, left, right));
    }
    if (sql_at(p, "normalized") || sql_at(p, "document") || sql_at(p, "json")) {
        sql_unsupported(p, "this test");
    }
    if (!sql_at(p, "null") && !sql_at(p, "true") && !sql_at(p, "false") && !sql_at(p, "unknown")) {
        sql_syntax_error(p);
    }
    return test_node(p, left, sql_advance(p).text, negated, position);
}

/* Makes a parenthesized query or expression the right side of a quantified comparison. */
static void set_quantified_source(struct sql_parser *p, struct sql_node *node,
                                  struct sql_node *source)
{
    if (source->kind == SQL_NODE_SUBQUERY) {
        node->select = source->select;
        sql_deepen(p, &node->depth, source->depth);
    } else {
        sql_node_add(p, node, source);
    }
}

static struct sql_node *parse_in(struct sql_parser *p, struct sql_node *left, uint32_t position)
{
    if (!sql_at(p, "(")) {
        sql_syntax_error(p);
    }
    struct sql_node *list = sql_parse_parenthesized(p, true);
    if (list->kind == SQL_NODE_SUBQUERY) {
        struct sql_node *node = sql_node_new(p, SQL_NODE_QUANTIFIED, position, "=", left, NULL);
        set_quantified_source(p, node, list);
        return node;
    }
    struct sql_node *node = sql_node_new(p, SQL_NODE_IN, position, NULL, left, NULL);
    for (uint32_t i = 0; i < list->args.count; i++) {
        sql_node_add(p, node, list->args.items[i]);
    }
    return node;
}

static struct sql_node *parse_right_side(struct sql_parser *p, struct sql_node *left,
                                         const char *name, uint32_t position, unsigned precedence)
{
    bool all = sql_at(p, "all (");
    if (!all && !sql_at(p, "any (") && !sql_at(p, "some (")) {
        struct sql_node *right = sql_parse_operand(p, (enum sql_precedence)(precedence + 1));
        if (precedence == SQL_BINDS_LIKE && sql_accept(p, "escape")) {
            right = sql_node_new(p, SQL_NODE_CALL, position, "like_escape", right,
                                 sql_parse_operand(p, SQL_BINDS_OTHER));
        }
        return sql_node_new(p, SQL_NODE_OPERATOR, position, name, left, right);
    }
    sql_advance(p);
    struct sql_node *node = sql_node_new(p, SQL_NODE_QUANTIFIED, position, name, left, NULL);
    node->is_for_all = all;
    set_quantified_source(p, node, sql_parse_parenthesized(p, false));
    return node;
}

static struct sql_node *parse_overlaps(struct sql_parser *p, struct sql_node *left,
                                       uint32_t position)
{
    const struct sql_node *periods[] = {left, sql_parse_operand(p, SQL_BINDS_SIGN)};
    struct sql_node *call = sql_node_new(p, SQL_NODE_CALL, position, "overlaps", NULL, NULL);
    for (size_t i = 0; i < SQL_COUNT(periods); i++) {
        if (periods[i]->kind != SQL_NODE_ROW || periods[i]->args.count != 2) {
            sql_fail_at(p->arena->context, periods[i]->position, SQLSTATE_SYNTAX_ERROR,
                        "each side of OVERLAPS must be a row of two values");
            break;
        }
        sql_node_add(p, call, periods[i]->args.items[0]);
        sql_node_add(p, call, periods[i]->args.items[1]);
    }
    return call;
}

static struct sql_node *parse_predicate(struct sql_parser *p, struct sql_node *left,
                                        uint32_t position)
{
    bool negated = sql_accept(p, "not");
    if (sql_accept(p, "in")) {
        return negate_if(p, negated, parse_in(p, left, position));
    }
    if (sql_accept(p, "like")) {
        return parse_right_side(p, left, negated ? "!~~" : "~~", position, SQL_BINDS_LIKE);
    }
    if (sql_accept(p, "ilike")) {
        return parse_right_side(p, left, negated ? "!~~*" : "~~*", position, SQL_BINDS_LIKE);
    }
    if (sql_accept(p, "similar to")) {
        struct sql_node *pattern = sql_node_new(p, SQL_NODE_CALL, position, "similar_to_escape",
                                                sql_parse_operand(p, SQL_BINDS_OTHER), NULL);
        if (sql_accept(p, "escape")) {
            sql_node_add(p, pattern, sql_parse_operand(p, SQL_BINDS_OTHER));
        }
        return sql_node_new(p, SQL_NODE_OPERATOR, position, negated ? "!~" : "~", left, pattern);
    }
    if (sql_accept(p, "overlaps")) {
        return parse_overlaps(p, left, position);
    }
    sql_expect(p, "between");
    bool symmetric = !sql_accept(p, "asymmetric") && sql_accept(p, "symmetric");
    struct sql_node *node = sql_node_new(p, SQL_NODE_BETWEEN, position, NULL, left,
                                         sql_parse_operand(p, SQL_BINDS_OTHER));
    node->is_symmetric = symmetric;
    sql_expect(p, "and");
    sql_node_add(p, node, sql_parse_operand(p, SQL_BINDS_OTHER));
    return negate_if(p, negated, node);
}

static const char *parse_operator_name(struct sql_parser *p)
{
    if (!sql_accept(p, "operator (")) {
        return sql_advance(p).text;
    }
    (void)sql_accept(p, "pg_catalog .");
    if (p->token.kind != SQL_TOKEN_OPERATOR) {
        sql_syntax_error(p);
    }
    const char *name = sql_advance(p).text;
    sql_expect(p, ")");
    return name;
}

void sql_parse_collation(struct sql_parser *p)
{
    static const char *const known[] = {"default", "C", "POSIX", "ucs_basic", "C.UTF-8", "C.utf8"};
    (void)sql_accept(p, "pg_catalog .");
    for (size_t i = 0; i < SQL_COUNT(known); i++) {
        if (strcmp(p->token.text, known[i]) == 0) {
            sql_parse_label(p);
            return;
        }
    }
    sql_unsupported(p, "a collation other than \"C\"");
}

static struct sql_node *parse_infix(struct sql_parser *p, struct sql_node *left,
                                    unsigned precedence)
{
    uint32_t position = p->token.position;
    if (precedence == SQL_BINDS_OR || precedence == SQL_BINDS_AND) {
        enum sql_node_kind kind = precedence == SQL_BINDS_OR ? SQL_NODE_OR : SQL_NODE_AND;
        sql_advance(p);
        struct sql_node *node =
            left->kind == kind ? left : sql_node_new(p, kind, position, NULL, left, NULL);
        sql_node_add(p, node, sql_parse_operand(p, (enum sql_precedence)(precedence + 1)));
        return node;
    }
    if (precedence == SQL_BINDS_IS) {
        return parse_is(p, left, position);
    }
    if (precedence == SQL_BINDS_LIKE) {
        return parse_predicate(p, left, position);
    }
    if (sql_accept(p, "at time zone")) {
        return sql_node_new(p, SQL_NODE_CALL, position, "timezone",
                            sql_parse_operand(p, SQL_BINDS_SIGN), left);
    }
    if (sql_accept(p, "collate")) {
        sql_parse_collation(p);
        return left;
    }
    struct sql_node *node = parse_right_side(p, left, parse_operator_name(p), position, precedence);
    if (node->kind == SQL_NODE_OPERATOR && precedence == SQL_BINDS_COMPARISON &&
        next_precedence(p) == SQL_BINDS_COMPARISON) {
        sql_syntax_error(p);
    }
    return node;
}

static struct sql_node *parse_prefix(struct sql_parser *p)
{
    uint32_t position = p->token.position;
    if (sql_accept(p, "not")) {
        return sql_node_new(p, SQL_NODE_NOT, position, NULL, sql_parse_operand(p, SQL_BINDS_NOT),
                            NULL);
    }
    if (p->token.kind != SQL_TOKEN_OPERATOR) {
        return sql_parse_primary(p);
    }
    unsigned precedence = operator_precedence(p->token.text);
    if (precedence != SQL_BINDS_SUM && precedence != SQL_BINDS_OTHER) {
        sql_syntax_error(p);
    }
    const char *name = sql_advance(p).text;
    struct sql_node *operand =
        sql_parse_operand(p, precedence == SQL_BINDS_SUM ? SQL_BINDS_SIGN : SQL_BINDS_SUM);
    if (strcmp(name, "-") == 0 && operand->kind == SQL_NODE_NUMBER && operand->text[0] != '-') {
        size_t size = strlen(operand->text) + 2;
        char *text = sql_take(p->arena, size);
        (void)snprintf(text, size, "-%s", operand->text);
        operand->text = text;
        operand->position = position;
        return operand;
    }
    return sql_node_new(p, SQL_NODE_OPERATOR, position, name, operand, NULL);
}

struct sql_node *sql_parse_operand(struct sql_parser *p, enum sql_precedence weakest)
{
    if (!sql_enter(p)) {
        return sql_node_new(p, SQL_NODE_NULL, p->token.position, NULL, NULL, NULL);
    }
    struct sql_node *left = parse_prefix(p);
    for (unsigned next = next_precedence(p); next >= weakest && !sql_failed(p->arena->context);
         next = next_precedence(p)) {
        left = parse_infix(p, left, next);
    }
    sql_leave(p);
    return left;
}

struct sql_node *sql_parse_expression(struct sql_parser *p)
{
    return sql_parse_operand(p, SQL_BINDS_OR);
}

struct sql_list sql_parse_expressions(struct sql_parser *p)
{
    struct sql_list list = {0};
    do {
        sql_list_add(p->arena, &list, sql_parse_expression(p));
    } while (sql_accept(p, ","));
    return list;
}
