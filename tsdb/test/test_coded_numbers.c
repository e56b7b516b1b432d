/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/coded_numbers.h"

#include "testkit/test.h"
#include "tsdb/test/metric_words.h"

static uint64_t words[LIMIT_BLOCK_ROWS_MAX];
static uint64_t decoded[LIMIT_BLOCK_ROWS_MAX];

static struct buf encode(size_t n, uint64_t centre)
{
    struct buf b = {0};
    struct bit_writer w = {.out = &b};
    coded_numbers_put(&w, words, n, centre);
    bits_flush(&w);
    return b;
}

static size_t round_trip(size_t n, uint64_t centre)
{
    struct buf b = encode(n, centre);
    struct bit_reader r = {.in = buf_bytes(&b)};
    EXPECT(coded_numbers_get(&r, decoded, n) && bits_done(&r));
    EXPECT(memcmp(decoded, words, n * sizeof *words) == 0);
    buf_deinit(&b);
    return r.in.size;
}

TEST(coded_numbers, any_words_come_back_around_any_centre)
{
    for (unsigned seed = 0; seed < 2000; seed++) {
        test_context("seed %u", seed);
        struct random r = random_seeded(seed);
        size_t n = pick_count(&r);
        make_words(&r, ENCODING_OF_NUMBERS, words, n);
        (void)round_trip(n, seed % 4 == 0 ? odd_int(&r) : words[n / 2]);
    }
}

TEST(coded_numbers, the_ends_of_every_range_come_back)
{
    for (size_t i = 0; i < LIMIT_BLOCK_ROWS_MAX; i++) {
        uint64_t distance = (UINT64_C(1) << i % 64) - i / 64 % 2;
        words[i] = i / 128 % 2 == 0 ? distance : 0 - distance;
    }
    (void)round_trip(256, 0);
    (void)round_trip(LIMIT_BLOCK_ROWS_MAX, 0);
}

TEST(coded_numbers, four_large_values_take_two_bits_each)
{
    for (size_t i = 0; i < 1000; i++) {
        words[i] = i % 4 * 123456789;
    }
    EXPECT(round_trip(1000, 0) < 250 + 25);
}

TEST(coded_numbers, a_repeat_beyond_the_end_is_refused)
{
    memset(words, 0, sizeof words);
    struct buf b = encode(100, 0);
    EXPECT(!coded_numbers_get(&(struct bit_reader){.in = buf_bytes(&b)}, decoded, 99));
    buf_deinit(&b);
}
