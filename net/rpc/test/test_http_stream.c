/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/http_stream.h"

#include "rpc/test/http_fixture.h"

#define HEAD "HTTP/1.1 200 OK\r\nContent-Type: text/x\r\nConnection: close\r\n\r\n"

static struct net_handoff *open_stream(struct http_fixture *f)
{
    http_client_send(f->client, bytes_str("POST /later HTTP/1.1\r\nHost: a\r\n\r\n"));
    WAIT_FOR(&f->loop, f->held_count == 1);
    return http_stream_open(f->held[0], "text/x");
}

static const char *got(struct http_fixture *f)
{
    struct buf *b = &f->client->got;
    buf_reserve(b, 1);
    b->data[b->size] = '\0';
    return (const char *)b->data;
}

static void answer(struct http_fixture *f)
{
    http_request_answer(f->held[--f->held_count], HTTP_BAD_REQUEST, "text/y", bytes_str("end"));
}

TEST(http_stream, the_answer_follows_the_pieces_and_ends_the_connection)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    struct net_handoff *s = open_stream(f);
    net_handoff_write(s, bytes_str("one,"));
    EXPECT_INT(net_handoff_wait(s, 0), NET_HANDOFF_BUSY);
    WAIT_FOR(&f->loop, strstr(got(f), "one,") != NULL);
    EXPECT_INT(net_handoff_wait(s, 0), NET_HANDOFF_READY);
    net_handoff_write(s, bytes_str("two,"));
    answer(f);
    WAIT_FOR(&f->loop, f->client->ended);
    EXPECT_STR(got(f), HEAD "one,two,end");
    http_fixture_close(f);
}

TEST(http_stream, without_a_piece_the_answer_keeps_its_status)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    (void)open_stream(f);
    answer(f);
    WAIT_FOR(&f->loop, strstr(got(f), "end") != NULL);
    EXPECT_CONTAINS(got(f), "400 Bad Request\r\nContent-Type: text/y\r\nContent-Length: 3");
    http_fixture_close(f);
}

TEST(http_stream, a_client_that_reads_nothing_holds_the_writer_back_and_is_given_up)
{
    enum { PIECE_SIZE = 1024 * 1024, PIECES_MAX = 64 };
    struct http_fixture *f = http_fixture_with((struct http_server_options){.transfer_ms = 200});
    struct net_handoff *s = open_stream(f);
    uint8_t *piece = mem_zalloc(PIECE_SIZE);
    net_conn_pause(&f->client->conn, true);
    size_t count = 0;
    for (; count < PIECES_MAX && net_handoff_wait(s, 0) == NET_HANDOFF_READY; count++) {
        net_handoff_write(s, bytes_of(piece, PIECE_SIZE));
        WAIT_FOR(&f->loop, net_handoff_wait(s, 0) != NET_HANDOFF_BUSY);
    }
    EXPECT(count < PIECES_MAX);
    EXPECT_INT(net_handoff_wait(s, 0), NET_HANDOFF_LOST);
    EXPECT_UINT(f->cancelled, 1);
    answer(f);
    mem_free(piece);
    http_fixture_close(f);
}

static void expect_chunked(const char *request, enum http_status status, const char *body)
{
    struct http_fixture *f = http_fixture_with((struct http_server_options){0});
    http_client_send(f->client, bytes_str(request));
    WAIT_FOR(&f->loop, f->held_count == 1);
    net_handoff_write(http_stream_open_chunked(f->held[0], "text/x", NULL, NULL),
                      bytes_str("one,"));
    http_request_answer(f->held[--f->held_count], status, "text/x", bytes_str("end"));
    WAIT_FOR(&f->loop, f->client->ended);
    const char *end_of_head = strstr(got(f), "\r\n\r\n");
    REQUIRE(end_of_head != NULL);
    EXPECT_STR(end_of_head + 4, body);
    http_fixture_close(f);
}

TEST(http_stream, only_a_success_completes_a_chunked_response)
{
    const char *request = "POST /later HTTP/1.1\r\nHost: a\r\n\r\n";
    expect_chunked(request, HTTP_OK, "4\r\none,\r\n3\r\nend\r\n0\r\n\r\n");
    expect_chunked(request, HTTP_UNAVAILABLE, "4\r\none,\r\n");
    expect_chunked("POST /later HTTP/1.0\r\n\r\n", HTTP_OK, "one,end");
}
