/* SPDX-License-Identifier: Apache-2.0 */
/* Whose clock decides what expires (safety-rules.md E5). */
#include "sim/world.h"
#include "testkit/test.h"
#include "tsdb/state/db.h"

enum { SECONDS = 16 };

#define YEAR_US (INT64_C(365) * 24 * 3600 * 1000000)

/* What is kept of the table at the end, in microseconds of the world's time. */
static int64_t floor_after(const int64_t offsets_us[3])
{
    struct world *w = world_create(&(struct world_options){.seed = 1, .calm = true, .aging = true});
    for (size_t i = 0; i < 3; i++) {
        w->wall_offset_us[i] = offsets_us[i];
    }
    for (unsigned i = 0; i < SECONDS * 10; i++) {
        world_run_for(w, WORLD_SECOND / 10);
        aging_run(w);
    }
    struct table *table = NULL;
    const struct tsdb *db = member_tsdb(w->nodes[0].member);
    REQUIRE_OK(catalog_find(db->versions.current->catalog, bytes_str("sim"), bytes_str("aging"),
                            &table, NULL));
    int64_t floor = table->time_floor;
    world_run(w); /* all nodes have the same state */
    world_destroy(w);
    return floor == INT64_MIN ? INT64_MIN : floor * 1000;
}

TEST(aging, one_clock_far_ahead_takes_no_rows_away)
{
    const int64_t offsets_us[3] = {YEAR_US, 0, 0};
    int64_t floor_us = floor_after(offsets_us);
    EXPECT(floor_us > 0);
    EXPECT(floor_us < (SECONDS + 10) * (int64_t)WORLD_SECOND);
}

TEST(aging, one_clock_far_behind_keeps_no_rows)
{
    const int64_t offsets_us[3] = {0, -YEAR_US, 0};
    EXPECT(floor_after(offsets_us) > (SECONDS - 12) * (int64_t)WORLD_SECOND);
}
