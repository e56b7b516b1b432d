/* SPDX-License-Identifier: Apache-2.0 */
/* What a node answers while its directory is opened, before there is a member. */
#include <pthread.h>
#include <uv.h>

#include "io/io_posix.h"
#include "node/disk/storage.h"
#include "node/service/service.h"
#include "node/test/live_service.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "testkit/test.h"

struct opening {
    uv_loop_t loop;
    uv_async_t end;
    struct service *service;
};

static void on_end(uv_async_t *end)
{
    struct opening *o = end->data;
    service_close_server(o->service);
    service_close(o->service);
    uv_close((uv_handle_t *)end, NULL);
}

static void *run_opening(void *arg)
{
    (void)uv_run(&((struct opening *)arg)->loop, UV_RUN_DEFAULT);
    return NULL;
}

static void expect_analysis(const Tidemark__V1__NodeStatusResponse *n)
{
    EXPECT_STR(n->self->name, "n7");
    EXPECT_CONTAINS(n->message, "analysis of the Raft log: at 0/00004000, 3000 bytes left");
    REQUIRE(n->recovery != NULL);
    EXPECT_STR(n->recovery->phase, "analysis");
    EXPECT_STR(n->recovery->lsn, "0/00004000");
    EXPECT_UINT(n->recovery->bytes_done, 1000);
    EXPECT_UINT(n->recovery->bytes_left, 3000);
}

TEST(host_opening, tells_how_far_a_start_is_before_it_does_anything_else)
{
    struct storage_progress progress = {
        .raft = true, .began_us = 1, .lsn = 0x4000, .bytes_done = 1000, .bytes_left = 3000};
    struct service_options options = {.io = io_posix(),
                                      .address = "127.0.0.1:0",
                                      .message_size_max = LIMIT_MIB,
                                      .name = "n7",
                                      .client_address = "here:1"};
    struct opening o;
    struct err e;
    pthread_t thread;
    REQUIRE_INT(uv_loop_init(&o.loop), 0);
    REQUIRE_INT(uv_async_init(&o.loop, &o.end, on_end), 0);
    o.end.data = &o;
    options.loop = &o.loop;
    REQUIRE_OK(service_open(&options, &o.service, &e));
    service_opening(o.service, &progress);
    struct live_service f = {0};
    live_client_open(&f.client, service_port(o.service));
    REQUIRE_INT(pthread_create(&thread, NULL, run_opening, &o), 0);
    EXPECT_INT(live_service_call_empty(&f, "Admin/NodeStatus"), GRPC_OK);
    Tidemark__V1__NodeStatusResponse *n =
        live_reply(&f.client, &tidemark__v1__node_status_response__descriptor);
    REQUIRE(n != NULL);
    expect_analysis(n);
    tidemark__v1__node_status_response__free_unpacked(n, NULL);
    EXPECT_INT(live_service_call_empty(&f, "Admin/ClusterStatus"), GRPC_OK);
    Tidemark__V1__ClusterStatusResponse *c =
        live_reply(&f.client, &tidemark__v1__cluster_status_response__descriptor);
    REQUIRE(c != NULL && c->n_nodes == 1);
    expect_analysis(c->nodes[0]);
    EXPECT(!c->healthy);
    tidemark__v1__cluster_status_response__free_unpacked(c, NULL);
    EXPECT_INT(live_service_call_empty(&f, "Admin/ListSettings"), GRPC_UNAVAILABLE);
    EXPECT(f.client.outcome.no_effect);
    live_client_close(&f.client);
    (void)uv_async_send(&o.end);
    REQUIRE_INT(pthread_join(thread, NULL), 0);
    EXPECT_INT(uv_loop_close(&o.loop), 0);
}
