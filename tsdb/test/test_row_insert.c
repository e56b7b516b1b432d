/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/apply/row_insert.h"
#include "tsdb/test/fixture_steps.h"

TEST(row_insert, a_series_that_two_steps_add_counts_once_toward_the_limit)
{
    struct fixture f = fixture_open_two();
    struct buf steps = {0};
    EXPECT_OK(set_setting(&f, "ts.series.max_count", "1"));
    step_write(&steps, "m", "a 1 -", "1 10 - - -\n");
    step_write(&steps, "n", "a 1 -", "1 10 - - -\n");
    EXPECT_ERR(commit_steps(&f, &steps), ERR_FULL);
    EXPECT_STR(scan_all(&f), "");
    step_write(&steps, "m", "a 1 -", "1 10 - - -\n");
    step_write(&steps, "m", "a 1 -", "2 20 - - -\n");
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_ERR(row_insert_check_room(f.db, 1, 0, &f.err), ERR_FULL);
    fixture_close(&f);
}
