/* SPDX-License-Identifier: Apache-2.0 */
/* Whom the server serves when there is no room for all. */
#include "rpc/grpc_inbox.h"
#include "rpc/test/echo_server.h"
#include "rpc/test/raw_client.h"

struct fixture {
    struct loop loop;
    struct echo_server echo;
    struct raw_client *client;
};

static void fixture_open(struct fixture *f, struct grpc_server_options options)
{
    *f = (struct fixture){0};
    loop_open(&f->loop);
    echo_server_open(&f->echo, &f->loop, options);
    f->client = raw_open(&f->loop, grpc_server_port(f->echo.server), true);
}

static void fixture_close(struct fixture *f)
{
    raw_close(f->client, &f->loop);
    echo_server_close(&f->echo);
    loop_close(&f->loop);
}

/* Else none of many large requests would ever be whole. */
TEST(grpc_server, the_newest_requests_make_room_for_the_rest_of_the_oldest)
{
    enum { CALLS = 4, PART = 1000, SIZE = 3000 };
    struct fixture f;
    fixture_open(&f, (struct grpc_server_options){.input_size_max = 4500});
    uint8_t bytes[GRPC_PREFIX_SIZE + SIZE] = {0};
    grpc_prefix_encode(bytes, SIZE);
    struct raw_body bodies[CALLS];
    struct raw_stream *s[CALLS];
    int32_t first = 0;
    for (size_t i = 0; i < CALLS; i++) {
        bodies[i] = (struct raw_body){.bytes = bytes_of(bytes, PART), .keep_open = true};
        int32_t id = raw_grpc(f.client, "/test.Test/Echo", &bodies[i]);
        first = i == 0 ? id : first;
        s[i] = raw_stream(f.client, id);
    }
    WAIT_FOR(&f.loop, echo_stats(&f.echo).input_size >= CALLS * PART);
    bodies[0].bytes.size = sizeof bytes;
    bodies[0].keep_open = false;
    REQUIRE_INT(nghttp2_session_resume_data(f.client->session, first), 0);
    net_conn_mark(&f.client->conn);
    WAIT_FOR(&f.loop, s[0]->closed && s[CALLS - 1]->closed && s[CALLS - 2]->closed);
    EXPECT_STR(s[0]->grpc_status, "0");
    EXPECT_UINT(s[0]->data.size, sizeof bytes);
    EXPECT_STR(s[CALLS - 1]->grpc_status, "8");
    EXPECT_CONTAINS(s[CALLS - 2]->grpc_message, "no memory is free");
    EXPECT(!s[1]->closed);
    fixture_close(&f);
}

static struct raw_client *connect_to(struct fixture *f)
{
    uint64_t taken = echo_stats(&f->echo).connections_taken;
    struct raw_client *c = raw_open(&f->loop, grpc_server_port(f->echo.server), true);
    WAIT_FOR(&f->loop, c->ended || echo_stats(&f->echo).connections_taken > taken);
    return c;
}

/* Else clients that only stay connected would keep out health checks and operators. */
TEST(grpc_server, a_new_connection_takes_the_place_of_the_one_that_is_idle_longest)
{
    struct fixture f;
    fixture_open(&f, (struct grpc_server_options){.connections_max = 3});
    struct raw_client *idle = connect_to(&f);
    struct raw_client *busy = connect_to(&f);
    uint64_t now = uv_now(&f.loop.uv);
    WAIT_FOR(&f.loop, uv_now(&f.loop.uv) > now);
    uint8_t message[GRPC_PREFIX_SIZE + 1] = {0, 0, 0, 0, 1, 'x'};
    struct raw_body bodies[] = {{.bytes = bytes_of(message, sizeof message)},
                                {.bytes = bytes_of(message, sizeof message), .keep_open = true}};
    struct raw_stream *s = raw_stream(f.client, raw_grpc(f.client, "/test.Test/Echo", &bodies[0]));
    WAIT_FOR(&f.loop, s->closed); /* the oldest was used last */
    (void)raw_grpc(busy, "/test.Test/Chat", &bodies[1]);
    WAIT_FOR(&f.loop, f.echo.sent == 1);

    struct raw_client *more[2];
    more[0] = connect_to(&f);
    WAIT_FOR(&f.loop, idle->ended);
    EXPECT(idle->goaway);
    EXPECT_UINT(idle->goaway_error, NGHTTP2_NO_ERROR);
    more[1] = connect_to(&f);
    WAIT_FOR(&f.loop, f.client->ended);
    EXPECT(!busy->ended && !more[0]->ended && !more[1]->ended);
    EXPECT_UINT(echo_stats(&f.echo).connections, 3);
    raw_close(more[0], &f.loop);
    raw_close(more[1], &f.loop);
    raw_close(idle, &f.loop);
    raw_close(busy, &f.loop);
    fixture_close(&f);
}

TEST(grpc_server, a_connection_too_many_is_closed_while_all_have_calls)
{
    struct fixture f;
    fixture_open(&f, (struct grpc_server_options){.connections_max = 1});
    struct raw_body body = {.keep_open = true};
    (void)raw_grpc(f.client, "/test.Test/Echo", &body);
    WAIT_FOR(&f.loop, echo_stats(&f.echo).input_size > 0);
    struct raw_client *second = connect_to(&f);
    WAIT_FOR(&f.loop, second->ended);
    EXPECT(!f.client->ended);
    raw_close(second, &f.loop);
    fixture_close(&f);
}
