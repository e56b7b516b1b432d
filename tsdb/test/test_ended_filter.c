/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/ended_filter.h"
#include "tsdb/test/fixture_ended.h"

static uint64_t hash_of(uint64_t key)
{
    return series_key_hash(bytes_of(&key, sizeof key));
}

static struct ended_filter make_filter(struct buf *out, uint64_t first, size_t count)
{
    uint64_t *hashes = mem_array(count, sizeof *hashes);
    for (size_t i = 0; i < count; i++) {
        hashes[i] = hash_of(first + i);
    }
    ended_filter_put(out, hashes, count);
    mem_free(hashes);
    struct cursor in = cursor_of(buf_bytes(out));
    struct ended_filter f;
    EXPECT(ended_filter_init(&f, cursor_blob(&in), count));
    return f;
}

TEST(ended_filter, a_filter_has_every_key_and_few_others)
{
    static const size_t counts[] = {1, 32, 33, 1000, 50000};
    for (size_t k = 0; k < sizeof counts / sizeof *counts; k++) {
        struct buf encoded = {0};
        const struct ended_filter f = make_filter(&encoded, 0, counts[k]);
        size_t found[2] = {0};
        for (uint64_t i = 0; i < 5 * counts[k]; i++) {
            found[i < counts[k]] += ended_filter_may_have(&f, hash_of(i));
        }
        EXPECT_UINT(found[1], counts[k]);
        EXPECT(found[0] < 2);
        buf_deinit(&encoded);
    }
}

TEST(ended_filter, a_wrong_size_or_position_is_refused)
{
    enum { COUNT = 100, POSITIONS = 5 };
    struct buf encoded = {0};
    struct ended_filter f = make_filter(&encoded, 0, COUNT);
    size_t offset = (size_t)(f.positions - encoded.data);
    struct bytes all = bytes_of(f.positions, encoded.size - offset);
    EXPECT(!ended_filter_init(&f, bytes_of(all.data, all.size - 1), COUNT));
    for (size_t i = 0; i < POSITIONS; i++) {
        encoded.data[offset + i * sizeof(uint32_t)] ^= 0x80;
        EXPECT(!ended_filter_init(&f, all, COUNT));
        encoded.data[offset + i * sizeof(uint32_t)] ^= 0x80;
    }
    buf_deinit(&encoded);
}

TEST(ended_filter, a_full_summary_has_every_key_and_few_others)
{
    enum { FIRST = 280000, ALL = FIRST + FIRST / 4 };
    struct buf encoded[3] = {0};
    const struct ended_filter filters[] = {make_filter(&encoded[0], 0, 10),
                                           make_filter(&encoded[1], 10, FIRST - 10),
                                           make_filter(&encoded[2], FIRST, ALL - FIRST)};
    struct ended_summary *s = ended_summary_open(filters, 2);
    EXPECT(ended_summary_add(s, &filters[2]));
    EXPECT(!ended_summary_add(s, &filters[0]));
    size_t found[2] = {0};
    for (uint64_t i = 0; i < (uint64_t)2 * ALL; i++) {
        found[i < ALL] += ended_summary_may_have(s, hash_of(i));
    }
    EXPECT_UINT(found[1], ALL);
    EXPECT(found[0] < ALL / 100);
    ended_summary_unref(s);
    for (size_t i = 0; i < 3; i++) {
        buf_deinit(&encoded[i]);
    }
}
