/* SPDX-License-Identifier: Apache-2.0 */
/* Safety rules that a scripted scene shows to be needed: the scene passes with the rule and fails
 * without it. docs/internals/safety-tests.md lists them all. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/member/member_health.h"
#include "node/member/member_weaken.h"
#include "node/test/weaken_skip.h"
#include "sim/test/change_case.h"
#include "sim/test/child_run.h"
#include "sim/test/scene_case.h"
#include "sim/world.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "wal/wal_segment.h"

/* Under the address sanitizer, which is five times as slow, fewer seeds do. */
enum { SCENES = TEST_SANITIZED ? 1 : 3, GAPS = TEST_SANITIZED ? 2 : 5 };

/* --- scenes: faults chosen by hand, clients that write all the time --- */

/* A dies; B is elected with the vote of C, which dies before an entry of the new
 * term reaches it. A and C come back: C must remember that it has voted. */
static void play_vote(const struct world_options *options)
{
    struct world *w = open_scene(options);
    struct node *others[2];
    struct node *a = wait_for_leader(w, others);
    uint64_t elections = w->counts.elections;
    node_crash(a, true);
    while (w->counts.elections == elections) {
        world_run_for(w, 50);
    }
    struct node *b = leader(w);
    CHECK(b != NULL);
    struct node *c = b == others[0] ? others[1] : others[0];
    node_crash(c, true);
    pause_node(b, true);
    node_start(a);
    node_start(c);
    world_run_for(w, 5 * WORLD_SECOND);
    pause_node(b, false);
    world_run(w);
    world_destroy(w);
}

enum { BACK = 8000 }; /* bytes: far enough from the end of a log to be committed */

/* The newest segment of its Raft log, and where the records in it end. */
static uint64_t find_end(struct node *n, char path[IO_PATH_MAX])
{
    enum { SEGMENT_NAME_SIZE = 24 };
    struct io *io = fake_disk_io(n->disk);
    struct io_name *names = NULL;
    size_t count = 0;
    char newest[IO_NAME_MAX + 1] = "";
    struct err e;
    enum err_code code = io_list(io, "/data/raft", &names, &count, &e);
    CHECK(code == ERR_OK);
    for (size_t i = 0; i < count; i++) {
        if (strlen(names[i].name) == SEGMENT_NAME_SIZE && strcmp(names[i].name, newest) > 0) {
            (void)snprintf(newest, sizeof newest, "%s", names[i].name);
        }
    }
    mem_free(names);
    code = io_join(path, "/data/raft", newest, &e);
    CHECK(code == ERR_OK);
    struct buf content = {0};
    code = io_read_file(io, path, 2 * (size_t)WORLD_SEGMENT_SIZE, &content, &e);
    CHECK(code == ERR_OK);
    size_t end = content.size;
    while (end > 0 && content.data[end - 1] == 0) {
        end--;
    }
    buf_deinit(&content);
    return end;
}

/* Damages an entry that this node acknowledged, and that is not in its newest BACK bytes. */
static void damage_before_end(struct node *n)
{
    char path[IO_PATH_MAX];
    uint64_t end = find_end(n, path);
    /* Records are padded to 8 bytes. The first byte of 8 is never padding. */
    fake_disk_flip_bit(n->disk, path, (end - BACK) / 8 * 8, 3);
    n->damaged = true;
}

/* Until a node's newest segment holds so much that all of the damage is in what was
 * written in this scene. */
static void wait_for_bytes(struct world *w, struct node *n)
{
    char path[IO_PATH_MAX];
    while (find_end(n, path) < wal_segment_records_at(WORLD_SEGMENT_SIZE) + 2 * BACK) {
        world_run_for(w, 10 * WORLD_MS); /* a new segment has just begun */
    }
}

/* C is down while A and B acknowledge rows; B's log is damaged among them. Then
 * A is down, and B must not go on with C, which never had them. */
static void play_hole(const struct world_options *options)
{
    struct world *w = open_scene(options);
    struct node *others[2];
    struct node *a = wait_for_leader(w, others);
    struct node *b = others[0];
    node_crash(others[1], true);
    world_run_for(w, WORLD_SECOND);
    wait_for_bytes(w, b);
    node_crash(b, false);
    damage_before_end(b);
    node_crash(a, false);
    node_start(b);
    node_start(others[1]);
    world_run_for(w, 5 * WORLD_SECOND);
    node_start(a);
    world_run(w);
    world_destroy(w);
}

static bool finds_damage(struct world *w, const struct node *n)
{
    uint64_t end_us = w->now_us + 3 * WORLD_SECOND;
    bool found = false;
    while (!found && w->now_us < end_us) {
        world_run_for(w, WORLD_MS);
        found = wal_stats(storage_wal(n->storage, STORAGE_RAFT)).holes_found > 0;
    }
    return found;
}

/* C is down while the leader A and B acknowledge rows. A's log is damaged among them
 * while it runs, and C comes back, so that A finds it. A bit later B's log is damaged
 * in the same entry: nobody has it if A has only logged what it found. */
static void play_found(const struct world_options *options)
{
    enum { AROUND = 2000 }; /* bytes: the same entries stand about as far from each log's end */
    struct world_options small = *options;
    small.cache_size = 1; /* what C lacks is read from disk */
    struct world *w = open_scene(&small);
    struct node *others[2];
    struct node *a = wait_for_leader(w, others);
    struct node *b = others[0];
    char path[IO_PATH_MAX];
    wait_for_checkpoint(w, a); /* another one would hold what is damaged */
    node_crash(others[1], true);
    world_run_for(w, WORLD_SECOND);
    wait_for_bytes(w, a);
    wait_for_bytes(w, b);
    uint64_t end = find_end(b, path);
    damage_before_end(a);
    node_start(others[1]);
    if (!finds_damage(w, a)) { /* C had got the entry before */
        world_run(w);
        world_destroy(w);
        return;
    }
    world_run_for(w, 200 * WORLD_MS);
    node_crash(b, false);
    fake_disk_garbage(b->disk, path, end - BACK - AROUND, 2 * AROUND, &w->random);
    b->damaged = true;
    node_start(b);
    world_run(w);
    world_destroy(w);
}

/* B is down while A and C acknowledge rows and make checkpoints. A's log is damaged in
 * entries that B lacks and A's checkpoint holds. C is down, and B comes back: A must go on
 * with all that stands behind the damage, and give B its checkpoint. 'scrubbed': A has found
 * the damage before B asks for these entries. */
static void play_damage_below_checkpoint(bool scrubbed)
{
    enum { SEED = 4, SIZE = 2000 }; /* its logs keep much; bytes of several entries */
    struct world *w = open_scene(&(struct world_options){
        .seed = SEED, .cache_size = 1 /* what B lacks is read from disk */});
    struct node *others[2];
    struct node *a = wait_for_leader(w, others);
    char path[IO_PATH_MAX];
    wait_for_bytes(w, a);
    node_crash(others[0], false);
    uint64_t end = find_end(a, path); /* about that of B's log */
    CHECK(end + 2 * SIZE < WORLD_SEGMENT_SIZE);
    wait_for_checkpoint(w, a); /* it may have begun before */
    wait_for_checkpoint(w, a);
    world_run_for(w, WORLD_SECOND);
    node_crash(others[1], false);
    node_start(others[0]);
    uint64_t elections = w->counts.elections;
    uint64_t acked = w->counts.acked_writes;
    a->damaged = true;
    if (scrubbed) {
        fake_disk_garbage(a->disk, path, end + SIZE, SIZE, &w->random);
    }
    while (w->counts.elections == elections) {
        world_run_for(w, 50);
    }
    if (!scrubbed) {
        fake_disk_garbage(a->disk, path, end + SIZE, SIZE, &w->random);
    }
    world_run_for(w, 5 * WORLD_SECOND);
    EXPECT(w->counts.acked_writes > acked);
    node_start(others[1]);
    world_run(w);
    world_destroy(w);
}

/* What was seen of a cluster that may be abandoned: nobody was told of anything. */
static void forget_cluster(struct world *w)
{
    w->leader_of_term_count = 0;
    w->applied_count = 0;
    w->manifest_of_index_count = 0;
    w->cut_max = 0;
    for (size_t i = 0; i < w->node_count; i++) {
        w->nodes[i].checkpoint_index = 0;
    }
}

/* A has founded, C has not adopted and is down. A and B lose their disks: all are
 * empty then, and found again. */
static void play_forming(const struct world_options *options)
{
    struct world_options calm = *options;
    calm.calm = true;
    struct world *w = world_create(&calm);
    struct node *a = &w->nodes[0];
    struct node *b = &w->nodes[1];
    struct node *c = &w->nodes[2];
    while (a->member == NULL || member_status(a->member).cluster_id == 0) {
        world_run_for(w, 10);
    }
    CHECK(member_status(c->member).cluster_id == 0);
    node_crash(c, true);
    world_run_for(w, 4 * WORLD_SECOND);
    CHECK((w->counts.acked_writes > 0) == ((w->weaken & WEAKEN_FORMING) != 0));
    node_crash(a, false);
    node_crash(b, false);
    node_wipe(a);
    node_wipe(b);
    forget_cluster(w);
    for (size_t i = 0; i < w->node_count; i++) {
        node_start(&w->nodes[i]);
    }
    world_run(w);
    world_destroy(w);
}

/* A node with an image of its disk, or with a new one, where it is the only holder
 * of acknowledged rows beside A: B was down when they were written, A is down now. */
static void play_other_disk(const struct world_options *options, bool wiped)
{
    struct world *w = open_scene(options);
    struct node *others[2];
    struct node *a = wait_for_leader(w, others);
    struct node *b = others[0];
    struct node *c = others[1];
    struct fake_disk_image *image = fake_disk_snapshot(c->disk);
    node_crash(c, false); /* the start after the image, which the others store */
    node_start(c);
    world_run_for(w, 3 * WORLD_SECOND);
    node_crash(b, false);
    uint64_t acked = w->counts.acked_writes;
    world_run_for(w, WORLD_SECOND);
    CHECK(w->counts.acked_writes > acked);
    node_crash(c, false);
    node_crash(a, false);
    if (wiped) {
        node_wipe(c);
    } else {
        node_restore(c, image);
    }
    fake_disk_image_free(image);
    c->replaced = true;
    node_start(b);
    node_start(c);
    world_run_for(w, 5 * WORLD_SECOND);
    node_start(a);
    world_run(w);
    world_destroy(w);
}

static void play_roll_back(const struct world_options *options)
{
    play_other_disk(options, false);
}

static void play_wipe(const struct world_options *options)
{
    play_other_disk(options, true);
}

/* A scene with a power failure or a restored image also disables rule A11. Otherwise the nodes
 * would wait for the absent voter, which hides the missing rule until the grace period ends. */
static void expect_needed_in(void (*scene)(const struct world_options *), unsigned rule,
                             const char *says)
{
    char text[TEXT_SIZE];
    for (uint64_t seed = 1; seed <= SCENES; seed++) {
        struct world_options options = {.seed = seed};
        test_context("seed %" PRIu64, seed);
        scene(&options); /* ends the process if it fails */
        options.weaken = rule;
        EXPECT(dies(scene, &options, text));
        if (strstr(text, "stale read") == NULL) { /* a client can be the first to see it */
            EXPECT_CONTAINS(text, says);
        }
        (void)printf("(%.*s) ", (int)strcspn(text, "\n"), text);
    }
}

TEST(safety_rules, b1_a_vote_is_durable_before_it_is_given)
{
    if (weaken_skip()) {
        return;
    }
    expect_needed_in(play_vote, WEAKEN_VOTES | WEAKEN_DOUBT, "two leaders");
}

TEST(safety_rules, b2_a_directory_that_went_back_in_time_is_refused)
{
    if (weaken_skip()) {
        return;
    }
    expect_needed_in(play_roll_back, WORLD_WEAKEN_ROLLBACKS | (unsigned)WEAKEN_DOUBT,
                     "applied entry");
}

TEST(safety_rules, b3_a_wiped_directory_does_not_keep_its_id)
{
    expect_needed_in(play_wipe, WORLD_WEAKEN_WIPES, "applied entry");
}

TEST(safety_rules, b4_clients_are_served_when_all_founders_have_adopted)
{
    if (weaken_skip()) {
        return;
    }
    /* The table that they made is gone. */
    expect_needed_in(play_forming, WEAKEN_FORMING, "was refused: NOT_FOUND");
}

TEST(safety_rules, c6_a_leader_that_finds_damage_stops_and_repairs_it)
{
    if (weaken_skip()) {
        return;
    }
    enum { SEEDS = 12, ENOUGH = 2 }; /* in some of them another checkpoint saves the entry */
    char text[TEXT_SIZE];
    unsigned needed = 0;
    for (uint64_t seed = 1; seed <= SEEDS && needed < ENOUGH; seed++) {
        struct world_options options = {.seed = seed};
        test_context("seed %" PRIu64, seed);
        play_found(&options); /* ends the process if it fails */
        options.weaken = WEAKEN_FOUND;
        needed += dies(play_found, &options, text) && strstr(text, "not converged") != NULL;
    }
    EXPECT_UINT(needed, ENOUGH);
}

TEST(safety_rules, c6_damage_below_the_checkpoint_costs_nothing_above_it)
{
    play_damage_below_checkpoint(false);
    play_damage_below_checkpoint(true);
}

/* A votes alone and keeps its log; B is a newcomer, and a spare. */
static struct world *open_alone(struct node **a, struct node **b)
{
    struct world *w = open_scene(&(struct world_options){.seed = 1, .cache_size = 1, .nodes = 2});
    struct ask removal;
    *a = leader(w);
    CHECK(*a != NULL);
    *b = &w->nodes[1 - (*a)->number];
    set(w, "ts.wal.checkpoint_interval", "1d");
    set(w, "ts.scrub.rate", "0"); /* it may find the damage first */
    set(w, "wal_keep_segments", "1000");
    w->cut_max = UINT64_MAX - 1; /* A may cut its log alone, which the checks don't know */
    change(w, MEMBER_REMOVE, *b, &removal);
    world_run_for(w, 2 * WORLD_SECOND);
    EXPECT(removal.done);
    node_crash(*b, false);
    node_wipe(*b);
    node_start(*b);
    run_until_role(w, *b, SERVER_SPARE);
    return w;
}

/* A feeds B from its disk. There an entry goes bad that B lacks and no checkpoint holds: a repair
 * would find it nowhere, and A has all that it did. */
TEST(safety_rules, c6_who_votes_alone_goes_on_with_damage_that_nobody_can_repair)
{
    struct node *a;
    struct node *b;
    struct ask promotion;
    struct world *w = open_alone(&a, &b);
    wait_for_bytes(w, a);
    damage_before_end(a);
    uint64_t acked = w->counts.acked_writes;
    change(w, MEMBER_PROMOTE, b, &promotion);
    run_until_role(w, b, SERVER_VOTER);
    EXPECT(w->counts.acked_writes > acked);
    EXPECT(wal_stats(storage_wal(a->storage, STORAGE_RAFT)).holes_found > 0);
    world_run(w);
    world_destroy(w);
}

/* B has begun to follow, and is away. An entry goes bad that A's next checkpoint holds, then one
 * behind that. B needs the first one: A must not begin anew from a log that lacks the second. */
TEST(safety_rules, c6_who_votes_alone_goes_on_with_damage_on_both_sides_of_its_checkpoint)
{
    struct node *a;
    struct node *b;
    struct ask promotion;
    struct world *w = open_alone(&a, &b);
    change(w, MEMBER_PROMOTE, b, &promotion);
    while (member_status(b->member).applied_index == 0) {
        world_run_for(w, WORLD_MS);
    }
    EXPECT(has_role(w, b, SERVER_STANDBY));
    node_crash(b, false);
    world_run_for(w, WORLD_SECOND);
    wait_for_bytes(w, a);
    damage_before_end(a);
    set(w, "ts.wal.checkpoint_interval", "1s");
    wait_for_checkpoint(w, a);
    set(w, "ts.wal.checkpoint_interval", "1d");
    world_run_for(w, WORLD_SECOND);
    wait_for_bytes(w, a);
    damage_before_end(a);
    node_start(b);
    run_until_role(w, b, SERVER_VOTER);
    EXPECT_UINT(wal_stats(storage_wal(a->storage, STORAGE_RAFT)).holes_found, 1);
    world_run(w);
    world_destroy(w);
}

TEST(safety_rules, c_a_node_with_a_hole_repairs_it_before_it_takes_part)
{
    if (weaken_skip()) {
        return;
    }
    expect_needed_in(play_hole, WORLD_WEAKEN_REPAIR | (unsigned)WEAKEN_DOUBT, "applied entry");
}

/* The leader is told to go to level 1: in a cluster that adds local copies, no more. */
static void play_level(const struct world_options *options)
{
    struct world *w = open_scene(options);
    struct node *others[2];
    leveler_set(w, wait_for_leader(w, others), WAL_LEVEL_SYNC);
    world_run_for(w, 5 * WORLD_SECOND);
    CHECK(w->counts.level_changes == 1);
    world_run(w);
    world_destroy(w);
}

TEST(safety_rules, f1_a_cluster_commits_through_raft_at_every_level)
{
    if (weaken_skip()) {
        return;
    }
    expect_needed_in(play_level, WEAKEN_ALONE, "stale read");
}

/* --- how long nobody is served --- */

static uint64_t gap_after(struct world *w, uint64_t elections)
{
    uint64_t since_us = w->now_us;
    while (w->counts.elections == elections && w->now_us < since_us + LIMIT_MS * WORLD_MS) {
        world_run_for(w, WORLD_MS);
    }
    return (w->now_us - since_us) / WORLD_MS;
}

static uint64_t gap_when_killed(uint64_t seed, unsigned weaken)
{
    struct world *w = open_scene(&(struct world_options){.seed = seed, .weaken = weaken});
    struct node *others[2];
    struct node *a = wait_for_leader(w, others);
    uint64_t elections = w->counts.elections;
    node_crash(a, false);
    uint64_t gap_ms = gap_after(w, elections);
    node_start(a);
    world_run(w);
    world_destroy(w);
    return gap_ms;
}

static uint64_t gap_when_stopped(uint64_t seed, unsigned weaken)
{
    struct world *w = open_scene(&(struct world_options){.seed = seed, .weaken = weaken});
    struct node *others[2];
    struct node *a = wait_for_leader(w, others);
    uint64_t elections = w->counts.elections;
    member_stop(a->member, w->now_us / WORLD_MS + LIMIT_MS);
    uint64_t gap_ms = gap_after(w, elections);
    world_run(w);
    world_destroy(w);
    return gap_ms;
}

/* Election timeouts are 500 ms and more. */
TEST(safety_rules, i_a_killed_leader_is_replaced_at_once)
{
    if (weaken_skip()) {
        return;
    }
    for (uint64_t seed = 1; seed <= GAPS; seed++) {
        test_context("seed %" PRIu64, seed);
        uint64_t with = gap_when_killed(seed, 0);
        uint64_t without = gap_when_killed(seed, WEAKEN_LEADER_GONE);
        (void)printf("(%" PRIu64 " / %" PRIu64 " ms) ", with, without);
        EXPECT(with <= 100);
        EXPECT(without >= 300);
    }
}

TEST(safety_rules, e6_a_leader_that_stops_hands_over_first)
{
    if (weaken_skip()) {
        return;
    }
    for (uint64_t seed = 1; seed <= GAPS; seed++) {
        test_context("seed %" PRIu64, seed);
        uint64_t with = gap_when_stopped(seed, WEAKEN_LEADER_GONE);
        uint64_t without = gap_when_stopped(seed, WEAKEN_LEADER_GONE | WEAKEN_CLEAN_STOP);
        (void)printf("(%" PRIu64 " / %" PRIu64 " ms) ", with, without);
        EXPECT(with <= 50);
        EXPECT(without >= 300);
    }
}

/* The disk of a leader fills: nodes that stopped for it; *gap_ms until a write is acknowledged. */
static uint64_t stops_when_full(uint64_t seed, unsigned weaken, uint64_t *gap_ms)
{
    enum { FULL_SECONDS = 20 };
    struct world *w = open_scene(&(struct world_options){.seed = seed, .weaken = weaken});
    struct node *others[2];
    struct node *a = wait_for_leader(w, others);
    uint64_t since_us = w->now_us;
    uint64_t end_us = since_us + FULL_SECONDS * WORLD_SECOND;
    *gap_ms = 0;
    fake_disk_set_capacity(a->disk, fake_disk_used(a->disk) + WORLD_SEGMENT_SIZE / 2);
    for (uint64_t acked = w->counts.acked_writes; w->now_us < end_us;) {
        world_run_for(w, WORLD_MS);
        since_us = w->counts.acked_writes > acked ? w->now_us : since_us;
        acked = w->counts.acked_writes;
        uint64_t now_ms = (w->now_us - since_us) / WORLD_MS;
        *gap_ms = now_ms > *gap_ms ? now_ms : *gap_ms;
    }
    uint64_t stops = w->counts.fail_stops;
    stops += a->up && member_state(a->member) == MEMBER_STOPPING ? 1 : 0;
    fake_disk_set_capacity(a->disk, 0);
    world_run(w);
    world_destroy(w);
    return stops;
}

TEST(safety_rules, h1_a_full_disk_stops_no_node)
{
    if (weaken_skip()) {
        return;
    }
    for (uint64_t seed = 1; seed <= SCENES; seed++) {
        test_context("seed %" PRIu64, seed);
        uint64_t gap_ms = 0;
        EXPECT_UINT(stops_when_full(seed, 0, &gap_ms), 0);
        (void)printf("(%" PRIu64 " ms) ", gap_ms);
        EXPECT(gap_ms <= 5000);
        EXPECT(stops_when_full(seed, WEAKEN_ROOM, &gap_ms) > 0);
    }
}

/* No place takes what fills a hole, neither the old one nor a new one. */
TEST(safety_rules, h1_a_repair_waits_for_room)
{
    struct world *w = open_scene(&(struct world_options){.seed = 1});
    struct node *others[2];
    struct node *a = wait_for_leader(w, others);
    struct node *b = others[0];
    wait_for_bytes(w, b);
    node_crash(b, false);
    damage_before_end(b);
    pause_node(a, true);
    pause_node(others[1], true);
    node_start(b);
    world_run_for(w, WORLD_SECOND);
    fake_disk_fail(b->disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                     .path = "/data/raft/0",
                                                     .nth = 1,
                                                     .for_ever = true,
                                                     .code = ERR_NO_SPACE});
    pause_node(a, false);
    pause_node(others[1], false);
    world_run_for(w, 5 * WORLD_SECOND);
    EXPECT(b->up);
    EXPECT_INT(member_state(b->member), MEMBER_REPAIRING);
    EXPECT_CONTAINS(member_status(b->member).message,
                    "disk full: the repair waits for disk space: ");
    fake_disk_clear_faults(b->disk);
    world_run(w); /* it ends with all of them healthy */
    EXPECT_UINT(w->counts.fail_stops, 0);
    world_destroy(w);
}

/* The disk of a leader hangs for 10 s: until the next write is acknowledged. */
static uint64_t gap_when_hung(uint64_t seed, unsigned weaken)
{
    enum { HANG_MS = 10000 };
    struct world *w = open_scene(&(struct world_options){.seed = seed, .weaken_health = weaken});
    struct node *others[2];
    struct node *a = wait_for_leader(w, others);
    a->lane_free_us[LANE_LOG] = w->now_us + HANG_MS * WORLD_MS;
    world_run_for(w, 500 * WORLD_MS); /* what was under way is acknowledged */
    uint64_t acked = w->counts.acked_writes;
    uint64_t since_us = w->now_us;
    while (w->counts.acked_writes == acked) {
        world_run_for(w, WORLD_MS);
    }
    uint64_t gap_ms = (w->now_us - since_us) / WORLD_MS;
    world_run(w);
    world_destroy(w);
    return gap_ms;
}

TEST(safety_rules, h2_a_leader_whose_disk_hangs_is_replaced)
{
    if (weaken_skip()) {
        return;
    }
    for (uint64_t seed = 1; seed <= SCENES; seed++) {
        test_context("seed %" PRIu64, seed);
        uint64_t with = gap_when_hung(seed, 0);
        uint64_t without = gap_when_hung(seed, HEALTH_WEAKEN_STEP_DOWN | HEALTH_WEAKEN_HANDOVER);
        (void)printf("(%" PRIu64 " / %" PRIu64 " ms) ", with, without);
        EXPECT(with <= 4000);
        EXPECT(without >= 8000);
    }
}
