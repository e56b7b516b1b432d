/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tier/cold_list.h"

#include "tsdb/test/fixture_tier.h"

TEST(cold_list, an_entry_reads_back_and_is_refused_when_cut_short)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    struct buf content = {0};
    struct cold_entry entry;
    struct extents extents;
    cold_list_put_entry(&content, &(struct tier_part){.part = part_at(&f, 0), .index = 300});
    struct cursor in = cursor_of(buf_bytes(&content));
    REQUIRE(cold_list_next(&in, &entry, &extents));
    EXPECT_UINT(entry.index, 300);
    EXPECT_UINT(entry.info.size, part_info(part_at(&f, 0))->size);
    EXPECT_INT(extents.items[0].time_last, 2);
    extents_deinit(&extents);
    for (size_t size = 1; size < content.size; size++) {
        in = cursor_of(bytes_of(content.data, size));
        EXPECT(!cold_list_next(&in, &entry, &extents) && in.bad);
    }
    buf_deinit(&content);
    fixture_close(&f);
    tier_bucket_close(b);
}
