/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

#define JOIN_ON "SELECT count(*) FROM generate_series(0, 49) a JOIN generate_series(0, 49) b ON "

TEST(trial, a_value_fails_only_if_a_pair_needs_it)
{
    EXPECT_SQL(JOIN_ON "a = 0 OR b = 1 / a", "99");
    EXPECT_SQL(JOIN_ON "b = 0 OR a = 1 / b", "99");
    EXPECT_SQL(JOIN_ON "a = b OR b = 1 / a", "ERROR 22012");
    EXPECT_SQL(JOIN_ON "a = b OR a = 1 / b", "ERROR 22012");
    EXPECT_SQL(JOIN_ON "b >= 0 OR a = ('t' || b)::regclass::int", "2500");
}
