/* SPDX-License-Identifier: Apache-2.0 */
/* The normal form of a query or an expression: a text whose meaning depends neither on the session
 * nor on columns that tables gain later. A view stores its query in this form.
 *
 *   written                          normal form
 *   FROM t                           FROM public.t
 *   *, a                             t.a, t.b, t.a
 *   a + 1                            (t.a + 1) AS "?column?"
 *   JOIN u USING (a), NATURAL JOIN   JOIN public.u ON ((t.a = u.a))
 *   ORDER BY alias                   its column, or its number
 *   ts > 'now'                       (t.ts > '2024-01-02 03:04:05+00'::timestamp with time zone)
 *
 * Every item of FROM has a name that no query around it uses. Aliases of joins and of stored
 * columns are gone. Implicit casts, IN and BETWEEN are spelled as PostgreSQL prints them. The normal
 * form of a normal form is the same text.
 *
 * Names are found in the context's catalog. Results are in the arena. */
#ifndef TIDEMARK_SQL_NORMAL_SQL_NORMAL_FORM_H
#define TIDEMARK_SQL_NORMAL_SQL_NORMAL_FORM_H

#include "sql/parser/sql_parser.h"
#include "sql/parser/sql_print.h"
#include "tsdb/catalog/table.h"

struct sql_normal_query {
    const char *text;
    const struct sql_column *columns;
    size_t column_count;
    struct dependency *dependencies; /* each once: what the text names */
    size_t dependency_count;
    struct sql_list tables; /* struct table: all that it reads, also through views */
};

/* Of the query at a parser's next token, for a view in that database. The user must have the right
 * to run it. 'names' replace those of its first columns. Fails with 0A000 if it has no normal form,
 * or reads another database. */
bool sql_normal_query_of(struct sql_arena *a, struct sql_parser at, const char *database,
                         struct sql_list names, struct sql_normal_query *out);

struct sql_renaming {
    const struct table *relation;
    const char *field; /* NULL: the relation itself */
    const char *name;  /* the new one */
};

/* The query of a view as it must be after a renaming that the catalog does not have yet. The renamed
 * relation may be the view. Needs no rights. */
bool sql_normal_query_renamed(struct sql_arena *a, const struct table *view,
                              struct sql_renaming renaming, struct sql_normal_query *out);

/* Appends a default, a check or an expression of an index. A text that this release cannot bind, as
 * in an index that is only recorded, is printed as it is. Returns its type, or else SQL_NONE. */
enum sql_type sql_normal_print_expression(struct sql_arena *a, const struct table *t,
                                          const char *text, struct sql_print_style style,
                                          struct buf *out);

#endif
