/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/restore/row_bag.h"

#include "testkit/test.h"

TEST(row_bag, it_counts_equal_rows_until_its_memory_is_used_up)
{
    const struct sql_settings settings = {.memory_limit = 64 * 1024};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct row_bag b = {.context = &c};
    uint64_t count = 0;
    while (row_bag_add(&b, (struct hash128){.low = count / 8, .high = count / 2})) {
        count++;
    }
    EXPECT_STR(c.error.state, SQLSTATE_OUT_OF_MEMORY);
    for (unsigned i = 0; i < 3; i++) {
        EXPECT(row_bag_take(&b, (struct hash128){.low = 1, .high = 5}) == (i < 2));
    }
    EXPECT_UINT(b.left_count, count - 2);
    row_bag_clear(&b);
    EXPECT(!row_bag_take(&b, (struct hash128){0}));
    row_bag_deinit(&b);
    sql_context_deinit(&c);
}
