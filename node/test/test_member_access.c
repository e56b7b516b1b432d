/* SPDX-License-Identifier: Apache-2.0 */
/* The leader checks the actor of a request, also of one that another node forwards. */
#include "node/member/member_access.h"

#include "node/member/member_internal.h"
#include "node/member/member_request.h"
#include "node/test/solo.h"
#include "testkit/test.h"
#include "tsdb/access/access_change.h"

enum { PEER = 77, ROOT = 1, ANN = 2 };

static void ask_for_user(struct solo *s, uint64_t by, const char *name, struct solo_ask *ask)
{
    struct access_change change = {
        .operation = ACCESS_CREATE_USER, .actor = {.user = by}, .user = bytes_str(name)};
    change.verifier = scram_verifier_mock(&change.hash, change.user);
    struct buf body = {0};
    access_change_put(&body, &change);
    struct member_request *r = solo_request(ask);
    r->actor = change.actor;
    member_propose(s->member, &(struct command){.kind = COMMAND_ACCESS, .body = buf_bytes(&body)},
                   r);
    solo_run(s, 0);
    buf_deinit(&body);
}

static enum err_code create_user(struct solo *s, uint64_t by, const char *name)
{
    struct solo_ask ask;
    ask_for_user(s, by, name, &ask);
    REQUIRE(ask.answered);
    return ask.reply.code;
}

static void open_with_users(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(create_user(s, 0, "root"));
    EXPECT_OK(create_user(s, ROOT, "ann"));
}

/* ERR_CODE_COUNT: the last message to the peer is no answer. */
static enum err_code last_answer(const struct solo *s)
{
    Tidemark__Peer__V1__PeerMessage *sent =
        tidemark__peer__v1__peer_message__unpack(NULL, s->sent.size, s->sent.data);
    REQUIRE(sent != NULL);
    enum err_code code = sent->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FORWARD_ANSWER
                             ? (enum err_code)sent->forward_answer->code
                             : ERR_CODE_COUNT;
    tidemark__peer__v1__peer_message__free_unpacked(sent, NULL);
    return code;
}

static enum err_code forward_drop(struct solo *s, uint64_t user)
{
    struct buf request = {0};
    command_put(&request, &(struct command){.kind = COMMAND_DROP_TABLE,
                                            .body = bytes_str("\n\001t\022\002kv")});
    Tidemark__Peer__V1__Forward forward = TIDEMARK__PEER__V1__FORWARD__INIT;
    forward.token = member_next_token(s->member);
    forward.kind = COMMAND_DROP_TABLE;
    forward.request = (ProtobufCBinaryData){request.size, request.data};
    forward.actor_user = user;
    Tidemark__Peer__V1__PeerMessage message = TIDEMARK__PEER__V1__PEER_MESSAGE__INIT;
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FORWARD;
    message.forward = &forward;
    buf_reset(&s->sent);
    solo_say(s, PEER, &message);
    buf_deinit(&request);
    enum err_code code = last_answer(s);
    while (code == ERR_CODE_COUNT && solo_turn(s)) {
        code = last_answer(s);
    }
    return code;
}

TEST(member_access, a_forwarded_command_needs_its_right_at_the_leader)
{
    struct solo s;
    open_with_users(&s);
    solo_connect(&s, PEER, "n2");
    EXPECT_ERR(forward_drop(&s, 0), ERR_PERMISSION);
    EXPECT_ERR(forward_drop(&s, ANN), ERR_PERMISSION);
    EXPECT_INT(solo_count(&s), 0);
    EXPECT_OK(forward_drop(&s, ROOT));
    solo_close(&s);
}

TEST(member_access, a_new_leader_holds_a_command_until_it_can_check_the_rights)
{
    for (int catches_up = 0; catches_up <= 1; catches_up++) {
        struct solo s;
        struct solo_ask ask;
        open_with_users(&s);
        s.member->leadership.role_index = UINT64_MAX;
        ask_for_user(&s, ROOT, "bob", &ask);
        solo_run(&s, 100);
        EXPECT(!ask.answered);
        if (catches_up) {
            s.member->leadership.role_index = s.member->applied_index;
        }
        solo_run(&s, catches_up ? 1 : member_handover_length_ms(s.member));
        REQUIRE(ask.answered);
        EXPECT_UINT(ask.reply.code, catches_up ? ERR_OK : ERR_UNAVAILABLE);
        solo_close(&s);
    }
}

TEST(member_access, users_survive_a_power_failure_and_guard_the_member)
{
    struct solo s;
    open_with_users(&s);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_ERR(solo_write(&s, 1), ERR_PERMISSION);
    struct solo_ask ask;
    member_checkpoint(s.member, solo_request(&ask));
    EXPECT_ERR(ask.reply.code, ERR_PERMISSION);
    member_transfer(s.member, "", solo_request(&ask));
    EXPECT_ERR(ask.reply.code, ERR_PERMISSION);
    member_change(s.member, &(struct member_change_request){.change = MEMBER_REMOVE, .name = "n1"},
                  solo_request(&ask));
    EXPECT_ERR(ask.reply.code, ERR_PERMISSION);
    solo_close(&s);
}
