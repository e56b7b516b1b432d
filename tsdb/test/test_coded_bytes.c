/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/coded_bytes.h"

#include "base/mem.h"
#include "base/random.h"
#include "testkit/test.h"

static bool decodes_to(struct bytes data, size_t count_max, struct bytes want)
{
    uint8_t *copy = mem_dup(data.data, data.size); /* so that a read beyond it is seen */
    struct cursor in = cursor_of(bytes_of(copy, data.size));
    struct buf plain = {0};
    bool good = coded_bytes_get(&in, count_max, &plain);
    EXPECT(!good || (cursor_done(&in) && bytes_equal(buf_bytes(&plain), want)));
    buf_deinit(&plain);
    mem_free(copy);
    return good;
}

/* The encoded size of random bytes with so many values. Each skew makes large values rarer. */
static size_t coded_size(size_t count, uint64_t value_count, unsigned skew_count)
{
    struct random random = random_seeded(count);
    struct buf plain = {0};
    struct buf data = {0};
    for (size_t i = 0; i < count; i++) {
        uint64_t v = random_below(&random, value_count);
        for (unsigned j = 0; j < skew_count; j++) {
            v = random_below(&random, v + 1);
        }
        buf_put_u8(&plain, (uint8_t)v);
    }
    coded_bytes_put(&data, buf_bytes(&plain));
    size_t size = data.size;
    EXPECT(decodes_to(buf_bytes(&data), count, buf_bytes(&plain)));
    EXPECT(!decodes_to(bytes_of(data.data, size - 1), count, buf_bytes(&plain)));
    EXPECT(count == 0 || !decodes_to(buf_bytes(&data), count - 1, buf_bytes(&plain)));
    buf_deinit(&plain);
    buf_deinit(&data);
    return size;
}

TEST(coded_bytes, every_count_comes_back)
{
    for (size_t count = 0; count < 600; count++) {
        EXPECT(coded_size(count, 1 + count % 23, 1) <= count + 2);
    }
}

TEST(coded_bytes, the_size_follows_the_entropy)
{
    EXPECT_UINT(coded_size(8000, 256, 0), 2 + 8000);
    EXPECT_UINT(coded_size(8000, 16, 0), 2 + 13 + 8 + 4000);
    EXPECT_UINT(coded_size(8000, 1, 0), 2 + 6 + 4);
    EXPECT(coded_size(300000, 256, 6) < 300000 / 3);
}

TEST(coded_bytes, golden_bytes_decode_unless_the_code_is_incomplete)
{
    /* The codes of a, b and c have 1, 2 and 2 bits. */
    uint8_t data[] = {11, 6, 0x40, 0, 0x0e, 0, 0x21, 0x02, 1, 1, 1, 1, 3, 0, 1, 0x06};
    EXPECT(decodes_to(bytes_of(data, sizeof data), 5, bytes_str("cabac")));
    data[7] = 0x03;
    EXPECT(!decodes_to(bytes_of(data, sizeof data), 5, bytes_str("cabac")));
}
