/* SPDX-License-Identifier: Apache-2.0 */
/* Parquet's integer encoders: bit packing, the RLE and bit-packing hybrid, and
 * DELTA_BINARY_PACKED. */
#include "parquet/parquet_packing.h"

#include "base/check.h"
#include "parquet/thrift_writer.h"

enum { GROUP_COUNT = 8, RUN_COUNT_MIN = 16, BLOCK_COUNT = 128, MINIBLOCK_COUNT = 32 };

unsigned parquet_width_of(uint64_t value)
{
    return value == 0 ? 0 : 64 - (unsigned)__builtin_clzll(value);
}

void parquet_pack_bits(struct parquet_words words, unsigned width, struct buf *out)
{
    if (width == 0 || words.count == 0) {
        return;
    }
    size_t size = ((words.count * width) + 7) / 8;
    buf_reserve(out, size + sizeof(uint64_t));
    uint8_t *at = out->data + out->size;
    uint64_t pending = 0;
    unsigned used = 0; /* number of bits in 'pending' */
    for (size_t i = 0; i < words.count; i++) {
        pending |= words.items[i] << used;
        used += width;
        if (used >= 64) {
            bytes_put_u64(at, pending);
            at += sizeof pending;
            used -= 64;
            pending = used > 0 ? words.items[i] >> (width - used) : 0;
        }
    }
    bytes_put_u64(at, pending);
    out->size += size;
}

/* --- runs --- */

void parquet_pack_run(uint64_t word, size_t count, unsigned width, struct buf *out)
{
    buf_put_varint(out, (uint64_t)count << 1);
    for (unsigned shift = 0; shift < width; shift += 8) {
        buf_put_u8(out, (uint8_t)(word >> shift));
    }
}

static void pack_groups(struct parquet_words words, unsigned width, struct buf *out)
{
    size_t groups = (words.count + GROUP_COUNT - 1) / GROUP_COUNT;
    if (groups == 0) {
        return;
    }
    buf_put_varint(out, (uint64_t)groups << 1 | 1);
    size_t end = out->size + (groups * width);
    parquet_pack_bits(words, width, out);
    buf_put_zeros(out, end - out->size);
}

/* Only the last bit-packed group may be padded, so a run can begin only after a full group of 8. */
void parquet_pack_runs(struct parquet_words words, unsigned width, struct buf *out)
{
    CHECK(width >= 1);
    CHECK(width <= 32);
    size_t done = 0;
    for (size_t at = 0; at < words.count;) {
        size_t end = at + 1;
        while (end < words.count && words.items[end] == words.items[at]) {
            end++;
        }
        if (end - at < RUN_COUNT_MIN) {
            at += GROUP_COUNT;
            continue;
        }
        pack_groups((struct parquet_words){words.items + done, at - done}, width, out);
        parquet_pack_run(words.items[at], end - at, width, out);
        at = done = end;
    }
    if (done < words.count) {
        pack_groups((struct parquet_words){words.items + done, words.count - done}, width, out);
    }
}

/* --- deltas --- */

/* Packs the differences between count + 1 words. */
static void pack_block(const uint64_t *words, size_t count, unsigned width, struct buf *out)
{
    uint64_t deltas[BLOCK_COUNT] = {0};
    int64_t least = INT64_MAX;
    for (size_t i = 0; i < count; i++) {
        uint64_t delta = words[i + 1] - words[i];
        deltas[i] = width == 32 ? (uint64_t)(int64_t)(int32_t)delta : delta;
        least = (int64_t)deltas[i] < least ? (int64_t)deltas[i] : least;
    }
    for (size_t i = 0; i < count; i++) {
        deltas[i] -= (uint64_t)least;
    }
    buf_put_varint(out, thrift_zigzag(least));
    size_t widths_at = out->size;
    buf_put_zeros(out, BLOCK_COUNT / MINIBLOCK_COUNT);
    for (size_t first = 0; first < count; first += MINIBLOCK_COUNT) {
        uint64_t bits = 0;
        for (size_t i = first; i < first + MINIBLOCK_COUNT; i++) {
            bits |= deltas[i];
        }
        unsigned needed = parquet_width_of(bits);
        out->data[widths_at++] = (uint8_t)needed;
        parquet_pack_bits((struct parquet_words){deltas + first, MINIBLOCK_COUNT}, needed, out);
    }
}

void parquet_pack_deltas(struct parquet_words words, unsigned width, struct buf *out)
{
    CHECK(words.count > 0);
    CHECK(width == 32 || width == 64);
    buf_put_varint(out, BLOCK_COUNT);
    buf_put_varint(out, BLOCK_COUNT / MINIBLOCK_COUNT);
    buf_put_varint(out, words.count);
    buf_put_varint(out, thrift_zigzag((int64_t)words.items[0]));
    for (size_t at = 0; at + 1 < words.count; at += BLOCK_COUNT) {
        size_t left = words.count - 1 - at;
        pack_block(words.items + at, left < BLOCK_COUNT ? left : BLOCK_COUNT, width, out);
    }
}
