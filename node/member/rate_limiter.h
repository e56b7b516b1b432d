/* SPDX-License-Identifier: Apache-2.0 */
/* So many bytes a second, over any tenth of a second: who has taken more than that
 * waits until it is paid off. The rate may change between two calls; 0: no limit, and
 * what is taken then is not owed later. */
#ifndef TIDEMARK_NODE_MEMBER_RATE_LIMITER_H
#define TIDEMARK_NODE_MEMBER_RATE_LIMITER_H

#include <stdint.h>

struct rate_limiter {
    uint64_t owed; /* bytes */
    uint64_t at_ms;
};

void rate_limiter_take(struct rate_limiter *p, uint64_t now_ms, uint64_t size, uint64_t rate);
/* How long to wait before more is taken. */
uint64_t rate_limiter_wait_ms(const struct rate_limiter *p, uint64_t now_ms, uint64_t rate);

#endif
