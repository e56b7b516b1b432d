/* SPDX-License-Identifier: Apache-2.0 */
/* What scripts/jsonb.sql cannot show: limits, and what is not supported. */
#include "sql/test/sql_fixture.h"

TEST(sql_jsonb, no_function_makes_a_value_of_too_many_levels)
{
#define DEEP "(repeat('[', 400) || 1 || repeat(']', 400))::jsonb"
    EXPECT_SQL("SELECT j = j || '[]', j @> j, length(jsonb_pretty(j)) FROM (SELECT " DEEP " j) s",
               "t|t|641601");
    EXPECT_SQL("SELECT jsonb_build_array(" DEEP ")", "ERROR 54001");
    EXPECT_SQL("SELECT jsonb_set('[0]', '{0}', " DEEP ")", "ERROR 54001");
    EXPECT_SQL("SELECT json_build_array(" DEEP ")::jsonb", "ERROR 54001");
    EXPECT_SQL("SELECT json_strip_nulls(json_build_array(" DEEP "))", "ERROR 54001");
}

TEST(sql_jsonb, a_number_has_the_limits_of_numeric)
{
    EXPECT_SQL("SELECT length('1e999'::jsonb::text)", "1000");
    EXPECT_SQL("SELECT '1e1000'::jsonb", "ERROR 22003");
    EXPECT_SQL("SELECT repeat('1', 1001)::jsonb", "ERROR 22003");
}

TEST(sql_jsonb, json_path_is_refused)
{
    EXPECT_SQL("SELECT jsonb_path_query('{}', '$.a')", "ERROR 0A000");
    EXPECT_SQL("SELECT '{}'::jsonb @? '$.a'", "ERROR 0A000");
    EXPECT_SQL("SELECT '{}'::jsonb @@ '$.a == 1'", "ERROR 0A000");
    EXPECT_SQL("SELECT '$.a'::jsonpath", "ERROR 0A000");
}

TEST(sql_jsonb, two_literals_still_choose_the_operators_of_arrays)
{
    EXPECT_SQL("SELECT '{a,b}' @> '{a}', '{a}' && '{b}'", "t|f");
}
