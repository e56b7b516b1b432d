/* SPDX-License-Identifier: Apache-2.0 */
#include "raft/tail_doubt.h"

#include "raft/repair_wire.h"
#include "raft/test/single.h"
#include "testkit/test.h"

enum { GRACE_MS = 10000, BEGIN_MS = 1000, OWN_LAST = 10 };

/* A peer's log: entries 1 to 'last', all of one term. Term 0: their identity is lost. */
struct peer_log {
    uint64_t last, term;
    bool leads;
};

static struct tail_doubt *open_doubt(uint64_t grace_ms)
{
    return tail_doubt_open(&(struct tail_doubt_options){.id = 1, .seed = 7, .grace_ms = grace_ms},
                           BEGIN_MS);
}

/* Asks a peer and returns its response in 'out'. */
static void ask(struct tail_doubt *d, uint64_t id, struct peer_log log, struct buf *out)
{
    struct buf request = {0};
    struct repair_question q;
    tail_doubt_request(d, id, OWN_LAST, &request);
    REQUIRE_OK(repair_question_decode(buf_bytes(&request), &q, NULL));
    EXPECT_UINT(q.term_above, 0);
    struct repair_said said = {
        .question = q.question,
        .term = 9,
        .leader = log.leads ? id : 0,
        .leader_term = log.leads ? log.term : 0,
        .first = 1,
        .last = log.last,
    };
    uint64_t first = q.ranges[0].first;
    if (first <= log.last) {
        struct slot slot = {.kind = log.term != 0 ? SLOT_WHOLE : SLOT_UNKNOWN, .term = log.term};
        slot_runs_add(&said.runs, (struct slot_run){first, log.last - first + 1, slot});
    }
    repair_said_encode(&said, out);
    repair_said_deinit(&said);
    buf_deinit(&request);
}

static void hear(struct tail_doubt *d, uint64_t id, struct peer_log log, uint64_t now_ms)
{
    struct buf response = {0};
    ask(d, id, log, &response);
    EXPECT(tail_doubt_response(d, id, buf_bytes(&response), now_ms));
    buf_deinit(&response);
}

static struct tail_doubt_verdict judge(const struct tail_doubt *d, uint64_t now_ms)
{
    struct configuration c;
    single_configuration("vvvs", 1, &c);
    return tail_doubt_judge(d, &c, &(struct replica_status){.last_index = OWN_LAST, .last_term = 1},
                            now_ms);
}

TEST(tail_doubt, nobody_is_elected_until_every_other_voter_has_reported_its_log)
{
    struct tail_doubt *d = open_doubt(GRACE_MS);
    hear(d, 2, (struct peer_log){12, 1, false}, BEGIN_MS);
    struct tail_doubt_verdict v = judge(d, BEGIN_MS);
    EXPECT(v.floor.closed && v.silent && v.awaited == 3);
    hear(d, 3, (struct peer_log){15, 0, false}, BEGIN_MS); /* it repairs its log */
    v = judge(d, BEGIN_MS);
    EXPECT(v.floor.closed && !v.silent && v.awaited == 3);
    hear(d, 3, (struct peer_log){15, 1, false}, BEGIN_MS);
    v = judge(d, BEGIN_MS);
    EXPECT(!v.floor.closed && v.floor.term == 1 && v.floor.index == 15 && !v.expired);
    tail_doubt_close(d);
}

TEST(tail_doubt, a_shorter_log_of_a_later_term_is_learned_by_a_second_request)
{
    struct tail_doubt *d = open_doubt(GRACE_MS);
    hear(d, 2, (struct peer_log){20, 1, false}, BEGIN_MS);
    hear(d, 3, (struct peer_log){6, 2, false}, BEGIN_MS);
    EXPECT(judge(d, BEGIN_MS).floor.closed);
    hear(d, 3, (struct peer_log){6, 2, false}, BEGIN_MS);
    struct tail_doubt_verdict v = judge(d, BEGIN_MS);
    EXPECT(!v.floor.closed && v.floor.term == 2 && v.floor.index == 6);
    tail_doubt_close(d);
}

TEST(tail_doubt, only_the_latest_response_to_our_own_request_counts)
{
    struct tail_doubt *d = open_doubt(GRACE_MS);
    struct tail_doubt *other = tail_doubt_open(&(struct tail_doubt_options){.id = 1, .seed = 8}, 0);
    struct buf late = {0};
    struct buf foreign = {0};
    ask(d, 2, (struct peer_log){30, 1, false}, &late);
    ask(other, 2, (struct peer_log){40, 1, false}, &foreign);
    hear(d, 2, (struct peer_log){12, 1, false}, BEGIN_MS);
    tail_doubt_voter_wiped(d, 3, BEGIN_MS);
    EXPECT(tail_doubt_response(d, 2, buf_bytes(&late), BEGIN_MS));
    EXPECT(!tail_doubt_response(d, 2, buf_bytes(&foreign), BEGIN_MS));
    EXPECT(!tail_doubt_response(d, 2, bytes_str("\xff"), BEGIN_MS));
    struct tail_doubt_verdict v = judge(d, BEGIN_MS);
    EXPECT(!v.floor.closed && v.floor.index == 12);
    buf_deinit(&late);
    buf_deinit(&foreign);
    tail_doubt_close(other);
    tail_doubt_close(d);
}

TEST(tail_doubt, after_the_grace_period_a_silent_voter_is_ignored_and_named)
{
    struct tail_doubt *d = open_doubt(GRACE_MS);
    hear(d, 2, (struct peer_log){OWN_LAST, 1, false}, BEGIN_MS);
    EXPECT(judge(d, BEGIN_MS + GRACE_MS - 1).floor.closed);
    struct tail_doubt_verdict v = judge(d, BEGIN_MS + GRACE_MS);
    EXPECT(!v.floor.closed && v.expired && v.ignored == 3);
    tail_doubt_close(d);

    d = open_doubt(TAIL_DOUBT_FOREVER);
    EXPECT(judge(d, UINT64_MAX - 1).floor.closed);
    tail_doubt_close(d);
}

TEST(tail_doubt, a_voter_that_returns_at_the_last_moment_has_time_to_win)
{
    struct tail_doubt *d = open_doubt(GRACE_MS);
    uint64_t returned_ms = BEGIN_MS + GRACE_MS - 1;
    hear(d, 2, (struct peer_log){OWN_LAST, 1, false}, BEGIN_MS);
    hear(d, 3, (struct peer_log){15, 1, false}, returned_ms);
    struct tail_doubt_verdict v = judge(d, returned_ms + GRACE_MS - 1);
    EXPECT(!v.expired && v.floor.index == 15 && v.ignored == 0);
    v = judge(d, returned_ms + GRACE_MS);
    EXPECT(v.expired && v.ignored == 3);
    tail_doubt_close(d);
}

TEST(tail_doubt, many_peers_do_not_push_out_one_that_keeps_responding)
{
    struct tail_doubt *d = open_doubt(GRACE_MS);
    for (uint64_t id = 100; id < 100 + 3 * LIMIT_REPAIR_PEERS; id++) {
        hear(d, 2, (struct peer_log){12, 1, false}, BEGIN_MS);
        hear(d, id, (struct peer_log){99, 1, false}, BEGIN_MS);
    }
    EXPECT_UINT(judge(d, BEGIN_MS).floor.index, 12);
    tail_doubt_close(d);
}

TEST(tail_doubt, a_follower_is_caught_up_when_it_has_stored_what_the_leader_reported_first)
{
    static const uint64_t terms[] = {2};
    struct tail_doubt *d = open_doubt(GRACE_MS);
    struct single s;
    single_open(&s, &(struct single_options){.count = OWN_LAST - 1});
    hear(d, 2, (struct peer_log){12, 2, true}, BEGIN_MS);
    hear(d, 2, (struct peer_log){50, 2, true}, BEGIN_MS);
    struct single_append append = {
        .term = 2, .prev = 10, .prev_term = 1, .terms = terms, .count = 1};
    EXPECT_OK(single_append(&s, 2, &append));
    EXPECT(!tail_doubt_is_caught_up(d, s.replica));
    append.prev = 11;
    append.prev_term = 2;
    s.disk_held = true;
    EXPECT_OK(single_append(&s, 2, &append));
    EXPECT(!tail_doubt_is_caught_up(d, s.replica));
    single_sync(&s);
    EXPECT(tail_doubt_is_caught_up(d, s.replica));
    single_close(&s);
    tail_doubt_close(d);
}

TEST(tail_doubt, a_leader_is_caught_up_when_its_barrier_is_committed)
{
    struct tail_doubt *d = open_doubt(GRACE_MS);
    struct single s;
    single_open(&s, &(struct single_options){.count = OWN_LAST - 1});
    single_lead(&s);
    EXPECT(!tail_doubt_is_caught_up(d, s.replica));
    single_acknowledge(&s, 2);
    EXPECT(tail_doubt_is_caught_up(d, s.replica));
    single_close(&s);
    tail_doubt_close(d);
}
