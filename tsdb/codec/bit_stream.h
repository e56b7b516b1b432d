/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes fields of any number of bits, lowest bit first.
 *
 *   number:  0 for zero, or 1 | width - 1: 6 bits | the bits below the highest one
 *
 * A reader gives zeros beyond its end, so a decoder reads all its fields and checks once. */
#ifndef TIDEMARK_TSDB_CODEC_BIT_STREAM_H
#define TIDEMARK_TSDB_CODEC_BIT_STREAM_H

#include "base/bytes.h"

enum { BITS_PEEKED = 57, BITS_OF_WIDTH = 6 };

static inline unsigned bits_width(uint64_t v)
{
    /* Branch-free, because zeros mixed with small differences would cause mispredictions. */
    return 63 - (unsigned)__builtin_clzll(v | 1) + (v != 0 ? 1U : 0U);
}

static inline uint64_t bits_mask(unsigned width)
{
    return width >= 64 ? UINT64_MAX : (UINT64_C(1) << width) - 1;
}

struct bit_writer {
    struct buf *out;
    uint64_t waiting;
    unsigned count; /* number of bits buffered in 'waiting'; below 64 */
};

/* Appends the low 'width' bits of v. 'width' is 0 to 64. */
static inline void bits_put(struct bit_writer *w, uint64_t v, unsigned width)
{
    unsigned room = 64 - w->count;
    v &= bits_mask(width);
    w->waiting |= v << w->count;
    if (width >= room) {
        buf_put_u64(w->out, w->waiting);
        w->waiting = room >= 64 ? 0 : v >> room;
    }
    w->count = (w->count + width) % 64;
}

static inline void bits_put_number(struct bit_writer *w, uint64_t v)
{
    bits_put(w, v != 0 ? 1 : 0, 1);
    if (v != 0) {
        bits_put(w, bits_width(v) - 1, BITS_OF_WIDTH);
        bits_put(w, v, bits_width(v) - 1);
    }
}

/* Appends the buffered bits, and pads the last byte with zeros. */
static inline void bits_flush(struct bit_writer *w)
{
    uint8_t bytes[sizeof w->waiting];
    bytes_put_u64(bytes, w->waiting);
    buf_put(w->out, bytes, (w->count + 7) / 8);
    *w = (struct bit_writer){.out = w->out};
}

struct bit_reader {
    struct bytes in;
    size_t at; /* read position in bits */
};

/* Returns at least the next BITS_PEEKED bits without consuming them. */
static inline uint64_t bits_peek(const struct bit_reader *r)
{
    size_t first = r->at / 8;
    if (first + sizeof(uint64_t) <= r->in.size) {
        return bytes_get_u64(r->in.data + first) >> (r->at % 8);
    }
    if (first < r->in.size && r->in.size >= sizeof(uint64_t)) {
        size_t last = r->in.size - sizeof(uint64_t);
        return bytes_get_u64(r->in.data + last) >> (r->at - last * 8);
    }
    uint64_t word = 0;
    for (size_t i = r->in.size; i > first; i--) {
        word = word << 8 | r->in.data[i - 1];
    }
    return word >> (r->at % 8);
}

static inline uint64_t bits_get(struct bit_reader *r, unsigned width)
{
    uint64_t v = bits_peek(r);
    if (width > BITS_PEEKED) {
        v |= bits_peek(&(struct bit_reader){r->in, r->at + 32}) << 32;
    }
    r->at += width;
    return v & bits_mask(width);
}

static inline uint64_t bits_get_number(struct bit_reader *r)
{
    uint64_t head = bits_peek(r);
    r->at++;
    if ((head & 1) == 0) {
        return 0;
    }
    unsigned below = (unsigned)(head >> 1) % 64;
    r->at += BITS_OF_WIDTH;
    return UINT64_C(1) << below | bits_get(r, below);
}

/* Returns whether the reader has consumed exactly the input, apart from padding in the last
 * byte. */
static inline bool bits_done(const struct bit_reader *r)
{
    return (r->at + 7) / 8 == r->in.size;
}

#endif
