/* SPDX-License-Identifier: Apache-2.0 */
/* A blocking gRPC client for a cluster, with failover. If a node cannot serve a request, the client
 * tries the leader that the node names, or the next endpoint (endpoint_list.h). It stops at
 * success, at a permanent error (retry.h) or at the timeout.
 *
 * A call fails at once if no endpoint accepts a connection. After a timeout, the error is the last
 * response of a live node, with that node's status message.
 *
 * The client leaves a node that hangs (grpc_client.h) if the user has given another endpoint, and
 * if the call can be repeated. Otherwise it reports the hang and waits.
 *
 * For use by one thread. */
#ifndef TIDEMARK_CLI_CLIENT_CLUSTER_CLIENT_H
#define TIDEMARK_CLI_CLIENT_CLUSTER_CLIENT_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "cli/client/endpoint_list.h"
#include "rpc/grpc_blocking.h"
#include "rpc/grpc_client.h"

struct cluster;

struct cluster_options {
    const char *endpoints;     /* "a:7070,b:7070" */
    uint64_t timeout_ms;       /* limit for one call, including all retries */
    const char *authorization; /* borrowed; as in struct grpc_channel_options */
    /* Reports a node that hangs, at most once in ten seconds. May be NULL. */
    void (*on_hang)(void *owner, const char *address, bool waits);
    void *owner;
};

/* Creates the client without connecting. Returns ERR_INVALID for a malformed address. */
MUST_CHECK enum err_code cluster_open(const struct cluster_options *options, struct cluster **out,
                                      struct err *e);
void cluster_close(struct cluster *c); /* accepts NULL */
/* Makes all connections from now on with TLS. No call may be open. 'ca_file' and the errors are
 * as for tls_context_open_client(). */
MUST_CHECK enum err_code cluster_use_tls(struct cluster *c, const char *ca_file, struct err *e);
struct tls_context *cluster_tls(struct cluster *c); /* NULL without TLS */
/* Whether a node has refused a call for missing or wrong credentials. 'c' may be NULL. */
bool cluster_login_has_failed(const struct cluster *c);

enum cluster_manner {
    CLUSTER_QUICK, /* try another node if an attempt takes more than a few seconds */
    CLUSTER_SLOW,  /* one attempt may use the whole timeout */
    /* Like CLUSTER_SLOW, for a write that has the field 'repeated'. It leaves a hung node only once
     * another has accepted it with that field set, so a hang stores no row twice. */
    CLUSTER_ROWS,
    CLUSTER_RESUMED, /* a stream that its caller resumes on another node */
};

struct cluster_request {
    const char *path; /* "/tidemark.v1.Admin/ListTables" */
    struct bytes message;
    enum cluster_manner manner;
};

/* Makes a call with retries and appends the response to *answer. *ambiguous (may be NULL) is set if
 * an earlier attempt may have taken effect, so that this call itself may have caused an error such
 * as "exists already". Returns ERR_UNAVAILABLE or ERR_DEADLINE if no node could respond, and
 * otherwise the server's result. */
MUST_CHECK enum err_code cluster_call(struct cluster *c, const struct cluster_request *request,
                                      struct buf *answer, bool *ambiguous, struct err *e);
/* Like cluster_call(), but once an attempt may have taken effect, the next ones send 'repeat'. */
MUST_CHECK enum err_code cluster_call_repeating(struct cluster *c,
                                                const struct cluster_request *request,
                                                struct bytes repeat, struct buf *answer,
                                                bool *ambiguous, struct err *e);
/* Like cluster_call(), with protobuf-c messages. The caller frees *answer with
 * protobuf_c_message_free_unpacked(). */
MUST_CHECK enum err_code cluster_ask(struct cluster *c, const char *path,
                                     const ProtobufCMessage *request,
                                     const ProtobufCMessageDescriptor *answer_type,
                                     ProtobufCMessage **answer, struct err *e);
/* Replaces *session by a new one, and closes the old one unless that is 0. */
MUST_CHECK enum err_code cluster_open_session(struct cluster *c, uint64_t *session, struct err *e);
/* Sends a change that must be applied at most once. The message is prefixed with an id (field 1)
 * from a new session, so that a retry on any node gets the original response. *ambiguous is as for
 * cluster_call(). */
MUST_CHECK enum err_code cluster_ask_once(struct cluster *c, const struct cluster_request *request,
                                          const ProtobufCMessageDescriptor *answer_type,
                                          ProtobufCMessage **answer, bool *ambiguous,
                                          struct err *e);
/* Makes one attempt at the given endpoint, without retry or failover. */
MUST_CHECK enum err_code cluster_ask_one(struct cluster *c, size_t endpoint,
                                         const struct cluster_request *request,
                                         const ProtobufCMessageDescriptor *answer_type,
                                         ProtobufCMessage **answer, struct err *e);
/* Like cluster_ask_one(), with an empty request. */
MUST_CHECK enum err_code cluster_ask_at(struct cluster *c, size_t endpoint, const char *path,
                                        const ProtobufCMessageDescriptor *answer_type,
                                        ProtobufCMessage **answer, struct err *e);

/* What a stream's callback returns for each message. */
enum cluster_wish {
    CLUSTER_STOP,   /* cancel the stream with ERR_CANCELLED */
    CLUSTER_GO_ON,  /* continue; output was consumed, so the stream cannot restart */
    CLUSTER_UNUSED, /* continue; the stream may still restart on another node */
};

typedef enum cluster_wish cluster_take(void *context, struct bytes message);

/* Makes a server-streaming call. 'take' runs on another thread, for one message at a time, and may
 * block. A failed stream restarts on another node as long as 'take' has consumed nothing. Attempts
 * in which a node began to respond are limited to the number of endpoints. The timeout limits the
 * silence between messages, not the whole call. */
MUST_CHECK enum err_code cluster_stream(struct cluster *c, const struct cluster_request *request,
                                        cluster_take *take, void *context, struct err *e);
/* Runs 'scan', an encoded tidemark.v1.ScanRequest, and returns only the number of rows. */
MUST_CHECK enum err_code cluster_count_rows(struct cluster *c, struct bytes scan, uint64_t *rows,
                                            struct err *e);

/* Appends the encoded message to 'out'. */
void cluster_pack(const ProtobufCMessage *message, struct buf *out);
/* Decodes a message. Returns ERR_CORRUPT if it is not a valid message of 'type'. */
MUST_CHECK enum err_code cluster_unpack(const ProtobufCMessageDescriptor *type, struct bytes packed,
                                        ProtobufCMessage **out, struct err *e);

/* --- for commands that keep many calls in flight --- */

struct endpoint_list *cluster_endpoints(struct cluster *c);
/* Returns the channel to an endpoint, and opens it on first use. 'c' owns the channel. Returns NULL
 * and sets 'e' if no socket is available. */
struct grpc_channel *cluster_channel(struct cluster *c, size_t endpoint, struct err *e);
/* The options for a further channel to an endpoint, which must be closed before 'c'. */
struct grpc_channel_options cluster_channel_options(struct cluster *c, size_t endpoint);
/* Starts one attempt without waiting for it. */
void cluster_start(struct cluster *c, size_t endpoint, const struct cluster_request *request,
                   uint64_t timeout_ms, struct grpc_pending *p);
/* Sets whether calls wait for this endpoint even if it hangs. */
void cluster_insist(struct cluster *c, size_t endpoint, bool insists);
/* Reports the endpoint if it hangs, for a caller that waits for it on a connection of its own.
 * Call it ten times a second during that wait. It blocks only for a moment. */
void cluster_probe(struct cluster *c, size_t endpoint);
struct grpc_blocking *cluster_loop(struct cluster *c);
uint64_t cluster_now_ms(struct cluster *c);
uint64_t cluster_timeout_ms(const struct cluster *c);
/* Lowers the timeout of later calls to at most 'timeout_ms'. */
void cluster_limit_timeout(struct cluster *c, uint64_t timeout_ms);
void cluster_wait(struct cluster *c, uint64_t ms); /* runs the event loop while it waits */

#endif
