/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/checkpoint/manifest_page.h"

#include "base/crc32c.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/repair/manifest_rebuild.h"
#include "tsdb/test/fixture_pages.h"
#include "tsdb/test/fixture_snapshot.h"
#include "tsdb/test/verify_files.h"

static void corrupt_file(struct fixture *f, size_t number)
{
    char path[IO_PATH_MAX];
    path_of_part(page_file_at(f, number), path);
    fake_disk_flip_bit(f->disk, path, 100, 0);
}

static void expect_state_in(struct fixture *f, const char *dir)
{
    struct hash128 hash = state_hash(f);
    const struct tsdb_options options = {.io = f->io, .dir = dir, .checkpoint_index = f->index};
    tsdb_close(f->db);
    REQUIRE_OK(tsdb_open(&options, &f->db, &f->err));
    EXPECT_SAME_HASH(state_hash(f), hash);
}

TEST(manifest_page, a_node_starts_with_one_copy_and_a_checkpoint_writes_the_other_again)
{
    struct fixture f = open_with_pages();
    struct tsdb_damage damage[TSDB_DAMAGE_MAX];
    char path[IO_PATH_MAX];
    unsigned files = 0;
    corrupt_file(&f, 0);
    corrupt_file(&f, 3);
    path_of_part(page_file_at(&f, 4), path);
    REQUIRE_OK(io_unlink(f.io, path, &f.err));
    expect_same_after_restart(&f);
    EXPECT_ERR(verify_files(f.io, "tsdb", f.index, &files, &f.err), ERR_CORRUPT);
    struct tsdb_scrub *scrub = tsdb_scrub_open_new(f.index);
    for (int i = 0; i < 3; i++) {
        (void)tsdb_scrub_step(scrub, f.db, LIMIT_MIB);
    }
    tsdb_scrub_close(scrub);
    EXPECT_UINT(tsdb_damaged(f.db, damage), 3);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(tsdb_damaged(f.db, damage), 0);
    EXPECT_OK(verify_files(f.io, "tsdb", f.index, &files, &f.err));
    fixture_close(&f);
}

TEST(manifest_page, two_corrupt_copies_stop_the_opening_until_a_replica_has_repaired_one)
{
    struct fixture f = open_with_pages();
    struct hash128 hash = state_hash(&f);
    char path[IO_PATH_MAX];
    struct buf replica = {0};
    struct tsdb_file file;
    uint64_t term = 0;
    path_of_part(page_file_at(&f, 2), path);
    REQUIRE_OK(io_read_file(f.io, path, LIMIT_MIB, &replica, &f.err));
    corrupt_file(&f, 2);
    corrupt_file(&f, 3);
    tsdb_close(f.db);
    EXPECT_ERR(open_at(&f, f.index), ERR_CORRUPT);
    EXPECT_CONTAINS(f.err.text, "both copies of a page");
    EXPECT_UINT(manifest_rebuild_find_series(f.io, "tsdb", &term, &file), f.index);
    replica.data[10] ^= 1;
    EXPECT_OK(manifest_rebuild_series(f.io, "tsdb", &file, &replica, 1, &f.err));
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT_SAME_HASH(state_hash(&f), hash);
    buf_deinit(&replica);
    fixture_close(&f);
}

TEST(manifest_page, a_salvage_and_a_restore_lose_nothing_with_one_copy_of_each_page)
{
    for (size_t copy = 0; copy < PAGE_COPIES; copy++) {
        struct fixture f = open_with_pages();
        struct tsdb_rescued rescued;
        for (size_t i = copy; i < count_page_files(&f); i += PAGE_COPIES) {
            corrupt_file(&f, i);
        }
        const struct tsdb_rescue_options from = {.io = f.io,
                                                 .from = "tsdb",
                                                 .to = "rescued",
                                                 .index_max = UINT64_MAX,
                                                 .strict = copy == 1};
        EXPECT_OK(tsdb_rescue(&from, &rescued, &f.err));
        EXPECT_UINT(rescued.parts_dropped, 0);
        EXPECT_UINT(rescued.rows_kept, 12 * 4);
        expect_state_in(&f, "rescued");
        EXPECT_OK(checkpoint(&f, NULL));
        EXPECT(count_page_files(&f) > 0);
        fixture_close(&f);
    }
}

TEST(manifest_page, a_snapshot_carries_the_pages)
{
    struct fixture f = open_with_pages();
    install_snapshot(&f, "peer");
    expect_state_in(&f, "peer");
    fixture_close(&f);
}

TEST(manifest_page, a_changed_layout_is_refused_even_with_a_right_checksum)
{
    enum { CRC_AT = 16, BODY_AT = 20 };
    struct fixture f = open_with_pages();
    struct buf file = {0};
    struct manifest m;
    char name[TSDB_NAME_SIZE];
    tsdb_manifest_name(f.index, name);
    read_manifest(&f, &file);
    REQUIRE_OK(manifest_decode(buf_bytes(&file), &m, &f.err));
    size_t first = file.size - m.layout.size;
    manifest_deinit(&m);
    REQUIRE(first < file.size);
    for (size_t i = first; i < file.size; i++) {
        file.data[i] ^= 0x10;
        uint32_t crc = crc32c(0, file.data, CRC_AT);
        bytes_put_u32(file.data + CRC_AT, crc32c(crc, file.data + BODY_AT, file.size - BODY_AT));
        REQUIRE_OK(io_replace_file(f.io, "tsdb", name, buf_bytes(&file), &f.err));
        EXPECT_ERR(manifest_read(f.io, "tsdb", f.index, false, &m, &f.err), ERR_CORRUPT);
        file.data[i] ^= 0x10;
    }
    buf_deinit(&file);
    fixture_close(&f);
}
