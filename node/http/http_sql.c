/* SPDX-License-Identifier: Apache-2.0 */
/* Handles POST /api/v1/sql and /api/v1/sql/stream: checks the headers, and queues each request for
 * a SQL thread. */
#include <strings.h>

#include "node/http/http_handlers.h"
#include "node/sql/sql_http_query.h"
#include "rpc/http_stream.h"

static const char json_type[] = "application/json";

static void on_done(void *request, enum http_status status, struct bytes response)
{
    http_request_put_advice(request, status);
    http_request_answer(request, status, json_type, response);
}

static void on_cancelled(struct http_request *r, void *task)
{
    (void)r;
    sql_task_abandon(task);
}

/* Whether the content type is JSON. Requiring it prevents cross-site requests: an HTML form cannot
 * send this type, and another site's script needs a CORS preflight. */
static bool is_json(const char *type)
{
    size_t size = sizeof json_type - 1;
    return type != NULL && strncasecmp(type, json_type, size) == 0 &&
           (type[size] == '\0' || type[size] == ';' || type[size] == ' ');
}

static struct http_refusal judge(struct service *s, struct http_request *r)
{
    if (http_request_parameter(r, "u") != NULL || http_request_parameter(r, "p") != NULL) {
        return (struct http_refusal){
            HTTP_BAD_REQUEST,
            "this route takes no credentials in the URL; send the header Authorization"};
    }
    if (!is_json(http_request_header(r, "content-type"))) {
        return (struct http_refusal){HTTP_UNSUPPORTED_MEDIA_TYPE,
                                     "this route needs the header Content-Type: application/json"};
    }
    return http_language_admit(s, r);
}

static void start(struct service *s, struct http_request *r, struct bytes body, bool streams)
{
    http_console_protect(r);
    http_request_put_header(r, "Cache-Control", "no-store");
    if (!service_http_is_ready(s, r)) {
        return;
    }
    struct http_refusal refusal = judge(s, r);
    if (refusal.status != HTTP_NOT_REFUSED) {
        http_request_refuse(r, refusal.status, refusal.reason);
        return;
    }
    struct sql_task *task = sql_http_query_open(&(struct sql_http_query_options){
        .body = body,
        .actor = http_request_pass(r)->actor,
        .client = service_http_client(r),
        .stream = streams ? http_stream_open(r, "application/x-ndjson") : NULL,
        .done = on_done,
        .owner = r,
    });
    http_request_watch(r, on_cancelled, task);
    sql_task_enqueue(task, &s->sql_calls, s->sql);
}

void http_sql(struct http_request *r, struct bytes body, void *context)
{
    start(context, r, body, false);
}

void http_sql_stream(struct http_request *r, struct bytes body, void *context)
{
    start(context, r, body, true);
}
