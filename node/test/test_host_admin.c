/* SPDX-License-Identifier: Apache-2.0 */
/* What the Admin service says at moments that no test can wait for: a service over a member
 * whose peers and lanes the test plays. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <uv.h>

#include "io/io_posix.h"
#include "node/member/member_internal.h"
#include "node/service/service.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "rpc/grpc_client.h"
#include "testkit/http_ask.h"
#include "testkit/test.h"

enum { PEER = 77 };

struct fixture {
    struct solo solo;
    uv_loop_t loop;
    struct service *service;
    struct buf answer; /* over HTTP */
    int status;
    atomic_bool answered;
};

static void begin(struct fixture *f)
{
    const struct service_options options = {.loop = &f->loop,
                                            .io = io_posix(),
                                            .address = "127.0.0.1:0",
                                            .message_size_max = LIMIT_MIB,
                                            .http_address = "127.0.0.1:0",
                                            .name = "n1",
                                            .client_address = "a:2"};
    struct err e;
    *f = (struct fixture){.status = 0};
    solo_open(&f->solo, (struct solo_options){.wal_level = 3});
    solo_run(&f->solo, 1500);
    REQUIRE_INT(uv_loop_init(&f->loop), 0);
    REQUIRE_OK(service_open(&options, &f->service, &e));
    service_start(f->service, f->solo.member);
}

static void end(struct fixture *f)
{
    service_close_server(f->service);
    (void)uv_run(&f->loop, UV_RUN_DEFAULT);
    service_close(f->service);
    EXPECT_INT(uv_loop_close(&f->loop), 0);
    solo_close(&f->solo);
    buf_deinit(&f->answer);
}

static void *ask_for_nodes(void *arg)
{
    struct fixture *f = arg;
    f->status = http_ask(service_http_port(f->service), "GET /api/v1/nodes", &f->answer);
    atomic_store(&f->answered, true);
    return NULL;
}

/* Answers the question that the member has out, if there is one. */
static void say_status(struct solo *s, struct bytes status)
{
    if (s->member->forwarder.status_requests.first == NULL) {
        return;
    }
    Tidemark__Peer__V1__StatusAnswer answer;
    tidemark__peer__v1__status_answer__init(&answer);
    answer.token = s->member->forwarder.status_requests.first->token;
    answer.status.data = (uint8_t *)(uintptr_t)status.data;
    answer.status.len = status.size;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_STATUS_ANSWER;
    message.status_answer = &answer;
    solo_say(s, PEER, &message);
}

/* Asks for all members, one of which says this. */
static void expect_unreachable(struct bytes status)
{
    struct fixture f;
    pthread_t thread;
    begin(&f);
    struct configuration *c = &f.solo.member->configuration;
    c->servers[c->count++] = (struct server){.id = PEER, .role = SERVER_SPARE};
    solo_connect(&f.solo, PEER, "n2");
    REQUIRE_INT(pthread_create(&thread, NULL, ask_for_nodes, &f), 0);
    while (!atomic_load(&f.answered)) {
        (void)uv_run(&f.loop, UV_RUN_NOWAIT);
        (void)solo_turn(&f.solo);
        say_status(&f.solo, status);
    }
    REQUIRE_INT(pthread_join(thread, NULL), 0);
    EXPECT_INT(f.status, 200);
    EXPECT_CONTAINS(http_ask_body(&f.answer), "\"role\":\"unreachable\"");
    end(&f);
}

TEST(host_admin, a_member_whose_status_makes_no_sense_counts_as_unreachable)
{
    expect_unreachable(bytes_str("\x5a\x01\xff")); /* "logs" is there, and can't be decoded */
}

TEST(host_admin, a_member_whose_status_would_take_far_more_memory_than_any_counts_as_unreachable)
{
    enum { LOGS = 100000 };
    struct buf status = {0};
    for (unsigned i = 0; i < LOGS; i++) {
        buf_put(&status, "\x5a\x00", 2); /* one without anything in it */
    }
    expect_unreachable(buf_bytes(&status));
    buf_deinit(&status);
}

/* --- a setting that is changed --- */

struct outcome {
    bool done;
    enum grpc_status status;
    bool no_effect;
};

static void on_message(void *context, struct bytes message)
{
    (void)context;
    (void)message;
}

static void on_done(void *context, const struct grpc_result *result)
{
    *(struct outcome *)context = (struct outcome){true, result->status, result->no_effect};
}

/* While a checkpoint of another node is installed there is no state to look at. */
static void work_without_state(struct solo *s)
{
    struct tsdb *db = s->member->db;
    struct job *job;
    while ((job = job_queue_pop(&s->lanes[LANE_APPLY])) != NULL) {
        s->member->db = NULL;
        job->work(job);
        s->member->db = db;
        job->done(job);
    }
}

/* Who is told that nothing happened takes the new value for the work of somebody else. */
TEST(host_admin, a_setting_that_is_changed_and_cannot_be_shown_is_not_called_unchanged)
{
    static const struct grpc_client_events events = {.message = on_message, .done = on_done};
    struct fixture f;
    struct outcome outcome = {false};
    struct grpc_channel *channel = NULL;
    struct buf set = {0};
    char address[32];
    begin(&f);
    (void)snprintf(address, sizeof address, "127.0.0.1:%u", service_port(f.service));
    struct grpc_channel_options options = {.loop = &f.loop, .address = address};
    REQUIRE_OK(grpc_channel_open(&options, &channel, NULL));
    wire_put_str(&set, 1, "ts.scrub.rate");
    wire_put_str(&set, 2, "7MiB");
    struct grpc_call_request request = {.path = "/tidemark.v1.Admin/SetSetting",
                                        .message = buf_bytes(&set)};
    REQUIRE(grpc_channel_call(channel, &request, &events, &outcome) != NULL);
    while (!outcome.done) {
        bool changed = f.solo.member->settings.scrub_rate == 7 * LIMIT_MIB;
        f.solo.hold[LANE_APPLY] = changed;
        (void)uv_run(&f.loop, UV_RUN_NOWAIT);
        (void)solo_turn(&f.solo);
        if (changed) {
            work_without_state(&f.solo);
        }
    }
    EXPECT_INT(outcome.status, GRPC_ABORTED);
    EXPECT(!outcome.no_effect);
    grpc_channel_close(channel);
    buf_deinit(&set);
    end(&f);
}
