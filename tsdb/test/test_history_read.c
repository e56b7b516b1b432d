/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/history_read.h"

#include "tsdb/test/rollup_fixture.h"

TEST(history_read, a_view_has_only_the_times_of_its_frozen_buckets)
{
    struct fixture f = open_frozen();
    struct tsdb_view *v = tsdb_view_pin(f.db);
    const struct table *view = relation(&f, FINE);
    EXPECT(history_view_may_have(v, view, INT64_MIN, INT64_MAX));
    EXPECT(history_view_may_have(v, view, 3, 4));
    EXPECT(!history_view_may_have(v, view, INT64_MIN, -1));
    EXPECT(!history_view_may_have(v, view, state_of(&f, FINE)->frozen, INT64_MAX));
    EXPECT_UINT(history_spans_of(v, relation(&f, SOURCE_ID)).count, 0);
    tsdb_view_unpin(v);
    fixture_close(&f);
}
