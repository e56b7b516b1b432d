/* SPDX-License-Identifier: Apache-2.0 */
/* The catalog: the definitions of all databases and tables.
 *
 * A catalog is immutable. A change creates a new catalog that shares the unchanged tables, so a
 * scan keeps the catalog with which it started. Any thread.
 *
 *   encoded:  table_id_next varint | databases varint | database ...
 *             | tables varint | table ...
 *
 * Table ids start at 1 and are never reused. From cluster version 3 on, the tables include views,
 * sequences and hidden tables: see table_is_base_table().
 *
 * The catalog also holds the cluster version (proto/cluster_version.h), because the version
 * decides which definitions and writes are valid. From version 2 on, the encoding begins with
 * zero varint | cluster version varint. */
#ifndef TIDEMARK_TSDB_CATALOG_CATALOG_H
#define TIDEMARK_TSDB_CATALOG_CATALOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "tsdb/catalog/database.h"
#include "tsdb/catalog/table.h"

struct catalog;
struct command;

struct catalog *catalog_new(void); /* empty; the caller owns one reference */
struct catalog *catalog_ref(struct catalog *c);
void catalog_unref(struct catalog *c); /* NULL is fine */

uint32_t catalog_cluster_version(const struct catalog *c); /* 1 in a new catalog */
/* Returns a copy of the catalog at cluster version 'version', which must not be lower. The caller
 * owns one reference. */
struct catalog *catalog_with_cluster_version(const struct catalog *c, uint32_t version);

size_t catalog_database_count(const struct catalog *c);
const char *catalog_database(const struct catalog *c, size_t i); /* in name order */
bool catalog_has_database(const struct catalog *c, struct bytes name);
/* Returns the database, borrowed from the catalog, or NULL if it does not exist. */
const struct database *catalog_find_database(const struct catalog *c, struct bytes name);
size_t catalog_table_count(const struct catalog *c);
uint64_t catalog_table_id_next(const struct catalog *c); /* the id that the next new table gets */
/* Returns this catalog's version of 't', a table from another catalog, or NULL if the table was
 * dropped. */
struct table *catalog_version(const struct catalog *c, const struct table *t);
struct table *catalog_table(const struct catalog *c, size_t i); /* sorted by database and name */
/* These find a table by table id or relation id with a binary search. The result is borrowed, or
 * NULL. */
struct table *catalog_table_of_id(const struct catalog *c, uint64_t id);
struct table *catalog_relation(const struct catalog *c, uint64_t relation_id);
/* Finds the relation of a database by its table_lineage(), which may visit all of them. The result is borrowed, or NULL. */
struct table *catalog_find_lineage(const struct catalog *c, const char *database, uint64_t lineage);
/* Finds a table by name. *out is borrowed from the catalog. ERR_NOT_FOUND: the message names the
 * missing database or table. */
MUST_CHECK enum err_code catalog_find(const struct catalog *c, struct bytes database,
                                      struct bytes table, struct table **out, struct err *e);

/* --- The internal table, which holds the change log (tsdb/changes/change_log.h). It has no
 * database, and is encoded after the other tables. Only storage sees it. --- */

struct table *catalog_internal_table(const struct catalog *c); /* NULL: there is none */
/* These list the tables as storage sees them: those of catalog_table(), followed by the internal
 * table. A materialized view is represented by its hidden store table. */
size_t catalog_stored_count(const struct catalog *c);
struct table *catalog_stored_table(const struct catalog *c, size_t i);
/* Returns a copy of the catalog with 't' as the internal table, or with none if 't' is NULL. The
 * caller owns the copy. Takes over the reference to 't', and assigns it an id if it has none. */
struct catalog *catalog_with_internal_table(const struct catalog *c, struct table *t);

/* --- changes. 'request' is the encoded tidemark.v1 message of that name. On success *out is the
 * new catalog, which the caller owns. With if_not_exists it may be one more reference to c. --- */

MUST_CHECK enum err_code catalog_create_database(struct catalog *c, struct bytes request,
                                                 struct catalog **out, struct err *e);
MUST_CHECK enum err_code catalog_alter_database(struct catalog *c, struct bytes request,
                                                struct catalog **out, struct err *e);
/* ERR_STATE: the database has tables, and the request does not set 'cascade'. */
MUST_CHECK enum err_code catalog_drop_database(struct catalog *c, struct bytes request,
                                               struct catalog **out, struct err *e);
MUST_CHECK enum err_code catalog_create_table(struct catalog *c, struct bytes request,
                                              uint64_t index, struct catalog **out, struct err *e);
MUST_CHECK enum err_code catalog_drop_table(struct catalog *c, struct bytes request,
                                            struct catalog **out, struct err *e);
/* Replaces a table with its next version (alteration.h). */
MUST_CHECK enum err_code catalog_alter_table(struct catalog *c, struct bytes request,
                                             struct catalog **out, struct err *e);

/* Dispatches a command to the catalog function for its kind, such as catalog_create_table(). */
MUST_CHECK enum err_code catalog_change(struct catalog *c, const struct command *command,
                                        uint64_t index, struct catalog **out, struct err *e);
/* Returns a copy of the catalog in which 't' replaces the table with the same name and id. The
 * caller owns the copy. Takes over the reference to 't'. */
struct catalog *catalog_with_table(const struct catalog *c, struct table *t);

/* Builds a copy of the catalog without table 'removed' and with table 'added'. Either may be NULL.
 * Takes over the reference to 'added', even on failure. ERR_NOT_FOUND: its database is missing.
 * ERR_EXISTS: its name is taken. ERR_FULL: a catalog limit is reached. ERR_RANGE: a quota is. */
MUST_CHECK enum err_code catalog_exchange(const struct catalog *c, const struct table *removed,
                                          struct table *added, struct catalog **out, struct err *e);
/* Returns a copy of the catalog that assigns no table id below 'id'. The caller owns it. */
struct catalog *catalog_with_id_next(const struct catalog *c, uint64_t id);

/* --- setting retention cutoffs. The caller owns the result, which is a new reference to 'c' if no
 * cutoff changes. --- */

typedef int64_t catalog_floor(const void *context, const struct table *t);

struct catalog *catalog_with_floors(struct catalog *c, catalog_floor *floor_of,
                                    const void *context);

/* --- table listings and encoding --- */

/* Appends the next_page_token of a ListTablesResponse whose next page starts at 'place'. */
void catalog_put_page_token(const struct catalog *c, size_t place, struct buf *answer);
/* Finds the positions [*first, *end) of the tables that an encoded ListTablesRequest selects. A
 * page_token advances *first. ERR_NOT_FOUND: there is no such database. */
MUST_CHECK enum err_code catalog_find_listed(const struct catalog *c, struct bytes request,
                                             size_t *first, size_t *end, struct err *e);
void catalog_encode(const struct catalog *c, struct buf *out);
/* ERR_CORRUPT: the encoding is malformed. ERR_UNSUPPORTED: it has a newer cluster version. */
MUST_CHECK enum err_code catalog_decode(struct cursor *in, struct catalog **out, struct err *e);

#endif
