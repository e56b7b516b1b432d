/* SPDX-License-Identifier: Apache-2.0 */
/* The constraints and indexes of stored tables, and the OIDs of these and of defaults.
 *
 * A replacing table has a primary key that it does not declare: its time and its primary tags. The
 * name of that key ends in _pkey. No such index is stored: it tells clients which columns identify
 * a row.
 *
 * An OID is made of the low bits of the relation id and the number of the constraint or default
 * within the relation. If that number is too large, or an older relation has the same low bits, it
 * is a hash of both. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_CONSTRAINT_H
#define TIDEMARK_SQL_CATALOG_SQL_CONSTRAINT_H

#include "sql/catalog/sql_catalog.h"

struct sql_constraint {
    const struct table *table;
    /* For the implicit key of a replacing table: a stub with only the kind set, and id 0. */
    const struct constraint *declared;
    char name[SQL_LIMIT_NAME_SIZE + 1];
    size_t field_count;
    uint32_t oid;       /* OID in pg_constraint; 0 for an index that is not a constraint */
    uint32_t index_oid; /* OID in pg_class; 0 for a constraint without its own index */
};

enum { SQL_CONSTRAINT_PLACES = TABLE_CONSTRAINTS_MAX + 1 };

/* Gets the table's constraint or index at position 'place'. Returns false after the last. */
bool sql_constraint_at(const struct catalog *catalog, const struct table *t, size_t place,
                       struct sql_constraint *out);
struct sql_constraint sql_constraint_of(const struct catalog *catalog, const struct table *t,
                                        const struct constraint *declared);
/* Finds a constraint by its own OID or that of its index, without checking the user's rights. */
bool sql_constraint_of_oid(const struct catalog *catalog, int64_t oid, struct sql_constraint *out);
/* Gets the key that a foreign key references. Returns false only in the middle of a statement that
 * drops that key. */
bool sql_constraint_parent(const struct catalog *catalog, const struct sql_constraint *k,
                           struct sql_constraint *out);
struct stored_index sql_constraint_field(const struct sql_constraint *k, size_t index);
/* Appends the constraint's column names, such as "ts, host". */
void sql_constraint_print_fields(const struct sql_constraint *k, struct buf *out);

uint32_t sql_default_oid(const struct catalog *catalog, const struct table *t,
                         struct stored_index field);

#endif
