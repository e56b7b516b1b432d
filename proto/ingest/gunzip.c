/* SPDX-License-Identifier: Apache-2.0 */
/* Streaming gzip decompression with zlib, with a limit on the output size. */
#include "proto/ingest/gunzip.h"

#define ZLIB_CONST /* makes zlib's input pointer const */
#include <zlib.h>

#include "base/check.h"
#include "base/mem.h"

enum {
    ONLY_GZIP = 16, /* added to zlib's windowBits to accept only a gzip header */
    STEP_SIZE = 16 * 1024,
};

struct gunzip {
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

struct gunzip *gunzip_open(void)
{
    struct gunzip *z = mem_zalloc(sizeof *z);
    z->stream.zalloc = take_memory;
    z->stream.zfree = give_memory;
    int status = inflateInit2(&z->stream, MAX_WBITS + ONLY_GZIP);
    CHECK(status == Z_OK);
    return z;
}

enum err_code gunzip_read(struct gunzip *z, struct bytes *input, size_t size, struct buf *out,
                          struct err *e)
{
    /* zlib may have more output even though all input is consumed. */
    while (size > 0 && (input->size > 0 || !z->is_whole)) {
        unsigned space = size < STEP_SIZE ? (unsigned)size : STEP_SIZE;
        unsigned given = input->size < UINT32_MAX ? (unsigned)input->size : UINT32_MAX;
        z->stream.next_in = input->data;
        z->stream.avail_in = given;
        z->stream.next_out = buf_extend(out, space);
        z->stream.avail_out = space;
        int status = inflate(&z->stream, Z_NO_FLUSH);
        *input = bytes_of(z->stream.next_in, input->size - (given - z->stream.avail_in));
        out->size -= z->stream.avail_out;
        size -= space - z->stream.avail_out;
        z->is_whole = status == Z_STREAM_END;
        if (status == Z_BUF_ERROR) { /* zlib needs more input */
            break;
        }
        if ((z->is_whole ? inflateReset(&z->stream) : status) != Z_OK) {
            return err_set(e, ERR_INVALID, "the gzip data is corrupt: %s",
                           z->stream.msg == NULL ? "no reason given" : z->stream.msg);
        }
    }
    return ERR_OK;
}

enum err_code gunzip_take(struct gunzip *z, struct bytes input, size_t size_max, struct buf *out)
{
    CHECK(out->size <= size_max);
    /* One byte beyond the limit reveals that it is exceeded. */
    enum err_code code = gunzip_read(z, &input, size_max + 1 - out->size, out, NULL);
    if (out->size > size_max) {
        z->is_whole = false;
        return ERR_FULL;
    }
    return code == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

bool gunzip_is_whole(const struct gunzip *z)
{
    return z->is_whole;
}

void gunzip_close(struct gunzip *z)
{
    if (z != NULL) {
        (void)inflateEnd(&z->stream);
        mem_free(z);
    }
}
