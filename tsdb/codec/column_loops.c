/* SPDX-License-Identifier: Apache-2.0 */
/* The portable inner loops for decoding, filtering and aggregating columns, and the run-time choice
 * between them and AVX2. */
#include "tsdb/codec/column_loops.h"

#include <math.h>

#include "base/bytes.h"
#include "base/cpu.h"
#include "tsdb/codec/column_loops_avx2.h"

/* --- decoding --- */

/* Reads one packed value byte by byte, where a single 8-byte load is not possible. The caller must
 * mask off the bits above 'width'. */
static uint64_t get_slowly(const uint8_t *data, size_t size, size_t bit, unsigned width)
{
    uint64_t v = 0;
    unsigned have = 0;
    for (size_t at = bit / 8; at < size && have < width; at++) {
        unsigned skip = have == 0 ? (unsigned)(bit % 8) : 0;
        v |= (uint64_t)(data[at] >> skip) << have;
        have += 8 - skip;
    }
    return v;
}

static void unpack(const uint8_t *data, uint64_t *words, size_t n, unsigned width, uint64_t base)
{
    size_t size = (n * width + 7) / 8;
    uint64_t mask = width == 0 ? 0 : UINT64_MAX >> (64 - width);
    size_t i = 0;
    if (width == 0) {
        for (; i < n; i++) {
            words[i] = base;
        }
    } else if (width <= 56 && size >= 8) {
        /* A value plus a bit offset of up to 7 fits in one 8-byte load. */
        size_t fast = ((size - 8) * 8 + 7) / width + 1;
        fast = fast < n ? fast : n;
        size_t bit = 0;
        for (; i < fast; i++, bit += width) {
            words[i] = base + (bytes_get_u64(data + bit / 8) >> (bit % 8) & mask);
        }
    }
    for (; i < n; i++) {
        words[i] = base + (get_slowly(data, size, i * width, width) & mask);
    }
}

static void add_up(uint64_t first, uint64_t *words, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        first += words[i];
        words[i] = first;
    }
}

static void unzigzag(uint64_t *words, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        words[i] = words[i] >> 1 ^ (0 - (words[i] & 1));
    }
}

static bool add_steps(const struct step_codes *s, uint64_t *words, size_t n)
{
    /* A local copy, because the compiler must assume that 'words' aliases *s. */
    const struct step_codes steps = *s;
    const uint64_t by_code[] = {steps.usual - 1, steps.usual, steps.usual + 1, steps.usual};
    uint64_t sum = steps.first;
    size_t large = 0;
    size_t i = 0;
    for (; i + 4 <= n && large <= steps.large_count; i += 4) {
        unsigned codes = steps.codes[i / 4];
        unsigned large_bits = codes & codes >> 1;
#pragma GCC unroll 4
        for (size_t j = 0; j < 4; j++) {
            sum += by_code[codes >> (2 * j) & 3];
            large += large_bits >> (2 * j) & 1;
            words[i + j] = sum + steps.large_sums[large];
        }
    }
    for (; i < n && large <= steps.large_count; i++) {
        unsigned code = steps.codes[i / 4] >> (i % 4 * 2) & 3U;
        sum += by_code[code];
        large += (code + 1) / 4;
        words[i] = sum + steps.large_sums[large];
    }
    return large == steps.large_count;
}

static void scale(enum decimal_kind kind, unsigned exponent, uint64_t *words, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        words[i] = decimal_word(kind, (int64_t)words[i], exponent);
    }
}

static bool rises(const int64_t *times, size_t n)
{
    for (size_t i = 1; i < n; i++) {
        if (times[i] <= times[i - 1]) {
            return false;
        }
    }
    return true;
}

static bool falls(const int64_t *times, size_t n)
{
    for (size_t i = 1; i < n; i++) {
        if (times[i] < times[i - 1]) {
            return true;
        }
    }
    return false;
}

/* --- filters --- */

static void keep_whole(const struct whole_range *r, const uint64_t *words, size_t n, uint8_t *keep)
{
    /* A local copy, because the compiler must assume that 'keep' aliases *r. */
    const struct whole_range range = *r;
    uint8_t outside = range.outside ? 1 : 0;
    for (size_t i = 0; i < n; i++) {
        int64_t v = (int64_t)(words[i] ^ range.order);
        uint8_t inside = (v >= range.low ? 1 : 0) & (v <= range.high ? 1 : 0);
        keep[i] &= inside ^ outside;
    }
}

static void keep_reals(const struct real_range *r, const uint64_t *words, size_t n, uint8_t *keep)
{
    const struct real_range range = *r;
    uint8_t outside = range.outside ? 1 : 0;
    for (size_t i = 0; i < n && range.has_nan; i++) {
        double v = decimal_value(range.kind, words[i]);
        uint8_t inside = (v < range.low ? 0 : 1) & (v > range.high ? 0 : 1);
        keep[i] &= inside ^ outside;
    }
    for (size_t i = 0; i < n && !range.has_nan; i++) {
        double v = decimal_value(range.kind, words[i]);
        uint8_t inside = (v >= range.low ? 1 : 0) & (v <= range.high ? 1 : 0);
        keep[i] &= inside ^ outside;
    }
}

static size_t count_kept(const uint8_t *keep, size_t n)
{
    size_t count = 0;
    for (size_t i = 0; i < n; i++) {
        count += keep[i] != 0 ? 1 : 0;
    }
    return count;
}

static size_t list_kept(const uint8_t *keep, size_t n, uint16_t *out)
{
    size_t count = 0;
    for (size_t i = 0; i < n; i++) {
        out[count] = (uint16_t)i;
        count += keep[i] != 0 ? 1 : 0;
    }
    return count;
}

/* --- aggregates --- */

static struct half_sums sum_halves(const uint64_t *words, size_t n)
{
    struct half_sums sums = {0};
    for (size_t i = 0; i < n; i++) {
        sums.lower += words[i] & UINT32_MAX;
        sums.upper += words[i] >> 32;
        sums.negatives += words[i] >> 63;
    }
    return sums;
}

static struct whole_bounds bound_whole(uint64_t order, const uint64_t *words, size_t n)
{
    struct whole_bounds b = {INT64_MAX, INT64_MIN};
    for (size_t i = 0; i < n; i++) {
        int64_t v = (int64_t)(words[i] ^ order);
        b.least = v < b.least ? v : b.least;
        b.greatest = v > b.greatest ? v : b.greatest;
    }
    return b;
}

static struct real_bounds bound_reals(enum decimal_kind kind, const uint64_t *words, size_t n)
{
    struct real_bounds b = {HUGE_VAL, -HUGE_VAL, false};
    for (size_t i = 0; i < n; i++) {
        double v = decimal_value(kind, words[i]);
        b.least = v < b.least ? v : b.least;
        b.greatest = v > b.greatest ? v : b.greatest;
        b.any_nan |= v != v;
    }
    b.least += 0.0; /* -0 + 0 is +0 */
    b.greatest += 0.0;
    return b;
}

const struct column_loops column_loops_portable = {
    .unpack = unpack,
    .add_up = add_up,
    .unzigzag = unzigzag,
    .add_steps = add_steps,
    .scale = scale,
    .rises = rises,
    .falls = falls,
    .keep_whole = keep_whole,
    .keep_reals = keep_reals,
    .count_kept = count_kept,
    .list_kept = list_kept,
    .sum_halves = sum_halves,
    .bound_whole = bound_whole,
    .bound_reals = bound_reals,
};

const struct column_loops *column_loops(void)
{
    const struct column_loops *avx2 = cpu_uses_vectors() ? column_loops_avx2() : NULL;
    return avx2 != NULL ? avx2 : &column_loops_portable;
}
