/* SPDX-License-Identifier: Apache-2.0 */
/* Packs what tests send. */
#ifndef TIDEMARK_PROTO_TEST_GZIP_H
#define TIDEMARK_PROTO_TEST_GZIP_H

#define ZLIB_CONST
#include <zlib.h>

#include "base/bytes.h"
#include "testkit/test.h"

static inline void gzip_put(struct buf *out, struct bytes text)
{
    z_stream z = {0};
    REQUIRE_INT(deflateInit2(&z, 9, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
    size_t room = deflateBound(&z, text.size) + 64;
    buf_reserve(out, room);
    z.next_in = text.data;
    z.avail_in = (unsigned)text.size;
    z.next_out = out->data + out->size;
    z.avail_out = (unsigned)room;
    REQUIRE_INT(deflate(&z, Z_FINISH), Z_STREAM_END);
    out->size += z.total_out;
    (void)deflateEnd(&z);
}

#endif
