/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes a number as the zigzag varint of its difference from the one before. Any thread. */
#ifndef TIDEMARK_TSDB_CORE_DIFFERENCE_H
#define TIDEMARK_TSDB_CORE_DIFFERENCE_H

#include "base/bytes.h"

static inline void difference_put(struct buf *out, uint64_t before, uint64_t value)
{
    uint64_t d = value - before;
    buf_put_varint(out, d >> 63 != 0 ? ~(d << 1) : d << 1);
}

static inline uint64_t difference_read(struct cursor *in, uint64_t before)
{
    uint64_t z = cursor_varint(in);
    return before + ((z & 1) != 0 ? ~(z >> 1) : z >> 1);
}

#endif
