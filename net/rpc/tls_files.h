/* SPDX-License-Identifier: Apache-2.0 */
/* Reads PEM files into OpenSSL's contexts, for tls_context.h.
 *
 * A directory holds a certificate, followed by those of any intermediate CAs, and its key without
 * a passphrase. The first of these pairs whose certificate exists is used:
 *
 *   node.crt, node.key            made by 'tidemark cert create'
 *   tls.crt, tls.key              cert-manager and Kubernetes
 *   server.crt, server.key        PostgreSQL
 *   fullchain.pem, privkey.pem    certbot
 *
 * A node's certificate also needs ca.crt, with the CAs that the node trusts. They also sign the
 * certificates of logins, unless client-ca.crt has other CAs for those. Every failure is
 * ERR_INVALID and names the file. Any thread. */
#ifndef TIDEMARK_RPC_TLS_FILES_H
#define TIDEMARK_RPC_TLS_FILES_H

#include "rpc/tls_context.h"

struct ssl_ctx_st;

enum tls_files_use {
    TLS_FILES_NODE,   /* requires a node certificate */
    TLS_FILES_SERVER, /* any server's certificate; it is loaded without CAs, so it admits no peer */
    TLS_FILES_EITHER, /* loads a node certificate as such, and any other as a server certificate */
};

struct tls_files {
    struct ssl_ctx_st *ssl; /* owned */
    struct ssl_ctx_st
        *logins; /* owned; has the CAs of client-ca.crt; NULL: there is no such file */
    bool of_node;
    struct tls_validity own;
    struct tls_validity ca;  /* for a node certificate: the CA in its chain that expires first */
    const char *exposed_key; /* the name of the key's file, if every user may read it */
};

/* The caller owns out->ssl and out->logins. */
MUST_CHECK enum err_code tls_files_load(const char *dir, enum tls_files_use use,
                                        struct tls_files *out, struct err *e);
/* A client's context that trusts the CAs in 'ca_file', or none for NULL. The caller owns *out. */
MUST_CHECK enum err_code tls_files_load_client(const char *ca_file, struct ssl_ctx_st **out,
                                               struct err *e);
/* A number that changes when a file that tls_files_load() may read is created, written, replaced
 * or removed, also behind a symbolic link. */
uint64_t tls_files_stamp(const char *dir);

#endif
