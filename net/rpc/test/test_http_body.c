/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/http_body.h"

#include "testkit/test.h"

static const struct http_head chunked = {.framing = HTTP_CHUNKED};

/* Feeds 'text' cut at 'cut'; returns the bytes used, and the body in 'out'. */
static size_t feed(struct http_body *b, const char *text, size_t cut, struct buf *out)
{
    size_t used = 0;
    size_t end = cut;
    for (unsigned i = 0; i < 2; i++) {
        while (used < end && b->state != HTTP_BODY_DONE && b->state != HTTP_BODY_BAD) {
            struct bytes piece;
            used += http_body_take(b, bytes_of(text + used, end - used), &piece);
            buf_put_bytes(out, piece);
        }
        end = strlen(text);
    }
    return used;
}

TEST(http_body, chunks_may_be_cut_anywhere)
{
    static const char text[] = "5\r\nhello\r\n1 \t;name=\"value\"\r\n,\r\n00A\r\n 123456789\r\n"
                               "0\r\nTrailer: x\r\n\r\nGET /";
    for (size_t cut = 0; cut < sizeof text; cut++) {
        struct http_body b = http_body_begin(&chunked);
        struct buf out = {0};
        EXPECT_UINT(feed(&b, text, cut, &out), sizeof text - 1 - strlen("GET /"));
        EXPECT_INT(b.state, HTTP_BODY_DONE);
        EXPECT_UINT(out.size, 16);
        EXPECT_MEM(out.data, "hello, 123456789", 16);
        buf_deinit(&out);
    }
}

TEST(http_body, sized_body_ends_where_it_says)
{
    struct http_head head = {.framing = HTTP_SIZED, .body_size = 4};
    for (size_t cut = 0; cut < 6; cut++) {
        struct http_body b = http_body_begin(&head);
        struct buf out = {0};
        EXPECT_UINT(feed(&b, "abcdef", cut, &out), 4);
        EXPECT_INT(b.state, HTTP_BODY_DONE);
        EXPECT_MEM(out.data, "abcd", 4);
        buf_deinit(&out);
    }
    EXPECT_INT(http_body_begin(&(struct http_head){0}).state, HTTP_BODY_DONE);
}

TEST(http_body, bad_chunks_are_refused)
{
    static const char *const cases[] = {
        "\r\n",
        "x\r\n",
        "-1\r\n",
        " 1\r\n",
        "1 \r\n",
        "1 1\r\n",
        "0x1\r\n",
        "1\na",
        "1\r\r",
        "1\r\nab",
        "1\r\na\n",
        "1\r\na\rb",
        "1;a\n",
        "0\r\nA\n",
        "0\r\nA\r\r",
        "0\r\n\r\r",
        "1000000000000000\r\n",
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct http_body b = http_body_begin(&chunked);
        struct buf out = {0};
        test_context("case %zu", i);
        (void)feed(&b, cases[i], 0, &out);
        EXPECT_INT(b.state, HTTP_BODY_BAD);
        buf_deinit(&out);
    }
}

TEST(http_body, extensions_and_trailers_are_bounded)
{
    struct buf text = {0};
    buf_printf(&text, "1;");
    for (size_t i = 0; i < HTTP_BODY_EXTRA_SIZE_MAX; i++) {
        buf_put_u8(&text, 'x');
    }
    struct http_body b = http_body_begin(&chunked);
    struct bytes piece;
    EXPECT_UINT(http_body_take(&b, buf_bytes(&text), &piece), text.size);
    EXPECT_INT(b.state, HTTP_BODY_EXTENSION);
    EXPECT_UINT(http_body_take(&b, bytes_str("x"), &piece), 1);
    EXPECT_INT(b.state, HTTP_BODY_BAD);
    buf_deinit(&text);
}
