/* SPDX-License-Identifier: Apache-2.0 */
/* Prints syntax trees as text, in the layout of PostgreSQL's pg_get_expr() and pg_get_viewdef().
 *
 * Parsing the text gives a tree of the same meaning. A tree must not have a locking clause, which no
 * stored text has. All functions append to 'out'. */
#ifndef TIDEMARK_SQL_PARSER_SQL_PRINT_H
#define TIDEMARK_SQL_PARSER_SQL_PRINT_H

#include "sql/parser/sql_ast.h"

struct sql_print_style {
    bool pretty;       /* leaves out the parentheses that precedence makes needless */
    bool hides_schema; /* prints public.name as name */
    /* Tests whether an unqualified name resolves to a temporary relation. If NULL, temporary
     * relations are ignored. */
    bool (*finds_temporary)(const struct sql_context *c, const char *name);
    const struct sql_context *context;
};

void sql_print_node(const struct sql_node *node, struct sql_print_style style, struct buf *out);
void sql_print_select(const struct sql_select *select, struct sql_print_style style,
                      struct buf *out);
/* Both parse a stored text first. After an error, which is in the arena's context, they print
 * nothing. */
void sql_reprint_expressions(struct sql_arena *a, const char *text, struct sql_print_style style,
                             struct buf *out);
void sql_reprint_select(struct sql_arena *a, const char *text, struct sql_print_style style,
                        struct buf *out);

/* Prints a type name as PostgreSQL's format_type() does. */
void sql_print_type(enum sql_type type, int32_t modifier, struct buf *out);
void sql_print_string(const char *text, struct buf *out);
/* Prints a list of names as "a, b". */
void sql_print_names(struct sql_list names, struct buf *out);

#endif
