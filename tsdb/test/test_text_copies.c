/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/text_copies.h"

#include "base/random.h"
#include "testkit/test.h"

static void make_labels(unsigned number, struct buf *out)
{
    buf_printf(out, "http_requests_%u_total 10.0.%u.1:9100 {\"code\":\"%u\",\"pod\":\"api-%x\"}",
               number % 200 / 5, number / 200, 200 + number % 5 * 100, number / 200 * 7654321);
}

static void make_noise(unsigned number, struct buf *out)
{
    struct random r = random_seeded(number);
    for (uint64_t i = random_below(&r, 1 + number % 100); i > 0; i--) {
        buf_put_u8(out, (uint8_t)random_below(&r, 1 + number % 3));
    }
}

/* Returns the average size of a compressed string. */
static size_t round_trip(void (*make)(unsigned number, struct buf *out))
{
    enum { COUNT = 2000 };
    struct text_copies *c = text_copies_open();
    struct buf all = {0};
    struct buf decoded = {0};
    size_t size = 0;
    for (unsigned i = 0; i < COUNT; i++) {
        struct buf string = {0};
        struct buf pieces = {0};
        make(i, &string);
        buf_put_bytes(&all, buf_bytes(&string));
        text_copies_put(c, buf_bytes(&string), &pieces);
        EXPECT(text_copies_get(buf_bytes(&pieces), all.size, &decoded));
        EXPECT_UINT(decoded.size, all.size);
        size += pieces.size;
        buf_deinit(&string);
        buf_deinit(&pieces);
    }
    EXPECT(bytes_equal(buf_bytes(&decoded), buf_bytes(&all)));
    buf_deinit(&all);
    buf_deinit(&decoded);
    text_copies_close(c);
    return size / COUNT;
}

TEST(text_copies, labels_take_a_few_bytes)
{
    EXPECT(round_trip(make_labels) < 12);
}

TEST(text_copies, empty_and_repetitive_strings_come_back)
{
    (void)round_trip(make_noise);
}

static bool decodes(const char *pieces, size_t size_max)
{
    struct buf text = {0};
    bool good = text_copies_get(bytes_str(pieces), size_max, &text);
    buf_deinit(&text);
    return good;
}

TEST(text_copies, malformed_pieces_are_refused)
{
    EXPECT(decodes("\4xy\5\2", 4));
    EXPECT(!decodes("\4xy\5\2", 3));
    EXPECT(!decodes("\4xy\5\3", 9)); /* from before the text */
    EXPECT(!decodes("\4xy\5\1", 9)); /* it overlaps */
    EXPECT(!decodes("\4xy\5", 9));
    EXPECT(!decodes("\4x", 9));
}
