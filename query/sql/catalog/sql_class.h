/* SPDX-License-Identifier: Apache-2.0 */
/* The relations that pg_class lists: the tables, views, sequences and indexes of the session's
 * database, and the virtual tables. No function here finds a hidden table, or, unless it says so, a
 * relation on which the user has no right. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_CLASS_H
#define TIDEMARK_SQL_CATALOG_SQL_CLASS_H

#include "sql/catalog/sql_constraint.h"

enum { SQL_UINT64_DIGITS = 20 }; /* an unsigned column is numeric(20,0) */

struct sql_class {
    uint32_t oid;
    char kind; /* relkind: 'r', 'v', 'm', 'S' or 'i' */
    const char *schema;
    char name[SQL_LIMIT_NAME_SIZE + 1];
    const struct table *stored;     /* of an index: its table */
    const struct constraint *index; /* for sql_constraint_of() */
    const struct sql_virtual_table *virtual;
};

/* Plain or materialized. */
static inline bool sql_class_is_stored_view(const struct sql_class *k)
{
    return k->stored != NULL && (k->kind == 'v' || k->kind == 'm');
}

struct sql_attribute {
    struct sql_column column; /* with the declared length or precision */
    uint32_t size_max;        /* bytes of a stored text; else 0 */
    bool not_null;
    const char *comment;                   /* the user's, or else it marks a tag; may be NULL */
    const struct declared_field *declared; /* NULL unless it is a field of a stored relation */
};

/* Steps through all relations; through the stored tables, views and sequences; through the stored
 * tables alone; and through their constraints and indexes. *position starts at 0. */
bool sql_class_next(struct sql_context *c, size_t *position, struct sql_class *out);
bool sql_class_next_defined(struct sql_context *c, size_t *position, struct sql_class *out);
bool sql_class_next_stored(struct sql_context *c, size_t *position, struct sql_class *out);
bool sql_class_next_constraint(struct sql_context *c, size_t *position, struct sql_constraint *out);
/* A right on a table also shows the sequences that it owns. */
bool sql_class_may_see(const struct sql_context *c, const struct table *t);
struct sql_class sql_class_of_table(const struct sql_context *c, const struct table *t);
/* Also finds the tables of other databases, whose schema is then the database. */
bool sql_class_of_oid(const struct sql_context *c, int64_t oid, struct sql_class *out);
/* Turns KingbaseES's sys_NAME into pg_NAME. False: the name has no such prefix. */
bool sql_postgres_spelling(const char *name, char out[SQL_LIMIT_NAME_SIZE + 1]);
/* For reading: the name of the catalog's table that sys_NAME or sys_catalog.NAME means. Any other
 * name stays, and so does that of a stored table, which users may have called sys_user. */
struct sql_table_name sql_class_respell(const struct sql_context *c, struct sql_table_name name);
/* False, without an error: there is none. */
bool sql_class_of_name(const struct sql_context *c, struct sql_table_name name,
                       struct sql_class *out);
/* Both find no index, and look at no rights. Zeros: there is none. */
struct sql_relation sql_relation_in(const struct sql_context *c, const char *database,
                                    struct sql_table_name name);
struct sql_relation sql_relation_of_oid(const struct sql_context *c, int64_t oid);
/* Whether its name needs no schema. */
bool sql_class_is_visible(const struct sql_context *c, const struct sql_class *k);
struct sql_attribute sql_stored_attribute(const struct table *t, struct stored_index index);
/* pg_attribute.attnum, from 1. */
int64_t sql_attribute_number(const struct table *t, struct stored_index index);

struct sql_table_size {
    uint64_t row_count; /* includes replaced and deleted rows until they are compacted */
    uint64_t size;
    uint64_t cold_size; /* the share of the object store in it */
};

/* What the view of the context has of a table in parts. */
struct sql_table_size sql_table_size_on_disk(const struct sql_context *c, const struct table *t);
/* The same with its rows in memory, which takes time in proportion to its series. Of a materialized
 * view: its buckets. */
struct sql_table_size sql_table_size(struct sql_context *c, const struct table *t);

#endif
