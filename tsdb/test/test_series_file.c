/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/series/series_file.h"

#include "base/random.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/repair/manifest_rebuild.h"
#include "tsdb/test/fixture_series.h"
#include "tsdb/test/verify_files.h"
#include "tsdb/tsdb_repair.h"
#include "tsdb/tsdb_rescue.h"

static struct fixture open_with_two_files(void)
{
    struct fixture f = open_with_files("10");
    EXPECT_OK(create_table(&f, "n"));
    for (unsigned i = 0; i < 10; i++) {
        EXPECT_OK(put_hosts(&f, i, i + 1, 1));
        EXPECT_OK(put_hosts_in(&f, "n", i, i + 1, 1));
    }
    EXPECT_OK(set_tag(&f, "host", "h4", "up", "false"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(count_series_files(&f), 2);
    return f;
}

TEST(series_file, holds_the_series_of_several_tables_with_their_tags)
{
    struct fixture f = open_with_two_files();
    expect_same_after_restart(&f);
    EXPECT(strstr(scan_all(&f), "h4,1,false 1 4") != NULL);
    EXPECT_UINT(f.db->series_count, 20);
    unsigned parts = 0;
    EXPECT_OK(verify_files(f.io, "tsdb", f.index, &parts, &f.err));
    EXPECT_UINT(parts, count_files(&f, "part-"));
    fixture_close(&f);
}

TEST(series_file, the_scrubber_finds_corruption_and_a_checkpoint_writes_the_file_again)
{
    struct fixture f = open_with_two_files();
    char path[IO_PATH_MAX];
    struct tsdb_damage damage[TSDB_DAMAGE_MAX];
    path_of_part(series_file_at(&f, 1), path);
    fake_disk_flip_bit(f.disk, path, 100, 0);
    struct tsdb_scrub *scrub = tsdb_scrub_open(NULL);
    EXPECT(tsdb_scrub_step(scrub, f.db, LIMIT_MIB).damaged);
    tsdb_scrub_close(scrub);
    REQUIRE(tsdb_damaged(f.db, damage) == 1);
    EXPECT_UINT(damage[0].vgroup, PART_GROUP_SERIES);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(tsdb_damaged(f.db, damage), 0);
    expect_same_after_restart(&f);
    fixture_close(&f);
}

TEST(series_file, a_corrupt_one_stops_the_opening_until_corrupt_replicas_have_repaired_it)
{
    struct fixture f = open_with_two_files();
    struct hash128 hash = state_hash(&f);
    char path[IO_PATH_MAX];
    struct buf replica = {0};
    struct tsdb_file file;
    uint64_t term = 0;
    path_of_part(series_file_at(&f, 0), path);
    REQUIRE_OK(io_read_file(f.io, path, LIMIT_MIB, &replica, &f.err));
    tsdb_close(f.db);
    EXPECT_UINT(manifest_rebuild_find_series(f.io, "tsdb", &term, &file), 0);
    fake_disk_flip_bit(f.disk, path, 100, 0);
    EXPECT_ERR(open_at(&f, f.index), ERR_CORRUPT);
    EXPECT(strstr(f.err.text, "loading the series") != NULL);
    EXPECT_UINT(manifest_rebuild_find_series(f.io, "tsdb", &term, &file), f.index);
    EXPECT_ERR(manifest_rebuild_series(f.io, "tsdb", &file, NULL, 0, &f.err), ERR_CORRUPT);
    replica.data[10] ^= 1;
    EXPECT_OK(manifest_rebuild_series(f.io, "tsdb", &file, &replica, 1, &f.err));
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT_SAME_HASH(state_hash(&f), hash);
    buf_deinit(&replica);
    fixture_close(&f);
}

TEST(series_file, a_rescue_loses_only_the_series_of_a_corrupt_file)
{
    struct fixture f = open_with_two_files();
    char path[IO_PATH_MAX];
    struct tsdb_rescued rescued;
    path_of_part(series_file_at(&f, 0), path);
    tsdb_close(f.db);
    fake_disk_flip_bit(f.disk, path, 100, 0);
    const struct tsdb_rescue_options from = {
        .io = f.io, .from = "tsdb", .to = "rescued", .index_max = UINT64_MAX};
    EXPECT_OK(tsdb_rescue(&from, &rescued, &f.err));
    EXPECT_UINT(rescued.series_dropped, 10);
    const struct tsdb_options options = {.io = f.io, .dir = "rescued", .checkpoint_index = f.index};
    REQUIRE_OK(tsdb_open(&options, &f.db, &f.err));
    EXPECT_UINT(f.db->series_count, 10);
    EXPECT(strncmp(scan_all(&f), "h5,", 3) == 0);
    fixture_close(&f);
}

static void check_long_tag(uint32_t cluster_version)
{
    struct fixture f = open_with_files("10");
    EXPECT_OK(raise_cluster_version(&f, cluster_version));
    struct table *t = NULL;
    struct buf tags = {0};
    static uint8_t value[LIMIT_STRING_SIZE_MAX];
    EXPECT_OK(put_hosts(&f, 0, 3, 1));
    REQUIRE_OK(
        catalog_find(f.db->versions.current->catalog, bytes_str("d"), bytes_str("m"), &t, &f.err));
    struct random r = random_seeded(1);
    for (size_t i = 0; i < sizeof value; i++) {
        value[i] = (uint8_t)random_between(&r, ' ', '~');
    }
    tags_put(&tags, t->tags[0].id, bytes_of(value, sizeof value));
    (void)series_set_add(t->series, f.db->series_id_next++, f.index, buf_bytes(&tags),
                         buf_bytes(&tags));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(count_series_files(&f), 1);
    expect_same_after_restart(&f);
    buf_deinit(&tags);
    fixture_close(&f);
}

TEST(series_file, tags_may_be_longer_than_a_string)
{
    check_long_tag(CLUSTER_VERSION_2);
    check_long_tag(CLUSTER_VERSION_4);
}

TEST(series_file, replicas_with_and_without_a_corrupt_file_agree_across_the_upgrade_to_version_4)
{
    struct fixture both[2] = {open_with_two_files(), open_with_two_files()};
    for (uint32_t version = CLUSTER_VERSION_3; version <= CLUSTER_VERSION_4; version++) {
        EXPECT_OK(raise_cluster_version(&both[0], version));
        EXPECT_OK(raise_cluster_version(&both[1], version));
        for (size_t file = 0; file < 2; file++) {
            part_set_damaged(series_file_at(&both[1], file));
            EXPECT_OK(checkpoint(&both[0], NULL));
            EXPECT_OK(checkpoint(&both[1], NULL));
            expect_same_manifest(&both[0], &both[1]);
            expect_same_after_restart(&both[1]);
        }
        const struct part_indexes *x = part_indexes(series_file_at(&both[0], 0));
        EXPECT(x != NULL &&
               x->version == (version == CLUSTER_VERSION_4 ? PART_VERSION_BUNDLES : PART_VERSION));
    }
    fixture_close(&both[0]);
    fixture_close(&both[1]);
}
