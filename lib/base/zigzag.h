/* SPDX-License-Identifier: Apache-2.0 */
/* The zigzag code, which gives small numbers of either sign few bits: 0, -1, 1, -2 become 0, 1, 2, 3.
 * A word is a signed number in two's complement. */
#ifndef TIDEMARK_BASE_ZIGZAG_H
#define TIDEMARK_BASE_ZIGZAG_H

#include <stdint.h>

static inline uint64_t zigzag_encode(uint64_t word)
{
    return word << 1 ^ (0 - (word >> 63));
}

static inline uint64_t zigzag_decode(uint64_t code)
{
    return code >> 1 ^ (0 - (code & 1));
}

#endif
