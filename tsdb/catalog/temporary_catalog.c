/* SPDX-License-Identifier: Apache-2.0 */
/* Creates a session's catalog of temporary relations, and combines it with the shared catalog. */
#include "tsdb/catalog/temporary_catalog.h"

#include "base/check.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/catalog_state.h"

struct catalog *temporary_catalog_new(void)
{
    struct catalog *c = catalog_with_room(1);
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
    return place < catalog_table_count(c) && table_is_temporary(catalog_table(c, place));
}

struct catalog *temporary_catalog_join(const struct catalog *shared,
                                       const struct catalog *temporary)
{
    CHECK(!temporary_catalog_is_in(shared));
    struct catalog *c = catalog_copy(shared);
    for (size_t i = 0; i < catalog_table_count(temporary); i++) {
        catalog_insert_table(c, table_ref(catalog_table(temporary, i)));
    }
    return c;
}
