/* SPDX-License-Identifier: Apache-2.0 */
/* Buffered, blocking I/O of PostgreSQL's messages (pg_message.h) on a socket, for both sides.
 * All reads and writes of such a connection are here.
 *
 * A stream belongs to one thread. Another thread can end a read with shutdown(fd, SHUT_RD). After
 * a failure, the stream must not be used in that direction again. */
#ifndef TIDEMARK_RPC_PG_STREAM_H
#define TIDEMARK_RPC_PG_STREAM_H

#include "rpc/pg_message.h"
#include "rpc/tls_session.h"

enum {
    PG_STREAM_BUFFER_SIZE = 64 * 1024, /* the read size, and the threshold for flushing output */
    PG_STREAM_WAIT_MS = 100,           /* interval between calls of keep_waiting() */
};

struct pg_stream {
    int fd;         /* borrowed */
    struct buf out; /* the owner appends whole messages */
    struct buf in;
    size_t in_used;          /* bytes of 'in' that have been returned */
    struct tls_session *tls; /* owned; NULL: a plain connection */
    struct buf sealed_in, sealed_out;

    void *owner; /* passed to the callbacks below, which may be NULL */
    /* Called while the other side does not read. False ends the flush. */
    bool (*keep_waiting)(void *owner);
    bool watches_input; /* keep_waiting() is also called while the other side sends nothing */
    /* Called before the input buffer gets that capacity. False refuses a growth. */
    bool (*may_buffer)(void *owner, size_t capacity);
};

/* Makes the socket blocking, and turns on TCP keep-alive. */
void pg_stream_init(struct pg_stream *s, int fd);
void pg_stream_deinit(struct pg_stream *s);

/* For a server, before its first read: waits for a byte, and says whether it begins a TLS handshake.
 * A startup message cannot begin with that byte, because it would be too large. */
bool pg_stream_begins_with_tls(const struct pg_stream *s);
/* Does the TLS handshake, at once or after the server has agreed to an SSLRequest. Takes ownership
 * of 'session'. The stream must have no input. ERR_IO: it has failed, and the connection can only
 * be closed. */
MUST_CHECK enum err_code pg_stream_start_tls(struct pg_stream *s, struct tls_session *session,
                                             struct err *e);
/* For a client, before its first message: sends the SSLRequest, and does the handshake.
 * ERR_UNAVAILABLE: either has failed. With 'context' NULL it does nothing. */
MUST_CHECK enum err_code pg_stream_request_tls(struct pg_stream *s, struct tls_context *context,
                                               const char *address, struct err *e);

/* Reads the next message, which is valid until the next read. 'first': it has no type byte.
 *
 * ERR_IO: the connection has ended. ERR_INVALID: the size is impossible. ERR_RANGE: the body is
 * larger than 'size_max'. ERR_FULL: may_buffer() has refused it. After the last two, only
 * out->type and out->body.size are set, and pg_stream_skip() can pass over the message. */
MUST_CHECK enum err_code pg_stream_read(struct pg_stream *s, bool first, size_t size_max,
                                        struct pg_message *out);
MUST_CHECK bool pg_stream_skip(struct pg_stream *s, size_t size);
/* Whether bytes after the last message have been received. */
bool pg_stream_has_input(const struct pg_stream *s);
/* Sends all of 'out'. False: the connection has ended, or keep_waiting() has given up. */
bool pg_stream_flush(struct pg_stream *s);
/* Ends the output, and discards input for a short time. Closing a socket with unread input
 * resets the connection, and the other side may then lose the last message. */
void pg_stream_finish(struct pg_stream *s);

#endif
