/* SPDX-License-Identifier: Apache-2.0 */
/* The catalog of one SQL session's temporary relations. It is never part of the state.
 *
 * Its only database has a name that no other can have. Its ids are far above those that the log
 * gives out, and still low enough to make OIDs. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_TEMPORARY_CATALOG_H
#define TIDEMARK_TSDB_CATALOG_TEMPORARY_CATALOG_H

#include <string.h>

#include "tsdb/catalog/catalog.h"

#define TEMPORARY_DATABASE "pg_temp "

enum { TEMPORARY_ID_FIRST = 112 << 20, TEMPORARY_ID_END = 127 << 20 };

static inline bool database_is_temporary(const char *name)
{
    return strcmp(name, TEMPORARY_DATABASE) == 0;
}

static inline bool table_is_temporary(const struct table *t)
{
    return t->id >= TEMPORARY_ID_FIRST && database_is_temporary(t->database);
}

/* Returns an empty temporary catalog, which the caller owns. */
struct catalog *temporary_catalog_new(void);
/* Returns a catalog with the relations of both 'shared' and 'temporary'. The caller owns it. It
 * does not list the temporary database, and it is read-only: no catalog change may be based on
 * it. */
struct catalog *temporary_catalog_join(const struct catalog *shared,
                                       const struct catalog *temporary);
/* Whether the catalog has a temporary relation. */
bool temporary_catalog_is_in(const struct catalog *c);

#endif
