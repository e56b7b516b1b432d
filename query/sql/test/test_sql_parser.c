/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_parser, operators_bind_as_in_postgresql)
{
    EXPECT_SQL("SELECT 1 + 2 * 3, NOT 1 = 2 AND false OR true, 2 BETWEEN 1 AND 3 AND false, 1 = 1 "
               "IS NULL, -2147483648",
               "7|t|f|f|-2147483648");
    EXPECT_SQL("SELECT ((SELECT 1) + 1), ((SELECT 3) LIMIT 1), 1 IN ((SELECT 1), 2)", "2|3|t");
    EXPECT_SQL("SELECT 1 < 2 < 3", "ERROR 42601");
    EXPECT_SQL("SELECT * FROM m FOR UPDATE", "ERROR 0A000");
}

static void expect_too_deep(const char *start, const char *repeated)
{
    struct buf text = {0};
    buf_printf(&text, "%s", start);
    for (int i = 0; i < 20000; i++) {
        buf_printf(&text, "%s", repeated);
    }
    buf_put_u8(&text, 0);
    EXPECT_SQL((const char *)text.data, "ERROR 54001");
    buf_deinit(&text);
}

TEST(sql_parser, deep_trees_are_refused)
{
    expect_too_deep("SELECT ", "(");
    expect_too_deep("SELECT 1", "+1");
    expect_too_deep("SELECT 1", "::int");
    expect_too_deep("SELECT 1", " UNION SELECT 1");
    expect_too_deep("SELECT 1 FROM m", ", m");
    expect_too_deep("SELECT 1 FROM m", " JOIN m");
}
