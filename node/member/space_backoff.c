/* SPDX-License-Identifier: Apache-2.0 */
/* The delays between attempts to write a file to a full disk. */
#include "node/member/space_backoff.h"

#include "base/backoff.h"
#include "base/check.h"

enum {
    PAUSE_MIN_MS = 1000,
    PAUSE_MAX_MS = 600000,
    /* Time for the free space to settle; some file systems release a deleted file in the
     * background. */
    SETTLED_MS = 5000,
    /* Free space must grow by 1/SHARE to end a delay, because other writers make it fluctuate. */
    SHARE = 8,
};

void space_backoff_failed(struct space_backoff *r, uint64_t now_ms)
{
    r->pause_ms = backoff_next(PAUSE_MIN_MS, PAUSE_MAX_MS, r->pause_ms);
    r->failed_ms = now_ms;
    r->free = 0;
}

bool space_backoff_look(struct space_backoff *r, uint64_t now_ms, uint64_t free)
{
    CHECK(now_ms >= r->failed_ms);
    uint64_t passed_ms = now_ms - r->failed_ms;
    if (passed_ms < SETTLED_MS && free > r->free) {
        r->free = free;
    }
    return passed_ms >= r->pause_ms || free > r->free + r->free / SHARE;
}
