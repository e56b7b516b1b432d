/* SPDX-License-Identifier: Apache-2.0 */
#include "node/disk/scrub_progress.h"
#include "testkit/fake_disk.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

TEST(scrub_progress, only_an_intact_file_is_read_back)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    REQUIRE_OK(io_mkdir(io, "data", NULL));
    struct scrub_progress p = {0};
    EXPECT(!scrub_progress_read(io, "data", &p));
    scrub_progress_write(io, "data", &(struct scrub_progress){7, true, {3, 40}, 50});
    REQUIRE(scrub_progress_read(io, "data", &p));
    EXPECT(p.began_ms == 7 && p.has_ended && p.index_verified == 50);
    EXPECT(p.position.vgroup == 3 && p.position.index_from == 40);
    fake_disk_flip_bit(disk, "data/scrub", 2, 1);
    EXPECT(!scrub_progress_read(io, "data", &p));
    fake_disk_destroy(disk);
}
