/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/compressed_text.h"

#include "base/crc32c.h"
#include "base/mem.h"
#include "testkit/test.h"
#include "tsdb/test/web_text.h"

static bool expands_to(struct bytes data, size_t size_max, struct bytes want)
{
    uint8_t *copy = mem_dup(data.data, data.size); /* so that a read beyond it is seen */
    struct buf text = {0};
    buf_put_u8(&text, '<');
    bool good = compressed_text_get(bytes_of(copy, data.size), size_max, &text);
    EXPECT(good ? bytes_equal(bytes_of(text.data + 1, text.size - 1), want) : text.size == 1);
    buf_deinit(&text);
    mem_free(copy);
    return good;
}

static void compress_and_compare(struct bytes text, struct buf *data)
{
    uint8_t *copy = mem_dup(text.data, text.size);
    buf_reset(data);
    compressed_text_put(data, bytes_of(copy, text.size));
    mem_free(copy);
    EXPECT(expands_to(buf_bytes(data), text.size, text));
    EXPECT(!expands_to(bytes_of(data->data, data->size - 1), text.size, text));
    EXPECT(text.size == 0 || !expands_to(buf_bytes(data), text.size - 1, text));
}

/* Noise and copies of all sizes, of which some overlap their source or lie beyond the window. */
static void put_patchwork(struct buf *text, size_t size, struct random *random)
{
    while (text->size < size) {
        uint64_t count = random_below(random, UINT64_C(2) << random_below(random, 11));
        uint64_t distance = random_below(random, UINT64_C(2) << random_below(random, 18));
        bool is_copy = distance > 0 && distance <= text->size && random_below(random, 2) == 0;
        for (; count > 0 && text->size < size; count--) {
            buf_put_u8(text, is_copy ? text->data[text->size - distance]
                                     : (uint8_t)random_below(random, 256));
        }
    }
}

TEST(compressed_text, any_text_comes_back)
{
    struct random random = random_seeded(1);
    struct buf text = {0};
    struct buf data = {0};
    for (size_t size = 0; size < 200000; size += 1 + size / 16) {
        buf_reset(&text);
        put_patchwork(&text, size, &random);
        compress_and_compare(buf_bytes(&text), &data);
        EXPECT(data.size <= size + size / 50 + 10);
    }
    buf_deinit(&text);
    buf_deinit(&data);
}

/* Replicas must write these bytes. Other ones need a new part version. */
TEST(compressed_text, golden_bytes_are_written)
{
    struct random random = random_seeded(2);
    struct buf text = {0};
    struct buf data = {0};
    for (uint64_t page = 0; page < 3000; page++) {
        put_web_address(&text, page);
    }
    compress_and_compare(buf_bytes(&text), &data);
    EXPECT(data.size < text.size / 5);
    EXPECT_UINT(crc32c_bytes(buf_bytes(&data)), 0x8cab4be4);
    put_patchwork(&text, 2 * text.size, &random);
    compress_and_compare(buf_bytes(&text), &data);
    EXPECT_UINT(crc32c_bytes(buf_bytes(&data)), 0xb6913130);
    buf_deinit(&text);
    buf_deinit(&data);
}

TEST(compressed_text, golden_bytes_decode_unless_a_sequence_leaves_the_text)
{
    static const uint8_t golden[] = {12, 2, 3, 2, 8, 2, 2, 2, 0, 8, 'b', 'a', 'n', 'a'};
    static const uint8_t faults[][2] = {{0, 13}, {2, 5}, {2, 1}, {4, 9}, {6, 0}, {6, 4}, {8, 1}};
    const struct bytes want = bytes_str("bananananana");
    EXPECT(expands_to(bytes_of(golden, sizeof golden), 100, want));
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        uint8_t data[sizeof golden];
        memcpy(data, golden, sizeof data);
        data[faults[i][0]] = faults[i][1];
        EXPECT(!expands_to(bytes_of(data, sizeof data), 100, want));
    }
}
