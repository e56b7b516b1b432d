/* SPDX-License-Identifier: Apache-2.0 */
/* Helpers around nghttp2 that the gRPC server and client share. */
#ifndef TIDEMARK_RPC_H2_H
#define TIDEMARK_RPC_H2_H

#include <nghttp2/nghttp2.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

enum {
    /* The receive windows of HTTP/2 flow control. A connection's window is larger so that one slow
     * stream does not stop the others. */
    H2_STREAM_WINDOW_SIZE = 1024 * 1024,
    H2_CONNECTION_WINDOW_SIZE = 16 * 1024 * 1024,
};

/* Returns an allocator for nghttp2 that uses base/mem.h. */
nghttp2_mem *h2_mem(void);

/* These make a header field that borrows its name and value. With h2_literal(), nghttp2 does not
 * copy them. */
nghttp2_nv h2_field(const char *name, struct bytes value);
nghttp2_nv h2_literal(const char *name, const char *value);

static inline bool h2_is(const uint8_t *text, size_t size, const char *literal)
{
    return size == strlen(literal) && memcmp(text, literal, size) == 0;
}

/* Whether a content type is "application/grpc", optionally followed by '+' or ';' and more. */
bool h2_is_grpc_content(struct bytes value);

/* Appends a name and a value, each NUL-terminated. Calls store their metadata and trailers this
 * way. */
void h2_pairs_put(struct buf *pairs, struct bytes name, struct bytes value);
/* First value of that name, or NULL. */
const char *h2_pairs_find(const struct buf *pairs, const char *name);

/* A token bucket that allows 'burst' events at once and refills at 'per_second'. */
struct h2_allowance {
    uint64_t burst;
    uint64_t per_second;
    uint64_t used_milli; /* tokens used, in thousandths of an event */
    uint64_t last_ms;
};

/* Counts an event. Returns false if it exceeds the rate limit. */
bool h2_allowance_use(struct h2_allowance *a, uint64_t now_ms);

#endif
