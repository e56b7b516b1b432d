/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"

static bool starts_afresh(unsigned weaken)
{
    struct fixture f = open_ended(3, weaken);
    EXPECT_OK(put_hosts(&f, 1, 2, 20));
    EXPECT_OK(delete_rows(&f, "host", "h1", 0, 100));
    remove_empty_series(&f);
    EXPECT_UINT(count_all(&f), 2);
    EXPECT_OK(put(&f, "h1 1 false", "30 7 - - -\n"));
    bool is_right = strcmp(scan_between(&f, "h1", 0, 100), "h1,1,false 30 7 - - -\n") == 0;
    fixture_close(&f);
    return is_right;
}

TEST(ended_set, y4_a_series_that_woke_and_was_removed_does_not_return)
{
    expect_rule(starts_afresh, ENDED_WEAKEN_DEAD);
}
