/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the certificates of a CA, of nodes and of logins (tls_context.h), in memory and in PEM format.
 *
 * Keys are ECDSA P-256. A certificate is valid from an hour ago, because clocks differ. */
#ifndef TIDEMARK_RPC_TLS_ISSUE_H
#define TIDEMARK_RPC_TLS_ISSUE_H

#include "base/bytes.h"

enum { TLS_HOSTS_MAX = 100 };

struct tls_pair {
    struct buf certificate;
    struct buf key;
};

/* Creates a self-signed CA. *out must be empty, and the caller owns it. */
MUST_CHECK enum err_code tls_issue_ca(unsigned days, struct tls_pair *out, struct err *e);
/* Creates a node certificate for 'hosts', a comma-separated list of names and IP addresses. If 'ca'
 * has several certificates, the one that matches its key signs. ERR_INVALID: a host is malformed.
 * ERR_CORRUPT: the CA cannot sign. */
MUST_CHECK enum err_code tls_issue_node(const struct tls_pair *ca, const char *hosts, unsigned days,
                                        struct tls_pair *out, struct err *e);
/* Creates a certificate that logs in as 'user', and is no node's. ERR_INVALID: a certificate cannot
 * hold that name. */
MUST_CHECK enum err_code tls_issue_client(const struct tls_pair *ca, const char *user,
                                          unsigned days, struct tls_pair *out, struct err *e);
/* Appends the hosts of the certificate 'old' that 'renewed' does not cover, with commas between
 * them. It appends nothing if either text is not a certificate. */
void tls_list_dropped_hosts(const struct buf *old, const struct buf *renewed, struct buf *out);
/* Wipes the private key and frees both buffers. */
void tls_pair_deinit(struct tls_pair *p);

#endif
