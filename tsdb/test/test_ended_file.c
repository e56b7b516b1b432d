/* SPDX-License-Identifier: Apache-2.0 */
#include "base/cpu.h"
#include "io/io_posix.h"
#include "tsdb/test/fixture_ended.h"
#include "tsdb/test/fixture_pods.h"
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

static uint64_t ended_size_of(struct fixture *f)
{
    REQUIRE_UINT(count_ended_files(f), 1);
    return part_info(f->db->versions.current->parts->items[PART_GROUP_ENDED][0])->size;
}

TEST(ended_file, version_6_reads_an_older_file_and_packs_it_when_it_rewrites_it)
{
    struct fixture f = open_ended(300, 0);
    uint64_t size = ended_size_of(&f);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_6));
    for (unsigned round = 0; round < 2; round++) { /* the second one repairs a packed file */
        EXPECT_OK(checkpoint(&f, NULL));
        expect_same_after_restart(&f);
        (void)flip_ended(&f, 1);
        EXPECT_UINT(count_lines(scan_all(&f)), 300);
        retire_with(&f, make_retirement(&f));
        EXPECT(ended_size_of(&f) < size);
        EXPECT_OK(part_verify(f.db->versions.current->parts->items[PART_GROUP_ENDED][0], &f.err));
    }
    EXPECT_OK(put_hosts(&f, 0, 300, 20));
    EXPECT_UINT(count_all(&f), 300);
    fixture_close(&f);
}

static struct part *write_pods(struct fixture *f, struct ended_image *image, bool packs_pages)
{
    struct part *file = NULL;
    image->packs_pages = packs_pages;
    REQUIRE_OK(ended_file_write(f->io, "tsdb", image, &file, &f->err));
    part_use_cache(file, f->db->part_cache);
    return file;
}

/* Returns a bit for each page that is corrupt. All others must be those of the image. */
static uint64_t find_corrupt_pages(struct part *file, const struct ended_image *image)
{
    struct buf page = {0};
    uint64_t corrupt = 0;
    REQUIRE(image->head->page_count <= 64);
    for (size_t i = 0; i < image->head->page_count; i++) {
        enum err_code code = ended_file_read_page(file, i, &page, NULL);
        corrupt |= code == ERR_CORRUPT ? UINT64_C(1) << i : 0;
        EXPECT(code == ERR_CORRUPT || bytes_equal(buf_bytes(&page), ended_image_page(image, i)));
    }
    buf_deinit(&page);
    return corrupt;
}

TEST(ended_file, each_cluster_version_writes_its_kept_bytes)
{
    static const char *const kept[] = {TEST_DATA_DIR "/golden/ended/cluster-version-5",
                                       TEST_DATA_DIR "/golden/ended/cluster-version-6"};
    struct ended_image *image = make_pods(150, 8, true);
    for (unsigned i = 0; i < 4; i++) {
        cpu_allow_vectors(i % 2 != 0);
        struct fixture f = open_hosts(1, 0);
        struct part *file = write_pods(&f, image, i >= 2);
        char path[IO_PATH_MAX];
        struct buf written = {0};
        struct buf golden = {0};
        path_of_part(file, path);
        REQUIRE_OK(io_read_file(f.io, path, LIMIT_MIB, &written, &f.err));
        REQUIRE_OK(io_read_file(io_posix(), kept[i / 2], LIMIT_MIB, &golden, &f.err));
        EXPECT(bytes_equal(buf_bytes(&written), buf_bytes(&golden)));
        EXPECT_UINT(find_corrupt_pages(file, image), 0);
        buf_deinit(&golden);
        buf_deinit(&written);
        part_close(file);
        fixture_close(&f);
    }
    ended_image_close(image);
}

TEST(ended_file, a_series_of_a_pod_with_a_random_name_takes_at_most_40_bytes)
{
    struct fixture f = open_hosts(1, 0);
    struct ended_image *image = make_pods(400, 20, false);
    struct part *file = write_pods(&f, image, true);
    EXPECT(part_info(file)->size <= 40 * image->head->count);
    EXPECT_UINT(find_corrupt_pages(file, image), 0);
    part_close(file);
    ended_image_close(image);
    fixture_close(&f);
}

/* Each of the three metrics has two pages, so page 0 is the base of the pages 2 and 4. */
TEST(ended_file, a_page_fails_only_when_both_copies_of_its_base_are_corrupt)
{
    struct fixture f = open_hosts(1, 0);
    struct ended_image *image = make_pods((size_t)2 * ENDED_PAGE_RECORDS_MAX, 3, false);
    struct part *file = write_pods(&f, image, true);
    uint64_t in_page_0 = PART_HEADER_SIZE + image->head->encoded.size + 500;
    char path[IO_PATH_MAX];
    path_of_part(file, path);
    EXPECT_UINT(find_corrupt_pages(file, image), 0);
    fake_disk_flip_bit(f.disk, path, in_page_0, 1);
    EXPECT_UINT(find_corrupt_pages(file, image), 0);
    EXPECT(part_is_damaged(file));
    fake_disk_flip_bit(f.disk, path, in_page_0 + part_extents(file)->items[0].size / 2, 1);
    EXPECT_UINT(find_corrupt_pages(file, image), 1U << 0 | 1U << 2 | 1U << 4);
    part_close(file);
    ended_image_close(image);
    fixture_close(&f);
}
