/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/pg_switch.h"

#include <stdatomic.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include "rpc/grpc_server.h"
#include "testkit/test.h"

struct client {
    char address[32];
    uv_async_t ended;
    enum err_code code;
    char greeting;
};

static void run_client(void *argument)
{
    struct client *c = argument;
    int fd = -1;
    c->code = pg_switch_connect(c->address, 60000, &fd, NULL);
    if (c->code == ERR_OK) {
        (void)recv(fd, &c->greeting, 1, 0);
        (void)close(fd);
    }
    (void)uv_async_send(&c->ended);
}

static void on_ended(uv_async_t *ended)
{
    uv_stop(ended->loop);
}

static void greet(void *context, int fd)
{
    (void)context;
    EXPECT_INT(send(fd, "!", 1, 0), 1);
    (void)close(fd);
}

static void connect_once(struct client *c, void (*take_sql)(void *context, int fd))
{
    uv_loop_t loop;
    uv_thread_t thread;
    struct grpc_server *server = NULL;
    REQUIRE_INT(uv_loop_init(&loop), 0);
    const struct grpc_server_options options = {
        .loop = &loop, .address = "127.0.0.1:0", .take_sql = take_sql};
    REQUIRE_OK(grpc_server_open(&options, &server, NULL));
    (void)snprintf(c->address, sizeof c->address, "127.0.0.1:%u", grpc_server_port(server));
    REQUIRE_INT(uv_async_init(&loop, &c->ended, on_ended), 0);
    REQUIRE_INT(uv_thread_create(&thread, run_client, c), 0);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    EXPECT_INT(uv_thread_join(&thread), 0);
    uv_close((uv_handle_t *)&c->ended, NULL);
    grpc_server_close(server);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    EXPECT_INT(uv_loop_close(&loop), 0);
}

TEST(pg_switch, the_grpc_server_hands_the_socket_over)
{
    struct client c = {0};
    connect_once(&c, greet);
    EXPECT_OK(c.code);
    EXPECT_INT(c.greeting, '!');
}

TEST(pg_switch, a_server_without_sql_declines)
{
    struct client c = {0};
    connect_once(&c, NULL);
    EXPECT_ERR(c.code, ERR_UNSUPPORTED);
}
