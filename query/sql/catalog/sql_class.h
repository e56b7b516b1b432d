/* SPDX-License-Identifier: Apache-2.0 */
/* The relations that pg_class lists: the tables, views, sequences and indexes of the session's
 * database, and the virtual tables. No function here finds a hidden table, or, unless it says so, a
 * relation on which the user has no right. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_CLASS_H
#define TIDEMARK_SQL_CATALOG_SQL_CLASS_H

#include "sql/catalog/sql_constraint.h"
#include "tsdb/query/table_statistics.h"

enum { SQL_UINT64_DIGITS = 20 }; /* an unsigned column is numeric(20,0) */

struct sql_class {
    uint32_t oid;
    char kind; /* relkind: 'r', 'v', 'm', 'S' or 'i' */
    const char *schema;
    char name[SQL_LIMIT_NAME_SIZE + 1];
    const struct table *stored; /* for an index: the indexed table */
    /* For an index: its declaration, to pass to sql_constraint_of(). */
    const struct constraint *index;
    const struct sql_virtual_table *virtual;
};

/* Whether the relation is a user-defined view, plain or materialized. */
static inline bool sql_class_is_stored_view(const struct sql_class *k)
{
    return k->stored != NULL && (k->kind == 'v' || k->kind == 'm');
}

struct sql_attribute {
    struct sql_column column; /* with the declared length or precision */
    uint32_t size_max;        /* maximum bytes of a stored text; else 0 */
    bool not_null;
    const char *comment; /* the user's comment, or else a text that marks a tag; may be NULL */
    const struct declared_field *declared; /* NULL unless it is a field of a stored relation */
};

/* Four iterators: over all relations, over stored tables with views and sequences, over stored
 * tables only, and over their constraints and indexes. *position starts at 0. */
bool sql_class_next(struct sql_context *c, size_t *position, struct sql_class *out);
bool sql_class_next_defined(struct sql_context *c, size_t *position, struct sql_class *out);
bool sql_class_next_stored(struct sql_context *c, size_t *position, struct sql_class *out);
bool sql_class_next_constraint(struct sql_context *c, size_t *position, struct sql_constraint *out);
/* Whether the user may see the relation. A right on a table also makes the sequences that it owns
 * visible. */
bool sql_class_may_see(const struct sql_context *c, const struct table *t);
/* Returns the table of a level of history, whose rights hold for the level; otherwise 't'. */
const struct table *sql_history_table(const struct sql_context *c, const struct table *t);
struct sql_class sql_class_of_table(const struct sql_context *c, const struct table *t);
/* Finds a relation by OID. A table of another database is found too, with the database's name as
 * its schema. */
bool sql_class_of_oid(const struct sql_context *c, int64_t oid, struct sql_class *out);
/* Turns KingbaseES's sys_NAME into pg_NAME. False: the name has no such prefix. */
bool sql_postgres_spelling(const char *name, char out[SQL_LIMIT_NAME_SIZE + 1]);
/* Translates sys_NAME or sys_catalog.NAME, in a query that reads it, to the name of the matching
 * pg_catalog table. Other names are unchanged. So is the name of a stored table, which users may
 * have called sys_user. */
struct sql_table_name sql_class_respell(const struct sql_context *c, struct sql_table_name name);
/* Finds a relation by name. Returns false, without setting an error, if there is none. */
bool sql_class_of_name(const struct sql_context *c, struct sql_table_name name,
                       struct sql_class *out);
/* These two look up a relation other than an index, without checking rights. The result is zeroed
 * if there is none. */
struct sql_relation sql_relation_in(const struct sql_context *c, const char *database,
                                    struct sql_table_name name);
struct sql_relation sql_relation_of_oid(const struct sql_context *c, int64_t oid);
/* Whether the relation can be named without its schema. */
bool sql_class_is_visible(const struct sql_context *c, const struct sql_class *k);
struct sql_attribute sql_stored_attribute(const struct table *t, struct stored_index index);
/* pg_attribute.attnum, from 1. */
int64_t sql_attribute_number(const struct table *t, struct stored_index index);

/* Estimates a table in the context's read view. Without a view, the result is zero. */
struct table_estimate sql_table_size(struct sql_context *c, const struct table *t,
                                     enum estimate_scope scope);

#endif
