/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/http_client.h"

#include "s3/test/live_server.h"

static struct err error;

static bool never(const void *context)
{
    (void)context;
    return false;
}

static enum err_code get(struct io *io, size_t size_max, bool is_direct)
{
    struct http_client *h = http_client_open(io);
    struct buf body = {0};
    long status = 0;
    const struct http_client_request request = {.peer = "the peer",
                                                .method = "GET",
                                                .url = server.url,
                                                .ca_bundle = "",
                                                .is_direct = is_direct,
                                                .size_max = size_max,
                                                .stall_ms = 30000,
                                                .is_cancelled = never};
    enum err_code code = http_client_send(h, &request, &body, &status, &error);
    http_client_close(h);
    buf_deinit(&body);
    return code;
}

/* Each look at it takes 20 seconds, once the server has the request. */
static uint64_t racing_us(struct io *io)
{
    clock_pass(server.count > 0 ? 20 : 0);
    return clock_monotonic_us(io);
}

TEST(http_client, a_request_fails_when_nothing_moves)
{
    struct io_ops ops = *clock_start()->ops;
    ops.monotonic_us = racing_us;
    server_start((const char *const[]){SILENCE, NULL});
    EXPECT_ERR(get(&(struct io){.ops = &ops}, 10, false), ERR_UNAVAILABLE);
    EXPECT_STR(error.text, "cannot reach the peer: nothing has moved for 30 s");
    EXPECT_UINT(server_stop(), 1);
}

TEST(http_client, a_body_has_a_limit)
{
    server_start((const char *const[]){HEAD("200") "\r\nabc", HEAD("200") "\r\nabc", NULL});
    EXPECT_OK(get(io_posix(), 3, false));
    EXPECT_ERR(get(io_posix(), 2, false), ERR_INVALID);
    EXPECT_UINT(server_stop(), 2);
}

TEST(http_client, a_direct_request_uses_no_proxy)
{
    server_start((const char *const[]){HEAD("200") "\r\n", HEAD("200") "\r\n", NULL});
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the server reads no variable */
    REQUIRE((setenv("http_proxy", server.url, 1) | unsetenv("no_proxy") | unsetenv("NO_PROXY")) ==
            0);
    EXPECT_OK(get(io_posix(), 1, false));
    EXPECT_OK(get(io_posix(), 1, true));
    EXPECT_UINT(server_stop(), 2);
    EXPECT_CONTAINS(server.requests[0], "GET http://");
    EXPECT_CONTAINS(server.requests[1], "GET / ");
}
