/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the times or values of one series as a strand (strand.h). Integers are predicted in one
 * of four ways, and the residuals are bit-packed or Huffman-coded. Floating-point values become
 * scaled integers plus corrections. */
#include "tsdb/codec/strand.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/zigzag.h"
#include "tsdb/codec/coded_numbers.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/codec/packing.h"

enum { ORDER_DISTANCES, ORDER_STEPS, ORDER_STEP_CHANGES, ORDER_LINE, ORDER_COUNT };

enum {
    ORDER_BITS = 2,
    WIDTH_BITS = 7,
    EXPONENT_BITS = 5,
    NO_EXPONENT = 31,
    /* Below this count or total size of residuals, a Huffman table costs more than it saves. */
    CODED_COUNT_MIN = 12,
    CODED_BITS_MIN = 96,
    UNUSUAL_BITS = 3, /* estimated bits to signal that a number differs from the usual value */
    SAMPLES_MAX = 16,
    /* A decimal that needs more bits than this is no smaller than the raw floating-point value. */
    DOUBLE_DECIMAL_BITS = 51,
    FLOAT_DECIMAL_BITS = 22,
};

static unsigned estimate_bits(uint64_t distance)
{
    return bits_width(zigzag_encode(distance)) + (distance != 0 ? UNUSUAL_BITS : 0U);
}

static bool all_equal(const uint64_t *words, size_t n)
{
    return memcmp(words, words + 1, (n - 1) * sizeof *words) == 0;
}

static void fill(uint64_t *words, size_t n, uint64_t word)
{
    for (size_t i = 0; i < n; i++) {
        words[i] = word;
    }
}

/* --- encoding integers --- */

/* The greatest common divisor of the differences, which are not all 0. */
static int64_t find_factor(const uint64_t *words, size_t n)
{
    uint64_t factor = 0;
    for (size_t i = 1; i < n && factor != 1; i++) {
        uint64_t step = words[i] - words[i - 1];
        step = (int64_t)step < 0 ? 0 - step : step;
        while (step != 0 && step != factor) {
            uint64_t rest = factor % step;
            factor = step;
            step = rest;
        }
    }
    return (int64_t)factor > 0 ? (int64_t)factor : 1;
}

struct residuals {
    size_t count;
    uint64_t slope; /* slope for ORDER_LINE, which is used only with Huffman coding */
    uint64_t of_order[ORDER_COUNT][LIMIT_BLOCK_ROWS_MAX];
};

struct form {
    unsigned order;
    uint64_t base; /* bit packing: the smallest residual. Huffman coding: the centre */
    size_t bits;   /* bit packing: bits per value. Huffman coding: estimated total bits */
};

static void list_residuals(struct residuals *r, const uint64_t *words, size_t n, int64_t factor)
{
    uint64_t sum = 0;
    uint64_t before = 0;
    r->count = n - 1;
    for (size_t i = 0; i < r->count; i++) {
        uint64_t step = words[i + 1] - words[i];
        if (factor > 1 && step != 0) {
            step = (uint64_t)((int64_t)step / factor);
        }
        sum += step;
        r->of_order[ORDER_DISTANCES][i] = sum;
        r->of_order[ORDER_STEPS][i] = step;
        r->of_order[ORDER_STEP_CHANGES][i] = step - before;
        before = step;
    }
}

static struct form plan_slots(const struct residuals *r)
{
    struct form best = {0};
    for (unsigned order = 0; order < ORDER_LINE; order++) {
        struct whole_bounds b = column_loops()->bound_whole(0, r->of_order[order], r->count);
        unsigned width = bits_width((uint64_t)b.greatest - (uint64_t)b.least);
        if (order == 0 || width < best.bits) {
            best = (struct form){order, (uint64_t)b.least, width};
        }
    }
    return best;
}

static void try_order(const struct residuals *r, unsigned order, uint64_t centre, struct form *best)
{
    size_t bits = 0;
    for (size_t i = 0; i < r->count && bits < best->bits; i++) {
        bits += estimate_bits(r->of_order[order][i] - centre);
    }
    if (bits < best->bits) {
        *best = (struct form){order, centre, bits};
    }
}

static struct form plan_codes(struct residuals *r)
{
    struct form best = {.bits = SIZE_MAX};
    r->slope = packing_median(r->of_order[ORDER_STEPS], r->count);
    try_order(r, ORDER_STEPS, r->slope, &best);
    try_order(r, ORDER_STEP_CHANGES, 0, &best);
    try_order(r, ORDER_DISTANCES, packing_median(r->of_order[ORDER_DISTANCES], r->count), &best);
    if (r->slope != 0) {
        for (size_t i = 0; i < r->count; i++) {
            r->of_order[ORDER_LINE][i] = r->of_order[ORDER_DISTANCES][i] - (i + 1) * r->slope;
        }
        try_order(r, ORDER_LINE, packing_median(r->of_order[ORDER_LINE], r->count), &best);
    }
    return best;
}

/* Huffman-codes the residuals. Returns false, and appends nothing, if that takes more than
 * 'bits_max' bits. */
static bool put_codes(struct bit_writer *w, struct residuals *r, size_t bits_max)
{
    const struct bit_writer before = *w;
    size_t size = w->out->size;
    const struct form f = plan_codes(r);
    bits_put(w, f.order, ORDER_BITS);
    if (f.order == ORDER_LINE) {
        bits_put_number(w, zigzag_encode(r->slope));
    }
    bits_put(w, 1, 1);
    coded_numbers_put(w, r->of_order[f.order], r->count, f.base);
    if ((w->out->size - size) * 8 + w->count - before.count <= bits_max) {
        return true;
    }
    *w = before;
    w->out->size = size;
    return false;
}

static void put_slots(struct bit_writer *w, const struct residuals *r, const struct form *f)
{
    bits_put(w, f->order, ORDER_BITS);
    bits_put(w, 0, 1);
    bits_put_number(w, zigzag_encode(f->base));
    bits_put(w, f->bits, WIDTH_BITS);
    bits_flush(w);
    for (size_t i = 0; i < r->count && f->bits > 0; i++) {
        bits_put(w, r->of_order[f->order][i] - f->base, (unsigned)f->bits);
    }
}

static void put_constant(struct bit_writer *w, uint64_t word)
{
    bits_put_number(w, zigzag_encode(word));
    bits_put_number(w, 0);
}

static void put_wholes(struct bit_writer *w, const uint64_t *words, size_t n)
{
    if (n < 2 || all_equal(words, n)) {
        put_constant(w, words[0]);
        return;
    }
    int64_t factor = find_factor(words, n);
    bits_put_number(w, zigzag_encode(words[0]));
    bits_put_number(w, (uint64_t)factor);
    struct residuals r;
    list_residuals(&r, words, n, factor);
    const struct form slots = plan_slots(&r);
    size_t bits = slots.bits * r.count;
    /* Bit packing decodes several times faster, so Huffman coding must save at least an eighth. */
    if (r.count < CODED_COUNT_MIN || bits < CODED_BITS_MIN || !put_codes(w, &r, bits - bits / 8)) {
        put_slots(w, &r, &slots);
    }
}

/* --- decoding integers --- */

static bool get_slots(struct bit_reader *r, uint64_t *words, size_t n)
{
    uint64_t least = zigzag_decode(bits_get_number(r));
    unsigned width = (unsigned)bits_get(r, WIDTH_BITS);
    size_t first = (r->at + 7) / 8;
    r->at = first * 8 + n * width;
    if (width > 64 || r->at > r->in.size * 8) {
        return false;
    }
    column_loops()->unpack(r->in.data + first, words, n, width, least);
    return true;
}

/* Decodes integers and returns how many words it has set: n, or 1 if all are equal, or 0 if the
 * input is malformed. */
static size_t get_distinct(struct bit_reader *r, uint64_t *words, size_t n)
{
    uint64_t first = zigzag_decode(bits_get_number(r));
    uint64_t factor = bits_get_number(r);
    words[0] = first;
    if (factor == 0) {
        return 1;
    }
    uint64_t order = bits_get(r, ORDER_BITS);
    uint64_t slope = order == ORDER_LINE ? zigzag_decode(bits_get_number(r)) : 0;
    bool is_coded = bits_get(r, 1) != 0;
    if (!(is_coded ? coded_numbers_get : get_slots)(r, words + 1, n - 1)) {
        return 0;
    }
    for (size_t i = 1; factor != 1 && i < n; i++) {
        words[i] *= factor;
    }
    if (order == ORDER_STEP_CHANGES) {
        column_loops()->add_up(0, words + 1, n - 1);
    }
    if (order == ORDER_STEPS || order == ORDER_STEP_CHANGES) {
        column_loops()->add_up(first, words + 1, n - 1);
        return n;
    }
    for (uint64_t i = 1, line = first; i < n; i++) {
        line += slope * factor;
        words[i] += line;
    }
    return n;
}

static bool get_wholes(struct bit_reader *r, uint64_t *words, size_t n)
{
    size_t count = get_distinct(r, words, n);
    fill(words + count, n - count, words[0]);
    return count > 0;
}

/* --- floating-point numbers --- */

/* Sets *m to the nearest scaled decimal, and returns the correction that restores the exact bits.
 * *m is unchanged if no decimal is near. */
static uint64_t split_real(enum decimal_kind kind, uint64_t word, unsigned exponent, int64_t *m)
{
    (void)decimal_nearest(decimal_value(kind, word), exponent, m);
    return word - decimal_word(kind, *m, exponent);
}

/* Samples the words at intervals, skipping zeros and repeats of the previous sample. */
static size_t take_samples(const uint64_t *words, size_t n, uint64_t *samples)
{
    size_t count = 0;
    uint64_t last = 0;
    for (size_t i = 0; i < n && count < SAMPLES_MAX; i++) {
        if (words[i] != last && words[i] != 0) {
            last = words[i];
            samples[count++] = last;
            i += n / SAMPLES_MAX;
        }
    }
    return count;
}

static unsigned choose_exponent(enum decimal_kind kind, const uint64_t *words, size_t n)
{
    uint64_t samples[SAMPLES_MAX];
    size_t count = take_samples(words, n, samples);
    size_t least = count * (kind == DECIMAL_FLOAT ? FLOAT_DECIMAL_BITS : DOUBLE_DECIMAL_BITS);
    unsigned best = NO_EXPONENT;
    bool are_exact = false;
    for (unsigned exponent = 0; exponent <= DECIMAL_EXPONENT_MAX && !are_exact; exponent++) {
        size_t bits = 0;
        are_exact = true;
        for (size_t i = 0; i < count; i++) {
            int64_t m = 0;
            uint64_t correction = split_real(kind, samples[i], exponent, &m);
            bits += bits_width((uint64_t)(m < 0 ? -m : m)) + estimate_bits(correction);
            are_exact = are_exact && correction == 0;
        }
        if (bits < least) {
            least = bits;
            best = exponent;
        }
    }
    return best;
}

/* Not inlined: every call touches each page of its large stack frame. */
__attribute__((noinline)) static void put_decimals(struct bit_writer *w, enum decimal_kind kind,
                                                   unsigned exponent, const uint64_t *words,
                                                   size_t n)
{
    uint64_t decimals[LIMIT_BLOCK_ROWS_MAX];
    uint64_t corrections[LIMIT_BLOCK_ROWS_MAX];
    int64_t m = 0;
    corrections[0] = split_real(kind, words[0], exponent, &m);
    decimals[0] = (uint64_t)m;
    for (size_t i = 1; i < n; i++) {
        corrections[i] = words[i] == words[i - 1] ? corrections[i - 1]
                                                  : split_real(kind, words[i], exponent, &m);
        decimals[i] = (uint64_t)m;
    }
    put_wholes(w, decimals, n);
    put_wholes(w, corrections, n);
}

static void put_reals(struct bit_writer *w, enum decimal_kind kind, const uint64_t *words, size_t n)
{
    n = all_equal(words, n) ? 1 : n; /* a constant's encoding does not depend on the count */
    unsigned exponent = choose_exponent(kind, words, n);
    bits_put(w, exponent, EXPONENT_BITS);
    if (exponent == NO_EXPONENT) {
        put_wholes(w, words, n);
    } else if (n > 1) {
        put_decimals(w, kind, exponent, words, n);
    } else {
        int64_t m = 0;
        uint64_t correction = split_real(kind, words[0], exponent, &m);
        put_constant(w, (uint64_t)m);
        put_constant(w, correction);
    }
}

static bool get_decimals(struct bit_reader *r, enum decimal_kind kind, unsigned exponent,
                         uint64_t *words, uint64_t *corrections, size_t n)
{
    size_t count = get_distinct(r, words, n);
    size_t correction_count = get_distinct(r, corrections, n);
    if (count == 0 || correction_count == 0) {
        return false;
    }
    column_loops()->scale(kind, exponent, words, count);
    fill(words + count, n - count, words[0]);
    if (correction_count > 1 || corrections[0] != 0) {
        for (size_t i = 0; i < n; i++) {
            words[i] += corrections[i < correction_count ? i : 0];
        }
    }
    return true;
}

/* Long inputs use the heap, because a large stack array would cause page faults on a new thread. */
static bool get_reals(struct bit_reader *r, enum decimal_kind kind, uint64_t *words, size_t n)
{
    enum { FEW = 128 };
    unsigned exponent = (unsigned)bits_get(r, EXPONENT_BITS);
    if (exponent > DECIMAL_EXPONENT_MAX) {
        return exponent == NO_EXPONENT && get_wholes(r, words, n);
    }
    uint64_t few[FEW];
    uint64_t *many = n > FEW ? mem_alloc(n * sizeof *many) : NULL;
    bool good = get_decimals(r, kind, exponent, words, many != NULL ? many : few, n);
    mem_free(many);
    return good;
}

/* --- strands --- */

static void put_words(struct bit_writer *w, enum encoding_kind kind, const uint64_t *words,
                      size_t n)
{
    if (kind == ENCODING_OF_NUMBERS) {
        put_wholes(w, words, n);
    } else {
        put_reals(w, encoding_decimal_kind(kind), words, n);
    }
}

static bool get_words(struct bit_reader *r, enum encoding_kind kind, uint64_t *words, size_t n)
{
    return kind == ENCODING_OF_NUMBERS ? get_wholes(r, words, n)
                                       : get_reals(r, encoding_decimal_kind(kind), words, n);
}

void strand_put_times(struct buf *out, const int64_t *times, size_t count)
{
    CHECK(count > 0);
    CHECK(count <= LIMIT_BLOCK_ROWS_MAX);
    struct bit_writer w = {.out = out};
    bits_put_number(&w, count);
    put_wholes(&w, (const uint64_t *)times, count);
    bits_flush(&w);
}

/* Encodes the null flags, copies the non-null values to 'words', and returns their number. */
static size_t put_nulls(struct bit_writer *w, const struct strand_values *v, uint64_t *words)
{
    for (size_t i = 0; i < v->count; i++) {
        words[i] = v->nulls[i];
    }
    put_wholes(w, words, v->count);
    size_t n = 0;
    for (size_t i = 0; i < v->count; i++) {
        words[n] = v->words[i];
        n += v->nulls[i] == 0 ? 1 : 0;
    }
    return n;
}

/* Not inlined: every call touches each page of its large stack frame. */
__attribute__((noinline)) static void put_with_nulls(struct bit_writer *w,
                                                     const struct strand_values *v)
{
    uint64_t present[LIMIT_BLOCK_ROWS_MAX];
    size_t n = put_nulls(w, v, present);
    if (n > 0) {
        put_words(w, v->kind, present, n);
    }
}

void strand_put_values(struct buf *out, const struct strand_values *v)
{
    CHECK(v->count > 0);
    CHECK(v->count <= LIMIT_BLOCK_ROWS_MAX);
    struct bit_writer w = {.out = out};
    bool has_nulls = column_loops()->count_kept(v->nulls, v->count) > 0;
    bits_put(&w, has_nulls ? 1 : 0, 1);
    if (has_nulls) {
        put_with_nulls(&w, v);
    } else {
        put_words(&w, v->kind, v->words, v->count);
    }
    bits_flush(&w);
}

void strand_put_words(struct buf *out, enum encoding_kind kind, const uint64_t *words, size_t n)
{
    CHECK(n > 0);
    CHECK(n <= LIMIT_BLOCK_ROWS_MAX);
    struct bit_writer w = {.out = out};
    put_words(&w, kind, words, n);
    bits_flush(&w);
}

static size_t get_count(struct bit_reader *r)
{
    uint64_t count = bits_get_number(r);
    return count <= LIMIT_BLOCK_ROWS_MAX ? (size_t)count : 0;
}

size_t strand_count_times(struct bytes strand)
{
    return get_count(&(struct bit_reader){.in = strand});
}

bool strand_get_times(struct bytes strand, int64_t *times)
{
    struct bit_reader r = {.in = strand};
    size_t count = get_count(&r);
    return count > 0 && get_wholes(&r, (uint64_t *)times, count) && bits_done(&r);
}

static bool get_nulls(struct bit_reader *r, const struct strand_values *v, size_t *value_count)
{
    *value_count = v->count;
    if (bits_get(r, 1) == 0) {
        memset(v->nulls, 0, v->count);
        return true;
    }
    bool good = get_wholes(r, v->words, v->count);
    for (size_t i = 0; i < v->count; i++) {
        v->nulls[i] = v->words[i] != 0 ? 1 : 0;
        *value_count -= v->nulls[i];
    }
    return good;
}

bool strand_get_values(struct bytes strand, const struct strand_values *v)
{
    CHECK(v->count > 0);
    CHECK(v->count <= LIMIT_BLOCK_ROWS_MAX);
    struct bit_reader r = {.in = strand};
    size_t n = 0;
    bool good = get_nulls(&r, v, &n) && (n == 0 || get_words(&r, v->kind, v->words, n));
    /* Move the non-null values from the front of the array to their rows, working backward. */
    for (size_t row = v->count; good && row-- > n;) {
        v->words[row] = v->nulls[row] != 0 ? 0 : v->words[--n];
    }
    return good && bits_done(&r);
}

bool strand_get_words(struct bytes strand, enum encoding_kind kind, uint64_t *words, size_t n)
{
    CHECK(n > 0);
    CHECK(n <= LIMIT_BLOCK_ROWS_MAX);
    struct bit_reader r = {.in = strand};
    return get_words(&r, kind, words, n) && bits_done(&r);
}
