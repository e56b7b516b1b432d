/* SPDX-License-Identifier: Apache-2.0 */
#include "node/host/host.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/random.h"
#include "io/io_posix.h"
#include "node/disk/storage.h"
#include "node/test/live_service.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "testkit/http_ask.h"
#include "testkit/test.h"

static Tidemark__V1__NodeStatusResponse *node_status(struct live_client *c)
{
    Tidemark__V1__NodeStatusRequest request = TIDEMARK__V1__NODE_STATUS_REQUEST__INIT;
    EXPECT_INT(live_call(c, "Admin/NodeStatus", &request.base), GRPC_OK);
    Tidemark__V1__NodeStatusResponse *status =
        live_reply(c, &tidemark__v1__node_status_response__descriptor);
    REQUIRE(status != NULL);
    return status;
}

static enum err_code open_storage(const struct live_node *n, struct storage **out, struct err *e)
{
    struct storage_options options = {
        .io = io_posix(),
        .dir = n->config.data_dir,
        .name = n->config.name,
        .segment_size = n->config.wal_segment_size,
        .recovery_mode = -1,
    };
    return storage_open(&options, out, e);
}

TEST(host, runs_a_node_that_answers_and_leaves_a_clean_directory)
{
    struct live_node n;
    live_node_open(&n);
    REQUIRE(live_node_start(&n));
    EXPECT(n.client_port != 0 && n.peer_port != 0);
    struct live_client c;
    live_client_open(&c, n.client_port);
    live_client_wait_ready(&c);
    Tidemark__V1__NodeStatusResponse *status = node_status(&c);
    EXPECT_INT(status->role, TIDEMARK__V1__ROLE__ROLE_STANDALONE);
    EXPECT_UINT(status->wal_level, 1);
    EXPECT_STR(status->self->name, "n1");
    EXPECT(status->healthy != 0);
    tidemark__v1__node_status_response__free_unpacked(status, NULL);
    live_client_close(&c);
    live_node_stop(&n);
    EXPECT_OK(n.code);
    EXPECT_INT(n.exit_code, 0);

    struct storage *s = NULL;
    struct err e;
    REQUIRE_OK(open_storage(&n, &s, &e));
    EXPECT(storage_was_clean(s));
    EXPECT_OK(storage_close(s, false, &e));
    live_node_close(&n);
}

TEST(host, refuses_a_directory_that_another_process_has)
{
    struct live_node n;
    live_node_open(&n);
    struct storage *s = NULL;
    struct err e;
    REQUIRE_OK(open_storage(&n, &s, &e));
    EXPECT(!live_node_start(&n));
    EXPECT_ERR(n.code, ERR_STATE);
    EXPECT_CONTAINS(n.err.text, n.config.data_dir);
    EXPECT_CONTAINS(n.err.text, "held by process");
    EXPECT_OK(storage_close(s, false, &e));
    EXPECT(live_node_start(&n)); /* nothing was left behind by the attempt */
    live_node_close(&n);
}

/* A socket that listens on a free port. */
static int take_port(uint16_t *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    REQUIRE(fd >= 0);
    REQUIRE_INT(bind(fd, (const struct sockaddr *)&address, size), 0);
    REQUIRE_INT(listen(fd, 1), 0);
    REQUIRE_INT(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    *port = ntohs(address.sin_port);
    return fd;
}

TEST(host, says_which_port_is_in_use)
{
    uint16_t port = 0;
    int fd = take_port(&port);
    char address[32];
    (void)snprintf(address, sizeof address, "127.0.0.1:%u", port);
    static const char *const who[] = {"clients", "peers"};
    for (size_t i = 0; i < 2; i++) {
        struct live_node n;
        live_node_open(&n);
        char *listen_on = i == 0 ? n.config.listen_client : n.config.listen_peer;
        (void)snprintf(listen_on, sizeof n.config.listen_client, "%s", address);
        EXPECT(!live_node_start(&n));
        EXPECT_ERR(n.code, ERR_EXISTS);
        EXPECT_CONTAINS(n.err.text, who[i]);
        EXPECT_CONTAINS(n.err.text, address);
        live_node_close(&n);
    }
    (void)close(fd);
}

/* Several nodes on one machine need not choose a port that they don't use. */
TEST(host, goes_without_http_only_when_nobody_asked_for_it)
{
    uint16_t port = 0;
    int fd = take_port(&port);
    for (unsigned given = 0; given < 2; given++) {
        struct live_node n;
        live_node_open(&n);
        (void)snprintf(n.config.listen_http, sizeof n.config.listen_http, "127.0.0.1:%u", port);
        n.config.listen_http_given = given == 1;
        EXPECT_INT(live_node_start(&n), given == 0);
        EXPECT_UINT(n.http_port, 0);
        if (given == 1) {
            EXPECT_ERR(n.code, ERR_EXISTS);
            EXPECT_CONTAINS(n.err.text, "http: listen on 127.0.0.1:");
        }
        live_node_close(&n);
    }
    (void)close(fd);
}

TEST(host, goes_without_a_sql_port_only_when_nobody_asked_for_it)
{
    uint16_t port = 0;
    int fd = take_port(&port);
    for (unsigned given = 0; given < 2; given++) {
        struct live_node n;
        live_node_open(&n);
        (void)snprintf(n.config.listen_sql, sizeof n.config.listen_sql, "127.0.0.1:%u", port);
        n.config.listen_sql_given = given == 1;
        EXPECT_INT(live_node_start(&n), given == 0);
        EXPECT_UINT(n.sql_port, 0);
        if (given == 1) {
            EXPECT_ERR(n.code, ERR_EXISTS);
            EXPECT_CONTAINS(n.err.text, "sql: listen on 127.0.0.1:");
        }
        live_node_close(&n);
    }
    (void)close(fd);
}

/* Sends garbage until the node has closed the connection or all is sent. */
static void send_garbage(uint16_t port, uint64_t seed)
{
    struct random r = random_seeded(seed);
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK), .sin_port = htons(port)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    REQUIRE(fd >= 0);
    REQUIRE_INT(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
    uint8_t bytes[4096];
    for (size_t i = 0; i < sizeof bytes; i++) {
        bytes[i] = (uint8_t)random_u64(&r);
    }
    ssize_t sent = 0;
    for (unsigned i = 0; i < 16 && sent >= 0; i++) {
        sent = send(fd, bytes, sizeof bytes, MSG_NOSIGNAL);
    }
    (void)shutdown(fd, SHUT_WR);
    while (recv(fd, bytes, sizeof bytes, 0) > 0) {
        /* until it has closed */
    }
    (void)close(fd);
}

TEST(host, serves_on_while_garbage_comes_in_at_both_ports)
{
    struct live_node n;
    live_node_open(&n);
    REQUIRE(live_node_start(&n));
    struct live_client c;
    live_client_open(&c, n.client_port);
    live_client_wait_ready(&c);
    for (uint64_t seed = 1; seed <= 8; seed++) {
        send_garbage(n.client_port, seed);
        send_garbage(n.peer_port, seed);
    }
    Tidemark__V1__NodeStatusResponse *status = node_status(&c);
    EXPECT(status->healthy != 0);
    tidemark__v1__node_status_response__free_unpacked(status, NULL);
    live_client_close(&c);
    live_node_stop(&n);
    EXPECT_INT(n.exit_code, 0);
    live_node_close(&n);
}

TEST(host, starts_again_with_what_it_had)
{
    struct live_node n;
    live_node_open(&n);
    uint64_t id = 0;
    for (uint64_t start = 1; start <= 2; start++) {
        REQUIRE(live_node_start(&n));
        struct live_client c;
        live_client_open(&c, n.client_port);
        live_client_wait_ready(&c);
        Tidemark__V1__NodeStatusResponse *status = node_status(&c);
        EXPECT(start == 1 || status->self->id == id);
        id = status->self->id;
        EXPECT(status->start_counter >= start);
        tidemark__v1__node_status_response__free_unpacked(status, NULL);
        live_client_close(&c);
        live_node_stop(&n);
        EXPECT_INT(n.exit_code, 0);
    }
    live_node_close(&n);
}

/* What it calls itself, and how all members are shown, by which commands know them. */
static void expect_named(struct live_node *n, const char *name, const char *member)
{
    REQUIRE(live_node_start(n));
    struct live_client c;
    live_client_open(&c, n->client_port);
    live_client_wait_ready(&c);
    Tidemark__V1__NodeStatusResponse *status = node_status(&c);
    EXPECT_STR(status->self->name, name);
    EXPECT_STR(n->log->node, name);
    tidemark__v1__node_status_response__free_unpacked(status, NULL);
    EXPECT_INT(live_call_bytes(&c, "Admin/ClusterStatus", (struct bytes){0}), GRPC_OK);
    Tidemark__V1__ClusterStatusResponse *all =
        live_reply(&c, &tidemark__v1__cluster_status_response__descriptor);
    REQUIRE(all != NULL && all->n_nodes == 1);
    EXPECT_STR(all->nodes[0]->self->name, member);
    tidemark__v1__cluster_status_response__free_unpacked(all, NULL);
    live_client_close(&c);
    live_node_stop(n);
}

static int64_t no_time(void *context)
{
    (void)context;
    return 0;
}

/* Without --name it would be that of its new machine, which is no member's. */
TEST(host, a_member_that_moves_keeps_its_name)
{
    struct live_node n;
    struct log log = {.level = LOG_ERROR, .wall_us = no_time, .write = log_write_stderr};
    live_node_open(&n);
    n.log = &log;
    n.config.wal_level = WAL_LEVEL_BYRL;
    n.config.name_given = false;
    expect_named(&n, "n1", "n1");
    (void)snprintf(n.config.name, sizeof n.config.name, "n4");
    expect_named(&n, "n1", "n1");
    n.config.name_given = true;
    expect_named(&n, "n4", "n1");
    live_node_close(&n);
}

/* --- how it stops --- */

/* Much more than a client lets a server send ahead, in writes that small segments can hold. */
enum { SCAN_ROWS = 50000, WRITE_ROWS = 2000 };

static void write_many(struct live_service *f)
{
    struct buf lines = {0};
    struct buf answer = {0};
    for (unsigned i = 1; i <= SCAN_ROWS; i++) {
        buf_printf(&lines, "many a=%u.5,b=\"the text of row %u\" %u\n", i, i, i);
        if (i % WRITE_ROWS == 0) {
            EXPECT_INT(http_send(f->node.http_port, "POST /write?db=t&precision=s",
                                 buf_bytes(&lines), &answer),
                       204);
            buf_reset(&lines);
        }
    }
    buf_deinit(&lines);
    buf_deinit(&answer);
}

/* What a supervisor and an impatient operator do together. */
static void ask_to_stop(void)
{
    (void)kill(getpid(), SIGTERM);
    (void)kill(getpid(), SIGINT);
    (void)kill(getpid(), SIGTERM);
}

/* Of a node that was told to stop. */
static void expect_end(struct live_service *f)
{
    live_client_close(&f->client);
    live_node_wait(&f->node);
    EXPECT_INT(f->node.exit_code, 0);
    live_node_close(&f->node);
}

enum { STOPPING_ASKS = 300, BREAK_ASKS = 1000 };

struct stopping_reader {
    uint16_t http_port;
    struct buf answer;
    unsigned messages;
    uint64_t total; /* of the last message */
};

static bool stop_at_first(void *context, struct bytes message)
{
    struct stopping_reader *r = context;
    for (unsigned i = 0; i < STOPPING_ASKS && r->messages == 0; i++) {
        if (i == 0) {
            ask_to_stop();
        }
        /* A slow reader: the node must still be there, for as long as this takes. */
        EXPECT(http_ask(r->http_port, "GET /readyz", &r->answer) > 0);
    }
    r->messages++;
    Tidemark__V1__ScanResponse *m =
        tidemark__v1__scan_response__unpack(NULL, message.size, message.data);
    REQUIRE(m != NULL);
    r->total = m->rows_total;
    tidemark__v1__scan_response__free_unpacked(m, NULL);
    return true;
}

TEST(host, a_stop_lets_open_calls_end)
{
    struct live_service f;
    live_service_open(&f);
    write_many(&f);
    EXPECT_INT(live_service_call_empty(&f, "Admin/Checkpoint"), GRPC_OK); /* else it takes time */
    char table[] = "many";
    Tidemark__V1__ScanRequest request = live_scan_of(table);
    struct stopping_reader seen = {.http_port = f.node.http_port};
    struct grpc_reader reader = {.message = stop_at_first, .context = &seen};
    EXPECT_INT(live_stream(&f.client, "Data/Scan", &request.base, &reader), GRPC_OK);
    EXPECT(seen.messages > 2);
    EXPECT_UINT(seen.total, SCAN_ROWS);
    buf_deinit(&seen.answer);
    expect_end(&f);
}

static bool stop_and_go_on(void *context, struct bytes message)
{
    (void)message;
    if ((*(unsigned *)context)++ == 0) {
        ask_to_stop();
    }
    return true;
}

/* --- who reads nothing --- */

static atomic_uint_least64_t later_us;

static uint64_t shifted_us(struct io *io)
{
    return io_posix()->ops->monotonic_us(io) + atomic_load(&later_us);
}

/* After the first message, for a quarter of an hour. */
static bool take_a_break(void *context, struct bytes message)
{
    struct stopping_reader *r = context;
    (void)message;
    for (unsigned i = 0; i < BREAK_ASKS && r->messages == 0; i++) { /* it has sent what it may */
        EXPECT(http_ask(r->http_port, "GET /readyz", &r->answer) > 0);
    }
    r->messages++;
    atomic_store(&later_us, UINT64_C(900) * 1000 * 1000);
    return true;
}

TEST(host, a_scan_that_nobody_reads_is_ended)
{
    struct live_service f;
    struct io_ops ops = *io_posix()->ops;
    struct io io = {.ops = &ops};
    ops.monotonic_us = shifted_us;
    live_node_open(&f.node);
    f.node.io = &io;
    live_service_start(&f);
    write_many(&f);
    char table[] = "many";
    Tidemark__V1__ScanRequest request = live_scan_of(table);
    struct stopping_reader seen = {.http_port = f.node.http_port};
    struct grpc_reader reader = {.message = take_a_break, .context = &seen};
    f.client.timeout_ms = 120000; /* it asks much in its break */
    EXPECT_INT(live_stream(&f.client, "Data/Scan", &request.base, &reader), GRPC_DEADLINE_EXCEEDED);
    EXPECT_TEXT(&f, "the response was not read for 600 s");
    buf_deinit(&seen.answer);
    live_service_close(&f);
}

/* They would hold it up until its limit is over. */
TEST(host, a_stop_ends_the_calls_that_never_end)
{
    struct live_service f;
    live_service_open(&f);
    Tidemark__V1__WatchSettingsRequest request = TIDEMARK__V1__WATCH_SETTINGS_REQUEST__INIT;
    unsigned messages = 0;
    struct grpc_reader reader = {.message = stop_and_go_on, .context = &messages};
    EXPECT_INT(live_stream(&f.client, "Admin/WatchSettings", &request.base, &reader),
               GRPC_UNAVAILABLE);
    EXPECT_TEXT(&f, "the node is stopping");
    EXPECT(f.client.outcome.no_effect);
    EXPECT(messages > 0);
    expect_end(&f);
}

/* The real files, but somebody stops the node while it takes its directory. */
static enum err_code stop_and_lock(struct io *io, const char *path, struct file **out,
                                   struct err *e)
{
    ask_to_stop();
    return io_posix()->ops->lock(io, path, out, e);
}

TEST(host, a_stop_while_the_directory_is_opened_is_not_forgotten)
{
    struct live_node n;
    live_node_open(&n);
    struct io_ops ops = *io_posix()->ops;
    ops.lock = stop_and_lock;
    struct io io = {.ops = &ops};
    struct host_options options = {.config = &n.config, .io = &io};
    int exit_code = -1;
    struct err e;
    EXPECT_OK(host_run(&options, &exit_code, &e));
    EXPECT_INT(exit_code, 0);
    live_node_close(&n);
}

/* It says so, and waits for a list that it can found a cluster with. */
TEST(host, a_list_of_too_many_founders_does_no_harm)
{
    struct live_node n;
    live_node_open(&n);
    n.config.cluster = true;
    n.config.peers.count = LIMIT_NODES_MAX;
    for (size_t i = 0; i < LIMIT_NODES_MAX; i++) {
        (void)snprintf(n.config.peers.items[i], sizeof n.config.peers.items[i], "127.0.0.1:%zu",
                       i + 1);
    }
    (void)snprintf(n.config.advertise_peer, sizeof n.config.advertise_peer, "127.0.0.1:1");
    EXPECT(live_node_start(&n));
    live_node_stop(&n);
    EXPECT_INT(n.exit_code, 0);
    live_node_close(&n);
}
