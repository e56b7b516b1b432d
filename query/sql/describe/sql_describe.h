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

/* PostgreSQL's. pg_dump writes a COMMENT for the schema if it finds any other. */
#define SQL_PUBLIC_COMMENT "standard public schema"

/* It prints the schema public unless search_path has it. */
struct sql_print_style sql_describe_style(const struct sql_context *c, bool pretty);

/* --- relations --- */

size_t sql_describe_width(struct sql_arena *a, const struct sql_class *k);
/* The attnum of the first is 1. */
const struct sql_attribute *sql_describe_attributes(struct sql_arena *a, const struct sql_class *k,
                                                    size_t *count);
/* As pg_get_viewdef(). NULL: it is no stored view. */
const char *sql_describe_view(struct sql_arena *a, const struct sql_class *k, bool pretty);
/* Whether a sequence is that of an identity column. */
bool sql_describe_is_identity(const struct catalog *catalog, const struct table *sequence);
/* pg_class.reloptions, as strings "name=value": what the columns of a time-series table do not
 * show. CREATE TABLE takes them in WITH. */
struct sql_list sql_describe_options(struct sql_arena *a, const struct table *t);
/* The value of the option retention_start, whatever the session's settings. NULL: there is none. */
const char *sql_describe_retention_start(struct sql_arena *a, const struct table *t);
/* The same of the option start_offset of a materialized view. */
const char *sql_describe_start_offset(struct sql_arena *a, const struct table *t);
const char *sql_describe_offset(struct sql_arena *a, const struct rollup_offset *offset);

/* --- constraints and indexes --- */

/* As pg_get_constraintdef(). */
void sql_describe_constraint(struct sql_arena *a, const struct sql_constraint *k,
                             struct sql_print_style style, struct buf *out);
/* "PRIMARY KEY", of what is not only an index; and "NO ACTION". */
const char *sql_describe_kind(enum constraint_kind kind);
const char *sql_describe_action(enum referential_action action);

struct sql_index_item {
    const char *field;      /* NULL: it is an expression */
    const char *expression; /* a stored text */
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
    const char *predicate; /* a stored text; may be NULL */
};

struct sql_index sql_index_of(struct sql_arena *a, const struct sql_constraint *k);
struct sql_index sql_index_of_class(struct sql_arena *a, const struct sql_class *k);
/* The stored text of the WHERE clause of an index; NULL: it has none. */
const char *sql_index_condition(struct sql_arena *a, const struct constraint *k);
/* Without its order. Returns its type. */
enum sql_type sql_index_print_item(struct sql_arena *a, const struct sql_index *index, size_t place,
                                   struct sql_print_style style, struct buf *out);
/* As pg_get_indexdef(). 'schema' is that of the table; NULL: none is printed. */
void sql_index_print(struct sql_arena *a, const struct sql_index *index, const char *schema,
                     struct sql_print_style style, struct buf *out);

#endif
