/* SPDX-License-Identifier: Apache-2.0 */
/* Patched bit packing (PFOR). It picks the base and width from a histogram of the bit widths of the
 * values. packing.h describes the format. */
#include "tsdb/codec/packing.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/zigzag.h"
#include "tsdb/codec/bit_stream.h"
#include "tsdb/codec/column_loops.h"

enum { WIDTH_MAX = 64, WIDTHS = WIDTH_MAX + 1, SAMPLES = 33, SAMPLE_MIDDLE = SAMPLES / 2 };

/* --- bits --- */

size_t packing_bits_size(size_t n, unsigned width)
{
    return (n * width + 7) / 8;
}

/* Output accumulates in 'bits' and is stored 64 bits at a time. */
void packing_put_bits(uint8_t *data, const uint64_t *values, size_t n, unsigned width)
{
    CHECK(width <= WIDTH_MAX);
    uint64_t mask = bits_mask(width);
    uint64_t bits = 0;
    unsigned count = 0; /* bits buffered in 'bits'; below 64 */
    for (size_t i = 0; i < n; i++) {
        uint64_t v = values[i] & mask;
        bits |= v << count;
        count += width;
        if (count >= 64) {
            bytes_put_u64(data, bits);
            data += 8;
            count -= 64;
            unsigned taken = width - count; /* bits of v already stored, 1..64 */
            bits = taken == 64 ? 0 : v >> taken;
        }
    }
    for (; count > 0; count = count > 8 ? count - 8 : 0) {
        *data++ = (uint8_t)bits;
        bits >>= 8;
    }
}

/* --- planning --- */

static unsigned varint_size(uint64_t v)
{
    return v == 0 ? 1 : (bits_width(v) + 6) / 7;
}

/* Updates *best with the width that gives the smallest output. count[k] is the number of words that
 * need k bits. An exception costs one byte for its position, plus a varint with its high bits and a
 * sign bit. */
static void take_best(struct packing *best, uint64_t base, bool centred, size_t n,
                      const uint32_t *count)
{
    size_t head = varint_size(zigzag_encode(base)) + 2;
    unsigned widest = WIDTH_MAX;
    while (widest > 0 && count[widest] == 0) {
        widest--;
    }
    for (unsigned width = 0; width <= widest; width++) {
        if (count[width] == 0 && width > 0) {
            continue;
        }
        size_t size = head + packing_bits_size(n, width);
        for (unsigned k = width + 1; k <= widest && size < best->size; k++) {
            size += count[k] * (1 + (size_t)(k - width + 7) / 7);
        }
        if (size < best->size) {
            uint64_t half = centred && width > 0 ? UINT64_C(1) << (width - 1) : 0;
            *best = (struct packing){base - half, width, size};
        }
    }
}

/* Uses a sample, because the exact median would cost more than it gains. This is a quickselect
 * without branches on the values. */
uint64_t packing_median(const uint64_t *words, size_t n)
{
    int64_t sides[2][SAMPLES]; /* the samples below the pivot, and those above it */
    for (size_t i = 0; i < SAMPLES; i++) {
        sides[0][i] = (int64_t)words[i * n / SAMPLES];
    }
    const int64_t *left = sides[0];
    for (size_t count = SAMPLES, rank = SAMPLE_MIDDLE;;) {
        int64_t pivot = left[rank];
        size_t below = 0;
        size_t above = 0;
        for (size_t i = 0; i < count; i++) {
            int64_t v = left[i];
            sides[0][below] = v;
            sides[1][above] = v;
            below += v < pivot ? 1 : 0;
            above += v > pivot ? 1 : 0;
        }
        if (rank < below) {
            left = sides[0];
            count = below;
        } else if (rank >= count - above) {
            left = sides[1];
            rank -= count - above;
            count = above;
        } else {
            return (uint64_t)pivot;
        }
    }
}

/* Builds the histogram of bit widths. Four histograms are used in rotation, so that a run of equal
 * widths does not stall on one counter. */
static inline void count_widths(uint32_t *count, const uint64_t *words, size_t n, uint64_t base,
                                bool centred)
{
    uint32_t counts[4][WIDTHS] = {{0}};
    size_t i = 0;
    for (; i + 4 <= n; i += 4) {
#pragma GCC unroll 4
        for (size_t j = 0; j < 4; j++) {
            uint64_t distance = words[i + j] - base;
            counts[j][bits_width(centred ? zigzag_encode(distance) : distance)]++;
        }
    }
    for (; i < n; i++) {
        uint64_t distance = words[i] - base;
        counts[0][bits_width(centred ? zigzag_encode(distance) : distance)]++;
    }
    for (size_t k = 0; k < WIDTHS; k++) {
        count[k] = counts[0][k] + counts[1][k] + counts[2][k] + counts[3][k];
    }
}

/* Shrinks a window that is centred on the median to the actual range of the values inside it, which
 * may need fewer bits. */
static void tighten(struct packing *p, const uint64_t *words, size_t n)
{
    uint64_t least = UINT64_MAX;
    uint64_t greatest = 0;
    uint64_t base = p->base;
    uint64_t mask = bits_mask(p->width);
    for (size_t i = 0; i < n; i++) {
        uint64_t distance = words[i] - base;
        uint64_t inside = distance & (0 - (uint64_t)(distance <= mask)); /* 0 for an exception */
        least = distance < least ? distance : least;
        greatest = inside > greatest ? inside : greatest;
    }
    unsigned width = bits_width(greatest - least);
    if (least <= greatest && width < p->width) {
        p->base += least;
        p->width = width;
        p->size -= packing_bits_size(n, 1);
    }
}

struct packing packing_plan(const uint64_t *words, size_t n)
{
    CHECK(n > 0);
    uint32_t count[WIDTHS];
    struct packing best = {.size = SIZE_MAX};
    uint64_t base = (uint64_t)column_loops()->bound_whole(0, words, n).least;
    count_widths(count, words, n, base, false);
    take_best(&best, base, false, n, count);
    if (best.width > 0) {
        struct packing centred = {.size = SIZE_MAX};
        base = packing_median(words, n);
        count_widths(count, words, n, base, true);
        take_best(&centred, base, true, n, count);
        tighten(&centred, words, n);
        if (centred.size < best.size) {
            best = centred;
        }
    }
    return best;
}

/* --- encoding and decoding --- */

/* Returns the bits of 'distance' above the packed width. They are 0 except for exceptions. */
static uint64_t high_of(uint64_t distance, unsigned width)
{
    return width == WIDTH_MAX ? 0 : (uint64_t)((int64_t)distance >> width);
}

void packing_put(struct buf *out, const struct packing *p, const uint64_t *words, size_t n)
{
    CHECK(n > 0);
    CHECK(n <= LIMIT_BLOCK_ROWS_MAX);
    CHECK(p->width <= WIDTH_MAX);
    uint64_t distances[LIMIT_BLOCK_ROWS_MAX];
    size_t exceptions = 0;
    for (size_t i = 0; i < n; i++) {
        distances[i] = words[i] - p->base;
        exceptions += high_of(distances[i], p->width) != 0 ? 1 : 0;
    }
    buf_put_varint(out, zigzag_encode(p->base));
    buf_put_u8(out, (uint8_t)p->width);
    buf_put_varint(out, exceptions);
    size_t before = 0;
    for (size_t i = 0; i < n && exceptions > 0; i++) {
        uint64_t high = high_of(distances[i], p->width);
        if (high != 0) {
            buf_put_varint(out, i - before);
            buf_put_varint(out, zigzag_encode(high));
            before = i;
        }
    }
    packing_put_bits(buf_extend(out, packing_bits_size(n, p->width)), distances, n, p->width);
}

/* Reads a varint, with a fast path for one byte, the usual size in exceptions. */
static inline uint64_t get_small(struct cursor *c)
{
    if (c->size == 0 || c->data[0] >= 0x80) {
        return cursor_varint(c);
    }
    c->size--;
    return *c->data++;
}

/* Adds the high bits of the exceptions to the unpacked words. In the encoding, the exceptions
 * precede the packed values. */
static bool patch(struct cursor *c, uint64_t count, unsigned width, uint64_t *words, size_t n)
{
    uint64_t at = 0;
    for (uint64_t i = 0; i < count; i++) {
        uint64_t gap = get_small(c);
        uint64_t high = zigzag_decode(get_small(c));
        if (c->bad || gap >= n - at || (gap == 0 && i > 0) || high == 0 || width == WIDTH_MAX) {
            return false;
        }
        at += gap;
        words[at] += high << width;
    }
    return true;
}

bool packing_get(struct bytes data, uint64_t *words, size_t n)
{
    CHECK(n > 0);
    struct cursor c = cursor_of(data);
    uint64_t base = zigzag_decode(cursor_varint(&c));
    unsigned width = cursor_u8(&c);
    uint64_t exceptions = get_small(&c);
    if (c.bad || width > WIDTH_MAX || exceptions > n) {
        return false;
    }
    size_t slots_size = packing_bits_size(n, width);
    if (slots_size > c.size) {
        return false;
    }
    c.size -= slots_size;
    column_loops()->unpack(c.data + c.size, words, n, width, base);
    return patch(&c, exceptions, width, words, n) && c.size == 0;
}
