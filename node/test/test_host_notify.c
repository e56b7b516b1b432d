/* SPDX-License-Identifier: Apache-2.0 */
/* The test is the service manager: it runs the program in a thread and reads its messages. */
#include "node/host/host_notify.h"

#include <arpa/inet.h>
#include <poll.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/check.h"
#include "io/io_posix.h"
#include "node/host/host_program.h"
#include "node/test/live_node.h"
#include "testkit/test.h"

enum { WAIT_MS = 60000, MESSAGES_MAX = 120, WORDS_MAX = 16, WORD_SIZE = 160 };

struct manager {
    struct live_node place; /* only its directory is used */
    int fd;
    char address[100];
    char message[1024]; /* the last one received */
    char words[WORDS_MAX][WORD_SIZE];
    char *argv[WORDS_MAX + 1];
    char variable[WORD_SIZE];
    char *environment[2];
    struct host_program program;
    pthread_t thread;
    int exit_code;
};

static void add_flag(struct manager *m, const char *name, const char *value)
{
    int at = m->program.argc++;
    CHECK(at < WORDS_MAX);
    (void)snprintf(m->words[at], WORD_SIZE, "--%s=%s", name, value);
    m->argv[at] = m->words[at];
}

static void manager_bind(struct manager *m)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t size = strlen(m->address);
    memcpy(address.sun_path, m->address, size);
    address.sun_path[0] = m->address[0] == '@' ? '\0' : '/';
    int rv = bind(m->fd, (struct sockaddr *)&address,
                  (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size));
    CHECK(rv == 0);
}

/* 'prefix' is "@" for an abstract socket. */
static void manager_init(struct manager *m, const char *prefix)
{
    *m = (struct manager){.fd = socket(AF_UNIX, SOCK_DGRAM, 0)};
    CHECK(m->fd >= 0);
    live_node_open(&m->place);
    (void)snprintf(m->address, sizeof m->address, "%s%s/notify", prefix, m->place.dir);
    (void)snprintf(m->variable, sizeof m->variable, "NOTIFY_SOCKET=%s", m->address);
    m->environment[0] = m->variable;
    m->argv[0] = m->words[0];
    m->program = (struct host_program){
        .argc = 1, .argv = m->argv, .environment = m->environment, .io = io_posix()};
    add_flag(m, "data-dir", m->place.config.data_dir);
    add_flag(m, "listen-client", "127.0.0.1:0");
    add_flag(m, "listen-peer", "127.0.0.1:0");
    add_flag(m, "listen-http", "off");
    add_flag(m, "listen-sql", "off");
    add_flag(m, "wal-segment-size", "4MiB");
    add_flag(m, "log-level", "error");
}

static void manager_deinit(struct manager *m)
{
    (void)close(m->fd);
    live_node_close(&m->place);
}

static void *run_program(void *context)
{
    struct manager *m = context;
    m->exit_code = host_program_run(&m->program);
    return NULL;
}

static void start(struct manager *m)
{
    manager_bind(m);
    int rv = pthread_create(&m->thread, NULL, run_program, m);
    CHECK(rv == 0);
}

/* "" if nothing arrives in time. */
static const char *receive(struct manager *m, int wait_ms)
{
    struct pollfd ready = {.fd = m->fd, .events = POLLIN};
    (void)poll(&ready, 1, wait_ms);
    ssize_t size = recv(m->fd, m->message, sizeof m->message - 1, MSG_DONTWAIT);
    m->message[size < 0 ? 0 : size] = '\0';
    return m->message;
}

static const char *receive_after_extensions(struct manager *m, int wait_ms)
{
    for (int i = 0; i < MESSAGES_MAX; i++) {
        if (strncmp(receive(m, wait_ms), "EXTEND_", strlen("EXTEND_")) != 0) {
            break;
        }
    }
    return m->message;
}

static void stop(struct manager *m)
{
    EXPECT_INT(kill(getpid(), SIGTERM), 0);
    EXPECT_INT(pthread_join(m->thread, NULL), 0);
    EXPECT_INT(m->exit_code, 0);
}

static sem_t disk_may_answer;

static enum err_code lock_slowly(struct io *io, const char *path, struct file **out, struct err *e)
{
    (void)io;
    (void)sem_wait(&disk_may_answer);
    return io_lock(io_posix(), path, out, e);
}

TEST(host_notify, a_slow_start_extends_the_timeout_until_it_is_ready)
{
    struct manager m;
    manager_init(&m, "");
    struct io_ops ops = *io_posix()->ops;
    ops.lock = lock_slowly;
    m.program.io = &(struct io){.ops = &ops};
    add_flag(&m, "drain-limit", "5m");
    REQUIRE_INT(sem_init(&disk_may_answer, 0, 0), 0);
    start(&m);
    for (int i = 0; i < 2; i++) {
        EXPECT_STR(receive(&m, WAIT_MS),
                   "EXTEND_TIMEOUT_USEC=60000000\nSTATUS=opening the data directory\n");
    }
    EXPECT_INT(sem_post(&disk_may_answer), 0);
    EXPECT_CONTAINS(receive_after_extensions(&m, WAIT_MS), "READY=1\n");
    stop(&m);
    EXPECT_CONTAINS(receive(&m, 0), "STOPPING=1\nEXTEND_TIMEOUT_USEC=360000000\n");
    EXPECT_STR(receive(&m, 0), "");
    manager_deinit(&m);
}

/* A port of this test that accepts no connection. The caller closes the socket. */
static int reserve_port(char dst[WORD_SIZE / 4])
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(fd >= 0);
    int rv = bind(fd, (struct sockaddr *)&address, size);
    rv |= getsockname(fd, (struct sockaddr *)&address, &size);
    CHECK(rv == 0);
    (void)snprintf(dst, WORD_SIZE / 4, "127.0.0.1:%u", (unsigned)ntohs(address.sin_port));
    return fd;
}

TEST(host_notify, a_node_is_ready_although_its_peers_are_down)
{
    char ports[3][WORD_SIZE / 4];
    int fds[] = {reserve_port(ports[0]), reserve_port(ports[1]), reserve_port(ports[2])};
    char peers[WORD_SIZE - 16];
    (void)snprintf(peers, sizeof peers, "%s,%s,%s", ports[0], ports[1], ports[2]);
    struct manager m;
    manager_init(&m, "@");
    add_flag(&m, "peers", peers);
    add_flag(&m, "advertise-peer", ports[0]);
    add_flag(&m, "advertise-client", ports[0]);
    start(&m);
    EXPECT_CONTAINS(receive_after_extensions(&m, WAIT_MS), "READY=1\n");
    stop(&m);
    manager_deinit(&m);
    for (size_t i = 0; i < 3; i++) {
        (void)close(fds[i]);
    }
}

TEST(host_notify, a_failed_start_is_never_ready)
{
    struct manager m;
    manager_init(&m, "");
    add_flag(&m, "data-dir", "/proc/no/such/directory");
    start(&m);
    EXPECT_INT(pthread_join(m.thread, NULL), 0);
    EXPECT_INT(m.exit_code, HOST_PROGRAM_FAILED);
    EXPECT_CONTAINS(receive(&m, 0), "EXTEND_TIMEOUT_USEC=");
    EXPECT_STR(receive_after_extensions(&m, 0), "");
    manager_deinit(&m);
}

static void describe_nothing(void *context, struct buf *text)
{
    (void)context;
    (void)text;
}

static void stop_loop(uv_poll_t *readable, int status, int events)
{
    (void)status;
    (void)events;
    uv_close((uv_handle_t *)readable, NULL);
}

TEST(host_notify, readiness_that_could_not_be_sent_is_sent_again)
{
    struct manager m;
    manager_init(&m, "");
    uv_loop_t loop;
    REQUIRE_INT(uv_loop_init(&loop), 0);
    struct host_notify *n = host_notify_open(&(struct host_notify_options){
        .loop = &loop, .address = m.address, .describe = describe_nothing});
    host_notify_ready(n);
    manager_bind(&m);
    uv_poll_t readable;
    REQUIRE_INT(uv_poll_init(&loop, &readable, m.fd), 0);
    REQUIRE_INT(uv_poll_start(&readable, UV_READABLE, stop_loop), 0);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    EXPECT_CONTAINS(receive(&m, 0), "READY=1\n");
    host_notify_close(n);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    EXPECT_INT(uv_loop_close(&loop), 0);
    manager_deinit(&m);
}

TEST(host_notify, an_unusable_address_means_no_manager)
{
    char too_long[200];
    (void)snprintf(too_long, sizeof too_long, "/%0107d", 0);
    const char *addresses[] = {NULL, "", "relative", too_long};
    for (size_t i = 0; i < sizeof addresses / sizeof addresses[0]; i++) {
        EXPECT(host_notify_open(&(struct host_notify_options){.address = addresses[i]}) == NULL);
    }
}
