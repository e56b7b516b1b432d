/* SPDX-License-Identifier: Apache-2.0 */
/* Limits a stream to a number of bytes per second, measured over a tenth of a
 * second. A caller that has exceeded the rate waits until the excess is made
 * up.
 *
 * The rate may change between calls. 0 means no limit, and bytes taken then do
 * not count later. */
#ifndef TIDEMARK_NODE_MEMBER_RATE_LIMITER_H
#define TIDEMARK_NODE_MEMBER_RATE_LIMITER_H

#include <stdint.h>

struct rate_limiter {
    uint64_t owed; /* bytes taken that the rate had not yet covered at at_ms */
    uint64_t at_ms;
};

void rate_limiter_take(struct rate_limiter *p, uint64_t now_ms, uint64_t size, uint64_t rate);
/* Returns how long the caller must wait before it takes more bytes. */
uint64_t rate_limiter_wait_ms(const struct rate_limiter *p, uint64_t now_ms, uint64_t rate);

#endif
