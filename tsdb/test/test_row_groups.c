/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/row_groups.h"

#include "tsdb/test/events_fixture.h"

TEST(row_groups, small_blocks_are_joined_and_those_of_other_tables_are_left_out)
{
    struct fixture f = fixture_open_events(NULL);
    put_events(&f, 0, 1400, 20);
    for (int time = 0; time < 70; time++) {
        EXPECT_OK(put_hosts_in(&f, "n", 0, 12, time));
    }
    put_events(&f, 1400, 4200, 40);
    EXPECT_OK(checkpoint(&f, NULL));
    const struct table *t = table_named(&f, "m");
    size_t group_count = 0;
    size_t row_count = 0;
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        const struct view_parts parts =
            table_parts_from(f.db->versions.current->parts->by_table[vgroup], t->id, INT64_MIN);
        for (size_t i = 0; i < parts.count; i++) {
            struct row_groups *g = row_groups_open(NULL, parts.items[i], t);
            for (size_t k = 0; k < g->count; k++, group_count++) {
                row_count += g->items[k].row_count;
            }
            cached_unref(&g->cached);
        }
    }
    EXPECT(group_count <= (size_t)2 * HASH_VGROUP_COUNT);
    EXPECT_UINT(row_count, 4200);
    EXPECT_UINT(compare_events(&f, events_query()).count, 4200);
    fixture_close(&f);
}

TEST(row_groups, a_lost_part_fails_the_scan)
{
    struct fixture f = fixture_with_events(100, 2);
    lose_parts(&f, tsdb_checkpoint_index(f.db));
    EXPECT(scan_events(&f, events_query()).code == ERR_CORRUPT);
    fixture_close(&f);
}
