/* SPDX-License-Identifier: Apache-2.0 */
/* The indexes of a catalog. Code that runs for each write, statement or definition uses them,
 * because visiting 65,536 tables takes milliseconds. No list has the internal table. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_CATALOG_LISTS_H
#define TIDEMARK_TSDB_CATALOG_CATALOG_LISTS_H

#include "tsdb/catalog/catalog.h"

/* A list is sorted by database and name, unless it says otherwise. */
enum catalog_list {
    CATALOG_BY_NAME,   /* all tables, as in catalog_table() */
    CATALOG_BY_ID,     /* all tables, sorted by id */
    CATALOG_REWRITTEN, /* the tables that have an origin_id, sorted by it */
    CATALOG_ROLLUPS,   /* the materialized views */
    CATALOG_CHILDREN,  /* the tables that have a foreign key */
    CATALOG_CLOSED,    /* the tables that are closed to writes */
    /* The tables that have a constraint or an index, or that name another relation. */
    CATALOG_LINKED,
    CATALOG_LIST_COUNT
};

size_t catalog_list_count(const struct catalog *c, enum catalog_list list);
struct table *catalog_list_at(const struct catalog *c, enum catalog_list list, size_t i);
bool catalog_list_takes(enum catalog_list list, const struct table *t);

/* The positions [first, end) of catalog_table(). */
struct table_range {
    size_t first;
    size_t end;
};

struct table_range catalog_tables_of(const struct catalog *c, struct bytes database);
/* The range has one table or none. */
struct table_range catalog_tables_named(const struct catalog *c, struct bytes database,
                                        struct bytes name);
/* Returns the range of 'c' outside which both catalogs have the very same versions of tables. */
struct table_range catalog_changed_tables(const struct catalog *c, const struct catalog *other);
/* Like catalog_with_floors(), for only the tables of the range and the internal table. */
struct catalog *catalog_with_floors_in(struct catalog *c, struct table_range range,
                                       catalog_floor *floor_of, const void *context);

#endif
