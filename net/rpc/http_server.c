/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP server object: its options, listener, route table and statistics. */
#include "rpc/http_server.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "rpc/http_server_parts.h"
#include "rpc/option.h"

static void fill_in(struct http_server_options *o)
{
    o->connections_max = size_or(o->connections_max, LIMIT_CONNECTIONS);
    o->input_size_max = size_or(o->input_size_max, LIMIT_REQUESTS_SIZE);
    o->idle_ms = unsigned_or(o->idle_ms, 120000);
    o->head_ms = unsigned_or(o->head_ms, 10000);
    o->transfer_ms = unsigned_or(o->transfer_ms, 120000);
    o->half_closed_ms = unsigned_or(o->half_closed_ms, 30000);
    o->login_ms = unsigned_or(o->login_ms, GUARD_LOGIN_MS);
    o->address = NULL;
}

static unsigned shortest_timeout_ms(const struct http_server_options *o)
{
    unsigned times[] = {o->idle_ms, o->head_ms, o->transfer_ms, o->half_closed_ms, o->login_ms};
    unsigned shortest = times[0];
    for (size_t i = 1; i < sizeof times / sizeof times[0]; i++) {
        shortest = times[i] < shortest ? times[i] : shortest;
    }
    return shortest;
}

static void on_loop_closed(void *owner)
{
    struct http_server *s = owner;
    CHECK(LIST_EMPTY(&s->net.clients));
    CHECK(LIST_EMPTY(&s->requests));
    for (size_t i = 0; i < s->spare_count; i++) {
        buf_deinit(&s->spares[i]);
    }
    mem_free(s->routes);
    mem_free(s);
}

enum err_code http_server_open(const struct http_server_options *options, struct http_server **out,
                               struct err *e)
{
    int fd = -1;
    uint16_t port = 0;
    enum err_code code = net_listener_bind(options->loop, options->address, &fd, &port, e);
    if (code != ERR_OK) {
        return code;
    }
    struct http_server *s = mem_zalloc(sizeof *s);
    s->options = *options;
    fill_in(&s->options);
    LIST_INIT(&s->requests);
    net_loop_init(&s->loop, options->loop, on_loop_closed, s);
    struct net_server_options net = {
        .protocol = &http_conn_protocol,
        .owner = s,
        .log = options->log,
        .tls = s->options.tls,
        .connections_max = s->options.connections_max,
        .timeout_ms_min = shortest_timeout_ms(&s->options),
    };
    net_server_open(&s->net, &s->loop, fd, port, &net);
    log_info(s->options.log, "rpc", "http-listening", "address=%s port=%u", options->address,
             (unsigned)port);
    *out = s;
    return ERR_OK;
}

uint16_t http_server_port(const struct http_server *s)
{
    return s->net.listener.port;
}

static bool is_served_by(const struct http_route *route, const char *method)
{
    return strcmp(route->method, method) == 0 ||
           (strcmp(route->method, "GET") == 0 && strcmp(method, "HEAD") == 0);
}

static bool has_path(const struct http_route *route, const char *path)
{
    for (const char *p = route->path; *p != '\0'; p++) {
        if (p[0] == '*' && p[1] == '\0') {
            return true;
        }
        size_t size = *p == '*' ? strcspn(path, "/") : (size_t)(*p == *path);
        if (size == 0) {
            return false;
        }
        path += size;
    }
    return *path == '\0';
}

struct http_refusal http_server_route(const struct http_server *s, struct http_request *r)
{
    struct buf methods = {0};
    for (size_t i = 0; i < s->route_count && r->route == NULL; i++) {
        const struct http_route *route = s->routes[i];
        if (!has_path(route, r->head.path)) {
            continue;
        }
        if (is_served_by(route, r->head.method)) {
            r->route = route;
        }
        buf_printf(&methods, "%s%s%s", methods.size == 0 ? "" : ", ", route->method,
                   strcmp(route->method, "GET") == 0 ? ", HEAD" : "");
    }
    struct http_refusal refusal = {0};
    if (r->route == NULL && methods.size == 0) {
        refusal = (struct http_refusal){HTTP_NOT_FOUND, "no such path"};
    } else if (r->route == NULL) {
        buf_put_u8(&methods, 0);
        http_request_put_header(r, "Allow", (const char *)methods.data);
        refusal =
            (struct http_refusal){HTTP_METHOD_NOT_ALLOWED, "this path does not support the method"};
    }
    buf_deinit(&methods);
    return refusal;
}

static bool has_route(const struct http_server *s, const struct http_route *route)
{
    for (size_t i = 0; i < s->route_count; i++) {
        if (strcmp(s->routes[i]->path, route->path) == 0 &&
            strcmp(s->routes[i]->method, route->method) == 0) {
            return true;
        }
    }
    return false;
}

void http_server_add(struct http_server *s, const struct http_route *routes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        CHECK(routes[i].handle != NULL);
        CHECK(!has_route(s, &routes[i]));
        s->routes =
            mem_grow(s->routes, &s->route_capacity, s->route_count + 1, sizeof s->routes[0]);
        s->routes[s->route_count++] = &routes[i];
    }
}

const struct http_route *http_server_route_at(const struct http_server *s, size_t i)
{
    return i < s->route_count ? s->routes[i] : NULL;
}

void http_server_recheck(struct http_server *s)
{
    struct net_client *client;
    LIST_FOREACH(client, &s->net.clients, entry)
    {
        http_conn_recheck((struct http_conn *)client);
    }
}

void http_server_review(struct http_server *s)
{
    struct net_client *client;
    LIST_FOREACH(client, &s->net.clients, entry)
    {
        http_conn_review((struct http_conn *)client);
    }
}

void http_server_stats(const struct http_server *s, struct http_server_stats *out)
{
    *out = s->stats;
    out->connections = s->net.client_count;
    out->connections_taken = s->net.accepted_count;
    const struct net_client *client;
    LIST_FOREACH(client, &s->net.clients, entry)
    {
        const struct http_conn *c = (const struct http_conn *)client;
        bool is_on_its_way = c->state == HTTP_CONN_ANSWER || c->state == HTTP_CONN_LINGER;
        /* Streams are not counted, because they may have stalled. */
        out->answers_open += is_on_its_way && !c->streams ? 1 : 0;
        out->output_size += c->out.size + c->out_next.size;
    }
}

void http_server_close(struct http_server *s)
{
    if (s == NULL) {
        return;
    }
    CHECK(!s->closed);
    s->closed = true;
    struct net_client *next = NULL;
    for (struct net_client *c = LIST_FIRST(&s->net.clients); c != NULL; c = next) {
        next = LIST_NEXT(c, entry);
        if (((struct http_conn *)c)->state == HTTP_CONN_ANSWER) {
            net_conn_flush(&c->conn); /* may close the connection */
        }
    }
    while (!LIST_EMPTY(&s->net.clients)) {
        http_conn_end((struct http_conn *)LIST_FIRST(&s->net.clients));
    }
    while (!LIST_EMPTY(&s->requests)) {
        struct http_request *r = LIST_FIRST(&s->requests);
        LIST_REMOVE(r, entry);
        r->server = NULL;
    }
    net_server_close(&s->net);
    net_loop_close(&s->loop);
}
