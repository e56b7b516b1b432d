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

/* An expression and its tokens. */
struct sql_fragment {
    struct sql_node *node; /* NULL: there is none */
    struct bytes text;     /* up to its end; the positions of the nodes count in it */
    uint32_t start;        /* the offset of its first token */
};

struct sql_fragment sql_parse_fragment(struct sql_parser *p);
/* Of a stored text, which it borrows. NULL gives none. */
struct sql_fragment sql_fragment_of(struct sql_arena *a, const char *text);
/* Of a stored default, for a table of that database. No temporary sequence can hide its own. A permanent
 * table of another database gets that database's sequence of the same name. */
struct sql_fragment sql_fragment_of_default(struct sql_arena *a, const struct declared_field *field,
                                            const char *database);
/* Whether it is missing, NULL, or a cast of NULL. */
bool sql_fragment_is_null(struct sql_fragment f);

enum sql_expression_use {
    SQL_USE_DEFAULT,
    SQL_USE_CHECK,
    SQL_USE_INDEX,
    SQL_USE_PREDICATE, /* of an index */
    SQL_USE_TRANSFORM, /* the USING of a change of type */
};

struct sql_stored_expression {
    const char *text;
    enum sql_type type; /* before any conversion */
    bool is_volatile;
    bool is_immutable; /* it depends on the row alone: not on the clock, a setting or the catalog */
    struct sql_list fields; /* the names of those that it reads, each once */
    uint64_t sequence_id;   /* of the sequence that a default names; 0: none */
};

/* Checks an expression over the fields of 't', which need not be finished. A literal that has no
 * type otherwise gets the type 'wanted', unless that is SQL_NONE. Results are in the arena. */
bool sql_expression_store(struct sql_arena *a, const struct table *t, enum sql_expression_use use,
                          struct sql_fragment f, enum sql_type wanted,
                          struct sql_stored_expression *out);

/* The text of a stored expression, with the column 'from' under the name 'to'. */
const char *sql_fragment_rename(struct sql_arena *a, struct sql_fragment f, const char *from,
                                const char *to);
/* A stored default that names its sequence by another text. */
const char *sql_default_with_sequence(struct sql_arena *a, const char *text, const char *sequence);
/* That text for a sequence in a default of 't'. */
const char *sql_sequence_text(struct sql_arena *a, const struct table *t,
                              const struct table *sequence);

#endif
