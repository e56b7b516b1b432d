/* SPDX-License-Identifier: Apache-2.0 */
#include "node/ingest/ingest_refusals.h"
#include "proto/influx/line_protocol.h"
#include "testkit/test.h"

TEST(ingest_refusals, the_lowest_positions_are_kept_in_order)
{
    struct ingest_refusals r = {0};
    for (uint64_t position = 2; position < LINE_REFUSALS_MAX + 9; position++) {
        ingest_refusals_add(&r, position, "later", false);
    }
    ingest_refusals_add(&r, 1, "bad \xff", true);
    REQUIRE_UINT(r.count, LINE_REFUSALS_MAX);
    EXPECT_STR(r.items[0].reason, "bad ?");
    EXPECT(r.items[0].is_type_conflict);
    EXPECT_UINT(r.items[r.count - 1].position, LINE_REFUSALS_MAX);
    ingest_refusals_deinit(&r);
}

TEST(ingest_refusals, each_group_keeps_its_share)
{
    static const uint64_t added[] = {0x13, 0x14, 0x15, 0x21, 0x02, 0x11, 0x03, 0x01};
    static const uint64_t kept[] = {0x01, 0x02, 0x11, 0x13, 0x21};
    struct ingest_refusals r = {0};
    ingest_refusals_share(&r, LINE_REFUSALS_MAX / 2, 4);
    for (size_t i = 0; i < sizeof added / sizeof added[0]; i++) {
        ingest_refusals_add(&r, added[i], "bad", false);
    }
    REQUIRE_UINT(r.count, sizeof kept / sizeof kept[0]);
    for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++) {
        EXPECT_UINT(r.items[i].position, kept[i]);
    }
    ingest_refusals_deinit(&r);
}
