/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"
#include "tsdb/tsdb_rescue.h"

TEST(ended_file, the_second_copy_serves_until_a_checkpoint_rewrites_the_file)
{
    struct fixture f = open_ended(5, 0);
    struct part *p = flip_ended(&f, 1);
    EXPECT_UINT(count_lines(scan_all(&f)), 5);
    EXPECT(part_is_damaged(p));
    expect_same_after_restart(&f);
    EXPECT_OK(put_hosts(&f, 0, 1, 20));
    retire_with(&f, make_retirement(&f));
    EXPECT_OK(part_verify(f.db->versions.current->parts->items[PART_GROUP_ENDED][0], &f.err));
    EXPECT_UINT(count_lines(scan_all(&f)), 6);
    fixture_close(&f);
}

TEST(ended_file, a_restore_keeps_ended_series_and_a_salvage_counts_those_of_a_lost_file)
{
    for (unsigned lost = 0; lost < 2; lost++) {
        struct fixture f = open_ended(5, 0);
        struct tsdb_rescued out;
        EXPECT_OK(put_hosts(&f, 10, 50, 10));
        EXPECT_OK(put_hosts(&f, 0, 1, 20));
        EXPECT_OK(checkpoint(&f, NULL));
        (void)flip_ended(&f, 2 * lost);
        tsdb_close(f.db);
        REQUIRE_OK(tsdb_rescue(
            &(struct tsdb_rescue_options){
                .io = f.io, .from = "tsdb", .to = "new", .index_max = f.index, .strict = lost == 0},
            &out, &f.err));
        EXPECT_UINT(out.series_dropped, lost == 0 ? 0 : 5);
        REQUIRE_OK(
            tsdb_open(&(struct tsdb_options){.io = f.io, .dir = "new", .checkpoint_index = f.index},
                      &f.db, &f.err));
        retire_with(&f, make_retirement(&f));
        EXPECT_UINT(count_lines(scan_all(&f)), lost == 0 ? 46 : 42);
        fixture_close(&f);
    }
}
