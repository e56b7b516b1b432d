/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/functions/sql_space.h"
#include "testkit/test.h"

TEST(sql_space, kept_values_reuse_the_memory_and_appended_bytes_stay)
{
    struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    struct sql_call call = {.context = &c, .arena = &a};
    struct sql_space kept = {0};
    union sql_value first = sql_space_keep(&call, &kept, SQL_TEXT, sql_text(&a, bytes_str("long")));
    union sql_value second = sql_space_keep(&call, &kept, SQL_TEXT, sql_text(&a, bytes_str("ab")));
    EXPECT(first.text == second.text);
    EXPECT(bytes_equal(*second.text, bytes_str("ab")));
    struct sql_space appended = {0};
    for (int i = 0; i < 100; i++) {
        EXPECT(sql_space_append(&call, &appended, bytes_str(i == 0 ? "first" : "-")));
    }
    EXPECT_UINT(appended.size, 104);
    EXPECT_MEM(appended.data, "first--", 7);
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
}
