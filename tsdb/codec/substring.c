/* SPDX-License-Identifier: Apache-2.0 */
/* Compares three bytes of the wanted string at many offsets at once, and the rest only where they
 * match. */
#include "tsdb/codec/substring.h"

#include "base/check.h"
#include "base/cpu.h"

enum { SEARCH_LANES = 64 };

/* The first marked offset at which the text has all the wanted bytes, or SIZE_MAX. */
static inline size_t confirm_hits(const uint8_t *text, struct bytes wanted, const uint8_t *hits)
{
    for (size_t word = 0; word < SEARCH_LANES; word += sizeof(uint64_t)) {
        for (uint64_t bits = bytes_get_u64(hits + word); bits != 0; bits &= bits - 1) {
            size_t i = word + (size_t)__builtin_ctzll(bits) / 8;
            if (memcmp(text + i, wanted.data, wanted.size) == 0) {
                return i;
            }
        }
    }
    return SIZE_MAX;
}

__attribute__((always_inline)) static inline size_t search_lanes(struct bytes text,
                                                                 struct bytes wanted)
{
    const uint8_t *w = wanted.data;
    size_t middle = wanted.size / 2;
    size_t last = wanted.size - 1;
    size_t at = 0;
    for (; at + last + SEARCH_LANES <= text.size; at += SEARCH_LANES) {
        const uint8_t *t = text.data + at;
        uint8_t hits[SEARCH_LANES];
        uint8_t any = 0;
        for (size_t i = 0; i < SEARCH_LANES; i++) {
            hits[i] = (t[i] == w[0]) & (t[i + middle] == w[middle]) & (t[i + last] == w[last]);
            any |= hits[i];
        }
        size_t found = any != 0 ? confirm_hits(t, wanted, hits) : SIZE_MAX;
        if (found != SIZE_MAX) {
            return at + found;
        }
    }
    for (; at + last < text.size; at++) {
        const uint8_t *t = text.data + at;
        if (((t[0] ^ w[0]) | (t[last] ^ w[last])) == 0 && memcmp(t, w, last) == 0) {
            return at;
        }
    }
    return SIZE_MAX;
}

CPU_VECTORS static size_t search_wide_lanes(struct bytes text, struct bytes wanted)
{
    return search_lanes(text, wanted);
}

size_t substring_find(struct bytes text, struct bytes wanted)
{
    CHECK(wanted.size > 0);
    return cpu_uses_vectors() ? search_wide_lanes(text, wanted) : search_lanes(text, wanted);
}
