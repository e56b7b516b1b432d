/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/table_statistics.h"
#include "tsdb/temporary/temporary_reading.h"
#include "tsdb/test/ordinary_fixture.h"

TEST(temporary_reading, takes_each_step_once)
{
    struct fixture f = fixture_open_ordinary();
    const struct version *now = f.db->versions.current;
    struct temporary_reading *r = temporary_reading_open(now->catalog, now->settings);
    struct buf steps = {0};
    for (unsigned i = 1; i <= 3; i++) {
        step_insert(&steps, "o", 1, ROW_IDS_PER_SERIES + i, i);
        REQUIRE_OK(temporary_reading_extend(r, buf_bytes(&steps), &f.err));
        const struct tsdb_view *v = overlay_view(r->overlay);
        const struct table *t = catalog_version(v->version->catalog, table_named(&f, "o"));
        EXPECT_UINT(table_estimate_rows(v, t, ESTIMATE_SAMPLED, (struct scan_stop){0}).row_count,
                    i);
    }
    temporary_reading_unref(r);
    buf_deinit(&steps);
    fixture_close(&f);
}
