/* SPDX-License-Identifier: Apache-2.0 */
/* The expressions that a table stores as text: defaults, checks, and those of indexes.
 *
 * A stored text has the names and quoted literals of the normal form (normal/sql_normal_form.h),
 * and keeps the user's operators. It means the same in every session:
 *
 *   written                     stored
 *   t.a > 0 -- note             (a > 0)
 *   'now'                       '2024-01-02 03:04:05+00'::timestamp with time zone
 *   nextval('public.s')         nextval('s'::regclass)
 *
 * A column has its plain name. A quoted literal has its type, and a form that no setting affects.
 * A sequence is named as its own database sees it. An operator at the top has one pair of
 * parentheses around it. Storing a stored text leaves it as it is. */
#ifndef TIDEMARK_SQL_TABLES_SQL_EXPRESSION_TEXT_H
#define TIDEMARK_SQL_TABLES_SQL_EXPRESSION_TEXT_H

#include "sql/parser/sql_parser.h"
#include "tsdb/catalog/table.h"

/* A parsed expression and its source text. */
struct sql_fragment {
    struct sql_node *node; /* NULL: there is no expression */
    struct bytes text; /* the source text up to the expression's end; node positions refer to it */
    uint32_t start;    /* the offset of the expression's first token */
};

struct sql_fragment sql_parse_fragment(struct sql_parser *p);
/* Parses a stored expression, borrowing 'text'. NULL gives an empty fragment. */
struct sql_fragment sql_fragment_of(struct sql_arena *a, const char *text);
/* Parses a stored default for use by a table in 'database'. A temporary sequence cannot shadow the
 * default's sequence. A permanent table in another database uses that database's sequence of the
 * same name. */
struct sql_fragment sql_fragment_of_default(struct sql_arena *a, const struct declared_field *field,
                                            const char *database);
/* Whether the expression is absent, NULL, or a cast of NULL. */
bool sql_fragment_is_null(struct sql_fragment f);

enum sql_expression_use {
    SQL_USE_DEFAULT,
    SQL_USE_CHECK,
    SQL_USE_INDEX,
    SQL_USE_PREDICATE, /* the WHERE clause of a partial index */
    SQL_USE_TRANSFORM, /* the USING clause of ALTER COLUMN TYPE */
};

struct sql_stored_expression {
    const char *text;
    enum sql_type type; /* before any conversion */
    bool is_volatile;
    /* The result depends only on the row, not on the clock, a setting or the catalog. */
    bool is_immutable;
    struct sql_list fields; /* the distinct names of the columns that the expression reads */
    uint64_t sequence_id;   /* the sequence that a default uses; 0: none */
};

/* Checks an expression over the fields of 't', which may be an unfinished draft, and produces its
 * stored form. An untyped literal gets the type 'wanted', unless that is SQL_NONE. Results are in
 * the arena. */
bool sql_expression_store(struct sql_arena *a, const struct table *t, enum sql_expression_use use,
                          struct sql_fragment f, enum sql_type wanted,
                          struct sql_stored_expression *out);

/* Returns the text of a stored expression with the column 'from' renamed to 'to'. */
const char *sql_fragment_rename(struct sql_arena *a, struct sql_fragment f, const char *from,
                                const char *to);
/* Returns the stored default 'text' with its sequence reference replaced by 'sequence'. */
const char *sql_default_with_sequence(struct sql_arena *a, const char *text, const char *sequence);
/* Returns the text by which a default of 't' refers to 'sequence'. */
const char *sql_sequence_text(struct sql_arena *a, const struct table *t,
                              const struct table *sequence);

#endif
