/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/ingest/wire_list.h"

#include "testkit/test.h"

#define BYTES(text) bytes_of(text, sizeof(text) - 1)

enum { NUMBER = 2, VALUES_MAX = 8 };

struct result {
    uint64_t values[VALUES_MAX];
    size_t count;
    bool is_bad;
};

static struct result read_all(struct bytes message, enum wire_type type)
{
    struct wire_list list = wire_list_of(message, NUMBER, type);
    struct result r = {0};
    while (r.count < VALUES_MAX && wire_list_next(&list, &r.values[r.count])) {
        r.count++;
    }
    uint64_t more = 0;
    EXPECT(!wire_list_next(&list, &more));
    r.is_bad = list.message.bad;
    return r;
}

static void expect_one_to(size_t count, struct result r)
{
    EXPECT(!r.is_bad);
    REQUIRE_UINT(r.count, count);
    for (size_t i = 0; i < count; i++) {
        EXPECT_UINT(r.values[i], i + 1);
    }
}

TEST(wire_list, packed_and_single_varints_are_one_list)
{
    expect_one_to(3, read_all(BYTES("\22\3\1\2\3"), WIRE_VARINT));
    expect_one_to(2, read_all(BYTES("\20\1\20\2"), WIRE_VARINT));
    expect_one_to(5, read_all(BYTES("\20\1\22\2\2\3\22\1\4\20\5"), WIRE_VARINT));
}

TEST(wire_list, packed_and_single_words_are_one_list)
{
    struct buf message = {0};
    wire_put_fixed64(&message, NUMBER, 1);
    size_t mark = wire_begin(&message, NUMBER);
    buf_put_u64(&message, 2);
    buf_put_u64(&message, 3);
    wire_end(&message, mark);
    expect_one_to(3, read_all(buf_bytes(&message), WIRE_FIXED64));
    buf_deinit(&message);
}

TEST(wire_list, other_fields_and_empty_lists_are_skipped)
{
    expect_one_to(0, read_all(BYTES(""), WIRE_VARINT));
    expect_one_to(0, read_all(BYTES("\10\7\22\0"), WIRE_VARINT));
    expect_one_to(2, read_all(BYTES("\20\1\32\1\7\22\0\20\2"), WIRE_VARINT));
}

TEST(wire_list, a_value_that_is_cut_makes_the_message_bad)
{
    struct result r = read_all(BYTES("\22\2\1\200\20\3"), WIRE_VARINT);
    EXPECT(r.is_bad);
    EXPECT_UINT(r.count, 1);
    r = read_all(BYTES("\22\3\1\2\3"), WIRE_FIXED64);
    EXPECT(r.is_bad);
    EXPECT_UINT(r.count, 0);
}

TEST(wire_list, a_value_of_another_type_makes_the_message_bad)
{
    EXPECT(read_all(BYTES("\20\1"), WIRE_FIXED64).is_bad);
    EXPECT(read_all(BYTES("\25\1\0\0\0"), WIRE_VARINT).is_bad);
}
