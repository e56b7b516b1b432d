/* SPDX-License-Identifier: Apache-2.0 */
/* What a node keeps of the others that it has links to. */
#include <stdio.h>

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { PEER = 77, OFFER = 1 };

static struct peer_hello hello_of(const struct solo *s, uint64_t id)
{
    return (struct peer_hello){.protocol = PEER_PROTOCOL,
                               .directory_id = id,
                               .start_counter = 1,
                               .nonce = 5,
                               .cluster_version_max = CLUSTER_VERSION_MIN,
                               .cluster_id = member_status(s->member).cluster_id,
                               .name = "n2",
                               .peer_address = "b:1"};
}

static void open_leader(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    EXPECT(member_is_leader(s->member));
}

/* That peer has stored the start that we are in. */
static void say_stored(struct solo *s, uint64_t id)
{
    Tidemark__Peer__V1__HelloStored stored;
    tidemark__peer__v1__hello_stored__init(&stored);
    stored.start_counter = member_status(s->member).start_counter;
    stored.cluster_id = member_status(s->member).cluster_id;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_HELLO_STORED;
    message.hello_stored = &stored;
    solo_say(s, id, &message);
}

static void make_checkpoints(struct solo *s, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        uint64_t before = member_status(s->member).start_counter;
        EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
        REQUIRE(member_status(s->member).start_counter > before);
    }
}

/* Both know each other's start, and it is a member. */
static void join(struct solo *s, uint64_t id, const char *name)
{
    enum { JOIN_MS = 1000 }; /* the one before it of that name makes way */
    struct peer_hello hello = hello_of(s, id);
    (void)snprintf(hello.name, sizeof hello.name, "%s", name);
    member_hello(s->member, OFFER, &hello);
    solo_run(s, 0);
    member_peer_up(s->member, &hello);
    member_join_request(s->member, id, name, hello.peer_address);
    solo_run(s, JOIN_MS);
    REQUIRE(configuration_find(&s->member->committed, id) != NULL);
    say_stored(s, id);
    solo_run(s, 0);
}

/* A question for a status, in which each two bytes are a field that nobody knows: unpacked, it
 * takes 60 and more. */
TEST(member_peer, a_message_that_would_take_far_more_memory_than_its_bytes_ends_the_link)
{
    enum { STATUS_QUESTION = 12 };
    struct solo s;
    struct buf message = {0};
    open_leader(&s);
    solo_connect(&s, PEER, "n2");
    size_t mark = wire_begin(&message, STATUS_QUESTION);
    memset(buf_extend(&message, LIMIT_MIB), 0x10, LIMIT_MIB);
    wire_end(&message, mark);
    member_peer_message(s.member, PEER, buf_bytes(&message));
    EXPECT_UINT(s.disconnects, 1);
    buf_deinit(&message);
    solo_close(&s);
}

/* Each refused, for its name say, and wiped and started again. */
TEST(member_peer, directories_that_never_were_members_take_no_place)
{
    struct solo s;
    open_leader(&s);
    for (uint64_t id = PEER; id <= PEER + LIMIT_NODES_MAX; id++) {
        struct peer_hello hello = hello_of(&s, id);
        member_peer_up(s.member, &hello);
        solo_run(&s, 0);
        member_peer_down(s.member, id);
    }
    EXPECT_UINT(s.member->peers.nodes.count, 0);
    solo_close(&s);
}

/* All lose power, and that peer is off for an hour: it will ask for the nonce of that start. */
TEST(member_peer, what_a_peer_has_stored_of_us_is_known_after_a_power_failure)
{
    enum { SOME = 5 };
    struct solo s;
    open_leader(&s);
    make_checkpoints(&s, SOME);
    struct peer_hello hello = hello_of(&s, PEER);
    member_hello(s.member, OFFER, &hello);
    solo_run(&s, 0);
    member_peer_up(s.member, &hello);
    uint64_t counter = member_status(s.member).start_counter;
    uint64_t nonce = member_nonce_of(s.member, counter);
    say_stored(&s, PEER);
    solo_run(&s, 0);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 1500);
    make_checkpoints(&s, HARD_STATE_STARTS_MAX);
    EXPECT_UINT(member_nonce_of(s.member, counter), nonce);
    EXPECT_UINT(member_nonce_of(s.member, counter - 1), 0);
    solo_close(&s);
}

/* A spare without a volume is wiped at each start. The member that is away meanwhile comes back,
 * and asks for the nonce of the start that it has stored. */
TEST(member_peer, directories_that_come_and_go_do_not_lock_out_a_member)
{
    struct solo s;
    open_leader(&s);
    join(&s, PEER, "n2");
    uint64_t counter = member_status(s.member).start_counter;
    uint64_t nonce = member_nonce_of(s.member, counter);
    EXPECT(nonce != 0);
    member_peer_down(s.member, PEER);
    for (uint64_t id = PEER + 1; id <= PEER + HARD_STATE_STARTS_MAX / 2; id++) {
        make_checkpoints(&s, 2);
        join(&s, id, "n3");
        member_peer_down(s.member, id);
    }
    make_checkpoints(&s, 2);
    EXPECT_UINT(s.member->committed.count, 3);
    EXPECT_UINT(member_nonce_of(s.member, counter), nonce);
    solo_close(&s);
}

/* An image of it could vote, else: nobody would know that it had been further. */
TEST(member_peer, a_node_that_opens_forgets_no_member_for_a_stranger)
{
    struct solo s;
    open_leader(&s);
    join(&s, PEER, "n2");
    struct peer_hello hello = hello_of(&s, PEER);
    for (size_t i = 1; i < HARD_STATE_SEEN_MAX; i++) {
        hello.directory_id++;
        member_hello(s.member, OFFER, &hello);
        solo_run(&s, 0);
    }
    EXPECT_UINT(member_hard(s.member)->seen_count, HARD_STATE_SEEN_MAX);
    solo_crash(&s, false);
    s.hold[LANE_APPLY] = true;
    solo_start(&s);
    EXPECT_INT(member_state(s.member), MEMBER_OPENING);
    hello.directory_id++;
    member_hello(s.member, OFFER, &hello);
    solo_run(&s, 0);
    EXPECT(hard_state_find_seen(member_hard(s.member), hello.directory_id) != NULL);
    EXPECT(hard_state_find_seen(member_hard(s.member), PEER) != NULL);
    solo_close(&s);
}

static void count_line(void *context, const char *line)
{
    (void)line;
    ++*(int *)context;
}

static int64_t no_time(void *context)
{
    (void)context;
    return 0;
}

/* A removed node whose machine serves another cluster may be dialled for weeks. */
TEST(member_peer, a_refusal_that_comes_again_and_again_is_logged_once)
{
    enum { TIMES = 100 };
    struct solo s;
    int lines = 0;
    const struct log log = {
        .level = LOG_WARN, .wall_us = no_time, .write = count_line, .context = &lines};
    struct peer_refusal refusal = {.reason = "it belongs to another cluster"};
    open_leader(&s);
    struct peer_hello hello = hello_of(&s, PEER);
    hello.cluster_id++;
    s.member->log = &log;
    for (unsigned i = 0; i < TIMES; i++) {
        member_hello(s.member, OFFER, &hello);
        member_refused(s.member, PEER, &refusal);
    }
    EXPECT_INT(lines, 3); /* each side of it, and that this sole voter stops serving */
    (void)snprintf(refusal.reason, sizeof refusal.reason, "it was removed");
    member_refused(s.member, PEER, &refusal);
    EXPECT_INT(lines, 4);
    s.member->log = NULL;
    solo_close(&s);
}

static void say_room(struct solo *s, uint64_t id, bool has_room)
{
    Tidemark__Peer__V1__Progress progress;
    tidemark__peer__v1__progress__init(&progress);
    progress.no_room = has_room ? 0 : 1;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_PROGRESS;
    message.progress = &progress;
    solo_say(s, id, &message);
}

/* The next one frees segments of the log there, and can't begin before this one ends. */
TEST(member_peer, a_checkpoint_takes_no_time_while_the_disk_of_a_peer_is_full)
{
    enum { ROWS = 20000 };
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3, .checkpoint_step = 1});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "checkpoint_completion_target", "1"));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    for (int64_t i = 0; i < ROWS; i += SOLO_ROWS_MAX) {
        REQUIRE_OK(solo_write_rows(&s, i, SOLO_ROWS_MAX));
    }
    uint64_t before = member_status(s.member).checkpoint_index;
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_connect(&s, PEER, "n2");
    solo_run(&s, 1000);
    EXPECT_UINT(member_status(s.member).checkpoint_index, before);
    say_room(&s, PEER, false);
    solo_run(&s, 1000);
    EXPECT(member_status(s.member).checkpoint_index > before);
    solo_close(&s);
}

/* Else a write would wait for their disks, and so would the change that makes room on them. */
TEST(member_peer, a_leader_takes_no_writes_for_followers_without_room)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_table(&s));
    struct configuration *c = &s.member->configuration; /* the log is committed here alone */
    for (uint64_t id = PEER; id < PEER + 2; id++) {
        c->servers[c->count++] = (struct server){.id = id, .role = SERVER_VOTER};
        solo_connect(&s, id, "other");
        say_room(&s, id, false);
    }
    EXPECT_ERR(solo_write(&s, 1), ERR_NO_SPACE);
    EXPECT_CONTAINS(s.text,
                    "disk full: a majority of the nodes is out of disk space, including other");
    EXPECT_OK(solo_set(&s, "wal_keep_segments", "0"));
    say_room(&s, PEER, true);
    EXPECT_OK(solo_write(&s, 1));
    solo_close(&s);
}

/* A follower says so when one segment is left. What its leader has sent by then must fit, as all
 * that makes room comes behind it. */
TEST(member_peer, a_full_follower_still_takes_what_is_on_its_way)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    struct storage_room *found = &s.member->disk_space.measured;
    found->taken = found->unit;
    s.member->disk_space.appended = 0;
    struct replica_room room = member_disk_space_for_appends(s.member);
    EXPECT(room.all > found->unit / 4 * 3);
    EXPECT(room.reserved > 0);
    solo_close(&s);
}
