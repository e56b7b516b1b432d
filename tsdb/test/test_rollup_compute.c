/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_compute.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/test/rollup_fixture.h"

TEST(rollup_compute, a_long_series_is_computed_in_runs_of_whole_buckets)
{
    enum { ROWS = 30000, STEP = 3 };
    struct fixture f = open_views();
    put_many(&f, "a", ROWS, STEP);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    struct rollup_compute *c = rollup_compute_open(v, relation(&f, FINE), 0, NULL);
    const struct series *s = active_series_at(relation(&f, SOURCE_ID)->series, 0);
    uint64_t rows = 0;
    size_t buckets = 0;
    size_t runs = 0;
    for (int64_t reached = -1; reached < INT64_MAX; runs++) {
        REQUIRE_OK(rollup_compute_run(c, s, reached + 1, INT64_MAX, &reached, &f.err));
        for (size_t i = 0; i < rollup_compute_count(c); i++) {
            EXPECT(rollup_compute_start(c, i) == (int64_t)buckets++ * FINE_WIDTH);
            rows += rollup_compute_words(c, i)[0];
        }
    }
    EXPECT(runs > 1);
    EXPECT_UINT(rows, ROWS);
    rollup_compute_close(c);
    tsdb_view_unpin(v);
    fixture_close(&f);
}
