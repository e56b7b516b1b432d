/* SPDX-License-Identifier: Apache-2.0 */
/* Who may join, and who makes way: one node that leads, and others that only say that they are
 * there. Voters that are replaced are played in sim/. */
#include <stdio.h>

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { ASK_MS = 500, LONG_MS = 3000, FIRST = 100 };

static void open_leader(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    EXPECT(member_status(s->member).healthy);
}

static void ask_to_join(struct solo *s, uint64_t id, const char *name)
{
    char copy[64];
    (void)snprintf(copy, sizeof copy, "%s", name);
    Tidemark__Peer__V1__JoinRequest request;
    tidemark__peer__v1__join_request__init(&request);
    request.name = copy;
    request.peer_address = copy;
    request.client_address = copy;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_JOIN_REQUEST;
    message.join_request = &request;
    solo_say(s, id, &message);
}

static void say_progress(struct solo *s, uint64_t id)
{
    Tidemark__Peer__V1__Progress progress;
    tidemark__peer__v1__progress__init(&progress);
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_PROGRESS;
    message.progress = &progress;
    solo_say(s, id, &message);
}

/* As a node does that waits: again and again. */
static void keep_asking(struct solo *s, uint64_t id, const char *name)
{
    for (unsigned ms = 0; ms < LONG_MS; ms += ASK_MS) {
        ask_to_join(s, id, name);
        solo_run(s, ASK_MS);
    }
}

/* Why it has to wait. */
static void expect_told(struct solo *s, uint64_t id, const char *name, const char *part)
{
    ask_to_join(s, id, name);
    EXPECT_UINT(s->sent_to, id);
    Tidemark__Peer__V1__PeerMessage *m =
        tidemark__peer__v1__peer_message__unpack(NULL, s->sent.size, s->sent.data);
    REQUIRE(m != NULL);
    REQUIRE(m->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_JOIN_REFUSED);
    EXPECT_CONTAINS(m->join_refused->reason, part);
    tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
}

static void expect_refused(struct solo *s, uint64_t id, const char *name, const char *part)
{
    keep_asking(s, id, name);
    EXPECT(configuration_find(member_configuration(s->member), id) == NULL);
    expect_told(s, id, name, part);
}

static void expect_joins(struct solo *s, uint64_t id, const char *name)
{
    keep_asking(s, id, name);
    EXPECT(configuration_find(member_configuration(s->member), id) != NULL);
}

static enum err_code outcome;

static void on_changed(struct member_request *r, const struct member_reply *reply)
{
    (void)r;
    outcome = reply->code;
}

static enum err_code change(struct solo *s, enum member_change what, const char *name, uint64_t id)
{
    struct member_request request = {.done = on_changed};
    struct member_change_request wish = {
        .change = what, .name = name, .id = id, .peer_address = "n2:7071"};
    outcome = ERR_DEADLINE;
    member_change(s->member, &wish, &request);
    solo_run(s, LONG_MS);
    return outcome;
}

/* safety-rules.md B3: its links stay up until it is stopped, and it has no log that tells it. */
TEST(member_manage, a_removed_node_that_runs_on_does_not_come_back)
{
    struct solo s;
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    EXPECT_ERR(change(&s, MEMBER_REMOVE, "n3", FIRST), ERR_NOT_FOUND); /* the id of another */
    EXPECT_OK(change(&s, MEMBER_REMOVE, "n2", 0));
    expect_refused(&s, FIRST, "n2", "was removed from the cluster");
    EXPECT_ERR(change(&s, MEMBER_ADD, "n2", FIRST), ERR_STATE);
    EXPECT_UINT(member_configuration(s.member)->count, 1);
    solo_connect(&s, FIRST + 1, "n2"); /* it was started again */
    expect_joins(&s, FIRST + 1, "n2");
    solo_close(&s);
}

/* Until the state knows it, no checkpoint is made, and no level changed. */
TEST(member_manage, any_number_of_nodes_can_be_removed)
{
    struct solo s;
    struct buf body = {0};
    open_leader(&s);
    for (uint64_t id = FIRST + 1; id <= FIRST + LIMIT_REMOVED_NODES_MAX; id++) {
        buf_reset(&body);
        wire_put_fixed64(&body, 1, id);
        REQUIRE_OK(solo_propose(&s, COMMAND_NODE_REMOVED, buf_bytes(&body)));
    }
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    EXPECT_OK(change(&s, MEMBER_REMOVE, "n2", 0));
    expect_refused(&s, FIRST, "n2", "was removed from the cluster");
    EXPECT_UINT(s.member->peers.nodes.count, LIMIT_REMOVED_NODES_MAX);
    buf_deinit(&body);
    solo_close(&s);
}

/* All were down, and it is back first: the others have yet to read that they removed it. */
TEST(member_manage, a_removed_node_is_told_also_by_who_knew_it_no_more)
{
    struct solo s;
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    EXPECT_OK(change(&s, MEMBER_REMOVE, "n2", 0));
    EXPECT_UINT(s.disconnects, 0);
    solo_crash(&s, false);
    s.options.hold_apply_when_open = true;
    solo_start(&s);
    solo_run(&s, LONG_MS);
    solo_connect(&s, FIRST, "n2");
    solo_run(&s, LONG_MS);
    EXPECT_UINT(s.disconnects, 0);
    s.hold[LANE_APPLY] = false;
    solo_run(&s, LONG_MS);
    EXPECT_UINT(s.disconnects, 1);
    solo_close(&s);
}

TEST(member_manage, who_can_not_join_now_is_told_why)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    solo_run(&s, LONG_MS);
    solo_connect(&s, FIRST, "n2");
    expect_refused(&s, FIRST, "n2", "set ts.wal.wal_level to 3");
    solo_close(&s);
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "1"));
    solo_connect(&s, FIRST + 1, "n3");
    expect_refused(&s, FIRST + 1, "n3", "only at ts.wal.wal_level 3");
    member_peer_down(s.member, FIRST);
    solo_connect(&s, FIRST + 2, "n2"); /* back with an empty disk */
    expect_joins(&s, FIRST + 2, "n2");
    solo_close(&s);
}

/* Both moved, one after the other: they would look for each other where neither is. Who is where
 * it was before may be of another cluster. */
TEST(member_manage, a_member_is_dialed_where_it_started_last)
{
    struct solo s;
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    struct peer_hello hello = {.protocol = PEER_PROTOCOL,
                               .directory_id = FIRST,
                               .start_counter = 2,
                               .nonce = 6,
                               .cluster_id = member_status(s.member).cluster_id,
                               .name = "n2",
                               .peer_address = "elsewhere:7071"};
    member_peer_up(s.member, &hello);
    solo_run(&s, LONG_MS);
    EXPECT_STR((const char *)s.dialed.data, "elsewhere:7071 ");
    solo_crash(&s, false);
    solo_start(&s);
    solo_run(&s, LONG_MS);
    EXPECT_STR((const char *)s.dialed.data, "elsewhere:7071 ");
    solo_close(&s);
}

/* Others store faster than its own disk, so a leader is always behind what is committed. */
TEST(member_manage, members_change_while_writes_are_applied)
{
    struct solo s;
    struct solo_ask write;
    open_leader(&s);
    EXPECT_OK(solo_make_table(&s));
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    s.hold[LANE_APPLY] = true;
    solo_ask_write(&s, 1, &write);
    solo_run(&s, ASK_MS);
    EXPECT(!write.answered);
    struct member_request request = {.done = on_changed};
    struct member_change_request wish = {.change = MEMBER_REMOVE, .name = "n2"};
    outcome = ERR_DEADLINE;
    member_change(s.member, &wish, &request);
    solo_run(&s, ASK_MS);
    EXPECT_ERR(outcome, ERR_DEADLINE); /* no answer yet */
    s.hold[LANE_APPLY] = false;
    solo_run(&s, ASK_MS);
    EXPECT_OK(outcome);
    EXPECT_UINT(member_configuration(s.member)->count, 1);
    solo_close(&s);
}

/* A wish is judged by the members that are committed. */
TEST(member_manage, a_member_that_is_being_added_is_asked_for_again)
{
    struct solo s;
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    s.hold[LANE_APPLY] = true;
    expect_joins(&s, FIRST, "n2");
    EXPECT_ERR(change(&s, MEMBER_REMOVE, "n2", 0), ERR_UNAVAILABLE);
    s.hold[LANE_APPLY] = false;
    solo_run(&s, ASK_MS);
    EXPECT_OK(change(&s, MEMBER_REMOVE, "n2", 0));
    solo_close(&s);
}

/* Its answer was lost. An older directory of that name, which never voted, is still there. */
TEST(member_manage, a_change_that_is_done_may_be_asked_for_again)
{
    struct solo s;
    open_leader(&s);
    struct configuration *both[] = {&s.member->configuration, &s.member->committed};
    for (size_t i = 0; i < 2; i++) {
        struct configuration *c = both[i];
        c->servers[c->count++] =
            (struct server){.id = FIRST, .role = SERVER_STANDBY, .address = "n2@n2:7071"};
        c->servers[c->count++] =
            (struct server){.id = FIRST + 1, .role = SERVER_VOTER, .address = "n2@n2:7071"};
    }
    EXPECT_ERR(change(&s, MEMBER_REPLACE, "n2", 0), ERR_NOT_FOUND);
    EXPECT_OK(change(&s, MEMBER_PROMOTE, "n2", 0));
    EXPECT_INT(s.member->committed.servers[1].role, SERVER_STANDBY);
    solo_close(&s);
}

/* What the one before it had set is in its log, and not in its state yet. */
static void lead_anew_behind_level_1(struct solo *s)
{
    EXPECT_OK(solo_set(s, "ts.wal.wal_level", "1"));
    solo_crash(s, false);
    s->options.hold_apply_when_open = true;
    solo_start(s);
    solo_run(s, LONG_MS);
    EXPECT(member_is_leader(s->member));
}

TEST(member_manage, a_new_leader_does_not_judge_the_level_by_an_old_state)
{
    struct solo s;
    struct solo_ask ask;
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    lead_anew_behind_level_1(&s);
    solo_ask_set(&s, "ts.wal.wal_level", "3", &ask);
    solo_run(&s, ASK_MS);
    EXPECT(ask.answered);
    EXPECT_ERR(ask.reply.code, ERR_UNAVAILABLE);
    EXPECT_ERR(change(&s, MEMBER_PROMOTE, "n2", 0), ERR_UNAVAILABLE);
    s.hold[LANE_APPLY] = false;
    solo_run(&s, LONG_MS);
    EXPECT_UINT(member_status(s.member).wal_level, 1);
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "3"));
    EXPECT_UINT(member_status(s.member).wal_level, 3);
    solo_close(&s);
}

/* The same for a node that asks by itself (safety-rules.md F1). */
TEST(member_manage, a_new_leader_does_not_grow_by_the_level_of_an_old_state)
{
    struct solo s;
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    lead_anew_behind_level_1(&s);
    solo_connect(&s, FIRST + 1, "n3");
    keep_asking(&s, FIRST + 1, "n3");
    s.hold[LANE_APPLY] = false;
    expect_refused(&s, FIRST + 1, "n3", "only at ts.wal.wal_level 3");
    solo_close(&s);
}

/* It gets no log, and can't know that it was added. */
TEST(member_manage, a_spare_is_told_what_it_waits_for)
{
    struct solo s;
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    expect_told(&s, FIRST, "n2", "'tidemark node promote n2'");
    struct configuration *c = &s.member->configuration;
    c->servers[c->count++] =
        (struct server){.id = FIRST - 1, .role = SERVER_VOTER, .address = "n2@n2:7071"};
    s.sent_to = 0;
    ask_to_join(&s, FIRST, "n2");
    EXPECT_UINT(s.sent_to, 0); /* it will replace that one */
    EXPECT_OK(solo_set(&s, "node.replace", "manual"));
    expect_told(&s, FIRST, "n2", "'tidemark node replace n2'");
    solo_close(&s);
}

/* Else it would take its seat when that one restarts. */
TEST(member_manage, the_name_of_a_member_that_runs_is_taken)
{
    struct solo s;
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    solo_connect(&s, FIRST + 1, "n2");
    expect_refused(&s, FIRST + 1, "n2", "the same name");
    expect_refused(&s, FIRST + 1, "n1", "the same name"); /* ours */
    EXPECT_ERR(change(&s, MEMBER_ADD, "n2", FIRST + 1), ERR_STATE);
    say_progress(&s, FIRST);
    member_peer_down(s.member, FIRST); /* it restarts */
    expect_refused(&s, FIRST + 1, "n2", "ran at the same time in the last hour");
    s.now_ms += 3600000; /* it is lost */
    expect_joins(&s, FIRST + 1, "n2");
    solo_close(&s);
}

TEST(member_manage, a_person_puts_a_node_in_the_place_of_one_that_ran_beside_it)
{
    struct solo s;
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    solo_connect(&s, FIRST + 1, "n2");
    solo_run(&s, LONG_MS);
    say_progress(&s, FIRST);
    member_peer_down(s.member, FIRST);
    expect_refused(&s, FIRST + 1, "n2", "or run 'tidemark node add'");
    EXPECT_OK(change(&s, MEMBER_ADD, "n2", FIRST + 1));
    solo_close(&s);
}

/* The old one did not lose its disk, so the new one is somebody else. */
TEST(member_manage, a_voter_that_is_back_is_not_replaced_when_it_restarts_again)
{
    struct solo s;
    open_leader(&s);
    solo_connect(&s, FIRST, "n2");
    expect_joins(&s, FIRST, "n2");
    member_peer_down(s.member, FIRST);
    solo_connect(&s, FIRST + 1, "n2");
    EXPECT_OK(solo_set(&s, "node.replace", "manual"));
    expect_joins(&s, FIRST + 1, "n2");
    struct configuration *both[] = {&s.member->configuration, &s.member->committed};
    for (size_t i = 0; i < 2; i++) {
        both[i]->servers[1].role = SERVER_VOTER;
    }
    EXPECT_OK(solo_set(&s, "node.replace", "auto"));
    solo_run(&s, LONG_MS);
    EXPECT(s.member->membership.change != NULL); /* it is to be replaced */
    solo_connect(&s, FIRST, "n2");
    say_progress(&s, FIRST);
    solo_run(&s, LONG_MS);
    EXPECT(s.member->membership.change == NULL);
    member_peer_down(s.member, FIRST);
    solo_run(&s, LONG_MS);
    EXPECT_INT(s.member->configuration.servers[2].role, SERVER_SPARE);
    expect_told(&s, FIRST + 1, "n2", "'tidemark node replace n2'");
    solo_close(&s);
}

/* Each time under a new id: a container without a volume would fill all places. */
TEST(member_manage, a_node_that_is_wiped_again_and_again_leaves_nothing_behind)
{
    struct solo s;
    open_leader(&s);
    for (uint64_t id = FIRST; id < FIRST + LIMIT_NODES_MAX + 1; id++) {
        solo_connect(&s, id, "n2");
        expect_joins(&s, id, "n2");
        EXPECT_UINT(member_configuration(s.member)->count, 2);
        member_peer_down(s.member, id);
    }
    EXPECT_OK(solo_set(&s, "node.replace", "manual"));
    solo_connect(&s, FIRST - 1, "n2");
    expect_joins(&s, FIRST - 1, "n2");
    EXPECT_UINT(member_configuration(s.member)->count, 3);
    solo_close(&s);
}

TEST(member_manage, a_node_that_may_not_join_shows_why)
{
    struct solo s;
    struct err e;
    char reason[] = "it has the name of another";
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(storage_give_up_identity(s.storage, &e));
    solo_crash(&s, false);
    solo_start(&s);
    solo_run(&s, LONG_MS);
    solo_connect(&s, FIRST, "n2");
    Tidemark__Peer__V1__JoinRefused refused;
    tidemark__peer__v1__join_refused__init(&refused);
    refused.reason = reason;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_JOIN_REFUSED;
    message.join_refused = &refused;
    solo_say(&s, FIRST, &message);
    EXPECT_CONTAINS(member_status(s.member).message, "waiting to join cluster");
    EXPECT_CONTAINS(member_status(s.member).message, reason);
    solo_close(&s);
}
