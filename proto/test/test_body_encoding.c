/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/ingest/body_encoding.h"

#include <zstd.h>

#include "testkit/test.h"

#define BYTES(text) bytes_of(text, sizeof(text) - 1)

enum { SIZE_MAX_USUAL = 1 << 20 };

static struct err err;

static void expect_unpacked(enum body_encoding encoding, struct bytes body, struct bytes wanted)
{
    struct buf out = {0};
    EXPECT_OK(body_encoding_unpack(encoding, body, wanted.size, &out, &err));
    EXPECT(bytes_equal(buf_bytes(&out), wanted));
    buf_deinit(&out);
}

static enum err_code unpack(enum body_encoding encoding, struct bytes body, size_t size_max)
{
    struct buf out = {0};
    enum err_code code = body_encoding_unpack(encoding, body, size_max, &out, &err);
    buf_deinit(&out);
    return code;
}

/* Runs of few letters, with repeats at all distances. */
static struct buf make_text(size_t size)
{
    struct buf text = {0};
    uint64_t state = size + 1;
    while (text.size < size) {
        state = (state * 48271) % 2147483647;
        size_t distance = state % (text.size + 1);
        for (size_t i = state % 90; state % 3 == 0 && distance > 0 && i > 0; i--) {
            buf_put_u8(&text, text.data[text.size - distance]);
        }
        buf_put_u8(&text, (uint8_t)(state >> 9));
    }
    return text;
}

TEST(body_encoding, every_kind_of_snappy_element_is_read)
{
    expect_unpacked(BODY_SNAPPY, BYTES("\0"), BYTES(""));
    expect_unpacked(BODY_SNAPPY, BYTES("\3\10xyz"), BYTES("xyz"));
    expect_unpacked(BODY_SNAPPY, BYTES("\3\360\2xyz"), BYTES("xyz"));
    expect_unpacked(BODY_SNAPPY, BYTES("\3\374\2\0\0\0xyz"), BYTES("xyz"));
    expect_unpacked(BODY_SNAPPY, BYTES("\7\10xyz\1\2"), BYTES("xyzyzyz"));
    expect_unpacked(BODY_SNAPPY, BYTES("\5\10xyz\6\3\0"), BYTES("xyzxy"));
    expect_unpacked(BODY_SNAPPY, BYTES("\5\10xyz\7\1\0\0\0"), BYTES("xyzzz"));
}

TEST(body_encoding, a_malformed_block_is_refused)
{
    const struct bytes blocks[] = {
        BYTES(""),                        /* no size */
        BYTES("\4\10xyz"),                /* too little */
        BYTES("\2\10xyz"),                /* too much */
        BYTES("\3\10xy"),                 /* a literal is cut */
        BYTES("\7\10xyz\1"),              /* a copy is cut */
        BYTES("\7\10xyz\1\0"),            /* no distance */
        BYTES("\7\10xyz\1\4"),            /* from before the start */
        BYTES("\6\10xyz\1\1"),            /* past the end */
        BYTES("\3\374\377\377\377\377x"), /* a huge literal */
        BYTES("\377\377\3\0x"),           /* more than so few bytes can give */
    };
    for (size_t i = 0; i < sizeof blocks / sizeof blocks[0]; i++) {
        EXPECT_INT(unpack(BODY_SNAPPY, blocks[i], SIZE_MAX_USUAL), ERR_INVALID);
    }
}

TEST(body_encoding, a_block_that_we_write_is_smaller_and_comes_back)
{
    for (size_t size = 0; size < 300000; size += 1 + (size / 2)) {
        struct buf text = make_text(size);
        struct buf block = {0};
        body_encoding_put_snappy(&block, buf_bytes(&text));
        expect_unpacked(BODY_SNAPPY, buf_bytes(&block), buf_bytes(&text));
        EXPECT(size < 10000 || block.size < text.size);
        if (size > 0) {
            EXPECT_INT(unpack(BODY_SNAPPY, buf_bytes(&block), text.size - 1), ERR_RANGE);
        }
        buf_deinit(&block);
        buf_deinit(&text);
    }
}

TEST(body_encoding, zstd_is_read_whole_or_refused)
{
    for (size_t size = 1; size < 600000; size *= 8) {
        struct buf text = make_text(size);
        struct buf frame = {0};
        text.size = size;
        size_t room = ZSTD_compressBound(size);
        size_t packed_size = ZSTD_compress(buf_extend(&frame, room), room, text.data, size, 1);
        frame.size = packed_size;
        expect_unpacked(BODY_ZSTD, buf_bytes(&frame), buf_bytes(&text));
        EXPECT_INT(unpack(BODY_ZSTD, buf_bytes(&frame), size - 1), ERR_RANGE);
        EXPECT_INT(unpack(BODY_ZSTD, bytes_of(frame.data, frame.size - 1), size), ERR_INVALID);
        buf_put_u8(&frame, 7);
        EXPECT_INT(unpack(BODY_ZSTD, buf_bytes(&frame), size), ERR_INVALID);
        buf_deinit(&frame);
        buf_deinit(&text);
    }
    EXPECT_INT(unpack(BODY_ZSTD, BYTES(""), SIZE_MAX_USUAL), ERR_INVALID);
}

TEST(body_encoding, the_highest_ratio_of_snappy_is_accepted)
{
    struct buf text = {0};
    struct buf block = {0};
    memset(buf_extend(&text, SIZE_MAX_USUAL), 'x', SIZE_MAX_USUAL);
    body_encoding_put_snappy(&block, buf_bytes(&text));
    EXPECT(block.size * 21 < text.size);
    expect_unpacked(BODY_SNAPPY, buf_bytes(&block), buf_bytes(&text));
    buf_deinit(&block);
    buf_deinit(&text);
}

TEST(body_encoding, a_reused_buffer_keeps_nothing_of_the_last_body)
{
    struct buf out = {0};
    EXPECT_OK(body_encoding_unpack(BODY_SNAPPY, BYTES("\3\10xyz"), SIZE_MAX_USUAL, &out, &err));
    EXPECT_OK(body_encoding_unpack(BODY_SNAPPY, BYTES("\1\0q"), SIZE_MAX_USUAL, &out, &err));
    EXPECT(bytes_equal(buf_bytes(&out), BYTES("q")));
    EXPECT_ERR(body_encoding_unpack(BODY_SNAPPY, BYTES("\4\10xyz"), SIZE_MAX_USUAL, &out, &err),
               ERR_INVALID);
    EXPECT_UINT(out.size, 0);
    buf_deinit(&out);
}

TEST(body_encoding, the_limit_applies_to_all_zstd_frames_together)
{
    uint8_t frames[128];
    size_t first = ZSTD_compress(frames, sizeof frames, "abc", 3, 1);
    REQUIRE(ZSTD_isError(first) == 0);
    size_t second = ZSTD_compress(frames + first, sizeof frames - first, "def", 3, 1);
    REQUIRE(ZSTD_isError(second) == 0);
    expect_unpacked(BODY_ZSTD, bytes_of(frames, first + second), BYTES("abcdef"));
    EXPECT_INT(unpack(BODY_ZSTD, bytes_of(frames, first + second), 5), ERR_RANGE);
    EXPECT_CONTAINS(err.text, "send smaller batches");
}

/* Both frames hold one raw byte. They differ only in the window that they ask for. */
TEST(body_encoding, a_zstd_window_above_32_mib_is_refused)
{
    expect_unpacked(BODY_ZSTD, BYTES("\x28\xb5\x2f\xfd\0\x78\x09\0\0x"), BYTES("x"));
    EXPECT_INT(unpack(BODY_ZSTD, BYTES("\x28\xb5\x2f\xfd\0\x80\x09\0\0x"), SIZE_MAX_USUAL),
               ERR_INVALID);
}
