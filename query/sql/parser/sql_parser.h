/* SPDX-License-Identifier: Apache-2.0 */
/* A recursive-descent parser for queries, and the toolkit for parsers of other statements.
 *
 * After the first error the parser sees only the end of the text, and every function returns a
 * harmless placeholder, never NULL. A rule therefore needs no error handling of its own, as long
 * as each of its loops ends at the end of the text. No tree is deeper than SQL_LIMIT_DEPTH, so
 * later stages may recurse. */
#ifndef TIDEMARK_SQL_PARSER_SQL_PARSER_H
#define TIDEMARK_SQL_PARSER_SQL_PARSER_H

#include "sql/parser/sql_ast.h"
#include "sql/parser/sql_lexer.h"

struct sql_asof_word;
struct sql_table_use;

/* The clause of SELECT INTO. */
struct sql_into {
    uint32_t select_position;   /* text position of the only SELECT that may have an INTO clause */
    struct sql_table_name name; /* name.name is NULL if there is no INTO clause */
    bool is_temporary;
    struct sql_select *select;
};

struct sql_parser {
    struct sql_arena *arena; /* holds the trees and the texts of tokens */
    struct bytes text;
    struct sql_token token; /* the next token. To backtrack, restore a copy of the parser. */
    uint32_t previous_end;  /* the offset after the last token that was consumed */
    uint16_t nesting;       /* current recursion depth of the grammar rules */
    uint16_t deepest;       /* greatest depth of the trees built in the current query */
    /* The ASOF words that may turn out to be aliases, newest first. */
    struct sql_asof_word *asof_words;
    struct sql_into *into; /* NULL: SELECT INTO is not allowed */
    const char *warning;   /* for the client, when this statement runs; may be NULL */
    /* This statement has an ASOF that was read as an alias but could have meant a join. */
    bool has_asof_alias;
    /* For with_order.h: */
    struct sql_table_use *table_uses; /* the recorded table references, newest first */
    bool records_table_uses;
    /* Do not reorder WITH RECURSIVE queries; set when a stored query is parsed. */
    bool keeps_with_order;
};

/* Borrows 'text'. Fails if it is too long or not UTF-8. */
void sql_parser_init(struct sql_parser *p, struct sql_arena *a, struct bytes text);

/* --- tokens. 'words' is one or more keywords in lower case, symbols or operators, separated by
 * single blanks: "if not exists", "(". --- */

struct sql_token sql_advance(struct sql_parser *p); /* returns the consumed token */
struct sql_token sql_peek_second(const struct sql_parser *p);
bool sql_at(const struct sql_parser *p, const char *words);
bool sql_accept(struct sql_parser *p, const char *words); /* consumes all words or none */
void sql_expect(struct sql_parser *p, const char *words);
bool sql_at_name(const struct sql_parser *p);
bool sql_at_query(const struct sql_parser *p); /* SELECT, WITH, VALUES or TABLE, also after ( */

/* Fails with 42601, or with 0A000 "<what> is not supported", at the next token. */
void sql_syntax_error(struct sql_parser *p);
void sql_unsupported(struct sql_parser *p, const char *what);

/* --- rules --- */

const char *sql_parse_name(struct sql_parser *p);  /* not a reserved word */
const char *sql_parse_label(struct sql_parser *p); /* any word */
const char *sql_parse_string(struct sql_parser *p);
int32_t sql_parse_integer(struct sql_parser *p);       /* with an optional sign */
struct sql_list sql_parse_names(struct sql_parser *p); /* parses "(a, b)" into a list of strings */
struct sql_table_name sql_parse_table_name(struct sql_parser *p);
/* An unknown type name is not an error. The result then has the type SQL_NONE. */
struct sql_type_name sql_parse_type(struct sql_parser *p);
struct sql_node *sql_parse_expression(struct sql_parser *p);
/* Parses "a, b" into a list of struct sql_node. */
struct sql_list sql_parse_expressions(struct sql_parser *p);
struct sql_target *sql_parse_target(struct sql_parser *p); /* an item of a select list */
struct sql_from *sql_parse_from(struct sql_parser *p);     /* what follows FROM */
struct sql_select *sql_parse_select(struct sql_parser *p);
/* Decides whether "asof" in "t asof JOIN u" within s->from is an alias or a join keyword. Call it
 * after sql_parse_from(), when 's' holds all expressions that can refer to those tables.
 * s->position must precede the tables. */
void sql_settle_asof(struct sql_parser *p, const struct sql_select *s);

/* --- WITH at the top of a statement --- */

struct sql_with_clause {
    struct sql_list items; /* struct sql_with; empty if there is no WITH clause */
    bool recursive;
    uint16_t depth;
};

bool sql_at_change(const struct sql_parser *p); /* INSERT, UPDATE or DELETE */
/* Parses the parenthesized body of a WITH item. */
typedef void sql_with_body_parser(struct sql_parser *p, struct sql_with *item);
/* If 'parse_body' is NULL, the body of each item must be a query. */
struct sql_with_clause sql_parse_with(struct sql_parser *p, sql_with_body_parser *parse_body);
/* Parses the query that follows an already parsed WITH clause, whose items must all be queries. */
struct sql_select *sql_parse_select_with(struct sql_parser *p, struct sql_with_clause with);

/* --- building trees --- */

/* A node with up to two arguments; NULL arguments are left out. */
struct sql_node *sql_node_new(struct sql_parser *p, enum sql_node_kind kind, uint32_t position,
                              const char *text, struct sql_node *first, struct sql_node *second);
void sql_node_add(struct sql_parser *p, struct sql_node *node, struct sql_node *argument);
/* Builds the tree of "SELECT values...", so that expressions can be bound and evaluated outside a
 * query. */
struct sql_select *sql_select_of(struct sql_arena *a, struct sql_list values);

#endif
