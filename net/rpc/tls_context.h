/* SPDX-License-Identifier: Apache-2.0 */
/* The certificates of a node or of a client, from which TLS sessions are made (tls_session.h).
 *
 * tls_files.h lists the files of a node's directory.
 *
 * A certificate is a node's only if its common name is TLS_NODE_NAME and its extended key usage
 * lists both serverAuth and clientAuth. So a CA may also sign certificates for other purposes.
 *
 * A second directory may hold a server certificate from any CA. Peers never see it. A client gets
 * it, unless the client asks for a host name (SNI) that only the node's certificate lists.
 *
 * One thread opens, reloads and closes a context. Any thread may make sessions from it. */
#ifndef TIDEMARK_RPC_TLS_CONTEXT_H
#define TIDEMARK_RPC_TLS_CONTEXT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define TLS_NODE_NAME "tidemark-node"
#define TLS_CA_FILE "ca.crt"
#define TLS_CLIENT_CA_FILE "client-ca.crt"
#define TLS_NODE_FILE "node.crt"
#define TLS_NODE_KEY_FILE "node.key"

struct ssl_st;
struct tls_context;
struct x509_st;

enum tls_certificate { TLS_NODE, TLS_CA, TLS_SERVER, TLS_CERTIFICATE_COUNT };

/* A certificate's validity period in Unix seconds. Both are 0 if there is no such certificate. */
struct tls_validity {
    int64_t start_s, expiry_s;
};

struct tls_node_facts {
    /* TLS_CA is the first to expire of the CAs that have signed the node's certificate. */
    struct tls_validity validities[TLS_CERTIFICATE_COUNT];
    bool serves_peers; /* the context has a node certificate, which peers require */
    /* The names of key files that every user of the machine may read; NULL: none. */
    const char *exposed_key, *exposed_server_key;
};

struct tls_node_options {
    const char *dir;
    const char *server_dir; /* NULL or "": none */
    bool required;          /* connections without TLS are refused */
    bool standalone;        /* 'dir' may hold any server's certificate instead of a node's */
};

/* Makes OpenSSL allocate through base/mem.h, so that a node without memory stops instead of
 * failing every connection. A program calls it before any other use of OpenSSL. */
void tls_share_allocator(void);

/* ERR_INVALID: a file cannot be used, or other nodes with the same CA would reject the
 * certificate. The caller owns *out. */
MUST_CHECK enum err_code tls_context_open(const struct tls_node_options *options,
                                          struct tls_context **out, struct err *e);
/* Like tls_context_open(), for a cluster member without a separate server certificate. */
MUST_CHECK enum err_code tls_context_open_node(const char *dir, bool required,
                                               struct tls_context **out, struct err *e);
/* With 'ca_file' NULL, the client accepts any server, and must send it nothing secret. */
MUST_CHECK enum err_code tls_context_open_client(const char *ca_file, struct tls_context **out,
                                                 struct err *e);
void tls_context_close(struct tls_context *c); /* accepts NULL */

/* Reads a node's files again, for new sessions. A directory that fails keeps its previous
 * certificates, and does not hold back the other directory. */
MUST_CHECK enum err_code tls_context_reload(struct tls_context *c, struct err *e);

bool tls_context_is_required(const struct tls_context *c); /* false for NULL */
struct tls_node_facts tls_context_facts(const struct tls_context *c);
/* Whether the node's certificate is valid for that name or IP address. */
bool tls_context_covers(const struct tls_context *c, const char *host);
/* Like tls_context_covers(), for the certificate that a client gets when it connects to 'host'. */
bool tls_context_covers_for_clients(const struct tls_context *c, const char *host);

/* For tls_session. The caller owns the result, and sets its app data to the name of the protocol
 * that ALPN is to select. */
struct ssl_st *tls_context_new_ssl(struct tls_context *c, bool for_peer);
/* Makes the session verify its client with the CAs for logins (tls_files.h). */
void tls_context_trust_logins(struct tls_context *c, struct ssl_st *ssl);
bool tls_certificate_is_of_node(struct x509_st *certificate);
/* Describes the oldest error that OpenSSL has queued for this thread, and empties the queue. */
const char *tls_take_error(void);

#endif
