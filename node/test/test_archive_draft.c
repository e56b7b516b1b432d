/* SPDX-License-Identifier: Apache-2.0 */
#include "node/archive/archive_draft.h"

#include <stdio.h>

#include "base/crc32c.h"
#include "io/io_posix.h"
#include "testkit/fake_disk.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/scratch_dir.h"
#include "testkit/test.h"

static const char path[] = "/a/000000010000000000000007";
enum { FILE_SIZE = ARCHIVE_HEADER_SIZE_MIN + ARCHIVE_RECORD_HEADER_SIZE + 3 };

static enum err_code store(struct fake_disk *disk, const char *payload)
{
    const struct archive_target target = {
        .place = {.io = fake_disk_io(disk), .data_dir = "/", .dir = "/a", .leads = true},
        .command = "",
        .node_id = 1};
    const struct archive_record record = {1, 1, crc32c_bytes(bytes_str(payload)),
                                          bytes_str(payload)};
    struct archive_header header = {.timeline = 1, .range = {.number = 7, .index_first = 1}};
    archive_range_add(&header.range, &record, NULL);
    struct archive_draft *d = NULL;
    enum err_code code = archive_draft_open(&target, &header, &d, NULL);
    code = code == ERR_OK ? archive_draft_add(d, &record, NULL) : code;
    code = code == ERR_OK ? archive_draft_store(d, NULL) : code;
    archive_draft_close(d);
    return code;
}

TEST(archive_draft, a_file_is_complete_or_absent_whenever_the_power_fails)
{
    enum err_code code = ERR_IO;
    for (uint64_t calls = 0; code != ERR_OK; calls++) {
        REQUIRE(calls < 100);
        struct fake_disk *disk = fake_disk_create(calls);
        fake_disk_stop_after(disk, calls);
        code = store(disk, "abc");
        fake_disk_power_fail_lose_all(disk);
        EXPECT(code != ERR_OK || fake_disk_has(disk, path));
        EXPECT(!fake_disk_has(disk, path) || fake_disk_file_size(disk, path) == FILE_SIZE);
        fake_disk_destroy(disk);
    }
}

TEST(archive_draft, only_a_copy_of_the_same_file_is_replaced)
{
    struct fake_disk *disk = fake_disk_create(1);
    EXPECT_OK(store(disk, "abc"));
    EXPECT_ERR(store(disk, "abd"), ERR_EXISTS);
    EXPECT(!fake_disk_has(disk, "/a/.partial-0000000000000001"));
    fake_disk_truncate(disk, path, 50);
    EXPECT_OK(store(disk, "abc"));
    EXPECT_UINT(fake_disk_file_size(disk, path), FILE_SIZE);
    fake_disk_destroy(disk);
}

/* On a real file system, where all but the end is written past the page cache. */
TEST(archive_draft, a_file_of_several_windows_has_all_its_bytes)
{
    enum { RECORDS = 7, PAYLOAD_SIZE = 700001 };
    static uint8_t payload[PAYLOAD_SIZE];
    for (size_t i = 0; i < PAYLOAD_SIZE; i++) {
        payload[i] = (uint8_t)(i % 251);
    }
    struct scratch_dir dir;
    scratch_dir_init(&dir);
    char data_dir[IO_PATH_MAX];
    (void)snprintf(data_dir, sizeof data_dir, "%s", scratch_dir_path(&dir, "."));
    const struct archive_target target = {.place = {.io = io_posix(),
                                                    .data_dir = data_dir,
                                                    .dir = scratch_dir_path(&dir, "a"),
                                                    .leads = true},
                                          .command = "",
                                          .node_id = 1};
    struct archive_record record = {0, 1, 0, bytes_of(payload, sizeof payload)};
    struct archive_header header = {.timeline = 1, .range = {.number = 7, .index_first = 1}};
    struct buf records = {0};
    for (record.index = 1; record.index <= RECORDS; record.index++) {
        archive_range_add(&header.range, &record, &records);
    }
    struct archive_draft *d = NULL;
    REQUIRE_OK(archive_draft_open(&target, &header, &d, NULL));
    for (record.index = 1; record.index <= RECORDS; record.index++) {
        EXPECT_OK(archive_draft_add(d, &record, NULL));
    }
    EXPECT_OK(archive_draft_store(d, NULL));
    archive_draft_close(d);
    struct buf file = {0};
    REQUIRE_OK(
        io_read_file(io_posix(), scratch_dir_path(&dir, path + 1), 2 * records.size, &file, NULL));
    REQUIRE(file.size == ARCHIVE_HEADER_SIZE_MIN + records.size);
    EXPECT(memcmp(file.data + ARCHIVE_HEADER_SIZE_MIN, records.data, records.size) == 0);
    buf_deinit(&file);
    buf_deinit(&records);
    scratch_dir_deinit(&dir);
}
