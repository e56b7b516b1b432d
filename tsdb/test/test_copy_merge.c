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
