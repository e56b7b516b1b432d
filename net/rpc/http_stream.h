/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the start of a response in pieces, while another thread is still producing it.
 *
 *   open ──► write ── wait ── write ... ──► http_request_answer()
 *
 * The first piece sends the status 200 and the headers. The answer then only adds its body as the
 * last piece. The response has no length and ends with the connection, so its format must show
 * whether it is complete. If no piece was written, the answer is an ordinary one.
 *
 * The request owns the handoff. The other thread must have stopped using it before the answer. */
#ifndef TIDEMARK_RPC_HTTP_STREAM_H
#define TIDEMARK_RPC_HTTP_STREAM_H

#include "rpc/http_server.h"
#include "rpc/net_handoff.h"

/* Call it on the loop's thread. The request must not be cancelled. 'type' is the static content
 * type. */
struct net_handoff *http_stream_open(struct http_request *r, const char *type);
/* The same for a format that has no end mark. With HTTP/1.1 the response is chunked, and only an
 * answer with the status 200 completes it. If the headers are sent before the answer, begin() can
 * add some first. */
struct net_handoff *http_stream_open_chunked(struct http_request *r, const char *type,
                                             void (*begin)(void *owner), void *owner);

#endif
