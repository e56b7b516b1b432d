/* SPDX-License-Identifier: Apache-2.0 */
/* The arithmetic of the rate limiter. The caller supplies the time. */
#include "node/member/rate_limiter.h"

#include "base/check.h"

enum { BURSTS_PER_SECOND = 10, PAID_OFF_MS = 1000000 };

static uint64_t owed_at(const struct rate_limiter *p, uint64_t now_ms, uint64_t rate)
{
    CHECK(now_ms >= p->at_ms);
    uint64_t ms = now_ms - p->at_ms;
    if (rate == 0 || ms >= PAID_OFF_MS) {
        return 0;
    }
    uint64_t paid = rate / 1000 * ms + rate % 1000 * ms / 1000;
    return p->owed > paid ? p->owed - paid : 0;
}

void rate_limiter_take(struct rate_limiter *p, uint64_t now_ms, uint64_t size, uint64_t rate)
{
    p->owed = rate == 0 ? 0 : owed_at(p, now_ms, rate) + size;
    p->at_ms = now_ms;
}

uint64_t rate_limiter_wait_ms(const struct rate_limiter *p, uint64_t now_ms, uint64_t rate)
{
    uint64_t owed = owed_at(p, now_ms, rate);
    uint64_t burst = rate / BURSTS_PER_SECOND;
    return owed <= burst ? 0 : (owed - burst) / (rate / 1000 + 1) + 1;
}
