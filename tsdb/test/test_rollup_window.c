/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_window.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/test/rollup_fixture.h"

TEST(rollup_window, it_ends_with_a_bucket_when_the_series_has_many)
{
    struct fixture f = open_state_view();
    put_many(&f, "a", 3000, FINE_WIDTH);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    struct rollup_window *w = rollup_window_open(v, relation(&f, FINE), 0);
    const struct series *s = active_series_at(relation(&f, SOURCE_ID)->series, 0);
    int64_t until = INT64_MAX;
    bool has_data = false;
    EXPECT_OK(rollup_window_narrow(w, s, 30000, &until, &has_data, &f.err));
    EXPECT(!has_data && until == INT64_MAX);
    EXPECT_OK(rollup_window_narrow(w, s, INT64_MIN, &until, &has_data, &f.err));
    EXPECT(has_data && until > 0 && until < 29999 && (until + 1) % FINE_WIDTH == 0);
    rollup_window_close(w);
    tsdb_view_unpin(v);
    fixture_close(&f);
}
