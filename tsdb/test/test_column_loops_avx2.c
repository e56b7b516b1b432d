/* SPDX-License-Identifier: Apache-2.0 */
/* The AVX2 loops give the bits of the portable ones. Arrays have their exact size, so that
 * AddressSanitizer sees an access beyond them. */
#include "tsdb/codec/column_loops_avx2.h"

#include <stdio.h>

#include "tsdb/codec/column_loops.h"
#include "tsdb/test/number_rows.h"

static const struct column_loops *const portable = &column_loops_portable;

/* One random case. */
struct sample {
    const struct column_loops *avx2;
    struct random random;
    enum decimal_kind kind;
    size_t n;
    uint64_t *words;
    uint64_t *ours; /* this and the next: n words for results */
    uint64_t *theirs;
};

static void *take(size_t size)
{
    return mem_zalloc(size > 0 ? size : 1);
}

static void check_samples(void (*check)(struct sample *s))
{
    const struct column_loops *avx2 = column_loops_avx2();
    if (avx2 == NULL) {
        test_skip("this processor has no AVX2");
        return;
    }
    for (uint64_t seed = 0; seed < (test_is_full() ? 200000 : 2000); seed++) {
        test_context("seed %" PRIu64, seed);
        struct sample s = {.avx2 = avx2, .random = random_seeded(seed)};
        s.kind = random_below(&s.random, 2) == 0 ? DECIMAL_DOUBLE : DECIMAL_FLOAT;
        s.n = (size_t)random_below(&s.random, seed % 50 == 0 ? LIMIT_BLOCK_ROWS_MAX + 1 : 140);
        s.words = take(s.n * 8);
        s.ours = take(s.n * 8);
        s.theirs = take(s.n * 8);
        fill_edge_words(&s.random, s.kind == DECIMAL_FLOAT, s.words, s.n);
        check(&s);
        mem_free(s.words);
        mem_free(s.ours);
        mem_free(s.theirs);
    }
}

static void expect_same(const struct sample *s)
{
    EXPECT(memcmp(s->ours, s->theirs, s->n * 8) == 0);
}

static void check_unpacking(struct sample *s)
{
    unsigned width = (unsigned)random_below(&s->random, 65);
    size_t size = (s->n * width + 7) / 8;
    uint8_t *data = take(size);
    for (size_t i = 0; i < size; i++) {
        data[i] = (uint8_t)random_u64(&s->random);
    }
    uint64_t base = random_u64(&s->random);
    s->avx2->unpack(data, s->ours, s->n, width, base);
    portable->unpack(data, s->theirs, s->n, width, base);
    expect_same(s);
    s->avx2->add_up(base, s->ours, s->n);
    portable->add_up(base, s->theirs, s->n);
    expect_same(s);
    s->avx2->unzigzag(s->ours, s->n);
    portable->unzigzag(s->theirs, s->n);
    expect_same(s);
    mem_free(data);
}

TEST(column_loops_avx2, slots_of_every_width_unpack_and_add_up_alike)
{
    check_samples(check_unpacking);
}

static void check_scaling(struct sample *s)
{
    unsigned exponent = (unsigned)random_below(&s->random, DECIMAL_EXPONENT_MAX + 1);
    for (size_t i = 0; i < s->n; i++) {
        s->ours[i] = (uint64_t)((int64_t)random_u64(&s->random) >> random_below(&s->random, 64));
        s->theirs[i] = s->ours[i];
    }
    s->avx2->scale(s->kind, exponent, s->ours, s->n);
    portable->scale(s->kind, exponent, s->theirs, s->n);
    expect_same(s);
}

TEST(column_loops_avx2, decimals_round_alike)
{
    check_samples(check_scaling);
}

static void check_rising(struct sample *s)
{
    int64_t *times = (int64_t *)s->ours;
    for (size_t i = 0; i < s->n; i++) {
        times[i] = (int64_t)i * 3 - 50;
    }
    EXPECT(s->avx2->rises(times, s->n));
    if (s->n > 1) {
        times[1 + random_below(&s->random, s->n - 1)] -= 3 + (int64_t)random_below(&s->random, 2);
        EXPECT(!s->avx2->rises(times, s->n));
        EXPECT(!portable->rises(times, s->n));
    }
    for (size_t i = 0; i < s->n; i++) {
        times[i] = (int64_t)i / 3 - 5;
    }
    EXPECT(!s->avx2->falls(times, s->n));
    EXPECT(!portable->falls(times, s->n));
    if (s->n > 1) {
        times[1 + random_below(&s->random, s->n - 1)] -= 2;
        EXPECT(s->avx2->falls(times, s->n));
        EXPECT(portable->falls(times, s->n));
    }
}

TEST(column_loops_avx2, a_time_that_does_not_rise_is_found_anywhere)
{
    check_samples(check_rising);
}

static void check_lists(const struct sample *s, const uint8_t *keep)
{
    uint16_t *ours = take(s->n * 2);
    uint16_t *theirs = take(s->n * 2);
    size_t count = portable->list_kept(keep, s->n, theirs);
    EXPECT_UINT(s->avx2->list_kept(keep, s->n, ours), count);
    EXPECT(memcmp(ours, theirs, count * 2) == 0);
    EXPECT_UINT(s->avx2->count_kept(keep, s->n), count);
    EXPECT_UINT(portable->count_kept(keep, s->n), count);
    mem_free(ours);
    mem_free(theirs);
}

static void check_filters(struct sample *s)
{
    uint64_t ends[2];
    fill_edge_words(&s->random, s->kind == DECIMAL_FLOAT, ends, 2);
    uint64_t choice = random_u64(&s->random);
    uint8_t *ours = take(s->n);
    uint8_t *theirs = take(s->n);
    for (size_t i = 0; i < s->n; i++) {
        ours[i] = random_below(&s->random, 8) > 0 ? 1 : 0;
        theirs[i] = ours[i];
    }
    if ((choice & 1) != 0) {
        uint64_t order = choice & UINT64_C(1) << 63;
        struct whole_range r = {(int64_t)(ends[0] ^ order), (int64_t)(ends[1] ^ order), order,
                                (choice & 2) != 0};
        s->avx2->keep_whole(&r, s->words, s->n, ours);
        portable->keep_whole(&r, s->words, s->n, theirs);
    } else {
        struct real_range r = {decimal_value(s->kind, ends[0]), decimal_value(s->kind, ends[1]),
                               s->kind, (choice & 4) != 0, (choice & 2) != 0};
        s->avx2->keep_reals(&r, s->words, s->n, ours);
        portable->keep_reals(&r, s->words, s->n, theirs);
    }
    EXPECT(memcmp(ours, theirs, s->n) == 0);
    check_lists(s, theirs);
    mem_free(ours);
    mem_free(theirs);
}

TEST(column_loops_avx2, filters_keep_the_same_rows)
{
    check_samples(check_filters);
}

static void check_aggregates(struct sample *s)
{
    struct half_sums sums[] = {s->avx2->sum_halves(s->words, s->n),
                               portable->sum_halves(s->words, s->n)};
    EXPECT_UINT(sums[0].lower, sums[1].lower);
    EXPECT_UINT(sums[0].upper, sums[1].upper);
    EXPECT_UINT(sums[0].negatives, sums[1].negatives);
    uint64_t order = random_below(&s->random, 2) << 63;
    struct whole_bounds whole[] = {s->avx2->bound_whole(order, s->words, s->n),
                                   portable->bound_whole(order, s->words, s->n)};
    EXPECT_INT(whole[0].least, whole[1].least);
    EXPECT_INT(whole[0].greatest, whole[1].greatest);
    struct real_bounds reals[] = {s->avx2->bound_reals(s->kind, s->words, s->n),
                                  portable->bound_reals(s->kind, s->words, s->n)};
    EXPECT_UINT(word_of_double(reals[0].least), word_of_double(reals[1].least));
    EXPECT_UINT(word_of_double(reals[0].greatest), word_of_double(reals[1].greatest));
    EXPECT(reals[0].any_nan == reals[1].any_nan);
}

TEST(column_loops_avx2, sums_and_bounds_have_the_same_bits)
{
    check_samples(check_aggregates);
}
