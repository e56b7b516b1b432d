/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/table_role.h"
#include "tsdb/test/ordinary_fixture.h"

TEST(table_role, an_unfinished_level_is_not_yet_a_level)
{
    struct table t = {.declared.rollup = {.width = 1, .history.is_level = true}};
    EXPECT(table_role(&t) == ROLE_LEVEL);
    t.declared.is_filling = true;
    EXPECT(table_role(&t) == ROLE_UNFINISHED);
}

TEST(table_role, no_purpose_takes_an_unfinished_table_or_one_of_another_database)
{
    struct fixture f = fixture_open_ordinary();
    (void)fill_hidden(&f, table_named(&f, "o")->id + 1);
    const struct catalog *c = f.db->versions.current->catalog;
    REQUIRE(table_named(&f, "hidden") != NULL);
    EXPECT(catalog_named(c, "d", "hidden") == NULL);
    EXPECT(catalog_named(c, "d", "o") == table_named(&f, "o"));
    for (enum table_purpose p = 0; p < TABLE_PURPOSE_COUNT; p++) {
        size_t at = 0;
        EXPECT(catalog_next(c, p, "d", &at) == table_named(&f, "m"));
        EXPECT(catalog_next(c, p, "d", &at) == table_named(&f, "o"));
        EXPECT(catalog_next(c, p, "d", &at) == NULL);
        EXPECT(catalog_next(c, p, "c", &(size_t){0}) == NULL);
        EXPECT(catalog_next(c, p, "e", &(size_t){0}) == NULL);
        EXPECT(catalog_next(c, p, NULL, &(size_t){0}) == table_named(&f, "m"));
    }
    fixture_close(&f);
}
