/* SPDX-License-Identifier: Apache-2.0 */
/* Appends in flight, and what a replica does on a long or narrow link. */
#include "raft/raft_flight.h"

#include "raft/raft_replica.h"
#include "raft/test/single.h"
#include "testkit/test.h"

TEST(raft_flight, counts_the_bytes_of_more_batches_than_it_lists)
{
    struct raft_flight f = {0};
    uint64_t sent_ms = 0;
    for (uint64_t i = 1; i <= 100; i++) {
        raft_flight_add(&f, i, (struct raft_batch){i, 10, i});
    }
    EXPECT(raft_flight_acknowledge(&f, 3, &sent_ms));
    EXPECT_UINT(sent_ms, 3);
    EXPECT_UINT(f.size, 970);
    EXPECT(!raft_flight_acknowledge(&f, 3, &sent_ms));
    raft_flight_add(&f, 4, (struct raft_batch){5, 20, 200});
    EXPECT_UINT(f.size, 20);
}

static uint64_t last_sent(const struct single *s, uint64_t last)
{
    for (size_t i = 0, count = single_sent_count(s, 2, RAFT_APPEND_ENTRIES); i < count; i++) {
        struct single_sent sent = single_sent(s, 2, RAFT_APPEND_ENTRIES, i);
        if (sent.entry_count > 0) {
            EXPECT(last < 5 || sent.entry_first == last + 1);
            last = sent.entry_first + sent.entry_count - 1;
        }
    }
    return last;
}

TEST(raft_flight, a_distant_peer_gets_several_batches_in_a_round_trip_and_each_once)
{
    enum { ROUND_TRIP_MS = 30, TRIPS = 9, COUNT = 200, SIZE = 100000 };
    struct single s;
    single_open(&s, &(struct single_options){.count = 3, .cache_size_max = 1 << 30});
    single_lead(&s);
    EXPECT_OK(single_submit(&s, COUNT, SIZE));
    single_acknowledge(&s, 3);
    uint64_t term = single_status(&s).term;
    uint64_t sent[ROUND_TRIP_MS] = {0};
    uint64_t last = 0;
    single_forget(&s);
    EXPECT_OK(single_result(&s, 2, term, 4, 1));
    for (size_t ms = 0; ms < (size_t)TRIPS * ROUND_TRIP_MS; ms++) {
        EXPECT_OK(single_result(&s, 2, term, 0, sent[ms % ROUND_TRIP_MS]));
        sent[ms % ROUND_TRIP_MS] = last = last_sent(&s, last);
        single_forget(&s);
        EXPECT_OK(single_tick(&s, 1));
    }
    EXPECT_UINT(last, single_status(&s).last_index);
    single_close(&s);
}

TEST(raft_flight, the_rejections_of_one_loss_cause_one_repeat)
{
    struct single s;
    single_open(&s, &(struct single_options){.count = 5});
    single_lead(&s);
    single_acknowledge(&s, 2);
    EXPECT_OK(single_submit(&s, 1, 10000));
    struct replica_status now = single_status(&s);
    for (int loss = 0; loss < 2; loss++) {
        single_forget(&s);
        for (int i = 0; i < 5; i++) {
            EXPECT_OK(single_result(&s, 2, now.term, now.last_index, now.last_index - 1));
            EXPECT_OK(single_tick(&s, 100));
        }
        EXPECT_UINT(last_sent(&s, now.last_index - 1), now.last_index);
        uint64_t round = single_sent(&s, 2, SINGLE_PING, 0).packet.round;
        EXPECT_OK(single_round(&s, 2, RAFT_MESSAGE_PONG, now.term, round));
    }
    single_close(&s);
}

/* For three seconds, only parts of messages come from node 2. */
static void trickle(struct single *s, bool clock_advances)
{
    for (uint64_t ms = 1; ms < 3000; ms += 20) {
        EXPECT_OK(single_tick(s, 20));
        struct event event = {
            .type = EVENT_ARRIVING, .id = 2, .peer_clock_ms = clock_advances ? ms : 1};
        EXPECT_OK(single_step(s, &event));
    }
}

TEST(raft_flight, arriving_bytes_keep_a_follower_unless_its_leader_has_stopped_leading)
{
    struct single s;
    single_open(&s, &(struct single_options){.count = 3});
    EXPECT_OK(single_heartbeat(&s, 2, 2, 0, 0, 0));
    trickle(&s, false);
    EXPECT_UINT(single_sent_count(&s, 3, RAFT_REQUEST_VOTE), 0);
    trickle(&s, true);
    EXPECT(single_sent_count(&s, 3, RAFT_REQUEST_VOTE) > 0);
    single_close(&s);
}

TEST(raft_flight, arriving_bytes_of_a_peer_without_a_clock_prevent_no_election)
{
    struct single s;
    single_open(&s, &(struct single_options){.count = 3});
    EXPECT_OK(single_heartbeat(&s, 2, 2, 0, 0, 0));
    for (int i = 0; i < 150; i++) {
        EXPECT_OK(single_tick(&s, 20));
        EXPECT_OK(single_step(&s, &(struct event){.type = EVENT_ARRIVING, .id = 2}));
    }
    EXPECT(single_sent_count(&s, 3, RAFT_REQUEST_VOTE) > 0);
    single_close(&s);
}

TEST(raft_flight, arriving_bytes_keep_a_leader_but_confirm_no_read_and_commit_nothing)
{
    struct single s;
    single_open(&s, &(struct single_options){.count = 3});
    single_lead(&s);
    single_acknowledge(&s, 2);
    EXPECT_OK(single_submit(&s, 1, 8));
    struct event read = {.type = EVENT_READ, .token = 1};
    EXPECT_OK(single_step(&s, &read));
    trickle(&s, false);
    EXPECT_INT(single_status(&s).role, REPLICA_LEADER);
    EXPECT_UINT(single_count(&s, ACTION_READ_READY), 0);
    EXPECT(single_status(&s).commit_index < single_status(&s).last_index);
    trickle(&s, true);
    EXPECT(single_status(&s).role != REPLICA_LEADER);
    single_close(&s);
}
