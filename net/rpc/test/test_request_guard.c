/* SPDX-License-Identifier: Apache-2.0 */
/* What the gRPC and HTTP servers do with the verdicts of a guard. */
#include "rpc/request_guard.h"

#include "rpc/grpc_inbox.h"
#include "rpc/test/echo_server.h"
#include "rpc/test/http_fixture.h"
#include "rpc/test/raw_client.h"

struct script {
    struct request_guard guard;
    enum guard_verdict admit, permit, review;
    bool probe, batch;
    unsigned asked;
};

static enum guard_verdict on_admit(void *context, const struct guard_request *r, struct err *why)
{
    struct script *s = context;
    s->asked++;
    r->pass->probe = s->probe;
    r->pass->batch = s->batch;
    *r->login = s->admit == GUARD_ADMIT && !s->probe ? 1 : 0;
    (void)err_set(why, ERR_PERMISSION, "by admit");
    return s->admit;
}

static enum guard_verdict on_permit(void *context, struct guard_pass *pass, struct bytes message,
                                    struct err *why)
{
    (void)pass;
    (void)message;
    (void)err_set(why, ERR_PERMISSION, "by permit");
    return ((struct script *)context)->permit;
}

static enum guard_verdict on_review(void *context, const struct guard_pass *pass, struct err *why)
{
    (void)pass;
    (void)err_set(why, ERR_PERMISSION, "by review");
    return ((struct script *)context)->review;
}

static bool demands_login(void *context)
{
    (void)context;
    return true;
}

static const struct request_guard *script_init(struct script *s, enum guard_verdict admit)
{
    *s = (struct script){.guard = {on_admit, on_permit, on_review, demands_login, s, NULL, NULL},
                         .admit = admit};
    return &s->guard;
}

/* --- gRPC --- */

enum { LARGE_SIZE = 900 * 1000, LONG_MS = 600000 };

struct fixture {
    struct script script;
    struct loop loop;
    struct echo_server echo;
    struct raw_client *client;
    struct buf message;
    struct raw_body body;
};

static void fixture_open(struct fixture *f, enum guard_verdict admit, unsigned login_ms)
{
    *f = (struct fixture){0};
    loop_open(&f->loop);
    echo_server_open(&f->echo, &f->loop,
                     (struct grpc_server_options){.guard = script_init(&f->script, admit),
                                                  .login_ms = login_ms});
    f->echo.lets_go = true;
    f->client = raw_open(&f->loop, grpc_server_port(f->echo.server), true);
}

static void fixture_close(struct fixture *f)
{
    raw_close(f->client, &f->loop);
    echo_server_close(&f->echo);
    loop_close(&f->loop);
    buf_deinit(&f->message);
}

static struct raw_stream *call(struct fixture *f, const char *path, size_t size)
{
    buf_reset(&f->message);
    grpc_prefix_encode(buf_extend(&f->message, GRPC_PREFIX_SIZE), size);
    buf_put_zeros(&f->message, size);
    f->body = (struct raw_body){.bytes = buf_bytes(&f->message)};
    return raw_stream(f->client, raw_grpc(f->client, path, &f->body));
}

TEST(request_guard, a_call_that_waits_holds_little_and_goes_on_when_it_is_admitted)
{
    static const char *const paths[] = {"/test.Test/Echo", "/test.Test/Chat"};
    for (size_t i = 0; i < 4; i++) {
        size_t size = i < 2 ? 1 : LARGE_SIZE;
        struct fixture f;
        fixture_open(&f, GUARD_WAIT, LONG_MS);
        struct raw_stream *s = call(&f, paths[i % 2], size);
        WAIT_FOR(&f.loop, f.script.asked > 0);
        for (int turn = 0; turn < 5; turn++) {
            loop_turn(&f.loop);
            grpc_server_recheck(f.echo.server);
        }
        EXPECT(echo_stats(&f.echo).input_size < LARGE_SIZE / 2);
        EXPECT_UINT(echo_stats(&f.echo).calls_started, 0);
        f.script.admit = GUARD_ADMIT;
        grpc_server_recheck(f.echo.server);
        WAIT_FOR(&f.loop, s->closed);
        EXPECT_STR(s->grpc_status, "0");
        EXPECT_UINT(s->data.size, GRPC_PREFIX_SIZE + size);
        fixture_close(&f);
    }
}

TEST(request_guard, each_callback_can_end_a_call)
{
    struct fixture f;
    fixture_open(&f, GUARD_UNAUTHENTICATED, LONG_MS);
    struct raw_stream *s = call(&f, "/test.Test/Echo", 1);
    WAIT_FOR(&f.loop, s->closed);
    EXPECT_STR(s->grpc_status, "16");
    f.script.admit = GUARD_ADMIT;
    f.script.permit = GUARD_FORBIDDEN;
    s = call(&f, "/test.Test/Echo", 1);
    WAIT_FOR(&f.loop, s->closed);
    EXPECT_STR(s->grpc_status, "7");
    EXPECT_UINT(echo_stats(&f.echo).calls_started, 0);
    f.script.permit = GUARD_ADMIT;
    f.script.review = GUARD_FORBIDDEN;
    s = call(&f, "/test.Test/Hold", 1);
    WAIT_FOR(&f.loop, f.echo.held != NULL);
    grpc_server_review(f.echo.server);
    EXPECT_UINT(f.echo.cancelled, 1);
    WAIT_FOR(&f.loop, s->closed);
    EXPECT_STR(s->grpc_message, "by review");
    fixture_close(&f);
}

TEST(request_guard, a_probe_must_be_small)
{
    struct fixture f;
    fixture_open(&f, GUARD_ADMIT, LONG_MS);
    f.script.probe = true;
    struct raw_stream *s = call(&f, "/test.Test/Echo", GUARD_PROBE_SIZE_MAX + 1);
    WAIT_FOR(&f.loop, s->closed);
    EXPECT_STR(s->grpc_status, "8");
    fixture_close(&f);
}

TEST(request_guard, a_grpc_connection_without_a_login_is_closed)
{
    struct fixture f;
    fixture_open(&f, GUARD_WAIT, 20);
    (void)call(&f, "/test.Test/Echo", 1);
    WAIT_FOR(&f.loop, echo_stats(&f.echo).connections_taken == 1);
    WAIT_FOR(&f.loop, echo_stats(&f.echo).connections == 0);
    EXPECT_UINT(echo_stats(&f.echo).input_size, 0);
    fixture_close(&f);
}

/* --- HTTP --- */

static struct http_fixture *open_http(struct script *s, enum guard_verdict admit, unsigned login_ms)
{
    return http_fixture_with(
        (struct http_server_options){.guard = script_init(s, admit), .login_ms = login_ms});
}

static bool has_got(struct http_fixture *f, const char *text)
{
    buf_put_u8(&f->client->got, 0);
    f->client->got.size--;
    return strstr((const char *)f->client->got.data, text) != NULL;
}

TEST(request_guard, a_request_that_waits_is_served_in_its_order)
{
    struct script s;
    struct http_fixture *f = open_http(&s, GUARD_WAIT, LONG_MS);
    http_client_send(f->client,
                     bytes_str("POST /echo HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nab"
                               "GET /echo?x=2 HTTP/1.1\r\nHost: h\r\n\r\n"));
    WAIT_FOR(&f->loop, s.asked > 0);
    EXPECT_UINT(http_fixture_stats(f).input_size, 0);
    s.admit = GUARD_ADMIT;
    http_server_recheck(f->server);
    WAIT_FOR(&f->loop, has_got(f, "GET /echo x=2"));
    EXPECT(has_got(f, "x=- abHTTP/1.1 200"));
    http_fixture_close(f);
}

TEST(request_guard, a_request_without_a_login_is_refused_before_its_body)
{
    struct script s;
    struct http_fixture *f = open_http(&s, GUARD_UNAUTHENTICATED, LONG_MS);
    http_client_send(f->client, bytes_str("POST /echo HTTP/1.1\r\nHost: h\r\nExpect: 100-continue"
                                          "\r\nContent-Length: 9\r\n\r\n"));
    WAIT_FOR(&f->loop, f->client->ended);
    EXPECT(has_got(f, "HTTP/1.1 401"));
    EXPECT(has_got(f, "WWW-Authenticate: Basic"));
    EXPECT(!has_got(f, "100 Continue"));
    http_fixture_close(f);
}

TEST(request_guard, a_batch_that_arrives_too_slowly_is_told_to_retry)
{
    struct script s;
    struct http_fixture *f = http_fixture_with((struct http_server_options){
        .guard = script_init(&s, GUARD_ADMIT), .login_ms = LONG_MS, .transfer_ms = 20});
    s.batch = true;
    http_client_send(f->client,
                     bytes_str("POST /echo HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\nab"));
    WAIT_FOR(&f->loop, f->client->ended);
    EXPECT(has_got(f, "HTTP/1.1 503"));
    EXPECT(has_got(f, "Retry-After: 1"));
    http_fixture_close(f);
}

TEST(request_guard, a_review_refuses_an_open_request)
{
    struct script s;
    struct http_fixture *f = open_http(&s, GUARD_ADMIT, LONG_MS);
    http_client_send(f->client,
                     bytes_str("POST /later HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\na"));
    WAIT_FOR(&f->loop, f->held_count == 1);
    s.review = GUARD_FORBIDDEN;
    http_server_review(f->server);
    EXPECT_UINT(f->cancelled, 1);
    http_request_answer(f->held[0], HTTP_OK, "text/plain", bytes_str("secret"));
    WAIT_FOR(&f->loop, f->client->ended);
    EXPECT(has_got(f, "HTTP/1.1 403"));
    EXPECT(!has_got(f, "secret"));
    http_fixture_close(f);
}

TEST(request_guard, an_http_connection_without_a_login_is_closed)
{
    struct script s;
    struct http_fixture *f = open_http(&s, GUARD_ADMIT, 20);
    WAIT_FOR(&f->loop, f->client->ended);
    EXPECT_UINT(f->client->got.size, 0);
    http_fixture_close(f);
}
