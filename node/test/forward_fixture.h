/* SPDX-License-Identifier: Apache-2.0 */
/* A member with one peer, whose messages the test makes. */
#ifndef TIDEMARK_NODE_TEST_FORWARD_FIXTURE_H
#define TIDEMARK_NODE_TEST_FORWARD_FIXTURE_H

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "proto/tidemark/peer/v1/raft.pb-c.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { PEER = 77, FIELD_RAFT = 1 };

/* A leader with a table, and another node that is connected to it. */
static inline void open_with_peer(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    struct peer_hello hello = {.directory_id = PEER,
                               .start_counter = 1,
                               .nonce = 5,
                               .cluster_version_max = CLUSTER_VERSION_MIN,
                               .cluster_id = member_status(s->member).cluster_id,
                               .name = "n2",
                               .peer_address = "b:1"};
    member_peer_up(s->member, &hello);
    solo_run(s, 0);
}

/* A heartbeat of the next term: the other node leads. */
static inline void follow_peer(struct solo *s)
{
    struct replica_status r = member_status(s->member).replica;
    Tidemark__Peer__V1__AppendEntries append;
    tidemark__peer__v1__append_entries__init(&append);
    append.term = r.term + 1;
    append.prev_log_index = r.last_index;
    append.prev_log_term = r.last_term;
    append.leader_commit = r.commit_index;
    Tidemark__Peer__V1__RaftMessage message;
    tidemark__peer__v1__raft_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__RAFT_MESSAGE__BODY_APPEND_ENTRIES;
    message.append_entries = &append;
    struct buf body = {0};
    struct buf frame = {0};
    size_t size = tidemark__peer__v1__raft_message__get_packed_size(&message);
    (void)tidemark__peer__v1__raft_message__pack(&message, buf_extend(&body, size));
    wire_put_bytes(&frame, FIELD_RAFT, buf_bytes(&body));
    member_peer_message(s->member, PEER, buf_bytes(&frame));
    solo_run(s, 0);
    buf_deinit(&body);
    buf_deinit(&frame);
    REQUIRE_UINT(member_status(s->member).replica.leader, PEER);
}

/* The other node hands over a command. */
static inline void forward_as(struct solo *s, uint64_t token, enum command_kind kind,
                              struct bytes body)
{
    struct command command = {.kind = kind, .body = body};
    struct buf request = {0};
    command_put(&request, &command);
    Tidemark__Peer__V1__Forward forward;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__forward__init(&forward);
    tidemark__peer__v1__peer_message__init(&message);
    forward.token = token;
    forward.kind = (uint32_t)kind;
    forward.request.data = request.data;
    forward.request.len = request.size;
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FORWARD;
    message.forward = &forward;
    solo_say(s, PEER, &message);
    buf_deinit(&request);
}

static inline void forward(struct solo *s, enum command_kind kind, struct bytes body)
{
    forward_as(s, member_next_token(s->member), kind, body);
}

static inline uint32_t answered_code(const struct solo *s)
{
    Tidemark__Peer__V1__PeerMessage *m =
        tidemark__peer__v1__peer_message__unpack(NULL, s->sent.size, s->sent.data);
    REQUIRE(m != NULL);
    REQUIRE_INT(m->body_case, TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FORWARD_ANSWER);
    uint32_t code = m->forward_answer->code;
    tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
    return code;
}

#endif
