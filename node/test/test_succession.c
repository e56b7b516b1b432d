/* SPDX-License-Identifier: Apache-2.0 */
/* The file DIR/succession. The simulator's disasters take its steps. */
#include "node/disk/succession.h"
#include "testkit/fake_disk.h"
#include "testkit/test.h"

TEST(succession, the_file_is_durable_and_every_flipped_byte_is_noticed)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    struct succession s = {
        .notice = {7, {1, {5}}, {0}, "b1:7071"}, .step = SUCCESSION_JOIN, .name = "a1"};
    struct buf file = {0};
    struct err e;
    succession_add_address(&s, "a2:7071");
    succession_add_address(&s, "a2:7071");
    EXPECT_OK(io_mkdir(io, "/d", &e));
    EXPECT_OK(io_sync_parent(io, "/d", &e));
    EXPECT_OK(succession_write(io, "/d", &s, &e));
    fake_disk_power_fail_lose_all(disk);
    EXPECT_OK(succession_read(io, "/d", &s, &e));
    EXPECT(s.notice.cluster_id == 7 && s.step == SUCCESSION_JOIN && s.address_count == 1);
    EXPECT_STR(s.addresses[0], "a2:7071");

    EXPECT_OK(io_read_file(io, "/d/succession", LIMIT_KIB, &file, &e));
    for (size_t i = 0; i < file.size; i++) {
        file.data[i] ^= 1;
        EXPECT_OK(io_replace_file(io, "/d", "succession", buf_bytes(&file), &e));
        EXPECT(succession_read(io, "/d", &s, &e) == ERR_CORRUPT);
        file.data[i] ^= 1;
    }
    buf_deinit(&file);
    fake_disk_destroy(disk);
}
