/* SPDX-License-Identifier: Apache-2.0 */
#include "io/io.h"
#include "proto/test/gzip.h"
#include "rpc/http_server_parts.h"

#include "rpc/test/http_fixture.h"

#define HOST "Host: a\r\n"

static void send_text(struct http_fixture *f, const char *text)
{
    http_client_send(f->client, bytes_str(text));
}

/* What has come so far. */
static const char *got(struct http_fixture *f)
{
    struct buf *b = &f->client->got;
    buf_reserve(b, 1);
    b->data[b->size] = '\0';
    return (const char *)b->data;
}

/* Waits until 'part' has come, then forgets everything. */
static void expect_answer(struct http_fixture *f, const char *part)
{
    WAIT_FOR(&f->loop, strstr(got(f), part) != NULL || f->client->ended);
    EXPECT_CONTAINS(got(f), part);
    buf_reset(&f->client->got);
}

/* The server closes the connection. */
static void expect_end(struct http_fixture *f)
{
    WAIT_FOR(&f->loop, f->client->ended);
}

static void reconnect(struct http_fixture *f)
{
    http_client_close(f->client, &f->loop);
    f->client = http_client_open(&f->loop, http_server_port(f->server));
}

/* --- requests and answers --- */

TEST(http_server, answers_on_one_connection)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    send_text(f, "GET /echo?x=a%20b HTTP/1.1\r\n" HOST "\r\n");
    WAIT_FOR(&f->loop, strstr(got(f), "x=a b ") != NULL);
    EXPECT_STR(got(f), "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 16\r\n\r\n"
                       "GET /echo x=a b ");
    buf_reset(&f->client->got);
    send_text(f, "POST /echo HTTP/1.1\r\n" HOST "Content-Length: 4\r\n\r\nbody");
    expect_answer(f, "POST /echo x=- body");
    send_text(f, "GET /nothing HTTP/1.1\r\n" HOST "\r\n");
    WAIT_FOR(&f->loop, strstr(got(f), "\r\n\r\n") != NULL);
    EXPECT_STR(got(f), "HTTP/1.1 204 No Content\r\nX-Version: 7\r\n\r\n");
    EXPECT_UINT(http_fixture_stats(f).connections_taken, 1);
    EXPECT_UINT(http_fixture_stats(f).requests_taken, 3);
    EXPECT_UINT(http_fixture_stats(f).requests_open, 0);
    EXPECT_UINT(http_fixture_stats(f).input_size, 0);
    http_fixture_close(f);
}

static int64_t leap_day_us(struct io *io)
{
    (void)io;
    return INT64_C(1709190489999999);
}

TEST(http_server, responses_and_refusals_carry_the_date)
{
    static const struct io_ops ops = {.wall_us = leap_day_us};
    struct io io = {.ops = &ops};
    struct http_fixture *f = http_fixture_with((struct http_server_options){.io = &io});
    send_text(f, "GET /none HTTP/1.1\r\n" HOST "\r\nGET /nothing HTTP/1.1\r\n" HOST "\r\n");
    WAIT_FOR(&f->loop, strstr(got(f), "X-Version") != NULL);
    EXPECT_CONTAINS(got(f), "404 Not Found\r\nDate: Thu, 29 Feb 2024 07:08:09 GMT\r\n");
    EXPECT_CONTAINS(got(f), "204 No Content\r\nDate: Thu, 29 Feb 2024 07:08:09 GMT\r\n");
    http_fixture_close(f);
}

TEST(http_server, head_gets_the_headers_of_get)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    send_text(f, "HEAD /echo HTTP/1.1\r\n" HOST "\r\nHEAD /none HTTP/1.1\r\n" HOST "\r\n"
                 "GET /nothing HTTP/1.1\r\n" HOST "\r\n");
    WAIT_FOR(&f->loop, strstr(got(f), "X-Version") != NULL);
    EXPECT_CONTAINS(got(f), "Content-Length: 15\r\n\r\nHTTP/1.1 404 Not Found\r\n");
    EXPECT_CONTAINS(got(f), "Content-Length: 69\r\n\r\nHTTP/1.1 204 No Content\r\n");
    http_fixture_close(f);
}

/* What was sent last comes to the server by itself. */
static void send_apart(struct http_fixture *f, struct bytes first, struct bytes second)
{
    uint64_t turn = f->client->net.turn;
    http_client_send(f->client, first);
    WAIT_FOR(&f->loop, f->client->net.turn > turn + 1);
    http_client_send(f->client, second);
}

/* Both are what clients do: hand-written ones, and proxies. */
TEST(http_server, a_line_end_behind_a_body_and_an_empty_body_are_harmless)
{
    static const char text[] =
        "POST /echo HTTP/1.1\r\n" HOST "Content-Length: 1\r\n\r\nx"
        "\r\nGET /echo?x=2 HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n";
    const size_t body_end = (size_t)(strstr(text, "x\r\nGET") + 1 - text);
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    send_text(f, text);
    expect_answer(f, "x=2");
    EXPECT(strstr(got(f), "HTTP/1.1 4") == NULL);
    send_apart(f, bytes_of(text, body_end), bytes_str(text + body_end));
    expect_answer(f, "x=2");
    EXPECT(strstr(got(f), "HTTP/1.1 4") == NULL);
    http_fixture_close(f);
}

/* Two requests in two pieces: the cut may lie anywhere in both. */
TEST(http_server, requests_may_be_cut_anywhere)
{
    static const char text[] = "POST /echo?x=1 HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n"
                               "\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n"
                               "POST /echo?x=2 HTTP/1.1\r\n" HOST "Content-Length: 3\r\n\r\nfgh";
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    for (size_t cut = 1; cut < sizeof text - 1; cut++) {
        send_apart(f, bytes_of(text, cut), bytes_str(text + cut));
        WAIT_FOR(&f->loop, strstr(got(f), "x=2 fgh") != NULL);
        const char *first = strstr(got(f), "x=1 abcde");
        EXPECT(first != NULL && first < strstr(got(f), "x=2 fgh"));
        buf_reset(&f->client->got);
    }
    http_fixture_close(f);
}

TEST(http_server, pipelined_requests_wait_for_the_one_before)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    send_text(f, "POST /later HTTP/1.1\r\n" HOST "\r\nGET /echo?x=2 HTTP/1.1\r\n" HOST "\r\n"
                 "POST /later HTTP/1.1\r\n" HOST "\r\n");
    WAIT_FOR(&f->loop, f->held_count == 1);
    loop_turn(&f->loop);
    EXPECT_STR(got(f), "");
    http_request_refuse(f->held[0], HTTP_UNAVAILABLE, "not \"now\"");
    WAIT_FOR(&f->loop, f->held_count == 2 && strstr(got(f), "x=2") != NULL);
    EXPECT_CONTAINS(got(f),
                    "503 Service Unavailable\r\nContent-Type: application/json\r\n"
                    "Content-Length: 69\r\nRetry-After: 1\r\n\r\n"
                    "{\"error\":\"not \\\"now\\\"\",\"code\":\"unavailable\",\"message\":\"not "
                    "\\\"now\\\"\"}\nHTTP/1.1 200 OK");
    http_request_answer(f->held[1], HTTP_OK, "text/plain", bytes_str("last"));
    expect_answer(f, "last");
    http_fixture_close(f);
}

TEST(http_server, connection_closes_when_the_client_wants_it)
{
    static const char *const cases[] = {
        "GET /echo HTTP/1.0\r\n\r\n",
        "GET /echo HTTP/1.1\r\n" HOST "Connection: close\r\n\r\n",
    };
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    for (size_t i = 0; i < 2; i++) {
        send_text(f, cases[i]);
        WAIT_FOR(&f->loop, f->client->ended);
        EXPECT_CONTAINS(got(f), "Connection: close\r\n");
        EXPECT_CONTAINS(got(f), "GET /echo x=- ");
        reconnect(f);
    }
    http_fixture_close(f);
}

TEST(http_server, body_is_sent_when_told_to_go_on)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    send_text(f,
              "POST /echo HTTP/1.1\r\n" HOST "Content-Length: 2\r\nExpect: 100-continue\r\n\r\n");
    WAIT_FOR(&f->loop, f->client->got.size > 0);
    EXPECT_STR(got(f), "HTTP/1.1 100 Continue\r\n\r\n");
    send_text(f, "ok");
    expect_answer(f, "x=- ok");
    /* What is refused need not be sent. */
    send_text(f,
              "POST /none HTTP/1.1\r\n" HOST "Content-Length: 2\r\nExpect: 100-continue\r\n\r\n");
    expect_answer(f, "HTTP/1.1 404");
    http_fixture_close(f);
}

static void on_segment(struct http_request *r, struct bytes body, void *context)
{
    (void)context;
    char *segment = http_request_segment(r, 1);
    char *text = mem_format("[%s] %zu", segment != NULL ? segment : "none", body.size);
    EXPECT(http_request_segment(r, 3) == NULL);
    http_request_answer(r, HTTP_OK, "text/plain", bytes_str(text));
    mem_free(text);
    mem_free(segment);
}

TEST(http_server, a_star_inside_a_route_is_one_segment)
{
    static const struct http_route route = {"POST", "/a/*/b", 9, on_segment, .unpacks_body = true};
    static const char *const cases[][2] = {
        {"/a/x%2F+%20/b", "[x/+ ] 2"}, {"/a/%00/b", "[none] 2"}, {"/a//b", "404"},
        {"/a/x/y/b", "404"},           {"/a/x/b/", "404"},       {"/a/x", "404"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct http_fixture *f = http_fixture_with((struct http_server_options){0});
        http_server_add(f->server, &route, 1);
        send_text(f, "POST ");
        send_text(f, cases[i][0]);
        send_text(f, " HTTP/1.1\r\n" HOST "Content-Encoding: br\r\nContent-Length: 2\r\n\r\nhi");
        expect_answer(f, cases[i][1]);
        http_fixture_close(f);
    }
}

TEST(http_server, gzip_body_is_unpacked)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    struct buf packed = {0};
    gzip_put(&packed, bytes_str("unpacked"));
    for (size_t less = 0; less < 2; less++) {
        struct buf request = {0};
        buf_printf(&request,
                   "POST /echo HTTP/1.1\r\n" HOST "Content-Encoding: gzip\r\n"
                   "Content-Length: %zu\r\n\r\n",
                   packed.size - less);
        buf_put(&request, packed.data, packed.size - less);
        http_client_send(f->client, buf_bytes(&request));
        expect_answer(f, less == 0 ? "x=- unpacked" : "the gzip body is truncated");
        buf_deinit(&request);
    }
    buf_deinit(&packed);
    http_fixture_close(f);
}

/* --- refusals --- */

/* Whether the connection goes on, and a part of the answer. */
static const struct {
    const char *request;
    bool goes_on;
    const char *part;
} refused[] = {
    {"GET /none HTTP/1.1\r\n" HOST "\r\n", true, "404 Not Found"},
    {"PUT /echo HTTP/1.1\r\n" HOST "\r\n", true, "Allow: POST, GET, HEAD\r\n"},
    {"POST /none HTTP/1.1\r\n" HOST "Content-Length: 5\r\n\r\n", false, "404 Not Found"},
    {"GET /echo HTTP/1.1\r\n" HOST "Content-Length: 5\r\n\r\n", false, "413 Content Too Large"},
    {"GET /echo HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n", false,
     "413 Content Too Large"},
    {"POST /echo HTTP/1.1\r\n" HOST "Content-Length: 100001\r\n\r\n", false, "413 Content"},
    {"POST /echo HTTP/1.1\r\n" HOST "Content-Length: 5\r\nContent-Encoding: br\r\n\r\n", false,
     "415 Unsupported"},
    {"POST /echo HTTP/1.1\r\n" HOST "Content-Length: 5\r\nContent-Encoding: gzip\r\n\r\nhello",
     true, "not gzip"},
    {"POST /echo HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\nx", false,
     "chunked encoding"},
    {"GET / HTTP/1.1\n" HOST "\n", false, "\"message\":\"a line does not end in CR LF\"}\n"},
    {"\x16\x03\x01\x02\n", false, "400 Bad Request"}, /* TLS */
};

TEST(http_server, refuses_and_says_why)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        test_context("case %zu", i);
        send_text(f, refused[i].request);
        expect_answer(f, refused[i].part);
        if (refused[i].goes_on) {
            send_text(f, "GET /echo?x=on HTTP/1.1\r\n" HOST "\r\n");
            expect_answer(f, "x=on");
        } else {
            expect_end(f);
            reconnect(f);
        }
    }
    EXPECT_UINT(http_fixture_stats(f).requests_refused, sizeof refused / sizeof refused[0]);
    EXPECT_UINT(http_fixture_stats(f).input_size, 0);
    http_fixture_close(f);
}

/* The client sends all of a large body before it reads: it still learns why. */
TEST(http_server, refusal_reaches_a_client_that_goes_on_sending)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    struct buf body = {0};
    buf_put_zeros(&body, (size_t)8 * 1024 * 1024);
    send_text(f, "POST /echo HTTP/1.1\r\n" HOST "Content-Length: 8388608\r\n\r\n");
    net_conn_pause(&f->client->conn, true);
    http_client_send(f->client, buf_bytes(&body));
    buf_deinit(&body);
    WAIT_FOR(&f->loop, net_conn_queued(&f->client->conn) == 0);
    net_conn_pause(&f->client->conn, false);
    expect_answer(f, "413 Content Too Large");
    http_fixture_close(f);
}

/* A web page may make a browser on this machine send it, but not read the answer. */
TEST(http_server, changes_asked_for_by_other_sites_are_refused)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    send_text(f,
              "POST /echo HTTP/1.1\r\nHost: localhost:8080\r\nOrigin: http://evil.example\r\n\r\n");
    expect_answer(f, "403 Forbidden");
    send_text(f, "POST /echo HTTP/1.1\r\nHost: localhost:8080\r\nOrigin: null\r\n\r\n");
    expect_answer(f, "403 Forbidden");
    send_text(f, "POST /echo HTTP/1.1\r\nHost: localhost:8080\r\n"
                 "Origin: http://localhost:8080\r\n\r\n");
    expect_answer(f, "200 OK");
    http_fixture_close(f);
}

/* --- limits --- */

TEST(http_server, chunked_body_at_the_limit_fits_and_a_byte_more_does_not)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    for (unsigned more = 0; more < 2; more++) {
        struct buf request = {0};
        buf_printf(&request,
                   "POST /echo HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n%x\r\n",
                   HTTP_TEST_BODY_MAX + more);
        for (unsigned i = 0; i < HTTP_TEST_BODY_MAX + more; i++) {
            buf_put_u8(&request, 'x');
        }
        buf_printf(&request, "\r\n0\r\n\r\n");
        http_client_send(f->client, buf_bytes(&request));
        expect_answer(f, more == 0 ? "200 OK" : "413 Content Too Large");
        buf_deinit(&request);
    }
    http_fixture_close(f);
}

TEST(http_server, bodies_held_together_are_bounded)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){.input_size_max = 10});
    struct http_client *other = http_client_open(&f->loop, http_server_port(f->server));
    http_client_send(
        other, bytes_str("POST /later HTTP/1.1\r\n" HOST "Content-Length: 8\r\n\r\n12345678"));
    WAIT_FOR(&f->loop, f->held_count == 1);
    send_text(f, "POST /echo HTTP/1.1\r\n" HOST "Content-Length: 3\r\n\r\n123");
    expect_answer(f, "Retry-After: 1\r\n");
    http_request_answer(f->held[0], HTTP_OK, NULL, (struct bytes){0});
    reconnect(f);
    send_text(f, "POST /echo HTTP/1.1\r\n" HOST "Content-Length: 3\r\n\r\n123");
    expect_answer(f, "200 OK");
    http_client_close(other, &f->loop);
    http_fixture_close(f);
}

/* Who is told to come again would come for ever. */
TEST(http_server, a_body_that_can_never_be_held_is_too_large)
{
    static const char *const framings[] = {
        "Content-Length: 11\r\n\r\n",
        "Transfer-Encoding: chunked\r\n\r\n6\r\n123456\r\n5\r\n78901\r\n0\r\n\r\n",
        "Content-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n",
    };
    struct http_fixture *f = http_fixture_with((struct http_server_options){.input_size_max = 10});
    struct buf packed = {0};
    gzip_put(&packed, bytes_str("12345678901"));
    for (size_t i = 0; i < sizeof framings / sizeof framings[0]; i++) {
        test_context("case %zu", i);
        struct buf request = {0};
        buf_printf(&request, "POST /echo HTTP/1.1\r\n" HOST "%s", framings[i]);
        if (i == 2) {
            buf_printf(&request, "%zx\r\n", packed.size);
            buf_put_bytes(&request, buf_bytes(&packed));
        }
        http_client_send(f->client, buf_bytes(&request));
        expect_answer(f, "413 Content Too Large");
        buf_deinit(&request);
        reconnect(f);
    }
    buf_deinit(&packed);
    http_fixture_close(f);
}

TEST(http_server, long_urls_share_a_limit_that_leaves_short_ones_alone)
{
    enum { COUNT = HTTP_LONG_HEADS_SIZE_MAX / HTTP_LINE_SIZE_MAX };
    struct http_fixture *f = http_fixture_with((struct http_server_options){.head_ms = 600000});
    struct http_client *others[COUNT];
    struct buf line = {0};
    buf_printf(&line, "GET /nothing?x=%0*d HTTP/1.1\r\n", HTTP_LINE_SIZE_MAX - 100, 0);
    for (size_t i = 0; i < COUNT; i++) {
        others[i] = http_client_open(&f->loop, http_server_port(f->server));
        http_client_send(others[i], buf_bytes(&line));
        WAIT_FOR(&f->loop, f->server->long_heads_size == (i + 1) * line.size);
    }
    send_text(f, "GET /nothing HTTP/1.1\r\n" HOST "\r\n");
    expect_answer(f, "204 No Content");
    http_client_send(f->client, buf_bytes(&line));
    expect_answer(f, "too many requests with long URLs");
    for (size_t i = 0; i < COUNT; i++) {
        http_client_close(others[i], &f->loop);
    }
    WAIT_FOR(&f->loop, f->server->long_heads_size == 0);
    reconnect(f);
    buf_printf(&line, HOST "\r\nGET /echo?x=next HTTP/1.1\r\n" HOST "\r\n");
    http_client_send(f->client, buf_bytes(&line));
    expect_answer(f, "x=next");
    EXPECT_UINT(f->server->long_heads_size, 0);
    buf_deinit(&line);
    http_fixture_close(f);
}

/* Else none of many large requests would ever be whole. */
TEST(http_server, the_newest_bodies_make_room_for_the_rest_of_the_oldest)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){.input_size_max = 10});
    struct http_client *others[2];
    send_text(f, "POST /echo HTTP/1.1\r\n" HOST "Content-Length: 7\r\n\r\n123");
    WAIT_FOR(&f->loop, http_fixture_stats(f).input_size == 3);
    for (size_t i = 0; i < 2; i++) {
        others[i] = http_client_open(&f->loop, http_server_port(f->server));
        http_client_send(others[i],
                         bytes_str("POST /echo HTTP/1.1\r\n" HOST "Content-Length: 5\r\n\r\n123"));
        WAIT_FOR(&f->loop, http_fixture_stats(f).input_size == 3 * (i + 2));
    }
    send_text(f, "4567");
    expect_answer(f, "1234567");
    http_client_send(others[0], bytes_str("45"));
    WAIT_FOR(&f->loop, others[0]->got.size > 0 && others[1]->got.size > 0);
    EXPECT_UINT(http_fixture_stats(f).requests_refused, 1);
    buf_put_u8(&others[1]->got, 0);
    EXPECT_CONTAINS((const char *)others[1]->got.data, "503 Service Unavailable");
    for (size_t i = 0; i < 2; i++) {
        http_client_close(others[i], &f->loop);
    }
    http_fixture_close(f);
}

TEST(http_server, keeps_the_memory_of_four_bodies)
{
    enum { SIZE = 60 * 1000, CLIENTS = 6, KEPT = 4 };
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    struct http_client *clients[CLIENTS];
    struct buf request = {0};
    buf_printf(&request, "POST /later HTTP/1.1\r\n" HOST "Content-Length: %d\r\n\r\n", SIZE);
    buf_put_zeros(&request, SIZE);
    size_t before = mem_in_use();
    for (size_t i = 0; i < CLIENTS; i++) {
        clients[i] = http_client_open(&f->loop, http_server_port(f->server));
        http_client_send(clients[i], buf_bytes(&request));
    }
    WAIT_FOR(&f->loop, f->held_count == CLIENTS);
    for (size_t i = 0; i < CLIENTS; i++) {
        http_request_answer(f->held[i], HTTP_OK, NULL, (struct bytes){0});
        http_client_close(clients[i], &f->loop);
    }
    WAIT_FOR(&f->loop, http_fixture_stats(f).connections == 1);
    size_t kept = mem_in_use() - before;
    EXPECT(kept >= (size_t)KEPT * SIZE);
    EXPECT(kept < (size_t)(KEPT + 1) * SIZE);
    buf_deinit(&request);
    http_fixture_close(f);
}

/* The second and third body are read into the memory that the first has left. */
TEST(http_server, large_bodies_that_follow_each_other_stay_apart)
{
    enum { SIZE = HTTP_TEST_BODY_MAX };
    static const char head[] = "POST /echo HTTP/1.1\r\n" HOST "Content-Length: 100000\r\n\r\n";
    static char body[SIZE + 1];
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    for (size_t round = 0; round < 3; round++) {
        struct buf rest = {0};
        for (size_t i = 0; i < SIZE; i++) {
            body[i] = (char)('a' + (i * i + round) % 23);
        }
        buf_printf(&rest, "%sGET /nothing HTTP/1.1\r\n" HOST "\r\n", body + 1);
        send_text(f, head);
        send_apart(f, bytes_of(body, 1), buf_bytes(&rest));
        WAIT_FOR(&f->loop, strstr(got(f), "204 No Content") != NULL);
        EXPECT(strstr(got(f), body) != NULL);
        buf_reset(&f->client->got);
        buf_deinit(&rest);
    }
    EXPECT_UINT(http_fixture_stats(f).input_size, 0);
    http_fixture_close(f);
}

TEST(http_server, client_has_to_wait_while_its_request_is_open)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    struct buf flood = {0};
    send_text(f, "POST /later HTTP/1.1\r\n" HOST "\r\n");
    WAIT_FOR(&f->loop, f->held_count == 1);
    uint64_t all = 1;
    for (; flood.size < (size_t)32 * 1024 * 1024; all++) {
        buf_printf(&flood, "GET /nothing HTTP/1.1\r\n" HOST "A:%4000s\r\n\r\n", "b");
    }
    http_client_send(f->client, buf_bytes(&flood));
    for (unsigned i = 0; i < 50; i++) {
        (void)uv_run(&f->loop.uv, UV_RUN_NOWAIT);
    }
    EXPECT(net_conn_queued(&f->client->conn) > flood.size / 2);
    http_request_answer(f->held[0], HTTP_OK, NULL, (struct bytes){0});
    WAIT_FOR(&f->loop, http_fixture_stats(f).requests_taken == all);
    buf_deinit(&flood);
    http_fixture_close(f);
}

TEST(http_server, slow_clients_are_told_and_idle_ones_are_left)
{
    static const struct {
        struct http_server_options options;
        const char *request, *part;
    } cases[] = {
        {{.head_ms = 20}, "GET / HT", "408 Request Timeout"},
        {{.transfer_ms = 20},
         "POST /echo HTTP/1.1\r\n" HOST "Content-Length: 5\r\n\r\nhell",
         "408 Request Timeout"},
        {{.idle_ms = 20}, "", ""},
        {{.idle_ms = 500}, "GET /echo HTTP/1.1\r\n" HOST "\r\n", "200 OK"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct http_fixture *f = http_fixture_with(cases[i].options);
        send_text(f, cases[i].request);
        WAIT_FOR(&f->loop, f->client->ended);
        EXPECT_CONTAINS(got(f), cases[i].part);
        WAIT_FOR(&f->loop, http_fixture_stats(f).connections == 0);
        http_fixture_close(f);
    }
}

/* Also when it asked for the last answer, which the network has only in part. */
TEST(http_server, a_client_that_does_not_read_is_left_after_a_time)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){.transfer_ms = 300});
    struct buf request = {0};
    buf_printf(&request, "POST /echo HTTP/1.1\r\n" HOST "Connection: close\r\n"
                         "Content-Length: 100000\r\n\r\n");
    buf_put_zeros(&request, HTTP_TEST_BODY_MAX);
    int small = 4096;
    WAIT_FOR(&f->loop, http_fixture_stats(f).connections == 1);
    (void)uv_send_buffer_size((uv_handle_t *)&LIST_FIRST(&f->server->net.clients)->conn.tcp,
                              &small);
    (void)uv_recv_buffer_size((uv_handle_t *)&f->client->conn.tcp, &small);
    net_conn_pause(&f->client->conn, true);
    http_client_send(f->client, buf_bytes(&request));
    buf_deinit(&request);
    WAIT_FOR(&f->loop, http_fixture_stats(f).connections == 0);
    http_fixture_close(f);
}

/* Else clients that only stay connected would keep out health checks. */
TEST(http_server, a_connection_too_many_takes_the_place_of_one_that_asks_nothing)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){.connections_max = 1});
    struct http_client *others[2];
    others[0] = http_client_open(&f->loop, http_server_port(f->server));
    WAIT_FOR(&f->loop, f->client->ended);
    http_client_send(others[0], bytes_str("POST /later HTTP/1.1\r\n" HOST "\r\n"));
    WAIT_FOR(&f->loop, f->held_count == 1);
    others[1] = http_client_open(&f->loop, http_server_port(f->server));
    WAIT_FOR(&f->loop, others[1]->ended);
    EXPECT(!others[0]->ended);
    EXPECT_UINT(http_fixture_stats(f).connections_taken, 2);
    http_request_answer(f->held[0], HTTP_OK, NULL, (struct bytes){0});
    http_client_close(others[0], &f->loop);
    http_client_close(others[1], &f->loop);
    http_fixture_close(f);
}

/* --- who sends no more --- */

static bool has_heard_the_end(const struct http_fixture *f)
{
    const struct http_conn *c = (const struct http_conn *)LIST_FIRST(&f->server->net.clients);
    return c == NULL || c->input_ended;
}

/* As `nc -N` does behind its input. */
static void end_sending(struct http_fixture *f)
{
    struct net_conn *c = &f->client->conn;
    WAIT_FOR(&f->loop, net_conn_queued(c) == 0);
    REQUIRE_INT(uv_shutdown(&c->shutdown, (uv_stream_t *)&c->tcp, NULL), 0);
    WAIT_FOR(&f->loop, has_heard_the_end(f));
}

TEST(http_server, a_client_that_sends_no_more_gets_all_answers)
{
    enum { SIZE = 4 * LIMIT_MIB };
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    struct buf large = {0};
    buf_put_zeros(&large, SIZE);
    send_text(f, "POST /later HTTP/1.1\r\n" HOST "Content-Length: 3\r\n\r\nabc"
                 "GET /echo?x=2 HTTP/1.1\r\n" HOST "\r\n"
                 "POST /echo?x=cut HTTP/1.1\r\n" HOST "Content-Length: 3\r\n\r\nab");
    end_sending(f);
    REQUIRE(f->held_count == 1 && f->cancelled == 0);
    http_request_answer(f->held[0], HTTP_OK, "text/plain", buf_bytes(&large));
    buf_deinit(&large);
    WAIT_FOR(&f->loop, f->client->ended);
    EXPECT(f->client->got.size > SIZE);
    EXPECT_STR(got(f) + f->client->got.size - strlen("GET /echo x=2 "), "GET /echo x=2 ");
    EXPECT_UINT(http_fixture_stats(f).input_size, 0);
    WAIT_FOR(&f->loop, http_fixture_stats(f).connections == 0);
    http_fixture_close(f);
}

TEST(http_server, a_large_buffer_is_taken_and_sent_before_the_next_answer)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    struct buf large = {0};
    memset(buf_extend(&large, 999997), '.', 999997);
    buf_printf(&large, "end");
    send_text(f, "POST /later HTTP/1.1\r\n" HOST "\r\nGET /echo?x=2 HTTP/1.1\r\n" HOST "\r\n");
    WAIT_FOR(&f->loop, f->held_count == 1);
    http_request_answer_buffer(f->held[0], HTTP_OK, "text/plain", &large);
    EXPECT_UINT(large.capacity, 0);
    EXPECT(http_fixture_stats(f).output_size > 1000000);
    WAIT_FOR(&f->loop, strstr(got(f), "x=2") != NULL);
    EXPECT_CONTAINS(got(f), "Content-Length: 1000000\r\n\r\n...");
    EXPECT_CONTAINS(got(f), "...endHTTP/1.1 200 OK");
    EXPECT_UINT(http_fixture_stats(f).output_size, 0);
    buf_deinit(&large);
    http_fixture_close(f);
}

/* The server has done its part of the last answer, the network has not. */
TEST(http_server, an_answer_on_its_way_arrives_when_the_client_sends_no_more)
{
    enum { SIZE = 50 * 1000 };
    static const char head[] =
        "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 50015\r\n\r\n"
        "POST /echo x=- ";
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    struct buf request = {0};
    buf_printf(&request, "POST /echo HTTP/1.1\r\n" HOST "Content-Length: %d\r\n\r\n", SIZE);
    buf_put_zeros(&request, SIZE);
    WAIT_FOR(&f->loop, http_fixture_stats(f).connections == 1);
    const struct http_conn *c = (const struct http_conn *)LIST_FIRST(&f->server->net.clients);
    net_conn_pause(&f->client->conn, true);
    size_t count = 0;
    while (!c->net.conn.writing) {
        http_client_send(f->client, buf_bytes(&request));
        count++;
        WAIT_FOR(&f->loop, c->state == HTTP_CONN_HEAD && f->server->stats.requests_taken == count);
    }
    end_sending(f);
    net_conn_pause(&f->client->conn, false);
    WAIT_FOR(&f->loop, f->client->ended);
    EXPECT_UINT(f->client->got.size, count * (sizeof head - 1 + SIZE));
    buf_deinit(&request);
    http_fixture_close(f);
}

/* It may have left altogether. The second request is begun when that is known. */
TEST(http_server, a_client_that_sends_no_more_is_not_waited_for_without_end)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){.half_closed_ms = 300});
    send_text(f, "POST /later HTTP/1.1\r\n" HOST "\r\nPOST /later HTTP/1.1\r\n" HOST "\r\n");
    end_sending(f);
    REQUIRE(f->held_count == 1);
    http_request_answer(f->held[0], HTTP_OK, NULL, (struct bytes){0});
    WAIT_FOR(&f->loop, f->held_count == 2);
    WAIT_FOR(&f->loop, f->cancelled == 1);
    http_request_answer(f->held[1], HTTP_OK, NULL, (struct bytes){0});
    http_fixture_close(f);
}

/* --- who leaves before the end --- */

/* Closes 'f'. */
static void expect_cancelled(struct http_fixture *f)
{
    send_text(f, "POST /later HTTP/1.1\r\n" HOST "Content-Length: 3\r\n\r\nabc");
    WAIT_FOR(&f->loop, f->held_count == 1);
    reconnect(f);
    WAIT_FOR(&f->loop, f->cancelled == 1);
    EXPECT_UINT(http_fixture_stats(f).requests_lost, 1);
    EXPECT_UINT(http_fixture_stats(f).input_size, 3);
    EXPECT_STR(http_request_path(f->held[0]), "/later");
    http_request_answer(f->held[0], HTTP_OK, NULL, (struct bytes){0});
    EXPECT_UINT(http_fixture_stats(f).requests_open, 0);
    EXPECT_UINT(http_fixture_stats(f).input_size, 0);
    http_fixture_close(f);
}

TEST(http_server, handler_learns_that_its_client_left)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    http_client_will_reset(f->client);
    expect_cancelled(f);
    expect_cancelled(http_fixture_with((struct http_server_options){.half_closed_ms = 20}));
}

TEST(http_server, request_outlives_its_server)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    send_text(f, "POST /later HTTP/1.1\r\n" HOST "\r\n");
    WAIT_FOR(&f->loop, f->held_count == 1);
    http_server_close(f->server);
    f->server = NULL;
    EXPECT_UINT(f->cancelled, 1);
    WAIT_FOR(&f->loop, f->client->ended);
    http_request_answer(f->held[0], HTTP_OK, NULL, (struct bytes){0});
    http_fixture_close(f);
}

TEST(http_server, answer_given_just_before_the_close_arrives)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    send_text(f, "POST /later HTTP/1.1\r\n" HOST "\r\nPOST /later HTTP/1.1\r\n" HOST "\r\n");
    WAIT_FOR(&f->loop, f->held_count == 1);
    http_request_answer(f->held[0], HTTP_OK, "text/plain", bytes_str("stored"));
    http_server_close(f->server);
    f->server = NULL;
    WAIT_FOR(&f->loop, f->client->ended);
    EXPECT_CONTAINS(got(f), "stored");
    EXPECT_UINT(f->held_count, 1); /* the second was not begun */
    http_fixture_close(f);
}

TEST(http_server, taken_address_is_an_error)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    struct http_server *second = NULL;
    struct err e;
    struct http_server_options options = {.loop = &f->loop.uv,
                                          .address = loop_address(http_server_port(f->server))};
    EXPECT_ERR(http_server_open(&options, &second, &e), ERR_EXISTS);
    http_fixture_close(f);
}
