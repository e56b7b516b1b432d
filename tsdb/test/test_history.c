/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/catalog_limits.h"
#include "tsdb/test/keep_fixture.h"

TEST(history, no_row_expires_before_its_history_is_stored)
{
    struct fixture f = open_keeping();
    expire(&f, 11000);
    EXPECT(relation(&f, SOURCE_ID)->time_floor == INT64_MIN);
    (void)refresh(&f);
    expire(&f, 11000);
    EXPECT(relation(&f, SOURCE_ID)->time_floor == 6000);
    EXPECT_STR(content(&f, finest_level(&f)->id), KEPT_BUCKETS);
    fixture_close(&f);
}

TEST(history, a_catalog_with_levels_is_decoded_to_the_same_bytes)
{
    struct fixture f = open_keeping();
    struct buf first = {0};
    struct buf second = {0};
    struct catalog *c = NULL;
    catalog_encode(f.db->versions.current->catalog, &first);
    struct cursor in = cursor_of(buf_bytes(&first));
    REQUIRE_OK(catalog_decode(&in, &c, &f.err));
    catalog_encode(c, &second);
    EXPECT(bytes_equal(buf_bytes(&first), buf_bytes(&second)));
    EXPECT(catalog_totals(c).tables == 1);
    catalog_unref(c);
    buf_deinit(&first);
    buf_deinit(&second);
    fixture_close(&f);
}

TEST(history, a_level_changes_only_with_its_policy)
{
    struct fixture f = open_keeping();
    EXPECT(retain_view(&f, "m@1s", 9000) == ERR_INVALID);
    EXPECT(keep_levels(&f, (struct history_policy){.level_count = 1, .levels = {{2000, 0}}}) ==
           ERR_INVALID);
    EXPECT_OK(keep_levels(&f, (struct history_policy){0}));
    EXPECT(f.db->versions.current->rollups == NULL);
    fixture_close(&f);
}

TEST(history, long_names_of_tables_give_different_names_of_levels)
{
    char table[LIMIT_SCHEMA_NAME_SIZE_MAX + 1] = {0};
    char names[2][sizeof table];
    memset(table, 'x', LIMIT_SCHEMA_NAME_SIZE_MAX);
    history_level_name(table, 31535999000, names[0]);
    table[LIMIT_SCHEMA_NAME_SIZE_MAX - 1] = 'y';
    history_level_name(table, 31535999000, names[1]);
    EXPECT(strcmp(names[0], names[1]) != 0);
}
