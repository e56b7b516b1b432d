/* SPDX-License-Identifier: Apache-2.0 */
/* One request of the HTTP server: validates its headers, collects its body, and gives handlers the
 * functions to inspect and answer it. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text/json_text.h"
#include "rpc/http_server_parts.h"

static const struct http_refusal fine = {0};

static const char json_type[] = "application/json";

/* --- receiving a request --- */

struct http_request *http_request_open(struct http_conn *c, struct http_head *head)
{
    struct http_request *r = mem_zalloc(sizeof *r);
    r->server = c->server;
    r->conn = c;
    r->head = *head;
    *head = (struct http_head){0};
    LIST_INSERT_HEAD(&r->server->requests, r, entry);
    return r;
}

static void count_body(struct http_request *r, size_t size)
{
    if (r->server != NULL) {
        CHECK(r->server->stats.input_size >= r->counted);
        r->server->stats.input_size += size - r->counted;
    }
    r->counted = size;
}

static void release_body(struct http_request *r)
{
    struct http_server *s = r->server;
    size_t capacity = r->body.capacity;
    if (s == NULL || s->spare_count == HTTP_SPARES_MAX || capacity == 0 ||
        capacity > HTTP_SPARE_SIZE_MAX) {
        buf_deinit(&r->body);
        return;
    }
    buf_reset(&r->body);
    s->spares[s->spare_count++] = r->body;
}

void http_request_free(struct http_request *r)
{
    count_body(r, 0);
    if (r->server != NULL) {
        LIST_REMOVE(r, entry);
    }
    if (r->stream != NULL) {
        http_stream_close(r->stream);
    }
    gunzip_close(r->gunzip);
    http_head_deinit(&r->head);
    release_body(r);
    buf_deinit(&r->headers);
    mem_free(r);
}

/* Detects cross-site request forgery. Another site's page can make a browser send a write to any
 * address, including localhost, but it cannot forge the Origin header. */
static bool is_from_elsewhere(const struct http_request *r)
{
    const char *origin = http_request_header(r, "origin");
    const char *host = http_request_header(r, "host");
    if (origin == NULL || strcmp(r->route->method, "GET") == 0) {
        return false;
    }
    const char *named = strstr(origin, "://");
    return named == NULL || host == NULL || strcasecmp(named + strlen("://"), host) != 0;
}

/* Returns the route's body limit, capped at the server's total input limit. A larger body could
 * never succeed, even on a retry. */
static size_t body_size_max(const struct http_request *r)
{
    size_t held_max = r->server->options.input_size_max;
    return r->route->body_size_max < held_max ? r->route->body_size_max : held_max;
}

static struct http_refusal refuse_size(struct http_request *r)
{
    (void)snprintf(r->reason, sizeof r->reason, "the body is too large: send at most %zu bytes",
                   body_size_max(r));
    return (struct http_refusal){HTTP_CONTENT_TOO_LARGE, r->reason};
}

struct http_refusal http_request_judge(struct http_request *r)
{
    const char *coding = http_request_header(r, "content-encoding");
    if (is_from_elsewhere(r)) {
        return (struct http_refusal){HTTP_FORBIDDEN,
                                     "cross-site requests from a browser are refused"};
    }
    if (r->head.framing == HTTP_NO_BODY) {
        return fine;
    }
    /* body_size is 0 for a chunked body, which may be empty. */
    if (r->head.body_size > body_size_max(r)) {
        return refuse_size(r);
    }
    if (coding == NULL || strcasecmp(coding, "identity") == 0) {
        return fine;
    }
    if (strcasecmp(coding, "gzip") == 0) {
        r->gunzip = gunzip_open();
    } else if (!r->route->unpacks_body) {
        return (struct http_refusal){HTTP_UNSUPPORTED_MEDIA_TYPE,
                                     "only the content encoding gzip is supported"};
    }
    return fine;
}

struct http_refusal http_request_add(struct http_request *r, struct bytes piece)
{
    struct http_server *s = r->server;
    size_t size_max = body_size_max(r);
    enum err_code code = ERR_OK;
    if (r->body.capacity == 0 && s->spare_count > 0) {
        r->body = s->spares[--s->spare_count];
    }
    if (r->gunzip != NULL) {
        code = gunzip_take(r->gunzip, piece, size_max, &r->body);
    } else if (piece.size > size_max - r->body.size) {
        code = ERR_FULL;
    } else if (r->body.data != NULL && piece.data == r->body.data + r->body.size) {
        r->body.size += piece.size; /* the data was read directly into r->body */
    } else {
        buf_put_bytes(&r->body, piece);
    }
    if (code != ERR_OK) {
        return code == ERR_FULL ? refuse_size(r)
                                : (struct http_refusal){HTTP_BAD_REQUEST, "the body is not gzip"};
    }
    count_body(r, r->body.size);
    return fine;
}

struct http_refusal http_request_whole(struct http_request *r)
{
    bool cut = r->gunzip != NULL && !gunzip_is_whole(r->gunzip);
    gunzip_close(r->gunzip);
    r->gunzip = NULL;
    return cut ? (struct http_refusal){HTTP_BAD_REQUEST, "the gzip body is truncated"} : fine;
}

void http_request_hand_over(struct http_request *r)
{
    CHECK(!r->open);
    r->open = true;
    r->server->stats.requests_open++;
    r->server->stats.requests_taken++;
    r->route->handle(r, buf_bytes(&r->body), r->route->context);
}

void http_request_lose(struct http_request *r)
{
    r->conn = NULL;
    if (!r->open) {
        http_request_free(r);
        return;
    }
    r->server->stats.requests_lost++;
    if (r->stream != NULL) {
        http_stream_flush(r->stream);
    }
    if (r->cancelled != NULL) {
        r->cancelled(r, r->user);
    }
}

/* --- accessors for handlers --- */

const char *http_request_method(const struct http_request *r)
{
    return r->head.method;
}

const char *http_request_path(const struct http_request *r)
{
    return r->head.path;
}

char *http_request_segment(const struct http_request *r, size_t n)
{
    const char *slash = strchr(r->head.path, '/');
    for (size_t i = 0; i < n && slash != NULL; i++) {
        slash = strchr(slash + 1, '/');
    }
    return slash == NULL ? NULL : http_pairs_unescape(bytes_of(slash + 1, strcspn(slash + 1, "/")));
}

const struct guard_pass *http_request_pass(const struct http_request *r)
{
    return &r->pass;
}

void http_request_set_reported(struct http_request *r)
{
    r->pass.reported = true;
}

const char *http_request_header(const struct http_request *r, const char *name)
{
    return http_pairs_find(&r->head.headers, name);
}

const char *http_request_parameter(const struct http_request *r, const char *name)
{
    return http_pairs_find(&r->head.parameters, name);
}

const struct http_pairs *http_request_parameters(const struct http_request *r)
{
    return &r->head.parameters;
}

/* Whether a User-Agent is a browser's. Windows scripting clients also begin theirs with "Mozilla/",
 * and are excluded. */
static bool names_browser(const char *agent)
{
    static const char mozilla[] = "Mozilla/";
    return agent != NULL && strncmp(agent, mozilla, sizeof mozilla - 1) == 0 &&
           strstr(agent, "PowerShell/") == NULL && strstr(agent, "WinHttp") == NULL;
}

bool http_request_is_from_browser(const struct http_request *r)
{
    return http_request_header(r, "origin") != NULL ||
           http_request_header(r, "sec-fetch-site") != NULL ||
           names_browser(http_request_header(r, "user-agent"));
}

void http_request_watch(struct http_request *r,
                        void (*cancelled)(struct http_request *r, void *user), void *user)
{
    r->cancelled = cancelled;
    r->user = user;
}

bool http_request_is_cancelled(const struct http_request *r)
{
    return r->conn == NULL;
}

bool http_request_end_with_input(struct http_request *r)
{
    CHECK(r->conn != NULL);
    r->ends_with_input = true;
    return !r->conn->input_ended;
}

const char *http_request_peer(const struct http_request *r)
{
    CHECK(r->conn != NULL);
    return r->conn->net.conn.peer;
}

const struct tls_session *http_request_tls(const struct http_request *r)
{
    CHECK(r->conn != NULL);
    return r->conn->net.conn.tls.session;
}

/* --- the response --- */

void http_request_put_header(struct http_request *r, const char *name, const char *value)
{
    CHECK(strpbrk(name, "\r\n: ") == NULL);
    CHECK(strpbrk(value, "\r\n") == NULL);
    buf_printf(&r->headers, "%s: %s\r\n", name, value);
}

void http_request_follow_delivery(struct http_request *r, const struct http_delivery_ops *ops,
                                  void *context)
{
    r->delivery_ops = ops;
    r->delivery_context = context;
}

static void respond(struct http_request *r, enum http_status status, const char *type,
                    struct bytes body, struct buf *owner)
{
    CHECK(r->open);
    CHECK(type != NULL || body.size == 0);
    if (r->server != NULL) {
        CHECK(r->server->stats.requests_open > 0);
        r->server->stats.requests_open--;
    }
    if (r->stream != NULL) {
        body = http_stream_end(r->stream, status, body);
    }
    if (r->conn != NULL) {
        struct http_answer answer = {
            .status = status,
            .type = type,
            .headers = buf_bytes(&r->headers),
            .body = body,
            .owner = r->stream == NULL ? owner : NULL,
            .without_body = strcmp(r->head.method, "HEAD") == 0,
        };
        http_conn_answer(r->conn, &answer);
        if (r->delivery_ops != NULL) {
            CHECK(r->conn->delivery == NULL);
            r->conn->delivery_ops = r->delivery_ops;
            r->conn->delivery = r->delivery_ops->begin(r->delivery_context, r,
                                                       r->conn->out.size + r->conn->out_next.size);
        }
    }
    http_request_free(r);
}

void http_request_answer(struct http_request *r, enum http_status status, const char *type,
                         struct bytes body)
{
    respond(r, status, type, body, NULL);
}

void http_request_answer_buffer(struct http_request *r, enum http_status status, const char *type,
                                struct buf *body)
{
    respond(r, status, type, buf_bytes(body), body);
}

void http_error_put(struct buf *out, enum http_status status, const char *text)
{
    /* Clients of InfluxDB 1 read "error". Those of InfluxDB 2 read "code" and "message". */
    buf_printf(out, "{\"error\":");
    json_text_put(out, bytes_str(text));
    buf_printf(out, ",\"code\":\"%s\",\"message\":", http_status_error_code(status));
    json_text_put(out, bytes_str(text));
    buf_printf(out, "}\n");
}

void http_request_put_advice(struct http_request *r, enum http_status status)
{
    if (status == HTTP_UNAVAILABLE || status == HTTP_TOO_MANY_REQUESTS) {
        http_request_put_header(r, "Retry-After", "1");
    } else if (status == HTTP_UNAUTHORIZED) {
        http_request_put_header(r, "WWW-Authenticate",
                                "Basic realm=\"tidemark\", charset=\"UTF-8\"");
    }
}

void http_request_refuse(struct http_request *r, enum http_status status, const char *text)
{
    struct buf body = {0};
    http_error_put(&body, status, text);
    http_request_put_advice(r, status);
    http_request_answer(r, status, json_type, buf_bytes(&body));
    buf_deinit(&body);
}
