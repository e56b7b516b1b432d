/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

#define JOIN_ON "SELECT count(*) FROM generate_series(1, 50) a JOIN generate_series(1, 50) b ON "

TEST(match_terms, a_branch_without_an_equality_keeps_its_pairs)
{
    EXPECT_SQL(JOIN_ON "a = b OR a + b = 3", "52");
    EXPECT_SQL(JOIN_ON "a = b OR a = 1 OR b = 1", "148");
}

TEST(match_terms, nulls_match_only_if_they_are_not_distinct)
{
    EXPECT_SQL(JOIN_ON "nullif(a, 1) IS NOT DISTINCT FROM nullif(b, 2)", "49");
    EXPECT_SQL(JOIN_ON "ARRAY[nullif(a, 1)] && ARRAY[nullif(b, 2)]", "48");
}
