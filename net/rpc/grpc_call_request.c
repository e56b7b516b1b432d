/* SPDX-License-Identifier: Apache-2.0 */
/* Receives the request of one gRPC call: checks its headers and limits, and passes its
 * messages to the handler. */
#include <stdio.h>

#include "base/memory_pool.h"
#include "rpc/grpc_server_parts.h"
#include "rpc/grpc_text.h"

static const char no_room[] = "no memory is free for the request; retry later";

static void keep_timeout(struct grpc_call *call, struct bytes value)
{
    uint64_t ms = 0;
    if (!grpc_timeout_parse(value, &ms)) {
        call_refuse(call, GRPC_INVALID_ARGUMENT, "grpc-timeout is not a time");
        return;
    }
    call->deadline_ms = net_loop_now_ms(&call->server->loop) + ms;
}

static void known_header(struct grpc_call *call, struct bytes name, struct bytes value)
{
    if (h2_is(name.data, name.size, ":path")) {
        call->method = server_method(call->server, value);
    } else if (h2_is(name.data, name.size, ":method")) {
        call->is_post = h2_is(value.data, value.size, "POST");
    } else if (h2_is(name.data, name.size, "content-type")) {
        call->is_grpc = h2_is_grpc_content(value);
    } else if (h2_is(name.data, name.size, "grpc-timeout")) {
        keep_timeout(call, value);
    } else if (h2_is(name.data, name.size, "grpc-encoding")) {
        call->inbox.gzip = h2_is(value.data, value.size, "gzip");
    } else if (name.size > 0 && name.data[0] != ':') {
        h2_pairs_put(&call->metadata, name, value);
    }
}

void call_header(struct grpc_call *call, struct bytes name, struct bytes value)
{
    enum { FIELD_OVERHEAD = 32 }; /* bytes counted per header field (RFC 9113, section 6.5.2) */
    if (call->state != CALL_HEADERS) {
        return;
    }
    call->header_size += name.size + value.size + FIELD_OVERHEAD;
    if (call->header_size > call->server->options.header_size_max) {
        call_refuse(call, GRPC_RESOURCE_EXHAUSTED, "the request's headers are too large");
        return;
    }
    known_header(call, name, value);
}

/* Sets whether the call waits for the client to send the rest of a message, or to read (BIDI). Such
 * a wait is limited to request_ms. Otherwise only the client's deadline applies. */
static void set_awaited(struct grpc_call *call, bool awaited)
{
    struct grpc_server *s = call->server;
    uint64_t due_ms = call->deadline_ms;
    if (call->awaited == awaited) {
        return;
    }
    call->awaited = awaited;
    if (awaited && due_ms > net_loop_now_ms(&s->loop) + s->options.request_ms) {
        due_ms = net_loop_now_ms(&s->loop) + s->options.request_ms;
    }
    if (due_ms == GRPC_NO_DEADLINE) {
        due_heap_remove(&s->due, &call->due);
    } else {
        server_set_due(s, call, due_ms);
    }
}

/* --- authentication and authorization --- */

void call_set_held(struct grpc_call *call, bool held)
{
    if (call->held == held) {
        return;
    }
    struct grpc_server *s = call->server;
    struct server_conn *c = call->conn;
    call->held = held;
    if (held) {
        TAILQ_INSERT_TAIL(&s->held, call, held_entry);
        s->held_count++;
        c->held_count++;
    } else {
        TAILQ_REMOVE(&s->held, call, held_entry);
        s->held_count--;
        c->held_count--;
    }
    if (c->held_count == (held ? 1U : 0U) && net_conn_is_open(&c->net.conn)) {
        net_conn_pause(&c->net.conn, held);
    }
}

static void limit_probe(struct grpc_call *call)
{
    size_t count = 0;
    const struct grpc_call *other;
    LIST_FOREACH(other, &call->conn->calls, conn_entry)
    {
        count += other->pass.probe && other->state != CALL_ENDED ? 1 : 0;
    }
    call->inbox.size_max = GUARD_PROBE_SIZE_MAX;
    if (call->conn->login == 0 && count > GUARD_PROBES_MAX) {
        call_refuse(call, GRPC_RESOURCE_EXHAUSTED, "too many calls without a login");
    }
}

const struct tls_session *grpc_call_tls(const struct grpc_call *call)
{
    return call->conn != NULL ? call->conn->net.conn.tls.session : NULL;
}

/* Asks the access guard about a call, which is then admitted, held until its login is checked, or
 * rejected. */
static void ask_guard(struct grpc_call *call)
{
    const struct request_guard *guard = call->server->options.guard;
    const struct tls_session *tls = grpc_call_tls(call);
    char name[GUARD_NAME_SIZE];
    struct guard_request request = {
        .path = call->method->path,
        .peer = call->peer,
        .authorization = grpc_call_metadata(call, "authorization"),
        .certified_name =
            tls != NULL && tls_session_peer_name(tls, name, sizeof name) ? name : NULL,
        .login = &call->conn->login,
        .pass = &call->pass,
    };
    struct err why;
    enum guard_verdict verdict = guard->admit(guard->context, &request, &why);
    if (verdict == GUARD_WAIT && !call->held && call->server->held_count >= GUARD_WAITING_MAX) {
        call_refuse(call, GRPC_RESOURCE_EXHAUSTED, "too many calls wait for a login; retry later");
    } else if (verdict == GUARD_WAIT) {
        call_set_held(call, true);
    } else if (verdict != GUARD_ADMIT) {
        call_refuse(call, guard_grpc_status(verdict), why.text);
    } else {
        call_set_held(call, false);
        if (call->pass.probe) {
            limit_probe(call);
        }
    }
}

/* Asks the access guard to authorize a message. If it is denied, ends the call and returns
 * false. */
static bool is_permitted(struct grpc_call *call, struct bytes message)
{
    const struct request_guard *guard = call->server->options.guard;
    struct err why;
    enum guard_verdict verdict =
        guard == NULL ? GUARD_ADMIT : guard->permit(guard->context, &call->pass, message, &why);
    if (verdict != GUARD_ADMIT) {
        call_cancel(call, guard_grpc_status(verdict), why.text);
    }
    return verdict == GUARD_ADMIT;
}

/* --- the request --- */

void call_headers_done(struct grpc_call *call)
{
    if (call->state != CALL_HEADERS) {
        return;
    }
    struct grpc_server *s = call->server;
    if (!call->is_post || !call->is_grpc) {
        call_refuse_http(call, call->method == NULL ? "404" : call->is_post ? "415" : "405");
        return;
    }
    if (call->method == NULL) {
        call_refuse(call, GRPC_UNIMPLEMENTED, "no such method");
        return;
    }
    if (s->call_count > s->options.calls_max) {
        call_refuse(call, GRPC_RESOURCE_EXHAUSTED, "too many calls are in progress");
        return;
    }
    call_count_input(call);
    if (s->stats.input_size > s->options.input_size_max) {
        call_refuse(call, GRPC_RESOURCE_EXHAUSTED, no_room);
        return;
    }
    if (call->method->message_size_max > 0) {
        call->inbox.size_max = call->method->message_size_max;
    }
    call_set_state(call, CALL_REQUEST);
    set_awaited(call, true);
    if (s->options.guard != NULL) {
        ask_guard(call);
    }
}

static void open_for_handler(struct grpc_call *call)
{
    call_set_state(call, CALL_OPEN);
    call->owed = true;
    call->server->stats.calls_open++;
    call->server->stats.calls_started++;
    set_awaited(call, false);
}

static void refuse_size(struct grpc_call *call)
{
    const char *advice = call->method->size_advice;
    char text[ERR_TEXT_SIZE];
    (void)snprintf(text, sizeof text,
                   "the request message is too large: the limit is %zu bytes when unpacked: %s",
                   call->inbox.size_max, advice != NULL ? advice : "send smaller messages");
    call_cancel(call, GRPC_RESOURCE_EXHAUSTED, text);
}

/* If 'result' is a framing error, ends the call and returns true. */
static bool refuse_framing(struct grpc_call *call, enum grpc_inbox_result result)
{
    switch (result) {
    case GRPC_INBOX_MORE:
    case GRPC_INBOX_MESSAGE:
        return false;
    case GRPC_INBOX_TOO_LARGE:
        call_report_refusal(call, false);
        refuse_size(call);
        return true;
    case GRPC_INBOX_COMPRESSED:
        call_cancel(call, GRPC_UNIMPLEMENTED,
                    "the request is compressed, but its grpc-encoding is not gzip: set the "
                    "sender's compression to gzip or none");
        return true;
    case GRPC_INBOX_CORRUPT:
        call_cancel(call, GRPC_INTERNAL, "the request message is not valid gzip");
        return true;
    case GRPC_INBOX_BROKEN:
        call_cancel(call, GRPC_INTERNAL, "the request's framing is invalid");
        return true;
    }
    return false;
}

/* Delivers the buffered messages of a bidirectional call to its handler, until the output queue is
 * full. */
static void pump(struct grpc_call *call)
{
    while (call->state == CALL_OPEN || (call->state == CALL_REQUEST && !call->held)) {
        if (call->out_size > CALL_OUT_HIGH_SIZE) {
            call->stalled = true;
            set_awaited(call, true);
            break; /* keep the flow control window closed until the output drains */
        }
        struct bytes message = {0};
        enum grpc_inbox_result result = grpc_inbox_next(&call->inbox, &message);
        if (refuse_framing(call, result) ||
            (result == GRPC_INBOX_MESSAGE && !is_permitted(call, message))) {
            break;
        }
        if (result == GRPC_INBOX_MESSAGE) {
            if (call->state == CALL_REQUEST) {
                open_for_handler(call);
            }
            set_awaited(call, false);
            call->method->message(call, message, call->method->context);
            continue;
        }
        call_consume(call);
        if (call->request_ended && grpc_inbox_left(&call->inbox) > 0) {
            call_cancel(call, GRPC_INTERNAL, "the request ends inside a message");
        } else if (call->request_ended) {
            if (call->state == CALL_REQUEST) {
                open_for_handler(call);
            }
            call->method->half_close(call, call->method->context);
        } else if (call->state == CALL_OPEN) {
            set_awaited(call, grpc_inbox_left(&call->inbox) > 0);
        }
        break;
    }
    call_count_input(call);
}

static void input_of_unary(struct grpc_call *call)
{
    call_consume(call);
    struct bytes message = {0};
    enum grpc_inbox_result result = grpc_inbox_peek(&call->inbox, &message);
    if (refuse_framing(call, result)) {
        return;
    }
    if (result == GRPC_INBOX_MESSAGE &&
        grpc_inbox_left(&call->inbox) > GRPC_PREFIX_SIZE + message.size) {
        call_refuse(call, GRPC_INTERNAL, "more than one request message");
    }
}

/* Enforces input_size_max by cancelling the newest incomplete requests, possibly including 'call'.
 * The oldest requests can thus always complete. */
static void make_room(struct grpc_call *call)
{
    const struct grpc_server *s = call->server;
    struct grpc_call *next = LIST_FIRST(&s->calls);
    while (call->state != CALL_ENDED &&
           (s->stats.input_size > s->options.input_size_max ||
            !memory_pool_keeps_message(s->stats.input_size, grpc_inbox_left(&call->inbox)))) {
        struct grpc_call *newest = next;
        next = LIST_NEXT(newest, server_entry);
        bool comes = newest->state == CALL_REQUEST && grpc_inbox_left(&newest->inbox) > 0;
        if (newest == call || comes) {
            call_cancel(newest, GRPC_RESOURCE_EXHAUSTED, no_room);
        }
    }
}

void call_input(struct grpc_call *call, struct bytes b)
{
    call->unconsumed += b.size;
    if (call->state != CALL_REQUEST && call->state != CALL_OPEN) {
        call_consume(call);
        return;
    }
    grpc_inbox_push(&call->inbox, b);
    call_count_input(call);
    make_room(call);
    if (call->state == CALL_ENDED) {
        return;
    }
    if (call->method->kind == GRPC_BIDI) {
        pump(call);
    } else {
        input_of_unary(call);
    }
}

void call_request_ended(struct grpc_call *call)
{
    call->request_ended = true;
    if ((call->state != CALL_REQUEST && call->state != CALL_OPEN) || call->held) {
        return;
    }
    if (call->method->kind == GRPC_BIDI) {
        pump(call);
        return;
    }
    struct bytes message = {0};
    enum grpc_inbox_result result = grpc_inbox_next(&call->inbox, &message);
    if (refuse_framing(call, result)) {
        return;
    }
    if (result != GRPC_INBOX_MESSAGE) {
        call_refuse(call, GRPC_INTERNAL, "the request ends before its message");
        return;
    }
    call_count_input(call); /* decompression may have enlarged the request */
    make_room(call);
    if (call->state == CALL_ENDED || !is_permitted(call, message)) {
        return;
    }
    open_for_handler(call);
    call->method->message(call, message, call->method->context);
}

void call_recheck(struct grpc_call *call)
{
    ask_guard(call);
    if (call->state != CALL_REQUEST || call->held) {
        return;
    }
    if (call->request_ended) {
        call_request_ended(call);
    } else if (call->method->kind == GRPC_BIDI) {
        pump(call);
    }
}

void call_drained(struct grpc_call *call)
{
    if (call->state != CALL_OPEN || !call->stalled) {
        return;
    }
    call->stalled = false;
    if (call->events != NULL && call->events->drained != NULL) {
        call->events->drained(call, call->user);
    }
    if (call->state == CALL_OPEN && call->method->kind == GRPC_BIDI) {
        pump(call);
    }
}
