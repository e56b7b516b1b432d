/* SPDX-License-Identifier: Apache-2.0 */
/* Scenes with a lost tail: each of the rules A11 and A13 is needed, and the only loss that remains
 * is the one that A11 names. The random seeds have the same fault at any moment. */
#include "sim/lost_tail.h"

#include <string.h>

#include "base/check.h"
#include "node/member/member_weaken.h"
#include "raft/tail_doubt.h"
#include "sim/test/change_case.h"
#include "testkit/fake_disk_damage.h"

enum { TEXT_SIZE = 4096, POSITION_SIZE = 512 };

struct scene {
    unsigned weaken;
    bool power;
    bool keeps_log; /* as in production, so that no follower is sent a snapshot */
    uint64_t grace_ms;
    uint64_t leader_away_us; /* 0: the leader stays up */
};

/* The leader and one follower commit for 80 ms. The follower then loses all of it, and after a
 * power failure its position record does not know of it either. */
static void lose_tail(struct node *follower, bool power)
{
    struct world *w = follower->world;
    const struct wal *log = storage_wal(follower->storage, STORAGE_RAFT);
    uint8_t position[POSITION_SIZE];
    size_t size =
        fake_disk_peek(follower->disk, "/data/position.raft", 0, position, sizeof position);
    uint64_t lsn = wal_lsn_end(log);
    uint64_t acked = w->counts.acked_writes;
    world_run_for(w, 80 * WORLD_MS);
    CHECK(w->counts.acked_writes > acked);
    struct lost_tail loss = {LOST_TAIL_ZEROED, wal_lsn_end(log) - lsn, true, 0};
    /* The size counts from the last byte that is not zero, so it can reach into an older record. */
    if (lsn / WORLD_SEGMENT_SIZE == wal_lsn_end(log) / WORLD_SEGMENT_SIZE) {
        loss.offset_min = lsn % WORLD_SEGMENT_SIZE;
    }
    node_crash(follower, false);
    if (power) {
        fake_disk_power_fail_keep_all(follower->disk);
        fake_disk_overwrite(follower->disk, "/data/position.raft", 0, bytes_of(position, size));
    }
    CHECK(lost_tail_inflict(follower, &loss));
}

static void play(void *arg)
{
    const struct scene *s = arg;
    struct world *w =
        world_create(&(struct world_options){.seed = 1, .calm = true, .weaken = s->weaken});
    w->grace_ms = s->grace_ms;
    if (s->keeps_log) {
        w->log_keep = 0;
        for (size_t i = 0; i < w->node_count; i++) { /* so that the members use log_keep */
            node_crash(&w->nodes[i], false);
            node_start(&w->nodes[i]);
        }
    }
    world_run_for(w, 4 * WORLD_SECOND);
    struct node *leader = &w->nodes[leader_of(w)->number];
    struct node *follower = &w->nodes[(leader->number + 1) % 3];
    struct node *third = &w->nodes[(leader->number + 2) % 3];
    if (s->leader_away_us != 0) {
        node_crash(third, false);
        world_run_for(w, 3 * WORLD_SECOND);
    }
    lose_tail(follower, s->power);
    node_start(follower);
    if (s->leader_away_us != 0) {
        node_crash(leader, false);
        node_start(third);
        world_run_for(w, s->leader_away_us);
        node_start(leader);
    }
    world_run(w);
    world_destroy(w);
}

static void expect_holds(struct scene s)
{
    char text[TEXT_SIZE];
    EXPECT(!test_aborts(play, &s, text, sizeof text));
    EXPECT_STR(text, "");
}

TEST(lost_tail, a10_after_a_kill_the_follower_waits_however_long_the_leader_is_away)
{
    expect_holds((struct scene){.grace_ms = 1000, .leader_away_us = 30 * WORLD_SECOND});
}

TEST(lost_tail, a11_after_a_power_failure_the_follower_waits_for_the_grace_period)
{
    struct scene s = {.power = true, .grace_ms = 10000, .leader_away_us = 8 * WORLD_SECOND};
    expect_holds(s);
    if (MEMBER_CAN_WEAKEN) {
        s.weaken = WEAKEN_DOUBT;
        EXPECT_DIES(play, &s, "applied entry");
    }
}

TEST(lost_tail, a11_a_leader_that_stays_away_longer_than_the_grace_period_loses_its_entries)
{
    struct scene s = {.power = true, .grace_ms = 10000, .leader_away_us = 30 * WORLD_SECOND};
    EXPECT_DIES(play, &s, "applied entry");
    s.grace_ms = TAIL_DOUBT_FOREVER;
    expect_holds(s);
}

/* A snapshot would refill the follower even without the rule, so the leader keeps its log. */
TEST(lost_tail, a13_a_live_leader_refills_a_follower_that_comes_back_with_less)
{
    struct scene s = {.power = true, .keeps_log = true, .grace_ms = 10000};
    expect_holds(s);
    if (MEMBER_CAN_WEAKEN) {
        s.weaken = WEAKEN_LOST_ACKS;
        EXPECT_DIES(play, &s, "not converged");
    }
}

/* Stops all nodes at the moment when only one has the newest checkpoint, and returns that one. It
 * loses the end of its log from before that checkpoint, with the identifiers. */
static struct node *lose_tail_below_checkpoint(struct world *w)
{
    w->log_keep = 0; /* the default, which is more than the log holds */
    w->end_us += 20 * WORLD_SECOND;
    world_run_for(w, 5 * WORLD_SECOND);
    uint64_t old = w->nodes[0].checkpoint_index;
    struct node *first = NULL;
    for (unsigned step = 0; first == NULL; step++) {
        CHECK(step < 100000);
        world_run_for(w, 100);
        for (size_t i = 0; i < 3; i++) {
            first = w->nodes[i].checkpoint_index > old ? &w->nodes[i] : first;
        }
    }
    const struct wal *log = storage_wal(first->storage, STORAGE_RAFT);
    uint64_t size = wal_lsn_end(log) - wal_lsn_at(log, first->checkpoint_index - 2);
    for (size_t i = 0; i < 3; i++) {
        node_crash(&w->nodes[i], false);
    }
    CHECK(lost_tail_inflict(first, &(struct lost_tail){LOST_TAIL_ZEROED, size, true, 0}));
    return first;
}

TEST(lost_tail, a_hole_below_the_checkpoint_goes_once_a_majority_has_that_checkpoint)
{
    for (uint64_t seed = 1; seed <= 8; seed++) {
        struct world *w = world_create(&(struct world_options){.seed = seed, .calm = true});
        struct node *n = lose_tail_below_checkpoint(w);
        for (size_t i = 0; i < 3; i++) {
            node_start(&w->nodes[i]);
            if (&w->nodes[i] != n) { /* its checkpoints wait */
                w->nodes[i].lane_free_us[LANE_POOL] = w->now_us + 5 * WORLD_SECOND;
            }
        }
        world_run_for(w, 10 * WORLD_SECOND); /* the world checks rule E3 after each step */
        size_t holes = 0;
        (void)wal_holes(storage_wal(n->storage, STORAGE_RAFT), &holes);
        test_context("seed %llu", (unsigned long long)seed);
        EXPECT(holes == 0);
        world_destroy(w);
    }
}

/* Runs until the first node alone has named a new checkpoint. False: the entry of that checkpoint
 * is no longer in the last segment, where the fault could reach it. */
static bool wait_for_lone_checkpoint(struct world *w)
{
    const struct node *n = &w->nodes[0];
    w->end_us += 20 * WORLD_SECOND;
    world_run_for(w, 5 * WORLD_SECOND);
    for (size_t i = 1; i < 3; i++) { /* their checkpoints wait */
        w->nodes[i].lane_free_us[LANE_POOL] = UINT64_MAX / 2;
    }
    while (storage_control(n->storage)->checkpoint_index <= w->cut_max) {
        CHECK(w->now_us < 25 * WORLD_SECOND);
        world_run_for(w, 100);
    }
    const struct wal *log = storage_wal(n->storage, STORAGE_RAFT);
    uint64_t lsn = wal_lsn_at(log, storage_control(n->storage)->checkpoint_index);
    return lsn / WORLD_SEGMENT_SIZE == wal_lsn_end(log) / WORLD_SEGMENT_SIZE;
}

/* The power fails just after one node has named a checkpoint. Its disk loses every unsynced write,
 * and also the synced log from the checkpoint's own entry on. */
static void play_log_short_of_checkpoint(void *arg)
{
    struct world_options options = {.seed = *(const uint64_t *)arg, .calm = true};
    struct world *w = world_create(&options);
    for (unsigned tries = 0; !wait_for_lone_checkpoint(w); tries++) {
        CHECK(tries < 20);
        world_destroy(w);
        options.seed += 100;
        w = world_create(&options);
    }
    struct node *n = &w->nodes[0];
    uint64_t checkpoint = storage_control(n->storage)->checkpoint_index;
    const struct wal *log = storage_wal(n->storage, STORAGE_RAFT);
    uint64_t first = wal_index_first(log);
    struct lost_tail loss = {LOST_TAIL_ZEROED, wal_lsn_end(log) - wal_lsn_at(log, checkpoint), true,
                             0};
    for (size_t i = 0; i < 3; i++) {
        node_crash(&w->nodes[i], false);
    }
    fake_disk_power_fail_lose_all(n->disk);
    CHECK(lost_tail_inflict(n, &loss));
    node_start(n);
    world_run_for(w, WORLD_SECOND); /* the world checks rule E3 after each step */
    log = storage_wal(n->storage, STORAGE_RAFT);
    CHECK(w->cut_max < checkpoint);
    CHECK(wal_index_last(log) < checkpoint);
    CHECK(wal_index_first(log) == first);
    node_start(&w->nodes[1]);
    node_start(&w->nodes[2]);
    world_run(w);
    world_destroy(w);
}

TEST(lost_tail, e3_a_log_that_ends_before_its_own_checkpoint_is_repaired_and_not_discarded)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        char text[TEXT_SIZE];
        test_context("seed %llu", (unsigned long long)seed);
        EXPECT(!test_aborts(play_log_short_of_checkpoint, &seed, text, sizeof text));
        EXPECT_STR(text, "");
    }
}

/* The position record never states more than was synced, so nobody waits for an entry that no
 * node has. */
TEST(lost_tail, a_power_failure_of_all_nodes_at_any_call_never_blocks_the_cluster)
{
    struct world *w = world_create(&(struct world_options){.seed = 2, .calm = true});
    w->grace_ms = TAIL_DOUBT_FOREVER;
    w->end_us += 60 * WORLD_SECOND; /* the clients write until then */
    world_run_for(w, 4 * WORLD_SECOND);
    for (uint64_t calls = 0; calls < 12; calls++) {
        for (size_t i = 0; i < 3; i++) {
            fake_disk_stop_after(w->nodes[i].disk, calls);
            w->nodes[i].losing_power = true;
        }
        world_run_for(w, 90 * WORLD_MS);
        for (size_t i = 0; i < 3; i++) {
            if (w->nodes[i].up) {
                node_crash(&w->nodes[i], true);
            }
            node_start(&w->nodes[i]);
        }
        uint64_t acked = w->counts.acked_writes;
        world_run_for(w, 5 * WORLD_SECOND);
        test_context("power fails after %llu calls", (unsigned long long)calls);
        EXPECT(w->counts.acked_writes > acked);
    }
    world_run(w);
    world_destroy(w);
}

/* The third founder's disk stops after that many calls. Returns whether it had written entry 1
 * by then, which is then lost. */
static bool interrupt_bootstrap(struct world *w, uint64_t calls)
{
    struct node *n = &w->nodes[2];
    while (!n->up || member_state(n->member) != MEMBER_FORMING) {
        CHECK(w->now_us < 10 * WORLD_SECOND);
        world_run_for(w, WORLD_MS / 10);
    }
    fake_disk_stop_after(n->disk, calls);
    while (n->up && member_state(n->member) != MEMBER_STOPPING) {
        CHECK(w->now_us < 10 * WORLD_SECOND);
        world_run_for(w, WORLD_MS / 10);
    }
    if (n->up) {
        node_crash(n, false);
    }
    return lost_tail_inflict(n, &(struct lost_tail){LOST_TAIL_TRUNCATED, UINT32_MAX, true, 0});
}

static void play_bootstrap(void *arg)
{
    (void)arg;
    const struct world_options options = {.seed = 1, .calm = true};
    struct world *w = world_create(&options);
    for (uint64_t calls = 0; !interrupt_bootstrap(w, calls); calls++) {
        world_destroy(w);
        w = world_create(&options);
    }
    struct node *n = &w->nodes[2];
    node_start(n);
    while (storage_wal(n->storage, STORAGE_RAFT) == NULL) {
        CHECK(w->now_us < 10 * WORLD_SECOND);
        world_run_for(w, WORLD_MS / 10);
    }
    CHECK(storage_control(n->storage)->era_count == 0);
    CHECK(wal_end_unknown(storage_wal(n->storage, STORAGE_RAFT)));
    world_run_for(w, 10 * WORLD_SECOND);
    CHECK(w->counts.acked_writes > 0); /* clients are served only when all founders have joined */
    world_run(w);
    world_destroy(w);
}

TEST(lost_tail, a_founder_that_loses_the_end_of_its_first_segment_is_repaired)
{
    char text[TEXT_SIZE];
    EXPECT(!test_aborts(play_bootstrap, NULL, text, sizeof text));
    EXPECT_STR(text, "");
}
