/* SPDX-License-Identifier: Apache-2.0 */
/* Every request ends once: by a reply, a deadline, a stop or a cancellation. */
#include "node/test/solo.h"
#include "testkit/test.h"

enum { ROWS = 20 };

TEST(member_request, a_cancelled_request_is_not_answered)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    solo_fill(&s, ROWS);
    s.hold[LANE_APPLY] = true;
    EXPECT_ERR(solo_write(&s, 500), ERR_DEADLINE); /* cancelled by the helper */
    s.hold[LANE_APPLY] = false;
    solo_run(&s, 100);
    EXPECT(!s.answered);
    EXPECT_INT(solo_count(&s), ROWS + 1); /* it took effect all the same */
    solo_close(&s);
}

enum { WAITING = 3, PEER = 77 };

/* A read, a checkpoint request and a status request, each in a list of its own. */
static void start_waiting(struct solo *s, struct solo_ask asks[WAITING], uint64_t wait_ms)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    solo_fill(s, ROWS);
    solo_connect(s, PEER, "n2");
    s->hold[LANE_POOL] = true;
    for (size_t i = 0; i < WAITING; i++) {
        solo_request(&asks[i])->deadline_ms = wait_ms == 0 ? 0 : s->now_ms + wait_ms;
    }
    member_read(s->member, true, UINT32_MAX, &asks[0].request);
    member_checkpoint(s->member, &asks[1].request);
    member_ask_status(s->member, PEER, &asks[2].request);
    solo_run(s, 100);
    for (size_t i = 0; i < WAITING; i++) {
        EXPECT(!asks[i].answered);
    }
}

static void expect_failed(struct solo *s, const struct solo_ask asks[WAITING], enum err_code code)
{
    for (size_t i = 0; i < WAITING; i++) {
        test_context("request %zu", i);
        EXPECT(asks[i].answered);
        EXPECT_ERR(asks[i].reply.code, code);
    }
    s->hold[LANE_POOL] = false;
    solo_close(s);
}

TEST(member_request, waiting_requests_fail_at_their_deadline)
{
    struct solo s;
    struct solo_ask asks[WAITING];
    start_waiting(&s, asks, 500);
    solo_run(&s, 500);
    expect_failed(&s, asks, ERR_DEADLINE);
}

TEST(member_request, waiting_requests_fail_when_the_node_stops)
{
    struct solo s;
    struct solo_ask asks[WAITING];
    start_waiting(&s, asks, 0);
    member_abort(s.member);
    expect_failed(&s, asks, ERR_UNAVAILABLE);
}
