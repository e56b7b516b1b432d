/* SPDX-License-Identifier: Apache-2.0 */
/* Describes relations, constraints and indexes as PostgreSQL does, for the tables and functions of
 * the system catalog and for SHOW CREATE. Results are in the arena, whose context has the catalog.
 * The functions that print append to 'out'. */
#ifndef TIDEMARK_SQL_DESCRIBE_SQL_DESCRIBE_H
#define TIDEMARK_SQL_DESCRIBE_SQL_DESCRIBE_H

#include "sql/catalog/sql_class.h"
#include "sql/normal/sql_normal_form.h"

enum {
    SQL_OID_PG_ATTRDEF = 2604,
    SQL_OID_PG_CONSTRAINT = 2606,
    SQL_OID_PG_NAMESPACE = 2615,
    SQL_OID_PG_REWRITE = 2618,
};

/* PostgreSQL's default comment on the schema public. With any other, pg_dump would write a COMMENT
 * statement. */
#define SQL_PUBLIC_COMMENT "standard public schema"

/* Returns a print style that qualifies names with the schema public unless search_path includes
 * it. */
struct sql_print_style sql_describe_style(const struct sql_context *c, bool pretty);

/* --- relations --- */

size_t sql_describe_width(struct sql_arena *a, const struct sql_class *k);
/* Returns the relation's columns in order. The first has attnum 1. */
const struct sql_attribute *sql_describe_attributes(struct sql_arena *a, const struct sql_class *k,
                                                    size_t *count);
/* Returns a view's query as pg_get_viewdef() prints it, or NULL if 'k' is not a stored view. */
const char *sql_describe_view(struct sql_arena *a, const struct sql_class *k, bool pretty);
/* Whether a sequence is that of an identity column. */
bool sql_describe_is_identity(const struct catalog *catalog, const struct table *sequence);
/* Returns pg_class.reloptions as "name=value" strings: the properties of a time-series table that
 * its columns do not show. CREATE TABLE accepts them in WITH. */
struct sql_list sql_describe_options(struct sql_arena *a, const struct table *t);
/* Returns the option retention_start as text that does not depend on session settings, or NULL if
 * it is not set. */
const char *sql_describe_retention_start(struct sql_arena *a, const struct table *t);
/* Like sql_describe_retention_start(), for the option start_offset of a materialized view. */
const char *sql_describe_start_offset(struct sql_arena *a, const struct table *t);
const char *sql_describe_offset(struct sql_arena *a, const struct rollup_offset *offset);

/* --- constraints and indexes --- */

/* Appends the constraint's definition as pg_get_constraintdef() prints it. */
void sql_describe_constraint(struct sql_arena *a, const struct sql_constraint *k,
                             struct sql_print_style style, struct buf *out);
/* These return the SQL keywords for a constraint kind, such as "PRIMARY KEY", and for a referential
 * action, such as "NO ACTION". A plain index has no keywords. */
const char *sql_describe_kind(enum constraint_kind kind);
const char *sql_describe_action(enum referential_action action);

struct sql_index_item {
    const char *field;      /* column name; NULL if the item is an expression */
    const char *expression; /* the expression's stored SQL text */
    const char *label;
    bool is_call;
    const char *operator_class; /* may be NULL */
    bool descending;
    bool nulls_first;
};

struct sql_index {
    struct sql_constraint constraint;
    const char *method;
    struct sql_list items; /* struct sql_index_item */
    const char *predicate; /* stored SQL text of the WHERE clause; may be NULL */
};

struct sql_index sql_index_of(struct sql_arena *a, const struct sql_constraint *k);
struct sql_index sql_index_of_class(struct sql_arena *a, const struct sql_class *k);
/* The stored text of the WHERE clause of an index; NULL: it has none. */
const char *sql_index_condition(struct sql_arena *a, const struct constraint *k);
/* Appends the index's column or expression at 'place', without its sort order. Returns its type. */
enum sql_type sql_index_print_item(struct sql_arena *a, const struct sql_index *index, size_t place,
                                   struct sql_print_style style, struct buf *out);
/* Appends the index definition as pg_get_indexdef() prints it. 'schema' qualifies the table name,
 * unless it is NULL. */
void sql_index_print(struct sql_arena *a, const struct sql_index *index, const char *schema,
                     struct sql_print_style style, struct buf *out);

#endif
