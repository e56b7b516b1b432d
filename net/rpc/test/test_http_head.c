/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/http_head.h"

#include "base/limits.h"
#include "base/mem.h"
#include "testkit/test.h"

#define HOST "Host: a\r\n"

/* 'text' is a whole head: its first line and headers, without the empty line. */
static struct http_refusal parse(const char *text, struct http_head *out)
{
    struct buf input = {0};
    size_t line = 0;
    size_t size = 0;
    buf_printf(&input, "%s\r\nnext", text);
    struct http_refusal refusal = http_head_find(buf_bytes(&input), &line, &size);
    *out = (struct http_head){0};
    if (refusal.status == 0) {
        EXPECT_UINT(size, strlen(text) + 2);
        refusal = http_head_parse(bytes_of(input.data, size), out);
    }
    buf_deinit(&input);
    return refusal;
}

TEST(http_head, says_what_is_asked)
{
    struct http_head h;
    struct http_refusal r = parse("POST /write?db=my%20db&verbose&db=2&q=a+b HTTP/1.1\r\n"
                                  "Host: localhost:8080\r\n"
                                  "CONTENT-length: 31\r\n"
                                  "X-Empty:\r\n"
                                  "X-Text: \t two words \t\r\n",
                                  &h);
    REQUIRE_INT(r.status, 0);
    EXPECT_STR(h.method, "POST");
    EXPECT_STR(h.path, "/write");
    EXPECT_STR(http_pairs_find(&h.parameters, "db"), "my db");
    EXPECT_STR(http_pairs_find(&h.parameters, "verbose"), "");
    EXPECT_STR(http_pairs_find(&h.parameters, "q"), "a b");
    EXPECT(http_pairs_find(&h.parameters, "rp") == NULL);
    EXPECT_STR(http_pairs_find(&h.headers, "host"), "localhost:8080");
    EXPECT_STR(http_pairs_find(&h.headers, "x-empty"), "");
    EXPECT_STR(http_pairs_find(&h.headers, "x-text"), "two words");
    EXPECT_INT(h.framing, HTTP_SIZED);
    EXPECT_UINT(h.body_size, 31);
    EXPECT(h.keep_alive);
    EXPECT(!h.wants_go);
    http_head_deinit(&h);
}

TEST(http_head, knows_whether_the_connection_stays)
{
    static const struct {
        const char *text;
        bool keep_alive;
    } cases[] = {
        {"GET / HTTP/1.1\r\n" HOST, true},
        {"GET / HTTP/1.1\r\n" HOST "Connection: keep-alive\r\n", true},
        {"GET / HTTP/1.1\r\n" HOST "Connection: Upgrade, Close\r\n", false},
        {"GET / HTTP/1.1\r\n" HOST "Connection: x\r\nConnection: close\r\n", false},
        {"GET / HTTP/1.0\r\n", false},
        {"GET / HTTP/1.0\r\nConnection: keep-alive\r\n", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct http_head h;
        test_context("%s", cases[i].text);
        EXPECT_INT(parse(cases[i].text, &h).status, 0);
        EXPECT_INT(h.keep_alive, cases[i].keep_alive);
        http_head_deinit(&h);
    }
}

TEST(http_head, knows_bodies_and_expectations)
{
    struct http_head h;
    EXPECT_INT(parse("POST / HTTP/1.1\r\n" HOST "Transfer-Encoding: Chunked\r\n", &h).status, 0);
    EXPECT_INT(h.framing, HTTP_CHUNKED);
    http_head_deinit(&h);
    EXPECT_INT(parse("POST / HTTP/1.1\r\n" HOST "Content-Length: 0\r\n", &h).status, 0);
    EXPECT_INT(h.framing, HTTP_NO_BODY);
    http_head_deinit(&h);
    EXPECT_INT(parse("POST / HTTP/1.1\r\n" HOST "Expect: 100-continue\r\n", &h).status, 0);
    EXPECT(h.wants_go);
    http_head_deinit(&h);
    EXPECT_INT(parse("GET http://a:1/p?x=1 HTTP/1.1\r\n" HOST, &h).status, 0);
    EXPECT_STR(h.path, "/p");
    http_head_deinit(&h);
}

/* Each is refused, though some server somewhere would take it. */
TEST(http_head, refuses_what_could_be_read_in_two_ways)
{
    static const struct {
        const char *text;
        int status;
        const char *reason;
    } cases[] = {
        {"", 400, "first line"},
        {"GET /\r\n", 400, "first line"},
        {"GET / HTTP/1.1 \r\n" HOST, 505, "HTTP/1.1"},
        {"GET  / HTTP/1.1\r\n" HOST, 400, "not an HTTP request line"},
        {"GET / / HTTP/1.1\r\n" HOST, 400, "not an HTTP request line"},
        {"G(T / HTTP/1.1\r\n" HOST, 400, "not an HTTP request line"},
        {"GETTTTTTTTTTTTTTTTTTTTTT / HTTP/1.1\r\n" HOST, 400, "not an HTTP request line"},
        {"PRI * HTTP/2.0\r\n", 505, "HTTP/1.1"},
        {"GET * HTTP/1.1\r\n" HOST, 400, "not a path"},
        {"GET http://a HTTP/1.1\r\n" HOST, 400, "not a path"},
        {"GET /\x01 HTTP/1.1\r\n" HOST, 400, "not a path"},
        {"GET /?a=%4 HTTP/1.1\r\n" HOST, 400, "escape"},
        {"GET /?a=%00 HTTP/1.1\r\n" HOST, 400, "escape"},
        {"GET /?%zz HTTP/1.1\r\n" HOST, 400, "escape"},
        {"GET / HTTP/1.1\r\n", 400, "one Host"},
        {"GET / HTTP/1.1\r\n" HOST HOST, 400, "one Host"},
        {"GET / HTTP/1.1\n" HOST, 400, "CR LF"},
        {"GET / HTTP/1.1\r\n" HOST "A: b\n", 400, "CR LF"},
        {"GET / HTTP/1.1\r\n" HOST "A: b\r\n c\r\n", 400, "folded"},
        {"GET / HTTP/1.1\r\n" HOST "A : b\r\n", 400, "not a header"},
        {"GET / HTTP/1.1\r\n" HOST "A\r\n", 400, "not a header"},
        {"GET / HTTP/1.1\r\n" HOST ": b\r\n", 400, "not a header"},
        {"GET / HTTP/1.1\r\n" HOST "A: b\rc\r\n", 400, "not a header"},
        {"GET / HTTP/1.1\r\n" HOST "Content-Length: 1\r\nContent-Length: 1\r\n", 400, "one length"},
        {"GET / HTTP/1.1\r\n" HOST "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n", 400,
         "one length"},
        {"GET / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n", 400, "one length"},
        {"GET / HTTP/1.1\r\n" HOST "Transfer-Encoding: gzip, chunked\r\n", 501, "chunked"},
        {"GET / HTTP/1.1\r\n" HOST "Content-Length: +1\r\n", 400, "not a size"},
        {"GET / HTTP/1.1\r\n" HOST "Content-Length: 1, 1\r\n", 400, "not a size"},
        {"GET / HTTP/1.1\r\n" HOST "Content-Length: \r\n", 400, "not a size"},
        {"GET / HTTP/1.1\r\n" HOST "Content-Length: 9999999999999999999\r\n", 400, "not a size"},
        {"GET / HTTP/1.1\r\n" HOST "Expect: a miracle\r\n", 417, "100-continue"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct http_head h;
        test_context("case %zu", i);
        struct http_refusal r = parse(cases[i].text, &h);
        EXPECT_INT(r.status, cases[i].status);
        EXPECT_CONTAINS(r.reason, cases[i].reason);
    }
}

TEST(http_head, end_is_found_however_the_head_is_cut)
{
    static const char text[] = "GET / HTTP/1.1\r\nHost: a\r\n\r\nGET /";
    size_t end = sizeof text - 1 - strlen("GET /");
    for (size_t cut = 0; cut < sizeof text; cut++) {
        size_t line = 0;
        size_t size = 0;
        EXPECT_INT(http_head_find(bytes_of(text, cut), &line, &size).status, 0);
        EXPECT_UINT(size, cut < end ? 0 : end);
        if (size == 0) {
            EXPECT_INT(http_head_find(bytes_of(text, sizeof text - 1), &line, &size).status, 0);
            EXPECT_UINT(size, end);
        }
    }
}

/* Before it is whole: nobody can make us hold more than the limits. */
TEST(http_head, long_lines_and_large_heads_are_refused)
{
    struct buf input = {0};
    size_t line = 0;
    size_t size = 0;
    buf_printf(&input, "GET /");
    while (input.size < HTTP_LINE_SIZE_MAX) {
        buf_put_u8(&input, 'a');
    }
    EXPECT_INT(http_head_find(buf_bytes(&input), &line, &size).status, 0);
    buf_put_u8(&input, 'a');
    EXPECT_INT(http_head_find(buf_bytes(&input), &line, &size).status, 414);

    buf_reset(&input);
    buf_printf(&input, "GET / HTTP/1.1\r\nA: ");
    while (input.size < strlen("GET / HTTP/1.1\r\n") + LIMIT_HEADERS_SIZE_MAX) {
        buf_put_u8(&input, 'a');
    }
    EXPECT_INT(http_head_find(buf_bytes(&input), &line, &size).status, 0);
    buf_put_u8(&input, 'a');
    EXPECT_INT(http_head_find(buf_bytes(&input), &line, &size).status, 431);
    buf_deinit(&input);
}
