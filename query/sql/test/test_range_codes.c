/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

TEST(range_codes, a_bound_fails_only_if_a_pair_needs_it)
{
#define NUMBERS "SELECT count(*) FROM generate_series(0, 99) a JOIN generate_series(0, 99) b ON "
    EXPECT_SQL(NUMBERS "a / 50 = b / 50 + 1 AND b < 100 / a", "51");
    EXPECT_SQL(NUMBERS "b / 50 = a / 50 + 1 AND a < 100 / b", "51");
    EXPECT_SQL(NUMBERS "b < 100 / a", "ERROR 22012");
    EXPECT_SQL(NUMBERS "a < 100 / b", "ERROR 22012");
    EXPECT_SQL(NUMBERS "a < b + 1 / 0", "ERROR 22012");
#undef NUMBERS
}
