/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when a certificate expires soon, for the log, the status and the metrics.
 *
 * A certificate expires soon in the last quarter of its life, but at least 14 days and at most 30
 * days before its end. certbot and cert-manager renew after two thirds of the life, so a renewal
 * that works causes no warning. Any thread. */
#ifndef TIDEMARK_NODE_ACCESS_CERTIFICATE_EXPIRY_H
#define TIDEMARK_NODE_ACCESS_CERTIFICATE_EXPIRY_H

#include "rpc/tls_context.h"

enum certificate_state { CERTIFICATE_VALID, CERTIFICATE_EXPIRING, CERTIFICATE_EXPIRED };

struct certificate_expiry {
    enum certificate_state state;
    char text[200]; /* a message for the operator; "" if the certificate is valid */
};

const char *certificate_name(enum tls_certificate which); /* the certificate's label in metrics */
enum certificate_state certificate_state_of(struct tls_validity v, int64_t now_s);
/* Describes the earliest expiry among the certificates that have expired or expire soon. */
struct certificate_expiry certificate_expiry_of(const struct tls_node_facts *facts, int64_t now_s);

#endif
