/* SPDX-License-Identifier: Apache-2.0 */
/* Many scans at once that gather what they read: a service over a member whose lanes the test
 * holds, and a client on the same loop. */
#include <stdio.h>
#include <uv.h>

#include "base/mem.h"
#include "node/member/member_internal.h"
#include "node/service/service_internal.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "rpc/grpc_client.h"
#include "testkit/test.h"

enum { AT_ONCE = LIMIT_SCANS_SIZE_MAX / 2 / LIMIT_SCAN_SIZE_BEGIN };

struct scan {
    struct grpc_client_call *call;
    unsigned messages;
    bool done;
    enum grpc_status status;
};

struct fixture {
    struct solo solo;
    uv_loop_t loop;
    struct service *service;
    struct grpc_channel *channel;
    struct scan *scans;
    size_t count;
};

static void begin(struct fixture *f, size_t count)
{
    *f = (struct fixture){.scans = mem_array(count, sizeof *f->scans), .count = count};
    char address[32];
    struct err e;
    solo_open(&f->solo, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&f->solo));
    EXPECT_OK(solo_write_rows(&f->solo, 1, 3));
    const struct service_options options = {.loop = &f->loop,
                                            .io = fake_disk_io(f->solo.disk),
                                            .address = "127.0.0.1:0",
                                            .message_size_max = LIMIT_MIB,
                                            .name = "n1",
                                            .client_address = "a:2"};
    REQUIRE_INT(uv_loop_init(&f->loop), 0);
    REQUIRE_OK(service_open(&options, &f->service, &e));
    service_start(f->service, f->solo.member);
    (void)snprintf(address, sizeof address, "127.0.0.1:%u", service_port(f->service));
    struct grpc_channel_options channel = {.loop = &f->loop, .address = address};
    REQUIRE_OK(grpc_channel_open(&channel, &f->channel, &e));
}

static void end(struct fixture *f)
{
    grpc_channel_close(f->channel);
    service_close_server(f->service);
    (void)uv_run(&f->loop, UV_RUN_DEFAULT);
    f->solo.hold[LANE_POOL] = false;
    solo_run(&f->solo, 0);
    service_close(f->service);
    EXPECT_INT(uv_loop_close(&f->loop), 0);
    solo_close(&f->solo);
    mem_free(f->scans);
}

static void on_done(void *context, const struct grpc_result *result)
{
    struct scan *s = context;
    s->done = true;
    s->status = result->status;
}

static void on_message(void *context, struct bytes message)
{
    struct scan *s = context;
    (void)message;
    s->messages++;
}

/* Of t.kv; empties what the request has besides. */
static void ask(struct fixture *f, struct scan *s, struct buf *b)
{
    static const struct grpc_client_events events = {.message = on_message, .done = on_done};
    wire_put_str(b, 1, "t");
    wire_put_str(b, 2, "kv");
    struct grpc_call_request request = {
        .path = "/tidemark.v1.Data/Scan", .message = buf_bytes(b), .streams = true};
    *s = (struct scan){.done = false};
    s->call = grpc_channel_call(f->channel, &request, &events, s);
    REQUIRE(s->call != NULL);
    buf_deinit(b);
}

/* 'order' is a tidemark.v1.Order. */
static void scan(struct fixture *f, struct scan *s, unsigned order)
{
    struct buf b = {0};
    wire_put_uint(&b, 17, order);
    ask(f, s, &b);
}

/* Half a million buckets, most of them without rows: they take more than is set aside. */
static void scan_buckets(struct fixture *f, struct scan *s)
{
    struct buf b = {0};
    size_t mark = wire_begin(&b, 14);
    wire_put_uint(&b, 1, 1); /* COUNT */
    wire_end(&b, mark);
    mark = wire_begin(&b, 16);
    wire_put_uint(&b, 1, 1);
    wire_end(&b, mark);
    wire_put_uint(&b, 19, 1); /* NULL_VALUE */
    ask(f, s, &b);
}

static void run_until(struct fixture *f, const struct scan *s)
{
    while (!s->done) {
        (void)uv_run(&f->loop, UV_RUN_NOWAIT);
        (void)solo_turn(&f->solo);
    }
}

/* Until nothing can go on any more. */
static void settle(struct fixture *f)
{
    for (size_t quiet = 0; quiet < 1000; quiet++) {
        (void)uv_run(&f->loop, UV_RUN_NOWAIT);
        quiet = solo_turn(&f->solo) ? 0 : quiet;
    }
}

/* All by time. They have come, and none can go on, once one that gathers nothing is answered. */
static void begin_scans(struct fixture *f)
{
    struct scan plain;
    f->solo.hold[LANE_POOL] = true;
    for (size_t i = 0; i < f->count; i++) {
        scan(f, &f->scans[i], 1);
    }
    scan(f, &plain, 0);
    run_until(f, &plain);
    EXPECT_INT(plain.status, GRPC_OK);
}

static size_t count_jobs(const struct fixture *f)
{
    size_t count = 0;
    for (const struct job *job = f->solo.lanes[LANE_POOL].first; job != NULL; job = job->next) {
        count++;
    }
    return count;
}

TEST(host_scans, those_that_there_is_no_memory_for_wait_for_their_turn)
{
    struct fixture f;
    begin(&f, AT_ONCE * 3);
    begin_scans(&f);
    EXPECT_UINT(count_jobs(&f), AT_ONCE);
    /* One that is at work, and one that waits. */
    grpc_client_call_cancel(f.scans[0].call);
    grpc_client_call_cancel(f.scans[AT_ONCE].call);
    f.solo.hold[LANE_POOL] = false;
    for (size_t i = 1; i < f.count; i++) {
        if (i != AT_ONCE) {
            run_until(&f, &f.scans[i]);
            EXPECT_INT(f.scans[i].status, GRPC_OK);
        }
    }
    end(&f);
}

/* Else its client takes the node for dead after some seconds, and asks another one as much. */
TEST(host_scans, one_that_waits_says_so)
{
    struct fixture f;
    begin(&f, AT_ONCE + 1);
    begin_scans(&f);
    const struct scan *last = &f.scans[AT_ONCE];
    for (unsigned i = 1; i <= 3; i++) {
        solo_run(&f.solo, 1000);
        service_tick(f.service);
        service_tick(f.service); /* not sooner */
        while (last->messages < i) {
            (void)uv_run(&f.loop, UV_RUN_ONCE);
        }
    }
    EXPECT_UINT(last->messages, 3);
    EXPECT_UINT(f.scans[0].messages, 0);
    EXPECT(!last->done);
    f.solo.hold[LANE_POOL] = false;
    run_until(&f, last);
    EXPECT_INT(last->status, GRPC_OK);
    end(&f);
}

/* It begins again by itself, once they have ended. */
TEST(host_scans, those_of_a_member_that_stops_are_ended)
{
    struct fixture f;
    begin(&f, AT_ONCE + 1);
    begin_scans(&f);
    member_checkpoint_lost(f.solo.member, "why");
    service_tick(f.service);
    f.solo.hold[LANE_POOL] = false;
    for (size_t i = 0; i < f.count; i++) {
        run_until(&f, &f.scans[i]);
        EXPECT_INT(f.scans[i].status, GRPC_UNAVAILABLE);
    }
    end(&f);
}

/* However many ask at once, only some leave an answer behind at a time. */
TEST(host_scans, a_few_begin_at_a_time)
{
    struct fixture f;
    begin(&f, 10 * LIMIT_SCANS_OPENING);
    f.solo.hold[LANE_APPLY] = true;
    for (size_t i = 0; i < f.count; i++) {
        scan(&f, &f.scans[i], 0);
    }
    for (size_t quiet = 0; quiet < 1000; quiet++) {
        (void)uv_run(&f.loop, UV_RUN_NOWAIT);
        (void)solo_turn(&f.solo);
    }
    size_t count = 0;
    for (const struct job *job = f.solo.lanes[LANE_APPLY].first; job != NULL; job = job->next) {
        count++;
    }
    EXPECT_UINT(count, LIMIT_SCANS_OPENING);
    grpc_client_call_cancel(f.scans[0].call);
    grpc_client_call_cancel(f.scans[f.count - 1].call);
    f.solo.hold[LANE_APPLY] = false;
    for (size_t i = 1; i + 1 < f.count; i++) {
        run_until(&f, &f.scans[i]);
        EXPECT_INT(f.scans[i].status, GRPC_OK);
    }
    end(&f);
}

TEST(host_scans, not_more_wait_than_may)
{
    struct fixture f;
    begin(&f, AT_ONCE + LIMIT_SCANS_WAITING + 1);
    begin_scans(&f);
    run_until(&f, &f.scans[f.count - 1]);
    EXPECT_INT(f.scans[f.count - 1].status, GRPC_RESOURCE_EXHAUSTED);
    EXPECT(!f.scans[f.count - 2].done);
    end(&f); /* while all others wait */
}

TEST(host_scans, one_that_grows_while_others_have_the_memory_is_ended)
{
    struct fixture f;
    struct scan large;
    begin(&f, AT_ONCE - 1);
    EXPECT_OK(solo_write(&f.solo, 500000));
    begin_scans(&f);
    struct job_queue others = f.solo.lanes[LANE_POOL];
    f.solo.lanes[LANE_POOL] = (struct job_queue){0};
    f.solo.hold[LANE_POOL] = false;
    scan_buckets(&f, &large);
    while (f.service->scans.size < LIMIT_SCANS_SIZE_MAX / 2) {
        (void)uv_run(&f.loop, UV_RUN_NOWAIT);
        (void)solo_turn(&f.solo);
    }
    f.service->scans.size += LIMIT_SCANS_SIZE_MAX / 2; /* as if the others had grown */
    run_until(&f, &large);
    EXPECT_INT(large.status, GRPC_RESOURCE_EXHAUSTED);
    f.service->scans.size -= LIMIT_SCANS_SIZE_MAX / 2;
    f.solo.lanes[LANE_POOL] = others;
    for (size_t i = 0; i < f.count; i++) {
        run_until(&f, &f.scans[i]);
        EXPECT_INT(f.scans[i].status, GRPC_OK);
    }
    scan_buckets(&f, &large);
    run_until(&f, &large);
    EXPECT_INT(large.status, GRPC_OK);
    end(&f);
}

/* The rows that were in memory when it began stay there for it alone. */
TEST(host_scans, one_that_keeps_an_old_state_is_ended_when_that_takes_much)
{
    enum { WRITES = 6000 };
    struct fixture f;
    struct scan slow[2];
    begin(&f, 0);
    for (int64_t i = 0; i < WRITES; i++) {
        EXPECT_OK(solo_write_rows(&f.solo, i * SOLO_ROWS_MAX, SOLO_ROWS_MAX));
    }
    for (size_t i = 0; i < 2; i++) {
        scan(&f, &slow[i], 0);
        grpc_client_call_pause(slow[i].call);
    }
    settle(&f);
    EXPECT_OK(solo_propose(&f.solo, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&f.solo, 1000);
    EXPECT_OK(solo_write(&f.solo, 1));
    EXPECT(tsdb_retained_size(member_tsdb(f.solo.member)) > WRITES * SOLO_ROWS_MAX);
    service_tick(f.service);
    EXPECT(!slow[0].done && !slow[1].done);
    uint64_t limit = f.solo.member->settings.memory_size_max;
    uint64_t third = tsdb_retained_size(member_tsdb(f.solo.member)) / 3;
    f.solo.member->settings.memory_size_max = third + 1;
    EXPECT(!member_views_are_large(f.solo.member));
    f.solo.member->settings.memory_size_max = third - 1;
    EXPECT(member_views_are_large(f.solo.member));
    for (int64_t i = 0; i < 2; i++) { /* both have the same state */
        f.solo.member->settings.memory_size_max = WRITES;
        service_tick(f.service);
        service_tick(f.service); /* no other one before it is counted again */
        f.solo.member->settings.memory_size_max = limit;
        EXPECT_OK(solo_write(&f.solo, i));
    }
    for (size_t i = 0; i < 2; i++) {
        grpc_client_call_resume(slow[i].call);
        run_until(&f, &slow[i]);
        EXPECT_INT(slow[i].status, GRPC_RESOURCE_EXHAUSTED);
    }
    EXPECT_OK(solo_write(&f.solo, 1));
    EXPECT_UINT(tsdb_retained_size(member_tsdb(f.solo.member)), 0);
    end(&f);
}

/* Clients that give up and ask again would keep the pool busy with what nobody waits for. */
TEST(host_scans, one_whose_client_has_left_is_not_worked_on)
{
    struct fixture f;
    begin(&f, 1);
    EXPECT_OK(solo_propose(&f.solo, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&f.solo, 1000);
    begin_scans(&f);
    EXPECT_UINT(count_jobs(&f), 1);
    grpc_client_call_cancel(f.scans[0].call);
    for (size_t quiet = 0; quiet < 1000; quiet++) {
        (void)uv_run(&f.loop, UV_RUN_NOWAIT);
    }
    fake_disk_fail(f.solo.disk, (struct fake_disk_fault){.call = FAKE_DISK_READ,
                                                         .path = "/tsdb/part-",
                                                         .nth = 1,
                                                         .for_ever = true,
                                                         .code = ERR_IO});
    f.solo.hold[LANE_POOL] = false;
    solo_run(&f.solo, 0);
    EXPECT_UINT(count_jobs(&f), 0);
    EXPECT_UINT(fake_disk_faults_seen(f.solo.disk), 0);
    fake_disk_clear_faults(f.solo.disk);
    end(&f);
}

/* Clients give up and ask again for as long as the disk hangs: each time the rows in memory of
 * another state would stay. */
TEST(host_scans, those_behind_a_read_that_hangs_keep_nothing_once_their_clients_have_left)
{
    struct fixture f;
    begin(&f, 10);
    EXPECT_OK(solo_propose(&f.solo, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&f.solo, 1000);
    f.solo.hold[LANE_READ] = true;
    for (size_t i = 0; i < f.count; i++) {
        scan(&f, &f.scans[i], 0);
    }
    settle(&f);
    EXPECT_UINT(f.solo.member->snapshot.views, f.count);
    struct scan *last = &f.scans[f.count - 1];
    for (struct scan *s = f.scans; s != last; s++) {
        grpc_client_call_cancel(s->call);
    }
    settle(&f);
    EXPECT_UINT(f.solo.member->snapshot.views,
                2); /* the one that is being read, and the last one */
    f.solo.hold[LANE_READ] = false;
    run_until(&f, last);
    EXPECT_INT(last->status, GRPC_OK);
    end(&f);
}

/* Its answer is larger than what the network takes. */
TEST(host_scans, one_that_nobody_reads_makes_way_for_those_that_wait)
{
    struct fixture f;
    struct scan large;
    begin(&f, AT_ONCE);
    EXPECT_OK(solo_write(&f.solo, 500000));
    scan_buckets(&f, &large);
    grpc_client_call_pause(large.call);
    settle(&f);
    begin_scans(&f);
    solo_run(&f.solo, 9000);
    size_t jobs = count_jobs(&f);
    service_tick(f.service);
    EXPECT_UINT(count_jobs(&f), jobs);
    solo_run(&f.solo, 2000);
    jobs = count_jobs(&f);
    service_tick(f.service);
    EXPECT(count_jobs(&f) > jobs);
    grpc_client_call_resume(large.call);
    run_until(&f, &large);
    EXPECT_INT(large.status, GRPC_DEADLINE_EXCEEDED);
    end(&f);
}

/* Else the kernel would end the node before it refuses anything. */
TEST(host_scans, limits_are_lower_where_there_is_less_memory)
{
    static const struct {
        const char *total;
        unsigned part;
    } cases[] = {{"16777216 kB", 1}, {"524288 kB", 8}, {"1024 kB", 16}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct fake_disk *d = fake_disk_create(1);
        uv_loop_t loop;
        struct service *service = NULL;
        struct buf text = {0};
        const struct service_options options = {.loop = &loop,
                                                .io = fake_disk_io(d),
                                                .address = "127.0.0.1:0",
                                                .name = "n1",
                                                .client_address = "a:2"};
        buf_printf(&text, "MemTotal: %s\n", cases[i].total);
        REQUIRE_OK(io_mkdir(options.io, "/proc", NULL));
        REQUIRE_OK(io_replace_file(options.io, "/proc", "meminfo", buf_bytes(&text), NULL));
        REQUIRE_INT(uv_loop_init(&loop), 0);
        REQUIRE_OK(service_open(&options, &service, NULL));
        EXPECT_UINT(service->scans.size_max, LIMIT_SCANS_SIZE_MAX / cases[i].part);
        EXPECT_UINT(service_limit(service, LIMIT_REQUESTS_SIZE),
                    LIMIT_REQUESTS_SIZE / cases[i].part);
        service_close_server(service);
        (void)uv_run(&loop, UV_RUN_DEFAULT);
        service_close(service);
        EXPECT_INT(uv_loop_close(&loop), 0);
        buf_deinit(&text);
        fake_disk_destroy(d);
    }
}
