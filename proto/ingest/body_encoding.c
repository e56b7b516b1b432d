/* SPDX-License-Identifier: Apache-2.0 */
/* Snappy and zstd through their libraries, within a size limit. */
#include "proto/ingest/body_encoding.h"

#include <snappy-c.h>
#include <zstd.h>

#include "base/check.h"

enum {
    RATIO_MAX = 22, /* Snappy's highest compression ratio: a 3-byte copy element yields 64 bytes */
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

static enum err_code unpack_snappy(struct bytes body, size_t size_max, struct buf *out,
                                   struct err *e)
{
    const char *block = (const char *)body.data;
    size_t size = 0;
    bool is_valid = snappy_uncompressed_length(block, body.size, &size) == SNAPPY_OK;
    if (is_valid && size > size_max) {
        return refuse_size(size_max, e);
    }
    /* The ratio keeps a few bytes from claiming much memory. */
    is_valid =
        is_valid && size <= body.size * RATIO_MAX &&
        snappy_uncompress(block, body.size, (char *)buf_extend(out, size + 1), &size) == SNAPPY_OK;
    out->size = is_valid ? size : 0;
    return is_valid ? ERR_OK : err_set(e, ERR_INVALID, "the body is not a valid Snappy block");
}

void body_encoding_put_snappy(struct buf *out, struct bytes plain)
{
    CHECK(plain.size <= UINT32_MAX);
    size_t size = snappy_max_compressed_length(plain.size);
    buf_reserve(out, size);
    snappy_status status =
        snappy_compress((const char *)plain.data, plain.size, (char *)out->data + out->size, &size);
    CHECK(status == SNAPPY_OK);
    out->size += size;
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
