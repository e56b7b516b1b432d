/* SPDX-License-Identifier: Apache-2.0 */
#include "parquet/parquet_packing.h"

#include "base/random.h"
#include "parquet/test/hex.h"

enum { COUNT_MAX = 300, ROOM = COUNT_MAX + 128, SEEDS = 2000 };

static void unpack(struct cursor *in, size_t count, unsigned width, uint64_t *out)
{
    struct bytes packed = cursor_take(in, count * width / 8);
    REQUIRE(!in->bad);
    memset(out, 0, count * sizeof *out);
    for (size_t bit = 0; bit < count * width; bit++) {
        out[bit / width] |= (uint64_t)((packed.data[bit / 8] >> (bit % 8)) & 1) << (bit % width);
    }
}

static uint64_t take_zigzag(struct cursor *in)
{
    uint64_t code = cursor_varint(in);
    return (code >> 1) ^ (0 - (code & 1));
}

/* Runs of any length, of values of the width. */
static size_t fill(struct random *r, unsigned width, uint64_t *words)
{
    size_t count = random_between(r, 1, COUNT_MAX);
    uint64_t change = random_between(r, 1, 30);
    for (size_t i = 0; i < count; i++) {
        bool is_new = i == 0 || random_chance(r, 1, change);
        words[i] = is_new ? random_u64(r) >> (64 - width) : words[i - 1];
    }
    return count;
}

TEST(parquet_packing, bits_fill_each_byte_from_its_low_end)
{
    static const uint64_t words[] = {0, 1, 2, 3, 4, 5, 6, 7, 1};
    struct buf out = {0};
    parquet_pack_bits((struct parquet_words){words, 9}, 3, &out);
    expect_hex(&out, "88 c6 fa 01");
}

TEST(parquet_packing, equal_values_and_equal_steps_take_a_few_bytes)
{
    uint64_t words[100] = {0};
    struct buf out = {0};
    parquet_pack_runs((struct parquet_words){words, 100}, 9, &out);
    expect_hex(&out, "c801 0000");
    for (size_t i = 0; i < 100; i++) {
        words[i] = 7 - (2 * i);
    }
    parquet_pack_deltas((struct parquet_words){words, 100}, 64, &out);
    expect_hex(&out, "8001 04 64 0e  03 00000000");
}

static void read_runs(struct cursor *in, size_t count, unsigned width, uint64_t *out)
{
    for (size_t at = 0; at < count;) {
        uint64_t header = cursor_varint(in);
        bool is_packed = (header & 1) != 0;
        size_t length = (header >> 1) * (is_packed ? 8 : 1);
        REQUIRE(length > 0 && at + length < count + 8);
        unpack(in, is_packed ? length : 1, is_packed ? width : (width + 7) / 8 * 8, out + at);
        for (size_t i = 1; i < length && !is_packed; i++) {
            out[at + i] = out[at];
        }
        at += length;
    }
}

TEST(parquet_packing, random_runs_are_read_back)
{
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        test_context("seed %u", seed);
        struct random r = random_seeded(seed);
        unsigned width = 1 + (seed % 32);
        uint64_t words[COUNT_MAX];
        uint64_t back[ROOM];
        size_t count = fill(&r, width, words);
        struct buf out = {0};
        parquet_pack_runs((struct parquet_words){words, count}, width, &out);
        struct cursor in = cursor_of(buf_bytes(&out));
        read_runs(&in, count, width, back);
        EXPECT(cursor_done(&in));
        EXPECT_MEM(back, words, count * sizeof *words);
        buf_deinit(&out);
    }
}

static void read_deltas(struct cursor *in, size_t count, unsigned width, uint64_t *out)
{
    EXPECT_UINT(cursor_varint(in), 128);
    EXPECT_UINT(cursor_varint(in), 4);
    EXPECT_UINT(cursor_varint(in), count);
    out[0] = take_zigzag(in);
    for (size_t at = 1; at < count;) {
        uint64_t least = take_zigzag(in);
        struct bytes widths = cursor_take(in, 4);
        REQUIRE(!in->bad);
        for (size_t part = 0; part < 4 && at < count; part++) {
            REQUIRE(widths.data[part] <= width);
            unpack(in, 32, widths.data[part], out + at);
            for (size_t end = at + 32; at < end; at++) {
                out[at] += out[at - 1] + least;
                out[at] = width == 32 ? (uint64_t)(int64_t)(int32_t)out[at] : out[at];
            }
        }
    }
}

TEST(parquet_packing, random_deltas_are_read_back_also_if_they_overflow)
{
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        test_context("seed %u", seed);
        struct random r = random_seeded(seed);
        unsigned width = random_chance(&r, 1, 2) ? 32 : 64;
        uint64_t words[COUNT_MAX];
        uint64_t back[ROOM];
        size_t count = fill(&r, 1 + (seed % 64), words);
        for (size_t i = 0; i < count && width == 32; i++) {
            words[i] = (uint64_t)(int64_t)(int32_t)words[i];
        }
        struct buf out = {0};
        parquet_pack_deltas((struct parquet_words){words, count}, width, &out);
        struct cursor in = cursor_of(buf_bytes(&out));
        read_deltas(&in, count, width, back);
        EXPECT(cursor_done(&in));
        EXPECT_MEM(back, words, count * sizeof *words);
        buf_deinit(&out);
    }
}
