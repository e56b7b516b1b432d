/* SPDX-License-Identifier: Apache-2.0 */
/* TLS for one connection, without I/O. The owner feeds it the bytes that arrive, and sends the
 * bytes that tls_session_write() gives.
 *
 *   accept, connect ──► handshake ... ──► read, write ... ──► finish, write ──► close
 *
 * Any call may leave bytes to send, such as the alert that explains a failure. An empty write
 * returns just those bytes. A failure is final.
 *
 * Between nodes (TLS_PEER), both sides must show a node's certificate. With TLS_GRPC_LOGIN, a client
 * may show a certificate, which must then be valid. Other clients show none. The
 * connecting side verifies the host name. A session belongs to one thread at a time. */
#ifndef TIDEMARK_RPC_TLS_SESSION_H
#define TIDEMARK_RPC_TLS_SESSION_H

#include "base/bytes.h"
#include "rpc/tls_context.h"

enum {
    TLS_HANDSHAKE_SIZE_MAX = 64 * 1024, /* limit of the input before the handshake completes */
    TLS_RECORD_SIZE_MAX = 16 * 1024,    /* plaintext bytes in one record */
};

enum tls_protocol { TLS_PEER, TLS_GRPC, TLS_HTTP, TLS_SQL, TLS_GRPC_LOGIN };

enum tls_result {
    TLS_DONE,
    TLS_MORE,   /* all input is used, and more is needed */
    TLS_CLOSED, /* the other side sends no more */
    TLS_FAILED,
};

struct tls_session;

struct tls_session *tls_session_accept(struct tls_context *c, enum tls_protocol protocol);
struct tls_session *tls_session_connect(struct tls_context *c, enum tls_protocol protocol,
                                        const char *host);
void tls_session_close(struct tls_session *s); /* accepts NULL */

/* Borrows 'input' until a call returns another result than TLS_DONE. */
void tls_session_feed(struct tls_session *s, struct bytes input);
/* Advances the handshake. It never returns TLS_CLOSED. After TLS_DONE, the rest of the input is for
 * tls_session_read(). */
enum tls_result tls_session_handshake(struct tls_session *s);
/* Decrypts input into 'dst'. After TLS_DONE, *size is at least 1. */
enum tls_result tls_session_read(struct tls_session *s, uint8_t *dst, size_t capacity,
                                 size_t *size);
/* Appends the pending TLS output to 'out', followed by 'plain', encrypted. Returns false on
 * failure. */
bool tls_session_write(struct tls_session *s, struct bytes plain, struct buf *out);
/* Queues a close_notify alert, which tells the peer that no more data follows. */
void tls_session_finish(struct tls_session *s);

/* After the handshake: gives the protocol version and cipher as static strings, and returns the key
 * length in bits. */
int tls_session_describe(const struct tls_session *s, const char **version, const char **cipher);
/* After the handshake: copies the common name of the other side's verified certificate. Returns
 * false unless there is exactly one, which fits and has no zero byte. */
bool tls_session_peer_name(const struct tls_session *s, char *dst, size_t capacity);
/* After the handshake: whether ALPN has selected the protocol. */
bool tls_session_has_protocol(const struct tls_session *s);
/* After the handshake: appends the hash of this side's certificate, for tls-server-end-point. It
 * appends nothing if the certificate's signature has no hash function, as with Ed25519. */
void tls_session_put_end_point(const struct tls_session *s, struct buf *out);
/* Returns the text of the session's failure, valid until it is closed, or NULL if it has not
 * failed. */
const char *tls_session_failure(const struct tls_session *s);

/* Whether a connection that begins with these bytes uses TLS: TLS_DONE for yes, TLS_FAILED for
 * no, TLS_MORE if they are too few. No plain protocol of a node begins like TLS. */
enum tls_result tls_session_detect(struct bytes first);

#endif
