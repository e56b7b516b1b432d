/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(match_index, a_pair_with_several_common_tokens_comes_once)
{
    EXPECT_SQL("SELECT count(*) FROM generate_series(1, 99) a JOIN generate_series(1, 99) b"
               " ON a IN (b, b, b + 1) OR -a = -b",
               "197");
}

TEST(match_index, the_hash_table_of_an_array_does_not_answer_for_the_next_array)
{
    EXPECT_SQL(
        "SELECT count(*) FILTER (WHERE a % 100 = ANY (x)) FROM generate_series(0, 2999) a JOIN"
        " (SELECT b / 20 k, array_agg(b) x FROM generate_series(0, 119) b GROUP BY 1) w"
        " ON k = a / 500",
        "500");
}
