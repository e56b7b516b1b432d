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
    uint32_t select_position;   /* of the only SELECT that may have it */
    struct sql_table_name name; /* its name is NULL without the clause */
    bool is_temporary;
    struct sql_select *select;
};

struct sql_parser {
    struct sql_arena *arena; /* holds the trees and the texts of tokens */
    struct bytes text;
    struct sql_token token; /* the next token. To backtrack, restore a copy of the parser. */
    uint32_t previous_end;  /* the offset after the last token that was consumed */
    uint16_t nesting;       /* of the rules that are running */
    uint16_t deepest;       /* of the trees built in the current query */
    struct sql_asof_word *asof_words; /* the last one that may be an alias */
    struct sql_into *into;            /* NULL: no SELECT may have that clause */
    const char *warning;              /* for the client, when this statement runs; may be NULL */
    bool has_asof_alias; /* in this statement, one was taken so where an ASOF join could be meant */
    /* For with_order.h: */
    struct sql_table_use *table_uses; /* the last one */
    bool records_table_uses;
    bool keeps_with_order; /* set by the reader of a stored query */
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
struct sql_list sql_parse_names(struct sql_parser *p); /* (a, b): strings */
struct sql_table_name sql_parse_table_name(struct sql_parser *p);
/* Does not fail for a name that is no type: see struct sql_type_name. */
struct sql_type_name sql_parse_type(struct sql_parser *p);
struct sql_node *sql_parse_expression(struct sql_parser *p);
struct sql_list sql_parse_expressions(struct sql_parser *p); /* a, b: struct sql_node */
struct sql_target *sql_parse_target(struct sql_parser *p);   /* an item of a select list */
struct sql_from *sql_parse_from(struct sql_parser *p);       /* what follows FROM */
struct sql_select *sql_parse_select(struct sql_parser *p);
/* Decides whether "t asof JOIN u" in s->from has an alias. A caller of sql_parse_from() calls it
 * with all expressions that see those tables. s->position is before them. */
void sql_settle_asof(struct sql_parser *p, const struct sql_select *s);

/* --- WITH at the top of a statement --- */

struct sql_with_clause {
    struct sql_list items; /* struct sql_with; none: there is no such clause */
    bool recursive;
    uint16_t depth;
};

bool sql_at_change(const struct sql_parser *p); /* INSERT, UPDATE or DELETE */
/* Parses what an item has in its parentheses. */
typedef void sql_with_body_parser(struct sql_parser *p, struct sql_with *item);
/* 'parse_body' NULL: each item is a query. */
struct sql_with_clause sql_parse_with(struct sql_parser *p, sql_with_body_parser *parse_body);
/* The query that follows a clause of queries. */
struct sql_select *sql_parse_select_with(struct sql_parser *p, struct sql_with_clause with);

/* --- building trees --- */

/* A node with up to two arguments; NULL arguments are left out. */
struct sql_node *sql_node_new(struct sql_parser *p, enum sql_node_kind kind, uint32_t position,
                              const char *text, struct sql_node *first, struct sql_node *second);
void sql_node_add(struct sql_parser *p, struct sql_node *node, struct sql_node *argument);
/* SELECT values..., to bind and evaluate expressions outside a query. */
struct sql_select *sql_select_of(struct sql_arena *a, struct sql_list values);

#endif
