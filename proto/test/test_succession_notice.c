/* SPDX-License-Identifier: Apache-2.0 */
/* The encoding of a notice. */
#include "proto/succession_notice.h"
#include "proto/wire_message.h"
#include "testkit/test.h"

TEST(succession_notice, is_read_as_it_was_written)
{
    const struct succession_notice n = {7, {2, {5, 3}}, {1, {9}}, "b1:7071"};
    struct succession_notice read;
    struct buf message = {0};
    struct bytes field = {0};
    succession_notice_put(&message, 1, &n);
    EXPECT(wire_read_one(buf_bytes(&message), wire_to_bytes(1, &field)));
    EXPECT(succession_notice_read(field, &read));
    EXPECT_UINT(read.cluster_id, 7);
    EXPECT(read.replaced.count == 2 && read.replaced.items[0] == 5 && read.replaced.items[1] == 3);
    EXPECT(read.survivors.count == 1 && read.survivors.items[0] == 9);
    EXPECT_STR(read.seed_address, "b1:7071");
    EXPECT(!succession_notice_read(bytes_of(field.data, field.size - 1), &read));
    buf_deinit(&message);
}

TEST(succession_notice, adds_no_byte_to_a_hello_before_a_recovery)
{
    struct buf message = {0};
    succession_notice_put(&message, 1, &(struct succession_notice){0});
    EXPECT_UINT(message.size, 0);
}

TEST(succession_notice, a_list_keeps_its_first_distinct_ids)
{
    struct succession_ids ids = {0};
    for (uint64_t i = 0; i < 100; i++) {
        succession_ids_add(&ids, i / 2);
    }
    EXPECT_UINT(ids.count, SUCCESSION_IDS_MAX);
    EXPECT_UINT(ids.items[SUCCESSION_IDS_MAX - 1], SUCCESSION_IDS_MAX);
    EXPECT(!succession_ids_have(&ids, 0));
}

TEST(succession_notice, must_replace_a_cluster)
{
    struct succession_notice read;
    struct buf message = {0};
    wire_put_fixed64(&message, 1, 7);
    EXPECT(!succession_notice_read(buf_bytes(&message), &read));
    wire_put_fixed64(&message, 2, 5);
    EXPECT(succession_notice_read(buf_bytes(&message), &read));
    buf_deinit(&message);
}

TEST(succession_notice, skips_a_field_of_a_later_release_and_refuses_a_wrong_type)
{
    struct succession_notice read;
    struct buf message = {0};
    wire_put_fixed64(&message, 2, 5);
    wire_put_str(&message, 99, "later");
    EXPECT(succession_notice_read(buf_bytes(&message), &read));
    wire_put_str(&message, 3, "no id");
    EXPECT(!succession_notice_read(buf_bytes(&message), &read));
    buf_deinit(&message);
}

TEST(succession_notice, refuses_an_address_over_the_limit)
{
    uint8_t address[LIMIT_ADDRESS_SIZE_MAX + 1];
    memset(address, 'a', sizeof address);
    for (size_t size = LIMIT_ADDRESS_SIZE_MAX; size <= sizeof address; size++) {
        struct succession_notice read;
        struct buf message = {0};
        wire_put_fixed64(&message, 2, 5);
        wire_put_bytes(&message, 4, bytes_of(address, size));
        EXPECT(succession_notice_read(buf_bytes(&message), &read) == (size < sizeof address));
        buf_deinit(&message);
    }
}

TEST(succession_notice, is_stored_before_the_salvage_has_chosen_the_id)
{
    struct succession_notice read;
    struct buf message = {0};
    struct bytes field = {0};
    succession_notice_put(&message, 1, &(struct succession_notice){.replaced = {1, {5}}});
    EXPECT(wire_read_one(buf_bytes(&message), wire_to_bytes(1, &field)));
    EXPECT(succession_notice_read(field, &read));
    EXPECT_UINT(read.cluster_id, 0);
    EXPECT(succession_ids_have(&read.replaced, 5));
    buf_deinit(&message);
}

/* Files and hellos of this release must stay readable. */
TEST(succession_notice, keeps_its_bytes)
{
    static const char golden[] = "\x0a\x1e"
                                 "\x09\x07\0\0\0\0\0\0\0"
                                 "\x11\x05\0\0\0\0\0\0\0"
                                 "\x19\x09\0\0\0\0\0\0\0"
                                 "\x22\x01x";
    struct buf message = {0};
    succession_notice_put(&message, 1, &(struct succession_notice){7, {1, {5}}, {1, {9}}, "x"});
    EXPECT(bytes_equal(buf_bytes(&message), bytes_of(golden, sizeof golden - 1)));
    buf_deinit(&message);
}

TEST(succession_notice, a_hello_without_one_clears_the_result)
{
    struct succession_notice read = {.cluster_id = 7, .replaced = {1, {5}}};
    EXPECT(succession_notice_read((struct bytes){0}, &read));
    EXPECT_UINT(read.cluster_id, 0);
    EXPECT_UINT(read.replaced.count, 0);
}
