/* SPDX-License-Identifier: Apache-2.0 */
/* test_part.c reads series with blocks of their own. These tests cover shared blocks. */
#include "tsdb/store/part_source.h"

#include "base/random.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/repair/manifest_rebuild.h"
#include "tsdb/test/fixture_series.h"
#include "tsdb/tsdb_repair.h"

static uint64_t size_of_parts(const struct fixture *f)
{
    uint64_t size = 0;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        size += part_set_size(f->db->versions.current->parts, i);
    }
    return size;
}

TEST(part_source, series_with_few_rows_take_a_few_bytes_each)
{
    enum { SERIES = 5000 };
    struct fixture f = open_with_files("65536");
    EXPECT_OK(put_hosts(&f, 0, SERIES, 1));
    struct hash128 before = state_hash(&f);
    EXPECT_OK(freeze(&f));
    struct hash128 frozen = state_hash(&f);
    EXPECT_OK(finish_frozen(&f, NULL));
    EXPECT_SAME_HASH(frozen, before);
    EXPECT_SAME_HASH(state_hash(&f), before);
    EXPECT(size_of_parts(&f) < 4 * SERIES);
    expect_same_after_restart(&f);
    fixture_close(&f);
}

TEST(part_source, compaction_converts_the_small_blocks_of_version_1)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put_hosts(&f, 0, 2000, 1));
    EXPECT_OK(checkpoint(&f, NULL));
    uint64_t size = size_of_parts(&f);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_2));
    struct hash128 before = state_hash(&f);
    for (unsigned i = 0; i <= VGROUP_COUNT; i++) {
        EXPECT_OK(checkpoint(&f, NULL));
        expect_same_after_restart(&f);
    }
    EXPECT_UINT(tsdb_compaction_index(f.db), 0);
    EXPECT(size_of_parts(&f) < size / 20);
    EXPECT_SAME_HASH(state_hash(&f), before);
    fixture_close(&f);
}

static void write_at_random(struct fixture *f, struct random r)
{
    struct buf rows = {0};
    char tags[32];
    uint64_t count = random_chance(&r, 1, 6) ? 70 : random_between(&r, 1, 4);
    for (uint64_t i = 0, time = random_below(&r, 100); i < count; i++, time++) {
        buf_printf(&rows, "%" PRIu64 " %" PRIu64 " %s - %s\n", time, random_below(&r, 9),
                   random_chance(&r, 1, 2) ? "-" : "1.5", random_chance(&r, 1, 2) ? "-" : "text");
    }
    buf_put_u8(&rows, 0);
    (void)snprintf(tags, sizeof tags, "h%" PRIu64 " 1 -", random_below(&r, 40));
    EXPECT_OK(put_in(f, random_chance(&r, 1, 3) ? "n" : "m", tags, (const char *)rows.data));
    if (random_chance(&r, 1, 10)) {
        int64_t from = (int64_t)random_below(&r, 150);
        EXPECT_OK(delete_rows(f, NULL, NULL, from, from + 3));
    }
    buf_deinit(&rows);
}

TEST(part_source, shared_blocks_give_the_same_rows_as_version_1)
{
    static const char *const rules[] = {"override", "merge", "discard"};
    struct fixture both[2] = {fixture_open(false), open_with_files("7")};
    struct random r = random_seeded(11);
    for (unsigned round = 0; round < 45; round++) {
        uint64_t seed = random_u64(&r);
        for (size_t i = 0; i < 2; i++) {
            EXPECT_OK(round == 0 ? create_table(&both[i], "n") : ERR_OK);
            EXPECT_OK(set_setting(&both[i], "ts.dedup.rule", rules[round / 3 % 3]));
            for (uint64_t j = 0; j < 12; j++) {
                write_at_random(&both[i], random_seeded(seed + j));
            }
            EXPECT_OK(checkpoint(&both[i], NULL));
        }
        EXPECT_STR(scan_all(&both[1]), scan_all(&both[0]));
    }
    fixture_close(&both[0]);
    fixture_close(&both[1]);
}

TEST(part_source, a_corrupt_shared_block_is_reported_and_repaired_from_a_corrupt_replica)
{
    struct fixture f = open_with_files("65536");
    struct tsdb_damage damage[TSDB_DAMAGE_MAX];
    struct buf replica = {0};
    char path[IO_PATH_MAX];
    for (uint64_t seed = 0; seed < 100; seed++) {
        EXPECT_OK(seed == 0 ? create_table(&f, "n") : ERR_OK);
        write_at_random(&f, random_seeded(seed));
    }
    EXPECT_OK(checkpoint(&f, NULL));
    struct hash128 before = state_hash(&f);
    const struct part *p = f.db->versions.current->parts->items[0][0];
    const struct part_indexes *x = part_indexes(p);
    REQUIRE(x->own.count > 0 && x->shared.count == 2);
    uint64_t index_offset = x->own.offset;
    path_of_part(p, path);
    REQUIRE_OK(io_read_file(f.io, path, LIMIT_MIB, &replica, &f.err));
    tsdb_close(f.db);
    fake_disk_flip_bit(f.disk, path, index_offset - 1, 0);
    REQUIRE_OK(open_at(&f, f.index));
    struct hash128 hash;
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT_ERR(tsdb_view_hash(v, &hash, &f.err), ERR_CORRUPT);
    tsdb_view_unpin(v);
    REQUIRE(tsdb_damaged(f.db, damage) == 1);
    replica.data[index_offset + 1] ^= 1; /* the index must come from the heads of the blocks */
    EXPECT_OK(manifest_rebuild_series(f.io, "tsdb", &damage[0].file, &replica, 1, &f.err));
    EXPECT_OK(tsdb_part_repaired(f.db, damage[0].file.name, &f.err));
    EXPECT_SAME_HASH(state_hash(&f), before);
    buf_deinit(&replica);
    fixture_close(&f);
}

TEST(part_source, a_large_index_is_read_on_first_use_and_repaired_if_it_is_corrupt)
{
    struct fixture f = fixture_open(false);
    struct tsdb_damage damage[TSDB_DAMAGE_MAX];
    char path[IO_PATH_MAX];
    EXPECT_OK(put_hosts(&f, 0, 2400, 1));
    EXPECT_OK(checkpoint(&f, NULL));
    struct hash128 before = state_hash(&f);
    struct hash128 after;
    const struct part *p = f.db->versions.current->parts->items[0][0];
    uint64_t in_index = part_info(p)->size - PART_FOOTER_SIZE - 1;
    path_of_part(p, path);
    tsdb_close(f.db);
    fake_disk_flip_bit(f.disk, path, in_index, 0);
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT_UINT(tsdb_damaged(f.db, damage), 0);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT_ERR(tsdb_view_hash(v, &after, &f.err), ERR_CORRUPT);
    REQUIRE_UINT(tsdb_damaged(f.db, damage), 1);
    fake_disk_flip_bit(f.disk, path, in_index, 0);
    EXPECT_OK(tsdb_part_repaired(f.db, damage[0].file.name, &f.err));
    EXPECT_OK(tsdb_view_hash(v, &after, &f.err));
    EXPECT_SAME_HASH(after, before);
    tsdb_view_unpin(v);
    fixture_close(&f);
}
