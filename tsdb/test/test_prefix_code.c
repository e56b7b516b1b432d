/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/prefix_code.h"

#include <string.h>

#include "base/random.h"
#include "testkit/test.h"

TEST(prefix_code, frequent_symbols_get_short_codes)
{
    uint8_t lengths[4];
    uint16_t codes[4];
    prefix_code_lengths((const uint16_t[]){1, 9, 1, 3}, 4, lengths);
    EXPECT(memcmp(lengths, (const uint8_t[]){3, 1, 3, 2}, sizeof lengths) == 0);
    EXPECT(prefix_code_assign(lengths, 4, codes));
    EXPECT(memcmp(codes, (const uint16_t[]){3, 0, 7, 1}, sizeof codes) == 0);
}

TEST(prefix_code, any_counts_give_a_complete_code_within_the_limit)
{
    struct random r = random_seeded(1);
    for (size_t round = 0; round < 8 * PREFIX_SYMBOLS_MAX; round++) {
        uint16_t counts[PREFIX_SYMBOLS_MAX];
        uint8_t lengths[PREFIX_SYMBOLS_MAX];
        uint16_t codes[PREFIX_SYMBOLS_MAX];
        size_t n = 1 + round % PREFIX_SYMBOLS_MAX;
        for (size_t i = 0; i < n; i++) {
            counts[i] = (uint16_t)(1U << random_below(&r, 1 + round % 15));
        }
        prefix_code_lengths(counts, n, lengths);
        REQUIRE(prefix_code_assign(lengths, n, codes));
    }
}

TEST(prefix_code, lengths_that_make_no_code_are_refused)
{
    uint16_t codes[3];
    EXPECT(!prefix_code_assign((const uint8_t[]){1, 2}, 2, codes));
    EXPECT(!prefix_code_assign((const uint8_t[]){1, 1, 1}, 3, codes));
    EXPECT(!prefix_code_assign((const uint8_t[]){1, 1, 200}, 3, codes));
}
