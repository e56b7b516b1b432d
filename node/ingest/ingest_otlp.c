/* SPDX-License-Identifier: Apache-2.0 */
/* OpenTelemetry's metrics: POST /prometheus/DATABASE/api/v1/otlp/v1/metrics, and the gRPC method
 * MetricsService.Export. Dropped samples are reported as a partial success, and a warning as a
 * partial success that rejects nothing. Exporters log the text of an error only if it is in a
 * Status. */
#include <inttypes.h>

#include "base/text/json_text.h"
#include "base/utf8.h"
#include "ingest/otlp/otlp_json.h"
#include "ingest/otlp/otlp_metrics.h"
#include "node/ingest/metric_request.h"

/* The fields of an ExportMetricsServiceResponse, and of a google.rpc.Status. */
enum { PARTIAL_SUCCESS = 1, REJECTED_COUNT = 1, STATUS_CODE = 1, MESSAGE = 2 };

static const char content_type[] = "application/x-protobuf";
static const char json_type[] = "application/json";

/* Writes the message field, replacing invalid bytes with '?'. A protobuf string must be UTF-8, and
 * the text may have been truncated inside a character. */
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

static const char *message_of(const struct metric_outcome *o)
{
    return o->message != NULL ? o->message : o->warning;
}

static void answer(struct call *c, const struct metric_outcome *o)
{
    struct buf response = {0};
    if (message_of(o) != NULL) {
        size_t mark = wire_begin(&response, PARTIAL_SUCCESS);
        wire_put_uint(&response, REJECTED_COUNT, o->dropped_count);
        put_message(&response, message_of(o));
        wire_end(&response, mark);
    }
    if (c->http != NULL) {
        call_answer(c, HTTP_OK, content_type, buf_bytes(&response));
    } else {
        call_reply(c, buf_bytes(&response));
    }
    buf_deinit(&response);
}

static void answer_json(struct call *c, const struct metric_outcome *o)
{
    struct buf response = {0};
    buf_put_u8(&response, '{');
    if (message_of(o) != NULL) {
        buf_printf(&response,
                   "\"partialSuccess\":{\"rejectedDataPoints\":\"%" PRIu64 "\",\"errorMessage\":",
                   o->dropped_count);
        json_text_put(&response, bytes_str(message_of(o)));
        buf_put_u8(&response, '}');
    }
    buf_put_u8(&response, '}');
    call_answer(c, HTTP_OK, json_type, buf_bytes(&response));
    buf_deinit(&response);
}

/* Writes a google.rpc.Status as JSON or protobuf, matching the request, and returns its content
 * type. */
static const char *put_status(struct buf *body, const struct http_request *http, const char *text)
{
    if (metric_request_has_type(http, json_type)) {
        buf_printf(body, "{\"code\":%d,\"message\":", GRPC_INVALID_ARGUMENT);
        json_text_put(body, bytes_str(text));
        buf_put_u8(body, '}');
        return json_type;
    }
    wire_put_uint(body, STATUS_CODE, GRPC_INVALID_ARGUMENT);
    put_message(body, text);
    return content_type;
}

static void refuse(struct call *c, enum http_status status, const char *text)
{
    struct buf body = {0};
    const char *type = put_status(&body, c->http, text);
    call_answer(c, status, type, buf_bytes(&body));
    buf_deinit(&body);
}

static void refuse_head(struct http_request *http, enum http_status status, const char *text)
{
    struct buf body = {0};
    const char *type = put_status(&body, http, text);
    http_request_put_advice(http, status);
    http_request_answer(http, status, type, buf_bytes(&body));
    buf_deinit(&body);
}

static const struct metric_protocol protocol = {otlp_metrics_read, answer, refuse, refuse_head};

void ingest_otlp_post(struct http_request *http, struct bytes body, void *service)
{
    static const struct metric_protocol json = {otlp_json_read, answer_json, refuse, refuse_head};
    if (metric_request_is_protobuf(http)) {
        metric_request_post(service, http, body, &protocol, BODY_PLAIN);
    } else if (metric_request_has_type(http, json_type)) {
        metric_request_post(service, http, body, &json, BODY_PLAIN);
    } else {
        refuse_head(http, HTTP_UNSUPPORTED_MEDIA_TYPE,
                    "the content type must be application/x-protobuf or application/json: set "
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
