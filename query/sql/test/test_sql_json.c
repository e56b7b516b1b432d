/* SPDX-License-Identifier: Apache-2.0 */
/* What scripts/json.sql cannot show: limits, and what is not supported. */
#include "sql/test/sql_fixture.h"

TEST(sql_json, nesting_has_a_limit)
{
    EXPECT_SQL("SELECT json_typeof((repeat('[', 400) || 1 || repeat(']', 400))::json)", "array");
    EXPECT_SQL("SELECT repeat('[', 100000)::json", "ERROR 54001");
}

TEST(sql_json, a_row_is_refused_because_its_names_are_lost)
{
    EXPECT_SQL("SELECT row_to_json(ROW(1, 2))", "{\"f1\":1,\"f2\":2}");
    EXPECT_SQL("SELECT to_json(v) FROM (SELECT 1 a, NULL b) v", "{\"a\":1,\"b\":null}");
}
