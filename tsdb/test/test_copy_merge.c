/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/repair/copy_merge.h"

#include "base/crc32c.h"
#include "base/random.h"
#include "testkit/test.h"

enum { PAGE = 4096, SIZE_MAX_TESTED = 64 * PAGE, OFFSET = 5 * PAGE + 100 };

static uint8_t right[SIZE_MAX_TESTED];
static uint8_t copies[3][SIZE_MAX_TESTED];
static struct random generator;

static void start(void)
{
    generator = random_seeded(1);
    for (size_t i = 0; i < sizeof right; i++) {
        right[i] = (uint8_t)random_u64(&generator);
    }
    for (size_t i = 0; i < 3; i++) {
        memcpy(copies[i], right, sizeof right);
    }
}

static uint32_t crc_mismatch(const void *context, struct bytes content)
{
    (void)context;
    return crc32c_bytes(content) ^ crc32c(0, right, content.size);
}

static uint32_t any_mismatch(const void *context, struct bytes content)
{
    (void)context;
    return memcmp(content.data, right, content.size) == 0 ? 0 : 1;
}

static bool merges(size_t size, size_t count, bool is_crc)
{
    static uint8_t out[SIZE_MAX_TESTED];
    const uint8_t *all[] = {copies[0], copies[1], copies[2]};
    const struct checked_range range = {OFFSET, size, is_crc ? crc_mismatch : any_mismatch, NULL,
                                        is_crc};
    bool found = copy_merge(&range, all, count, out);
    EXPECT(!found || memcmp(out, right, size) == 0);
    return found;
}

/* Chunk k of the file is overwritten in 'spoiled' copies, starting with copy k % count. */
static void overwrite(size_t chunk, size_t count, size_t spoiled, bool with_zeros)
{
    for (size_t at = 0; at < sizeof right; at++) {
        for (size_t i = 0; i < spoiled; i++) {
            copies[((OFFSET + at) / chunk + i) % count][at] =
                with_zeros ? 0 : (uint8_t)random_u64(&generator);
        }
    }
}

TEST(copy_merge, a_majority_repairs_any_number_of_bytes)
{
    start();
    overwrite(7, 3, 1, false);
    EXPECT(merges(sizeof right, 3, true));
}

TEST(copy_merge, zeroed_pages_are_outvoted_by_one_copy)
{
    start();
    overwrite(PAGE, 3, 2, true);
    EXPECT(merges(sizeof right, 3, true));
}

TEST(copy_merge, the_checksum_picks_the_one_intact_copy_of_each_piece)
{
    for (size_t chunk = PAGE; chunk <= 16 * PAGE; chunk *= 4) {
        start();
        overwrite(chunk, 3, 2, false);
        EXPECT(merges(chunk == PAGE       ? 9 * PAGE
                      : chunk == 4 * PAGE ? 32 * PAGE
                                          : 64 * PAGE,
                      3, true));
    }
    start();
    overwrite(512, 2, 1, false);
    EXPECT(merges(PAGE, 2, true));
}

TEST(copy_merge, a_wrong_majority_is_overruled)
{
    for (int is_crc = 0; is_crc < 2; is_crc++) {
        start();
        copies[0][10] ^= 1;
        copies[1][10] ^= 1;
        copies[2][PAGE] ^= 1;
        EXPECT(merges(2 * PAGE, 3, is_crc != 0));
    }
}

/* Each page is intact in one copy. The other two have two flipped bits each, at different bytes. */
static void flip_bits_in_every_page(void)
{
    start();
    for (size_t page = 0; page < sizeof right / PAGE; page++) {
        for (size_t i = 0; i < 4; i++) {
            copies[(page + (i / 2)) % 3][(page * PAGE) + (i * 100)] ^= 4;
        }
    }
}

/* The two corrupt copies of the page become equal, so they outvote the intact one. */
static void outvote(size_t page)
{
    memcpy(&copies[(page + 1) % 3][page * PAGE], &copies[page % 3][page * PAGE], 400);
}

TEST(copy_merge, a_wrong_majority_is_overruled_in_any_page_and_any_pair_of_pages)
{
    static const size_t pages[][2] = {{63, 63}, {40, 40}, {0, 62}, {30, 31}, {25, 57}};
    for (size_t i = 0; i < sizeof pages / sizeof pages[0]; i++) {
        test_context("pages %zu and %zu", pages[i][0], pages[i][1]);
        flip_bits_in_every_page();
        outvote(pages[i][0]);
        outvote(pages[i][1]);
        EXPECT(merges(sizeof right - 7, 3, true));
    }
    flip_bits_in_every_page();
    outvote(17);
    EXPECT(merges(24 * PAGE, 3, false));
    outvote(22);
    EXPECT(merges(24 * PAGE, 3, false));
}

TEST(copy_merge, pages_whose_majority_is_in_no_copy_are_searched_first)
{
    flip_bits_in_every_page();
    for (size_t page = 30; page < 60; page += 5) { /* two copies flip the same byte */
        copies[page % 3][(page * PAGE) + 50] ^= 1;
        copies[(page + 1) % 3][(page * PAGE) + 50] ^= page % 2 == 0 ? 1 : 2;
    }
    EXPECT(merges(sizeof right, 3, true));
}

TEST(copy_merge, fails_if_a_byte_is_wrong_everywhere_or_the_search_is_too_large)
{
    start();
    for (unsigned i = 0; i < 3; i++) {
        copies[i][10] ^= (uint8_t)(1U << i);
    }
    EXPECT(!merges(2 * PAGE, 3, true));
    EXPECT(!merges(2 * PAGE, 3, false));
    start();
    overwrite(PAGE, 3, 2, false);
    EXPECT(!merges(32 * PAGE, 3, true));
}
