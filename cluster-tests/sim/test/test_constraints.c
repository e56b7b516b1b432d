/* SPDX-License-Identifier: Apache-2.0 */
/* A scene for each safety rule of tables with constraints. It passes, and with the rule disabled the
 * shop's check of every state finds the violation. The sessions lock no rows and no keys. */
#include <stdio.h>
#include <string.h>

#include "node/member/member_weaken.h"
#include "sim/shop_internal.h"
#include "sim/test/child_run.h"
#include "sim/test/scene_case.h"

struct stage {
    struct world *world;
    struct node *nodes[3]; /* the leader first */
    struct connection *a;  /* at nodes[1] */
    struct connection *b;  /* at the leader */
};

static const struct connection_result *await(struct stage *s, struct connection *c,
                                             const char *state)
{
    for (uint64_t since_us = s->world->now_us; connection_is_busy(c);) {
        run_step(s->world, since_us, WORLD_MS);
    }
    const struct connection_result *r = connection_result(c);
    if (strcmp(r->state, state) != 0) {
        wait_for_rest(s->world); /* the check of the states speaks first */
        world_fail(s->world, "expected \"%s\", got \"%s\" %s", state, r->state, r->message);
    }
    return r;
}

static void run(struct stage *s, struct connection *c, const char *text, const char *state)
{
    connection_send(c, text);
    (void)await(s, c, state);
}

static void connect_to(struct stage *s, struct connection *c, struct node *n)
{
    connection_connect(c, n, "0");
    (void)await(s, c, "");
}

/* The statement has passed its checks, and its commit has not left the session. */
static void hold(struct stage *s, struct connection *c, const char *text)
{
    connection_hold_commits(c, UINT64_MAX);
    connection_send(c, text);
    for (uint64_t since_us = s->world->now_us; !connection_is_held(c);) {
        run_step(s->world, since_us, WORLD_MS);
    }
}

static void release(struct stage *s, struct connection *c, const char *state)
{
    connection_hold_commits(c, 0);
    (void)await(s, c, state);
}

static struct stage open_stage(const struct world_options *options)
{
    struct stage s = {.world = open_scene(options)};
    struct shop *shop = s.world->shop;
    stop_clients(s.world);
    shop->trial.skips_fine_locks = true;
    s.nodes[0] = wait_for_leader(s.world, &s.nodes[1]);
    s.a = connection_open(s.world, &shop->trial);
    s.b = connection_open(s.world, &shop->trial);
    connect_to(&s, s.a, s.nodes[1]);
    connect_to(&s, s.b, s.nodes[0]);
    run(&s, s.b, "SET CLUSTER SETTING ts.wal.checkpoint_interval = '1h'", "");
    run(&s, s.b, "SET CLUSTER SETTING ts.checkpoint.keep = 0",
        ""); /* only scenes take checkpoints */
    for (size_t i = 0; shop_setup_statement(i) != NULL; i++) {
        run(&s, s.b, shop_setup_statement(i), "");
    }
    shop_begin_checks(shop);
    wait_for_rest(s.world);
    return s;
}

static void close_stage(struct stage *s)
{
    wait_for_rest(s->world);
    shop_check_end(s->world);
    check_end(s->world);
    for (size_t i = 0; i < s->world->node_count; i++) {
        node_crash(&s->world->nodes[i], false);
    }
    connection_close(s->a);
    connection_close(s->b);
    world_destroy(s->world);
}

static void expect_rule(void (*scene)(const struct world_options *options), const char *rule,
                        const char *violation)
{
    if (MEMBER_CAN_WEAKEN == 0) {
        test_skip("a release build cannot switch off locks or rules");
        return;
    }
    struct world_options options = {.versions = WORLD_NEWEST, .seed = 1, .tables = true};
    scene(&options);
    char text[TEXT_SIZE];
    options.weaken_state = world_weaken_state_named(rule);
    options.weaken_sql = world_weaken_sql_named(rule);
    EXPECT(dies(scene, &options, text));
    EXPECT_CONTAINS(text, violation);
}

/* --- reservations --- */

static void insert_one_key_twice(const struct world_options *options)
{
    struct stage s = open_stage(options);
    run(&s, s.a, "BEGIN; INSERT INTO parents VALUES (1, 1, 1)", "");
    run(&s, s.b, "INSERT INTO parents VALUES (2, 1, 2)", "");
    run(&s, s.a, "COMMIT", "23505");
    CHECK(s.world->shop_counts.contested == 1);
    close_stage(&s);
}

static void delete_the_parent_of_a_new_child(const struct world_options *options)
{
    struct stage s = open_stage(options);
    run(&s, s.b, "INSERT INTO parents VALUES (1, 1, 1)", "");
    run(&s, s.a, "BEGIN; INSERT INTO children VALUES (2, 1, 0)", "");
    run(&s, s.b, "DELETE FROM parents", "");
    run(&s, s.a, "COMMIT", "23503");
    close_stage(&s);
}

TEST(constraints, t1_a_commit_reserves_its_keys)
{
    expect_rule(insert_one_key_twice, "claims", "a duplicate primary key");
    expect_rule(delete_the_parent_of_a_new_child, "claims", "a child without its parent");
}

/* The query moves the snapshot past the checkpoint, while the check stays before it. */
static void insert_one_key_around_a_checkpoint(const struct world_options *options)
{
    struct stage s = open_stage(options);
    run(&s, s.a, "BEGIN; INSERT INTO parents VALUES (1, 1, 1)", "");
    run(&s, s.b, "INSERT INTO parents VALUES (2, 1, 2)", "");
    run(&s, s.b, "CHECKPOINT", "");
    run(&s, s.a, "SELECT n FROM tally", "");
    run(&s, s.a, "COMMIT", "23505");
    CHECK(s.world->shop_counts.outdated == 1);
    close_stage(&s);
}

TEST(constraints, t2_a_check_from_before_the_checkpoint_is_refused)
{
    expect_rule(insert_one_key_around_a_checkpoint, "old-checks", "a duplicate primary key");
}

TEST(constraints, t3_a_refused_commit_repeats_its_checks)
{
    expect_rule(insert_one_key_twice, "rechecks", "a duplicate primary key");
}

/* --- definitions --- */

static const char orphan[] = "INSERT INTO readings VALUES (to_timestamp(1), 1, 1, 5, 1)";
static const char add_key[] =
    "ALTER TABLE readings ADD CONSTRAINT reading_key FOREIGN KEY (parent) REFERENCES parents";

/* With a constraint, the table's writes name its version. They still take no locks. */
static struct stage hold_an_orphan(const struct world_options *options)
{
    struct stage s = open_stage(options);
    run(&s, s.b, "ALTER TABLE readings ADD CHECK (v > 0)", "");
    wait_for_rest(s.world);
    hold(&s, s.a, orphan);
    return s;
}

static void delay_a_row_past_a_new_key(const struct world_options *options)
{
    struct stage s = hold_an_orphan(options);
    run(&s, s.b, add_key, "");
    release(&s, s.a, "23503");
    close_stage(&s);
}

TEST(constraints, t4_a_step_names_the_version_of_its_table)
{
    expect_rule(delay_a_row_past_a_new_key, "table-versions", "a reading without its parent");
}

static void write_during_a_validation(const struct world_options *options)
{
    struct stage s = hold_an_orphan(options);
    run(&s, s.b, "BEGIN", "");
    run(&s, s.b, add_key, "");
    connection_hold_commits(s.a, 0);
    world_run_for(s.world, 200 * WORLD_MS);
    run(&s, s.b, "COMMIT", "");
    (void)await(&s, s.a, "23503");
    close_stage(&s);
}

TEST(constraints, t5_a_validation_closes_its_tables)
{
    expect_rule(write_during_a_validation, "closures", "a reading without its parent");
}

/* Of the followers. A leader with a full disk would hand over, which ends all leases. */
static void set_disks_full(struct stage *s, bool full)
{
    for (size_t i = 1; i < 3; i++) {
        struct node *n = s->nodes[i];
        fake_disk_set_capacity(n->disk, full ? fake_disk_used(n->disk) + WORLD_SEGMENT_SIZE : 0);
        for (uint64_t since_us = s->world->now_us; member_status(n->member).disk_full != full;) {
            run_step(s->world, since_us, 100 * WORLD_MS);
        }
    }
    wait_for_rest(s->world);
}

/* The node keeps its lease for as long as it runs, so the session must give it up. */
TEST(constraints, a_rollback_that_cannot_reopen_a_table_ends_the_lease)
{
    struct stage s =
        open_stage(&(struct world_options){.versions = WORLD_NEWEST, .seed = 1, .tables = true});
    const struct shop *shop = s.world->shop;
    run(&s, s.a, "BEGIN", "");
    run(&s, s.a, add_key, "");
    set_disks_full(&s, true);
    EXPECT(shop->states[shop->state_count - 1].has_closed);
    run(&s, s.b, "INSERT INTO journal VALUES (1)", "53100");
    run(&s, s.a, "ROLLBACK", "");
    set_disks_full(&s, false);
    EXPECT(!shop->states[shop->state_count - 1].has_closed);
    close_stage(&s);
}

TEST(constraints, a_follower_reopens_a_table_whose_closure_it_has_not_applied)
{
    struct stage s =
        open_stage(&(struct world_options){.versions = WORLD_NEWEST, .seed = 1, .tables = true});
    struct world *w = s.world;
    const struct shop *shop = w->shop;
    run(&s, s.a, "SET statement_timeout = 300", "");
    connection_send(s.a, "ALTER TABLE readings ADD CHECK (v > 0)");
    for (uint64_t since_us = w->now_us; !shop->states[shop->state_count - 1].has_closed;) {
        run_step(w, since_us, 20);
    }
    EXPECT(member_applied_index(s.nodes[1]->member) < shop->states[shop->state_count - 1].index);
    s.nodes[1]->lane_free_us[LANE_APPLY] = w->now_us + WORLD_SECOND;
    (void)await(&s, s.a, "57014");
    wait_for_rest(w);
    EXPECT(!shop->states[shop->state_count - 1].has_closed);
    close_stage(&s);
}

/* --- checkpoints --- */

static void restart_while_a_table_is_closed(const struct world_options *options)
{
    struct stage s = open_stage(options);
    run(&s, s.b, "BEGIN", "");
    run(&s, s.b, add_key, "");
    connection_disconnect(s.a);
    (void)await(&s, s.a, "");
    connect_to(&s, s.a, s.nodes[2]);
    run(&s, s.a, "CHECKPOINT", "");
    wait_for_rest(s.world); /* the statement waits only for the leader's checkpoint */
    restart_node(s.nodes[2]);
    wait_for_rest(s.world);
    run(&s, s.b, "COMMIT", "");
    close_stage(&s);
}

static void restart_between_two_draws(const struct world_options *options)
{
    struct stage s = open_stage(options);
    run(&s, s.a, "INSERT INTO parents VALUES (1, 1, 1); INSERT INTO children VALUES (2, 1, 0)", "");
    run(&s, s.a, "CHECKPOINT", "");
    wait_for_rest(s.world);
    for (size_t i = 0; i < 3; i++) {
        restart_node(s.nodes[i]);
    }
    wait_for_rest(s.world);
    connect_to(&s, s.a, s.nodes[1]);
    run(&s, s.a, "INSERT INTO children VALUES (3, 1, 0)", "");
    close_stage(&s);
}

TEST(constraints, t6_closures_and_counters_are_in_the_checkpoint)
{
    expect_rule(restart_while_a_table_is_closed, "stored-closures", "shows other tables");
    expect_rule(restart_between_two_draws, "stored-counters", "sequence value 1 is used twice");
}

/* --- rules of locks and indexes, as SQL meets them --- */

static void pause_the_holder_of_a_lock(const struct world_options *options)
{
    struct stage s = open_stage(options);
    run(&s, s.a, "SELECT pg_advisory_lock(1)", "");
    hold(&s, s.a, "INSERT INTO journal SELECT 1, count(*) + 1 FROM journal");
    pause_node(s.nodes[1], true);
    run(&s, s.b, "SELECT pg_advisory_lock(1)", "");
    run(&s, s.b, "INSERT INTO journal SELECT 2, count(*) + 1 FROM journal", "");
    pause_node(s.nodes[1], false);
    wait_for_rest(s.world);
    release(&s, s.a, "40001");
    CHECK(!connection_is_connected(s.a));
    close_stage(&s);
}

TEST(constraints, l2_a_holder_cannot_commit_after_its_successor)
{
    expect_rule(pause_the_holder_of_a_lock, "fencing", "two holders of the advisory lock");
}

static void insert_a_key_that_an_update_has_taken(const struct world_options *options)
{
    struct stage s = open_stage(options);
    run(&s, s.a, "INSERT INTO parents VALUES (1, 1, 1)", "");
    run(&s, s.a, "INSERT INTO parents VALUES (2, 2, 1)", "23505"); /* builds the index */
    run(&s, s.b, "UPDATE parents SET code = 2", "");
    wait_for_rest(s.world);
    run(&s, s.a, "INSERT INTO parents VALUES (3, 3, 2)", "23505");
    close_stage(&s);
}

TEST(constraints, n1_an_index_learns_of_an_updated_key)
{
    expect_rule(insert_a_key_that_an_update_has_taken, "row-versions", "a duplicate unique key");
}

/* --- hypertables --- */

static struct stage stage_two_rows_of_one_time(const struct world_options *options)
{
    struct stage s = open_stage(options);
    run(&s, s.b, "CREATE TABLE h (time timestamptz NOT NULL, v int) WITH (tsdb.hypertable)", "");
    run(&s, s.b, "INSERT INTO h VALUES ('2026-01-01', 1), ('2026-01-01', 2)", "");
    wait_for_rest(s.world);
    return s;
}

static void require_sum(struct stage *s, int64_t sum, const char *violation)
{
    connection_send(s->a, "SELECT sum(v) FROM h");
    if (await(s, s->a, "")->rows[0].values[0] != sum) {
        world_fail(s->world, "%s", violation);
    }
}

static void update_one_row_of_a_time(const struct world_options *options)
{
    struct stage s = stage_two_rows_of_one_time(options);
    run(&s, s.a, "UPDATE h SET v = 10 WHERE v = 1", "");
    require_sum(&s, 10 + 2, "an old row has stayed");
    close_stage(&s);
}

TEST(constraints, k1_an_update_of_a_hypertable_marks_its_time)
{
    expect_rule(update_one_row_of_a_time, "time-marks", "an old row has stayed");
}

/* With the rule, the delete has a conflict and runs again. */
static void append_during_a_delete(const struct world_options *options)
{
    struct stage s = stage_two_rows_of_one_time(options);
    hold(&s, s.a, "DELETE FROM h WHERE v = 1");
    run(&s, s.b, "INSERT INTO h VALUES ('2026-01-01', 4)", "");
    release(&s, s.a, "");
    require_sum(&s, 2 + 4, "an acknowledged row is gone");
    close_stage(&s);
}

TEST(constraints, k2_a_change_of_a_hypertable_conflicts_with_an_append)
{
    expect_rule(append_during_a_delete, "time-conflicts", "an acknowledged row is gone");
}
