/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes that are far apart: the rules that save round trips, and transfers over slow links. */
#include <string.h>

#include "node/member/member_weaken.h"
#include "sim/connection.h"
#include "sim/test/child_run.h"
#include "sim/test/scene_case.h"

enum { LAG_MS = 300, ROUND_TRIP_MS = 200 };

struct stage {
    struct world *world;
    struct sql_trial trial;
    struct node *nodes[3];   /* the first leader first */
    struct connection *near; /* at nodes[0] */
    struct connection *far;  /* at nodes[1] */
};

static void await(struct stage *s, struct connection *c, const char *state)
{
    for (uint64_t since_us = s->world->now_us; connection_is_busy(c);) {
        run_step(s->world, since_us, WORLD_MS);
    }
    const struct connection_result *r = connection_result(c);
    if (strcmp(r->state, state) != 0) {
        world_fail(s->world, "expected '%s', got '%s' %s", state, r->state, r->message);
    }
}

/* Returns the milliseconds that the text took. */
static uint64_t run(struct stage *s, struct connection *c, const char *text, const char *state)
{
    uint64_t since_us = s->world->now_us;
    connection_send(c, text);
    await(s, c, state);
    return (s->world->now_us - since_us) / WORLD_MS;
}

static void expect_sum(struct stage *s, int64_t sum)
{
    (void)run(s, s->far, "SELECT sum(v) FROM a", "");
    if (connection_result(s->far)->rows[0].values[0] != sum) {
        world_fail(s->world, "an update is lost");
    }
}

static struct connection *connect_to(struct stage *s, struct node *n)
{
    struct connection *c = connection_open(s->world, &s->trial);
    connection_connect(c, n, "0");
    await(s, c, "");
    return c;
}

static void open_stage(struct stage *s, const struct world_options *options)
{
    *s = (struct stage){.world = open_scene(options), .trial.weaken = options->weaken_sql};
    stop_clients(s->world);
    s->world->part_size = 6000; /* so that a small commit is one message */
    for (size_t i = 0; i < s->world->node_count; i++) {
        restart_node(&s->world->nodes[i]);
    }
    wait_for_rest(s->world);
    s->nodes[0] = wait_for_leader(s->world, &s->nodes[1]);
    s->near = connect_to(s, s->nodes[0]);
    s->far = connect_to(s, s->nodes[1]);
    (void)run(s, s->near, "SET CLUSTER SETTING ts.wal.checkpoint_interval = '1h'", "");
    (void)run(s, s->near, "CREATE TABLE a (id int PRIMARY KEY, v int CHECK (v >= 0))", "");
    (void)run(s, s->near, "CREATE TABLE b (ts timestamptz PRIMARY KEY, v float8)", "");
    (void)run(s, s->near, "INSERT INTO a VALUES (1, 0), (2, 0)", "");
    (void)run(s, s->far, "INSERT INTO a VALUES (3, 0)", "");
    wait_for_rest(s->world);
}

static void close_stage(struct stage *s)
{
    for (size_t i = 0; i < s->world->node_count; i++) {
        node_crash(&s->world->nodes[i], false);
    }
    connection_close(s->near);
    connection_close(s->far);
    world_destroy(s->world);
}

static const struct world_options usual = {
    .versions = WORLD_NEWEST, .seed = 1, .fixed_sizes = true};

static void expect_rule(void (*scene)(const struct world_options *options), unsigned weaken,
                        unsigned weaken_sql, const char *violation)
{
    struct world_options options = usual;
    char text[TEXT_SIZE];
    EXPECT_STR(dies(scene, &options, text) ? text : "no violation", "no violation");
    if (MEMBER_CAN_WEAKEN != 0) {
        options.weaken = weaken;
        options.weaken_sql = weaken_sql;
        EXPECT(dies(scene, &options, text));
        EXPECT_CONTAINS(text, violation);
    }
}

/* --- a lagging follower --- */

/* The leader acknowledges a change that the follower's disk holds up. Returns its index. */
static uint64_t change_ahead(struct stage *s, const char *text)
{
    wait_for_rest(s->world);
    s->nodes[1]->lane_free_us[LANE_LOG] = s->world->now_us + LAG_MS * WORLD_MS;
    (void)run(s, s->near, text, "");
    uint64_t index = connection_result(s->near)->commit_index;
    CHECK(member_applied_index(s->nodes[1]->member) < index);
    return index;
}

static void update_after_a_write_without_locks(const struct world_options *options)
{
    struct stage s;
    open_stage(&s, options);
    uint64_t index = change_ahead(&s, "INSERT INTO b VALUES (now(), 1)");
    (void)run(&s, s.far, "BEGIN; UPDATE a SET v = 1 WHERE id = 1", "");
    if (member_applied_index(s.nodes[1]->member) < index) {
        world_fail(s.world, "the snapshot lacks an acknowledged write");
    }
    close_stage(&s);
}

static void update_a_changed_row(const struct world_options *options)
{
    struct stage s;
    open_stage(&s, options);
    (void)change_ahead(&s, "UPDATE a SET v = 10 WHERE id = 1");
    (void)run(&s, s.far, "BEGIN; UPDATE a SET v = v + 1 WHERE id = 1; COMMIT", "");
    expect_sum(&s, 11);
    close_stage(&s);
}

TEST(distance, l7_a_grant_brings_a_lagging_follower_up_to_date)
{
    expect_rule(update_after_a_write_without_locks, WEAKEN_GRANTS, 0, "lacks an acknowledged");
    expect_rule(update_a_changed_row, 0, SQL_WEAKEN_GRANTS, "got '40001'");
}

TEST(distance, l7_a_statement_sees_all_that_it_reads)
{
    static const struct {
        const char *ahead;
        const char *statement;
        int64_t sum;
    } cases[] = {
        {"INSERT INTO a VALUES (4, 0)", "UPDATE a SET v = 1 WHERE v = 0", 4},
        {"INSERT INTO a VALUES (5, 0)", "UPDATE a SET v = 2 WHERE id = 1 OR id = 5", 7},
        {"INSERT INTO a VALUES (6, 9)", "UPDATE a SET v = (SELECT max(v) FROM a) WHERE id = 1", 23},
        {"DELETE FROM a WHERE id = 6", "DELETE FROM a WHERE id = 1 AND 6 IN (SELECT id FROM a)",
         14},
        {"UPDATE a SET id = 7 WHERE id = 1; INSERT INTO a VALUES (1, 5)",
         "DELETE FROM a WHERE id = 1", 14},
        {"ALTER TABLE a RENAME TO old; CREATE TABLE a AS SELECT 2 AS id, 0 AS v FROM old",
         "UPDATE a SET v = 1 WHERE id = 2", 5},
    };
    struct stage s;
    open_stage(&s, &usual);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        (void)change_ahead(&s, cases[i].ahead);
        (void)run(&s, s.far, cases[i].statement, "");
        (void)run(&s, s.far, "SELECT sum(v) FROM a", "");
        EXPECT_INT(connection_result(s.far)->rows[0].values[0], cases[i].sum);
    }
    close_stage(&s);
}

static void update_a_new_row(const struct world_options *options)
{
    struct stage s;
    open_stage(&s, options);
    (void)change_ahead(&s, "INSERT INTO a VALUES (4, 0)");
    (void)run(&s, s.far, "UPDATE a SET v = 1 WHERE id = 4", "");
    expect_sum(&s, 1);
    close_stage(&s);
}

static void withdraw_a_new_deposit(const struct world_options *options)
{
    struct stage s;
    open_stage(&s, options);
    (void)change_ahead(&s, "UPDATE a SET v = 10 WHERE id = 1");
    (void)run(&s, s.far, "UPDATE a SET v = v - 7 WHERE id = 1", "");
    (void)run(&s, s.far, "UPDATE a SET v = v - 7 WHERE id = 1", "23514");
    expect_sum(&s, 3);
    close_stage(&s);
}

TEST(distance, l8_a_lagging_follower_confirms_an_absent_row_and_an_error)
{
    expect_rule(update_a_new_row, 0, SQL_WEAKEN_CONFIRMATION, "an update is lost");
    expect_rule(withdraw_a_new_deposit, 0, SQL_WEAKEN_CONFIRMATION, "got '23514'");
}

/* --- a deposed leader --- */

/* A new leader acknowledges 'text', while the old one is cut off and has not noticed. */
static void depose(struct stage *s, const char *text)
{
    struct world *w = s->world;
    unsigned groups[WORLD_NODES_MAX] = {0};
    (void)run(s, s->near, "SET CLUSTER SETTING raft.election_timeout = '5s'", "");
    wait_for_rest(w);
    groups[s->nodes[0]->number] = 1;
    fake_net_partition(w->net, groups, w->now_us);
    world_run_for(w, 5 * WORLD_MS);
    for (size_t i = 1; i < 3; i++) {
        member_time(s->nodes[i]->member, w->now_us / WORLD_MS);
        member_peer_dead(s->nodes[i]->member, member_status(s->nodes[0]->member).replica.leader);
    }
    world_run_for(w, 300 * WORLD_MS);
    (void)run(s, s->far, text, "");
    CHECK(member_status(s->nodes[0]->member).replica.role == REPLICA_LEADER);
}

static void run_while_healing(struct stage *s, const char *text, const char *state)
{
    connection_send(s->near, text);
    world_run_for(s->world, 100 * WORLD_MS);
    fake_net_heal(s->world->net, s->world->now_us);
    await(s, s->near, state);
}

static void update_a_row_of_the_new_leader(const struct world_options *options)
{
    struct stage s;
    open_stage(&s, options);
    depose(&s, "INSERT INTO a VALUES (4, 0)");
    run_while_healing(&s, "UPDATE a SET v = 1 WHERE id = 4", "");
    expect_sum(&s, 1);
    close_stage(&s);
}

TEST(distance, l8_a_deposed_leader_confirms_an_absent_row)
{
    expect_rule(update_a_row_of_the_new_leader, 0, SQL_WEAKEN_CONFIRMATION, "an update is lost");
}

TEST(distance, l8_a_deposed_leader_returns_no_old_row)
{
    struct stage s;
    open_stage(&s, &usual);
    depose(&s, "UPDATE a SET v = 10 WHERE id = 1");
    run_while_healing(&s, "BEGIN; UPDATE a SET v = v + 1 WHERE id = 1 RETURNING v", "");
    EXPECT_INT(connection_result(s.near)->rows[0].values[0], 11);
    close_stage(&s);
}

TEST(distance, l8_a_deposed_leader_cannot_commit_and_says_what_to_do)
{
    struct stage s;
    open_stage(&s, &usual);
    depose(&s, "UPDATE a SET v = 10 WHERE id = 1");
    (void)run(&s, s.near, "BEGIN; UPDATE a SET v = v + 1 WHERE id = 1", "");
    run_while_healing(&s, "COMMIT", "40001");
    EXPECT_CONTAINS(connection_result(s.near)->message, "did not reach it in time");
    EXPECT_CONTAINS(connection_result(s.near)->message, "repeat the transaction");
    expect_sum(&s, 10);
    close_stage(&s);
}

/* --- round trips and transfers, in simulated time --- */

static void shape_links(struct stage *s, uint64_t round_trip_ms, uint64_t bytes_per_second)
{
    fake_net_set_options(s->world->net,
                         &(struct fake_net_options){.fifo = true,
                                                    .delay_min_us = round_trip_ms * WORLD_MS / 2,
                                                    .delay_max_us = round_trip_ms * WORLD_MS / 2,
                                                    .bytes_per_second = bytes_per_second,
                                                    .connect_timeout_us = WORLD_SECOND,
                                                    .break_us = WORLD_SECOND});
}

TEST(distance, a_small_transaction_takes_two_round_trips_or_eight_on_a_follower)
{
    const char *text =
        "BEGIN; UPDATE a SET v = 1 WHERE id = 1; UPDATE a SET v = 1 WHERE id = 2;"
        "UPDATE a SET v = 1 WHERE id = 3; SELECT v FROM a WHERE id = 1;"
        "INSERT INTO a VALUES (extract(epoch FROM now())::bigint % 1000 + 9, 0); COMMIT";
    struct stage s;
    open_stage(&s, &usual);
    shape_links(&s, ROUND_TRIP_MS, 0);
    wait_for_rest(s.world);
    EXPECT_UINT(run(&s, s.near, text, "") / ROUND_TRIP_MS, 2);
    wait_for_rest(s.world);
    EXPECT_UINT(run(&s, s.far, text, "") / ROUND_TRIP_MS, 8);
    close_stage(&s);
}

TEST(distance, an_entry_that_takes_seconds_is_sent_once_and_causes_no_election)
{
    struct stage s;
    open_stage(&s, &usual);
    uint64_t term = member_status(s.nodes[0]->member).replica.term;
    shape_links(&s, 30, 5000);
    uint64_t ms =
        run(&s, s.near,
            "INSERT INTO b SELECT to_timestamp(i), random() FROM generate_series(1, 1000) i", "");
    EXPECT(ms > 1500);
    EXPECT(run(&s, s.near, "INSERT INTO b VALUES (now(), 0)", "") < 1000);
    for (size_t i = 0; i < 3; i++) {
        EXPECT_UINT(member_status(s.nodes[i]->member).replica.term, term);
    }
    close_stage(&s);
}
