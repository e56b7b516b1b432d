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
    /* The relations and columns that the text names, without duplicates. */
    struct dependency *dependencies;
    size_t dependency_count;
    /* Struct table: all tables that the query reads, directly or through views. */
    struct sql_list tables;
};

/* Normalizes the query at the parser's next token, for a view in 'database'. The user must have the
 * right to run it. 'names' renames its leading columns. Fails with 0A000 if the query has no normal
 * form or reads another database. */
bool sql_normal_query_of(struct sql_arena *a, struct sql_parser at, const char *database,
                         struct sql_list names, struct sql_normal_query *out);

struct sql_renaming {
    const struct table *relation;
    const char *field; /* the column to rename; NULL: the relation itself is renamed */
    const char *name;  /* the new name */
    const struct sql_renaming *next; /* a simultaneous one, of a relation that the view reads */
};

/* Rewrites a view's query for a rename that is not in the catalog yet. The renamed relation may be
 * the view itself. Checks no rights. */
bool sql_normal_query_renamed(struct sql_arena *a, const struct table *view,
                              struct sql_renaming renaming, struct sql_normal_query *out);

/* Appends the normal form of a default, check or index expression, and returns its type. If this
 * release cannot bind the text, as for an index that is recorded but not built, it is appended
 * unchanged and the result is SQL_NONE. */
enum sql_type sql_normal_print_expression(struct sql_arena *a, const struct table *t,
                                          const char *text, struct sql_print_style style,
                                          struct buf *out);

#endif
