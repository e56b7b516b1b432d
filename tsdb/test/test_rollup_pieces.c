/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_pieces.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/test/rollup_fixture.h"

TEST(rollup_pieces, each_time_comes_from_the_widest_clean_bucket_or_from_the_rows)
{
    static const struct rollup_piece wanted[] = {{ROLLUP_FROM_ROWS, 85, 89},
                                                 {1, 90, 99},
                                                 {0, 100, 199},
                                                 {1, 200, 209},
                                                 {ROLLUP_FROM_ROWS, 210, 219},
                                                 {1, 220, 299},
                                                 {ROLLUP_FROM_ROWS, 300, 400}};
    struct fixture f = open_views();
    put_many(&f, "a", 40, 10);
    advance(&f, 300);
    (void)refresh(&f);
    put_many(&f, "a", 2, 215);
    struct rollup_plan plan = {.level_count = 2};
    plan.levels[0] =
        (struct rollup_level){relation(&f, COARSE), state_of(&f, COARSE), INT64_MIN, 300};
    plan.levels[1] = (struct rollup_level){relation(&f, FINE), state_of(&f, FINE), INT64_MIN, 300};
    struct rollup_pieces p;
    rollup_pieces_init(&p, &plan);
    rollup_pieces_divide(&p, active_series_at(relation(&f, SOURCE_ID)->series, 0)->id, 85, 400);
    REQUIRE(p.count == sizeof wanted / sizeof wanted[0]);
    EXPECT(memcmp(p.items, wanted, sizeof wanted) == 0);
    rollup_pieces_deinit(&p);
    fixture_close(&f);
}
