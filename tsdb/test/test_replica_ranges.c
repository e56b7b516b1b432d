/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/repair/replica_ranges.h"

#include "testkit/test.h"

static uint32_t mismatch(const void *text, struct bytes content)
{
    return bytes_equal(content, bytes_str(text)) ? 0 : 1;
}

static enum range_result repair(struct replica_ranges *r, uint64_t offset, const char *text,
                                uint64_t read_ahead_end)
{
    uint8_t content[16] = {0};
    const struct checked_range range = {offset, strlen(text), mismatch, text, false};
    enum range_result result = replica_ranges_repair(r, &range, read_ahead_end, content);
    EXPECT_STR((const char *)content, result == RANGE_DONE ? text : "");
    return result;
}

static void expect_wanted(const struct replica_ranges *r, unsigned replica, uint64_t offset,
                          size_t size)
{
    struct replica_request wanted = replica_ranges_wanted(r);
    EXPECT_UINT(wanted.replica, replica);
    EXPECT_UINT(wanted.offset, offset);
    EXPECT_UINT(wanted.size, size);
}

TEST(replica_ranges, fetches_no_byte_twice_and_stays_with_the_replica_that_helped)
{
    struct replica_ranges *r = replica_ranges_open(1U << 1 | 1U << 3);
    EXPECT_INT(repair(r, 100, "abcd", 106), RANGE_WAITS);
    expect_wanted(r, 1, 100, 6);
    replica_ranges_give(r, bytes_str("aXcdef"));
    EXPECT_INT(repair(r, 100, "abcd", 106), RANGE_WAITS);
    expect_wanted(r, 3, 100, 6);
    replica_ranges_give(r, bytes_str("abcdef"));
    EXPECT_INT(repair(r, 100, "abcd", 106), RANGE_DONE);
    EXPECT_INT(repair(r, 104, "efgh", 0), RANGE_WAITS);
    expect_wanted(r, 3, 106, 2);
    replica_ranges_give(r, bytes_str("gh"));
    EXPECT_INT(repair(r, 104, "efgh", 0), RANGE_DONE);
    struct replica_totals totals = replica_ranges_totals(r);
    EXPECT_UINT(totals.size_fetched, 14);
    EXPECT_UINT(totals.corrupt, 1U << 1);
    EXPECT_UINT(totals.used, 1U << 3);
    replica_ranges_close(r);
}

TEST(replica_ranges, fails_once_every_replica_is_wrong_or_dropped)
{
    struct replica_ranges *r = replica_ranges_open(3);
    EXPECT_INT(repair(r, 0, "abcd", 0), RANGE_WAITS);
    replica_ranges_drop(r);
    EXPECT_INT(repair(r, 0, "abcd", 0), RANGE_WAITS);
    replica_ranges_give(r, bytes_str("abcX"));
    EXPECT_INT(repair(r, 0, "abcd", 0), RANGE_FAILED);
    replica_ranges_close(r);
}

TEST(replica_ranges, a_range_that_cannot_be_read_is_requested_page_by_page)
{
    const struct replica_request request = {0, REPLICA_PAGE_SIZE - 2, 4};
    struct replica_ranges *r = replica_ranges_open(1);
    struct bytes data;
    EXPECT_INT(replica_ranges_read(r, request, &data), RANGE_WAITS);
    replica_ranges_give(r, (struct bytes){0});
    EXPECT_INT(replica_ranges_read(r, request, &data), RANGE_WAITS);
    expect_wanted(r, 0, REPLICA_PAGE_SIZE - 2, 2);
    replica_ranges_give(r, (struct bytes){0});
    EXPECT_INT(replica_ranges_read(r, request, &data), RANGE_WAITS);
    expect_wanted(r, 0, REPLICA_PAGE_SIZE, 2);
    replica_ranges_give(r, bytes_str("cd"));
    REQUIRE(replica_ranges_read(r, request, &data) == RANGE_DONE);
    EXPECT(bytes_equal(data, bytes_of("\0\0cd", 4)));
    replica_ranges_close(r);
}
