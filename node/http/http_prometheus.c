/* SPDX-License-Identifier: Apache-2.0 */
/* The routes for queries and deletes under /prometheus/DATABASE/api/v1/. promql/promql_api.h serves them. */
#include <strings.h>

#include "node/http/http_handlers.h"
#include "node/service/alerting.h"
#include "promql/promql_api.h"
#include "rpc/http_pairs.h"

struct query {
    struct http_request *http;
    char *endpoint;
};

static bool is_form(const char *type)
{
    static const char form[] = "application/x-www-form-urlencoded";
    return type != NULL && strncasecmp(type, form, sizeof form - 1) == 0;
}

static void refuse(struct sql_language_call *call, const char *state, const char *message)
{
    promql_language.refuse(call, state, message);
}

static const struct sql_language *language_of(const char *endpoint)
{
    static const struct sql_language rules = {
        .name = "promql", .respond = alerting_serve_prometheus, .refuse = refuse};
    return strcmp(endpoint, "rules") == 0 || strcmp(endpoint, "alerts") == 0 ? &rules
                                                                             : &promql_language;
}

static void finish(void *query, struct sql_language_call *call)
{
    struct query *q = query;
    http_language_answer(q->http, call);
    mem_free(q->endpoint);
    mem_free(q);
}

static void serve(struct service *s, struct http_request *r, struct bytes body, bool deletes)
{
    if (!service_http_is_ready(s, r)) {
        return;
    }
    const char *version = strchr(http_request_path(r) + strlen("/prometheus/"), '/');
    char *endpoint = http_pairs_unescape(bytes_str(version + strlen("/api/v1/")));
    char *database = http_request_segment(r, 1);
    if (endpoint == NULL || database == NULL) {
        http_request_refuse(r, HTTP_BAD_REQUEST, "the path has an invalid % escape");
        mem_free(endpoint);
    } else {
        struct query *q = mem_alloc(sizeof *q);
        *q = (struct query){r, endpoint};
        http_language_run(s, r,
                          &(struct http_language_options){
                              .language = deletes ? &promql_delete_language : language_of(endpoint),
                              .database = database,
                              .body = body,
                              .body_is_form = is_form(http_request_header(r, "content-type")),
                              .argument = endpoint,
                              .reads_no_table = promql_is_health_check,
                              .done = finish,
                              .owner = q,
                          });
    }
    mem_free(database);
}

void http_prometheus_read(struct http_request *r, struct bytes body, void *context)
{
    serve(context, r, body, false);
}

void http_prometheus_delete(struct http_request *r, struct bytes body, void *context)
{
    serve(context, r, body, true);
}
