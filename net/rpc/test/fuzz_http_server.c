/* SPDX-License-Identifier: Apache-2.0 */
/* Everything that a client can put on a connection of the HTTP server: one server
 * with every kind of route, and each input as the bytes of one connection, in two
 * pieces cut where the first byte says. After each nothing may be left of it: no
 * request, no byte. */
#include <sys/socket.h>

#include "base/check.h"
#include "rpc/test/http_fixture.h"

enum { READ_TURNS = 6, TURNS_MAX = 1000, INPUT_MAX = 32 * 1024 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void turn(struct http_fixture *f)
{
    (void)uv_run(&f->loop.uv, UV_RUN_NOWAIT);
    while (f->held_count > 0) {
        http_request_answer(f->held[--f->held_count], HTTP_OK, NULL, (struct bytes){0});
    }
}

static void hang_up(struct http_fixture *f)
{
    http_client_will_reset(f->client);
    http_client_close(f->client, &f->loop);
    turn(f); /* while it closed, a request may have been held and its connection ended */
    for (unsigned i = 0; i < TURNS_MAX && http_fixture_stats(f).connections > 0; i++) {
        turn(f);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct http_fixture *f;
    if (size < 2 || size > INPUT_MAX) {
        return 0;
    }
    if (f == NULL) {
        /* Small limits, so that they are reached. */
        f = http_fixture_with((struct http_server_options){.input_size_max = 5000});
        hang_up(f);
    }
    f->client = http_client_open(&f->loop, http_server_port(f->server));
    size_t cut = 1 + (size_t)data[0] * (size - 1) / UINT8_MAX;
    http_client_send(f->client, bytes_of(data + 1, cut - 1));
    turn(f);
    http_client_send(f->client, bytes_of(data + cut, size - cut));
    for (unsigned i = 0; i < READ_TURNS; i++) {
        turn(f);
    }
    hang_up(f);
    struct http_server_stats stats = http_fixture_stats(f);
    CHECK(stats.connections == 0);
    CHECK(stats.requests_open == 0);
    CHECK(stats.input_size == 0);
    return 0;
}
