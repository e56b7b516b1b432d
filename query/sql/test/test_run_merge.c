/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/executor/sort/run_merge.h"

#include "sql/test/sort_fixture.h"

/* Each batch becomes a run. The counts pass the points at which runs are merged early. */
TEST(run_merge, any_number_of_runs_is_merged_and_equal_rows_keep_their_order)
{
    enum { RUN_ROWS = 30, RUNS_MAX = 21 };
    for (size_t runs = 1; runs <= RUNS_MAX; runs++) {
        struct trial t;
        trial_open(&t, runs, runs * RUN_ROWS);
        t.f.settings.work_memory = 1;
        test_context("%zu runs", runs);
        EXPECT(sorts_right(&t, SIZE_MAX, RUN_ROWS));
        EXPECT(t.counts.spilled > 0);
        trial_close(&t);
    }
}
