/* SPDX-License-Identifier: Apache-2.0 */
/* XXH3 hashes for part names, state hashes and series keys. The values are stored in files, so
 * they are stable across machines and versions. */
#ifndef TIDEMARK_BASE_HASH_H
#define TIDEMARK_BASE_HASH_H

#include "base/bytes.h"

struct hash128 {
    uint64_t low;
    uint64_t high;
};

enum { HASH128_TEXT_SIZE = 33 };

uint64_t hash64(struct bytes b);
struct hash128 hash128(struct bytes b);
bool hash128_equal(struct hash128 a, struct hash128 b);
/* Folds b into a running state, order matters. Start from {0, 0}. */
struct hash128 hash128_chain(struct hash128 state, struct bytes b);
void hash128_text(struct hash128 h, char dst[HASH128_TEXT_SIZE]); /* 32 hex digits */

#endif
