/* SPDX-License-Identifier: Apache-2.0 */
/* The gRPC and HTTP transports of a call (service_call.h): how a call begins on each, and
 * how its response or error is sent. */
#include "node/service/service_internal.h"
#include "proto/message.h"
#include "proto/message_json.h"

/* --- gRPC --- */

/* A request that member_propose() refuses with one of these codes has changed nothing. */
static bool has_no_effect(enum err_code code)
{
    return code == ERR_UNAVAILABLE || code == ERR_NOT_LEADER || code == ERR_FULL ||
           code == ERR_NO_SPACE || code == ERR_PERMISSION;
}

/* Detaches the gRPC call before its last send. Sending can cancel a call, and the callback must not
 * fire then. */
static struct grpc_call *take_grpc(struct call *c)
{
    struct grpc_call *grpc = c->grpc;
    c->grpc = NULL;
    grpc_call_watch(grpc, NULL, NULL);
    return grpc;
}

static void fail_grpc(struct call *c, enum err_code code, const char *text, const char *leader)
{
    struct grpc_call *grpc = take_grpc(c);
    if (has_no_effect(code) && !c->partial_effect) {
        grpc_call_trailer(grpc, GRPC_TRAILER_EFFECT, GRPC_EFFECT_NONE);
    }
    if (leader != NULL && leader[0] != '\0') {
        grpc_call_trailer(grpc, GRPC_TRAILER_LEADER, leader);
    }
    grpc_call_finish(grpc, grpc_status_of_err(code), text);
}

static void drop_grpc(struct call *c)
{
    grpc_call_finish(take_grpc(c), GRPC_CANCELLED, NULL);
}

static void on_grpc_cancelled(struct grpc_call *grpc, void *user)
{
    struct call *c = user;
    CHECK(c->grpc == grpc);
    call_abandon(c);
}

static void on_grpc_drained(struct grpc_call *grpc, void *user)
{
    struct call *c = user;
    CHECK(c->grpc == grpc);
    if (c->writable != NULL) {
        c->writable(c);
    }
}

void call_begin(struct call *c, struct service *s, struct grpc_call *grpc,
                void (*release)(struct call *c))
{
    static const struct call_transport transport = {fail_grpc, drop_grpc};
    static const struct grpc_call_events events = {on_grpc_cancelled, on_grpc_drained};
    call_init(c, s->member, &transport, release);
    c->service = s;
    c->grpc = grpc;
    c->actor = grpc_call_pass(grpc)->actor;
    c->request.actor = c->actor;
    grpc_call_watch(grpc, &events, c);
}

static void release_plain(struct call *c)
{
    mem_free(c);
}

struct call *call_begin_plain(struct service *s, struct grpc_call *grpc,
                              void (*done)(struct member_request *, const struct member_reply *))
{
    struct call *c = mem_zalloc(sizeof *c);
    call_begin(c, s, grpc, release_plain);
    call_prepare(c, done);
    return c;
}

void call_end_stream(struct call *c)
{
    if (call_is_open(c)) {
        grpc_call_finish(take_grpc(c), GRPC_OK, NULL);
    }
    call_end(c);
}

/* --- HTTP --- */

static struct http_request *take_http(struct call *c)
{
    struct http_request *http = c->http;
    c->http = NULL;
    http_request_watch(http, NULL, NULL);
    return http;
}

static void fail_http(struct call *c, enum err_code code, const char *text, const char *leader)
{
    (void)leader;
    http_request_refuse(take_http(c), http_status_of_err(code), text);
}

static void drop_http(struct call *c)
{
    http_request_answer(take_http(c), HTTP_UNAVAILABLE, NULL, (struct bytes){0});
}

static void on_http_cancelled(struct http_request *http, void *user)
{
    struct call *c = user;
    CHECK(c->http == http);
    call_abandon(c);
}

void call_begin_http(struct call *c, struct service *s, struct http_request *http,
                     void (*release)(struct call *c))
{
    static const struct call_transport transport = {fail_http, drop_http};
    call_init(c, s->member, &transport, release);
    c->service = s;
    c->http = http;
    c->actor = http_request_pass(http)->actor;
    c->request.actor = c->actor;
    http_request_watch(http, on_http_cancelled, c);
}

void call_answer(struct call *c, enum http_status status, const char *type, struct bytes body)
{
    if (call_is_open(c)) {
        http_request_answer(take_http(c), status, type, body);
    }
    call_end(c);
}

void call_fail_write(struct call *c, enum err_code code, const char *text, const char *leader)
{
    if (code == ERR_PERMISSION && call_is_open(c) && (c->http != NULL || c->grpc != NULL) &&
        (c->http != NULL ? http_request_pass(c->http) : grpc_call_pass(c->grpc))->unchecked) {
        call_fail(c, ERR_UNAVAILABLE, SERVICE_FIRST_USER_TEXT, leader);
    } else {
        call_fail(c, code, text, leader);
    }
}

/* --- protobuf responses, which HTTP sends as JSON --- */

static void reply_json(struct call *c, const ProtobufCMessage *message)
{
    struct buf text = {0};
    message_json_put(&text, message);
    buf_put_u8(&text, '\n');
    call_answer(c, HTTP_OK, "application/json", buf_bytes(&text));
    buf_deinit(&text);
}

static void reply_grpc(struct call *c, struct bytes message)
{
    if (call_is_open(c)) {
        grpc_call_reply(take_grpc(c), message);
    }
    call_end(c);
}

void call_reply(struct call *c, struct bytes message)
{
    if (c->http == NULL) {
        reply_grpc(c, message);
        return;
    }
    ProtobufCMessage *m = protobuf_c_message_unpack(c->json, NULL, message.size, message.data);
    CHECK(m != NULL); /* cannot fail, because this process encoded the message */
    reply_json(c, m);
    protobuf_c_message_free_unpacked(m, NULL);
}

void call_reply_message(struct call *c, const ProtobufCMessage *message)
{
    if (c->http != NULL) {
        reply_json(c, message);
        return;
    }
    struct buf encoded = {0};
    message_encode(message, &encoded);
    reply_grpc(c, buf_bytes(&encoded));
    buf_deinit(&encoded);
}

bool service_http_is_ready(struct service *s, struct http_request *r)
{
    if (s->member == NULL || member_state(s->member) >= MEMBER_STOPPING) {
        http_request_refuse(r, HTTP_UNAVAILABLE,
                            s->member == NULL ? "the node is starting" : "the node is stopping");
        return false;
    }
    return true;
}
