/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"
#include "tsdb/test/recall_fixture.h"
#include "tsdb/transaction/conflicts.h"
#include "tsdb/transaction/overlay.h"

TEST(named_series, a_late_row_over_a_cold_part_wakes_its_series_and_is_recalled)
{
    struct recall_fixture *w = recall_open_with("merge", "1 1 - - -\n");
    struct fixture *f = &w->f;
    struct buf steps = {0};
    allow_retiring(f);
    retire_all(f);
    EXPECT(is_refused(f, put(f, "a 1 -", "1 - 0.5 - -\n")));
    step_recall(f, &steps, "1 - 0.5 - -\n");
    EXPECT_OK(commit_steps(f, &steps));
    EXPECT_OK(put(f, "a 1 -", "1 - 0.5 - -\n"));
    EXPECT_STR(scan_all(f), "a,1,- 1 1 0.5 - -\n");
    recall_close(w);
}

TEST(named_series,
     a_transaction_across_retirement_and_waking_reads_each_row_once_and_finds_its_conflicts)
{
    struct fixture f = open_ended(5, 0);
    struct tsdb_view *before = tsdb_view_pin(f.db);
    EXPECT_OK(put(&f, "h1 1 -", "10 7 - - -\n"));
    retire_all(&f);
    struct tsdb_view *now = tsdb_view_pin(f.db);
    for (unsigned i = 0; i < 3; i++) {
        struct buf steps = {0};
        struct buf request = {0};
        struct scan_totals totals;
        bool conflicts = false;
        if (i < 2) {
            step_write(&steps, "m", i == 0 ? "h4 1 -" : "h1 1 -", "10 8 - - -\n");
        } else {
            step_delete(&steps, NULL, 0, 50);
        }
        (void)!conflicts_check_between(
            &(struct conflict_search){.before = before, .now = now, .steps = buf_bytes(&steps)},
            &conflicts, &f.err);
        EXPECT(conflicts == (i > 0));
        struct overlay *o = overlay_open(before, now->version->catalog);
        EXPECT_OK(overlay_add(o, buf_bytes(&steps), &f.err));
        scan_of(&request, "m");
        EXPECT_OK(scan_view(&f, overlay_view(o), buf_bytes(&request), LIMIT_MIB, &totals));
        EXPECT_UINT(totals.rows, i < 2 ? 5 : 0);
        overlay_close(o);
        buf_deinit(&steps);
        buf_deinit(&request);
    }
    tsdb_view_unpin(before);
    tsdb_view_unpin(now);
    fixture_close(&f);
}
