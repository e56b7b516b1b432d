/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/sql_drawn_values.h"

#include "testkit/test.h"

TEST(sql_drawn_values, the_sequence_that_was_set_longest_ago_is_forgotten_first)
{
    struct sql_drawn_values v = {0};
    int64_t value = 0;
    for (uint64_t id = 1; id <= LIMIT_TABLES_MAX; id++) {
        sql_drawn_values_set(&v, id, 10, true);
    }
    sql_drawn_values_set(&v, 1, 11, true);
    sql_drawn_values_set(&v, LIMIT_TABLES_MAX + 1, 12, false);
    EXPECT(!sql_drawn_values_get(&v, 2, &value));
    EXPECT(sql_drawn_values_get(&v, 1, &value));
    EXPECT(value == 11);
    EXPECT_UINT(v.last_id, 1);
    EXPECT_UINT(v.count, LIMIT_TABLES_MAX);
    sql_drawn_values_clear(&v);
}
