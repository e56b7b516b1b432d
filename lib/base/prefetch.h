/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the processor to load the first cache lines of some bytes, which a loop reads soon. */
#ifndef TIDEMARK_BASE_PREFETCH_H
#define TIDEMARK_BASE_PREFETCH_H

#include "base/bytes.h"

static inline void prefetch_bytes(struct bytes b)
{
    enum { CACHE_LINE_SIZE = 64, PREFETCHED_SIZE_MAX = 576 };
    uintptr_t end =
        (uintptr_t)b.data + (b.size < PREFETCHED_SIZE_MAX ? b.size : PREFETCHED_SIZE_MAX);
    for (uintptr_t at = (uintptr_t)b.data / CACHE_LINE_SIZE * CACHE_LINE_SIZE; at < end;
         at += CACHE_LINE_SIZE) {
        __builtin_prefetch((const void *)at);
    }
}

#endif
