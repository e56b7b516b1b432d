/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/archive.py has the tests with a restore command. */
#include "node/archive/archive_shelf.h"

#include "testkit/fake_disk.h"
#include "testkit/test.h"

static const char *later_than(const struct archive_shelf *s, uint64_t number, uint64_t first,
                              char name[ARCHIVE_NAME_SIZE])
{
    const struct archive_header missing = {.timeline = 1, .range.number = number};
    EXPECT_OK(archive_shelf_find_later(s, &missing, first, name, NULL));
    return name;
}

TEST(archive_shelf, later_files_markers_and_timelines_are_found_in_all_directories)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    const struct archive_shelf s = {.dirs = {"/a", "/b"}, .dir_count = 2, .io = io};
    REQUIRE_OK(io_mkdir(io, "/a", NULL));
    EXPECT_ERR(archive_shelf_check(&s, NULL), ERR_NOT_FOUND);
    REQUIRE_OK(io_mkdir(io, "/b", NULL));
    REQUIRE_OK(io_replace_file(io, "/a", "000000010000000000000009.gap", bytes_str("x"), NULL));
    REQUIRE_OK(io_replace_file(io, "/a", "000000040000000000000020", bytes_str("x"), NULL));
    REQUIRE_OK(io_replace_file(io, "/b", "000000010000000000000030.tmp", bytes_str("x"), NULL));
    char name[ARCHIVE_NAME_SIZE];
    EXPECT_STR(later_than(&s, 10, 1, name), "000000010000000000000009.gap");
    EXPECT_STR(later_than(&s, 10, 10, name), "");
    EXPECT_STR(later_than(&s, 11, 1, name), "");
    REQUIRE_OK(io_replace_file(io, "/b", "000000010000000000000030", bytes_str("x"), NULL));
    EXPECT_STR(later_than(&s, 11, 1, name), "000000010000000000000030");
    uint32_t timeline = 2;
    EXPECT_OK(archive_shelf_free_timeline(&s, &timeline, NULL));
    EXPECT_UINT(timeline, 5);
    fake_disk_destroy(disk);
}

TEST(archive_shelf, the_files_of_other_clusters_are_no_sign_of_a_gap)
{
    static const char *const others[] = {"000000020000000000000009-00000000000000bb",
                                         "000000020000000000000009", "000000020000000700000001"};
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    const struct archive_shelf s = {.dirs = {"/"}, .dir_count = 1, .io = io};
    struct archive_header missing = {
        .timeline = 2, .cluster_id = 0xaa, .names_cluster = true, .range.number = 3};
    char name[ARCHIVE_NAME_SIZE];
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        REQUIRE_OK(io_replace_file(io, "/", others[i], bytes_str("x"), NULL));
    }
    EXPECT_OK(archive_shelf_find_later(&s, &missing, 1, name, NULL));
    EXPECT_STR(name, "");
    static const char own[] = "000000020000000000000004-00000000000000aa";
    REQUIRE_OK(io_replace_file(io, "/", own, bytes_str("x"), NULL));
    missing.names_cluster = false; /* the last file before a finalization */
    EXPECT_OK(archive_shelf_find_later(&s, &missing, 1, name, NULL));
    EXPECT_STR(name, own);
    fake_disk_destroy(disk);
}
