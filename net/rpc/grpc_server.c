/* SPDX-License-Identifier: Apache-2.0 */
/* The gRPC server object: its options, method table, listener, call timers and graceful
 * shutdown. */
#include "rpc/grpc_server.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "rpc/grpc_server_parts.h"
#include "rpc/option.h"

enum {
    NOTICE_MS_MAX = 1000, /* longest wait for the reply to the ping after the first GOAWAY */
    SETTINGS_FRAME_MAX = 32,
    RESETS_MAX = 1 << 30, /* disables nghttp2's reset limit: the server has its own */
};

static const unsigned allowed[] = {
    [SERVER_OPEN] = 1U << SERVER_DRAINING | 1U << SERVER_CLOSED,
    [SERVER_DRAINING] = 1U << SERVER_DRAINED | 1U << SERVER_CLOSED,
    [SERVER_DRAINED] = 1U << SERVER_CLOSED,
    [SERVER_CLOSED] = 0,
};

static void set_state(struct grpc_server *s, enum server_state next)
{
    CHECK((allowed[s->state] & 1U << next) != 0);
    s->state = next;
}

static void fill_in(struct grpc_server_options *o)
{
    o->message_size_max = size_or(o->message_size_max, LIMIT_MESSAGE_SIZE_MAX);
    o->header_size_max = size_or(o->header_size_max, LIMIT_HEADERS_SIZE_MAX);
    o->connections_max = size_or(o->connections_max, LIMIT_CONNECTIONS);
    o->streams_max = unsigned_or(o->streams_max, LIMIT_STREAMS);
    o->calls_max = size_or(o->calls_max, LIMIT_CALLS);
    o->input_size_max = size_or(o->input_size_max, LIMIT_REQUESTS_SIZE);
    o->output_size_max = size_or(o->output_size_max, LIMIT_ANSWERS_SIZE);
    o->request_ms = unsigned_or(o->request_ms, 120000);
    o->answer_ms = unsigned_or(o->answer_ms, 600000);
    o->crowded_ms = unsigned_or(o->crowded_ms, 10000);
    o->handshake_ms = unsigned_or(o->handshake_ms, 10000);
    o->keepalive_ms = unsigned_or(o->keepalive_ms, 30000);
    o->keepalive_timeout_ms = unsigned_or(o->keepalive_timeout_ms, 20000);
    o->abuse_burst = unsigned_or(o->abuse_burst, 1000);
    o->login_ms = unsigned_or(o->login_ms, GUARD_LOGIN_MS);
    o->address = NULL;
}

static unsigned shortest_timeout_ms(const struct grpc_server_options *o)
{
    unsigned shortest = o->handshake_ms < o->login_ms ? o->handshake_ms : o->login_ms;
    shortest = o->keepalive_ms < shortest ? o->keepalive_ms : shortest;
    return o->keepalive_timeout_ms < shortest ? o->keepalive_timeout_ms : shortest;
}

static void arm(struct grpc_server *s)
{
    const struct due_item *first = due_heap_first(&s->due);
    if (first == NULL) {
        return; /* a timer that is still armed fires once, harmlessly */
    }
    if (first->due_ms >= s->due_armed_ms) {
        return;
    }
    uint64_t now = net_loop_now_ms(&s->loop);
    s->due_armed_ms = first->due_ms;
    net_timer_start(&s->due_timer, first->due_ms > now ? first->due_ms - now : 0, 0);
}

static void on_due(void *owner)
{
    struct grpc_server *s = owner;
    s->due_armed_ms = GRPC_NO_DEADLINE;
    uint64_t now = net_loop_now_ms(&s->loop);
    for (;;) {
        struct due_item *first = due_heap_first(&s->due);
        if (first == NULL || first->due_ms > now) {
            break;
        }
        due_heap_remove(&s->due, first);
        call_due(first->owner);
    }
    arm(s);
}

void server_set_due(struct grpc_server *s, struct grpc_call *call, uint64_t due_ms)
{
    due_heap_set(&s->due, &call->due, due_ms);
    arm(s);
}

static void end_connections(struct grpc_server *s)
{
    while (!LIST_EMPTY(&s->net.clients)) {
        server_conn_end((struct server_conn *)LIST_FIRST(&s->net.clients));
    }
}

static void drain_step(struct grpc_server *s, uint64_t now)
{
    if (now - s->drain_start_ms >= NOTICE_MS_MAX) {
        struct net_client *c;
        LIST_FOREACH(c, &s->net.clients, entry)
        {
            server_conn_goaway((struct server_conn *)c);
        }
    }
    if (now >= s->drain_end_ms) {
        struct grpc_call *next = NULL;
        for (struct grpc_call *call = LIST_FIRST(&s->calls); call != NULL; call = next) {
            next = LIST_NEXT(call, server_entry);
            call_cancel(call, GRPC_UNAVAILABLE, "the server is shutting down");
        }
    }
    /* Allow one more sweep interval for responses to be sent, then close all connections. */
    if (now >= s->drain_end_ms + NET_SWEEP_MS_MAX) {
        end_connections(s);
    }
    if (LIST_EMPTY(&s->net.clients)) {
        set_state(s, SERVER_DRAINED);
        s->drained(s->drained_context);
    }
}

/* When output memory is scarce, ends calls whose clients have stopped reading, so that other
 * responses still fit. */
static void make_room(struct grpc_server *s, uint64_t now)
{
    struct grpc_call *next = NULL;
    bool crowded = s->stats.output_size > s->options.output_size_max / 2;
    for (struct grpc_call *call = LIST_FIRST(&s->calls); call != NULL && crowded; call = next) {
        next = LIST_NEXT(call, server_entry);
        if (call->out_size > 0 && now >= call->taken_ms + s->options.crowded_ms) {
            call_unread(call);
        }
    }
}

void server_swept(void *owner, uint64_t now)
{
    struct grpc_server *s = owner;
    make_room(s, now);
    if (s->state == SERVER_DRAINING) {
        drain_step(s, now);
    }
}

static void on_loop_closed(void *owner)
{
    struct grpc_server *s = owner;
    CHECK(LIST_EMPTY(&s->net.clients));
    CHECK(LIST_EMPTY(&s->calls));
    due_heap_deinit(&s->due);
    nghttp2_session_callbacks_del(s->callbacks);
    nghttp2_option_del(s->h2_options);
    mem_free(s->methods);
    mem_free(s);
}

static void init_h2(struct grpc_server *s)
{
    CHECK(nghttp2_session_callbacks_new(&s->callbacks) == 0);
    server_conn_callbacks(s->callbacks);
    CHECK(nghttp2_option_new(&s->h2_options) == 0);
    nghttp2_option_set_no_auto_window_update(s->h2_options, 1);
    nghttp2_option_set_no_closed_streams(s->h2_options, 1);
    nghttp2_option_set_max_settings(s->h2_options, SETTINGS_FRAME_MAX);
#ifdef TIDEMARK_H2_RESET_LIMIT
    nghttp2_option_set_stream_reset_rate_limit(s->h2_options, RESETS_MAX, RESETS_MAX);
#endif
}

enum err_code grpc_server_open(const struct grpc_server_options *options, struct grpc_server **out,
                               struct err *e)
{
    int fd = -1;
    uint16_t port = 0;
    enum err_code code = net_listener_bind(options->loop, options->address, &fd, &port, e);
    if (code != ERR_OK) {
        return code;
    }
    struct grpc_server *s = mem_zalloc(sizeof *s);
    s->options = *options;
    fill_in(&s->options);
    s->due_armed_ms = GRPC_NO_DEADLINE;
    LIST_INIT(&s->calls);
    TAILQ_INIT(&s->held);
    init_h2(s);
    net_loop_init(&s->loop, options->loop, on_loop_closed, s);
    struct net_server_options net = {
        .protocol = &server_conn_protocol,
        .owner = s,
        .log = options->log,
        .tls = s->options.tls,
        .asks_certificate = s->options.asks_certificate,
        .connections_max = s->options.connections_max,
        .timeout_ms_min = shortest_timeout_ms(&s->options),
    };
    net_server_open(&s->net, &s->loop, fd, port, &net);
    net_timer_init(&s->due_timer, &s->loop, on_due, s);
    log_info(s->options.log, "rpc", "grpc-listening", "address=%s port=%u", options->address,
             (unsigned)port);
    *out = s;
    return ERR_OK;
}

uint16_t grpc_server_port(const struct grpc_server *s)
{
    return s->net.listener.port;
}

const struct grpc_method *server_method(const struct grpc_server *s, struct bytes path)
{
    for (size_t i = 0; i < s->method_count; i++) {
        const struct method_slot *slot = &s->methods[i];
        if (slot->path_size == path.size && memcmp(slot->method->path, path.data, path.size) == 0) {
            return slot->method;
        }
    }
    return NULL;
}

void grpc_server_add(struct grpc_server *s, const struct grpc_method *methods, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        CHECK(methods[i].message != NULL);
        CHECK((methods[i].half_close != NULL) == (methods[i].kind == GRPC_BIDI));
        CHECK(server_method(s, bytes_str(methods[i].path)) == NULL);
        s->methods =
            mem_grow(s->methods, &s->method_capacity, s->method_count + 1, sizeof s->methods[0]);
        s->methods[s->method_count] = (struct method_slot){&methods[i], strlen(methods[i].path)};
        s->method_count++;
    }
}

const struct grpc_method *grpc_server_method(const struct grpc_server *s, size_t i)
{
    return i < s->method_count ? s->methods[i].method : NULL;
}

void grpc_server_recheck(struct grpc_server *s)
{
    /* Resuming a call may remove other calls from the list, so rotate the list instead of iterating
     * over it. */
    for (size_t left = s->held_count; left > 0 && !TAILQ_EMPTY(&s->held); left--) {
        struct grpc_call *call = TAILQ_FIRST(&s->held);
        TAILQ_REMOVE(&s->held, call, held_entry);
        TAILQ_INSERT_TAIL(&s->held, call, held_entry);
        call_recheck(call);
    }
}

void grpc_server_review(struct grpc_server *s)
{
    const struct request_guard *guard = s->options.guard;
    struct grpc_call *call;
    /* Iterating is safe: an open call still has its stream, so it stays in the list even if its
     * handler finishes it. */
    LIST_FOREACH(call, &s->calls, server_entry)
    {
        struct err why;
        enum guard_verdict verdict = call->state == CALL_OPEN
                                         ? guard->review(guard->context, &call->pass, &why)
                                         : GUARD_ADMIT;
        if (verdict != GUARD_ADMIT) {
            call_cancel(call, guard_grpc_status(verdict), why.text);
        }
    }
}

void grpc_server_stats(const struct grpc_server *s, struct grpc_server_stats *out)
{
    *out = s->stats;
    out->connections = s->net.client_count;
    out->connections_taken = s->net.accepted_count;
}

void grpc_server_drain(struct grpc_server *s, unsigned grace_ms, void (*done)(void *context),
                       void *context)
{
    set_state(s, SERVER_DRAINING);
    net_server_drain(&s->net);
    s->drain_start_ms = net_loop_now_ms(&s->loop);
    s->drain_end_ms = s->drain_start_ms + grace_ms;
    s->drained = done;
    s->drained_context = context;
    struct net_client *c;
    LIST_FOREACH(c, &s->net.clients, entry)
    {
        server_conn_notice((struct server_conn *)c);
    }
}

void grpc_server_close(struct grpc_server *s)
{
    if (s == NULL) {
        return;
    }
    set_state(s, SERVER_CLOSED);
    end_connections(s);
    while (!LIST_EMPTY(&s->calls)) {
        call_orphan(LIST_FIRST(&s->calls));
    }
    net_server_close(&s->net);
    net_timer_close(&s->due_timer, NULL);
    net_loop_close(&s->loop);
}
