/* SPDX-License-Identifier: Apache-2.0 */
/* One call of the gRPC server: its lifetime, its response, and the functions that handlers
 * use. grpc_call_request.c receives its request. */
#include "base/check.h"
#include "base/mem.h"
#include "base/memory_pool.h"
#include "rpc/grpc_server_parts.h"
#include "rpc/grpc_text.h"

static const unsigned allowed[] = {
    [CALL_HEADERS] = 1U << CALL_REQUEST | 1U << CALL_ENDED,
    [CALL_REQUEST] = 1U << CALL_OPEN | 1U << CALL_ENDED,
    [CALL_OPEN] = 1U << CALL_ENDED,
    [CALL_ENDED] = 0,
};

void call_set_state(struct grpc_call *call, enum call_state next)
{
    CHECK((allowed[call->state] & 1U << next) != 0);
    call->state = next;
    call_set_held(call, false);
}

/* --- lifetime --- */

struct grpc_call *call_open(struct server_conn *c, int32_t stream_id)
{
    struct grpc_server *s = c->server;
    struct grpc_call *call = mem_zalloc(sizeof *call);
    call->server = s;
    call->conn = c;
    call->due.owner = call;
    call->stream_id = stream_id;
    call->opened_ms = net_loop_now_ms(&s->loop);
    call->deadline_ms = GRPC_NO_DEADLINE;
    call->inbox.size_max = s->options.message_size_max;
    memcpy(call->peer, c->net.conn.peer, sizeof call->peer);
    STAILQ_INIT(&call->out);
    LIST_INSERT_HEAD(&s->calls, call, server_entry);
    s->call_count++;
    LIST_INSERT_HEAD(&c->calls, call, conn_entry);
    return call;
}

void call_count_input(struct grpc_call *call)
{
    size_t held = grpc_inbox_held(&call->inbox) + call->kept_size + call->metadata.size;
    if (call->server != NULL) {
        struct grpc_server_stats *stats = &call->server->stats;
        CHECK(stats->input_size >= call->input_counted);
        stats->input_size = stats->input_size - call->input_counted + held;
    }
    call->input_counted = held;
}

static void count_output(struct grpc_call *call, size_t before)
{
    if (call->server != NULL) {
        struct grpc_server_stats *stats = &call->server->stats;
        CHECK(stats->output_size >= before);
        stats->output_size = stats->output_size - before + call->out_size;
    }
}

static size_t message_size(const struct out_message *m)
{
    return GRPC_PREFIX_SIZE + m->body.size;
}

static void free_message(struct out_message *m)
{
    buf_deinit(&m->body);
    mem_free(m);
}

/* Drops the queued response messages. A partly sent message is kept unless 'all' is set. */
static void drop_output(struct grpc_call *call, bool all)
{
    size_t before = call->out_size;
    struct out_message *begun = NULL;
    if (!all && call->out_offset > 0) {
        begun = STAILQ_FIRST(&call->out);
        STAILQ_REMOVE_HEAD(&call->out, entry);
    }
    while (!STAILQ_EMPTY(&call->out)) {
        struct out_message *m = STAILQ_FIRST(&call->out);
        STAILQ_REMOVE_HEAD(&call->out, entry);
        free_message(m);
    }
    call->out_size = 0;
    if (begun != NULL) {
        STAILQ_INSERT_HEAD(&call->out, begun, entry);
        call->out_size = message_size(begun) - call->out_offset;
    } else {
        call->out_offset = 0;
    }
    count_output(call, before);
}

static void drop_input(struct grpc_call *call)
{
    grpc_inbox_deinit(&call->inbox);
    buf_deinit(&call->metadata);
    call->kept_size = 0;
    call_count_input(call);
}

void call_consume(struct grpc_call *call)
{
    if (call->unconsumed > 0 && call->conn != NULL) {
        (void)nghttp2_session_consume(call->conn->session, call->stream_id, call->unconsumed);
        net_conn_mark(&call->conn->net.conn);
    }
    call->unconsumed = 0;
}

static void leave_server(struct grpc_call *call)
{
    due_heap_remove(&call->server->due, &call->due);
    LIST_REMOVE(call, server_entry);
    CHECK(call->server->call_count > 0);
    call->server->call_count--;
}

static void free_call(struct grpc_call *call)
{
    CHECK(!call->owed);
    CHECK(call->conn == NULL);
    CHECK(call->state == CALL_ENDED);
    drop_output(call, true);
    drop_input(call);
    if (call->server != NULL) {
        leave_server(call);
    }
    buf_deinit(&call->status_message);
    buf_deinit(&call->trailers);
    mem_free(call);
}

/* --- the response --- */

static size_t take_message(struct grpc_call *call, struct out_message *m, uint8_t *dst, size_t size)
{
    size_t done = 0;
    if (call->out_offset < GRPC_PREFIX_SIZE) {
        done = GRPC_PREFIX_SIZE - call->out_offset;
        done = done < size ? done : size;
        memcpy(dst, m->prefix + call->out_offset, done);
        call->out_offset += done;
    }
    if (done < size && call->out_offset >= GRPC_PREFIX_SIZE) {
        size_t at = call->out_offset - GRPC_PREFIX_SIZE;
        size_t left = m->body.size - at;
        size_t n = size - done < left ? size - done : left;
        if (n > 0) {
            memcpy(dst + done, m->body.data + at, n);
        }
        call->out_offset += n;
        done += n;
    }
    call->out_size -= done;
    if (call->out_offset == message_size(m)) {
        STAILQ_REMOVE_HEAD(&call->out, entry);
        call->out_offset = 0;
        free_message(m);
    }
    return done;
}

/* Fills in grpc-status, grpc-message and the handler's trailers. Returns the number of fields. */
static size_t status_fields(const struct grpc_call *call, nghttp2_nv *fields)
{
    static const char *const numbers[GRPC_STATUS_COUNT] = {
        "0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12", "13", "14", "15", "16"};
    size_t n = 0;
    fields[n++] = h2_literal("grpc-status", numbers[call->status]);
    if (call->status_message.size > 0) {
        fields[n++] = h2_field("grpc-message", buf_bytes(&call->status_message));
    }
    const char *p = (const char *)call->trailers.data;
    for (size_t i = 0; i < call->trailer_count; i++) {
        const char *value = p + strlen(p) + 1;
        fields[n++] = h2_field(p, bytes_str(value));
        p = value + strlen(value) + 1;
    }
    return n;
}

static void submit_trailers(struct grpc_call *call, nghttp2_session *session)
{
    nghttp2_nv fields[2 + CALL_TRAILERS_MAX];
    size_t n = status_fields(call, fields);
    CHECK(nghttp2_submit_trailer(session, call->stream_id, fields, n) == 0);
}

/* nghttp2 asks for the next piece of the response body. */
/* NOLINTNEXTLINE(readability-function-size): nghttp2's signature */
static ssize_t on_take(nghttp2_session *session, int32_t stream_id, uint8_t *dst, size_t size,
                       uint32_t *flags, nghttp2_data_source *source, void *user)
{
    (void)stream_id;
    (void)user;
    struct grpc_call *call = source->ptr;
    size_t before = call->out_size;
    size_t done = 0;
    while (done < size && !STAILQ_EMPTY(&call->out)) {
        done += take_message(call, STAILQ_FIRST(&call->out), dst + done, size - done);
    }
    count_output(call, before);
    call->taken_ms = net_loop_now_ms(&call->server->loop);
    if (call->stalled && call->out_size < CALL_OUT_LOW_SIZE && !call->drain_queued) {
        call->drain_queued = true;
        TAILQ_INSERT_TAIL(&call->conn->drained, call, drained_entry);
    }
    if (STAILQ_EMPTY(&call->out) && call->state == CALL_ENDED) {
        *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
        submit_trailers(call, session);
        return (ssize_t)done;
    }
    return done == 0 ? NGHTTP2_ERR_DEFERRED : (ssize_t)done;
}

/* Tells nghttp2 that the call has new output or its final status. */
static void push_answer(struct grpc_call *call)
{
    if (call->conn == NULL) {
        return;
    }
    nghttp2_session *session = call->conn->session;
    net_conn_mark(&call->conn->net.conn);
    if (call->responded) {
        /* This fails harmlessly if the stream is not deferred, because nghttp2 then asks for data
         * anyway. */
        (void)nghttp2_session_resume_data(session, call->stream_id);
        return;
    }
    call->responded = true;
    enum { ALWAYS = 3 };
    nghttp2_nv fields[ALWAYS + 2 + CALL_TRAILERS_MAX];
    fields[0] = h2_literal(":status", "200");
    fields[1] = h2_literal("content-type", "application/grpc");
    fields[2] = h2_literal("grpc-accept-encoding", "identity,gzip");
    if (STAILQ_EMPTY(&call->out)) {
        CHECK(call->state == CALL_ENDED);
        size_t n = ALWAYS + status_fields(call, fields + ALWAYS);
        CHECK(nghttp2_submit_response(session, call->stream_id, fields, n, NULL) == 0);
        return;
    }
    nghttp2_data_provider provider = {.source = {.ptr = call}, .read_callback = on_take};
    CHECK(nghttp2_submit_response(session, call->stream_id, fields, ALWAYS, &provider) == 0);
}

void grpc_call_set_reported(struct grpc_call *call)
{
    call->pass.reported = true;
}

void call_report_refusal(struct grpc_call *call, bool is_denied)
{
    if (call->server != NULL && call->method != NULL) {
        guard_report(call->server->options.guard, &call->pass,
                     &(struct guard_refusal){
                         .path = call->method->path, .grpc = call, .is_denied = is_denied});
    }
}

static void end_with(struct grpc_call *call, enum grpc_status status, const char *message)
{
    bool is_denied = status == GRPC_UNAUTHENTICATED || status == GRPC_PERMISSION_DENIED;
    if (is_denied || status == GRPC_INVALID_ARGUMENT || status == GRPC_NOT_FOUND ||
        status == GRPC_OUT_OF_RANGE || status == GRPC_UNIMPLEMENTED) {
        call_report_refusal(call, is_denied);
    }
    if (status == GRPC_PERMISSION_DENIED && call->server != NULL && call->method != NULL) {
        guard_report_forbidden(call->server->options.guard,
                               &(struct guard_refusal){.path = call->method->path, .grpc = call});
    }
    call_set_state(call, CALL_ENDED);
    call->status = status;
    if (message != NULL) {
        grpc_message_encode(&call->status_message, message, CALL_MESSAGE_SIZE_MAX);
    }
    call_consume(call);
    push_answer(call);
}

/* Notifies the handler of a cancellation. Do not use 'call' afterwards: the handler may finish it,
 * which may free it. */
static void tell_cancelled(struct grpc_call *call)
{
    if (!call->owed || call->told) {
        return;
    }
    call->told = true;
    if (call->events != NULL && call->events->cancelled != NULL) {
        call->events->cancelled(call, call->user);
    }
}

void call_refuse(struct grpc_call *call, enum grpc_status status, const char *message)
{
    CHECK(!call->owed);
    h2_pairs_put(&call->trailers, bytes_str(GRPC_TRAILER_EFFECT), bytes_str(GRPC_EFFECT_NONE));
    call->trailer_count++;
    call->server->stats.calls_refused++;
    due_heap_remove(&call->server->due, &call->due);
    end_with(call, status, message);
    drop_input(call);
}

void call_refuse_http(struct grpc_call *call, const char *http_status)
{
    call->server->stats.calls_refused++;
    call_set_state(call, CALL_ENDED);
    call->responded = true;
    nghttp2_nv field = h2_literal(":status", http_status);
    CHECK(nghttp2_submit_response(call->conn->session, call->stream_id, &field, 1, NULL) == 0);
    net_conn_mark(&call->conn->net.conn);
}

void call_cancel(struct grpc_call *call, enum grpc_status status, const char *message)
{
    if (call->state == CALL_ENDED) {
        return;
    }
    if (!call->owed) {
        call_refuse(call, status, message);
        return;
    }
    call->server->stats.calls_cancelled++;
    drop_output(call, false);
    end_with(call, status, message);
    tell_cancelled(call);
}

/* Resets the HTTP/2 stream. The call is released when the stream closes. */
static void end_stream(struct grpc_call *call)
{
    (void)nghttp2_submit_rst_stream(call->conn->session, NGHTTP2_FLAG_NONE, call->stream_id,
                                    NGHTTP2_CANCEL);
    net_conn_mark(&call->conn->net.conn);
}

/* Resets a finished call whose client has read nothing for answer_ms. Otherwise schedules the next
 * check. */
static void give_up_answer(struct grpc_call *call)
{
    struct grpc_server *s = call->server;
    uint64_t due_ms = call->taken_ms + s->options.answer_ms;
    if (due_ms > net_loop_now_ms(&s->loop)) {
        server_set_due(s, call, due_ms);
    } else {
        end_stream(call);
    }
}

void call_unread(struct grpc_call *call)
{
    CHECK(call->conn != NULL);
    call_cancel(call, GRPC_RESOURCE_EXHAUSTED,
                "the response was not read, and other calls need its memory");
    drop_output(call, true);
    end_stream(call);
}

void call_due(struct grpc_call *call)
{
    if (call->state == CALL_ENDED && call->owed) {
        tell_cancelled(call);
    } else if (call->state == CALL_ENDED) {
        give_up_answer(call);
    } else {
        call_cancel(call, GRPC_DEADLINE_EXCEEDED,
                    call->awaited ? "waited too long for the client"
                                  : "deadline exceeded; a change may still take effect");
    }
}

void call_detach(struct grpc_call *call)
{
    call_set_held(call, false);
    call_consume(call);
    LIST_REMOVE(call, conn_entry);
    call->conn->idle_ms = net_loop_now_ms(&call->server->loop);
    if (call->drain_queued) {
        TAILQ_REMOVE(&call->conn->drained, call, drained_entry);
        call->drain_queued = false;
    }
    call->conn = NULL;
    drop_output(call, true);
    if (call->state != CALL_ENDED) {
        call->server->stats.calls_cancelled++;
        call_set_state(call, CALL_ENDED);
    }
    if (call->owed) {
        tell_cancelled(call);
    } else {
        free_call(call);
    }
}

void call_orphan(struct grpc_call *call)
{
    CHECK(call->conn == NULL);
    CHECK(call->owed);
    leave_server(call);
    call->server = NULL;
    tell_cancelled(call);
}

/* --- the interface for handlers --- */

void grpc_call_watch(struct grpc_call *call, const struct grpc_call_events *events, void *user)
{
    CHECK(call->owed);
    call->events = events;
    call->user = user;
}

void *grpc_call_user(const struct grpc_call *call)
{
    return call->user;
}

bool grpc_call_is_cancelled(const struct grpc_call *call)
{
    CHECK(call->owed);
    return call->state == CALL_ENDED;
}

uint64_t grpc_call_deadline_ms(const struct grpc_call *call)
{
    return call->deadline_ms;
}

const char *grpc_call_peer(const struct grpc_call *call)
{
    return call->peer;
}

const char *grpc_call_path(const struct grpc_call *call)
{
    return call->method->path;
}

const struct guard_pass *grpc_call_pass(const struct grpc_call *call)
{
    return &call->pass;
}

const char *grpc_call_metadata(const struct grpc_call *call, const char *name)
{
    return h2_pairs_find(&call->metadata, name);
}

struct bytes grpc_call_keep(struct grpc_call *call, struct buf *owner)
{
    CHECK(call->owed);
    CHECK(call->method->kind != GRPC_BIDI);
    *owner = (struct buf){0};
    call->kept_size = grpc_inbox_held(&call->inbox);
    return grpc_inbox_keep(&call->inbox, owner);
}

/* Queues a response message, and takes ownership of 'body'. */
static void queue_message(struct grpc_call *call, struct buf *body)
{
    CHECK(call->owed);
    CHECK(call->state == CALL_OPEN);
    CHECK(!call->sent || call->method->kind != GRPC_UNARY);
    call->sent = true;
    struct grpc_server *s = call->server;
    size_t before = call->out_size;
    if (before == 0) {
        call->taken_ms = net_loop_now_ms(&s->loop);
    }
    if (s->stats.output_size + body->size > s->options.output_size_max ||
        !memory_pool_keeps_message(s->stats.output_size + body->size, body->size)) {
        buf_deinit(body);
        drop_output(call, false);
        s->stats.calls_cancelled++;
        end_with(call, GRPC_RESOURCE_EXHAUSTED, "no memory is free for the response; retry later");
        server_set_due(s, call, net_loop_now_ms(&s->loop));
        return;
    }
    struct out_message *m = mem_alloc(sizeof *m);
    m->body = *body;
    *body = (struct buf){0};
    grpc_prefix_encode(m->prefix, m->body.size);
    STAILQ_INSERT_TAIL(&call->out, m, entry);
    call->out_size += message_size(m);
    count_output(call, before);
    push_answer(call);
}

void grpc_call_send_take(struct grpc_call *call, struct buf *message)
{
    if (grpc_call_is_cancelled(call)) {
        buf_deinit(message);
        return;
    }
    queue_message(call, message);
}

void grpc_call_send(struct grpc_call *call, struct bytes message)
{
    if (grpc_call_is_cancelled(call)) {
        return;
    }
    struct buf body = {0};
    buf_put_bytes(&body, message);
    queue_message(call, &body);
}

bool grpc_call_writable(struct grpc_call *call)
{
    CHECK(call->owed);
    if (call->state == CALL_OPEN && call->out_size > CALL_OUT_HIGH_SIZE) {
        call->stalled = true;
    }
    return call->state == CALL_OPEN && !call->stalled;
}

void grpc_call_trailer(struct grpc_call *call, const char *name, const char *value)
{
    CHECK(call->owed);
    CHECK(call->trailer_count < CALL_TRAILERS_MAX);
    CHECK(nghttp2_check_header_name((const uint8_t *)name, strlen(name)) != 0);
    CHECK(nghttp2_check_header_value((const uint8_t *)value, strlen(value)) != 0);
    if (call->state == CALL_ENDED) {
        return;
    }
    h2_pairs_put(&call->trailers, bytes_str(name), bytes_str(value));
    call->trailer_count++;
}

void grpc_call_finish(struct grpc_call *call, enum grpc_status status, const char *message)
{
    CHECK(call->owed);
    if (call->state == CALL_OPEN) {
        CHECK(call->sent || call->method->kind != GRPC_UNARY || status != GRPC_OK);
        if (status != GRPC_OK && call->method->kind == GRPC_UNARY) {
            drop_output(call, false);
        }
        end_with(call, status, message);
    }
    call->owed = false;
    call->events = NULL;
    drop_input(call);
    if (call->server != NULL) {
        due_heap_remove(&call->server->due, &call->due);
        CHECK(call->server->stats.calls_open > 0);
        call->server->stats.calls_open--;
    }
    if (call->conn == NULL) {
        free_call(call);
        return;
    }
    /* Start the response timeout even if no message is queued, because a closed flow control window
     * also blocks the trailers. */
    struct grpc_server *s = call->server;
    if (call->out_size == 0) {
        call->taken_ms = net_loop_now_ms(&s->loop);
    }
    server_set_due(s, call, call->taken_ms + s->options.answer_ms);
}

void grpc_call_reply(struct grpc_call *call, struct bytes message)
{
    grpc_call_send(call, message);
    grpc_call_finish(call, GRPC_OK, NULL);
}

void grpc_call_fail(struct grpc_call *call, const struct err *e)
{
    CHECK(e->code != ERR_OK);
    grpc_call_finish(call, grpc_status_of_err(e->code), e->text);
}
