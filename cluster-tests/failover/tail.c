/* SPDX-License-Identifier: Apache-2.0 */
/* A follower's disk loses the end of its Raft log after the follower has synced and acknowledged
 * it. No acknowledged row may be lost, and the follower must catch up (rules A10, A11, A13). */
#include <stdio.h>
#include <string.h>

#include "cluster-tests/driver/load.h"
#include "cluster-tests/driver/log_damage.h"
#include "io/io_posix.h"
#include "testkit/exposition.h"
#include "testkit/http_ask.h"
#include "testkit/test.h"

enum {
    ROWS_BEFORE = 30,
    SEGMENT_SIZE = 4 * LIMIT_MIB,
    SEGMENT_HEADER_SIZE = 4096,
    ELECTIONS_MS = 2000, /* two nodes that may elect a leader have done so by then */
};

enum damage { ZEROED, TRUNCATED, OLDER_CONTENT, DAMAGE_COUNT };

struct loss {
    unsigned entries;
    enum damage damage;
    bool identifiers; /* the identifier area is lost too */
    bool power;       /* a power failure, not kill -9 */
    bool leader_up;
};

struct run {
    struct cluster *c;
    struct loss loss;
    size_t leader, follower, third;
    uint64_t rows;
    struct log_place before; /* the follower's log before the tail was written */
    struct buf segment;      /* its content then */
    struct buf position;     /* and that of its position record */
};

static void write_rows(struct run *r, struct node_client *client, uint64_t count)
{
    struct err e;
    for (uint64_t i = 0; i < count; i++, r->rows++) {
        struct node_write write = {.series = 1, .first = r->rows, .count = 1, .value = 7};
        REQUIRE_OK(node_write(client, &write, &e));
    }
}

static void count_row(void *context, unsigned series, uint64_t key, uint64_t value)
{
    (void)key;
    *(uint64_t *)context += series == 1 && value == 7 ? 1 : 0;
}

static uint64_t rows_at(struct run *r, size_t node)
{
    uint64_t count = 0;
    struct err e;
    struct node_scan scan = {.series = -1, .row = count_row, .context = &count};
    EXPECT_OK(node_scan(cluster_patient(r->c, node), &scan, &e));
    return count;
}

static void overwrite(const char *path, uint64_t offset, struct bytes data)
{
    struct file *file = NULL;
    struct err e;
    REQUIRE_OK(io_open(io_posix(), path, IO_WRITE, &file, &e));
    EXPECT_OK(file_write_at(file, offset, &data, 1, &e));
    file_close(file);
}

static void position_path(const struct run *r, char path[IO_PATH_MAX])
{
    REQUIRE_OK(io_join(path, cluster_data_dir(r->c, r->follower), "position.raft", NULL));
}

/* Three nodes with some rows, and a copy of the follower's files. */
static void begin(struct run *r, struct loss loss)
{
    struct cluster_options options = {.name = "tail", .founders = 3, .faulty = loss.power};
    char path[IO_PATH_MAX];
    struct err e;
    *r = (struct run){.c = cluster_open(&options), .loss = loss};
    cluster_start_all(r->c);
    REQUIRE_OK(node_make_table(cluster_patient(r->c, cluster_wait_healthy(r->c)), &e));
    write_rows(r, cluster_patient(r->c, 0), ROWS_BEFORE);
    r->leader = cluster_wait_healthy(r->c);
    r->follower = (r->leader + 1) % 3;
    r->third = (r->leader + 2) % 3;
    /* The follower may still be writing its last entry. The position record is copied first,
     * because a record that is ahead of the copied log would prove the loss. */
    position_path(r, path);
    enum err_code code = io_read_file(io_posix(), path, SEGMENT_SIZE, &r->position, NULL);
    EXPECT(code == ERR_OK || code == ERR_NOT_FOUND); /* release 0.1.0 has none */
    log_place_find(r->c, r->follower, "raft", &r->before);
    REQUIRE_OK(io_read_file(io_posix(), r->before.path, SEGMENT_SIZE, &r->segment, &e));
}

static void finish(struct run *r)
{
    buf_deinit(&r->segment);
    buf_deinit(&r->position);
    cluster_close(r->c);
}

static void damage_records(struct run *r, const struct log_place *p, struct buf *fill)
{
    struct file *file = NULL;
    struct err e;
    uint64_t size = p->end - r->before.end;
    switch (r->loss.damage) {
    case TRUNCATED:
        REQUIRE_OK(io_open(io_posix(), p->path, IO_WRITE, &file, &e));
        EXPECT_OK(file_resize(file, r->before.end, &e));
        file_close(file);
        return;
    case OLDER_CONTENT: /* records from the beginning of the log */
        while (fill->size < size) {
            buf_put(fill, r->segment.data + p->begin, r->before.end - p->begin);
        }
        break;
    case ZEROED:
    case DAMAGE_COUNT:
        buf_put_zeros(fill, size);
        break;
    }
    overwrite(p->path, r->before.end, bytes_of(fill->data, size));
}

static void lose_tail(struct run *r)
{
    struct log_place p;
    struct buf fill = {0};
    char path[IO_PATH_MAX];
    log_place_find(r->c, r->follower, "raft", &p);
    REQUIRE(strcmp(p.path, r->before.path) == 0 && p.end > r->before.end);
    damage_records(r, &p, &fill);
    if (r->loss.identifiers) {
        uint64_t size = p.begin - SEGMENT_HEADER_SIZE;
        buf_reset(&fill);
        buf_put_zeros(&fill, size);
        const uint8_t *old = r->segment.data + SEGMENT_HEADER_SIZE;
        overwrite(p.path, SEGMENT_HEADER_SIZE,
                  bytes_of(r->loss.damage == OLDER_CONTENT ? old : fill.data, size));
    }
    /* The worst power failure: a short tail was written since the record's last sync. */
    if (r->loss.power && r->loss.entries < 100 && r->position.size > 0) {
        position_path(r, path);
        overwrite(path, 0, buf_bytes(&r->position));
    }
    buf_deinit(&fill);
}

static int run_tool(struct run *r, const char *first, const char *second, const char *third)
{
    struct buf output = {0};
    const char *program = TEST_PROGRAM_DIR "/tidemark";
    const char *const argv[] = {program, first, second, third, NULL};
    int code = cluster_run(r->c, argv, &output);
    buf_deinit(&output);
    return code;
}

/* Only the follower and the leader hold the tail. Both die, and the follower loses it. */
static void lose_tail_and_leader(struct run *r)
{
    cluster_stop(r->c, r->third);
    write_rows(r, cluster_client(r->c, r->leader), r->loss.entries);
    cluster_kill(r->c, r->follower);
    cluster_kill(r->c, r->leader);
    lose_tail(r);
    if (!r->loss.power) {
        EXPECT_INT(run_tool(r, "wal", "verify", cluster_data_dir(r->c, r->follower)), 1);
    }
    cluster_start(r->c, r->third, NULL);
}

static void play_with_leader_down(struct run *r)
{
    lose_tail_and_leader(r);
    cluster_start(r->c, r->follower, NULL);
    (void)cluster_wait_status(r->c, r->follower);
    (void)cluster_wait_status(r->c, r->third);
    uint64_t until_us = process_now_us() + UINT64_C(1000) * ELECTIONS_MS;
    while (process_now_us() < until_us && cluster_leader(r->c) == cluster_size(r->c)) {
        cluster_turn(r->c, 50);
    }
    struct node_status waiting = cluster_wait_status(r->c, r->follower);
    EXPECT_UINT(cluster_leader(r->c), cluster_size(r->c));
    EXPECT(!waiting.healthy);
    EXPECT_CONTAINS(waiting.message, cluster_name(r->c, r->leader));
    cluster_start(r->c, r->leader, NULL);
}

static void play_with_leader_up(struct run *r)
{
    write_rows(r, cluster_client(r->c, r->leader), r->loss.entries);
    EXPECT_UINT(rows_at(r, r->follower), r->rows);
    cluster_kill(r->c, r->follower);
    lose_tail(r);
    write_rows(r, cluster_patient(r->c, r->leader), ROWS_BEFORE);
    cluster_start(r->c, r->follower, NULL);
    (void)cluster_wait_healthy(r->c);
    cluster_stop(r->c, r->third);
    write_rows(r, cluster_patient(r->c, r->leader), ROWS_BEFORE); /* needs the follower */
    cluster_start(r->c, r->third, NULL);
}

static void play(struct loss loss)
{
    static const char *const names[] = {"zeroed", "truncated", "older content"};
    struct run r;
    test_context("%u entries %s, identifiers %s, %s, leader %s", loss.entries, names[loss.damage],
                 loss.identifiers ? "lost" : "kept", loss.power ? "power failure" : "kill -9",
                 loss.leader_up ? "up" : "down");
    begin(&r, loss);
    if (loss.leader_up) {
        play_with_leader_up(&r);
    } else {
        play_with_leader_down(&r);
    }
    (void)cluster_wait_healthy(r.c);
    for (size_t node = 0; node < 3; node++) {
        EXPECT_UINT(rows_at(&r, node), r.rows);
    }
    cluster_expect_equal_state(r.c);
    EXPECT(!cluster_said(r.c, r.follower, "recovery-grace-expired"));
    finish(&r);
}

/* All 18 combinations with TIDEMARK_ROUNDS=full, else the two that are named. */
static void play_all(bool power, bool leader_up, const struct loss quick[2])
{
    static const unsigned tails[] = {1, 20, 900};
    for (unsigned i = 0; i < 3 * DAMAGE_COUNT * 2; i++) {
        struct loss loss = {tails[i % 3], (enum damage)(i / 3 % DAMAGE_COUNT), i / 9 == 1, power,
                            leader_up};
        bool named = false;
        for (size_t k = 0; k < 2; k++) {
            named |= quick[k].entries == loss.entries && quick[k].damage == loss.damage &&
                     quick[k].identifiers == loss.identifiers;
        }
        if (named || test_is_full()) {
            play(loss);
        }
    }
}

#define LOSS(count, kind, lost) {.entries = (count), .damage = (kind), .identifiers = (lost)}

TEST(tail, after_kill_9_the_follower_waits_for_the_old_leader)
{
    play_all(false, false, (struct loss[]){LOSS(900, ZEROED, true), LOSS(1, TRUNCATED, false)});
}

TEST(tail, after_a_power_failure_the_follower_waits_for_the_old_leader)
{
    play_all(true, false, (struct loss[]){LOSS(20, ZEROED, true), LOSS(900, OLDER_CONTENT, false)});
}

TEST(tail, after_kill_9_a_live_leader_refills_the_follower)
{
    play_all(false, true, (struct loss[]){LOSS(20, ZEROED, true), LOSS(900, TRUNCATED, true)});
}

TEST(tail, after_a_power_failure_a_live_leader_refills_the_follower)
{
    play_all(true, true, (struct loss[]){LOSS(1, ZEROED, true), LOSS(20, OLDER_CONTENT, true)});
}

/* The one case in which acknowledged rows are lost. The node says that it may be so. */
TEST(tail, when_the_grace_period_expires_the_follower_elects_and_warns)
{
    struct run r;
    begin(&r, (struct loss){.entries = 20, .damage = ZEROED, .identifiers = true, .power = true});
    lose_tail_and_leader(&r);
    cluster_start(r.c, r.follower, (const char *const[]){"--recovery-grace=1s", NULL});
    (void)cluster_wait_healthy(r.c);
    EXPECT(cluster_said(r.c, r.follower, "recovery-grace-expired"));
    EXPECT(rows_at(&r, r.follower) >= ROWS_BEFORE);
    finish(&r);
}

static bool acknowledges_loss(struct cluster *c, void *context)
{
    struct node_status status;
    char endpoints[IO_PATH_MAX];
    (void)snprintf(endpoints, sizeof endpoints, "--endpoints=%s", cluster_client_address(c, 0));
    return cluster_status(c, 0, &status) && strstr(status.message, "may be missing") != NULL &&
           run_tool(context, "node", "acknowledge", endpoints) == 0;
}

TEST(tail, a_standalone_node_reports_a_lost_tail)
{
    struct cluster_options options = {.name = "tail", .flags = {"--wal-level=sync"}};
    struct run r = {.c = cluster_open(&options), .loss = {.identifiers = true}};
    struct err e;
    cluster_start(r.c, 0, NULL);
    REQUIRE_OK(node_make_table(cluster_patient(r.c, cluster_wait_healthy(r.c)), &e));
    write_rows(&r, cluster_client(r.c, 0), ROWS_BEFORE);
    log_place_find(r.c, 0, "wal", &r.before);
    write_rows(&r, cluster_client(r.c, 0), ROWS_BEFORE);
    cluster_kill(r.c, 0);
    buf_put_zeros(&r.segment, SEGMENT_SIZE);
    overwrite(r.before.path, r.before.end, bytes_of(r.segment.data, SEGMENT_SIZE - r.before.end));
    overwrite(r.before.path, SEGMENT_HEADER_SIZE,
              bytes_of(r.segment.data, r.before.begin - SEGMENT_HEADER_SIZE));
    cluster_start(r.c, 0, (const char *const[]){"--recovery-mode=absolute_consistency", NULL});
    EXPECT_INT(cluster_wait_exit(r.c, 0), 1);
    cluster_start(r.c, 0, NULL);
    EXPECT_INT(cluster_wait_exit(r.c, 0), 1);
    cluster_start(r.c, 0, (const char *const[]){"--recovery-mode=point_in_time_recovery", NULL});
    cluster_wait(r.c, acknowledges_loss, &r, 0, "the node reports no loss");
    (void)cluster_wait_healthy(r.c);
    EXPECT(cluster_said(r.c, 0, "recovery-mode-decided"));
    EXPECT_UINT(rows_at(&r, 0), ROWS_BEFORE);
    finish(&r);
}

struct probe {
    size_t node;
    int status;
    struct buf answer;
};

static bool is_probed(struct cluster *c, void *context)
{
    struct probe *p = context;
    return http_ask(cluster_http_port(c, p->node), "GET /readyz", &p->answer) == p->status;
}

/* A node can be unready for its lag before it has been without progress for long enough. */
static bool says_no_progress(struct cluster *c, void *context)
{
    struct probe *p = context;
    return is_probed(c, p) && strstr((const char *)p->answer.data, "makes no progress") != NULL;
}

static bool counts_as_stalled(struct cluster *c, void *context)
{
    struct probe *p = context;
    return http_ask(cluster_http_port(c, p->node), "GET /metrics", &p->answer) == 200 &&
           exposition_value(http_ask_body(&p->answer), "tidemark_stalled") > 0;
}

/* A full disk keeps the follower from storing what its leader sends. */
TEST(tail, a_follower_that_makes_no_progress_is_not_ready)
{
    struct cluster_options options = {.name = "stalled", .founders = 3, .faulty = true};
    struct load_options writers = {.writers = 2, .large_rows = 20000};
    struct cluster *c = NULL;
    struct load *l = load_open(&options, &writers, &c);
    struct probe probe = {.node = (cluster_wait_healthy(c) + 1) % 3, .status = 503};
    cluster_fault(c, probe.node, "room 0");
    cluster_wait(c, says_no_progress, &probe, 0, "a follower that is stuck does not say so");
    EXPECT(!cluster_wait_status(c, probe.node).healthy);
    cluster_wait(c, counts_as_stalled, &probe, 0, "tidemark_stalled stays 0");
    load_drain(l, CLUSTER_WAIT_MS);
    cluster_fault(c, probe.node, NULL);
    probe.status = 200;
    cluster_wait(c, is_probed, &probe, 0, "a follower that has caught up is not ready");
    buf_deinit(&probe.answer);
    load_close_checked(l, NULL);
}
