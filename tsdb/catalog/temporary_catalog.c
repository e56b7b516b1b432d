/* SPDX-License-Identifier: Apache-2.0 */
/* Creates a session's catalog of temporary relations, and combines it with the shared catalog. */
#include "tsdb/catalog/temporary_catalog.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/catalog_state.h"

struct catalog *temporary_catalog_new(void)
{
    struct catalog *c = catalog_with_room(1, 0);
    c->cluster_version = CLUSTER_VERSION_MAX;
    c->table_id_next = TEMPORARY_ID_FIRST;
    catalog_insert_database(c, 0, &(struct database){.name = TEMPORARY_DATABASE});
    return c;
}

/* Returns the position of the first temporary relation, or its insertion point. */
static size_t first_place(const struct catalog *c)
{
    size_t place = 0;
    (void)catalog_place_of_table(c, bytes_str(TEMPORARY_DATABASE), bytes_str(""), &place);
    return place;
}

bool temporary_catalog_is_in(const struct catalog *c)
{
    size_t place = first_place(c);
    return place < c->table_count && table_is_temporary(c->tables[place]);
}

struct catalog *temporary_catalog_join(const struct catalog *shared,
                                       const struct catalog *temporary)
{
    CHECK(!temporary_catalog_is_in(shared));
    struct catalog *c = catalog_copy(shared);
    size_t capacity = c->table_count;
    c->tables = mem_grow(c->tables, &capacity, c->table_count + temporary->table_count,
                         sizeof(struct table *));
    size_t place = first_place(c);
    for (size_t i = 0; i < temporary->table_count; i++) {
        catalog_insert_table(c, place + i, table_ref(temporary->tables[i]));
    }
    return c;
}
