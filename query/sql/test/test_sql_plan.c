/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_plan, equal_expressions_are_recognized_as_group_keys)
{
    EXPECT_SQL("SELECT (rack + 1) * 2 FROM m GROUP BY m.rack + 1 ORDER BY 1", "4\n6");
    EXPECT_SQL("SELECT rack + 1.0 FROM m GROUP BY rack + 1.00", "ERROR 42803");
    EXPECT_SQL("SELECT time + interval '1 day' FROM m GROUP BY time + interval '24 hours'",
               "ERROR 42803");
}

TEST(sql_plan, an_expression_that_doubles_at_each_level_is_refused)
{
    struct buf text = {0};
    buf_printf(&text, "SELECT %.40s b", "((((((((((((((((((((((((((((((((((((((((");
    for (int i = 0; i < 40; i++) {
        buf_printf(&text, " BETWEEN false AND true)");
    }
    buf_printf(&text, " FROM m%c", 0);
    EXPECT_SQL((const char *)text.data, "ERROR 54001");
    buf_deinit(&text);
}
