/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(match_index, a_pair_with_several_common_tokens_comes_once)
{
    EXPECT_SQL("SELECT count(*) FROM generate_series(1, 99) a JOIN generate_series(1, 99) b"
               " ON a IN (b, b, b + 1) OR -a = -b",
               "197");
}
