/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/row_compare.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/test/fixture_steps.h"

static struct compared_side side_of(const struct tsdb_view *v)
{
    return (struct compared_side){
        v, active_series_at(catalog_table(v->version->catalog, 0)->series, 0)};
}

static bool has_changed(struct fixture *f, const struct tsdb_view *before, int64_t time)
{
    struct tsdb_view *now = tsdb_view_pin(f->db);
    const struct hidden times = {0, time, time};
    const struct compared_rows rows = {
        catalog_table(now->version->catalog, 0), {&times, 1}, side_of(before), side_of(now)};
    bool changed = false;
    EXPECT_OK(row_compare(&rows, &changed, NULL));
    tsdb_view_unpin(now);
    return changed;
}

TEST(row_compare, merged_parts_are_compared_by_their_values)
{
    struct fixture f = fixture_open_two();
    EXPECT_OK(put(&f, "a 1 -", "1 1 - - x\n2 2 - - x\n3 3\n4 4\n"));
    EXPECT_OK(checkpoint(&f, NULL));
    struct tsdb_view *before = tsdb_view_pin(f.db);
    EXPECT_OK(put(&f, "a 1 -", "1 1 - - x\n2 2 - - y\n5 5\n"));
    EXPECT_OK(delete_rows(&f, "host", "a", 3, 4));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT(has_changed(&f, before, 1)); /* its part is newer */
    for (int i = 0; i < LIMIT_PARTS_PER_VGROUP + 2; i++) {
        EXPECT_OK(put(&f, "a 1 -", "9 9\n"));
        EXPECT_OK(checkpoint(&f, NULL));
    }
    for (int64_t time = 1; time <= 6; time++) {
        test_context("time %d", (int)time);
        EXPECT(has_changed(&f, before, time) == (time == 2 || time == 3 || time == 5));
    }
    tsdb_view_unpin(before);
    fixture_close(&f);
}
