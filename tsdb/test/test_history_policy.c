/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/keep_fixture.h"

TEST(history_policy, a_level_stays_as_long_as_what_it_is_computed_from)
{
    const struct history_policy p = {.level_count = 2, .levels = {{1000, 50}, {2000, 90}}};
    EXPECT(history_policy_retention(&p, 0, 10) == 50);
    EXPECT(history_policy_retention(&p, 0, 70) == 70);
    EXPECT(history_policy_retention(&p, 1, 70) == 90);
    EXPECT(history_policy_retention(&p, 1, 0) == 0);
}

TEST(history_policy, widths_that_cannot_be_stacked_are_malformed)
{
    static const uint64_t widths[] = {0, 1000, 2000, 3000, 4500, UINT64_MAX};
    for (size_t i = 0; i < sizeof widths / sizeof *widths; i++) {
        struct history_policy p = {.level_count = 2, .levels = {{2000, 0}, {widths[i], 0}}};
        struct buf encoded = {0};
        history_policy_encode(&p, &encoded);
        struct cursor in = cursor_of(buf_bytes(&encoded));
        history_policy_decode(&in, &p);
        EXPECT(in.bad);
        buf_deinit(&encoded);
    }
}
