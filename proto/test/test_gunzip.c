/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/ingest/gunzip.h"

#include "base/mem.h"
#include "proto/test/gzip.h"

static struct buf zeros(size_t size)
{
    struct buf b = {0};
    buf_put_zeros(&b, size);
    return b;
}

TEST(gunzip, packed_text_may_be_cut_anywhere)
{
    struct buf packed = {0};
    gzip_put(&packed, bytes_str("cpu,host=a usage=1.5 "));
    gzip_put(&packed, bytes_str("1700000000000000000\n")); /* a second member */
    for (size_t cut = 0; cut <= packed.size; cut++) {
        struct gunzip *z = gunzip_open();
        struct buf out = {0};
        EXPECT(!gunzip_is_whole(z));
        EXPECT_OK(gunzip_take(z, bytes_of(packed.data, cut), 1000, &out));
        EXPECT_OK(gunzip_take(z, bytes_of(packed.data + cut, packed.size - cut), 1000, &out));
        EXPECT(gunzip_is_whole(z));
        EXPECT_UINT(out.size, 41);
        EXPECT_MEM(out.data, "cpu,host=a usage=1.5 1700000000000000000\n", 41);
        buf_deinit(&out);
        gunzip_close(z);
    }
    buf_deinit(&packed);
}

TEST(gunzip, output_at_the_limit_fits_and_a_byte_more_does_not)
{
    enum { SIZE = 100 * 1000 };
    struct buf text = zeros(SIZE);
    struct buf packed = {0};
    gzip_put(&packed, buf_bytes(&text));
    for (size_t under = 0; under < 2; under++) {
        struct gunzip *z = gunzip_open();
        struct buf out = {0};
        EXPECT_ERR(gunzip_take(z, buf_bytes(&packed), SIZE - under, &out),
                   under == 0 ? ERR_OK : ERR_FULL);
        EXPECT_INT(gunzip_is_whole(z), under == 0);
        EXPECT(out.size <= SIZE);
        gunzip_close(z);
        buf_deinit(&out);
    }
    buf_deinit(&packed);
    buf_deinit(&text);
}

/* 16 MiB of zeros are 16 KiB packed: what must stay small is what we hold. */
TEST(gunzip, small_body_can_not_fill_the_memory)
{
    struct buf text = zeros((size_t)16 * 1024 * 1024);
    struct buf packed = {0};
    gzip_put(&packed, buf_bytes(&text));
    buf_deinit(&text);
    struct gunzip *z = gunzip_open();
    struct buf out = {0};
    EXPECT_ERR(gunzip_take(z, buf_bytes(&packed), 100000, &out), ERR_FULL);
    EXPECT(out.capacity < 300000);
    gunzip_close(z);
    buf_deinit(&out);
    buf_deinit(&packed);
}

TEST(gunzip, every_damaged_byte_is_noticed_or_harmless)
{
    struct buf packed = {0};
    struct bytes text = bytes_str("abcabcabcabcabcabcabc");
    gzip_put(&packed, text);
    for (size_t i = 0; i < packed.size; i++) {
        struct gunzip *z = gunzip_open();
        struct buf out = {0};
        packed.data[i] ^= 0x20;
        enum err_code code = gunzip_take(z, buf_bytes(&packed), 1000, &out);
        bool whole = code == ERR_OK && gunzip_is_whole(z);
        EXPECT(!whole || bytes_equal(buf_bytes(&out), text)); /* the header's time and system */
        packed.data[i] ^= 0x20;
        gunzip_close(z);
        buf_deinit(&out);
    }
    buf_deinit(&packed);
}
