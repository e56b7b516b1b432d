/* SPDX-License-Identifier: Apache-2.0 */
/* Loads the certificates of --certs-dir and --server-certs-dir, reloads them when their files
 * change, and logs what an operator must know about them.
 *
 * The files are polled, because that also works behind Kubernetes' symbolic links and on network
 * file systems. They are loaded once they have stayed the same between two polls, so a pair that
 * is being written is rarely read. After a failure the node keeps its certificates and tries
 * again, because a certificate may merely not be valid yet. Loop thread only. */
#ifndef TIDEMARK_NODE_HOST_HOST_TLS_H
#define TIDEMARK_NODE_HOST_HOST_TLS_H

#include "node/config/config.h"
#include "rpc/tls_context.h"

enum { HOST_TLS_POLL_MS = 500, HOST_TLS_RETRY_MS = 30000 };

struct host_tls;
struct job;

/* Borrows the arguments. The caller owns *out, which is NULL without --certs-dir. All other
 * functions accept NULL. */
MUST_CHECK enum err_code host_tls_open(const struct config *config, const struct log *log,
                                       struct io *io, struct host_tls **out, struct err *e);
void host_tls_close(struct host_tls *t); /* the polling job must not be in flight */
struct tls_context *host_tls_context(const struct host_tls *t);

/* Call it a few times a second, and submit the job that it returns, if any. */
struct job *host_tls_tick(struct host_tls *t, uint64_t now_ms);
void host_tls_reload(struct host_tls *t); /* for SIGHUP */
/* The node is about to connect to peers. Logs an error if its certificate does not allow that. */
void host_tls_expect_peers(struct host_tls *t);

#endif
