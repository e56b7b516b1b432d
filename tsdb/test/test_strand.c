/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/strand.h"

#include "base/cpu.h"
#include "base/crc32c.h"
#include "testkit/test.h"
#include "tsdb/metrics/metric_tables.h"
#include "tsdb/test/metric_words.h"

static uint64_t words[LIMIT_BLOCK_ROWS_MAX];
static uint8_t nulls[LIMIT_BLOCK_ROWS_MAX];

/* Appends the strand. */
static void round_trip(enum encoding_kind kind, size_t n, struct buf *out)
{
    size_t at = out->size;
    strand_put_values(out, &(struct strand_values){kind, n, words, nulls});
    const struct strand_values v = {kind, n, mem_array(n, sizeof *words), mem_alloc(n)};
    EXPECT(!strand_get_values(bytes_of(out->data + at, out->size - at - 1), &v));
    EXPECT(strand_get_values(bytes_of(out->data + at, out->size - at), &v));
    EXPECT(memcmp(v.words, words, n * sizeof *words) == 0);
    EXPECT(memcmp(v.nulls, nulls, n) == 0);
    mem_free(v.words);
    mem_free(v.nulls);
}

static size_t size_of_doubles(size_t n)
{
    struct buf b = {0};
    memset(nulls, 0, n);
    round_trip(ENCODING_OF_DOUBLES, n, &b);
    size_t size = b.size;
    buf_deinit(&b);
    return size;
}

static uint32_t checksum_of_random_strands(void)
{
    struct buf all = {0};
    for (unsigned seed = 0; seed < 3000; seed++) {
        test_context("seed %u", seed);
        struct random r = random_seeded(seed);
        enum encoding_kind kind = (enum encoding_kind)(seed % 3);
        size_t n = pick_count(&r);
        uint64_t null_tenths = seed % 4 == 0 ? random_between(&r, 1, 10) : 0;
        make_words(&r, kind, words, n);
        for (size_t i = 0; i < n; i++) {
            nulls[i] = random_below(&r, 10) < null_tenths ? 1 : 0;
            words[i] = nulls[i] != 0 ? 0 : words[i];
        }
        round_trip(kind, n, &all);
    }
    uint32_t crc = crc32c_bytes(buf_bytes(&all));
    buf_deinit(&all);
    return crc;
}

/* Replicas compare their bytes, so another choice of the encoder needs another part version. */
TEST(strand, any_values_come_back_and_have_the_same_bytes_on_every_machine)
{
    for (unsigned i = 0; i < 2; i++) {
        cpu_allow_vectors(i != 0);
        EXPECT_UINT(checksum_of_random_strands(), 0xe1288d73);
    }
}

TEST(strand, decimals_at_the_ends_of_their_range_come_back)
{
    for (size_t i = 0; i < 320; i++) {
        uint64_t end = (UINT64_C(1) << 51) + i / 40 - 4;
        words[i] =
            metric_value_bits(i % 20 != 19 ? (double)i : (double)end * (i % 40 == 19 ? 1 : -1));
    }
    EXPECT(size_of_doubles(320) < 2 * 320);
}

TEST(strand, a_constant_takes_a_few_bytes)
{
    for (size_t i = 0; i < 1000; i++) {
        words[i] = metric_value_bits(1.5);
    }
    EXPECT_UINT(size_of_doubles(1000), 3);
}

TEST(strand, the_rounding_errors_of_a_sum_take_a_few_bits)
{
    struct random r = random_seeded(1);
    double sum = 1000;
    for (size_t i = 0; i < 1000; i++) {
        sum += (double)random_below(&r, 16) / 100;
        words[i] = metric_value_bits(sum);
    }
    EXPECT(size_of_doubles(1000) < 800);
}

TEST(strand, a_late_scrape_takes_less_than_two_bytes)
{
    struct random r = random_seeded(1);
    int64_t times[1000];
    int64_t decoded[1000];
    for (int64_t i = 0; i < 1000; i++) {
        times[i] = 1700000000000 + i * 15000 + (i % 20 == 7 ? (int64_t)random_below(&r, 30) : 0);
    }
    struct buf b = {0};
    strand_put_times(&b, times, 1000);
    EXPECT(b.size < 100);
    REQUIRE(strand_count_times(buf_bytes(&b)) == 1000);
    EXPECT(strand_get_times(buf_bytes(&b), decoded));
    EXPECT(memcmp(decoded, times, sizeof times) == 0);
    buf_deinit(&b);
}
