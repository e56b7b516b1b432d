/* SPDX-License-Identifier: Apache-2.0 */
/* The references between the relations of a catalog: foreign keys, the sequences of defaults, the
 * owners of sequences, and what views read. They stay within one database. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_REFERENCES_H
#define TIDEMARK_TSDB_CATALOG_REFERENCES_H

#include "tsdb/catalog/catalog.h"

/* Checks that the target of every reference exists, and that no two relations or indexes of a
 * database share a name. ERR_STATE describes the first violation. */
MUST_CHECK enum err_code references_check(const struct catalog *c, struct err *e);

/* Checks that an ALTER TABLE (alteration.h) does not break the relations that refer to the table's
 * fields. ERR_STATE: it renames such a field, or changes the type of a field that a view reads. */
MUST_CHECK enum err_code references_check_alteration(const struct catalog *c,
                                                     const struct table *before,
                                                     const struct table *after, struct err *e);

/* An iterator over foreign keys and their tables. Zero it to start. */
struct referrer {
    const struct table *table;
    const struct constraint *key;
    size_t table_place;
    size_t constraint_place; /* position of the next constraint to examine */
};

/* Steps through the foreign keys that refer to a relation. False after the last. */
bool references_next_referrer(const struct catalog *c, uint64_t relation_id, struct referrer *at);

/* The index of that name in a database, and its table; NULL: there is none. */
const struct constraint *references_find_index(const struct catalog *c, const char *database,
                                               const char *name, const struct table **table);
/* Returns the index of table 't' with that name, or NULL. */
const struct constraint *references_index_of(const struct table *t, const char *name);

/* ERR_INVALID: the KEEP of the database would give a new time-series table 'name' a level of history
 * whose name is taken. */
MUST_CHECK enum err_code references_check_level_names(const struct catalog *c,
                                                      struct bytes database, struct bytes name,
                                                      struct err *e);

#endif
