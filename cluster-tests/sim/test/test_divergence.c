/* SPDX-License-Identifier: Apache-2.0 */
/* A node whose state went another way (here: it starts with its sessions forgotten,
 * as a fault of memory or of the program would have it): its checkpoints differ, the
 * others notice, and it is refilled where a majority says what is right (safety-rules.md E4). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/member/member_weaken.h"
#include "node/test/weaken_skip.h"
#include "proto/wire.h"
#include "sim/world.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/state/db.h"

enum { SEEDS = TEST_SANITIZED ? 1 : 3, TEXT_SIZE = 4096, LIMIT_S = 20 };

static struct world *open_scene(const struct world_options *options)
{
    struct world_options calm = *options;
    calm.calm = true;
    struct world *w = world_create(&calm);
    w->diverges = true;
    world_run_for(w, 7 * WORLD_SECOND);
    CHECK(w->counts.acked_writes > 0);
    CHECK(w->counts.checkpoints > 0);
    return w;
}

/* The i-th node after the one that leads. */
static struct node *follower(struct world *w, size_t i)
{
    for (size_t k = 0; k < w->node_count; k++) {
        struct node *n = &w->nodes[k];
        if (node_is_serving(n) && member_status(n->member).replica.role == REPLICA_LEADER) {
            return &w->nodes[(k + i) % w->node_count];
        }
    }
    CHECK(false);
    return NULL;
}

/* It starts once more, with another state than it had. */
static void divert(struct node *n)
{
    struct world *w = n->world;
    node_crash(n, false);
    unsigned weaken = w->weaken;
    w->weaken |= WEAKEN_SESSIONS;
    node_start(n);
    w->weaken = weaken; /* its next start is as it should be */
    n->diverted = true;
}

static const char *message_of(const struct node *n, char text[TEXT_SIZE])
{
    (void)snprintf(text, TEXT_SIZE, "%s",
                   n->member == NULL ? "" : member_status(n->member).message);
    return text;
}

static bool says(const struct node *n, const char *part)
{
    char text[TEXT_SIZE];
    return strstr(message_of(n, text), part) != NULL;
}

static bool wait_until_says(struct world *w, const struct node *n, const char *part)
{
    uint64_t limit_us = w->now_us + LIMIT_S * WORLD_SECOND;
    while (!says(n, part) && w->now_us < limit_us) {
        world_run_for(w, 50 * WORLD_MS);
    }
    return says(n, part);
}

/* Two agree: the third stops, takes their state, and is one of them again. */
TEST(divergence, a_node_that_differs_from_a_majority_is_refilled)
{
    if (weaken_skip()) {
        return;
    }
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        test_context("seed %" PRIu64, seed);
        struct world *w = open_scene(&(struct world_options){.seed = seed});
        struct node *n = follower(w, 1); /* what a leader answers is its own state's */
        divert(n);
        uint64_t incarnation = n->incarnation;
        uint64_t limit_us = w->now_us + LIMIT_S * WORLD_SECOND;
        while (n->incarnation == incarnation && w->now_us < limit_us) {
            world_run_for(w, 50 * WORLD_MS);
        }
        EXPECT_UINT(n->incarnation, incarnation + 1); /* it gave up its checkpoint, once */
        EXPECT_UINT(w->counts.fail_stops, 0);
        world_run(w); /* ends with one state hash on all */
        EXPECT_UINT(n->incarnation, incarnation + 1);
        char text[TEXT_SIZE];
        for (size_t i = 0; i < 3; i++) {
            EXPECT_STR(message_of(&w->nodes[i], text), "");
        }
        world_destroy(w);
    }
}

/* C is down; of A and B one has diverged, and nobody can tell which. When C is back,
 * and makes the same checkpoint from its log, it decides. */
TEST(divergence, a_third_node_decides_between_two)
{
    if (weaken_skip()) {
        return;
    }
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        test_context("seed %" PRIu64, seed);
        struct world *w = open_scene(&(struct world_options){.seed = seed});
        struct node *a = follower(w, 0);
        struct node *b = follower(w, 1);
        struct node *c = follower(w, 2);
        divert(b);
        world_run_for(w, 300 * WORLD_MS); /* it is there again, before the next checkpoint */
        node_crash(c, false);
        EXPECT(wait_until_says(w, a, "no majority agrees"));
        EXPECT(wait_until_says(w, b, "no majority agrees"));
        uint64_t incarnation = b->incarnation;
        world_run_for(w, 5 * WORLD_SECOND);
        EXPECT_UINT(b->incarnation, incarnation);
        EXPECT(says(a, "neither node is repaired"));
        EXPECT(says(b, "neither node is repaired"));
        node_start(c);
        world_run(w); /* ends with one state hash on all */
        EXPECT_UINT(b->incarnation, incarnation + 1);
        world_destroy(w);
    }
}

/* What docs/corruption.md tells the operator: B's manifests are removed, so it takes the
 * checkpoint of A; so does C. */
static void decide_for(struct node *a, struct node *b)
{
    struct world *w = a->world;
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    node_crash(b, false);
    REQUIRE_OK(io_list(fake_disk_io(b->disk), "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        REQUIRE_OK(io_join(path, "/data/tsdb", names[i].name, &e));
        if (strncmp(names[i].name, "checkpoint-", 11) == 0) {
            fake_disk_remove(b->disk, path);
        }
    }
    mem_free(names);
    node_start(b);
    world_run(w); /* ends with every acknowledged row on all three, and one state hash */
    char text[TEXT_SIZE];
    EXPECT_STR(message_of(a, text), "");
    EXPECT_STR(message_of(b, text), "");
}

/* A and C are the majority that holds C's checkpoint, and C's log may end right there. A can
 * continue that log only while it has the checkpoint's own entry, and it sends no snapshot. */
TEST(divergence, the_entry_of_the_third_nodes_checkpoint_stays_in_the_log)
{
    if (weaken_skip()) {
        return;
    }
    struct world *w = open_scene(&(struct world_options){.seed = 1, .fixed_sizes = true});
    struct node *a = follower(w, 0);
    struct node *b = follower(w, 1);
    struct node *c = follower(w, 2);
    uint64_t held = member_status(c->member).checkpoint_index;
    node_crash(c, false);
    divert(b);
    REQUIRE(wait_until_says(w, a, "no majority agrees"));
    uint64_t disputed = member_status(a->member).checkpoint_index;
    uint64_t limit_us = w->now_us + LIMIT_S * WORLD_SECOND;
    while (member_status(a->member).checkpoint_index == disputed) { /* the next one cuts the log */
        CHECK(w->now_us < limit_us);
        world_run_for(w, 50 * WORLD_MS);
    }
    EXPECT_UINT(member_status(a->member).replica.first_index, held);
    node_start(c);
    world_run(w); /* ends with one state hash on all */
    world_destroy(w);
}

/* C has been down for so long that A and B have cut their logs behind it: what was
 * acknowledged since is in their checkpoints alone, and these differ. */
static bool keeps_what_was_acknowledged(uint64_t seed, unsigned weaken)
{
    struct world *w = open_scene(&(struct world_options){.seed = seed, .weaken = weaken});
    struct node *a = follower(w, 0);
    struct node *b = follower(w, 1);
    struct node *c = follower(w, 2);
    uint64_t last = member_status(c->member).replica.last_index;
    node_crash(c, false);
    uint64_t limit_us = w->now_us + LIMIT_S * WORLD_SECOND;
    while (wal_index_first(storage_wal(a->storage, STORAGE_RAFT)) <= last + 1 ||
           wal_index_first(storage_wal(b->storage, STORAGE_RAFT)) <= last + 1) {
        CHECK(w->now_us < limit_us);
        world_run_for(w, 50 * WORLD_MS);
    }
    uint64_t applied = member_status(a->member).applied_index;
    divert(b);
    world_run_for(w, 12 * WORLD_SECOND);
    bool keeps = node_is_serving(a) && member_status(a->member).applied_index >= applied;
    if (weaken == 0) {
        EXPECT(says(a, "no majority agrees"));
        EXPECT(says(b, "no majority agrees"));
        node_start(c); /* and is given neither checkpoint */
        world_run_for(w, 5 * WORLD_SECOND);
        EXPECT(member_status(c->member).checkpoint_index <= last);
        EXPECT(says(a, "no majority agrees"));
        decide_for(a, b);
    }
    world_destroy(w);
    return keeps;
}

/* Without the rule both give up what they have, and what only they had is gone. */
TEST(divergence, e4_one_against_one_nobody_is_refilled)
{
    if (weaken_skip()) {
        return;
    }
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        test_context("seed %" PRIu64, seed);
        EXPECT(keeps_what_was_acknowledged(seed, 0));
        EXPECT(!keeps_what_was_acknowledged(seed, WEAKEN_MAJORITY));
    }
}

/* --- reading all rows --- */

static bool reads_all(const struct node *n)
{
    return n->working[LANE_COUNT].first != NULL;
}

static void run_until_reads(struct world *w, const struct node *n)
{
    uint64_t limit_us = w->now_us + LIMIT_S * WORLD_SECOND;
    while (!reads_all(n) && w->now_us < limit_us) {
        world_run_for(w, 50 * WORLD_MS);
    }
    REQUIRE(reads_all(n));
}

/* Looks at a node's disk while it reads its checkpoint, and may stop the node at the first read. */
struct reader {
    struct node *node;
    bool stop;
    bool begun;
    uint64_t begun_us;
    uint64_t before, last; /* reads by then */
};

static void on_disk_call(void *context)
{
    struct reader *r = context;
    struct node *n = r->node;
    if (!reads_all(n) || (r->begun && n->world->now_us != r->begun_us)) {
        return;
    }
    r->last = fake_disk_calls_of(n->disk, FAKE_DISK_READ);
    if (!r->begun) {
        r->begun = true;
        r->begun_us = n->world->now_us;
        r->before = r->last;
        if (r->stop) {
            member_abort(n->member);
        }
    }
}

/* Of a large database that takes hours, and the process would be killed for it. */
TEST(divergence, a_stop_does_not_wait_for_a_checkpoint_to_be_read)
{
    if (weaken_skip()) {
        return;
    }
    struct world *w = open_scene(&(struct world_options){.seed = 1});
    struct reader whole = {.node = follower(w, 0)};
    struct reader stopped = {.node = follower(w, 2), .stop = true};
    w->long_read_us = 100 * WORLD_MS;
    divert(follower(w, 1));
    fake_disk_watch(whole.node->disk, on_disk_call, &whole);
    fake_disk_watch(stopped.node->disk, on_disk_call, &stopped);
    world_run_for(w, 5 * WORLD_SECOND);
    fake_disk_watch(whole.node->disk, NULL, NULL);
    fake_disk_watch(stopped.node->disk, NULL, NULL);
    EXPECT(whole.begun);
    EXPECT(stopped.begun);
    EXPECT(stopped.last - stopped.before < (whole.last - whole.before) / 2);
    world_run(w);
    world_destroy(w);
}

/* Admin.StateHash is the other one: both would take all threads of the pool. */
TEST(divergence, a_checkpoint_is_not_read_beside_another_long_read)
{
    if (weaken_skip()) {
        return;
    }
    struct world *w = open_scene(&(struct world_options){.seed = 1});
    struct node *a = follower(w, 0);
    w->long_read_us = 100 * WORLD_MS;
    EXPECT(member_long_read_begin(a->member));
    divert(follower(w, 1));
    for (unsigned i = 0; i < 100; i++) {
        world_run_for(w, 50 * WORLD_MS);
        EXPECT(!reads_all(a));
    }
    member_long_read_end(a->member);
    run_until_reads(w, a);
    EXPECT(!member_long_read_begin(a->member));
    world_run(w);
    EXPECT(member_long_read_begin(a->member));
    world_destroy(w);
}

/* --- two versions of the program --- */

struct ask {
    struct member_request request; /* first */
    bool answered;
    enum err_code code;
    uint64_t session;
};

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct ask *a = (struct ask *)r;
    a->answered = true;
    a->code = reply->code;
    a->session = reply->result.session;
}

static struct ask propose(struct world *w, const struct command *command)
{
    struct ask a = {.request = {.done = on_answer}};
    member_propose(follower(w, 0)->member, command, &a.request);
    world_run_for(w, WORLD_SECOND);
    REQUIRE(a.answered);
    return a;
}

/* The answer to a request that was refused is in the checkpoints of all. */
static void be_refused(struct world *w)
{
    struct buf body = {0};
    wire_put_str(&body, 1, "nowhere");
    struct ask opened = propose(w, &(struct command){.kind = COMMAND_OPEN_SESSION});
    EXPECT_OK(opened.code);
    struct command drop = {.kind = COMMAND_DROP_DATABASE,
                           .session = opened.session,
                           .sequence = 1,
                           .sequence_open = 1,
                           .body = buf_bytes(&body)};
    EXPECT_ERR(propose(w, &drop).code, ERR_NOT_FOUND);
    buf_deinit(&body);
}

/* As if it ran another version, that words this answer in another way. */
static void reword(struct node *n)
{
    static const char text[] = "no database \"nowhere\"";
    struct tsdb *db = member_tsdb(n->member);
    struct buf b = {0};
    sessions_encode(db->sessions, &b);
    size_t at = 0;
    while (at + sizeof text <= b.size && memcmp(b.data + at, text, sizeof text - 1) != 0) {
        at++;
    }
    REQUIRE(at + sizeof text <= b.size);
    b.data[at] = 'N';
    struct cursor in = cursor_of(buf_bytes(&b));
    struct sessions *reworded = NULL;
    REQUIRE_OK(sessions_decode(&in, &reworded, NULL));
    sessions_close(db->sessions);
    db->sessions = reworded;
    buf_deinit(&b);
}

static uint64_t log_first(const struct node *n)
{
    return wal_index_first(storage_wal(n->storage, STORAGE_RAFT));
}

/* The states are the same, and reading them takes longer than it is until the next checkpoint:
 * before that is known, the node holds what no majority has, and its log grows. */
TEST(divergence, a_node_that_words_an_answer_differently_goes_on_cutting_its_log)
{
    enum { CHECKPOINT_S = 3, READ_S = 8, ROUNDS = 8 };
    struct world *w = open_scene(&(struct world_options){.seed = 1});
    struct node *n = follower(w, 1);
    be_refused(w);
    w->long_read_us = READ_S * WORLD_SECOND;
    reword(n);
    world_run_for(w, (READ_S + 3 * CHECKPOINT_S) * WORLD_SECOND);
    for (unsigned i = 0; i < ROUNDS; i++) {
        uint64_t first = log_first(n);
        be_refused(w); /* something for the next checkpoint: the clients end some time */
        world_run_for(w, 3 * CHECKPOINT_S * WORLD_SECOND);
        EXPECT(log_first(n) > first);
    }
    char text[TEXT_SIZE];
    for (size_t i = 0; i < w->node_count; i++) {
        EXPECT_UINT(w->nodes[i].incarnation, 1);
        EXPECT_STR(message_of(&w->nodes[i], text), "");
    }
    world_run(w);
    world_destroy(w);
}

/* ... and a state that is another one is found all the same. */
TEST(divergence, a_difference_is_found_that_takes_longer_to_read_than_a_checkpoint_lasts)
{
    if (weaken_skip()) {
        return;
    }
    struct world *w = open_scene(&(struct world_options){.seed = 1});
    struct node *n = follower(w, 1);
    w->long_read_us = 8 * WORLD_SECOND;
    divert(n);
    uint64_t incarnation = n->incarnation;
    uint64_t limit_us = w->now_us + 2 * LIMIT_S * WORLD_SECOND;
    while (n->incarnation == incarnation && w->now_us < limit_us) {
        world_run_for(w, 50 * WORLD_MS);
    }
    EXPECT_UINT(n->incarnation, incarnation + 1);
    world_run(w);
    EXPECT_UINT(n->incarnation, incarnation + 1);
    world_destroy(w);
}
