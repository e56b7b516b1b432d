/* SPDX-License-Identifier: Apache-2.0 */
/* Admin.StateHash of a state that takes long to read: its reads of parts wait until the
 * test lets them go on. */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "io/io_posix.h"
#include "node/test/live_service.h"
#include "testkit/test.h"
#include "tsdb/codec/shared_block.h"

enum { SERIES = 12, STEP_MS = 20, TRIES_MAX = 100000 };

/* The real files, but for reads of parts. */
static struct file_ops real, hooked;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static bool held;
static unsigned waiting, reads;

static enum err_code read_when_let(struct file *f, uint64_t offset, void *dst, size_t size,
                                   size_t *got, struct err *e)
{
    (void)pthread_mutex_lock(&mutex);
    reads++;
    waiting++;
    while (held) {
        (void)pthread_cond_wait(&changed, &mutex);
    }
    waiting--;
    (void)pthread_mutex_unlock(&mutex);
    return real.read_at(f, offset, dst, size, got, e);
}

static enum err_code open_hooked(struct io *io, const char *path, unsigned flags, struct file **out,
                                 struct err *e)
{
    enum err_code code = io_posix()->ops->open(io, path, flags, out, e);
    if (code == ERR_OK && strstr(path, "/part-") != NULL) {
        (*out)->ops = &hooked;
    }
    return code;
}

static void hold(bool on)
{
    (void)pthread_mutex_lock(&mutex);
    held = on;
    (void)pthread_cond_broadcast(&changed);
    (void)pthread_mutex_unlock(&mutex);
}

static bool is_waiting(void)
{
    (void)pthread_mutex_lock(&mutex);
    bool some = waiting > 0;
    (void)pthread_mutex_unlock(&mutex);
    return some;
}

/* Since the last time. */
static unsigned take_reads(void)
{
    (void)pthread_mutex_lock(&mutex);
    unsigned count = reads;
    reads = 0;
    (void)pthread_mutex_unlock(&mutex);
    return count;
}

/* The series have enough rows for blocks of their own, which no cache keeps. */
static void open_service(struct live_service *f, struct io *io, struct io_ops *ops)
{
    live_node_open(&f->node);
    char path[128];
    struct file *file = NULL;
    (void)snprintf(path, sizeof path, "%s/any", f->node.dir);
    REQUIRE_OK(io_open(io_posix(), path, IO_WRITE | IO_CREATE, &file, NULL));
    real = *file->ops;
    file_close(file);
    hooked = real;
    hooked.read_at = read_when_let;
    *ops = *io_posix()->ops;
    ops->open = open_hooked;
    *io = (struct io){.ops = ops};
    f->node.io = io;
    live_service_start(f);
    live_make_table(f);
    for (int i = 0; i < SERIES * (SHARED_SERIES_ROWS_MAX + 1); i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "%d", i % SERIES);
        EXPECT_INT(live_write_row(f, (struct live_row){.key = key, .time = i}), GRPC_OK);
    }
    EXPECT_INT(live_service_call_empty(f, "Admin/Checkpoint"), GRPC_OK);
    EXPECT_INT(live_service_call_empty(f, "Admin/StateHash"), GRPC_OK); /* caches the indexes */
}

struct asked {
    bool done;
    enum grpc_status status;
};

static void on_message(void *context, struct bytes message)
{
    (void)context;
    (void)message;
}

static void on_done(void *context, const struct grpc_result *result)
{
    struct asked *a = context;
    a->done = true;
    a->status = result->status;
}

static struct grpc_client_call *ask(struct live_service *f, const char *path, struct asked *a)
{
    static const struct grpc_client_events events = {.message = on_message, .done = on_done};
    struct grpc_call_request request = {.path = path, .streams = true};
    struct grpc_client_call *call = grpc_channel_call(f->client.channel, &request, &events, a);
    REQUIRE(call != NULL);
    return call;
}

static struct grpc_client_call *begin_hash(struct live_service *f, struct asked *a)
{
    hold(true);
    struct grpc_client_call *call = ask(f, "/tidemark.v1.Admin/StateHash", a);
    while (!is_waiting()) {
        grpc_blocking_step(f->client.blocking, STEP_MS);
    }
    return call;
}

/* Each would take a thread of the pool, for minutes. */
TEST(service_hash, one_is_made_at_a_time_and_given_up_with_its_client)
{
    struct live_service f;
    struct io io;
    struct io_ops ops;
    struct asked first = {0};
    open_service(&f, &io, &ops);
    (void)take_reads();
    EXPECT_INT(live_service_call_empty(&f, "Admin/StateHash"), GRPC_OK);
    unsigned whole = take_reads();
    struct grpc_client_call *call = begin_hash(&f, &first);
    EXPECT_INT(live_service_call_empty(&f, "Admin/StateHash"), GRPC_RESOURCE_EXHAUSTED);
    EXPECT_TEXT(&f, "another state hash");
    grpc_client_call_cancel(call);
    EXPECT_INT(live_service_call_empty(&f, "Admin/NodeStatus"), GRPC_OK); /* it has heard that */
    hold(false);
    enum grpc_status status = GRPC_RESOURCE_EXHAUSTED;
    for (int i = 0; i < TRIES_MAX && status == GRPC_RESOURCE_EXHAUSTED; i++) {
        status = live_service_call_empty(&f, "Admin/StateHash");
    }
    EXPECT_INT(status, GRPC_OK);
    unsigned both = take_reads();
    EXPECT(whole > 2);
    EXPECT(both < whole + whole / 2);
    live_service_close(&f);
}

TEST(service_hash, a_stop_does_not_wait_for_it)
{
    struct live_service f;
    struct io io;
    struct io_ops ops;
    struct asked hash = {0};
    struct asked watch = {0};
    open_service(&f, &io, &ops);
    (void)ask(&f, "/tidemark.v1.Admin/WatchSettings", &watch);
    (void)begin_hash(&f, &hash);
    REQUIRE_INT(kill(getpid(), SIGTERM), 0);
    while (!watch.done) { /* ended by the stop */
        grpc_blocking_step(f.client.blocking, STEP_MS);
    }
    hold(false);
    while (!hash.done) {
        grpc_blocking_step(f.client.blocking, STEP_MS);
    }
    EXPECT_INT(hash.status, GRPC_UNAVAILABLE);
    live_client_close(&f.client);
    live_node_wait(&f.node);
    EXPECT_OK(f.node.code);
    live_node_close(&f.node);
}
