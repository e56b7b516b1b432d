/* SPDX-License-Identifier: Apache-2.0 */
/* The role of a relation says what it is for, whatever its kind (table_kind.h). The table in
 * table_role.c says which roles each purpose takes.
 *
 * Code that chooses among relations names its purpose, and tests no flag. Only code that implements
 * a role asks for it, with a function such as table_is_rollup(). Rights are checked separately. Any
 * thread. */
#ifndef TIDEMARK_TSDB_CATALOG_TABLE_ROLE_H
#define TIDEMARK_TSDB_CATALOG_TABLE_ROLE_H

#include "tsdb/catalog/catalog.h"

enum table_role {
    ROLE_PLAIN,      /* a user's table, view or sequence */
    ROLE_ROLLUP,     /* a materialized view */
    ROLE_LEVEL,      /* a level of a table's history (history.h) */
    ROLE_STORE,      /* the buckets of a materialized view or level; it has the same name */
    ROLE_UNFINISHED, /* a table, view or level that a transaction is still filling */
    ROLE_TEMPORARY,  /* a relation of one session (temporary_catalog.h) */
    ROLE_HIDDEN,     /* a table in which the nodes keep rules (hidden_database.h) */
    ROLE_CHANGE_LOG, /* the internal table */
    TABLE_ROLE_COUNT
};

enum table_purpose {
    TABLES_NAMED,    /* a statement can refer to it */
    TABLES_LISTED,   /* in SQL's catalogs, SHOW, InfluxQL and ListTables */
    TABLES_DUMPED,   /* an export of its database defines it; a level is part of its table */
    TABLES_RESTORED, /* the same for RESTORE */
    TABLES_KEPT,     /* its loss keeps a checkpoint */
    TABLES_STREAMED, /* the change stream reports its changes */
    TABLES_COUNTED,  /* against the quotas of its database */
    TABLE_PURPOSE_COUNT
};

enum table_role table_role(const struct table *t);
bool table_is_among(const struct table *t, enum table_purpose purpose);

/* Steps by name through the relations of a purpose in one database, or in all if that is NULL.
 * *position starts at 0. Returns NULL after the last, and if 'c' is NULL. */
struct table *catalog_next(const struct catalog *c, enum table_purpose purpose,
                           const char *database, size_t *position);
/* The relation that a statement means by this name, or NULL. */
struct table *catalog_named(const struct catalog *c, const char *database, const char *name);

#endif
