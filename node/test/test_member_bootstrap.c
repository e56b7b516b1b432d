/* SPDX-License-Identifier: Apache-2.0 */
/* The first of three founders, and what it asks the others; founding itself: test_bootstrap.c. */
#include <stdio.h>

#include "node/cluster/bootstrap_wire.h"
#include "node/disk/salvage.h"
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/tsdb_install.h"

enum { OLD = 7, NEW = 8, CLUSTER = 99, STEP_MS = 5, LONG_MS = 1000 };

static void connect_b(struct solo *s, uint64_t id)
{
    struct peer_hello hello = {
        .protocol = PEER_PROTOCOL, .directory_id = id, .start_counter = 1, .nonce = id};
    (void)snprintf(hello.name, sizeof hello.name, "n2");
    (void)snprintf(hello.peer_address, sizeof hello.peer_address, "b:1");
    member_peer_up(s->member, &hello);
}

/* The last message, if it was said to that node just now. */
static bool is_question(const struct solo *s, uint64_t id)
{
    enum { WIRE_LENGTH_DELIMITED = 2 };
    return s->sent_to == id &&
           s->sent.data[0] == (PEER_FIELD_FOUND_QUESTION << 3 | WIRE_LENGTH_DELIMITED);
}

static bool is_asked(struct solo *s, uint64_t id)
{
    bool asked = false;
    for (unsigned ms = 0; ms < LONG_MS; ms += STEP_MS) {
        s->sent_to = 0;
        solo_run(s, STEP_MS);
        asked |= is_question(s, id);
    }
    return asked;
}

/* It is another directory at the same address, and the link of the one before may end late. */
TEST(member_bootstrap, a_node_that_was_wiped_before_the_cluster_is_founded_is_asked)
{
    for (unsigned late = 0; late < 2; late++) {
        test_context("late=%u", late);
        struct solo s;
        solo_open(&s, (struct solo_options){.wal_level = 3, .peer_count = 3});
        connect_b(&s, OLD);
        EXPECT(is_asked(&s, OLD));
        if (late == 0) {
            member_peer_down(s.member, OLD);
        }
        connect_b(&s, NEW);
        EXPECT(is_asked(&s, NEW));
        if (late == 1) {
            member_peer_down(s.member, OLD);
        }
        EXPECT(is_asked(&s, NEW));
        member_peer_down(s.member, NEW);
        EXPECT(!is_asked(&s, NEW));
        solo_close(&s);
    }
}

/* To the question that was sent last: that it has no cluster, or that this one is there. */
static void answer_as_b(struct solo *s, uint64_t cluster)
{
    struct cursor c = cursor_of(buf_bytes(&s->sent));
    struct wire_field f;
    struct bootstrap_question question;
    struct buf bytes = {0};
    struct err e;
    REQUIRE(wire_next(&c, &f));
    REQUIRE_OK(bootstrap_question_decode(wire_bytes(&c, &f), &question, &e));
    struct bootstrap_answer answer = {
        .question = question.question,
        .answerer = {.directory_id = OLD, .name = "n2", .peer_address = "b:1"},
        .empty = cluster == 0,
        .cluster_id = cluster,
        .holds_entries = cluster != 0,
        .peers = question.peers,
    };
    bootstrap_answer_encode(&answer, &bytes);
    member_bootstrap_response(s->member, buf_bytes(&bytes));
    buf_deinit(&bytes);
}

/* Of two founders the first: it founds a cluster, or joins that one, and dies after so many calls
 * to the disk. Which cluster it is; 0: it was all done. */
static uint64_t cut_short(struct solo *s, uint64_t cluster, uint64_t calls)
{
    solo_open(s, (struct solo_options){.wal_level = 3, .peer_count = 2});
    connect_b(s, OLD);
    for (unsigned ms = 0; ms < LONG_MS && !is_question(s, OLD); ms += STEP_MS) {
        solo_run(s, STEP_MS);
    }
    fake_disk_stop_after(s->disk, calls);
    answer_as_b(s, cluster);
    solo_run(s, 0);
    uint64_t id = s->stopped ? member_status(s->member).cluster_id : 0;
    solo_crash(s, false);
    return id;
}

/* Alone, it would acknowledge what no other node of its cluster ever sees. */
static void expect_goes_on(uint64_t cluster, size_t peer_count)
{
    struct solo s;
    uint64_t id = 0;
    unsigned went_on = 0;
    for (uint64_t calls = 0; (id = cut_short(&s, cluster, calls)) != 0; calls++) {
        test_context("%u calls, cluster %u, %zu peers", (unsigned)calls, (unsigned)cluster,
                     peer_count);
        s.options.peer_count = peer_count;
        s.options.wal_level = peer_count == 0 ? 2 : 3;
        solo_start(&s);
        solo_run(&s, MEMBER_GATE_MS);
        if (member_status(s.member).cluster_id == id) { /* it had noted that */
            went_on++;
            EXPECT_INT(member_state(s.member), MEMBER_RUNNING);
            EXPECT_UINT(member_configuration(s.member)->count, cluster == 0 ? 2 : 0);
        }
        solo_close(&s);
    }
    EXPECT(went_on > 0);
    solo_close(&s);
}

TEST(member_bootstrap, a_founder_that_was_cut_short_founds_no_other_cluster)
{
    expect_goes_on(0, 2);
    expect_goes_on(0, 0); /* started without --peers */
}

TEST(member_bootstrap, a_node_that_was_cut_short_while_it_joined_founds_no_cluster)
{
    expect_goes_on(CLUSTER, 2);
    expect_goes_on(CLUSTER, 0);
}

/* Nobody else was ever asked: others can join it, once it is whole. It waits for them (rule B7). */
TEST(member_bootstrap, a_node_that_was_cut_short_alone_stays_alone_whatever_peers_it_is_given)
{
    bool over = false;
    unsigned went_on = 0;
    for (uint64_t calls = 0; !over; calls++) {
        test_context("%u calls", (unsigned)calls);
        struct err e;
        struct solo s = {
            .options = {.wal_level = 2}, .now_ms = 1000, .disk = fake_disk_create(OLD)};
        fake_disk_stop_after(s.disk, calls);
        bool started = solo_try_start(&s, &e);
        uint64_t id = started ? member_status(s.member).cluster_id : 0;
        over = started && !s.stopped;
        if (started) {
            solo_crash(&s, false);
        }
        fake_disk_kill(s.disk);
        fake_disk_clear_faults(s.disk);
        s.options.peer_count = 2;
        solo_start(&s);
        solo_run(&s, MEMBER_GATE_MS);
        if (id != 0 && member_status(s.member).cluster_id == id) {
            went_on++;
            EXPECT_CONTAINS(member_status(s.member).message, "have joined it, and b:1 has not");
            solo_crash(&s, false);
            s.options.peer_count = 0;
            solo_start(&s);
            EXPECT(member_status(s.member).healthy);
        }
        solo_close(&s);
    }
    EXPECT(went_on > 0);
}

/* A new directory that has nothing but the tsdb/ of a node, as a backup is made. The checkpoint's
 * file is 'manifest'. */
static void start_on_copy(struct solo *s, size_t peer_count, char manifest[IO_PATH_MAX])
{
    char name[TSDB_NAME_SIZE];
    struct err e;
    solo_open(s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_write(s, 1));
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(s, 1000);
    tsdb_manifest_name(member_status(s->member).checkpoint_index, name);
    solo_crash(s, false);
    struct io *io = fake_disk_io(s->disk);
    REQUIRE_OK(io_rename(io, "/data", "/old", &e));
    REQUIRE_OK(io_mkdir(io, "/data", &e));
    REQUIRE_OK(io_rename(io, "/old/tsdb", "/data/tsdb", &e));
    REQUIRE_OK(io_join(manifest, "/data/tsdb", name, &e));
    REQUIRE(fake_disk_has(s->disk, manifest));
    s->options.peer_count = peer_count;
    s->options.wal_level = peer_count == 0 ? 2 : 3;
    solo_start(s);
}

static void expect_refused(struct solo *s, const char *manifest)
{
    EXPECT(s->stopped);
    EXPECT_INT(s->exit_code, 1);
    EXPECT_STR(s->reason, "/data/tsdb contains checkpoints of another node; run 'tidemarkd "
                          "restore' or 'tidemarkd salvage'");
    EXPECT(fake_disk_has(s->disk, manifest));
}

/* As the message says. */
static void expect_salvaged(struct solo *s)
{
    struct salvage_figures figures;
    struct buf text = {0};
    struct err e;
    const struct salvage_options options = {.io = fake_disk_io(s->disk),
                                            .from = "/data",
                                            .to = "/new",
                                            .name = "n1",
                                            .segment_size = 64 * 1024};
    REQUIRE_OK(salvage_run(&options, &figures, &text, &e));
    EXPECT_UINT(figures.slots_lost, 0);
    buf_deinit(&text);
    REQUIRE_OK(io_rename(options.io, "/data", "/copy", &e));
    REQUIRE_OK(io_rename(options.io, "/new", "/data", &e));
    solo_start(s);
    EXPECT_INT(solo_count(s), 1);
}

/* What is founded is empty, and its first checkpoint removes all others. */
TEST(member_bootstrap, a_copy_of_checkpoints_is_not_taken_for_an_empty_directory)
{
    struct solo s;
    char manifest[IO_PATH_MAX];
    start_on_copy(&s, 0, manifest);
    for (unsigned start = 0; start < 2; start++) {
        test_context("start %u", start);
        if (!s.stopped) { /* as long as a checkpoint may take to come */
            EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
            solo_run(&s, 1000);
        }
        expect_refused(&s, manifest);
        solo_crash(&s, false);
        solo_start(&s);
    }
    solo_crash(&s, false);
    expect_salvaged(&s);
    solo_close(&s);
}

/* One that joins a cluster needs not fetch the parts that it has. */
TEST(member_bootstrap, a_copy_of_checkpoints_founds_no_cluster_with_peers_but_may_join_one)
{
    for (uint64_t cluster = 0; cluster <= CLUSTER; cluster += CLUSTER) {
        test_context("cluster %u", (unsigned)cluster);
        struct solo s;
        char manifest[IO_PATH_MAX];
        start_on_copy(&s, 2, manifest);
        connect_b(&s, OLD);
        for (unsigned ms = 0; ms < LONG_MS && !is_question(&s, OLD); ms += STEP_MS) {
            solo_run(&s, STEP_MS);
        }
        answer_as_b(&s, cluster);
        solo_run(&s, MEMBER_GATE_MS);
        if (cluster == 0) {
            expect_refused(&s, manifest);
        } else {
            EXPECT_INT(member_state(s.member), MEMBER_RUNNING);
        }
        solo_close(&s);
    }
}
