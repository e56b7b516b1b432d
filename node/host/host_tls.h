/* SPDX-License-Identifier: Apache-2.0 */
/* Loads the certificates of --certs-dir, and logs what an operator must know about them. */
#ifndef TIDEMARK_NODE_HOST_HOST_TLS_H
#define TIDEMARK_NODE_HOST_HOST_TLS_H

#include "node/config/config.h"
#include "rpc/tls_context.h"

/* The caller owns *out, which is NULL without --certs-dir. */
MUST_CHECK enum err_code host_tls_open(const struct config *config, const struct log *log,
                                       struct tls_context **out, struct err *e);
/* For SIGHUP. After a failure, which is logged, the node keeps its certificates. */
void host_tls_reload(struct tls_context *tls, const struct config *config, const struct log *log);

#endif
