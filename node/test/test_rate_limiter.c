/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/rate_limiter.h"

#include "testkit/test.h"

enum { SECOND_MS = 1000 };

/* Bytes taken in 'ms' by who always takes a chunk as soon as it may. */
static uint64_t taken_in(struct rate_limiter *p, uint64_t from_ms, uint64_t ms, uint64_t chunk,
                         uint64_t rate)
{
    uint64_t taken = 0;
    for (uint64_t now_ms = from_ms; now_ms < from_ms + ms;) {
        uint64_t wait_ms = rate_limiter_wait_ms(p, now_ms, rate);
        if (wait_ms == 0) {
            rate_limiter_take(p, now_ms, chunk, rate);
            taken += chunk;
        }
        now_ms += wait_ms;
    }
    return taken;
}

TEST(rate_limiter, keeps_the_rate_whatever_the_size_of_a_chunk)
{
    const uint64_t rates[] = {10000, 1000000, 123456789};
    for (size_t i = 0; i < sizeof rates / sizeof rates[0]; i++) {
        for (uint64_t chunk = 1000; chunk <= rates[i]; chunk *= 10) {
            struct rate_limiter p = {0};
            uint64_t taken = taken_in(&p, 77, 60 * SECOND_MS, chunk, rates[i]);
            EXPECT(taken <= rates[i] * 60 + rates[i] / 10 + chunk);
            EXPECT(taken >= rates[i] * 54);
        }
    }
}

TEST(rate_limiter, a_rate_that_is_raised_counts_at_once)
{
    struct rate_limiter p = {0};
    rate_limiter_take(&p, 0, 1000000, 1000);
    EXPECT(rate_limiter_wait_ms(&p, 0, 1000) > 100 * SECOND_MS);
    EXPECT(rate_limiter_wait_ms(&p, 0, 1000000) <= SECOND_MS);
    EXPECT_UINT(rate_limiter_wait_ms(&p, 0, 0), 0);
}

TEST(rate_limiter, what_was_taken_without_a_limit_is_not_owed)
{
    struct rate_limiter p = {0};
    rate_limiter_take(&p, 0, 1 << 30, 0);
    EXPECT_UINT(rate_limiter_wait_ms(&p, 1, 1000000), 0);
}
