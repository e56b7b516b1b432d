/* SPDX-License-Identifier: Apache-2.0 */
/* The liveness and readiness probes, and the routes that identify the server. */
#include <inttypes.h>

#include "base/text/json_text.h"
#include "base/text/utc_text.h"
#include "base/version.h"
#include "node/http/http_handlers.h"
#include "node/service/readiness.h"

#define INFLUXDB_VERSION "1.8.10" /* the InfluxDB release whose API the compatible routes follow */

static const char text_type[] = "text/plain; charset=utf-8";

static struct readiness judge(struct service *s)
{
    struct readiness r;
    struct member_status status = {.message = "the node is starting"};
    if (s->member != NULL) {
        status = service_member_status(s);
    }
    readiness_judge(&status, s->draining, &r);
    return r;
}

/* The liveness probe. It shows only that the event loop responds, because a node that waits for its
 * peers must not be restarted for that. */
void http_probe_livez(struct http_request *r, struct bytes body, void *context)
{
    (void)body;
    (void)context;
    http_request_answer(r, HTTP_OK, text_type, bytes_str("ok\n"));
}

void http_probe_readyz(struct http_request *r, struct bytes body, void *context)
{
    struct readiness ready = judge(context);
    struct buf text = {0};
    (void)body;
    if (!ready.ready || http_request_parameter(r, "verbose") != NULL) {
        readiness_put_checks(&ready, &text);
    }
    buf_printf(&text, ready.ready ? "ok\n" : "not ready\n");
    http_request_answer(r, ready.ready ? HTTP_OK : HTTP_UNAVAILABLE, text_type, buf_bytes(&text));
    buf_deinit(&text);
}

/* The readiness probe in the format of InfluxDB's /health. */
void http_probe_health(struct http_request *r, struct bytes body, void *context)
{
    struct readiness ready = judge(context);
    struct buf text = {0};
    (void)body;
    buf_printf(&text, "{\"name\":\"tidemark\",\"status\":\"%s\",\"message\":",
               ready.ready ? "pass" : "fail");
    json_text_put(&text, bytes_str(ready.ready ? "ready" : readiness_why(&ready)));
    buf_printf(&text, ",\"version\":\"%s\"}\n", TIDEMARK_VERSION);
    http_request_answer(r, ready.ready ? HTTP_OK : HTTP_UNAVAILABLE, "application/json",
                        buf_bytes(&text));
    buf_deinit(&text);
}

/* InfluxDB's /ping. Its clients look for the header X-Influxdb-Version, and some expect a version
 * number in it. */
void http_probe_ping(struct http_request *r, struct bytes body, void *context)
{
    const char *verbose = http_request_parameter(r, "verbose");
    (void)body;
    (void)context;
    http_request_put_header(r, "X-Influxdb-Version", INFLUXDB_VERSION);
    http_request_put_header(r, "X-Influxdb-Build", "tidemark " TIDEMARK_VERSION);
    if (verbose == NULL || verbose[0] == '\0' || strcmp(verbose, "0") == 0 ||
        strcmp(verbose, "false") == 0) {
        http_request_answer(r, HTTP_NO_CONTENT, NULL, (struct bytes){0});
        return;
    }
    http_request_answer(r, HTTP_OK, "application/json",
                        bytes_str("{\"version\":\"" INFLUXDB_VERSION "\"}\n"));
}

/* The readiness probe of InfluxDB 2. */
void http_probe_ready(struct http_request *r, struct bytes body, void *context)
{
    struct service *s = context;
    struct readiness ready = judge(s);
    (void)body;
    if (!ready.ready) {
        http_request_refuse(r, HTTP_UNAVAILABLE, readiness_why(&ready));
        return;
    }
    char started[UTC_TEXT_SIZE];
    struct buf text = {0};
    buf_printf(&text, "{\"status\":\"ready\",\"started\":\"%s\",\"up\":\"%" PRIu64 "s\"}\n",
               utc_text_print((int64_t)(s->started_wall_us / 1000000), 0, started),
               (io_monotonic_us(s->io) - s->started_us) / 1000000);
    http_request_answer(r, HTTP_OK, "application/json", buf_bytes(&text));
    buf_deinit(&text);
}
