/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/checkpoint/cache_sweep.h"

#include "tsdb/state/db.h"
#include "tsdb/store/part_cache.h"
#include "tsdb/test/fixture.h"

static void write_and_read(struct fixture *f, unsigned time)
{
    char row[32];
    (void)snprintf(row, sizeof row, "%u 1 - - -", time);
    EXPECT_OK(put(f, "a", row));
    EXPECT_OK(checkpoint(f, NULL));
    (void)scan_all(f);
}

TEST(cache_sweep, a_checkpoint_keeps_the_items_of_its_parts)
{
    struct fixture f = fixture_open(false);
    write_and_read(&f, 1);
    size_t size = part_cache_size(f.db->part_cache);
    EXPECT(size > 0);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(part_cache_size(f.db->part_cache), size);
    fixture_close(&f);
}

TEST(cache_sweep, the_cache_does_not_grow_while_compaction_replaces_parts)
{
    enum { ROUNDS = 20 * LIMIT_PARTS_PER_VGROUP };
    struct fixture f = fixture_open(false);
    write_and_read(&f, 0);
    size_t part_size = part_cache_size(f.db->part_cache);
    for (unsigned i = 1; i < ROUNDS; i++) {
        write_and_read(&f, i % 3);
    }
    EXPECT(part_cache_size(f.db->part_cache) < part_size * 2 * LIMIT_PARTS_PER_VGROUP);
    fixture_close(&f);
}

TEST(cache_sweep, an_old_snapshot_reads_a_part_whose_items_are_gone)
{
    struct fixture f = fixture_open(false);
    write_and_read(&f, 1);
    struct tsdb_view *old = tsdb_view_pin(f.db);
    EXPECT_OK(drop_table(&f, "m"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(part_cache_size(f.db->part_cache), 0);
    struct buf request = {0};
    struct scan_totals totals;
    scan_of(&request, "m");
    EXPECT_OK(scan_view(&f, old, buf_bytes(&request), LIMIT_MIB, &totals));
    EXPECT_UINT(totals.rows, 1);
    buf_deinit(&request);
    tsdb_view_unpin(old);
    fixture_close(&f);
}
