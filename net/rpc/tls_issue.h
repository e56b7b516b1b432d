/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the certificates of a CA and of nodes (tls_context.h), in memory and in PEM format.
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

/* The caller owns *out, which must be empty. */
MUST_CHECK enum err_code tls_issue_ca(unsigned days, struct tls_pair *out, struct err *e);
/* 'hosts' are names and IP addresses, separated by commas. ERR_INVALID: one of them is neither.
 * ERR_CORRUPT: the CA cannot sign. Of several certificates in 'ca', the one of its key signs. */
MUST_CHECK enum err_code tls_issue_node(const struct tls_pair *ca, const char *hosts, unsigned days,
                                        struct tls_pair *out, struct err *e);
/* Overwrites the key. */
void tls_pair_deinit(struct tls_pair *p);

#endif
