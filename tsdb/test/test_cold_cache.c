/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/cold/cold_cache.h"

#include "testkit/fake_disk.h"
#include "testkit/test.h"

enum { PIECE_SIZE = 4096 };

static struct cold_cache *open_cache(struct fake_disk *disk, uint64_t piece_count)
{
    return cold_cache_open(&(struct cold_cache_options){.io = fake_disk_io(disk),
                                                        .dir = "/",
                                                        .size_max = piece_count * PIECE_SIZE,
                                                        .piece_size = PIECE_SIZE});
}

static bool put(struct cold_cache *c, uint8_t number)
{
    uint8_t content[PIECE_SIZE];
    memset(content, number, sizeof content);
    return cold_cache_put(c, &(struct cold_piece){.number = number}, bytes_of(content, PIECE_SIZE));
}

static bool get(struct cold_cache *c, uint8_t number)
{
    uint8_t byte = 0;
    bool found = cold_cache_read(c, &(struct cold_piece){.number = number}, 100, &byte, 1);
    EXPECT(!found || byte == number);
    return found;
}

TEST(cold_cache, a_full_cache_evicts_a_piece_that_was_not_read)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct cold_cache *c = open_cache(disk, 3);
    EXPECT(put(c, 1) && put(c, 2) && put(c, 3) && get(c, 1) && put(c, 4));
    EXPECT(get(c, 1) && !get(c, 2) && get(c, 3) && get(c, 4));
    EXPECT_UINT(fake_disk_used(disk), 3 * PIECE_SIZE);
    cold_cache_close(c);
    EXPECT_UINT(fake_disk_used(disk), 0);
    fake_disk_destroy(disk);
}

TEST(cold_cache, it_yields_its_space_and_does_not_take_it_back)
{
    struct fake_disk *disk = fake_disk_create(1);
    fake_disk_set_capacity(disk, 10 * PIECE_SIZE);
    struct cold_cache *c = open_cache(disk, 8);
    for (uint8_t i = 0; i < 8; i++) {
        EXPECT(put(c, i));
    }
    cold_cache_yield(c, 7 * PIECE_SIZE);
    EXPECT(put(c, 20) && get(c, 20) && !get(c, 7));
    EXPECT_UINT(fake_disk_used(disk), 3 * PIECE_SIZE);
    EXPECT_UINT(cold_cache_capacity(c), 3 * PIECE_SIZE);
    cold_cache_yield(c, 20 * PIECE_SIZE);
    EXPECT(!put(c, 21));
    EXPECT_UINT(fake_disk_used(disk), 0);
    cold_cache_yield(c, 0);
    EXPECT(put(c, 21));
    EXPECT_UINT(cold_cache_capacity(c), 8 * PIECE_SIZE);
    cold_cache_close(c);
    fake_disk_destroy(disk);
}

TEST(cold_cache, a_failure_of_the_disk_is_a_miss)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct cold_cache *c = open_cache(disk, 1);
    EXPECT(put(c, 1));
    fake_disk_fail_next(disk, FAKE_DISK_WRITE, ERR_IO);
    EXPECT(!put(c, 2) && !get(c, 1) && !get(c, 2) && put(c, 2));
    fake_disk_fail_next(disk, FAKE_DISK_READ, ERR_IO);
    EXPECT(!get(c, 2) && !get(c, 2));
    cold_cache_close(c);
    fake_disk_destroy(disk);
}

TEST(cold_cache, it_removes_what_a_crash_has_left)
{
    struct fake_disk *disk = fake_disk_create(1);
    EXPECT_OK(io_replace_file(fake_disk_io(disk), "/", COLD_CACHE_NAME, bytes_str("old"), NULL));
    struct cold_cache *c = open_cache(disk, 1);
    EXPECT_UINT(fake_disk_used(disk), 0);
    cold_cache_close(c);
    fake_disk_destroy(disk);
}
