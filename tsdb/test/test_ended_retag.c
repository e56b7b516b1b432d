/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/series/retirement.h"
#include "tsdb/test/fixture_ended.h"

TEST(ended_retag, a_change_of_many_series_wakes_few_and_reaches_the_files_later)
{
    struct fixture f = open_ended(30, 0);
    struct fixture model = open_hosts(30, 0);
    struct fixture *both[] = {&f, &model};
    for (size_t i = 0; i < 2; i++) {
        EXPECT_OK(set_tag(both[i], "rack", "1", "up", "false"));
        EXPECT_UINT(both[i]->result.rows, 10);
        EXPECT_OK(set_tag(both[i], "up", "true", "up", "-"));
        EXPECT_UINT(both[i]->result.rows, 20);
    }
    EXPECT_UINT(tsdb_series_woken(f.db), 8);
    EXPECT_STR(scan_all(&f), scan_all(&model));
    EXPECT_OK(checkpoint(&f, NULL));
    expect_same_after_restart(&f);
    EXPECT(retirement_has_stale(table_m(&f), f.index));
    retire_all(&f);
    EXPECT(!retirement_has_stale(table_m(&f), f.index));
    EXPECT_SAME_HASH(state_hash(&f), state_hash(&model));
    fixture_close(&f);
    fixture_close(&model);
}
