/* SPDX-License-Identifier: Apache-2.0 */
/* OpenTelemetry's metrics: POST /prometheus/DATABASE/api/v1/otlp/v1/metrics, and the gRPC method
 * MetricsService.Export. Dropped samples are reported as a partial success. */
#include "base/utf8.h"
#include "node/ingest/metric_request.h"
#include "tsdb/metrics/otlp_metrics.h"

/* The fields of an ExportMetricsServiceResponse, and of a google.rpc.Status. */
enum { PARTIAL_SUCCESS = 1, REJECTED_COUNT = 1, STATUS_CODE = 1, MESSAGE = 2 };

static const char content_type[] = "application/x-protobuf";

/* A string of protobuf must be UTF-8, and a reason may have been cut inside a character. */
static void put_message(struct buf *out, const char *text)
{
    size_t mark = wire_begin(out, MESSAGE);
    for (struct bytes left = bytes_str(text); left.size > 0;) {
        size_t size = utf8_size(left);
        buf_put_bytes(out, size > 0 ? bytes_of(left.data, size) : bytes_str("?"));
        size = size > 0 ? size : 1;
        left = bytes_of(left.data + size, left.size - size);
    }
    wire_end(out, mark);
}

static void answer(struct call *c, const struct metric_outcome *o)
{
    struct buf response = {0};
    if (o->message != NULL) {
        size_t mark = wire_begin(&response, PARTIAL_SUCCESS);
        wire_put_uint(&response, REJECTED_COUNT, o->dropped_count);
        put_message(&response, o->message);
        wire_end(&response, mark);
    }
    if (c->http != NULL) {
        call_answer(c, HTTP_OK, content_type, buf_bytes(&response));
    } else {
        call_reply(c, buf_bytes(&response));
    }
    buf_deinit(&response);
}

static void refuse(struct call *c, enum http_status status, const char *text)
{
    struct buf body = {0};
    wire_put_uint(&body, STATUS_CODE, GRPC_INVALID_ARGUMENT);
    put_message(&body, text);
    call_answer(c, status, content_type, buf_bytes(&body));
    buf_deinit(&body);
}

static const struct metric_protocol protocol = {otlp_metrics_read, answer, refuse};

void ingest_otlp_post(struct http_request *http, struct bytes body, void *service)
{
    if (metric_request_is_protobuf(http)) {
        metric_request_post(service, http, body, &protocol, BODY_PLAIN);
    } else {
        http_request_refuse(http, HTTP_UNSUPPORTED_MEDIA_TYPE,
                            "the content type must be application/x-protobuf: set "
                            "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf");
    }
}

void ingest_otlp_serve(struct grpc_call *grpc, struct bytes message, void *service)
{
    const char *database = grpc_call_metadata(grpc, "tidemark-database");
    if (database == NULL || database[0] == '\0') {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT,
                         "the database is missing: set "
                         "OTEL_EXPORTER_OTLP_HEADERS=tidemark-database=NAME");
    } else {
        metric_request_serve(service, grpc, message, &protocol, database);
    }
}
