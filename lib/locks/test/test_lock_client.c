/* SPDX-License-Identifier: Apache-2.0 */
#include "locks/lock_client.h"

#include "locks/test/lock_net.h"
#include "testkit/test.h"

struct scene {
    struct lock_net net;
    struct net_call a, b, c;
};

TEST(lock_client, it_sends_nothing_until_a_lock_is_needed_and_then_keeps_its_lease)
{
    struct scene s;
    net_open(&s.net);
    net_run(&s.net, 1000);
    EXPECT_UINT(s.net.nodes[1].up_count, 0);
    EXPECT_UINT(lock_client_deadline_ms(s.net.nodes[1].client), UINT64_MAX);
    net_ask(&s.net, &s.a, 11, 1, LOCK_WAIT);
    net_run(&s.net, 60000);
    EXPECT_STR(s.a.result, "granted");
    EXPECT_UINT(s.net.nodes[1].lease, 101);
    EXPECT_UINT(s.net.index, 101);
    net_close(&s.net);
}

TEST(lock_client, a_request_is_one_round_trip_and_a_release_has_no_answer)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    struct net_node *n = &s.net.nodes[1];
    n->up_count = n->down_count = 0;
    net_ask(&s.net, &s.c, 12, 3, LOCK_NOWAIT);
    net_turn(&s.net);
    EXPECT_STR(s.c.result, "granted");
    net_release(&s.a, 0);
    net_release(&s.c, 0);
    net_turn(&s.net);
    EXPECT_UINT(n->up_count, 2);
    EXPECT_UINT(n->down_count, 1);
    net_close(&s.net);
}

TEST(lock_client, only_a_session_that_holds_locks_is_fenced_by_a_leader_that_ends_the_lease)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    struct lock_client *client = s.net.nodes[1].client;
    net_ask(&s.net, &s.c, 12, 2, LOCK_WAIT);
    net_ask(&s.net, &s.a, 11, 2, LOCK_WAIT);
    s.a.call.lease_required = s.net.nodes[1].lease;
    lock_client_set_leader(client, 0, 1, s.net.now_ms);
    net_turn(&s.net);
    EXPECT_STR(s.a.result, "open");
    net_restart_server(&s.net);
    lock_client_set_leader(client, NET_LEADER, 2, s.net.now_ms);
    net_turn(&s.net);
    EXPECT_STR(s.a.result, "FENCED");
    EXPECT_STR(s.c.result, "UNAVAILABLE");
    s.a.result = "open";
    lock_client_acquire(client, &s.a.call, s.net.now_ms);
    EXPECT_STR(s.a.result, "FENCED");
    EXPECT_UINT(lock_client_stats(client).leases_lost, 1);
    net_close(&s.net);
}

TEST(lock_client, a_grant_that_has_waited_through_a_pause_is_not_believed)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    net_ask(&s.net, &s.c, 12, 2, LOCK_WAIT);
    net_turn(&s.net);
    s.net.nodes[1].is_paused = true;
    net_release(&s.b, 0);
    net_run(&s.net, NET_TIMEOUT_MS);
    EXPECT(s.net.nodes[1].down.size > 0);
    net_deliver(&s.net, 1, false);
    EXPECT_STR(s.c.result, "UNAVAILABLE");
    net_close(&s.net);
}

TEST(lock_client, a_cancel_gives_back_a_grant_that_is_on_its_way)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    net_ask(&s.net, &s.c, 12, 3, LOCK_WAIT);
    lock_client_flush(s.net.nodes[1].client, s.net.now_ms);
    net_deliver(&s.net, 1, true);
    EXPECT_UINT(lock_table_stats(lock_server_table(s.net.server)).held_count, 3);
    lock_client_cancel(s.net.nodes[1].client, &s.c.call);
    net_run(&s.net, 100);
    EXPECT_STR(s.c.result, "open");
    EXPECT_UINT(lock_table_stats(lock_server_table(s.net.server)).held_count, 2);
    net_close(&s.net);
}

TEST(lock_client, a_request_does_not_wait_for_ever_for_a_lease)
{
    struct scene s;
    net_open(&s.net);
    s.net.log_stalls = true;
    net_ask(&s.net, &s.a, 11, 1, LOCK_WAIT);
    net_run(&s.net, LOCK_CLIENT_TAKING_MS + NET_STEP_MS);
    EXPECT_STR(s.a.result, "UNAVAILABLE");
    lock_client_set_leader(s.net.nodes[1].client, 0, 1, s.net.now_ms);
    net_ask(&s.net, &s.a, 11, 1, LOCK_WAIT);
    EXPECT_STR(s.a.result, "UNAVAILABLE");
    net_close(&s.net);
}

TEST(lock_client, a_grant_of_the_earlier_leader_that_arrives_late_is_not_believed)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    net_ask(&s.net, &s.c, 12, 3, LOCK_WAIT);
    lock_client_flush(s.net.nodes[1].client, s.net.now_ms);
    net_deliver(&s.net, 1, true);
    lock_server_flush(s.net.server, s.net.now_ms);
    net_succeed(&s.net, 2, NET_BOTH);
    net_deliver(&s.net, 1, false);
    EXPECT_STR(s.c.result, "open");
    net_run(&s.net, 100);
    EXPECT_STR(s.c.result, "granted");
    net_close(&s.net);
}

TEST(lock_client, a_lease_that_no_new_leader_accepts_expires)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    lock_client_set_leader(s.net.nodes[1].client, 8, 2, s.net.now_ms);
    net_run(&s.net, NET_TIMEOUT_MS - NET_STEP_MS);
    EXPECT_UINT(s.net.nodes[1].lease, s.a.call.lease);
    net_run(&s.net, 2 * NET_STEP_MS);
    EXPECT_UINT(s.net.nodes[1].lease, 0);
    net_close(&s.net);
}
