/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/space_backoff.h"

#include "testkit/test.h"

enum { SECOND_MS = 1000, HOUR_MS = 3600 * SECOND_MS, FREE = 800 };

/* How often it is tried, and fails, while so much is free. */
static unsigned tries_in(struct space_backoff *r, uint64_t *now_ms, uint64_t ms, uint64_t free)
{
    unsigned tries = 0;
    for (uint64_t end_ms = *now_ms + ms; *now_ms < end_ms; *now_ms += SECOND_MS) {
        if (space_backoff_look(r, *now_ms, free)) {
            space_backoff_failed(r, *now_ms);
            tries++;
        }
    }
    return tries;
}

TEST(space_backoff, comes_ever_more_rarely_but_for_ever)
{
    struct space_backoff r = {0};
    uint64_t now_ms = 7;
    EXPECT_UINT(tries_in(&r, &now_ms, 8 * SECOND_MS, FREE), 4); /* at 0, 1, 3 and 7 s */
    EXPECT(tries_in(&r, &now_ms, HOUR_MS, FREE) <= 12);
    EXPECT_UINT(tries_in(&r, &now_ms, HOUR_MS, FREE), 6);
}

TEST(space_backoff, comes_at_once_when_room_was_made)
{
    struct space_backoff r = {0};
    uint64_t now_ms = 7;
    (void)tries_in(&r, &now_ms, HOUR_MS, FREE);
    space_backoff_failed(&r, now_ms);
    EXPECT(!space_backoff_look(&r, now_ms, 0));                /* what was written is still there */
    EXPECT(!space_backoff_look(&r, now_ms + SECOND_MS, FREE)); /* and now it is gone */
    now_ms += 10 * SECOND_MS;
    EXPECT(!space_backoff_look(&r, now_ms, FREE + 1)); /* somebody's small file */
    EXPECT(space_backoff_look(&r, now_ms, 2 * FREE));
}
