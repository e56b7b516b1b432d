/* SPDX-License-Identifier: Apache-2.0 */
/* A core that is started again from disk while the process lives on, because another
 * node asks for a promise: what the one before it had under way must do no harm. */
#include <stdio.h>

#include "base/mem.h"
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "raft/repair_wire.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/tsdb_install.h"
#include "wal/wal_record.h"

enum { PEER = 77 };

static struct peer_hello hello_of_peer(const struct solo *s)
{
    struct peer_hello hello = {.protocol = PEER_PROTOCOL,
                               .directory_id = PEER,
                               .start_counter = 1,
                               .nonce = 5,
                               .cluster_id = member_status(s->member).cluster_id};
    (void)snprintf(hello.name, sizeof hello.name, "n2");
    (void)snprintf(hello.peer_address, sizeof hello.peer_address, "n2:7071");
    return hello;
}

/* One node that leads at level 3, and another that is connected to it. */
static void open_with_peer(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    struct peer_hello hello = hello_of_peer(s);
    member_peer_up(s->member, &hello);
}

/* A node that repairs its log insists on a term above all that it may have voted in. */
static void ask_for_term(struct solo *s)
{
    enum { FIELD_REPAIR_QUESTION = 2, LENGTH_DELIMITED = 2 };
    struct repair_question question = {
        .question = 1, .term_above = member_status(s->member).replica.term + 1, .insist = true};
    struct buf body = {0};
    struct buf message = {0};
    repair_question_encode(&question, &body);
    buf_put_varint(&message, FIELD_REPAIR_QUESTION << 3 | LENGTH_DELIMITED);
    buf_put_blob(&message, buf_bytes(&body));
    member_peer_message(s->member, PEER, buf_bytes(&message));
    buf_deinit(&body);
    buf_deinit(&message);
}

static void restart_core(struct solo *s)
{
    ask_for_term(s);
    EXPECT_INT(member_state(s->member), MEMBER_STARTING);
}

static void expect_well(struct solo *s)
{
    solo_run(s, 5000);
    EXPECT(!s->stopped);
    EXPECT_STR(s->reason, "");
    EXPECT(member_status(s->member).healthy);
}

static void on_changed(struct member_request *r, const struct member_reply *reply)
{
    EXPECT_OK(reply->code);
    r->token = 0;
}

static void add_peer(struct solo *s)
{
    struct member_request request = {.done = on_changed};
    struct member_change_request change = {
        .change = MEMBER_ADD, .name = "n2", .id = PEER, .peer_address = "n2:7071"};
    member_change(s->member, &change, &request);
    solo_run(s, 1000);
    EXPECT_UINT(member_configuration(s->member)->count, 2);
}

/* The core begins with the checkpoint's members, not with today's; and who came later is
 * not taken for one who has left. */
TEST(member_restart, a_member_newer_than_the_checkpoint_stays_one)
{
    for (unsigned checkpoint = 0; checkpoint < 2; checkpoint++) {
        test_context("%u checkpoints", checkpoint);
        struct solo s;
        open_with_peer(&s);
        if (checkpoint == 1) {
            EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
            solo_run(&s, 1000);
            EXPECT(member_status(s.member).checkpoint_index > 0);
        }
        add_peer(&s);
        restart_core(&s);
        expect_well(&s);
        EXPECT_UINT(member_configuration(s.member)->count, 2);
        size_t count = 0;
        const struct tsdb_node *nodes = tsdb_nodes(member_tsdb(s.member), &count);
        for (size_t i = 0; i < count; i++) {
            EXPECT(!nodes[i].removed);
        }
        solo_close(&s);
    }
}

TEST(member_restart, what_is_being_applied_is_awaited)
{
    struct solo s;
    struct solo_ask ask;
    open_with_peer(&s);
    s.hold[LANE_APPLY] = true;
    solo_ask_write(&s, 1, &ask);
    solo_run(&s, 100);
    restart_core(&s);
    solo_run(&s, 1000);
    EXPECT_INT(member_state(s.member), MEMBER_STARTING);
    s.hold[LANE_APPLY] = false;
    expect_well(&s);
    EXPECT_INT(solo_count(&s), 1);
    solo_close(&s);
}

/* A bit of the newest entry, in the log's only segment. Its index. */
static uint64_t damage_last(struct solo *s)
{
    enum { SEGMENT_SIZE = 64 * 1024, IN_PAYLOAD = WAL_RECORD_HEADER_SIZE + 5 };
    struct wal *w = storage_wal(s->storage, STORAGE_RAFT);
    uint64_t index = wal_index_last(w);
    struct io_name *names = NULL;
    size_t count = 0;
    char path[IO_PATH_MAX] = "";
    struct err e;
    REQUIRE_OK(io_list(fake_disk_io(s->disk), "/data/raft", &names, &count, &e));
    REQUIRE(count > 0);
    REQUIRE_OK(io_join(path, "/data/raft", names[0].name, &e));
    mem_free(names);
    fake_disk_flip_bit(s->disk, path, wal_lsn_at(w, index) % SEGMENT_SIZE + IN_PAYLOAD, 3);
    return index;
}

enum { FIELD_QUESTION = 2, FIELD_ANSWER = 3 }; /* of a PeerMessage, for repairs */

static bool has_asked_last(const struct solo *s)
{
    struct cursor c = cursor_of(buf_bytes(&s->sent));
    struct wire_field f;
    return wire_next(&c, &f) && f.number == FIELD_QUESTION;
}

/* The last message, which is a repair's question: the peer has only a checkpoint. */
static void answer_repair(struct solo *s, uint64_t checkpoint)
{
    struct cursor c = cursor_of(buf_bytes(&s->sent));
    struct wire_field f;
    struct repair_question question;
    struct err e;
    REQUIRE(wire_next(&c, &f));
    REQUIRE_OK(repair_question_decode(wire_bytes(&c, &f), &question, &e));
    uint64_t term = member_control(s->member)->checkpoint_term;
    struct repair_said said = {.question = question.question,
                               .term = term,
                               .first = checkpoint + 1,
                               .last = checkpoint,
                               .cut_term = term,
                               .snapshot_index = checkpoint,
                               .snapshot_term = term};
    struct buf body = {0};
    struct buf message = {0};
    repair_said_encode(&said, &body);
    wire_put_bytes(&message, FIELD_ANSWER, buf_bytes(&body));
    member_peer_message(s->member, PEER, buf_bytes(&message));
    buf_deinit(&body);
    buf_deinit(&message);
}

/* A repair begins while a checkpoint is written, behind which members have changed. What it
 * lacks is in that checkpoint alone. 'answered': a peer says at that very moment that it has the
 * same one. */
static void repair_beside_a_checkpoint(bool answered)
{
    enum { LIMIT = 1000 };
    struct solo s;
    test_context("%s", answered ? "a peer has it too" : "nobody answers");
    open_with_peer(&s);
    s.member->options.checkpoint_step = 1; /* it takes minutes unless somebody waits for it */
    EXPECT_OK(solo_write_series(&s, 1, SOLO_ROWS_MAX));
    uint64_t damaged = damage_last(&s);
    s.hold[LANE_POOL] = true;
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    add_peer(&s);
    restart_core(&s);
    solo_run(&s, 100);
    for (unsigned i = 0; i < LIMIT && !has_asked_last(&s); i++) {
        solo_run(&s, 1);
    }
    EXPECT_INT(member_state(s.member), MEMBER_REPAIRING);
    EXPECT_UINT(member_status(s.member).checkpoint_index, 0);
    s.hold[LANE_POOL] = false;
    for (unsigned i = 0; i < LIMIT && member_status(s.member).checkpoint_index == 0; i++) {
        (void)solo_turn(&s);
    }
    uint64_t checkpoint = member_status(s.member).checkpoint_index;
    EXPECT(checkpoint > damaged);
    if (answered) {
        answer_repair(&s, checkpoint);
    }
    expect_well(&s);
    EXPECT_UINT(member_status(s.member).repaired.snapshots, answered ? 1 : 0);
    EXPECT_INT(solo_count(&s), SOLO_ROWS_MAX);
    solo_close(&s);
}

TEST(member_restart, a_repair_goes_on_from_our_own_checkpoint_that_was_under_way)
{
    repair_beside_a_checkpoint(false);
    repair_beside_a_checkpoint(true);
}

/* The only one that votes, and whose log begins behind the first entry. A spare gets no log: nobody
 * else has what the checkpoint holds. */
TEST(member_restart, a_node_that_votes_alone_does_not_start_without_its_manifest)
{
    enum { ROWS = 3 * MEMBER_TRAILING_ENTRIES };
    struct solo s;
    struct err e;
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    open_with_peer(&s);
    add_peer(&s);
    EXPECT_INT(member_configuration(s.member)->servers[1].role, SERVER_SPARE);
    for (int64_t time = 0; time < ROWS; time++) {
        EXPECT_OK(solo_write(&s, time));
    }
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s, 1000);
    EXPECT(wal_index_first(storage_wal(s.storage, STORAGE_RAFT)) > 1);
    tsdb_manifest_name(member_status(s.member).checkpoint_index, name);
    REQUIRE_OK(io_join(path, "/data/tsdb", name, &e));
    solo_crash(&s, false);
    REQUIRE_OK(io_rename(fake_disk_io(s.disk), path, "/data/lost/manifest", &e));
    REQUIRE(!solo_try_start(&s, &e));
    EXPECT_CONTAINS(e.text, "checkpoint 3");
    REQUIRE_OK(io_rename(fake_disk_io(s.disk), "/data/lost/manifest", path, &e));
    solo_start(&s);
    solo_run(&s, 5000);
    EXPECT(!s.stopped);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_close(&s);
}

/* Whoever is not the only one that votes can take the checkpoint from others. */
TEST(member_restart, a_node_is_known_to_be_alone_if_only_it_votes)
{
    static const struct {
        enum server_role self, peer;
        bool alone;
    } cases[] = {
        {SERVER_VOTER, SERVER_SPARE, true},    {SERVER_VOTER, SERVER_STANDBY, true},
        {SERVER_VOTER, SERVER_VOTER, false},   {SERVER_SPARE, SERVER_VOTER, false},
        {SERVER_STANDBY, SERVER_VOTER, false},
    };
    struct solo s;
    struct err e;
    open_with_peer(&s);
    add_peer(&s);
    struct configuration c = *member_configuration(s.member);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("case %zu", i);
        struct buf bytes = {0};
        c.servers[0].role = cases[i].self;
        c.servers[1].role = cases[i].peer;
        configuration_encode(&c, &bytes);
        EXPECT_OK(member_set_committed_configuration(s.member, c.index, buf_bytes(&bytes), &e));
        EXPECT(member_is_sole_voter(s.member) == cases[i].alone);
        buf_deinit(&bytes);
    }
    solo_close(&s);
}

/* So many turns into a change of the level, with the log's lane held. Whether it was over. */
static bool stop_in_change(struct solo *s, unsigned turns, const struct solo_ask *ask)
{
    for (unsigned i = 0; i < turns; i++) {
        (void)solo_turn(s);
        s->now_ms++;
    }
    bool over = ask->answered;
    s->hold[LANE_LOG] = true;
    (void)solo_turn(s);
    return over;
}

static void expect_changed(struct solo *s, const struct solo_ask *ask, unsigned level)
{
    s->hold[LANE_LOG] = false;
    expect_well(s);
    EXPECT(ask->answered);
    EXPECT_OK(ask->reply.code);
    EXPECT_UINT(member_status(s->member).wal_level, level);
    solo_close(s);
}

/* Its hello is stored beside the change, at each moment of it: the term must not fall. */
TEST(member_restart, a_node_may_say_hello_while_the_first_core_begins)
{
    bool over = false;
    for (unsigned turns = 0; !over; turns++) {
        test_context("after %u turns", turns);
        struct solo s;
        struct solo_ask ask;
        solo_open(&s, (struct solo_options){.wal_level = 2});
        solo_run(&s, 1500);
        solo_ask_set(&s, "ts.wal.wal_level", "3", &ask);
        over = stop_in_change(&s, turns, &ask);
        struct peer_hello hello = hello_of_peer(&s);
        member_hello(s.member, 1, &hello);
        expect_changed(&s, &ask, 3);
    }
}

/* One that was removed, and does not know it yet. At each moment of the change. */
TEST(member_restart, a_node_may_ask_for_a_term_while_the_last_core_ends)
{
    bool over = false;
    for (unsigned turns = 0; !over; turns++) {
        test_context("after %u turns", turns);
        struct solo s;
        struct solo_ask ask;
        open_with_peer(&s);
        solo_ask_set(&s, "ts.wal.wal_level", "2", &ask);
        over = stop_in_change(&s, turns, &ask);
        ask_for_term(&s);
        expect_changed(&s, &ask, 2);
    }
}

/* It was started anew after it lost its disk, and the others wait for it. */
TEST(member_restart, a_node_alone_whose_address_belongs_to_a_cluster_takes_no_writes)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&s));
    struct peer_hello hello = hello_of_peer(&s);
    hello.cluster_id++;
    member_hello(s.member, 1, &hello);
    EXPECT(!member_status(s.member).healthy);
    EXPECT_ERR(solo_write(&s, 1), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(s.text, "belongs to cluster");
    EXPECT_CONTAINS(s.text, "if this node lost its disk");
    EXPECT_CONTAINS(s.text, "its address from the --peers of that cluster's nodes");
    solo_run(&s, 6000); /* they ask no more */
    EXPECT(member_status(s.member).healthy);
    EXPECT_OK(solo_write(&s, 1));
    solo_close(&s);
}
