/* SPDX-License-Identifier: Apache-2.0 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier): RTLD_NEXT */
#endif
/* How a process ends whose disk, or whatever else it waits for, is slow or does not answer:
 * played in a child, which it ends. */
#include <dlfcn.h>
#include <netdb.h>
#include <poll.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "io/io_posix.h"
#include "node/disk/storage.h"
#include "node/test/live_service.h"
#include "rpc/peer_net.h"
#include "testkit/test.h"

enum {
    CALL_MS = 1000,
    SLOW_MS = 4000,
    LIMIT_S = 60,
    ENDED_BY_ITSELF = 1,
    SERVES_ON = 2,
    OTHERWISE = 3
};

/* The real files; but reads of parts may hang, or take long once while somebody stops the
 * node, and syncs fail. */
static atomic_bool reads_hang, stop_at_read, syncs_fail;
static sem_t read_hangs;
static struct file_ops real, hooked, hooked_part;

static enum err_code read_or_hang(struct file *f, uint64_t offset, void *dst, size_t size,
                                  size_t *got, struct err *e)
{
    while (atomic_load(&reads_hang)) {
        (void)sem_post(&read_hangs);
        (void)pause();
    }
    if (atomic_exchange(&stop_at_read, false)) {
        (void)kill(getpid(), SIGTERM);
        (void)poll(NULL, 0, SLOW_MS);
    }
    return real.read_at(f, offset, dst, size, got, e);
}

static enum err_code sync_or_fail(struct file *f, struct err *e)
{
    return atomic_load(&syncs_fail) ? err_set(e, ERR_IO, "injected") : real.sync(f, e);
}

static enum err_code open_hooked(struct io *io, const char *path, unsigned flags, struct file **out,
                                 struct err *e)
{
    enum err_code code = io_posix()->ops->open(io, path, flags, out, e);
    if (code == ERR_OK) {
        (*out)->ops = strstr(path, "/part-") != NULL ? &hooked_part : &hooked;
    }
    return code;
}

static void make_hooks(const char *dir)
{
    char path[128];
    struct file *file = NULL;
    (void)snprintf(path, sizeof path, "%s/any", dir);
    REQUIRE_OK(io_open(io_posix(), path, IO_WRITE | IO_CREATE, &file, NULL));
    real = *file->ops;
    file_close(file);
    hooked = real;
    hooked.sync = sync_or_fail;
    hooked_part = hooked;
    hooked_part.read_at = read_or_hang;
}

/* Returns whether it serves, with one row in a part. */
static bool serve(struct live_service *f)
{
    static struct io_ops ops;
    static struct io io = {.ops = &ops};
    ops = *io_posix()->ops;
    ops.open = open_hooked;
    f->node.io = &io;
    live_service_start(f);
    live_make_table(f);
    return live_write_row(f, (struct live_row){.time = 1, .value = 1}) == GRPC_OK &&
           live_service_call_empty(f, "Admin/Checkpoint") == GRPC_OK;
}

static bool is_clean(const struct live_node *n)
{
    struct storage *s = NULL;
    struct storage_options options = {
        .io = io_posix(),
        .dir = n->config.data_dir,
        .name = n->config.name,
        .segment_size = n->config.wal_segment_size,
        .recovery_mode = -1,
    };
    REQUIRE_OK(storage_open(&options, &s, NULL));
    bool clean = storage_was_clean(s);
    EXPECT_OK(storage_close(s, false, NULL));
    return clean;
}

/* The exit status of a process that plays this. 0: it has left a clean directory, too. */
static int status_of(void (*play)(struct live_service *f))
{
    struct live_service f = {0};
    live_node_open(&f.node);
    make_hooks(f.node.dir);
    (void)fflush(NULL);
    pid_t child = fork();
    REQUIRE(child >= 0);
    if (child == 0) {
        (void)alarm(LIMIT_S);
        play(&f);
        _exit(OTHERWISE);
    }
    int status = 0;
    EXPECT(waitpid(child, &status, 0) == child);
    EXPECT(WIFEXITED(status));
    EXPECT(status != 0 || is_clean(&f.node));
    live_node_close(&f.node);
    return WEXITSTATUS(status);
}

/* A hash of all rows hangs in a read; then the log fails, and the member ends. */
static void play_hanging_read(struct live_service *f)
{
    bool ready = serve(f) && sem_init(&read_hangs, 0, 0) == 0;
    atomic_store(&reads_hang, true);
    f->client.timeout_ms = CALL_MS;
    ready = ready && live_service_call_empty(f, "Admin/StateHash") == GRPC_DEADLINE_EXCEEDED;
    if (!ready || sem_wait(&read_hangs) != 0) {
        return;
    }
    atomic_store(&syncs_fail, true);
    (void)live_service_call_name(f, "Admin/CreateDatabase", "other", false);
    live_node_wait(&f->node);
}

/* safety-rules.md H2: a supervisor would wait for ever to start it again. */
TEST(host_end, a_read_that_hangs_does_not_keep_a_process_whose_member_has_stopped)
{
    EXPECT_INT(status_of(play_hanging_read), ENDED_BY_ITSELF);
}

/* A scan hangs in a read of the row's part; somebody else writes. */
static void play_write_beside_hanging_read(struct live_service *f)
{
    char table[] = "kv";
    Tidemark__V1__ScanRequest request = live_scan_of(table);
    struct live_rows rows;
    bool ready = serve(f) && sem_init(&read_hangs, 0, 0) == 0;
    uint64_t patience_ms = f->client.timeout_ms;
    atomic_store(&reads_hang, true);
    f->client.timeout_ms = CALL_MS;
    ready = ready && live_scan(f, &request, &rows) == GRPC_DEADLINE_EXCEEDED;
    f->client.timeout_ms = patience_ms;
    if (ready && sem_wait(&read_hangs) == 0 &&
        live_write_row(f, (struct live_row){.time = 2, .value = 2}) == GRPC_OK) {
        _exit(SERVES_ON);
    }
}

/* Syncs go on, so that the node would lead on, and no write of the cluster be acknowledged. */
TEST(host_end, a_read_that_hangs_holds_up_no_write)
{
    EXPECT_INT(status_of(play_write_beside_hanging_read), SERVES_ON);
}

static void play_slow_opening(struct live_service *f)
{
    bool ready = serve(f);
    live_node_stop(&f->node);
    atomic_store(&stop_at_read, true);
    if (ready && live_node_start(&f->node)) {
        live_node_wait(&f->node);
        _exit(f->node.exit_code);
    }
}

/* Thousands of parts are opened in one job. */
TEST(host_end, a_checkpoint_that_takes_long_to_open_is_no_disk_that_hangs)
{
    EXPECT_INT(status_of(play_slow_opening), 0);
}

/* --- a node that starts again as a newcomer --- */

static struct peer_net *other;
static bool has_refused;

static void say_removed(void *context, uint64_t offer, const struct peer_hello *hello)
{
    struct peer_refusal refusal = {
        .reason = "removed",
        .removed = true,
        .directory_id = hello->directory_id,
        .start_counter = hello->start_counter,
        .nonce = hello->nonce,
    };
    (void)context;
    if (!has_refused) {
        peer_net_refuse(other, offer, &refusal);
        has_refused = true;
    }
}

static void *run_other(void *loop)
{
    (void)uv_run(loop, UV_RUN_DEFAULT);
    return NULL;
}

static void stop_once_and_close(struct file *f)
{
    static atomic_bool stopped;
    if (!atomic_exchange(&stopped, true)) {
        (void)kill(getpid(), SIGTERM);
    }
    real.close(f);
}

static enum err_code lock_hooked(struct io *io, const char *path, struct file **out, struct err *e)
{
    static struct file_ops ops;
    enum err_code code = io_posix()->ops->lock(io, path, out, e);
    if (code == ERR_OK) {
        ops = real;
        ops.close = stop_once_and_close;
        (*out)->ops = &ops;
    }
    return code;
}

static void set_peer(struct config *config, const char *address)
{
    config->cluster = true;
    config->peers.count = 2;
    (void)snprintf(config->peers.items[0], sizeof config->peers.items[0], "%s",
                   config->advertise_peer);
    (void)snprintf(config->peers.items[1], sizeof config->peers.items[1], "%s", address);
}

/* Another node says that this one was removed, and somebody stops it when it has just given
 * its directory back. */
static void play_stop_between_lives(struct live_service *f)
{
    static const struct peer_events events = {.hello = say_removed};
    static struct io_ops ops;
    static struct io io = {.ops = &ops};
    uv_loop_t loop;
    pthread_t thread;
    char address[32];
    struct peer_net_options options = {.loop = &loop, .listen = "127.0.0.1:0", .events = &events};
    options.hello.directory_id = 1;
    ops = *io_posix()->ops;
    ops.lock = lock_hooked;
    f->node.io = &io;
    if (uv_loop_init(&loop) != 0 || peer_net_open(&options, &other, NULL) != ERR_OK) {
        return;
    }
    (void)snprintf(address, sizeof address, "127.0.0.1:%u", peer_net_port(other));
    set_peer(&f->node.config, address);
    if (pthread_create(&thread, NULL, run_other, &loop) == 0 && live_node_start(&f->node)) {
        live_node_wait(&f->node);
        _exit(f->node.exit_code);
    }
}

/* In a container nobody would tell it again. */
TEST(host_end, a_stop_between_two_lives_of_a_node_is_not_forgotten)
{
    EXPECT_INT(status_of(play_stop_between_lives), 0);
}

/* --- a name that nobody answers for --- */

static const char no_answer[] = "no-answer.invalid";
static sem_t lookup_hangs;

typedef int resolver(const char *, const char *, const struct addrinfo *, struct addrinfo **);

/* libuv finds this one before that of the C library. */
int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                struct addrinfo **out)
{
    resolver *real_one = NULL;
    *(void **)&real_one = dlsym(RTLD_NEXT, "getaddrinfo");
    while (host != NULL && strcmp(host, no_answer) == 0) {
        (void)sem_post(&lookup_hangs);
        (void)pause();
    }
    return real_one(host, service, hints, out);
}

static void play_hanging_lookup(struct live_service *f)
{
    char address[32];
    (void)snprintf(address, sizeof address, "%s:1", no_answer);
    set_peer(&f->node.config, address);
    if (sem_init(&lookup_hangs, 0, 0) == 0 && live_node_start(&f->node) &&
        sem_wait(&lookup_hangs) == 0) {
        live_node_stop(&f->node);
    }
}

TEST(host_end, a_name_that_is_being_looked_up_does_not_keep_a_node_from_its_end)
{
    EXPECT_INT(status_of(play_hanging_lookup), 0);
}
