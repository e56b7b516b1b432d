/* SPDX-License-Identifier: Apache-2.0 */
/* The definition of struct catalog, for the files that implement catalog.h. They modify only
 * catalogs that are not shared yet. */
#ifndef TIDEMARK_TSDB_CATALOG_CATALOG_STATE_H
#define TIDEMARK_TSDB_CATALOG_CATALOG_STATE_H

#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/catalog/table_list.h"

struct catalog {
    atomic_uint references;
    uint32_t cluster_version;
    uint64_t table_id_next;
    size_t database_count;
    struct database *databases;   /* sorted */
    struct catalog_share *shares; /* what counts toward the quotas of each database */
    struct table_list lists[CATALOG_LIST_COUNT];
    size_t column_count;    /* columns and tags of the listed tables */
    size_t declared_size;   /* bytes of their declarations */
    size_t level_count;     /* the levels of history, which count toward no limit */
    struct table *internal; /* one reference, or NULL */
};

struct catalog *catalog_with_room(size_t databases);
/* Has capacity for one more database. */
struct catalog *catalog_copy(const struct catalog *c);
void catalog_check_invariants(const struct catalog *c);

/* Both return whether the name exists, and set *place to its position or its insertion point. */
bool catalog_place_of_database(const struct catalog *c, struct bytes name, size_t *place);
bool catalog_place_of_table(const struct catalog *c, struct bytes database, struct bytes name,
                            size_t *place);
/* Sets and returns ERR_NOT_FOUND. */
enum err_code catalog_no_database(struct bytes name, struct err *e);
size_t catalog_count_tables(const struct catalog *c, struct bytes database);
MUST_CHECK enum err_code catalog_check_new_table(const struct catalog *c, const struct table *table,
                                                 size_t *place, bool *exists, struct err *e);

void catalog_insert_database(struct catalog *c, size_t place, const struct database *database);
/* Takes over the reference to 'table'. */
void catalog_insert_table(struct catalog *c, struct table *table);
void catalog_remove_table(struct catalog *c, size_t place);

#endif
