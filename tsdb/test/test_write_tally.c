/* SPDX-License-Identifier: Apache-2.0 */
/* The counts of one request. */
#include "tsdb/account/write_tally.h"

#include <stdio.h>

#include "testkit/test.h"

TEST(write_tally, counts_beyond_its_limit_lose_only_their_names)
{
    struct write_tally t = {0};
    for (int i = 0; i < 1000; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "t%d", i % 500);
        write_tally_add(&t, bytes_str(name), WRITE_REASON_REPLACED, 2, bytes_str("v"));
    }
    EXPECT_UINT(t.count, WRITE_TALLY_NAMED_MAX + 1);
    EXPECT_UINT(t.items[0].count, 4);
    EXPECT_STR(t.items[WRITE_TALLY_NAMED_MAX].column, "");
    EXPECT_UINT(write_tally_replaced(&t), 2000);
    write_tally_deinit(&t);
}

TEST(write_tally, text_that_is_no_name_is_not_kept)
{
    struct write_tally t = {0};
    write_tally_add(&t, bytes_str("\xff"), WRITE_REASON_REFUSED, 1, (struct bytes){0});
    write_tally_add(&t, bytes_of("a\0b", 3), WRITE_REASON_REFUSED, 1, (struct bytes){0});
    EXPECT_UINT(t.count, 1);
    EXPECT_STR(t.items[0].table, "");
    write_tally_deinit(&t);
}
