/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/lines/line_table.h"

#include "ingest/test/line_catalog.h"
#include "testkit/test.h"
#include "tsdb/catalog/table_edit.h"

static struct err err;

TEST(line_table, a_table_knows_the_names_of_its_definition)
{
    struct catalog *c = line_catalog();
    struct line_tables set = {0};
    struct line_table *t = NULL;
    struct line_table *again = NULL;
    line_tables_begin(&set, c, bytes_str("plant"), false, NULL, 100);
    REQUIRE_OK(line_tables_find(&set, bytes_str("strict"), &t, &err));
    REQUIRE_OK(line_tables_find(&set, bytes_str("strict"), &again, &err));
    EXPECT(t == again);
    EXPECT(
        bytes_equal(line_table_resolve(&set, t, POINT_TAG, bytes_str("at")), bytes_str("at_tag")));
    EXPECT(bytes_equal(line_table_resolve(&set, t, POINT_FIELD, bytes_str("note")),
                       bytes_str("note_field")));
    EXPECT(bytes_equal(line_table_resolve(&set, t, POINT_FIELD, bytes_str("must")),
                       bytes_str("must")));
    EXPECT_INT(line_table_column(&set, t, bytes_str("i16"))->column->type, VALUE_INT16);
    EXPECT_ERR(line_tables_find(&set, bytes_str("other"), &t, &err), ERR_NOT_FOUND);
    line_tables_deinit(&set);
    catalog_unref(c);
}

TEST(line_table, a_field_name_is_no_column_before_a_row_uses_it)
{
    struct catalog *c = line_catalog();
    struct line_tables set = {0};
    struct line_table *t = NULL;
    line_tables_begin(&set, c, bytes_str("plant"), true, NULL, 100);
    REQUIRE_OK(line_tables_find(&set, bytes_str("fresh"), &t, &err));
    struct line_column *k = line_table_column(&set, t, bytes_str("a\\ b"));
    EXPECT(bytes_equal(k->column->name, bytes_str("a b")));
    EXPECT(k == line_table_column(&set, t, bytes_str("a\\ b")));
    EXPECT(bytes_equal(line_table_resolve(&set, t, POINT_TAG, bytes_str("a b")), bytes_str("a b")));
    line_tables_deinit(&set);
    catalog_unref(c);
}

TEST(line_table, a_table_that_needs_sql_is_left_to_sql)
{
    struct catalog *plain = line_catalog();
    struct catalog *c = NULL;
    struct table *ordinary = table_edit_new(TABLE_ORDINARY, "plant", "o");
    ordinary->id = catalog_table_id_next(plain);
    REQUIRE_OK(table_finish(ordinary, &err));
    REQUIRE_OK(catalog_exchange(plain, NULL, ordinary, &c, &err));
    struct line_tables set = {0};
    struct line_table *t = NULL;
    line_tables_begin(&set, c, bytes_str("plant"), true, NULL, 100);
    EXPECT_ERR(line_tables_find(&set, bytes_str("o"), &t, &err), ERR_UNSUPPORTED);
    line_tables_deinit(&set);
    catalog_unref(c);
    catalog_unref(plain);
}
