/* SPDX-License-Identifier: Apache-2.0 */
/* The state machine of one HTTP/1.1 connection. It reads one request at a time, checks access,
 * passes the request to its handler, and writes the response. */
#include <inttypes.h>

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/memory_pool.h"
#include "base/text/calendar.h"
#include "io/io.h"
#include "rpc/http_server_parts.h"

enum {
    KEEP_CAPACITY_MAX = 64 * 1024,
    PROBE_SHARE = 128, /* one in this many connections is kept for requests that only read */
};

#define NEVER UINT64_MAX

static const struct http_refusal no_room = {HTTP_UNAVAILABLE, "too many requests are in progress"};

static const unsigned allowed[] = {
    [HTTP_CONN_HEAD] = 1U << HTTP_CONN_HELD | 1U << HTTP_CONN_ANSWER | 1U << HTTP_CONN_LINGER,
    [HTTP_CONN_HELD] = 1U << HTTP_CONN_BODY | 1U << HTTP_CONN_ANSWER,
    [HTTP_CONN_BODY] = 1U << HTTP_CONN_OPEN | 1U << HTTP_CONN_ANSWER | 1U << HTTP_CONN_LINGER,
    [HTTP_CONN_OPEN] = 1U << HTTP_CONN_ANSWER,
    [HTTP_CONN_ANSWER] = 1U << HTTP_CONN_HEAD | 1U << HTTP_CONN_LINGER,
    [HTTP_CONN_LINGER] = 0,
};

static void note_progress(struct http_conn *c)
{
    c->progress_ms = net_loop_now_ms(&c->server->loop);
}

static void end_delivery(struct http_conn *c)
{
    if (c->delivery != NULL) {
        c->delivery_ops->end(c->delivery);
        c->delivery = NULL;
    }
}

/* Enters a state that times out after 'patience_ms'. 0 means no timeout. */
static void set_state(struct http_conn *c, enum http_conn_state next, unsigned patience_ms)
{
    CHECK((allowed[c->state] & 1U << next) != 0);
    c->state = next;
    note_progress(c);
    c->due_ms = patience_ms == 0 ? NEVER : net_loop_now_ms(&c->server->loop) + patience_ms;
}

static struct http_conn *conn_of(struct net_conn *net)
{
    return (struct http_conn *)net;
}

/* Charges an oversized request head to the server's budget until it is answered, so that not every
 * connection can hold one. Returns false if the budget is exhausted. */
static bool hold_head(struct http_conn *c, size_t size)
{
    struct http_server *s = c->server;
    size_t wanted = size > LIMIT_HEADERS_SIZE_MAX ? size : 0;
    CHECK(s->long_heads_size >= c->long_head_size);
    s->long_heads_size -= c->long_head_size;
    bool fits = s->long_heads_size + wanted <= HTTP_LONG_HEADS_SIZE_MAX;
    c->long_head_size = fits ? wanted : 0;
    s->long_heads_size += c->long_head_size;
    return fits;
}

/* --- responses --- */

/* RFC 9110, section 5.6.7: "Date: Thu, 01 Jan 1970 00:00:00 GMT". */
static void put_date(struct buf *out, int64_t wall_us)
{
    static const char *const weekdays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
    static const char *const months[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                         "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    int64_t wall_s = calendar_floor_div(wall_us, 1000000);
    int64_t days = calendar_floor_div(wall_s, CALENDAR_DAY_S);
    int second = (int)calendar_floor_rest(wall_s, CALENDAR_DAY_S);
    struct calendar_date date = calendar_date_of(days);
    buf_printf(out, "Date: %s, %02u %s %04" PRId64 " %02d:%02d:%02d GMT\r\n",
               weekdays[calendar_weekday(days)], date.day, months[date.month - 1], date.year,
               second / 3600, second / 60 % 60, second % 60);
}

static void put_head(struct http_conn *c, const struct http_answer *a)
{
    struct buf *out = &c->out;
    buf_printf(out, "HTTP/1.1 %d %s\r\n", (int)a->status, http_status_text(a->status));
    if (c->server->options.io != NULL) {
        put_date(out, io_wall_us(c->server->options.io));
    }
    if (a->type != NULL) {
        buf_printf(out, "Content-Type: %s\r\n", a->type);
    }
    if (!c->streams && a->status != HTTP_NO_CONTENT && a->status != HTTP_NOT_MODIFIED) {
        buf_printf(out, "Content-Length: %zu\r\n", a->body.size);
    }
    if (!c->keep_alive) {
        buf_printf(out, "Connection: close\r\n");
    }
    buf_put_bytes(out, a->headers);
    buf_put(out, "\r\n", 2);
}

void http_conn_send_piece(struct http_conn *c, const struct http_answer *a)
{
    CHECK(c->state == HTTP_CONN_OPEN);
    if (!c->streams) {
        c->streams = true;
        c->keep_alive = false;
        put_head(c, a);
    }
    buf_put_bytes(&c->out, a->body);
    c->due_ms = net_loop_now_ms(&c->server->loop) + c->server->options.transfer_ms;
    net_conn_mark(&c->net.conn);
}

static void report_refusal(const struct http_conn *c, enum http_status status)
{
    struct http_request *r = c->request;
    bool is_denied = status == HTTP_UNAUTHORIZED || status == HTTP_FORBIDDEN;
    bool is_invalid = status == HTTP_BAD_REQUEST || status == HTTP_NOT_FOUND ||
                      status == HTTP_CONTENT_TOO_LARGE || status == HTTP_UNSUPPORTED_MEDIA_TYPE;
    if (status == HTTP_FORBIDDEN && r != NULL && r->route != NULL) {
        guard_report_forbidden(c->server->options.guard,
                               &(struct guard_refusal){.path = r->route->path, .http = r});
    }
    if ((is_denied || is_invalid) && r != NULL && r->route != NULL) {
        guard_report(
            c->server->options.guard, &r->pass,
            &(struct guard_refusal){
                .path = r->route->path, .rule = r->route->rule, .http = r, .is_denied = is_denied});
    }
}

void http_conn_answer(struct http_conn *c, const struct http_answer *a)
{
    report_refusal(c, a->status);
    c->request = NULL;
    (void)hold_head(c, 0);
    if (!c->streams) {
        put_head(c, a);
    }
    if (!a->without_body && a->owner != NULL && a->body.size > KEEP_CAPACITY_MAX) {
        CHECK(c->out_next.size == 0);
        c->out_next = *a->owner;
        *a->owner = (struct buf){0};
    } else if (!a->without_body) {
        buf_put_bytes(&c->out, a->body);
    }
    set_state(c, HTTP_CONN_ANSWER, c->server->options.transfer_ms);
    net_conn_mark(&c->net.conn);
}

/* Sends an error response. 'whole' means that the entire request has arrived, so the connection can
 * be reused. */
static void refuse(struct http_conn *c, struct http_refusal refusal, bool whole)
{
    struct http_request *r = c->request;
    struct buf body = {0};
    log_debug(c->server->options.log, "rpc", "http-refused", "peer=%s status=%d reason=\"%s\"",
              c->net.conn.peer, (int)refusal.status, refusal.reason);
    c->server->stats.requests_refused++;
    if (!whole) {
        c->unread = true;
        c->keep_alive = false;
        byte_queue_deinit(&c->in); /* later input is also discarded */
    }
    if (r != NULL) {
        http_request_put_advice(r, refusal.status);
    }
    http_error_put(&body, refusal.status, refusal.reason);
    struct http_answer answer = {
        .status = refusal.status,
        .type = "application/json",
        .headers = r == NULL ? (struct bytes){0} : buf_bytes(&r->headers),
        .body = buf_bytes(&body),
        .without_body = r != NULL && strcmp(r->head.method, "HEAD") == 0,
    };
    http_conn_answer(c, &answer);
    buf_deinit(&body);
    if (r != NULL) {
        http_request_free(r);
    }
}

/* --- requests; each step says whether there may be more to do --- */

static enum guard_verdict ask_guard(struct http_conn *c, struct err *why)
{
    const struct request_guard *guard = c->server->options.guard;
    struct http_request *r = c->request;
    if (guard == NULL) {
        return GUARD_ADMIT;
    }
    struct guard_request request = {
        .method = r->route->method,
        .path = r->route->path,
        .rule = r->route->rule,
        .peer = c->net.conn.peer,
        .authorization = http_request_header(r, "authorization"),
        .user = http_request_parameter(r, "u"),
        .password = http_request_parameter(r, "p"),
        .host = http_request_header(r, "host"),
        .from_browser = http_request_is_from_browser(r),
        .login = &c->login,
        .pass = &r->pass,
    };
    return guard->admit(guard->context, &request, why);
}

static void admit_request(struct http_conn *c)
{
    const struct http_head *head = &c->request->head;
    bool whole = head->framing == HTTP_NO_BODY;
    struct err why;
    enum guard_verdict verdict = ask_guard(c, &why);
    if (verdict == GUARD_WAIT) {
        return;
    }
    if (verdict != GUARD_ADMIT) {
        refuse(c, (struct http_refusal){guard_http_status(verdict), why.text}, whole);
        return;
    }
    set_state(c, HTTP_CONN_BODY, c->server->options.transfer_ms);
    if (head->wants_go && !whole) {
        buf_printf(&c->out, "HTTP/1.1 100 Continue\r\n\r\n");
        net_conn_mark(&c->net.conn);
    }
}

/* Routes and validates a new request. Takes ownership of 'head'. */
static void begin_request(struct http_conn *c, struct http_head *head)
{
    bool whole = head->framing == HTTP_NO_BODY;
    c->keep_alive = head->keep_alive;
    c->body = http_body_begin(head);
    c->request = http_request_open(c, head);
    struct http_refusal refusal = http_server_route(c->server, c->request);
    if (refusal.status == 0) {
        refusal = http_request_judge(c->request);
    }
    if (refusal.status != 0) {
        refuse(c, refusal, whole);
        return;
    }
    set_state(c, HTTP_CONN_HELD, c->server->options.transfer_ms);
    admit_request(c);
}

static bool take_head(struct http_conn *c)
{
    struct bytes input = byte_queue_view(&c->in);
    struct http_head head = {0};
    size_t size = 0;
    if (input.size == 0) {
        return false;
    }
    if (c->line == 0 && input.size >= 2 && memcmp(input.data, "\r\n", 2) == 0) {
        /* Some clients send an extra CRLF after a body (RFC 9112, section 2.2). */
        byte_queue_drop(&c->in, 2);
        if (c->begun) {
            c->begun = false;
            c->due_ms = net_loop_now_ms(&c->server->loop) + c->server->options.idle_ms;
        }
        return true;
    }
    struct http_refusal refusal = http_head_find(input, &c->line, &size);
    if (refusal.status == 0 && !hold_head(c, size > 0 ? size : input.size)) {
        refusal = (struct http_refusal){
            HTTP_UNAVAILABLE,
            "too many requests with long URLs are in progress: retry, or send the query with POST"};
    }
    if (refusal.status == 0 && size == 0) {
        if (!c->begun) {
            c->begun = true;
            c->due_ms = net_loop_now_ms(&c->server->loop) + c->server->options.head_ms;
        }
        return false;
    }
    if (refusal.status == 0) {
        refusal = http_head_parse(bytes_of(input.data, size), &head);
    }
    if (refusal.status != 0) {
        refuse(c, refusal, false);
        return true;
    }
    byte_queue_drop(&c->in, size);
    if (c->long_head_size > 0) { /* release the large buffer that the oversized head needed */
        struct byte_queue rest = {0};
        byte_queue_push(&rest, byte_queue_view(&c->in));
        byte_queue_deinit(&c->in);
        c->in = rest;
    }
    c->line = 0;
    c->begun = false;
    begin_request(c, &head);
    return true;
}

/* Enforces input_size_max by rejecting the newest incomplete requests, possibly including this
 * connection's. The oldest requests can thus always complete. */
static struct http_refusal make_room(const struct http_conn *c)
{
    const struct http_server *s = c->server;
    struct http_request *next = LIST_FIRST(&s->requests);
    while (s->stats.input_size > s->options.input_size_max ||
           !memory_pool_keeps_message(s->stats.input_size, c->request->body.size)) {
        struct http_request *newest = next;
        next = LIST_NEXT(newest, entry);
        if (newest == c->request) {
            return no_room;
        }
        if (!newest->open && newest->body.size > 0) {
            refuse(newest->conn, no_room, false);
        }
    }
    return (struct http_refusal){0};
}

static struct http_refusal take_piece(struct http_conn *c, struct bytes input, size_t *used)
{
    struct bytes piece;
    *used = http_body_take(&c->body, input, &piece);
    if (c->body.state == HTTP_BODY_BAD) {
        return (struct http_refusal){HTTP_BAD_REQUEST,
                                     "the chunked encoding of the body is invalid"};
    }
    struct http_refusal refusal = {0};
    if (piece.size > 0) {
        refusal = http_request_add(c->request, piece);
    }
    return refusal.status == 0 ? make_room(c) : refusal;
}

static struct http_refusal take_pieces(struct http_conn *c)
{
    struct http_refusal refusal = {0};
    while (refusal.status == 0 && c->body.state != HTTP_BODY_DONE && byte_queue_size(&c->in) > 0) {
        size_t used = 0;
        refusal = take_piece(c, byte_queue_view(&c->in), &used);
        byte_queue_drop(&c->in, used);
    }
    return refusal;
}

static struct http_refusal permit_request(struct http_request *r, struct err *why)
{
    const struct request_guard *guard = r->server->options.guard;
    enum guard_verdict verdict =
        guard == NULL ? GUARD_ADMIT
                      : guard->permit(guard->context, &r->pass, buf_bytes(&r->body), why);
    return verdict == GUARD_ADMIT ? (struct http_refusal){0}
                                  : (struct http_refusal){guard_http_status(verdict), why->text};
}

/* A connection whose request is with a handler cannot be evicted. Writes that wait, such as for a
 * lock, must therefore leave some connections to the probes. */
static bool crowds_out_probes(const struct http_request *r)
{
    size_t count_max = r->server->options.connections_max;
    return r->server->stats.requests_open >= count_max - (count_max / PROBE_SHARE) &&
           count_max >= PROBE_SHARE && strcmp(r->route->method, "GET") != 0;
}

static bool take_body(struct http_conn *c)
{
    struct err why;
    struct http_refusal refusal = take_pieces(c);
    bool whole = c->body.state == HTTP_BODY_DONE;
    if (refusal.status == 0 && !whole) {
        return false;
    }
    if (refusal.status == 0) {
        refusal = http_request_whole(c->request);
    }
    if (refusal.status == 0) {
        refusal = permit_request(c->request, &why);
    }
    if (refusal.status == 0 && crowds_out_probes(c->request)) {
        refusal = no_room;
    }
    if (refusal.status != 0) {
        refuse(c, refusal, whole);
        return true;
    }
    set_state(c, HTTP_CONN_OPEN, c->input_ended ? c->server->options.half_closed_ms : 0);
    http_request_hand_over(c->request);
    return true;
}

/* Applies backpressure. While a request is being handled or answered, later input is buffered up to
 * HTTP_AHEAD_SIZE_MAX, and then reading pauses. */
static void pause_or_go_on(struct http_conn *c)
{
    bool busy =
        c->state == HTTP_CONN_HELD || c->state == HTTP_CONN_OPEN || c->state == HTTP_CONN_ANSWER;
    bool pause = busy && byte_queue_size(&c->in) >= HTTP_AHEAD_SIZE_MAX;
    if (pause != c->paused && net_conn_is_open(&c->net.conn)) {
        c->paused = pause;
        net_conn_pause(&c->net.conn, pause);
    }
    bool in_data = c->body.state == HTTP_BODY_SIZED || c->body.state == HTTP_BODY_DATA;
    net_conn_expect(&c->net.conn, c->state == HTTP_CONN_BODY && in_data ? c->body.left : 0);
}

/* Stops reading requests, and closes the connection after the pending output is sent. */
static void finish(struct http_conn *c)
{
    if (c->request != NULL) {
        http_request_free(c->request); /* an incomplete request */
        c->request = NULL;
    }
    set_state(c, HTTP_CONN_LINGER, c->server->options.transfer_ms);
    net_conn_finish(&c->net.conn);
}

/* Processes the buffered input as far as possible. */
static void advance(struct http_conn *c)
{
    bool more = true;
    while (more) {
        switch (c->state) {
        case HTTP_CONN_HEAD:
            more = take_head(c);
            break;
        case HTTP_CONN_BODY:
            more = take_body(c);
            break;
        case HTTP_CONN_HELD: /* resumed by http_conn_recheck() */
        case HTTP_CONN_OPEN:
        case HTTP_CONN_ANSWER: /* resumed by on_fill() */
        case HTTP_CONN_LINGER:
            more = false;
            break;
        }
    }
    if (c->input_ended && (c->state == HTTP_CONN_HEAD || c->state == HTTP_CONN_BODY)) {
        finish(c);
    }
    pause_or_go_on(c);
}

void http_conn_recheck(struct http_conn *c)
{
    if (c->state == HTTP_CONN_HELD) {
        admit_request(c);
        advance(c);
    }
}

void http_conn_review(struct http_conn *c)
{
    const struct request_guard *guard = c->server->options.guard;
    struct http_request *r = c->request;
    struct err why;
    enum guard_verdict verdict =
        c->state == HTTP_CONN_OPEN ? guard->review(guard->context, &r->pass, &why) : GUARD_ADMIT;
    if (verdict != GUARD_ADMIT) {
        c->request = NULL; /* the handler owns the request */
        refuse(c, (struct http_refusal){guard_http_status(verdict), why.text}, false);
        pause_or_go_on(c);
        http_request_lose(r);
    }
}

/* --- the network --- */

/* Returns how many of the next bytes can be read directly into the request body, bypassing the
 * input queue. */
static uint64_t direct_size(const struct http_conn *c)
{
    bool direct = c->state == HTTP_CONN_BODY && c->body.state == HTTP_BODY_SIZED && !c->unread &&
                  byte_queue_size(&c->in) == 0;
    return direct ? c->body.left : 0;
}

static struct buf *on_input_place(struct net_conn *net, uint64_t *size_max)
{
    struct http_conn *c = conn_of(net);
    *size_max = direct_size(c);
    return *size_max > 0 && c->request->gunzip == NULL ? &c->request->body : NULL;
}

static void on_read(struct net_conn *net, struct bytes input)
{
    struct http_conn *c = conn_of(net);
    if (c->unread) {
        return;
    }
    if (c->state == HTTP_CONN_HEAD || c->state == HTTP_CONN_BODY) {
        note_progress(c);
    }
    if (input.size > direct_size(c) || input.size == 0) {
        byte_queue_push(&c->in, input);
    } else {
        size_t used = 0;
        struct http_refusal refusal = take_piece(c, input, &used);
        CHECK(used == input.size);
        if (refusal.status != 0) {
            refuse(c, refusal, c->body.state == HTTP_BODY_DONE);
        }
    }
    advance(c);
}

static void on_lacks_tls(struct net_conn *net, struct bytes input, struct buf *out)
{
    (void)input;
    conn_of(net)->server->stats.requests_refused++;
    struct buf body = {0};
    http_error_put(&body, HTTP_BAD_REQUEST, "this port requires TLS: use https://");
    buf_printf(out,
               "HTTP/1.1 400 Bad Request\r\nContent-Type: application/json\r\n"
               "Content-Length: %zu\r\nConnection: close\r\n\r\n",
               body.size);
    buf_put_bytes(out, buf_bytes(&body));
    buf_deinit(&body);
}

static void on_input_ended(struct net_conn *net)
{
    struct http_conn *c = conn_of(net);
    c->input_ended = true;
    if (c->state == HTTP_CONN_OPEN && c->request->ends_with_input) {
        http_conn_end(c);
        return;
    }
    if (c->state == HTTP_CONN_OPEN) {
        c->due_ms = net_loop_now_ms(&c->server->loop) + c->server->options.half_closed_ms;
    }
    advance(c);
}

/* Called when a response is fully written. Starts the next request or closes the connection. */
static void end_answer(struct http_conn *c)
{
    if (!c->keep_alive || c->server->closed) {
        finish(c);
    } else {
        byte_queue_trim(&c->in, KEEP_CAPACITY_MAX);
        set_state(c, HTTP_CONN_HEAD, c->server->options.idle_ms);
        advance(c);
    }
}

static void on_fill(struct net_conn *net, struct buf *out)
{
    struct http_conn *c = conn_of(net);
    while (out->size < NET_FILL_SIZE && !net->finishing) {
        size_t left = c->out.size - c->out_taken;
        size_t size = left < NET_FILL_SIZE ? left : NET_FILL_SIZE;
        if (size > 0) {
            buf_put(out, c->out.data + c->out_taken, size);
            c->out_taken += size;
            note_progress(c);
        }
        if (size < left) {
            return;
        }
        buf_reset(&c->out);
        c->out_taken = 0;
        if (c->out_next.size > 0) {
            buf_deinit(&c->out);
            c->out = c->out_next;
            c->out_next = (struct buf){0};
            continue;
        }
        end_delivery(c);
        if (c->out.capacity > KEEP_CAPACITY_MAX) {
            buf_deinit(&c->out);
        }
        if (c->state == HTTP_CONN_OPEN && c->request->stream != NULL) {
            c->due_ms = c->streams ? NEVER : c->due_ms;
            http_stream_wake(c->request->stream);
        }
        if (c->state != HTTP_CONN_ANSWER) {
            return;
        }
        end_answer(c);
    }
}

static void on_ended(struct net_conn *net, int status)
{
    (void)status;
    http_conn_end(conn_of(net));
}

static void on_closed(struct net_conn *net)
{
    mem_free(conn_of(net));
}

static const struct net_conn_ops conn_ops = {.read = on_read,
                                             .input_place = on_input_place,
                                             .fill = on_fill,
                                             .input_ended = on_input_ended,
                                             .lacks_tls = on_lacks_tls,
                                             .ended = on_ended,
                                             .closed = on_closed};

static void on_accepted(void *owner, struct net_client *client)
{
    struct http_server *s = owner;
    struct http_conn *c = (struct http_conn *)client;
    c->server = s;
    note_progress(c);
    c->known_ms = net_loop_now_ms(&s->loop);
    c->due_ms = net_loop_now_ms(&s->loop) + s->options.idle_ms;
}

void http_conn_end(struct http_conn *c)
{
    net_server_remove(&c->server->net, &c->net); /* only the closed() callback follows */
    end_delivery(c);
    (void)hold_head(c, 0);
    byte_queue_deinit(&c->in);
    buf_deinit(&c->out);
    buf_deinit(&c->out_next);
    if (c->request != NULL) {
        http_request_lose(c->request);
        c->request = NULL;
    }
}

/* A connection is idle while it waits for its client to send or to read. */
static uint64_t idle_since_ms(const struct net_client *client)
{
    const struct http_conn *c = (const struct http_conn *)client;
    if (guard_is_stranger(c->server->options.guard, c->login)) {
        return 0;
    }
    bool busy = c->state == HTTP_CONN_HELD || (c->state == HTTP_CONN_OPEN && c->out.size == 0);
    return busy ? NET_SERVER_BUSY : c->progress_ms;
}

static void evict(struct net_client *client)
{
    http_conn_end((struct http_conn *)client);
}

static void sweep(struct net_client *client, uint64_t now_ms)
{
    struct http_conn *c = (struct http_conn *)client;
    const struct http_server_options *o = &c->server->options;
    /* Double the login timeout while a request is in progress. */
    uint64_t login_ms = c->state == HTTP_CONN_HEAD ? o->login_ms : 2 * (uint64_t)o->login_ms;
    if (!guard_is_stranger(o->guard, c->login)) {
        c->known_ms = now_ms;
    } else if (now_ms - c->known_ms > login_ms) {
        http_conn_end(c);
        return;
    }
    if (c->delivery != NULL &&
        !c->delivery_ops->may_continue(c->delivery, now_ms - c->progress_ms)) {
        http_conn_end(c);
        return;
    }
    if (now_ms < c->due_ms) {
        return;
    }
    bool sending = c->state == HTTP_CONN_BODY || (c->state == HTTP_CONN_HEAD && c->begun);
    if (sending) {
        bool batch = c->request != NULL && c->request->pass.batch;
        enum http_status status = batch ? HTTP_UNAVAILABLE : HTTP_REQUEST_TIMEOUT;
        refuse(c, (struct http_refusal){status, "the request was sent too slowly"}, false);
    } else {
        http_conn_end(c);
    }
}

const struct net_server_protocol http_conn_protocol = {
    .client_size = sizeof(struct http_conn),
    .tls_protocol = TLS_HTTP,
    .conn_ops = &conn_ops,
    .accepted = on_accepted,
    .idle_since_ms = idle_since_ms,
    .evict = evict,
    .sweep = sweep,
};
