/* SPDX-License-Identifier: Apache-2.0 */
/* The inner loops of decoding, filters and aggregates, as a table of functions.
 *
 * There is a portable table and one for AVX2 (column_loops_avx2.h). Both give the same bits for
 * every input. Sums of floating-point numbers are not here, because their bits depend on the
 * order of the additions.
 *
 * Every loop accepts n == 0 and unaligned arrays, and touches nothing beyond its n items.
 * Any thread. */
#ifndef TIDEMARK_TSDB_CODEC_COLUMN_LOOPS_H
#define TIDEMARK_TSDB_CODEC_COLUMN_LOOPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/zigzag.h"
#include "tsdb/codec/decimal.h"

/* The words w with low <= (int64_t)(w ^ order) <= high. */
struct whole_range {
    int64_t low, high;
    uint64_t order; /* the type's value_order_bit(), which makes a signed comparison correct */
    bool outside;   /* match the words outside the range instead */
};

struct real_range {
    double low, high; /* inclusive bounds */
    enum decimal_kind kind;
    bool has_nan;
    bool outside; /* match the words outside the range instead */
};

/* The minimum and maximum of integers. For empty input, least > greatest. */
struct whole_bounds {
    int64_t least, greatest;
};

/* The minimum and maximum of floating-point values. NaN is skipped, and a zero is always +0. If no
 * value remains, least > greatest. */
struct real_bounds {
    double least, greatest;
    bool any_nan;
};

/* The parts of an exact sum of fewer than 2^32 words. */
struct half_sums {
    uint64_t lower, upper; /* unsigned sums of the low and the high 32 bits */
    uint64_t negatives;    /* number of words with the sign bit set */
};

enum {
    STEP_CODE_LARGE = 3,
    STEP_GROUP = 16, /* steps that a loop may decode between two checks of the large-step count */
    /* 'large_sums' must have this many readable entries beyond 'large_count'. */
    STEP_SUMS_EXTRA = STEP_GROUP + 1,
};

/* Differences as small_steps.h encodes them. */
struct step_codes {
    uint64_t first; /* the word before the first difference */
    uint64_t usual;
    const uint8_t *codes;
    size_t large_count;
    /* Entry k: the sum of (step - usual) over the first k large steps. */
    const uint64_t *large_sums;
};

struct column_loops {
    /* Decoding. */

    /* Unpacks n values of 'width' (0..64) bits, and adds 'base' to each. 'data' has (n * width + 7)
     * / 8 bytes. */
    void (*unpack)(const uint8_t *data, uint64_t *words, size_t n, unsigned width, uint64_t base);
    /* Replaces each word by the sum of 'first' and the words up to it. */
    void (*add_up)(uint64_t first, uint64_t *words, size_t n);
    /* Replaces each word by its zigzag_decode(). */
    void (*unzigzag)(uint64_t *words, size_t n);
    /* Decodes n differences and stores their running sums. Returns false if the codes do not
     * contain exactly s->large_count large steps. */
    bool (*add_steps)(const struct step_codes *s, uint64_t *words, size_t n);
    /* Replaces each word by its decimal_word(). */
    void (*scale)(enum decimal_kind kind, unsigned exponent, uint64_t *words, size_t n);
    /* Whether each time is above the one before it. */
    bool (*rises)(const int64_t *times, size_t n);
    /* Whether some time is below the one before it. */
    bool (*falls)(const int64_t *times, size_t n);

    /* Filters. keep[i] is 0 or 1, and is cleared if words[i] is not in the range. */

    void (*keep_whole)(const struct whole_range *r, const uint64_t *words, size_t n, uint8_t *keep);
    void (*keep_reals)(const struct real_range *r, const uint64_t *words, size_t n, uint8_t *keep);
    /* The number of bytes that are not 0. */
    size_t (*count_kept)(const uint8_t *keep, size_t n);
    /* Writes the positions of the nonzero bytes to 'out', and returns their number. 'out' needs
     * capacity for n entries, and n <= 65536. */
    size_t (*list_kept)(const uint8_t *keep, size_t n, uint16_t *out);

    /* Aggregates. */

    struct half_sums (*sum_halves)(const uint64_t *words, size_t n);
    /* Returns the minimum and maximum of (int64_t)(word ^ order). */
    struct whole_bounds (*bound_whole)(uint64_t order, const uint64_t *words, size_t n);
    struct real_bounds (*bound_reals)(enum decimal_kind kind, const uint64_t *words, size_t n);
};

extern const struct column_loops column_loops_portable;

/* Returns the fastest set of loops that this processor supports. */
const struct column_loops *column_loops(void);

#endif
