/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/group_partition.h"

#include "tsdb/test/fixture_series.h"
#include "tsdb/test/request_reader.h"
#include "tsdb/test/scan_table.h"

/* "GROUP=COUNT " of one VGroup's partition, each group read on its own. */
static void add_partition(const struct series_groups *g, struct group_partition *s,
                          uint64_t counts[])
{
    struct err e;
    for (size_t group = 0; group < g->count; group++) {
        group_partition_begin(s, &(struct group_range){group, group + 1, 0, 19});
        while (!group_partition_is_done(s)) {
            REQUIRE_OK(group_partition_read(s, 1, &e));
        }
        const struct buckets *b = group_partition_buckets(s);
        for (size_t i = 0; i < b->count; i++) {
            EXPECT_UINT(b->items[i].group, group);
            counts[group] += buckets_states(b, i)->count;
        }
    }
}

TEST(group_partition, all_of_them_together_have_every_row_once)
{
    enum { HOSTS = 20, RACKS = 3 };
    struct fixture f = fixture_open(false);
    struct buf b = {0};
    struct scan_request r;
    struct series_groups g;
    struct err e;
    for (int host = 0; host < HOSTS; host++) {
        char tags[32];
        (void)snprintf(tags, sizeof tags, "h%d %d", host, host % RACKS);
        EXPECT_OK(put(&f, tags, "1 1 - - -\n12 1 - - -\n20 1 - - -"));
    }
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "i");
    put_bucket(&b, 10, 0);
    wire_put_str(&b, 15, "rack");
    struct tsdb_view *v = tsdb_view_pin(f.db);
    REQUIRE_OK(scan_request_read(&r, v->version->catalog, buf_bytes(&b), &e));
    series_groups_init(&g, v, &r);
    REQUIRE_UINT(g.count, RACKS);
    uint64_t counts[RACKS] = {0};
    size_t with_rows = 0;
    for (size_t vgroup = 0; vgroup < HASH_VGROUP_COUNT; vgroup++) {
        uint64_t before = counts[0] + counts[1] + counts[2];
        struct group_partition *s = group_partition_new(
            v, &r, &g, (struct series_choice){.by_vgroup = true, .vgroup = vgroup});
        add_partition(&g, s, counts);
        group_partition_close(s);
        with_rows += counts[0] + counts[1] + counts[2] > before ? 1 : 0;
    }
    EXPECT_UINT(counts[0], 14);
    EXPECT_UINT(counts[1], 14);
    EXPECT_UINT(counts[2], 12);
    EXPECT_UINT(with_rows, HASH_VGROUP_COUNT);
    group_partition_close(NULL);
    series_groups_deinit(&g);
    scan_request_deinit(&r);
    tsdb_view_unpin(v);
    buf_deinit(&b);
    fixture_close(&f);
}

TEST(group_partition, many_series_are_read_by_age_and_their_buckets_stand_by_group)
{
    enum { HOSTS = 3000, RACKS = 3 };
    struct fixture f = open_with_files("65536");
    struct buf b = {0};
    struct scan_request r;
    struct series_groups g;
    EXPECT_OK(put_hosts(&f, 0, HOSTS, 1));
    EXPECT_OK(checkpoint(&f, NULL));
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "i");
    wire_put_str(&b, 15, "rack");
    struct tsdb_view *v = tsdb_view_pin(f.db);
    REQUIRE_OK(scan_request_read(&r, v->version->catalog, buf_bytes(&b), &f.err));
    series_groups_init(&g, v, &r);
    uint64_t counts[RACKS] = {0};
    for (size_t vgroup = 0; vgroup < HASH_VGROUP_COUNT; vgroup++) {
        struct group_partition *s = group_partition_new(
            v, &r, &g, (struct series_choice){.by_vgroup = true, .vgroup = vgroup});
        group_partition_begin(s, &(struct group_range){0, RACKS, 0, 9});
        REQUIRE_OK(group_partition_read(s, UINT32_MAX, &f.err));
        const struct buckets *buckets = group_partition_buckets(s);
        REQUIRE_UINT(buckets->count, RACKS);
        for (size_t i = 0; i < RACKS; i++) {
            EXPECT_UINT(buckets->items[i].group, i);
            counts[i] += buckets_states(buckets, i)->count;
        }
        group_partition_close(s);
    }
    for (size_t i = 0; i < RACKS; i++) {
        EXPECT_UINT(counts[i], HOSTS / RACKS);
    }
    series_groups_deinit(&g);
    scan_request_deinit(&r);
    tsdb_view_unpin(v);
    buf_deinit(&b);
    fixture_close(&f);
}
