/* SPDX-License-Identifier: Apache-2.0 */
/* The rules that the files of the query parser share. */
#ifndef TIDEMARK_SQL_PARSER_GRAMMAR_H
#define TIDEMARK_SQL_PARSER_GRAMMAR_H

#include "sql/parser/sql_parser.h"

/* How tightly operators bind, from the weakest. */
enum sql_precedence {
    SQL_BINDS_OR = 1,
    SQL_BINDS_AND,
    SQL_BINDS_NOT,
    SQL_BINDS_IS,
    SQL_BINDS_COMPARISON,
    SQL_BINDS_LIKE, /* also BETWEEN and IN */
    SQL_BINDS_OTHER,
    SQL_BINDS_SUM,
    SQL_BINDS_PRODUCT,
    SQL_BINDS_POWER,
    SQL_BINDS_ZONE,
    SQL_BINDS_SIGN,
};

/* The word ASOF between an item of FROM that has no alias and a join. */
struct sql_asof_word {
    uint32_t position;
    struct sql_from *item;
    struct sql_from *join;
    struct sql_asof_word *previous;
};

/* Every recursive grammar rule calls this pair. sql_enter() fails when the rules nest too
 * deeply. */
bool sql_enter(struct sql_parser *p);
void sql_leave(struct sql_parser *p);
/* Makes *depth greater than 'child', the depth of a subtree. Fails at the depth limit. */
void sql_deepen(struct sql_parser *p, uint16_t *depth, uint16_t child);

/* An expression whose operators bind at least as tightly as 'weakest'. */
struct sql_node *sql_parse_operand(struct sql_parser *p, enum sql_precedence weakest);
struct sql_node *sql_parse_primary(struct sql_parser *p);
/* A subquery, a row or an expression in parentheses. as_list: one expression is a row too. */
struct sql_node *sql_parse_parenthesized(struct sql_parser *p, bool as_list);
/* A call whose name has been consumed; the next token is its parenthesis. */
struct sql_node *sql_parse_call(struct sql_parser *p, const char *name, uint32_t position);
struct sql_node *sql_cast_node(struct sql_parser *p, struct sql_node *value,
                               struct sql_type_name type, uint32_t position);
/* Parses a query and stores it in node->select. */
void sql_parse_subquery(struct sql_parser *p, struct sql_node *node);
/* Continues a query whose first operand, in parentheses, has been parsed. */
struct sql_select *sql_parse_select_after(struct sql_parser *p, struct sql_select *first);
/* Parses the collation name after COLLATE and ignores it, because all supported collations order by
 * code point. */
void sql_parse_collation(struct sql_parser *p);
/* Keywords such as CURRENT_DATE; 'word' is in lower case. */
bool sql_is_value_keyword(const char *word);
bool sql_at_interval_unit(const struct sql_parser *p);
bool sql_at_select_clause(const struct sql_parser *p);
struct sql_list sql_parse_order(struct sql_parser *p);
struct sql_window *sql_parse_window(struct sql_parser *p);

#endif
