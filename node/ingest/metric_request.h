/* SPDX-License-Identifier: Apache-2.0 */
/* One request of a metrics protocol, from its body to the count of its samples. The worker pool
 * decompresses and decodes it (ingest/metrics/metric_write.h), and ingest.h stores the rows. Loop
 * only. */
#ifndef TIDEMARK_NODE_INGEST_METRIC_REQUEST_H
#define TIDEMARK_NODE_INGEST_METRIC_REQUEST_H

#include "ingest/metrics/metric_write.h"
#include "node/ingest/ingest.h"
#include "proto/ingest/body_encoding.h"

struct metric_outcome {
    uint64_t sample_count; /* samples that the sender need not send again */
    uint64_t histogram_count;
    uint64_t dropped_count;
    const char *message; /* what was dropped, and why; NULL: nothing */
    const char *warning; /* a warning about samples that were stored; NULL: none */
};

struct metric_protocol {
    enum err_code (*decode)(struct bytes message, struct metric_write *w, struct err *e);
    void (*answer)(struct call *c, const struct metric_outcome *outcome);
    /* Answers an HTTP request whose body is malformed or too large. */
    void (*refuse)(struct call *c, enum http_status status, const char *text);
    /* Answers an HTTP request with bad headers or a bad URL, before a struct call exists. */
    void (*refuse_head)(struct http_request *http, enum http_status status, const char *text);
};

/* Handles a metrics request over HTTP. The second segment of the path names the database. 'usual'
 * is the encoding of a body without the header Content-Encoding. */
void metric_request_post(struct service *s, struct http_request *http, struct bytes body,
                         const struct metric_protocol *protocol, enum body_encoding usual);
/* Handles a metrics request over gRPC. The service must be ready. */
void metric_request_serve(struct service *s, struct grpc_call *grpc, struct bytes message,
                          const struct metric_protocol *protocol, const char *database);
/* Stores a prometheus.WriteRequest for the node itself. A dropped sample is an error. */
void metric_request_write(struct service *s, struct ingest_caller *caller, struct bytes message,
                          const char *database);
bool metric_request_has_type(const struct http_request *http, const char *content_type);
/* Whether the Content-Type is that of protobuf, or missing. */
bool metric_request_is_protobuf(const struct http_request *http);

#endif
