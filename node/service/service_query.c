/* SPDX-License-Identifier: Apache-2.0 */
/* GET and POST /query: the statements that InfluxDB 1 clients send before they write
 * (influx_query.h). The statement is the parameter q, in the URL or in a form body. */
#include <stdio.h>

#include "node/service/influx_query.h"
#include "node/service/service_internal.h"
#include "rpc/http_pairs.h"
#include "tsdb/catalog/catalog.h"

enum { FORM_SIZE_MAX = 64 * LIMIT_KIB };

struct create {
    struct member_request request; /* first */
    struct service *service;
    struct http_request *http;
};

static void answer_json(struct http_request *r, struct buf *json)
{
    http_request_answer(r, HTTP_OK, "application/json", buf_bytes(json));
    buf_deinit(json);
}

static void done_create(struct member_request *r, const struct member_reply *reply)
{
    struct create *c = (struct create *)r;
    if (reply->code == ERR_OK) {
        struct buf json = {0};
        buf_printf(&json, "{\"results\":[{\"statement_id\":0}]}\n");
        answer_json(c->http, &json);
    } else {
        struct err e;
        (void)err_set(&e, reply->code, "%s", reply->text);
        http_request_fail(c->http, &e);
    }
    mem_free(c);
}

/* The client has left. */
static void on_cancelled(struct http_request *http, void *user)
{
    struct create *c = user;
    CHECK(c->http == http);
    member_cancel(c->service->member, &c->request);
    http_request_answer(http, HTTP_UNAVAILABLE, NULL, (struct bytes){0});
    mem_free(c);
}

static void create_database(struct service *s, struct http_request *r, struct bytes name)
{
    struct buf body = {0};
    wire_put_bytes(&body, 1, name);
    wire_put_uint(&body, 2, 1); /* if_not_exists */
    struct command command = {.kind = COMMAND_CREATE_DATABASE, .body = buf_bytes(&body)};
    struct create *c = mem_zalloc(sizeof *c);
    c->request.done = done_create;
    c->service = s;
    c->http = r;
    http_request_watch(r, on_cancelled, c);
    member_propose(s->member, &command, &c->request);
    buf_deinit(&body);
}

static void show_databases(struct service *s, struct http_request *r)
{
    struct tsdb *db = member_tsdb(s->member);
    if (db == NULL) {
        struct err e;
        (void)err_set(&e, ERR_UNAVAILABLE, "the node is starting");
        http_request_fail(r, &e);
        return;
    }
    struct catalog *c = tsdb_catalog(db);
    struct buf json = {0};
    buf_printf(&json, "{\"results\":[{\"statement_id\":0,\"series\":[{\"name\":\"databases\","
                      "\"columns\":[\"name\"],\"values\":[");
    for (size_t i = 0; i < catalog_database_count(c); i++) {
        buf_printf(&json, "%s[\"%s\"]", i > 0 ? "," : "", catalog_database(c, i));
    }
    buf_printf(&json, "]}]}]}\n");
    catalog_unref(c);
    answer_json(r, &json);
}

/* Any page can make a browser send a GET, to this machine's own addresses, too, but can't
 * make it hide what it is. */
static bool is_from_browser(const struct http_request *r)
{
    static const char mozilla[] = "Mozilla/";
    const char *agent = http_request_header(r, "user-agent");
    return http_request_header(r, "origin") != NULL || http_request_header(r, "referer") != NULL ||
           http_request_header(r, "sec-fetch-site") != NULL ||
           (agent != NULL && strncmp(agent, mozilla, sizeof mozilla - 1) == 0);
}

static bool may_change(const struct http_request *r)
{
    const char *method = http_request_method(r);
    return strcmp(method, "POST") == 0 || (strcmp(method, "GET") == 0 && !is_from_browser(r));
}

static void answer_statement(struct service *s, struct http_request *r, const char *text)
{
    struct influx_query query;
    struct err e;
    if (text == NULL) {
        http_request_refuse(r, HTTP_BAD_REQUEST, "the statement is missing: q");
    } else if (influx_query_read(bytes_str(text), &query, &e) != ERR_OK) {
        http_request_fail(r, &e);
    } else if (query.statement == INFLUX_SHOW_DATABASES) {
        show_databases(s, r);
    } else if (!may_change(r)) {
        http_request_refuse(r, HTTP_BAD_REQUEST,
                            "CREATE DATABASE is taken by POST only from a browser");
    } else {
        create_database(s, r, query.database);
    }
}

static void on_query(struct http_request *r, struct bytes body, void *context)
{
    if (!service_http_is_ready(context, r)) {
        return;
    }
    const char *text = http_request_parameter(r, "q");
    if (text != NULL || body.size == 0) {
        answer_statement(context, r, text);
        return;
    }
    char *pairs_text = mem_alloc(http_pairs_room(body.size));
    struct http_pairs pairs = {0};
    size_t written = 0;
    if (http_pairs_decode(body, pairs_text, &pairs, &written)) {
        text = http_pairs_find(&pairs, "q");
    }
    answer_statement(context, r, text);
    mem_free(pairs_text);
}

size_t service_query_add(struct service *s, struct http_route *routes)
{
    routes[0] = (struct http_route){"GET", "/query", 0, on_query, s};
    routes[1] = (struct http_route){"POST", "/query", FORM_SIZE_MAX, on_query, s};
    return 2;
}
