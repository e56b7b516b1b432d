/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/core/sql_strings.h"

#include "testkit/test.h"

TEST(sql_strings, texts_outlive_their_sources)
{
    const struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    struct buf text = {0};
    EXPECT_STR(sql_keep_buf(&a, &text), "");
    buf_printf(&text, "kept");
    EXPECT_STR(sql_printf(&a, "%s %d", sql_keep_buf(&a, &text), 7), "kept 7");
    char name[] = "a";
    struct sql_list names = {0};
    sql_names_add(&a, &names, name);
    name[0] = 'b';
    EXPECT(sql_names_have(names, "a"));
    EXPECT(!sql_names_have(names, name));
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
}
