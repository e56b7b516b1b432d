/* SPDX-License-Identifier: Apache-2.0 */
/* Lines over HTTP from a client in another language, as Telegraf and the usual load
 * generators send them, while leaders are killed: every row that was acknowledged is
 * there once, on every node. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "cluster-tests/driver/cluster.h"
#include "io/io_posix.h"
#include "testkit/test.h"

#define PYTHON "/usr/bin/python3"

enum {
    KILLS = 3,
    ROWS_BETWEEN = 10000, /* that a leader has written before it is killed */
    WORDS_MAX = CLUSTER_NODES_MAX + 5,
    OUTPUT_SIZE_MAX = LIMIT_MIB,
};

struct client {
    struct process process;
    struct process_end end;
    bool ended;
};

static bool has_ended(struct cluster *c, void *context)
{
    struct client *client = context;
    (void)c;
    client->ended = client->ended || process_has_ended(&client->process, &client->end);
    return client->ended;
}

/* Also when the client was quicker. */
static bool has_written(struct cluster *c, void *context)
{
    struct node_status status;
    size_t leader = cluster_leader(c);
    return has_ended(c, context) ||
           (leader < cluster_size(c) && cluster_status(c, leader, &status) &&
            status.rows_written >= ROWS_BETWEEN);
}

/* The script with these words. */
static void start(struct cluster *c, struct client *client, const char *const *words,
                  const char *output)
{
    const char *argv[WORDS_MAX + 1] = {PYTHON, TEST_SOURCE_DIR "/lines.py"};
    struct err e;
    for (size_t i = 0; words[i] != NULL; i++) {
        CHECK(i + 2 < WORDS_MAX);
        argv[i + 2] = words[i];
    }
    char path[IO_PATH_MAX];
    workdir_path(cluster_workdir(c), output, path);
    *client = (struct client){.end = {.code = -1}};
    REQUIRE_OK(process_start(&client->process, argv, path, &e));
}

static void expect_ok(struct cluster *c, struct client *client, const char *output)
{
    char path[IO_PATH_MAX];
    struct buf text = {0};
    struct err e;
    cluster_wait(c, has_ended, client, 10 * CLUSTER_WAIT_MS, "the client ends");
    workdir_path(cluster_workdir(c), output, path);
    EXPECT_OK(io_read_file(io_posix(), path, OUTPUT_SIZE_MAX, &text, &e));
    buf_put_u8(&text, 0);
    EXPECT_INT(client->end.code, 0);
    EXPECT_CONTAINS((const char *)text.data, "ok\n");
    buf_deinit(&text);
}

static void write_while_leaders_die(struct cluster *c)
{
    char addresses[CLUSTER_NODES_MAX][LIMIT_ADDRESS_SIZE_MAX + 1];
    const char *words[WORDS_MAX] = {"write"};
    for (size_t i = 0; i < cluster_size(c); i++) {
        (void)snprintf(addresses[i], sizeof addresses[i], "127.0.0.1:%u", cluster_http_port(c, i));
        words[i + 1] = addresses[i];
    }
    struct client client;
    start(c, &client, words, "write.out");
    for (int i = 0; i < KILLS; i++) {
        cluster_wait(c, has_written, &client, 4 * CLUSTER_WAIT_MS, "a leader writes rows");
        EXPECT(!client.ended); /* else the test shows nothing */
        size_t leader = cluster_wait_leader(c);
        cluster_kill(c, leader);
        cluster_start(c, leader, NULL);
    }
    expect_ok(c, &client, "write.out");
}

TEST(lines, every_acknowledged_row_is_there_once_after_leaders_were_killed)
{
    struct cluster_options options = {.name = "lines", .founders = 3, .faulty = true};
    struct cluster *c = cluster_open(&options);
    struct err e;
    bool found = false;
    REQUIRE_OK(io_exists(io_posix(), PYTHON, &found, &e));
    if (!found) {
        (void)printf("skipped: no %s\n", PYTHON);
        cluster_close(c);
        return;
    }
    cluster_start_all(c);
    (void)cluster_wait_healthy(c);
    write_while_leaders_die(c);
    size_t leader = cluster_wait_healthy(c);
    const char *words[] = {"check", TEST_PROGRAM_DIR "/tidemark", cluster_client_address(c, leader),
                           NULL};
    struct client client;
    start(c, &client, words, "check.out");
    expect_ok(c, &client, "check.out");
    cluster_expect_equal_state(c);
    cluster_close(c);
}
