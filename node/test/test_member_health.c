/* SPDX-License-Identifier: Apache-2.0 */
/* The verdict of a node without peers, and reports that make no sense. The simulator's
 * test_sickness.c has the clusters. */
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/test.h"

TEST(member_health, a_stalled_node_without_peers_says_so_and_does_not_lag)
{
    for (unsigned level = 1; level <= 3; level++) {
        struct solo s;
        struct solo_ask ask = {0};
        solo_open(&s, (struct solo_options){.wal_level = level});
        solo_fill(&s, 1);
        s.hold[LANE_LOG] = true;
        solo_ask_write(&s, 500, &ask);
        solo_run(&s, 30000);
        struct member_status status = member_status(s.member);
        EXPECT(status.sickness.is_stalled);
        EXPECT(!status.sickness.is_lagging && !status.sickness.is_slow);
        EXPECT(status.healthy);
        EXPECT_CONTAINS(status.message, "is stalled: it has not finished a write for ");
        s.hold[LANE_LOG] = false;
        solo_run(&s, 100);
        EXPECT(ask.answered);
        EXPECT_OK(ask.reply.code);
        EXPECT_STR(member_status(s.member).message, "");
        solo_close(&s);
    }
}

static uint64_t trip_after(struct member *m, struct peer *p, uint64_t echo_ms, uint64_t age_ms)
{
    Tidemark__Peer__V1__Health report = TIDEMARK__PEER__V1__HEALTH__INIT;
    report.echo_ms = echo_ms;
    report.echo_age_ms = age_ms;
    report.delay_ms = UINT64_MAX;
    member_health_take_report(m, p, &report);
    return p->health.trip_ms;
}

TEST(member_health, a_round_trip_counts_only_if_it_is_possible_and_the_link_was_idle)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 2000);
    struct member *m = s.member;
    struct peer *p = member_peer_add(m, 77);
    EXPECT_UINT(trip_after(m, p, m->now_ms + 1, 0), 0);
    EXPECT_UINT(trip_after(m, p, m->now_ms - 900, UINT64_MAX), 0);
    EXPECT_UINT(trip_after(m, p, m->now_ms - 800, 500), 300);
    member_health_heard(m, 77, LIMIT_MIB);
    EXPECT_UINT(trip_after(m, p, m->now_ms - 700, 0), 0);
    EXPECT_UINT(trip_after(m, p, m->now_ms - 600, 0), 0);
    EXPECT_UINT(trip_after(m, p, m->now_ms - 500, 0), 500);
    solo_close(&s);
}
