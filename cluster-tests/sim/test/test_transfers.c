/* SPDX-License-Identifier: Apache-2.0 */
/* Requests without ids that are open while the leadership is transferred, and transactions whose
 * locks are lost. */
#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "node/member/commit/member_read.h"
#include "node/member/member_internal.h"
#include "node/member/member_weaken.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "sim/connection.h"
#include "sim/test/child_run.h"
#include "sim/test/scene_case.h"

enum { ROUNDS = 120 };

struct call {
    struct member_request request; /* first */
    bool answered;
    enum err_code code;
    uint64_t index;
    char text[200];
};

struct stage {
    struct world *world;
    struct node *nodes[3]; /* the first leader first */
    struct call writes[3][ROUNDS];
    struct call reads[3][ROUNDS];
    struct call transfer;
};

static void on_reply(struct member_request *r, const struct member_reply *reply)
{
    struct call *c = (struct call *)r;
    c->answered = true;
    c->code = reply->code;
    c->index = reply->index;
    (void)snprintf(c->text, sizeof c->text, "%s", reply->text);
}

static struct member_request *begin_call(struct call *c, struct node *n)
{
    *c = (struct call){.request.done = on_reply};
    member_time(n->member, n->world->now_us / WORLD_MS);
    return &c->request;
}

static struct stage *open_stage(uint64_t seed)
{
    struct stage *s = mem_zalloc(sizeof *s);
    s->world = open_scene(&(struct world_options){.versions = WORLD_NEWEST,
                                                  .seed = seed,
                                                  .fixed_sizes = true,
                                                  .verbose = getenv("TIDEMARK_TRACE") != NULL});
    stop_clients(s->world);
    wait_for_rest(s->world);
    s->nodes[0] = wait_for_leader(s->world, &s->nodes[1]);
    return s;
}

static void close_stage(struct stage *s)
{
    world_destroy(s->world);
    mem_free(s);
}

static void await_call(struct stage *s, const struct call *c)
{
    for (uint64_t since_us = s->world->now_us; !c->answered;) {
        run_step(s->world, since_us, WORLD_MS);
    }
}

/* The nodes from 'first' on write and read every millisecond, without waiting for replies. Each
 * write is a log entry of its own. */
static void play_load(struct stage *s, size_t first, void (*change)(struct stage *s))
{
    struct buf body = {0};
    transaction_put_stamp(&body, &(struct stamp){.begins = true});
    const struct command command = {.kind = COMMAND_TRANSACTION, .body = buf_bytes(&body)};
    for (size_t round = 0; round < ROUNDS; round++) {
        for (size_t i = first; i < 3; i++) {
            struct node *n = s->nodes[i];
            member_propose(n->member, &command, begin_call(&s->writes[i][round], n));
            member_read(n->member, false, 0, begin_call(&s->reads[i][round], n));
        }
        if (round == ROUNDS / 6) {
            change(s);
        }
        world_run_for(s->world, WORLD_MS);
    }
    buf_deinit(&body);
    world_run_for(s->world, 250 * WORLD_MS);
    for (size_t i = first; i < 3; i++) {
        EXPECT(s->writes[i][ROUNDS / 3].answered); /* it has waited for no timeout */
    }
    for (size_t i = first; i < 3; i++) {
        for (size_t round = 0; round < ROUNDS; round++) {
            await_call(s, &s->writes[i][round]);
            await_call(s, &s->reads[i][round]);
            REQUIRE_OK(s->writes[i][round].code);
            REQUIRE_OK(s->reads[i][round].code);
            REQUIRE(round == 0 || s->writes[i][round].index > s->writes[i][round - 1].index);
        }
    }
}

static void transfer(struct stage *s)
{
    member_transfer(s->nodes[0]->member, s->nodes[1]->name, begin_call(&s->transfer, s->nodes[0]));
}

static void stop_leader(struct stage *s)
{
    member_stop(s->nodes[0]->member, s->world->now_us / WORLD_MS + 30000);
}

TEST(transfers, writes_and_reads_on_all_nodes_succeed_in_order)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        test_context("seed %u", (unsigned)seed);
        struct stage *s = open_stage(seed);
        play_load(s, 0, transfer);
        EXPECT(leader(s->world) == s->nodes[1]);
        close_stage(s);
    }
}

TEST(transfers, a_leader_that_stops_fails_nothing_on_the_other_nodes_and_leaves_soon)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        test_context("seed %u", (unsigned)seed);
        struct stage *s = open_stage(seed);
        uint64_t incarnation = s->nodes[0]->incarnation;
        play_load(s, 1, stop_leader);
        world_run_for(s->world, 100 * WORLD_MS);
        EXPECT(!node_is_serving(s->nodes[0]) || s->nodes[0]->incarnation != incarnation);
        close_stage(s);
    }
}

TEST(transfers, a_transfer_that_nobody_takes_fails_no_write)
{
    struct stage *s = open_stage(1);
    pause_node(s->nodes[1], true);
    transfer(s);
    for (size_t i = 0; i < 3; i += 2) {
        member_propose(s->nodes[i]->member, &(struct command){.kind = COMMAND_OPEN_SESSION},
                       begin_call(&s->writes[i][0], s->nodes[i]));
    }
    for (size_t i = 0; i < 3; i += 2) {
        await_call(s, &s->writes[i][0]);
        EXPECT_OK(s->writes[i][0].code);
    }
    EXPECT_ERR(s->transfer.code, ERR_DEADLINE);
    close_stage(s);
}

/* All nodes create the same database, so the results differ. */
TEST(transfers, a_leader_whose_disk_hangs_answers_with_the_results_of_its_successor)
{
    struct stage *s = open_stage(1);
    struct buf body = {0};
    wire_put_str(&body, 1, "once");
    uint64_t applied = member_applied_index(s->nodes[0]->member);
    s->nodes[0]->lane_free_us[LANE_LOG] = s->world->now_us + 60 * WORLD_SECOND;
    for (size_t i = 0; i < 3; i++) {
        member_propose(s->nodes[i]->member,
                       &(struct command){.kind = COMMAND_CREATE_DATABASE, .body = buf_bytes(&body)},
                       begin_call(&s->writes[i][0], s->nodes[i]));
        world_run_for(s->world, 100 * WORLD_MS);
        EXPECT(!s->writes[i][0].answered);
    }
    transfer(s);
    world_run_for(s->world, 200 * WORLD_MS);
    EXPECT_UINT(member_applied_index(s->nodes[0]->member), applied);
    for (size_t i = 0; i < 3; i++) {
        REQUIRE(s->writes[i][0].answered);
        EXPECT_ERR(s->writes[i][0].code, i == 0 ? ERR_OK : ERR_EXISTS);
    }
    EXPECT_CONTAINS(s->writes[2][0].text, "once");
    buf_deinit(&body);
    close_stage(s);
}

/* --- transactions --- */

struct sessions {
    struct stage *stage;
    struct sql_trial trial;
    struct connection *at[3];
};

static const char *await_state(struct sessions *s, size_t node)
{
    for (uint64_t since_us = s->stage->world->now_us; connection_is_busy(s->at[node]);) {
        run_step(s->stage->world, since_us, WORLD_MS);
    }
    return connection_result(s->at[node])->state;
}

static void run_sql(struct sessions *s, size_t node, const char *text, const char *state)
{
    connection_send(s->at[node], text);
    if (strcmp(await_state(s, node), state) != 0) {
        world_fail(s->stage->world, "%s: expected '%s', got '%s' %s", text, state,
                   await_state(s, node), connection_result(s->at[node])->message);
    }
}

static void open_sessions(struct sessions *s, unsigned weaken)
{
    *s = (struct sessions){.stage = open_stage(1), .trial.weaken = weaken};
    /* A node that needs a snapshot would wait for the views of the sessions. */
    s->stage->world->log_keep = 0;
    for (size_t i = 0; i < 3; i++) {
        restart_node(s->stage->nodes[i]);
    }
    wait_for_rest(s->stage->world);
    s->stage->nodes[0] = wait_for_leader(s->stage->world, &s->stage->nodes[1]);
    for (size_t i = 0; i < 3; i++) {
        s->at[i] = connection_open(s->stage->world, &s->trial);
        connection_connect(s->at[i], s->stage->nodes[i], "0");
        (void)await_state(s, i);
    }
    run_sql(s, 0, "SET CLUSTER SETTING ts.wal.checkpoint_interval = '1h'", "");
    run_sql(s, 0, "CREATE TABLE a (id int PRIMARY KEY, v int); INSERT INTO a VALUES (1, 0)", "");
}

static void close_sessions(struct sessions *s)
{
    for (size_t i = 0; i < 3; i++) {
        node_crash(s->stage->nodes[i], false);
    }
    for (size_t i = 0; i < 3; i++) {
        connection_close(s->at[i]);
    }
    close_stage(s->stage);
}

TEST(transfers, a_validation_keeps_its_table_closed_and_commits)
{
    struct sessions s;
    open_sessions(&s, 0);
    run_sql(&s, 0, "BEGIN; ALTER TABLE a ADD CHECK (v < 5)", "");
    connection_send(s.at[2], "INSERT INTO a VALUES (2, 9)");
    transfer(s.stage);
    world_run_for(s.stage->world, 5 * WORLD_SECOND);
    EXPECT(leader(s.stage->world) == s.stage->nodes[1]);
    run_sql(&s, 0, "COMMIT", "");
    EXPECT_STR(await_state(&s, 2), "23514");
    close_sessions(&s);
}

static void copy_a_row_that_was_locked(const struct world_options *options)
{
    struct sessions s;
    open_sessions(&s, options->weaken_sql);
    run_sql(&s, 1, "BEGIN; INSERT INTO a SELECT 2, v FROM a FOR UPDATE", "");
    pause_node(s.stage->nodes[1], true);
    run_sql(&s, 2, "UPDATE a SET v = 1 WHERE id = 1", "");
    pause_node(s.stage->nodes[1], false);
    run_sql(&s, 1, "COMMIT", "40001");
    close_sessions(&s);
}

TEST(transfers, l11_a_lost_row_lock_is_not_taken_again)
{
    struct world_options options = {0};
    char text[TEXT_SIZE];
    EXPECT_STR(dies(copy_a_row_that_was_locked, &options, text) ? text : "", "");
    if (MEMBER_CAN_WEAKEN != 0) {
        options.weaken_sql = SQL_WEAKEN_RETAKING;
        EXPECT(dies(copy_a_row_that_was_locked, &options, text));
        EXPECT_CONTAINS(text, "COMMIT: expected '40001', got ''");
    }
}

TEST(transfers, a_transaction_on_a_lagging_node_fails_and_frees_its_row)
{
    struct sessions s;
    open_sessions(&s, 0);
    struct node *slow = s.stage->nodes[1];
    run_sql(&s, 1, "BEGIN; UPDATE a SET v = 1 WHERE id = 1", "");
    slow->lane_free_us[LANE_LOG] = s.stage->world->now_us + 60 * WORLD_SECOND;
    run_sql(&s, 0, "INSERT INTO a VALUES (2, 0)", "");
    connection_send(s.at[1], "SELECT count(*) FROM a");
    connection_send(s.at[2], "UPDATE a SET v = 2 WHERE id = 1");
    world_run_for(s.stage->world, 100 * WORLD_MS);
    EXPECT(connection_is_busy(s.at[1]) && connection_is_busy(s.at[2]));
    member_reads_fail_impatient(slow->member, "this node lags");
    world_run_for(s.stage->world, 100 * WORLD_MS);
    REQUIRE(!connection_is_busy(s.at[1]) && !connection_is_busy(s.at[2]));
    EXPECT_STR(await_state(&s, 1), "40001");
    EXPECT_STR(await_state(&s, 2), "");
    close_sessions(&s);
}

static void insert_across_a_truncation(const char *truncation, const char *state)
{
    struct sessions s;
    open_sessions(&s, 0);
    run_sql(&s, 0, "CREATE TABLE t (id serial PRIMARY KEY, v text)", "");
    run_sql(&s, 0, "CREATE TABLE u (id int GENERATED ALWAYS AS IDENTITY, v text)", "");
    run_sql(&s, 0, "CREATE TABLE o (id int); CREATE SEQUENCE own OWNED BY o.id", "");
    run_sql(&s, 0, "INSERT INTO t (v) VALUES ('a'), ('b')", "");
    run_sql(&s, 1,
            "BEGIN; INSERT INTO t (v) VALUES ('c'); INSERT INTO u (v) VALUES ('c'); "
            "INSERT INTO o VALUES (nextval('own'))",
            "");
    pause_node(s.stage->nodes[1], true);
    run_sql(&s, 2, truncation, "");
    pause_node(s.stage->nodes[1], false);
    connection_send(s.at[1], "COMMIT");
    EXPECT_STR(await_state(&s, 1), state);
    close_sessions(&s);
}

TEST(transfers, l11_an_insert_does_not_outlast_the_restart_of_its_sequence)
{
    insert_across_a_truncation("TRUNCATE t RESTART IDENTITY", "40001");
    insert_across_a_truncation("TRUNCATE u RESTART IDENTITY", "40001");
    insert_across_a_truncation("TRUNCATE o RESTART IDENTITY", "40001");
    insert_across_a_truncation("TRUNCATE t, u, o", "");
}

/* --- slow disks --- */

static void slow_down(struct node *n, uint64_t sync_ms)
{
    n->sync_us = sync_ms * WORLD_MS;
    n->sync_until_us = UINT64_MAX / 2;
}

static void lock_on_each_node(struct sessions *s)
{
    static const char *const locks[] = {"SELECT 1 FROM pg_advisory_lock(1)",
                                        "SELECT 1 FROM pg_advisory_lock(2)",
                                        "SELECT 1 FROM pg_advisory_lock(3)"};
    for (size_t i = 0; i < 3; i++) {
        run_sql(s, i, locks[i], "");
    }
}

static void expect_leases(struct sessions *s)
{
    world_run_for(s->stage->world, 10 * WORLD_SECOND);
    for (size_t i = 0; i < 3; i++) {
        struct lock_client_stats stats = member_lock_stats(s->stage->nodes[i]->member).client;
        EXPECT(stats.lease != 0);
        EXPECT_UINT(stats.leases_lost, 0);
    }
}

static uint64_t term_now(const struct stage *s)
{
    return member_status(s->nodes[0]->member).replica.term;
}

/* Repeats the request as the command does. */
static void transfer_to_next(struct stage *s)
{
    s->nodes[0] = wait_for_leader(s->world, &s->nodes[1]);
    uint64_t since_us = s->world->now_us;
    for (transfer(s); s->transfer.answered && s->transfer.code == ERR_UNAVAILABLE; transfer(s)) {
        run_step(s->world, since_us, 100 * WORLD_MS);
    }
}

/* An UPDATE starts a checkpoint. */
static void transfer_on_slow_disks(uint64_t sync_ms, const char *write)
{
    struct sessions s;
    open_sessions(&s, 0);
    for (size_t i = 0; i < 3; i++) {
        slow_down(s.stage->nodes[i], sync_ms);
    }
    lock_on_each_node(&s);
    for (uint64_t i = 0; i < 4; i++) {
        test_context("syncs of %u ms, %s, transfer %u", (unsigned)sync_ms, write, (unsigned)i);
        uint64_t term = term_now(s.stage);
        run_sql(&s, 0, write, "");
        world_run_for(s.stage->world, i * sync_ms / 2 * WORLD_MS);
        transfer_to_next(s.stage);
        expect_leases(&s);
        bool is_refused = s.stage->transfer.code == ERR_STATE && sync_ms > 250;
        EXPECT_STR(is_refused ? "" : s.stage->transfer.text, "");
        EXPECT(leader(s.stage->world) == s.stage->nodes[is_refused ? 0 : 1]);
        EXPECT_UINT(term_now(s.stage), term + (is_refused ? 0 : 1));
    }
    close_sessions(&s);
}

static const char insert_row[] = "INSERT INTO a SELECT max(id) + 1, 0 FROM a";

TEST(transfers, on_slow_disks_a_transfer_takes_one_term_and_keeps_all_locks)
{
    for (uint64_t sync_ms = 100; sync_ms <= 500; sync_ms += 50) {
        transfer_on_slow_disks(sync_ms, insert_row);
    }
}

TEST(transfers, on_slow_disks_a_transfer_waits_for_a_checkpoint)
{
    transfer_on_slow_disks(100, "UPDATE a SET v = v + 1");
    transfer_on_slow_disks(250, "UPDATE a SET v = v + 1");
}

static void lock_on_very_slow_disks(struct sessions *s)
{
    open_sessions(s, 0);
    lock_on_each_node(s);
    for (size_t i = 0; i < 3; i++) {
        slow_down(s->stage->nodes[i], 1000);
    }
    run_sql(s, 0, insert_row, "");
    run_sql(s, 0, insert_row, "");
}

TEST(transfers, x4_a_transfer_that_would_outlast_the_leases_is_refused)
{
    struct sessions s;
    lock_on_very_slow_disks(&s);
    transfer(s.stage);
    EXPECT_ERR(s.stage->transfer.code, ERR_STATE);
    EXPECT_CONTAINS(s.stage->transfer.text, "raise raft.election_timeout");
    expect_leases(&s);
    run_sql(&s, 0, "SET CLUSTER SETTING raft.election_timeout = '3s'", "");
    world_run_for(s.stage->world, 10 * WORLD_SECOND);
    transfer(s.stage);
    expect_leases(&s);
    EXPECT_OK(s.stage->transfer.code);
    EXPECT(leader(s.stage->world) == s.stage->nodes[1]);
    close_sessions(&s);
    if (MEMBER_CAN_WEAKEN != 0) {
        lock_on_very_slow_disks(&s);
        s.stage->nodes[0]->member->handover.weaken = HANDOVER_WEAKEN_REFUSAL;
        transfer(s.stage);
        world_run_for(s.stage->world, 10 * WORLD_SECOND);
        EXPECT_UINT(member_lock_stats(s.stage->nodes[2]->member).client.leases_lost, 1);
        close_sessions(&s);
    }
}

TEST(transfers, a_lease_lasts_as_long_as_a_handover)
{
    struct sessions s;
    open_sessions(&s, 0);
    lock_on_each_node(&s);
    const struct member *holder = s.stage->nodes[1]->member;
    pause_node(s.stage->nodes[0], true);
    pause_node(s.stage->nodes[2], true);
    world_run_for(s.stage->world, 2700 * WORLD_MS);
    EXPECT(member_lock_stats(holder).client.lease != 0);
    world_run_for(s.stage->world, 400 * WORLD_MS);
    EXPECT_UINT(member_lock_stats(holder).client.lease, 0);
    close_sessions(&s);
}
