/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_table.h"

#include "testkit/test.h"

TEST(copy_table, no_two_columns_or_tags_share_a_name)
{
    static const char *const fields[][2] = {
        {"v", "string"}, {"v", "integer"}, {"v_string", "boolean"}, {"h", "float"}};
    static const char *const want[] = {"v", "v_string_field", "v_string", "h_field"};
    struct copy_table t = {0};
    copy_table_add_tag(&t, "h");
    for (size_t i = 0; i < 4; i++) {
        REQUIRE(copy_table_add_field(&t, fields[i][0], fields[i][1]));
    }
    EXPECT(!copy_table_add_field(&t, "x", "complex"));
    copy_table_choose_columns(&t);
    REQUIRE_UINT(t.column_count, 4);
    for (size_t i = 0; i < 4; i++) {
        EXPECT_STR(t.columns[i].name, want[i]);
    }
    EXPECT(t.columns[0].type == LINE_INTEGER && !t.columns[0].is_remainder);
    copy_table_deinit(&t);
}
