/* SPDX-License-Identifier: Apache-2.0 */
/* AVX2 versions of the inner loops for decoding, filtering and aggregating columns. Their results
 * are bit-identical to those of the portable loops. */
#include "tsdb/codec/column_loops_avx2.h"

#include "tsdb/codec/column_loops.h"

#if defined(__x86_64__)

#include <immintrin.h>
#include <string.h>

#define AVX2 __attribute__((target("avx2,popcnt")))

/* Each loop takes whole vectors, and leaves the rest to the portable loop. */
enum {
    LANES = 4,  /* words in a vector */
    BYTES = 32, /* bytes in a vector */
    GROUP = 8,  /* eight packed values end on a byte boundary at any width */
    UNPACK_WIDTH_MAX = 56,
    UNPACK_COUNT_MIN = 32, /* with fewer values, the vector setup costs more than it saves */
};

AVX2 static inline __m256i load(const void *from)
{
    return _mm256_loadu_si256(from);
}

AVX2 static inline void store(void *to, __m256i v)
{
    _mm256_storeu_si256(to, v);
}

AVX2 static inline __m256i repeat(uint64_t word)
{
    return _mm256_set1_epi64x((int64_t)word);
}

AVX2 static inline __m256d load_reals(enum decimal_kind kind, const uint64_t *words)
{
    if (kind == DECIMAL_DOUBLE) {
        return _mm256_castsi256_pd(load(words));
    }
    __m256i lower =
        _mm256_permutevar8x32_epi32(load(words), _mm256_setr_epi32(0, 2, 4, 6, 0, 0, 0, 0));
    return _mm256_cvtps_pd(_mm_castsi128_ps(_mm256_castsi256_si128(lower)));
}

/* The highest bit of each lane. */
AVX2 static inline uint32_t bits_of(__m256i v)
{
    return (uint32_t)_mm256_movemask_pd(_mm256_castsi256_pd(v));
}

AVX2 static inline uint64_t total_of(__m256i v)
{
    uint64_t lanes[LANES];
    store(lanes, v);
    return lanes[0] + lanes[1] + lanes[2] + lanes[3];
}

/* --- decoding --- */

/* Describes how to extract four bit-packed values (slots) from a group of eight. Each half of a
 * vector loads 16 bytes that contain two values. */
struct slot_places {
    size_t lower_at, upper_at; /* bytes from the start of the group */
    __m256i bytes;             /* moves the 8 bytes around each slot into its lane */
    __m256i shifts;            /* bit offset of each value within its 8 bytes */
};

AVX2 static inline void find_slots(struct slot_places *p, size_t first, size_t width)
{
    uint64_t bytes[LANES];
    uint64_t shifts[LANES];
    p->lower_at = first * width / 8;
    p->upper_at = (first + 2) * width / 8;
    for (size_t i = 0; i < LANES; i++) {
        size_t bit = (first + i) * width;
        size_t at = bit / 8 - (i < 2 ? p->lower_at : p->upper_at);
        bytes[i] = UINT64_C(0x0706050403020100) + at * UINT64_C(0x0101010101010101);
        shifts[i] = bit % 8;
    }
    p->bytes = load(bytes);
    p->shifts = load(shifts);
}

/* Loads four packed values, one in each lane. The caller must mask off the higher bits. */
AVX2 static inline __m256i load_slots(const struct slot_places *p, const uint8_t *group)
{
    const void *lower = group + p->lower_at;
    const void *upper = group + p->upper_at;
    __m256i v = _mm256_set_m128i(_mm_loadu_si128(upper), _mm_loadu_si128(lower));
    return _mm256_srlv_epi64(_mm256_shuffle_epi8(v, p->bytes), p->shifts);
}

AVX2 static inline void unpack_group(const struct slot_places places[2], const uint8_t *group,
                                     __m256i mask, __m256i bases, uint64_t *words)
{
    __m256i a = _mm256_and_si256(load_slots(&places[0], group), mask);
    __m256i b = _mm256_and_si256(load_slots(&places[1], group), mask);
    store(words, _mm256_add_epi64(a, bases));
    store(words + LANES, _mm256_add_epi64(b, bases));
}

/* Unpacks all complete groups of eight values, and returns the number of values. The last groups
 * are read from a padded copy, because their loads would pass the end of the data. */
AVX2 static size_t unpack_groups(const uint8_t *data, uint64_t *words, size_t n, unsigned width,
                                 uint64_t base)
{
    struct slot_places places[2];
    find_slots(&places[0], 0, width);
    find_slots(&places[1], LANES, width);
    size_t size = (n * width + 7) / 8;
    size_t reach = places[1].upper_at + BYTES / 2;
    __m256i mask = repeat(UINT64_MAX >> (64 - width));
    __m256i bases = repeat(base);
    size_t i = 0;
    size_t at = 0;
    for (; i + GROUP <= n && at + reach <= size; i += GROUP, at += width) {
        unpack_group(places, data + at, mask, bases, words + i);
    }
    uint8_t rest[2 * (UNPACK_WIDTH_MAX + BYTES / 2)] = {0};
    memcpy(rest, data + at, size - at);
    for (at = 0; i + GROUP <= n; i += GROUP, at += width) {
        unpack_group(places, rest + at, mask, bases, words + i);
    }
    return i;
}

AVX2 static void unpack(const uint8_t *data, uint64_t *words, size_t n, unsigned width,
                        uint64_t base)
{
    size_t i = 0;
    if (width == 0) {
        for (; i + LANES <= n; i += LANES) {
            store(words + i, repeat(base));
        }
    } else if (width <= UNPACK_WIDTH_MAX && n >= UNPACK_COUNT_MIN) {
        i = unpack_groups(data, words, n, width, base);
        data += i / GROUP * width;
    }
    column_loops_portable.unpack(data, words + i, n - i, width, base);
}

AVX2 static void add_up(uint64_t first, uint64_t *words, size_t n)
{
    __m256i before = repeat(first);
    size_t i = 0;
    for (; i + LANES <= n; i += LANES) {
        __m256i v = load(words + i);
        v = _mm256_add_epi64(v, _mm256_slli_si256(v, 8)); /* a, a + b, c, c + d */
        __m256i second = _mm256_permute4x64_epi64(v, 0x55);
        v = _mm256_add_epi64(v, _mm256_blend_epi32(_mm256_setzero_si256(), second, 0xf0));
        store(words + i, _mm256_add_epi64(v, before));
        before = _mm256_add_epi64(before, _mm256_permute4x64_epi64(v, 0xff));
    }
    column_loops_portable.add_up(i == 0 ? first : words[i - 1], words + i, n - i);
}

AVX2 static void unzigzag(uint64_t *words, size_t n)
{
    size_t i = 0;
    for (; i + LANES <= n; i += LANES) {
        __m256i v = load(words + i);
        __m256i sign = _mm256_sub_epi64(repeat(0), _mm256_and_si256(v, repeat(1)));
        store(words + i, _mm256_xor_si256(_mm256_srli_epi64(v, 1), sign));
    }
    column_loops_portable.unzigzag(words + i, n - i);
}

/* The precomputed effect of one byte of four 2-bit step codes. */
struct step_byte {
    int8_t sums[LANES]; /* prefix sums of the small steps */
    /* Permutation that picks each step's entry from a window of four large sums. */
    uint8_t halves[2 * LANES];
    uint8_t window_at; /* 1 if the first step is large */
    uint8_t large_count;
    uint16_t padding;
};

/* The table must be constant, because any thread may be the first to need it. */
#define IS_LARGE(b, i) (((b) >> 2 * (i) & 3) / 3)
#define SMALL(b, i) (((b) >> 2 * (i) & 3) - 1 - 2 * IS_LARGE(b, i))
#define HALVES(place) 2 * (place), 2 * (place) + 1
#define STEP_BYTE(b)                                                                               \
    {{SMALL(b, 0), SMALL(b, 0) + SMALL(b, 1), SMALL(b, 0) + SMALL(b, 1) + SMALL(b, 2),             \
      SMALL(b, 0) + SMALL(b, 1) + SMALL(b, 2) + SMALL(b, 3)},                                      \
     {HALVES(0), HALVES(IS_LARGE(b, 1)), HALVES(IS_LARGE(b, 1) + IS_LARGE(b, 2)),                  \
      HALVES(IS_LARGE(b, 1) + IS_LARGE(b, 2) + IS_LARGE(b, 3))},                                   \
     IS_LARGE(b, 0),                                                                               \
     IS_LARGE(b, 0) + IS_LARGE(b, 1) + IS_LARGE(b, 2) + IS_LARGE(b, 3),                            \
     0}
#define STEP_4(b) STEP_BYTE(b), STEP_BYTE((b) + 1), STEP_BYTE((b) + 2), STEP_BYTE((b) + 3)
#define STEP_16(b) STEP_4(b), STEP_4((b) + 4), STEP_4((b) + 8), STEP_4((b) + 12)
#define STEP_64(b) STEP_16(b), STEP_16((b) + 16), STEP_16((b) + 32), STEP_16((b) + 48)

static const struct step_byte step_bytes[256] = {STEP_64(0), STEP_64(64), STEP_64(128),
                                                 STEP_64(192)};

/* The running state of the loop that decodes steps. */
struct step_place {
    __m256i before; /* sum of all earlier steps, with each large step counted as the usual step */
    const uint64_t *large_sums;
};

AVX2 static inline __m256i add_four_steps(struct step_place *p, uint8_t codes, __m256i usual)
{
    const struct step_byte *b = &step_bytes[codes];
    __m256i sums = _mm256_add_epi64(_mm256_cvtepi8_epi64(_mm_loadu_si32(b->sums)), usual);
    __m256i large = _mm256_permutevar8x32_epi32(load(p->large_sums + b->window_at),
                                                _mm256_cvtepu8_epi32(_mm_loadu_si64(b->halves)));
    __m256i words = _mm256_add_epi64(_mm256_add_epi64(sums, large), p->before);
    p->before = _mm256_add_epi64(p->before, _mm256_permute4x64_epi64(sums, 0xff));
    p->large_sums += b->large_count;
    return words;
}

AVX2 static bool add_steps(const struct step_codes *s, uint64_t *words, size_t n)
{
    const uint64_t usual_sums[LANES] = {s->usual, 2 * s->usual, 3 * s->usual, 4 * s->usual};
    __m256i usual = load(usual_sums);
    struct step_place p = {repeat(s->first), s->large_sums};
    const uint64_t *last_sum = s->large_sums + s->large_count;
    const uint8_t *codes = s->codes;
    for (; n >= STEP_GROUP; n -= STEP_GROUP) {
#pragma GCC unroll 4
        for (size_t i = 0; i < STEP_GROUP / LANES; i++, words += LANES) {
            store(words, add_four_steps(&p, *codes++, usual));
        }
        if (p.large_sums > last_sum) {
            return false;
        }
    }
    const struct step_codes tail = {(uint64_t)_mm256_extract_epi64(p.before, 0), s->usual, codes,
                                    (size_t)(last_sum - p.large_sums), p.large_sums};
    return column_loops_portable.add_steps(&tail, words, n);
}

/* The vector form of decimal_word(). It divides, because multiplying by the reciprocal would round
 * differently. */
AVX2 static void scale(enum decimal_kind kind, unsigned exponent, uint64_t *words, size_t n)
{
    __m256i offset = repeat(DECIMAL_OFFSET_WORD);
    __m256d power = _mm256_set1_pd(decimal_powers[exponent]);
    size_t i = 0;
    for (; i + LANES <= n; i += LANES) {
        __m256d v = _mm256_castsi256_pd(_mm256_add_epi64(load(words + i), offset));
        v = _mm256_div_pd(_mm256_sub_pd(v, _mm256_castsi256_pd(offset)), power);
        store(words + i, kind == DECIMAL_DOUBLE
                             ? _mm256_castpd_si256(v)
                             : _mm256_cvtepu32_epi64(_mm_castps_si128(_mm256_cvtpd_ps(v))));
    }
    column_loops_portable.scale(kind, exponent, words + i, n - i);
}

AVX2 static bool rises(const int64_t *times, size_t n)
{
    __m256i all = repeat(UINT64_MAX);
    size_t i = 0;
    for (; i + LANES < n; i += LANES) {
        all = _mm256_and_si256(all, _mm256_cmpgt_epi64(load(times + i + 1), load(times + i)));
    }
    return bits_of(all) == 0xf && column_loops_portable.rises(times + i, n - i);
}

AVX2 static bool falls(const int64_t *times, size_t n)
{
    __m256i any = repeat(0);
    size_t i = 0;
    for (; i + LANES < n; i += LANES) {
        any = _mm256_or_si256(any, _mm256_cmpgt_epi64(load(times + i), load(times + i + 1)));
    }
    return bits_of(any) != 0 || column_loops_portable.falls(times + i, n - i);
}

/* --- filters --- */

/* Clears keep[i] for each of the 32 bits i of 'bits' that is 0. */
AVX2 static inline void keep_bits(uint8_t *keep, uint32_t bits)
{
    __m256i sources =
        _mm256_setr_epi64x(0, 0x0101010101010101, 0x0202020202020202, 0x0303030303030303);
    __m256i own_bit = repeat(UINT64_C(0x8040201008040201));
    __m256i v = _mm256_shuffle_epi8(_mm256_set1_epi32((int32_t)bits), sources);
    __m256i kept = _mm256_cmpeq_epi8(_mm256_and_si256(v, own_bit), own_bit);
    store(keep, _mm256_and_si256(load(keep), kept));
}

AVX2 static void keep_whole(const struct whole_range *r, const uint64_t *words, size_t n,
                            uint8_t *keep)
{
    __m256i low = _mm256_set1_epi64x(r->low);
    __m256i high = _mm256_set1_epi64x(r->high);
    __m256i order = repeat(r->order);
    size_t i = 0;
    for (; i + BYTES <= n; i += BYTES) {
        uint32_t outside = 0;
        for (size_t j = 0; j < BYTES; j += LANES) {
            __m256i v = _mm256_xor_si256(load(words + i + j), order);
            __m256i out = _mm256_or_si256(_mm256_cmpgt_epi64(low, v), _mm256_cmpgt_epi64(v, high));
            outside |= bits_of(out) << j;
        }
        keep_bits(keep + i, r->outside ? outside : ~outside);
    }
    column_loops_portable.keep_whole(r, words + i, n - i, keep + i);
}

/* A bit for each of 32 words that is in the range. */
AVX2 static inline uint32_t find_inside(const struct real_range *r, const uint64_t *words)
{
    __m256d low = _mm256_set1_pd(r->low);
    __m256d high = _mm256_set1_pd(r->high);
    uint32_t inside = 0;
    for (size_t j = 0; j < BYTES; j += LANES) {
        __m256d v = load_reals(r->kind, words + j);
        __m256d in = r->has_nan ? _mm256_and_pd(_mm256_cmp_pd(v, low, _CMP_NLT_UQ),
                                                _mm256_cmp_pd(v, high, _CMP_NGT_UQ))
                                : _mm256_and_pd(_mm256_cmp_pd(v, low, _CMP_GE_OQ),
                                                _mm256_cmp_pd(v, high, _CMP_LE_OQ));
        inside |= (uint32_t)_mm256_movemask_pd(in) << j;
    }
    return inside;
}

AVX2 static void keep_reals(const struct real_range *r, const uint64_t *words, size_t n,
                            uint8_t *keep)
{
    /* A local copy, because the compiler must assume that 'keep' aliases *r. */
    const struct real_range range = *r;
    size_t i = 0;
    for (; i + BYTES <= n; i += BYTES) {
        uint32_t inside = find_inside(&range, words + i);
        keep_bits(keep + i, range.outside ? ~inside : inside);
    }
    column_loops_portable.keep_reals(r, words + i, n - i, keep + i);
}

/* A bit for each of 32 bytes that is not 0. */
AVX2 static inline uint32_t find_kept(const uint8_t *keep)
{
    return ~(uint32_t)_mm256_movemask_epi8(_mm256_cmpeq_epi8(load(keep), _mm256_setzero_si256()));
}

AVX2 static size_t count_kept(const uint8_t *keep, size_t n)
{
    size_t count = 0;
    size_t i = 0;
    for (; i + BYTES <= n; i += BYTES) {
        count += (size_t)__builtin_popcount(find_kept(keep + i));
    }
    return count + column_loops_portable.count_kept(keep + i, n - i);
}

/* Lists four rows at a time from a table, because the end of a loop over the bits is unpredictable. */
AVX2 static size_t list_kept(const uint8_t *keep, size_t n, uint16_t *out)
{
    /* The positions of the set bits of each index, in 16 bits each. */
    static const uint64_t positions[16] = {
        0x0, 0x0,     0x1,     0x10000,     0x2,     0x20000,     0x20001,     0x200010000,
        0x3, 0x30000, 0x30001, 0x300010000, 0x30002, 0x300020000, 0x300020001, 0x3000200010000};
    size_t count = 0;
    size_t i = 0;
    for (; i + BYTES <= n; i += BYTES) {
        uint32_t bits = find_kept(keep + i);
        if (bits == 0) {
            continue;
        }
#pragma GCC unroll 8
        for (size_t at = 0; at < BYTES; at += 4) {
            unsigned four = bits >> at & 15;
            uint64_t rows = positions[four] + ((i + at) * UINT64_C(0x0001000100010001));
            memcpy(out + count, &rows, sizeof rows);
            count += (size_t)__builtin_popcount(four);
        }
    }
    size_t end = count + column_loops_portable.list_kept(keep + i, n - i, out + count);
    for (; count < end; count++) {
        out[count] = (uint16_t)(out[count] + i);
    }
    return count;
}

/* --- aggregates --- */

AVX2 static struct half_sums sum_halves(const uint64_t *words, size_t n)
{
    __m256i lower = _mm256_setzero_si256();
    __m256i upper = lower;
    __m256i negatives = lower;
    size_t i = 0;
    for (; i + LANES <= n; i += LANES) {
        __m256i v = load(words + i);
        lower = _mm256_add_epi64(lower, _mm256_and_si256(v, repeat(UINT32_MAX)));
        upper = _mm256_add_epi64(upper, _mm256_srli_epi64(v, 32));
        negatives = _mm256_add_epi64(negatives, _mm256_srli_epi64(v, 63));
    }
    struct half_sums sums = {total_of(lower), total_of(upper), total_of(negatives)};
    struct half_sums rest = column_loops_portable.sum_halves(words + i, n - i);
    return (struct half_sums){sums.lower + rest.lower, sums.upper + rest.upper,
                              sums.negatives + rest.negatives};
}

AVX2 static struct whole_bounds bound_whole(uint64_t order, const uint64_t *words, size_t n)
{
    size_t end = n - n % LANES;
    struct whole_bounds b = column_loops_portable.bound_whole(order, words + end, n - end);
    __m256i least = _mm256_set1_epi64x(b.least);
    __m256i greatest = _mm256_set1_epi64x(b.greatest);
    for (size_t i = 0; i < end; i += LANES) {
        __m256i v = _mm256_xor_si256(load(words + i), repeat(order));
        least = _mm256_blendv_epi8(least, v, _mm256_cmpgt_epi64(least, v));
        greatest = _mm256_blendv_epi8(greatest, v, _mm256_cmpgt_epi64(v, greatest));
    }
    int64_t lows[LANES];
    int64_t highs[LANES];
    store(lows, least);
    store(highs, greatest);
    for (size_t i = 0; i < LANES; i++) {
        b.least = lows[i] < b.least ? lows[i] : b.least;
        b.greatest = highs[i] > b.greatest ? highs[i] : b.greatest;
    }
    return b;
}

AVX2 static struct real_bounds bound_reals(enum decimal_kind kind, const uint64_t *words, size_t n)
{
    size_t end = n - n % LANES;
    struct real_bounds b = column_loops_portable.bound_reals(kind, words + end, n - end);
    __m256d least = _mm256_set1_pd(b.least);
    __m256d greatest = _mm256_set1_pd(b.greatest);
    __m256d nans = _mm256_setzero_pd();
    for (size_t i = 0; i < end; i += LANES) {
        __m256d v = load_reals(kind, words + i);
        least = _mm256_min_pd(v, least); /* with a NaN, the result is the second operand */
        greatest = _mm256_max_pd(v, greatest);
        nans = _mm256_or_pd(nans, _mm256_cmp_pd(v, v, _CMP_UNORD_Q));
    }
    double lows[LANES];
    double highs[LANES];
    _mm256_storeu_pd(lows, least);
    _mm256_storeu_pd(highs, greatest);
    for (size_t i = 0; i < LANES; i++) {
        b.least = lows[i] < b.least ? lows[i] : b.least;
        b.greatest = highs[i] > b.greatest ? highs[i] : b.greatest;
    }
    return (struct real_bounds){b.least + 0.0, b.greatest + 0.0,
                                b.any_nan || _mm256_movemask_pd(nans) != 0};
}

static const struct column_loops loops = {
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

const struct column_loops *column_loops_avx2(void)
{
    bool runs = __builtin_cpu_supports("avx2") != 0 && __builtin_cpu_supports("popcnt") != 0;
    return runs ? &loops : NULL;
}

#else

const struct column_loops *column_loops_avx2(void)
{
    return NULL;
}

#endif
