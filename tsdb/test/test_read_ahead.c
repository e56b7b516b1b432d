/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/read_ahead.h"

#include "tsdb/test/cold_world.h"

enum { CACHE_SIZE = 64 * LIMIT_MIB };

static uint64_t count_cold_bytes(const struct cold_world *w)
{
    uint64_t size = 0;
    for (size_t i = 0; i < w->store.objects.count; i++) {
        size += w->store.objects.items[i].content.size;
    }
    return size;
}

TEST(read_ahead, a_whole_scan_fetches_each_byte_once_in_large_requests)
{
    struct cold_world *w = world_open(1, CACHE_SIZE);
    world_cool(w, INT64_MAX);
    EXPECT_OK(world_scan(w, (struct tsdb_query){0}).code);
    const struct cold_store_counts counts = cold_store_counts(w->cold);
    EXPECT(counts.fetched_size <= count_cold_bytes(w));
    EXPECT(counts.fetched_size / counts.request_count > 6 * WORLD_PIECE_SIZE);
    EXPECT_OK(world_scan(w, (struct tsdb_query){0}).code);
    EXPECT_UINT(world_requests(w), counts.request_count);
    world_close(w);
}

TEST(read_ahead, one_series_costs_its_summary_its_index_and_its_blocks)
{
    struct cold_world *w = world_open(1, CACHE_SIZE);
    const struct bytes host = bytes_str("h0");
    const struct query_tag_filter filter = {bytes_str("host"), &host, 1};
    world_cool(w, INT64_MAX);
    const struct world_result r =
        world_scan(w, (struct tsdb_query){.tag_filters = &filter, .tag_filter_count = 1});
    EXPECT_UINT(r.row_count, WORLD_ROUND_TIMES);
    EXPECT(world_requests(w) <= 4); /* the index may span two pieces */
    EXPECT(cold_store_counts(w->cold).fetched_size < count_cold_bytes(w) / (WORLD_LONG_SERIES - 8));
    world_close(w);
}
