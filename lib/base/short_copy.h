/* SPDX-License-Identifier: Apache-2.0 */
/* Copies texts that are mostly too short to be worth a call of memcpy(). */
#ifndef TIDEMARK_BASE_SHORT_COPY_H
#define TIDEMARK_BASE_SHORT_COPY_H

#include <string.h>

#include "base/bytes.h"

/* Copies text of any size and returns the end of the copy. Up to 32 bytes are copied with a few
 * overlapping fixed-size moves. */
__attribute__((always_inline)) static inline uint8_t *short_copy(uint8_t *to, struct bytes text)
{
    const uint8_t *from = text.data;
    size_t size = text.size;
    if (size > 32) {
        memcpy(to, from, size);
    } else if (size >= 16) {
        memcpy(to, from, 16);
        memcpy(to + size - 16, from + size - 16, 16);
    } else if (size >= 8) {
        memcpy(to, from, 8);
        memcpy(to + size - 8, from + size - 8, 8);
    } else if (size >= 4) {
        memcpy(to, from, 4);
        memcpy(to + size - 4, from + size - 4, 4);
    } else if (size > 0) {
        to[0] = from[0];
        to[size / 2] = from[size / 2];
        to[size - 1] = from[size - 1];
    }
    return to + size;
}

#endif
