/* SPDX-License-Identifier: Apache-2.0 */
/* Implements Snappy's block format in both directions, and decompresses zstd bodies within a size
 * limit. */
#include "proto/ingest/body_encoding.h"

#include <zstd.h>

#include "base/check.h"

enum { LITERAL, COPY_1, COPY_2, COPY_4 };

enum {
    COPY_SIZE_MIN = 4,
    COPY_SIZE_MAX = 64,
    RATIO_MAX = 22, /* Snappy's highest compression ratio: a 3-byte copy element yields 64 bytes */
    SHORT_LITERAL_SIZE_MAX = 60,
    /* Short pieces are copied in chunks of this size, so the output buffer needs that much
     * slack. */
    STEP = 16,
    HASH_BITS = 12,
    ZSTD_PIECE_SIZE = 128 * 1024,
    ZSTD_WINDOW_BITS_MAX = 25,
};

static enum err_code refuse_size(size_t size_max, struct err *e)
{
    return err_set(e, ERR_RANGE,
                   "the body has more than %zu bytes when it is unpacked: send smaller batches",
                   size_max);
}

/* --- Snappy --- */

struct unpacking {
    const uint8_t *in, *in_end;
    uint8_t *start, *out, *out_end;
};

static inline bool take_number(struct unpacking *u, size_t size, size_t *number)
{
    if ((size_t)(u->in_end - u->in) < size) {
        return false;
    }
    *number = 0;
    for (size_t i = 0; i < size; i++) {
        *number |= (size_t)*u->in++ << (8 * i);
    }
    return true;
}

static inline bool take_literal(struct unpacking *u, size_t code)
{
    if (code >= SHORT_LITERAL_SIZE_MAX &&
        !take_number(u, code - SHORT_LITERAL_SIZE_MAX + 1, &code)) {
        return false;
    }
    size_t left = (size_t)(u->in_end - u->in);
    if (code >= left || code >= (size_t)(u->out_end - u->out)) {
        return false;
    }
    if (code < STEP && left >= STEP) {
        memcpy(u->out, u->in, STEP);
    } else {
        memcpy(u->out, u->in, code + 1);
    }
    u->in += code + 1;
    u->out += code + 1;
    return true;
}

static inline bool copy(struct unpacking *u, size_t distance, size_t size)
{
    uint8_t *to = u->out;
    if (distance == 0 || distance > (size_t)(to - u->start) || size > (size_t)(u->out_end - to)) {
        return false;
    }
    const uint8_t *from = to - distance;
    u->out += size;
    if (distance >= COPY_SIZE_MAX) {
        memcpy(to, from, COPY_SIZE_MAX);
        return true;
    }
    for (size_t i = 0; distance >= STEP && i < size; i += STEP) {
        memcpy(to + i, from + i, STEP);
    }
    for (size_t i = 0; distance < STEP && i < size; i++) {
        to[i] = from[i];
    }
    return true;
}

static inline bool take_element(struct unpacking *u)
{
    size_t tag = *u->in++;
    size_t distance = 0;
    switch (tag & 3) {
    case LITERAL:
        return take_literal(u, tag >> 2);
    case COPY_1:
        return take_number(u, 1, &distance) &&
               copy(u, distance | (tag >> 5) << 8, COPY_SIZE_MIN + (tag >> 2 & 7));
    case COPY_2:
        return take_number(u, 2, &distance) && copy(u, distance, 1 + (tag >> 2));
    default:
        return take_number(u, 4, &distance) && copy(u, distance, 1 + (tag >> 2));
    }
}

static enum err_code unpack_snappy(struct bytes body, size_t size_max, struct buf *out,
                                   struct err *e)
{
    struct cursor c = cursor_of(body);
    uint64_t size = cursor_varint(&c);
    if (!c.bad && size > size_max) {
        return refuse_size(size_max, e);
    }
    bool is_valid = !c.bad && size <= (uint64_t)c.size * RATIO_MAX;
    if (is_valid) {
        uint8_t *start = buf_extend(out, (size_t)size + COPY_SIZE_MAX);
        struct unpacking u = {c.data, c.data + c.size, start, start, start + size};
        while (is_valid && u.in < u.in_end) {
            is_valid = take_element(&u);
        }
        is_valid = is_valid && u.out == u.out_end;
    }
    out->size = is_valid ? (size_t)size : 0;
    return is_valid ? ERR_OK : err_set(e, ERR_INVALID, "the body is not a valid Snappy block");
}

static void put_literal(struct buf *out, const uint8_t *data, size_t size)
{
    if (size > SHORT_LITERAL_SIZE_MAX) {
        buf_put_u8(out, (SHORT_LITERAL_SIZE_MAX + 3) << 2 | LITERAL);
        buf_put_u32(out, (uint32_t)(size - 1));
    } else if (size > 0) {
        buf_put_u8(out, (uint8_t)((size - 1) << 2 | LITERAL));
    }
    if (size > 0) {
        buf_put(out, data, size);
    }
}

void body_encoding_put_snappy(struct buf *out, struct bytes plain)
{
    CHECK(plain.size <= UINT32_MAX);
    /* For each hash of four bytes, the offset at which they last occurred. */
    uint32_t seen[1 << HASH_BITS] = {0};
    const uint8_t *p = plain.data;
    size_t done = 0;
    buf_put_varint(out, plain.size);
    for (size_t at = 1; at + COPY_SIZE_MIN <= plain.size;) {
        uint32_t *slot =
            &seen[(bytes_get_u32(p + at) * UINT64_C(0x9e3779b1) & UINT32_MAX) >> (32 - HASH_BITS)];
        size_t from = *slot;
        size_t size = 0;
        *slot = (uint32_t)at;
        while (size < COPY_SIZE_MAX && at + size < plain.size && p[from + size] == p[at + size]) {
            size++;
        }
        if (size < COPY_SIZE_MIN || at - from > UINT16_MAX) {
            at++;
            continue;
        }
        put_literal(out, p + done, at - done);
        buf_put_u8(out, (uint8_t)((size - 1) << 2 | COPY_2));
        buf_put_u16(out, (uint16_t)(at - from));
        at += size;
        done = at;
    }
    if (done < plain.size) {
        put_literal(out, p + done, plain.size - done);
    }
}

/* --- zstd, whose frames need not state their size --- */

static enum err_code unpack_zstd(struct bytes body, size_t size_max, struct buf *out, struct err *e)
{
    ZSTD_DCtx *context = ZSTD_createDCtx();
    if (context == NULL) {
        return err_set(e, ERR_FULL, "there is no memory to unpack the body: retry");
    }
    (void)ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, ZSTD_WINDOW_BITS_MAX);
    ZSTD_inBuffer in = {body.data, body.size, 0};
    size_t result = 0;
    bool goes_on = true;
    while (goes_on && out->size <= size_max) {
        ZSTD_outBuffer piece = {buf_extend(out, ZSTD_PIECE_SIZE), ZSTD_PIECE_SIZE, 0};
        result = ZSTD_decompressStream(context, &piece, &in);
        out->size -= piece.size - piece.pos;
        goes_on = ZSTD_isError(result) == 0 &&
                  (in.pos < in.size || (result > 0 && piece.pos == piece.size));
    }
    (void)ZSTD_freeDCtx(context);
    if (out->size > size_max) {
        return refuse_size(size_max, e);
    }
    return result == 0 ? ERR_OK : err_set(e, ERR_INVALID, "the body is not valid zstd");
}

enum err_code body_encoding_unpack(enum body_encoding encoding, struct bytes body, size_t size_max,
                                   struct buf *out, struct err *e)
{
    CHECK(encoding != BODY_PLAIN);
    buf_reset(out);
    return encoding == BODY_SNAPPY ? unpack_snappy(body, size_max, out, e)
                                   : unpack_zstd(body, size_max, out, e);
}
