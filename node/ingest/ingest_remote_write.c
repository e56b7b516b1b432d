/* SPDX-License-Identifier: Apache-2.0 */
/* Prometheus's remote write: POST /prometheus/DATABASE/api/v1/write. A sender repeats a request after
 * a 5xx. After a 4xx it gives up, and logs the body. */
#include <inttypes.h>
#include <stdio.h>

#include "ingest/prometheus/remote_write.h"
#include "node/ingest/metric_request.h"

static void refuse(struct call *c, enum http_status status, const char *text)
{
    struct buf line = {0};
    buf_printf(&line, "%s\n", text);
    call_answer(c, status, "text/plain; charset=utf-8", buf_bytes(&line));
    buf_deinit(&line);
}

static void put_written(struct call *c, const char *header, uint64_t count)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%" PRIu64, count);
    if (call_is_open(c)) {
        http_request_put_header(c->http, header, text);
    }
}

static void answer(struct call *c, const struct metric_outcome *o)
{
    put_written(c, "X-Prometheus-Remote-Write-Samples-Written", o->sample_count);
    put_written(c, "X-Prometheus-Remote-Write-Histograms-Written", o->histogram_count);
    put_written(c, "X-Prometheus-Remote-Write-Exemplars-Written", 0);
    if (o->message != NULL) {
        refuse(c, HTTP_BAD_REQUEST, o->message);
    } else {
        call_answer(c, HTTP_NO_CONTENT, NULL, (struct bytes){0});
    }
}

static bool names_message(const char *parameter, const char *name)
{
    size_t size = strcspn(parameter, "\"; ");
    return size == strlen(name) && strncmp(parameter, name, size) == 0;
}

/* Chooses the remote write version by the Content-Type. Returns NULL for an unknown type. */
static const struct metric_protocol *protocol_of(const struct http_request *http)
{
    static const struct metric_protocol version_1 = {remote_write_read_1, answer, refuse,
                                                     http_request_refuse};
    static const struct metric_protocol version_2 = {remote_write_read_2, answer, refuse,
                                                     http_request_refuse};
    const char *type = http_request_header(http, "content-type");
    const char *message = type != NULL ? strstr(type, "proto=") : NULL;
    if (!metric_request_is_protobuf(http)) {
        return NULL;
    }
    if (message == NULL) {
        return &version_1;
    }
    message += strlen("proto=");
    message += message[0] == '"' ? 1 : 0;
    if (names_message(message, "prometheus.WriteRequest")) {
        return &version_1;
    }
    return names_message(message, "io.prometheus.write.v2.Request") ? &version_2 : NULL;
}

void ingest_remote_write_post(struct http_request *http, struct bytes body, void *service)
{
    const struct metric_protocol *protocol = protocol_of(http);
    if (protocol == NULL) {
        http_request_refuse(http, HTTP_UNSUPPORTED_MEDIA_TYPE,
                            "the content type must be application/x-protobuf, with the message "
                            "prometheus.WriteRequest or io.prometheus.write.v2.Request");
        return;
    }
    metric_request_post(service, http, body, protocol, BODY_SNAPPY);
}
