/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(join_table, a_chain_continues_in_the_next_batch_of_pairs)
{
    EXPECT_SQL("SELECT count(*) FROM generate_series(1, 2100) a JOIN generate_series(1, 2100) b"
               " ON greatest(a, 1500) = b / 1400 + 1500",
               "2099201");
}
