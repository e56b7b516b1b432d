/* SPDX-License-Identifier: Apache-2.0 */
/* Huffman coding of bytes in four lanes. coded_bytes.h describes the format. */
#include "tsdb/codec/coded_bytes.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/codec/bit_stream.h"
#include "tsdb/codec/prefix_code.h"

enum {
    BYTE_VALUES = 256,
    BYTE_GROUP = 16,
    BYTE_LANES = 4,
    BYTE_LENGTH_BITS = 4,
    BYTE_TABLE_SIZE = 1 << PREFIX_LENGTH_MAX,
    CODES_PER_WORD = BITS_PEEKED / PREFIX_LENGTH_MAX,
    /* To repay the time of its decoding, a code must save a share of the bytes and so many more. */
    CODE_GAIN_SHARE = 8,
    CODE_GAIN_SIZE = 96,
};

/* The byte values that occur, in ascending order, and their codes. */
struct byte_code {
    size_t count;
    uint8_t values[BYTE_VALUES];
    uint8_t lengths[BYTE_VALUES];
    uint16_t codes[BYTE_VALUES];
};

static size_t lane_end(size_t count, size_t lane)
{
    return lane + 1 == BYTE_LANES ? count : count / BYTE_LANES * (lane + 1);
}

/* --- encoding --- */

/* Adds up several histograms, so that a run of one value does not stall on its counter. */
static void count_bytes(struct bytes plain, uint32_t *counts)
{
    uint32_t some[4][BYTE_VALUES] = {{0}};
    size_t i = 0;
    for (; i + 4 <= plain.size; i += 4) {
#pragma GCC unroll 4
        for (size_t j = 0; j < 4; j++) {
            some[j][plain.data[i + j]]++;
        }
    }
    for (; i < plain.size; i++) {
        some[0][plain.data[i]]++;
    }
    for (size_t v = 0; v < BYTE_VALUES; v++) {
        counts[v] = some[0][v] + some[1][v] + some[2][v] + some[3][v];
    }
}

/* Returns false if no code gains enough. */
static bool plan_byte_code(struct bytes plain, struct byte_code *c)
{
    uint32_t counts[BYTE_VALUES];
    uint16_t weights[BYTE_VALUES];
    count_bytes(plain, counts);
    unsigned shift = bits_width(plain.size / UINT16_MAX);
    size_t rare = plain.size / BYTE_TABLE_SIZE; /* a rarer value cannot get a longer code */
    uint64_t squares = 0;
    for (size_t v = 0; v < BYTE_VALUES; v++) {
        c->values[c->count] = (uint8_t)v;
        weights[c->count] = (uint16_t)((counts[v] > rare ? counts[v] : rare) >> shift);
        c->count += counts[v] > 0 ? 1 : 0;
        squares += (uint64_t)counts[v] * counts[v];
    }
    /* If at most one pair of bytes in 128 is equal, no code has fewer than 7 bits on average. */
    if (squares <= plain.size * plain.size / 128) {
        return false;
    }
    prefix_code_lengths(weights, c->count, c->lengths);
    bool is_complete = prefix_code_assign(c->lengths, c->count, c->codes);
    CHECK(is_complete);
    size_t bits = 0;
    for (size_t i = 0; i < c->count; i++) {
        bits += BYTE_LENGTH_BITS + (size_t)counts[c->values[i]] * c->lengths[i];
    }
    return bits / 8 + plain.size / CODE_GAIN_SHARE + CODE_GAIN_SIZE <= plain.size;
}

static void put_alphabet(struct buf *out, const struct byte_code *c)
{
    unsigned groups = 0;
    unsigned members[BYTE_VALUES / BYTE_GROUP] = {0};
    for (size_t i = 0; i < c->count; i++) {
        groups |= 1U << (c->values[i] / BYTE_GROUP);
        members[c->values[i] / BYTE_GROUP] |= 1U << (c->values[i] % BYTE_GROUP);
    }
    struct buf alphabet = {0};
    struct bit_writer w = {.out = &alphabet};
    bits_put(&w, groups, BYTE_VALUES / BYTE_GROUP);
    for (; groups != 0; groups &= groups - 1) {
        bits_put(&w, members[__builtin_ctz(groups)], BYTE_GROUP);
    }
    for (size_t i = 0; i < c->count; i++) {
        bits_put(&w, c->lengths[i], BYTE_LENGTH_BITS);
    }
    bits_flush(&w);
    buf_put_blob(out, buf_bytes(&alphabet));
    buf_deinit(&alphabet);
}

/* table[v] is code << 8 | length. Returns the lane's size, and may overwrite a word after it. */
static size_t put_lane(uint8_t *lane, struct bytes plain, const uint32_t *table)
{
    size_t size = 0;
    uint64_t bits = 0;
    unsigned count = 0;
    for (size_t i = 0; i < plain.size; i += CODES_PER_WORD) {
#pragma GCC unroll 5
        for (size_t j = 0; j < CODES_PER_WORD; j++) {
            uint32_t entry = i + j < plain.size ? table[plain.data[i + j]] : 0;
            bits |= (uint64_t)(entry >> 8) << count;
            count += entry & 0xff;
        }
        bytes_put_u64(lane + size, bits);
        size += count / 8;
        bits >>= count / 8 * 8;
        count %= 8;
    }
    return size + (count > 0 ? 1 : 0);
}

static void put_lanes(struct buf *out, struct bytes plain, const struct byte_code *c)
{
    uint32_t table[BYTE_VALUES] = {0};
    for (size_t i = 0; i < c->count; i++) {
        table[c->values[i]] = (uint32_t)c->codes[i] << 8 | c->lengths[i];
    }
    uint8_t *lanes = mem_alloc(plain.size * PREFIX_LENGTH_MAX / 8 + BYTE_LANES + sizeof(uint64_t));
    size_t total = 0;
    for (size_t i = 0, from = 0; i < BYTE_LANES; from = lane_end(plain.size, i++)) {
        const struct bytes some = {plain.data + from, lane_end(plain.size, i) - from};
        size_t size = put_lane(lanes + total, some, table);
        buf_put_varint(out, size);
        total += size;
    }
    buf_put(out, lanes, total);
    mem_free(lanes);
}

void coded_bytes_put(struct buf *out, struct bytes plain)
{
    CHECK(plain.size <= UINT32_MAX);
    struct byte_code c = {0};
    if (plain.size / 2 < CODE_GAIN_SIZE || !plan_byte_code(plain, &c)) {
        buf_put_varint(out, 2 * plain.size);
        buf_put_bytes(out, plain);
        return;
    }
    buf_put_varint(out, 2 * plain.size + 1);
    put_alphabet(out, &c);
    put_lanes(out, plain, &c);
}

/* --- decoding --- */

static bool get_alphabet(struct bytes alphabet, struct byte_code *c)
{
    struct bit_reader r = {.in = alphabet};
    uint64_t groups = bits_get(&r, BYTE_VALUES / BYTE_GROUP);
    for (; groups != 0; groups &= groups - 1) {
        for (uint64_t members = bits_get(&r, BYTE_GROUP); members != 0; members &= members - 1) {
            c->values[c->count++] =
                (uint8_t)(__builtin_ctzll(groups) * BYTE_GROUP + __builtin_ctzll(members));
        }
    }
    for (size_t i = 0; i < c->count; i++) {
        c->lengths[i] = (uint8_t)bits_get(&r, BYTE_LENGTH_BITS);
    }
    return bits_done(&r) && prefix_code_assign(c->lengths, c->count, c->codes);
}

/* Maps the next bits of a lane to value << 8 | length. The code is complete, so it fills all. */
static void fill_byte_table(const struct byte_code *c, uint16_t *table)
{
    for (size_t i = 0; i < c->count; i++) {
        uint16_t entry = (uint16_t)(c->values[i] << 8 | c->lengths[i]);
        size_t step = (size_t)1 << c->lengths[i];
        for (size_t at = c->codes[i]; at < BYTE_TABLE_SIZE; at += step) {
            table[at] = entry;
        }
    }
}

/* Decodes equally many of the 'count' bytes of each lane, for as long as whole words can be loaded.
 * Advances the bit positions 'at', and returns that number. */
static size_t get_abreast(struct bytes lanes, size_t *restrict at, const uint16_t *table,
                          uint8_t *restrict plain, size_t count)
{
    size_t done = 0;
    for (; done + CODES_PER_WORD <= count; done += CODES_PER_WORD) {
        uint64_t bits[BYTE_LANES];
#pragma GCC unroll 4
        for (size_t i = 0; i < BYTE_LANES; i++) {
            if (at[i] / 8 + sizeof(uint64_t) > lanes.size) {
                return done;
            }
            /* The highest bit moves down with the codes, and so counts their lengths. */
            bits[i] = bytes_get_u64(lanes.data + at[i] / 8) >> (at[i] % 8) | UINT64_C(1) << 63;
        }
#pragma GCC unroll 20
        for (size_t j = 0; j < (size_t)CODES_PER_WORD * BYTE_LANES; j++) {
            size_t i = j % BYTE_LANES;
            unsigned entry = table[bits[i] % BYTE_TABLE_SIZE];
            plain[i * count + done + j / BYTE_LANES] = (uint8_t)(entry >> 8);
            bits[i] >>= entry % 64;
        }
#pragma GCC unroll 4
        for (size_t i = 0; i < BYTE_LANES; i++) {
            at[i] += (size_t)__builtin_clzll(bits[i]);
        }
    }
    return done;
}

static bool get_lanes(struct cursor *in, const uint16_t *table, uint8_t *plain, size_t count)
{
    size_t at[BYTE_LANES];
    size_t ends[BYTE_LANES];
    size_t total = 0;
    for (size_t i = 0; i < BYTE_LANES; i++) {
        uint64_t size = cursor_varint(in);
        if (size > in->size) {
            return false;
        }
        at[i] = total * 8;
        total += (size_t)size;
        ends[i] = total;
    }
    struct bytes lanes = cursor_take(in, total);
    size_t done = get_abreast(lanes, at, table, plain, count / BYTE_LANES);
    bool good = !in->bad;
    for (size_t i = 0; i < BYTE_LANES && good; i++) {
        struct bit_reader r = {{lanes.data, ends[i]}, at[i]};
        for (size_t j = count / BYTE_LANES * i + done; j < lane_end(count, i); j++) {
            unsigned entry = table[bits_peek(&r) % BYTE_TABLE_SIZE];
            plain[j] = (uint8_t)(entry >> 8);
            r.at += entry & 0xff;
        }
        good = bits_done(&r);
    }
    return good;
}

bool coded_bytes_get(struct cursor *in, size_t count_max, struct buf *plain)
{
    uint64_t head = cursor_varint(in);
    size_t count = (size_t)(head / 2);
    if (count > count_max) {
        return false;
    }
    if (head % 2 == 0) {
        buf_put_bytes(plain, cursor_take(in, count));
        return !in->bad;
    }
    struct byte_code c = {0};
    if (!get_alphabet(cursor_blob(in), &c)) {
        return false;
    }
    uint16_t table[BYTE_TABLE_SIZE] = {0};
    fill_byte_table(&c, table);
    return get_lanes(in, table, buf_extend(plain, count), count);
}
