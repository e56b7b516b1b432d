/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers in the shapes that metrics have, and in those that an encoding may get wrong. */
#ifndef TIDEMARK_TSDB_TEST_METRIC_WORDS_H
#define TIDEMARK_TSDB_TEST_METRIC_WORDS_H

#include "tsdb/codec/encoding.h"
#include "tsdb/test/random_rows.h"

UNUSED_OK static void make_wholes(struct random *r, uint64_t *words, size_t n)
{
    static const uint64_t factors[] = {1, 1, 1, 1, 1000, 4096, 0, UINT64_C(1) << 63};
    uint64_t factor = factors[random_below(r, 8)];
    uint64_t shift = random_between(r, random_chance(r, 1, 4) ? 0 : 48, 63);
    uint64_t rarity = UINT64_C(1) << random_below(r, 3) * 3;
    uint64_t choices = UINT64_C(4) << random_below(r, 3) * 6;
    uint64_t order = random_below(r, 3);
    uint64_t slope = random_below(r, 2) * 15000;
    uint64_t sums[3] = {0};
    for (size_t i = 0; i < n; i++) {
        struct random choice = random_seeded(random_below(r, choices));
        uint64_t noise = (random_u64(&choice) >> shift) - (UINT64_C(1) << 62 >> shift);
        sums[0] = random_chance(r, 1, rarity) ? noise : 0;
        sums[1] += sums[0];
        sums[2] += sums[1];
        words[i] = shift + (sums[order] + slope * i) * factor;
    }
}

UNUSED_OK static void make_words(struct random *r, enum encoding_kind kind, uint64_t *words,
                                 size_t n)
{
    make_wholes(r, words, n);
    bool are_decimals = kind != ENCODING_OF_NUMBERS && random_chance(r, 4, 5);
    bool has_odd = random_chance(r, 1, 4);
    uint64_t errors = random_chance(r, 1, 3) ? 3 : 1;
    unsigned exponent = (unsigned)random_below(r, 10);
    for (size_t i = 0; i < n; i++) {
        if (are_decimals) {
            int64_t m = (int64_t)words[i] % (INT64_C(1) << 51);
            words[i] =
                decimal_word(encoding_decimal_kind(kind), m, exponent) + random_below(r, errors);
        }
        if (has_odd && random_chance(r, 1, 30)) {
            words[i] = kind == ENCODING_OF_DOUBLES ? odd_double(r) : odd_int(r);
        }
        words[i] &= kind == ENCODING_OF_FLOATS ? UINT32_MAX : UINT64_MAX;
    }
}

/* Mostly few. */
UNUSED_OK static size_t pick_count(struct random *r)
{
    size_t most = (size_t)LIMIT_BLOCK_ROWS_MAX >> random_below(r, 12);
    return random_chance(r, 1, 4) ? most : random_between(r, 1, most);
}

#endif
