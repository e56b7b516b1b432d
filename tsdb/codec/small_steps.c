/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes integers whose differences are nearly constant, using two bits for most differences.
 * small_steps.h describes the format. */
#include "tsdb/codec/small_steps.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/zigzag.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/codec/packing.h"

enum {
    N_MAX = LIMIT_BLOCK_ROWS_MAX,
    N_MIN = 32,
    CODE_WIDTH = 2,
    LARGE_SHARE = 4, /* at most every fourth difference is large */
    SAMPLES = 32,
};

static uint64_t code_of(uint64_t delta, uint64_t usual)
{
    uint64_t code = delta - usual + 1;
    return code < STEP_CODE_LARGE ? code : STEP_CODE_LARGE;
}

/* Tests a sample, so that most unsuitable columns are rejected without a pass over all values. */
static bool is_promising(const uint64_t *deltas, size_t count, uint64_t usual)
{
    size_t large = 0;
    for (size_t i = 0; i < SAMPLES; i++) {
        large += code_of(deltas[i * count / SAMPLES], usual) == STEP_CODE_LARGE ? 1 : 0;
    }
    return large <= SAMPLES / 2;
}

/* Splits the differences into 2-bit codes and a list of large differences, and returns the length
 * of that list. 'codes' must be zeroed. */
static size_t split(const uint64_t *deltas, size_t count, uint64_t usual, uint8_t *codes,
                    uint64_t *large)
{
    size_t large_count = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t code = code_of(deltas[i], usual);
        codes[i / 4] |= (uint8_t)(code << (i % 4 * CODE_WIDTH));
        large[large_count] = zigzag_encode(deltas[i] - usual);
        large_count += (code + 1) / 4;
    }
    return large_count;
}

bool small_steps_put(struct buf *out, uint64_t first, const uint64_t *deltas, size_t n,
                     size_t size_max)
{
    CHECK(n <= N_MAX);
    if (n < N_MIN || packing_bits_size(n - 1, CODE_WIDTH) >= size_max) {
        return false;
    }
    size_t count = n - 1;
    uint64_t usual = packing_median(deltas, count);
    if (!is_promising(deltas, count, usual)) {
        return false;
    }
    uint8_t codes[N_MAX / 4] = {0};
    uint64_t large[N_MAX];
    size_t large_count = split(deltas, count, usual, codes, large);
    if (large_count > count / LARGE_SHARE) {
        return false;
    }
    size_t at = out->size;
    buf_put_varint(out, zigzag_encode(first));
    buf_put_varint(out, zigzag_encode(usual));
    buf_put_varint(out, large_count);
    buf_put(out, codes, packing_bits_size(count, CODE_WIDTH));
    if (large_count > 0) {
        struct packing p = packing_plan(large, large_count);
        packing_put(out, &p, large, large_count);
    }
    bool fits = out->size - at <= size_max;
    if (!fits) {
        out->size = at;
    }
    return fits;
}

bool small_steps_get(struct bytes data, uint64_t *words, size_t n)
{
    CHECK(n > 0);
    CHECK(n <= N_MAX);
    uint64_t sums[N_MAX / LARGE_SHARE + STEP_SUMS_EXTRA];
    struct cursor c = cursor_of(data);
    struct step_codes s = {.large_sums = sums};
    s.first = zigzag_decode(cursor_varint(&c));
    s.usual = zigzag_decode(cursor_varint(&c));
    uint64_t large_count = cursor_varint(&c);
    s.codes = cursor_take(&c, packing_bits_size(n - 1, CODE_WIDTH)).data;
    if (c.bad || large_count > (n - 1) / LARGE_SHARE) {
        return false;
    }
    s.large_count = (size_t)large_count;
    if (large_count == 0 ? c.size > 0
                         : !packing_get(bytes_of(c.data, c.size), sums + 1, s.large_count)) {
        return false;
    }
    sums[0] = 0;
    column_loops()->unzigzag(sums + 1, s.large_count);
    column_loops()->add_up(0, sums + 1, s.large_count);
    memset(sums + s.large_count + 1, 0, (STEP_SUMS_EXTRA - 1) * sizeof *sums);
    words[0] = s.first;
    return column_loops()->add_steps(&s, words + 1, n - 1);
}
