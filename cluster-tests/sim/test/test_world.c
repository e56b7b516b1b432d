/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/world.h"

#include "base/limits.h"
#include "base/mem.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

static struct world_counts run_nodes(uint64_t seed, size_t nodes, uint64_t *trace)
{
    struct world *w = world_create(&(struct world_options){.seed = seed, .nodes = nodes});
    world_run(w);
    struct world_counts counts = w->counts;
    *trace = w->trace;
    world_destroy(w);
    return counts;
}

static struct world_counts run(uint64_t seed, uint64_t *trace)
{
    return run_nodes(seed, 0, trace);
}

enum { COMMITS_MIN = 1000 };

/* These seeds once found a violation, but no record says which. They now only show that a seed does
 * enough work. A new bug gets a scene, because a seed changes with every change of timing.
 * If a seed falls below a floor for a good reason, give it its own floor by number. */
TEST(world, every_seed_commits_crashes_and_damages_enough)
{
    static const uint64_t seeds[] = {17,   38,   256,  448,  519,  733,  796,
                                     1253, 1891, 1998, 4324, 7694, 18766};
    for (size_t i = 0; i < sizeof seeds / sizeof seeds[0]; i++) {
        test_context("seed %u", (unsigned)seeds[i]);
        uint64_t trace = 0;
        struct world_counts c = run(seeds[i], &trace);
        /* Seed 448 crashes so often that its voters stay in doubt (A11). */
        bool is_in_doubt = seeds[i] == 448;
        EXPECT(c.commits >= (is_in_doubt ? COMMITS_MIN / 4 : COMMITS_MIN));
        EXPECT(c.crashes >= 5);
        /* Three seeds draw no damage. They destroy data by losing the tails of logs. */
        bool draws_no_damage = is_in_doubt || seeds[i] == 733 || seeds[i] == 18766;
        EXPECT((draws_no_damage ? c.lost_tails : c.damages) > 0);
        EXPECT(c.acked_writes > 0 && c.acked_reads > 0);
    }
}

/* One node, which changes between local commit and Raft while it is killed. */
TEST(world, a_seed_of_one_node_commits_crashes_and_changes_its_level)
{
    uint64_t trace = 0;
    struct world_counts c = run_nodes(1, 1, &trace);
    EXPECT(c.commits >= COMMITS_MIN);
    EXPECT(c.crashes >= 5);
    EXPECT(c.level_changes >= 5);
    EXPECT(c.acked_writes > 0 && c.acked_reads > 0);
}

TEST(world, plays_a_seed_the_same_way_every_time)
{
    uint64_t first = 0;
    uint64_t again = 0;
    uint64_t other = 0;
    struct world_counts a = run(38, &first);
    struct world_counts b = run(38, &again);
    EXPECT_UINT(again, first);
    EXPECT_UINT(b.commits, a.commits);
    EXPECT_UINT(b.acked_reads, a.acked_reads);
    EXPECT_UINT(b.elections, a.elections);
    (void)run(39, &other);
    EXPECT(other != first);
}

/* Each checkpoint raises the start counters, which the leader writes into the log:
 * were that worth a checkpoint, an idle cluster would make one after the other. */
TEST(world, an_idle_cluster_makes_no_checkpoints)
{
    struct world *w = world_create(&(struct world_options){.seed = 1, .calm = true});
    world_run_for(w, 4 * WORLD_SECOND);
    world_run(w);
    EXPECT(w->counts.acked_writes > 0);
    world_run_for(w, 10 * WORLD_SECOND); /* the clients' interval is 3 s: the last one is made */
    uint64_t applied[WORLD_NODES_MAX] = {0};
    uint64_t checkpoint[WORLD_NODES_MAX] = {0};
    for (size_t i = 0; i < w->node_count; i++) {
        struct member_status s = member_status(w->nodes[i].member);
        EXPECT(s.checkpoint_index > 0);
        applied[i] = s.applied_index;
        checkpoint[i] = s.checkpoint_index;
    }
    world_run_for(w, 60 * WORLD_SECOND);
    for (size_t i = 0; i < w->node_count; i++) {
        struct member_status s = member_status(w->nodes[i].member);
        EXPECT_UINT(s.applied_index, applied[i]);
        EXPECT_UINT(s.checkpoint_index, checkpoint[i]);
    }
    world_destroy(w);
}

/* --- scenes --- */

static struct world *open_calm(uint64_t seed)
{
    struct world *w = world_create(&(struct world_options){.seed = seed, .calm = true});
    world_run_for(w, 4 * WORLD_SECOND);
    EXPECT(w->counts.acked_writes > 0);
    return w;
}

static struct node *leader_of(struct world *w)
{
    for (size_t i = 0; i < w->node_count; i++) {
        struct node *n = &w->nodes[i];
        if (node_is_serving(n) && member_status(n->member).replica.role == REPLICA_LEADER) {
            return n;
        }
    }
    return NULL;
}

/* Rows in the local WAL of a node. */
static size_t count_copies(struct node *n)
{
    struct wal *local = storage_wal(n->storage, STORAGE_LOCAL);
    struct buf storage = {0};
    struct wal_entry record = {0};
    struct err e;
    size_t copies = 0;
    size_t count = 1;
    for (uint64_t index = wal_index_first(local); count > 0; index = record.index + 1) {
        buf_reset(&storage);
        EXPECT_OK(wal_read(local, index, 1, LIMIT_ENTRY_SIZE_MAX, &storage, &record, &count, &e));
        copies += count > 0 && record.type == WAL_COMMAND;
    }
    buf_deinit(&storage);
    return copies;
}

TEST(world, levels_one_and_two_of_a_cluster_add_copies_of_the_rows)
{
    for (unsigned level = 0; level <= 3; level++) {
        struct world *w = open_calm(level + 1);
        test_context("level %u", level);
        REQUIRE(leader_of(w) != NULL);
        leveler_set(w, leader_of(w), level);
        world_run_for(w, WORLD_SECOND);
        EXPECT_UINT(w->counts.level_changes, 1);
        for (size_t i = 0; i < w->node_count; i++) {
            EXPECT_UINT(member_status(w->nodes[i].member).wal_level, level);
            EXPECT((count_copies(&w->nodes[i]) > 0) == (level == 1 || level == 2));
        }
        world_run(w);
        world_destroy(w);
    }
}

struct read {
    struct member_request request; /* first */
    bool open;
};

static void on_read(struct member_request *r, const struct member_reply *reply)
{
    EXPECT_OK(reply->code);
    ((struct read *)r)->open = false;
}

/* At any time one waits for the proof that its leader leads. */
TEST(world, a_change_of_the_level_does_not_wait_for_a_pause_between_reads)
{
    enum { READS = 16, STEP_US = 100 };
    struct world *w = open_calm(1);
    struct node *a = leader_of(w);
    REQUIRE(a != NULL);
    struct read reads[READS] = {0};
    leveler_set(w, a, 1);
    for (unsigned i = 0; i < WORLD_SECOND / STEP_US; i++) {
        struct read *r = &reads[i % READS];
        if (!r->open) {
            *r = (struct read){.request.done = on_read, .open = true};
            member_read(a->member, false, 0, &r->request);
        }
        world_run_for(w, STEP_US);
    }
    EXPECT_UINT(w->counts.level_changes, 1);
    world_run(w);
    world_destroy(w);
}

static void on_removed(struct member_request *r, const struct member_reply *reply)
{
    (void)r;
    (void)reply;
}

static bool has_committed_removal(const struct node *n)
{
    const struct configuration *c = member_configuration(n->member);
    return c->count == 2 && member_status(n->member).applied_index >= c->index;
}

/* The leader dies at the moment at which the removal is committed: the next one has
 * to tell the state of it, or the removed node could vote again as what it was. */
TEST(world, a_removed_node_is_told_so_whoever_led_when_it_was_removed)
{
    enum { SEEDS = 3, STEPS_MAX = 20000, STEP_US = 50 };
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *w = open_calm(seed);
        test_context("seed %u", (unsigned)seed);
        struct node *a = leader_of(w);
        REQUIRE(a != NULL);
        struct node *c = &w->nodes[(a->number + 1) % w->node_count];
        uint64_t id = member_status(c->member).directory_id;
        struct member_request request = {.done = on_removed};
        struct member_change_request change = {.change = MEMBER_REMOVE, .name = c->name};
        node_crash(c, false);
        member_change(a->member, &change, &request);
        unsigned steps = 0;
        for (; steps < STEPS_MAX && !has_committed_removal(a); steps++) {
            world_run_for(w, STEP_US);
        }
        EXPECT(steps < STEPS_MAX);
        node_crash(a, false);
        world_run_for(w, WORLD_SECOND);
        node_start(a);
        world_run_for(w, 3 * WORLD_SECOND);
        node_start(c);
        world_run_for(w, 5 * WORLD_SECOND);
        REQUIRE(c->member != NULL);
        EXPECT(member_status(c->member).directory_id != id);
        world_destroy(w);
    }
}

/* All that belongs to a directory; what belongs to the machine stays. */
static void swap_directories(struct node *a, struct node *b)
{
    struct node old = *a;
    a->disk = b->disk;
    a->hard = b->hard;
    a->checkpoint_index = b->checkpoint_index;
    b->disk = old.disk;
    b->hard = old.hard;
    b->checkpoint_index = old.checkpoint_index;
}

/* A directory is a member, wherever it runs: each node goes on as what its new
 * directory says, and a promise that it has made is kept at the other address. */
TEST(world, two_nodes_with_each_others_directories_go_on)
{
    enum { ROUNDS = 3 };
    struct world *w = open_calm(1);
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct node *a = leader_of(w);
        REQUIRE(a != NULL);
        struct node *b = &w->nodes[(a->number + 1 + round % 2) % w->node_count];
        uint64_t ids[] = {member_status(a->member).directory_id,
                          member_status(b->member).directory_id};
        uint64_t acked = w->counts.acked_writes;
        node_crash(a, false);
        node_crash(b, false);
        swap_directories(a, b);
        node_start(a);
        node_start(b);
        world_run_for(w, 5 * WORLD_SECOND);
        EXPECT(w->counts.acked_writes > acked);
        EXPECT_UINT(member_status(a->member).directory_id, ids[1]);
        EXPECT_UINT(member_status(b->member).directory_id, ids[0]);
    }
    world_run(w); /* nothing is lost, all have the same state */
    world_destroy(w);
}

static void lose_raft_log(struct node *n)
{
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    EXPECT_OK(io_list(fake_disk_io(n->disk), "/data/raft", &names, &count, &e));
    EXPECT(count > 0);
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        EXPECT_OK(io_join(path, "/data/raft", names[i].name, &e));
        fake_disk_remove(n->disk, path);
    }
    mem_free(names);
}

static uint64_t first_index(const struct node *n)
{
    return member_status(n->member).replica.first_index;
}

/* An idle cluster whose nodes keep one entry below a checkpoint, the first one 'keep'. */
static struct world *open_idle(uint64_t keep)
{
    struct world *w = open_calm(1);
    for (size_t i = 0; i < w->node_count; i++) {
        w->log_keep = i == 0 ? keep : 1;
        node_crash(&w->nodes[i], false);
        node_start(&w->nodes[i]);
    }
    world_run(w);
    world_run_for(w, 10 * WORLD_SECOND);
    return w;
}

/* The one that is done first can't know yet that a majority will be. */
TEST(world, a_log_is_cut_up_to_the_last_checkpoint_of_an_idle_cluster)
{
    struct world *w = open_idle(1);
    for (size_t i = 0; i < w->node_count; i++) {
        uint64_t checkpoint = member_status(w->nodes[i].member).checkpoint_index;
        EXPECT(checkpoint > 0);
        EXPECT_UINT(first_index(&w->nodes[i]), checkpoint);
    }
    world_destroy(w);
}

/* The others have cut away what a node lacks whose log is lost, and make no checkpoint while
 * nobody writes: its own, which is as new as theirs, has to do. */
TEST(world, an_idle_cluster_takes_back_a_node_that_lost_its_log)
{
    struct world *w = open_idle(50);
    struct node *n = &w->nodes[0];
    EXPECT(first_index(n) < first_index(&w->nodes[1]));
    EXPECT(member_status(n->member).checkpoint_index > 0);
    node_crash(n, false);
    lose_raft_log(n);
    n->damaged = true;
    node_start(n);
    world_run_for(w, 5 * WORLD_SECOND);
    EXPECT_STR(member_state_name(member_state(n->member)), "running");
    EXPECT(check_is_converged(w));
    world_destroy(w);
}

struct refused {
    struct member_request request; /* first */
    enum err_code code;
    bool session_unknown;
};

static void on_refused(struct member_request *r, const struct member_reply *reply)
{
    struct refused *a = (struct refused *)r;
    a->code = reply->code;
    a->session_unknown = reply->result.session_unknown;
}

/* A client that is told so opens a new session; else it could never go on. */
TEST(world, every_node_says_that_a_session_is_unknown)
{
    struct world *w = open_calm(1);
    for (size_t i = 0; i < w->node_count; i++) {
        struct refused a = {.request.done = on_refused};
        struct command command = {.kind = COMMAND_WRITE, .session = 7, .sequence = 1};
        member_propose(w->nodes[i].member, &command, &a.request);
        world_run_for(w, WORLD_SECOND);
        EXPECT_ERR(a.code, ERR_UNKNOWN_OUTCOME);
        EXPECT(a.session_unknown);
    }
    world_run(w);
    world_destroy(w);
}

struct hand_over {
    struct member_request request; /* first */
    bool answered;
    enum err_code code;
    uint64_t leader; /* as the asked node knew then */
};

static void on_handed_over(struct member_request *r, const struct member_reply *reply)
{
    struct hand_over *h = (struct hand_over *)r;
    h->answered = true;
    h->code = reply->code;
    h->leader = member_status(r->member).replica.leader;
}

TEST(world, a_hand_over_is_answered_once_the_other_node_leads)
{
    struct world *w = open_calm(1);
    struct node *a = leader_of(w);
    REQUIRE(a != NULL);
    struct node *b = &w->nodes[(a->number + 1) % w->node_count];
    struct hand_over h = {.request.done = on_handed_over};
    member_transfer(a->member, b->name, &h.request);
    EXPECT(!h.answered);
    world_run_for(w, WORLD_SECOND);
    EXPECT(h.answered);
    EXPECT_INT(h.code, ERR_OK);
    EXPECT(h.leader == member_status(b->member).directory_id);
    EXPECT(leader_of(w) == b);
    world_destroy(w);
}

/* It sleeps, so it can't take the lead; the others go on with the leader they have. */
TEST(world, a_hand_over_that_nobody_takes_fails_and_the_leader_leads_on)
{
    struct world *w = open_calm(1);
    struct node *a = leader_of(w);
    REQUIRE(a != NULL);
    struct node *b = &w->nodes[(a->number + 1) % w->node_count];
    struct hand_over h = {.request.done = on_handed_over};
    b->paused = true;
    fake_net_pause(w->net, b->number, true);
    member_transfer(a->member, b->name, &h.request);
    world_run_for(w, 2 * WORLD_SECOND);
    EXPECT(h.answered);
    EXPECT_INT(h.code, ERR_DEADLINE);
    EXPECT(leader_of(w) == a);
    b->paused = false;
    fake_net_pause(w->net, b->number, false);
    world_run(w);
    world_destroy(w);
}

/* What says so is refused meanwhile. */
TEST(world, a_cluster_whose_last_founder_comes_during_a_hand_over_is_formed)
{
    enum { STEP_US = 100 };
    struct world *w = world_create(&(struct world_options){.seed = 1, .calm = true});
    struct node *late = &w->nodes[2];
    while (member_status(w->nodes[0].member).cluster_id == 0) {
        world_run_for(w, WORLD_MS);
    }
    node_crash(late, false);
    world_run_for(w, 2 * WORLD_SECOND);
    struct node *a = leader_of(w);
    REQUIRE(a != NULL);
    struct node *b = &w->nodes[1 - a->number];
    node_start(late);
    while (member_state(late->member) != MEMBER_RUNNING) {
        world_run_for(w, STEP_US);
    }
    EXPECT(!member_status(a->member).formed);
    struct hand_over h = {.request.done = on_handed_over};
    b->paused = true;
    fake_net_pause(w->net, b->number, true);
    member_transfer(a->member, b->name, &h.request);
    world_run_for(w, 3 * WORLD_SECOND);
    EXPECT_INT(h.code, ERR_DEADLINE);
    EXPECT(leader_of(w) == a);
    EXPECT(member_status(a->member).formed);
    b->paused = false;
    fake_net_pause(w->net, b->number, false);
    world_run(w);
    world_destroy(w);
}

/* Its command is refused meanwhile, and an idle cluster makes no other checkpoint. */
TEST(world, a_checkpoint_that_is_asked_for_during_a_hand_over_is_answered)
{
    for (unsigned taken = 0; taken < 2; taken++) {
        struct world *w = open_calm(1);
        test_context("taken=%u", taken);
        world_run(w);
        world_run_for(w, 10 * WORLD_SECOND);
        struct node *a = leader_of(w);
        REQUIRE(a != NULL);
        struct node *b = &w->nodes[(a->number + 1) % w->node_count];
        struct hand_over h = {.request.done = on_handed_over};
        struct hand_over checkpoint = {.request.done = on_handed_over};
        b->paused = taken == 0;
        fake_net_pause(w->net, b->number, b->paused);
        member_transfer(a->member, b->name, &h.request);
        member_checkpoint(a->member, &checkpoint.request);
        world_run_for(w, 5 * WORLD_SECOND);
        EXPECT(h.answered);
        EXPECT(leader_of(w) == (taken == 1 ? b : a));
        EXPECT(checkpoint.answered);
        EXPECT_INT(checkpoint.code, taken == 1 ? ERR_UNAVAILABLE : ERR_OK);
        b->paused = false;
        fake_net_pause(w->net, b->number, false);
        world_run(w);
        world_destroy(w);
    }
}

/* It would wait for that node, and refuse writes meanwhile. All hold the same: nobody writes. */
TEST(world, a_leader_that_stops_chooses_no_node_that_is_silent)
{
    for (size_t i = 1; i <= 2; i++) {
        struct world *w = open_calm(1);
        world_run(w);
        struct node *a = leader_of(w);
        REQUIRE(a != NULL);
        struct node *silent = &w->nodes[(a->number + i) % w->node_count];
        silent->paused = true;
        fake_net_pause(w->net, silent->number, true);
        world_run_for(w, WORLD_SECOND);
        member_stop(a->member, w->now_us / WORLD_MS + 30000);
        world_run_for(w, 300 * WORLD_MS);
        struct node *b = leader_of(w);
        EXPECT(b != NULL);
        EXPECT(b != a);
        silent->paused = false;
        fake_net_pause(w->net, silent->number, false);
        world_run(w);
        world_destroy(w);
    }
}

/* Whoever it hands over to, it hears of no leader any more: the answer can't wait for one. */
TEST(world, a_hand_over_of_a_leader_that_is_cut_off_fails)
{
    struct world *w = open_calm(1);
    struct node *a = leader_of(w);
    REQUIRE(a != NULL);
    struct hand_over h = {.request.done = on_handed_over};
    unsigned groups[WORLD_NODES_MAX] = {0};
    groups[a->number] = 1;
    member_transfer(a->member, "", &h.request);
    fake_net_partition(w->net, groups, w->now_us);
    world_run_for(w, 5 * WORLD_SECOND);
    EXPECT(h.answered);
    EXPECT(h.code == ERR_DEADLINE || h.code == ERR_UNKNOWN_OUTCOME);
    fake_net_heal(w->net, w->now_us);
    world_run(w);
    world_destroy(w);
}

/* Of five voters another one may hold it, too, and commit it later. */
TEST(world, a_change_that_another_leader_replaced_has_an_unknown_outcome)
{
    struct world *w = open_calm(1);
    struct node *a = leader_of(w);
    REQUIRE(a != NULL);
    struct refused change = {.request.done = on_refused};
    struct command command = {.kind = COMMAND_OPEN_SESSION};
    unsigned groups[WORLD_NODES_MAX] = {0};
    groups[a->number] = 1;
    fake_net_partition(w->net, groups, w->now_us);
    member_propose(a->member, &command, &change.request);
    world_run_for(w, 5 * WORLD_SECOND);
    EXPECT_INT(change.code, ERR_OK); /* no answer yet */
    fake_net_heal(w->net, w->now_us);
    world_run_for(w, 5 * WORLD_SECOND);
    EXPECT_ERR(change.code, ERR_UNKNOWN_OUTCOME);
    world_run(w);
    world_destroy(w);
}

static void fail(void *arg)
{
    struct world *w = arg;
    world_fail(w, "this is %s", "wrong");
}

TEST(world, says_the_seed_and_how_to_replay_it_when_something_is_wrong)
{
    struct world *w = world_create(&(struct world_options){.seed = 1234});
    EXPECT_DIES(fail, w, "seed 1234 FAILED at 1.000000 s: this is wrong");
    EXPECT_DIES(fail, w, "replay: simulator --first 1234 --seeds 1 --verbose");
    world_destroy(w);
}
