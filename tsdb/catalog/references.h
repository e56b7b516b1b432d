/* SPDX-License-Identifier: Apache-2.0 */
/* The references between the relations of a catalog: foreign keys, the sequences of defaults, the
 * owners of sequences, and what views read. They stay within one database. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_REFERENCES_H
#define TIDEMARK_TSDB_CATALOG_REFERENCES_H

#include "tsdb/catalog/catalog.h"

/* Whether every reference leads to something, and no two relations or indexes of a database share
 * a name. ERR_STATE names the first that does not. */
MUST_CHECK enum err_code references_check(const struct catalog *c, struct err *e);

/* Whether the relations that name a field of a table can follow one alteration (alteration.h) of
 * it. ERR_STATE: it renames such a field, or changes the type of one that a view reads. */
MUST_CHECK enum err_code references_check_alteration(const struct catalog *c,
                                                     const struct table *before,
                                                     const struct table *after, struct err *e);

/* A foreign key and the table that has it. Zeros start a search. */
struct referrer {
    const struct table *table;
    const struct constraint *key;
    size_t table_place;
    size_t constraint_place; /* of the next one to look at */
};

/* Steps through the foreign keys that refer to a relation. False after the last. */
bool references_next_referrer(const struct catalog *c, uint64_t relation_id, struct referrer *at);

/* The index of that name in a database, and its table; NULL: there is none. */
const struct constraint *references_find_index(const struct catalog *c, const char *database,
                                               const char *name, const struct table **table);
/* The same within one table. */
const struct constraint *references_index_of(const struct table *t, const char *name);

#endif
