/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/catalog_lists.h"

#include "tsdb/test/fixture.h"

TEST(catalog_lists, tables_are_found_by_id_database_and_change)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(create_table(&f, "a"));
    struct catalog *before = tsdb_catalog(f.db);
    EXPECT_OK(create_table(&f, "b"));
    struct catalog *after = tsdb_catalog(f.db);
    EXPECT_STR(catalog_list_at(after, CATALOG_BY_ID, 0)->name, "m");
    EXPECT_STR(catalog_relation(after, 3)->name, "b");
    EXPECT(catalog_table_of_id(before, 3) == NULL);
    EXPECT_UINT(catalog_list_count(after, CATALOG_LINKED), 0);
    EXPECT_UINT(catalog_tables_of(after, bytes_str("d")).end, 3);
    EXPECT_UINT(catalog_tables_of(after, bytes_str("c")).end, 0);
    EXPECT_UINT(catalog_tables_of(after, bytes_str("dd")).first, 3);
    struct table_range added = catalog_changed_tables(after, before);
    struct table_range removed = catalog_changed_tables(before, after);
    EXPECT(added.first == 1 && added.end == 2);
    EXPECT_UINT(removed.first, removed.end);
    catalog_unref(before);
    catalog_unref(after);
    fixture_close(&f);
}
