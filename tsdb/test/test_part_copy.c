/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/repair/part_copy.h"

#include "tsdb/test/part_blocks.h"
#include "tsdb/test/part_replicas.h"

enum { BLOCKS = 100, PAGE = 4096 };

static struct part_copy copy_of(struct replicas *s)
{
    const struct part_block last = part_block(s->part, BLOCKS - 1);
    struct part_copy c = {.blocks_end = last.offset + last.size};
    REQUIRE_OK(io_open(s->io, s->paths[0], IO_READ, &c.file, &s->err));
    return c;
}

TEST(part_copy, only_unreadable_pages_and_missing_bytes_read_as_zeros)
{
    struct replicas s;
    replicas_open(&s, BLOCKS, 20);
    fake_disk_read_error(s.disk, s.paths[0], PAGE + 600, 1);
    fake_disk_truncate(s.disk, s.paths[0], 3 * PAGE + 10);
    memset(s.right.data + PAGE, 0, PAGE);
    memset(s.right.data + (size_t)3 * PAGE + 10, 0, PAGE);
    struct part_copy c = copy_of(&s);
    EXPECT(bytes_equal(part_copy_read(&c, 5, 4 * PAGE), bytes_of(s.right.data + 5, 4 * PAGE)));
    part_copy_deinit(&c);
    replicas_close(&s);
}

TEST(part_copy, a_run_of_corrupt_blocks_ends_at_the_next_intact_head)
{
    struct replicas s;
    replicas_open(&s, BLOCKS, 20);
    uint64_t first = part_block(s.part, 3).offset;
    uint64_t last = part_block(s.part, BLOCKS - 1).offset;
    fake_disk_garbage(s.disk, s.paths[0], first, part_block(s.part, 60).offset - first, &s.random);
    fake_disk_flip_bit(s.disk, s.paths[0], part_block(s.part, 60).offset + 20, 0);
    fake_disk_flip_bit(s.disk, s.paths[0], last, 0); /* its size, which no checksum covers */
    struct part_copy c = copy_of(&s);
    uint64_t near = part_copy_run_end(&c, first, 100);
    EXPECT(near >= first + 100 && near < part_block(s.part, 61).offset);
    EXPECT_UINT(part_copy_run_end(&c, first, s.info.size), part_block(s.part, 61).offset);
    EXPECT(!part_copy_is_head(part_copy_read(&c, last, PAGE), s.info.size));
    EXPECT_UINT(part_copy_run_end(&c, last, s.info.size), c.blocks_end);
    part_copy_deinit(&c);
    replicas_close(&s);
}
