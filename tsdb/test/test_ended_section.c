/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"

TEST(ended_section, a_few_woken_series_survive_a_restart_in_the_manifest)
{
    struct fixture f = open_ended(3, 0);
    EXPECT_OK(put_hosts(&f, 10, 50, 10));
    EXPECT_OK(put_hosts(&f, 1, 2, 20));
    EXPECT_OK(set_tag(&f, "host", "h1", "up", "false"));
    EXPECT_OK(checkpoint(&f, NULL));
    uint64_t size = f.db->series_size;
    expect_same_after_restart(&f);
    EXPECT_UINT(f.db->series_size, size);
    EXPECT_UINT(count_active(&f), 40);
    EXPECT_STR(scan_between(&f, NULL, 20, 21), "h1,1,false 20 1 - - -\n");
    fixture_close(&f);
}

TEST(ended_section, a_state_does_not_open_without_the_head_of_a_file)
{
    struct fixture f = open_ended(3, 0);
    (void)flip_ended(&f, 2);
    tsdb_close(f.db);
    EXPECT_ERR(open_at(&f, f.index), ERR_CORRUPT);
    fixture_close(&f);
}
