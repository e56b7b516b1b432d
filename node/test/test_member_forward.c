/* SPDX-License-Identifier: Apache-2.0 */
/* Requests that one node hands to another: there may be no room for them on the way, and they
 * may be none that a node hands over. */
#include "node/member/member_current.h"
#include "node/test/forward_fixture.h"
#include "proto/cluster_version.h"

static void note_answer(struct member_request *r, const struct member_reply *reply)
{
    struct solo_ask *ask = (struct solo_ask *)r;
    ask->answered = true;
    ask->reply = *reply;
}

TEST(member_forward, what_finds_no_room_on_its_way_to_the_leader_is_refused_at_once)
{
    struct solo s;
    struct solo_ask write = {0};
    struct solo_ask read = {.request = {.done = note_answer}};
    struct solo_ask status = {.request = {.done = note_answer}};
    open_with_peer(&s);
    follow_peer(&s);
    s.queue_full = true;
    solo_ask_write(&s, 1, &write);
    member_read(s.member, false, 0, &read.request);
    member_ask_status(s.member, PEER, &status.request);
    REQUIRE(write.answered && write.reply.code == ERR_UNAVAILABLE);
    REQUIRE(read.answered && read.reply.code == ERR_UNAVAILABLE);
    REQUIRE(status.answered && status.reply.code == ERR_UNAVAILABLE);

    s.queue_full = false;
    write = (struct solo_ask){0};
    solo_ask_write(&s, 1, &write);
    EXPECT(!write.answered); /* it is on its way */
    member_peer_down(s.member, PEER);
    EXPECT(write.answered && write.reply.code == ERR_UNKNOWN_OUTCOME);
    solo_close(&s);
}

/* The other node leads, and has been silent for most of an election timeout. */
static void hold_a_write(struct solo *s, struct solo_ask *write)
{
    open_with_peer(s);
    follow_peer(s);
    solo_run(s, 300);
    solo_ask_write(s, 1, write);
    REQUIRE_UINT(s->member->handover.own.list.count, 1);
}

TEST(member_forward, a_held_write_was_never_sent_when_the_overdue_leader_dies)
{
    struct solo s;
    struct solo_ask write = {0};
    hold_a_write(&s, &write);
    member_peer_down(s.member, PEER);
    solo_run(&s, 50);
    EXPECT(write.answered && write.reply.code == ERR_UNAVAILABLE);
    solo_close(&s);
}

TEST(member_forward, a_write_is_held_for_at_most_half_a_second)
{
    struct solo s;
    struct solo_ask write = {0};
    open_with_peer(&s);
    EXPECT_OK(solo_set(&s, "raft.election_timeout", "10s"));
    follow_peer(&s);
    solo_run(&s, 6000);
    solo_ask_write(&s, 1, &write);
    solo_run(&s, 400);
    EXPECT_UINT(s.member->handover.own.list.count, 1);
    solo_run(&s, 150);
    EXPECT_UINT(s.member->forwarder.commands.count, 1);
    member_peer_down(s.member, PEER);
    solo_close(&s);
}

TEST(member_forward, held_writes_keep_their_order_when_a_leader_speaks_again)
{
    struct solo s;
    struct solo_ask first = {0};
    struct solo_ask second = {0};
    hold_a_write(&s, &first);
    follow_peer(&s);
    solo_ask_write(&s, 2, &second);
    solo_run(&s, 50);
    EXPECT(s.member->forwarder.commands.first == &first.request);
    EXPECT(s.member->forwarder.commands.last == &second.request);
    member_peer_down(s.member, PEER);
    solo_close(&s);
}

/* It would be awaited there for ever; the end of the link tells that it won't come. */
TEST(member_forward, an_answer_that_finds_no_room_ends_the_link)
{
    struct solo s;
    open_with_peer(&s);
    Tidemark__Peer__V1__Forward forward;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__forward__init(&forward);
    tidemark__peer__v1__peer_message__init(&message);
    forward.token = 1; /* kind 0: a read */
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FORWARD;
    message.forward = &forward;
    struct buf frame = {0};
    size_t size = tidemark__peer__v1__peer_message__get_packed_size(&message);
    (void)tidemark__peer__v1__peer_message__pack(&message, buf_extend(&frame, size));
    member_peer_message(s.member, PEER, buf_bytes(&frame));
    solo_run(&s, 100);
    EXPECT_UINT(s.disconnects, 0);
    s.queue_full = true;
    member_peer_message(s.member, PEER, buf_bytes(&frame));
    solo_run(&s, 100);
    EXPECT_UINT(s.disconnects, 1);
    buf_deinit(&frame);
    solo_close(&s);
}

TEST(member_forward, a_command_that_arrives_twice_is_proposed_once)
{
    static const uint64_t tokens[] = {2, 1, 2, 1};
    struct solo s;
    struct buf body = {0};
    open_with_peer(&s);
    wire_put_str(&body, 1, "ts.scrub.rate");
    wire_put_str(&body, 2, "7MiB");
    uint64_t applied = member_applied_index(s.member);
    for (size_t i = 0; i < sizeof tokens / sizeof tokens[0]; i++) {
        forward_as(&s, tokens[i], COMMAND_SET_SETTING, buf_bytes(&body));
        solo_run(&s, 0);
    }
    EXPECT_UINT(member_applied_index(s.member), applied + 2);
    buf_deinit(&body);
    solo_close(&s);
}

/* protobuf-c takes no field whose number is written in six bytes, the state does. */
TEST(member_forward, a_setting_is_read_by_the_member_as_by_the_state)
{
    static const char name[] = "\x8a\x80\x80\x80\x80\x00\x0dts.scrub.rate";
    struct solo s;
    struct buf body = {0};
    open_with_peer(&s);
    buf_put(&body, name, sizeof name - 1);
    wire_put_str(&body, 2, "7MiB");
    forward(&s, COMMAND_SET_SETTING, buf_bytes(&body));
    solo_run(&s, 0);
    EXPECT_STR(tsdb_setting(member_tsdb(s.member), "ts.scrub.rate"), "7MiB");
    EXPECT_UINT(s.member->settings.scrub_rate, 7 * LIMIT_MIB);
    buf_deinit(&body);
    solo_close(&s);
}

/* The leader proposes the checkpoint itself, as for a client of its own. */
TEST(member_forward, a_follower_can_ask_for_a_checkpoint)
{
    struct solo s;
    open_with_peer(&s);
    uint64_t applied = member_applied_index(s.member);
    forward(&s, COMMAND_CHECKPOINT, bytes_str("not a Checkpoint message"));
    solo_run(&s, 1000);
    EXPECT(member_status(s.member).checkpoint_index > applied);
    solo_close(&s);
}

/* Only a leader says such things, of what it has seen itself. */
TEST(member_forward, what_no_client_can_ask_for_is_refused)
{
    static const enum command_kind kinds[] = {COMMAND_NODE_START,   COMMAND_CLUSTER_FORMED,
                                              COMMAND_NODE_REMOVED, COMMAND_PART,
                                              COMMAND_PACKED,       COMMAND_EXPIRE};
    struct solo s;
    struct buf id = {0};
    open_with_peer(&s);
    wire_put_fixed64(&id, 1, PEER);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        test_context("kind %d", (int)kinds[i]);
        forward(&s, kinds[i], buf_bytes(&id));
        EXPECT_UINT(answered_code(&s), ERR_INVALID);
    }
    buf_deinit(&id);
    solo_close(&s);
}

TEST(member_forward, a_node_that_has_just_lost_its_leader_is_not_cut_off)
{
    struct solo s;
    open_with_peer(&s);
    EXPECT(!member_is_cut_off(s.member));
    follow_peer(&s);
    member_peer_down(s.member, PEER);
    EXPECT(!member_is_cut_off(s.member));
    solo_close(&s);
}

static void answer_cancel(struct solo *s, uint64_t peer_id, uint64_t token, bool found)
{
    Tidemark__Peer__V1__CancelResponse response;
    tidemark__peer__v1__cancel_response__init(&response);
    response.token = token;
    response.found = found;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_CANCEL_RESPONSE;
    message.cancel_response = &response;
    solo_say(s, peer_id, &message);
}

TEST(member_forward, a_cancel_request_awaits_the_connected_peers)
{
    static struct solo_ask asks[MEMBER_CANCELS_MAX + 1];
    struct solo s;
    open_with_peer(&s);
    solo_connect(&s, PEER + 1, "n3");
    for (size_t i = 0; i <= MEMBER_CANCELS_MAX; i++) {
        member_forward_cancel(s.member, 1, 2, solo_request(&asks[i]));
        EXPECT(asks[i].answered == (i == MEMBER_CANCELS_MAX));
    }
    EXPECT_ERR(asks[MEMBER_CANCELS_MAX].reply.code, ERR_FULL);
    answer_cancel(&s, PEER, asks[0].request.token, true);
    answer_cancel(&s, PEER, asks[1].request.token, false);
    EXPECT(asks[0].answered && !asks[1].answered);
    answer_cancel(&s, PEER + 1, asks[1].request.token, false);
    EXPECT(asks[1].answered);
    for (size_t i = 2; i < MEMBER_CANCELS_MAX; i++) {
        member_cancel(s.member, &asks[i].request);
    }
    solo_close(&s);
}
