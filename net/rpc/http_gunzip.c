/* SPDX-License-Identifier: Apache-2.0 */
/* Streaming gzip decompression with zlib, with a limit on the output size. */
#include "rpc/http_gunzip.h"

#define ZLIB_CONST /* makes zlib's input pointer const */
#include <zlib.h>

#include "base/check.h"
#include "base/mem.h"

enum {
    ONLY_GZIP = 16, /* added to zlib's windowBits to accept only a gzip header */
    STEP_SIZE = 16 * 1024,
};

struct http_gunzip {
    z_stream stream;
    bool is_whole; /* the input so far ends exactly at the end of a gzip member */
};

static void *take_memory(void *context, unsigned count, unsigned size)
{
    (void)context;
    return mem_array(count, size);
}

static void give_memory(void *context, void *p)
{
    (void)context;
    mem_free(p);
}

struct http_gunzip *http_gunzip_open(void)
{
    struct http_gunzip *z = mem_zalloc(sizeof *z);
    z->stream.zalloc = take_memory;
    z->stream.zfree = give_memory;
    int status = inflateInit2(&z->stream, MAX_WBITS + ONLY_GZIP);
    CHECK(status == Z_OK);
    return z;
}

/* Calls inflate() once. It may write one byte beyond size_max, which reveals that the limit is
 * exceeded. */
static enum err_code step(struct http_gunzip *z, size_t size_max, struct buf *out)
{
    size_t room = size_max + 1 - out->size;
    room = room < STEP_SIZE ? room : STEP_SIZE;
    buf_reserve(out, room);
    z->stream.next_out = out->data + out->size;
    z->stream.avail_out = (unsigned)room;
    z->is_whole = false;
    int status = inflate(&z->stream, Z_NO_FLUSH);
    out->size += room - z->stream.avail_out;
    if (out->size > size_max) {
        return ERR_FULL;
    }
    if (status == Z_STREAM_END) {
        z->is_whole = true;
        status = inflateReset(&z->stream);
    }
    /* Z_BUF_ERROR with no input left only means that zlib needs more input. */
    return status == Z_OK || (status == Z_BUF_ERROR && z->stream.avail_in == 0) ? ERR_OK
                                                                                : ERR_CORRUPT;
}

enum err_code http_gunzip_take(struct http_gunzip *z, struct bytes input, size_t size_max,
                               struct buf *out)
{
    CHECK(out->size <= size_max);
    CHECK(input.size <= UINT32_MAX);
    z->stream.next_in = input.data;
    z->stream.avail_in = (unsigned)input.size;
    enum err_code code = ERR_OK;
    bool more = input.size > 0;
    while (more && code == ERR_OK) {
        code = step(z, size_max, out);
        /* If the output buffer filled up, zlib may have more output even though all input is
         * consumed. */
        more = z->stream.avail_in > 0 || (z->stream.avail_out == 0 && !z->is_whole);
    }
    return code;
}

bool http_gunzip_is_whole(const struct http_gunzip *z)
{
    return z->is_whole;
}

void http_gunzip_close(struct http_gunzip *z)
{
    if (z != NULL) {
        (void)inflateEnd(&z->stream);
        mem_free(z);
    }
}
