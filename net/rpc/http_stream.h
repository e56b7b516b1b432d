/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the start of a response in pieces, while another thread is still producing it.
 *
 *   open ──► write ── wait ── write ... ──► http_request_answer()
 *
 * The first piece sends the status 200 and the headers. The answer then only adds its body as the
 * last piece. The response has no length and ends with the connection, so its format must show
 * whether it is complete. If no piece was written, the answer is an ordinary one.
 *
 * The request owns the stream. The other thread must have stopped using it before the answer. */
#ifndef TIDEMARK_RPC_HTTP_STREAM_H
#define TIDEMARK_RPC_HTTP_STREAM_H

#include "rpc/http_server.h"

struct http_stream;

/* Call it on the loop's thread. The request must not be cancelled. 'type' is the static content
 * type. */
struct http_stream *http_stream_open(struct http_request *r, const char *type);

/* --- for the producer thread --- */

enum http_stream_state {
    HTTP_STREAM_READY, /* the connection has taken all pieces */
    HTTP_STREAM_BUSY,
    HTTP_STREAM_LOST, /* the request is cancelled */
};

/* Copies the piece. A writer that waits for READY before each piece keeps at most two in memory. */
void http_stream_write(struct http_stream *s, struct bytes piece);
/* Waits until the connection has taken all pieces. May return HTTP_STREAM_BUSY before the
 * timeout. */
enum http_stream_state http_stream_wait(struct http_stream *s, uint64_t timeout_ms);

#endif
