/* SPDX-License-Identifier: Apache-2.0 */
/* Exponential back-off: a pause begins at 'first', doubles with each failure, and stays at 'max'.
 * A caller keeps either the number of failures or the last pause. The unit is the caller's. */
#ifndef TIDEMARK_BASE_BACKOFF_H
#define TIDEMARK_BASE_BACKOFF_H

#include <stdint.h>

/* Returns 'first' doubled 'doublings' times, but at most 'max'. Never overflows. */
static inline uint64_t backoff_pause(uint64_t first, uint64_t max, unsigned doublings)
{
    return doublings < 64 && first <= max >> doublings ? first << doublings : max;
}

/* The pause that follows 'last', which is 0 before the first failure. */
static inline uint64_t backoff_next(uint64_t first, uint64_t max, uint64_t last)
{
    return last == 0 ? backoff_pause(first, max, 0) : backoff_pause(last, max, 1);
}

#endif
