/* SPDX-License-Identifier: Apache-2.0 */
/* State and helpers shared by the expression printer and the query printer. */
#ifndef TIDEMARK_SQL_PARSER_PRINTER_H
#define TIDEMARK_SQL_PARSER_PRINTER_H

#include "sql/parser/sql_lexer.h"
#include "sql/parser/sql_print.h"

/* The WITH clauses around the query that is being printed. */
struct sql_print_scope {
    const struct sql_print_scope *parent;
    struct sql_list with;
};

/* Passed by value, so that a changed indentation or scope applies only to the subtree being
 * printed. */
struct sql_printer {
    struct buf *out;
    struct sql_print_style style;
    size_t indent;
    const struct sql_print_scope *scope;
};

static inline void sql_emit(struct sql_printer p, const char *text)
{
    buf_put_bytes(p.out, bytes_str(text));
}

static inline void sql_emit_name(struct sql_printer p, const char *name)
{
    sql_quote_name(bytes_str(name), p.out);
}

/* Starts a new line, indents it to 'column' and appends 'text'. */
void sql_emit_line(struct sql_printer p, size_t column, const char *text);
void sql_emit_node(struct sql_printer p, const struct sql_node *node);
void sql_emit_nodes(struct sql_printer p, struct sql_list nodes, const char *separator);
void sql_emit_type(struct sql_printer p, const struct sql_type_name *type);
void sql_emit_order(struct sql_printer p, struct sql_list order);
void sql_emit_window(struct sql_printer p, const struct sql_window *w);
void sql_emit_select(struct sql_printer p, const struct sql_select *s);
void sql_emit_subquery(struct sql_printer p, const struct sql_select *s); /* in parentheses */

#endif
