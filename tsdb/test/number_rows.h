/* SPDX-License-Identifier: Apache-2.0 */
/* Rows of one column of the example table, from words: what conditions and aggregates see. */
#ifndef TIDEMARK_TSDB_TEST_NUMBER_ROWS_H
#define TIDEMARK_TSDB_TEST_NUMBER_ROWS_H

#include "tsdb/test/random_rows.h"

UNUSED_OK static uint64_t word_of_double(double v)
{
    uint64_t word = 0;
    memcpy(&word, &v, sizeof word);
    return word;
}

UNUSED_OK static double double_of_word(uint64_t word)
{
    double v = 0;
    memcpy(&v, &word, sizeof v);
    return v;
}

/* Random words of a few kinds, chosen anew for each call: both zeros, NaNs, infinities, the ends
 * of the integers, small numbers, any bits. 'narrow': of floats instead of doubles. */
UNUSED_OK static void fill_edge_words(struct random *r, bool narrow, uint64_t *words, size_t n)
{
    static const uint64_t edges[][2] = {
        {0, 0},
        {UINT64_C(1) << 63, 0x80000000},
        {UINT64_C(0x7ff0000000000000), 0x7f800000},
        {UINT64_C(0xfff0000000000000), 0xff800000},
        {UINT64_C(0x7ff0000000000001), 0x7f800001},
        {UINT64_MAX, UINT32_MAX},
        {INT64_MAX, INT32_MAX},
        {UINT64_C(0x3ff0000000000000), 0x3f800000},
        {UINT64_C(0xbff0000000000000), 0xbf800000},
        {1, 1},
    };
    const size_t count = sizeof edges / sizeof edges[0];
    uint64_t kinds[4];
    for (size_t i = 0; i < 4; i++) {
        kinds[i] = random_below(r, random_below(r, 3) == 0 ? 2 : count + 3);
    }
    uint64_t kind_count = 1 + random_below(r, 4);
    for (size_t i = 0; i < n; i++) {
        uint64_t kind = kinds[random_below(r, kind_count)];
        words[i] = kind < count ? edges[kind][narrow ? 1 : 0] : random_u64(r) >> (narrow ? 32 : 0);
    }
}

/* Times 0, 1, 2 ...; the caller's. */
UNUSED_OK static struct rows number_rows(const struct table *t, uint32_t place,
                                         const uint64_t *words, size_t count)
{
    struct rows r;
    rows_init(&r, t, &place, 1);
    rows_reserve(&r, count);
    for (size_t i = 0; i < count; i++) {
        r.times[i] = (int64_t)i;
        r.columns[0].words[i] = words[i];
        r.columns[0].nulls[i] = 0;
    }
    r.count = count;
    return r;
}

UNUSED_OK static void set_null(struct rows *r, size_t row)
{
    r->columns[0].nulls[row] = 1;
    r->columns[0].words[row] = 0;
    r->columns[0].any_null = true;
}

#endif
