/* SPDX-License-Identifier: Apache-2.0 */
#include "locks/lock_server.h"

#include "locks/test/lock_net.h"
#include "testkit/test.h"

struct scene {
    struct lock_net net;
    struct net_call a, b, c;
};

TEST(lock_server, a_silent_node_gives_up_first_and_its_locks_wait_for_the_log)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    net_ask(&s.net, &s.c, 22, 1, LOCK_WAIT);
    s.net.nodes[1].is_cut = true;
    s.net.log_stalls = true;
    struct lock_lease_order order;
    for (size_t i = 0; i < 1000 && !lock_server_next_order(s.net.server, &order); i++) {
        net_run(&s.net, NET_STEP_MS);
    }
    EXPECT(s.net.nodes[1].lost_ms != 0);
    EXPECT(s.net.now_ms >= s.net.nodes[1].lost_ms + NET_TIMEOUT_MS / 2);
    net_run(&s.net, 10000);
    EXPECT_STR(s.c.result, "open");
    s.net.log_stalls = false;
    net_turn(&s.net);
    EXPECT_STR(s.c.result, "granted");
    EXPECT_UINT(s.c.call.response.index, s.net.index);
    net_close(&s.net);
}

TEST(lock_server, a_short_break_loses_no_request_no_release_and_no_lease)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    s.net.nodes[1].is_cut = s.net.nodes[2].is_cut = true;
    net_release(&s.a, 500);
    net_ask(&s.net, &s.c, 22, 1, LOCK_WAIT);
    net_run(&s.net, NET_TIMEOUT_MS / 2);
    s.net.nodes[1].is_cut = s.net.nodes[2].is_cut = false;
    net_run(&s.net, 10000);
    EXPECT_STR(s.c.result, "granted");
    EXPECT_UINT(s.c.call.response.index, 500);
    EXPECT_UINT(s.net.nodes[2].announced, 500);
    EXPECT_UINT(s.net.index, 102);
    net_close(&s.net);
}

TEST(lock_server, a_try_does_not_fail_because_of_a_release_that_is_on_its_way)
{
    for (int skips = 0; skips <= 1; skips++) {
        struct scene s;
        net_open_with_locks(&s.net, &s.a, &s.b);
        s.net.nodes[1].is_paused = true;
        net_ask(&s.net, &s.c, 22, 1, skips != 0 ? LOCK_SKIP : LOCK_NOWAIT);
        net_run(&s.net, 100);
        net_deliver(&s.net, 1, false);
        EXPECT(lock_client_needs_releases(s.net.nodes[1].client));
        net_release(&s.a, 0);
        s.net.nodes[1].is_paused = false;
        net_turn(&s.net);
        EXPECT_STR(s.c.result, "granted");
        EXPECT(s.c.granted == (skips != 0));
        net_close(&s.net);
    }
}

TEST(lock_server, a_try_waits_only_for_the_nodes_of_its_rivals)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    net_ask(&s.net, &s.c, 22, 1, LOCK_NOWAIT);
    net_turn(&s.net);
    net_turn(&s.net);
    EXPECT_STR(s.c.result, "busy");
    s.net.nodes[1].is_cut = true;
    net_ask(&s.net, &s.c, 22, 2, LOCK_NOWAIT);
    net_turn(&s.net);
    EXPECT_STR(s.c.result, "busy");
    net_ask(&s.net, &s.c, 22, 1, LOCK_NOWAIT);
    net_run(&s.net, 2 * (uint64_t)NET_TIMEOUT_MS);
    EXPECT_STR(s.c.result, "granted");
    net_close(&s.net);
}

TEST(lock_server, a_lease_that_is_given_up_or_replaced_ends_at_once)
{
    for (int tells = 0; tells <= 1; tells++) {
        struct scene s;
        net_open_with_locks(&s.net, &s.a, &s.b);
        net_ask(&s.net, &s.c, 22, 1, LOCK_WAIT);
        if (tells != 0) {
            lock_client_give_up(s.net.nodes[1].client, s.a.call.lease);
        } else {
            lock_client_lose(s.net.nodes[1].client, 0, "as in a restart");
            net_ask(&s.net, &s.a, 11, 5, LOCK_WAIT);
        }
        net_turn(&s.net);
        EXPECT_STR(s.c.result, "granted");
        net_close(&s.net);
    }
}

TEST(lock_server, a_late_request_for_an_earlier_lease_does_not_end_the_present_one)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    net_queue(&s.net.nodes[1].up, &(struct lock_message){.kind = LOCK_MESSAGE_PING, .token = 50});
    net_run(&s.net, 1000);
    EXPECT_UINT(s.net.nodes[1].lease, s.a.call.lease);
    net_close(&s.net);
}

TEST(lock_server, a_node_learns_soon_that_the_server_has_forgotten_it)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    net_restart_server(&s.net);
    net_run(&s.net, LOCK_CLIENT_PING_MS + NET_STEP_MS);
    EXPECT_UINT(s.net.nodes[1].lease, 0);
    net_close(&s.net);
}

/* --- inherited leases (L10) --- */

TEST(lock_server, holders_keep_their_locks_and_waiters_wait_through_many_terms)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    net_ask(&s.net, &s.c, 12, 2, LOCK_WAIT);
    uint64_t index = s.net.index;
    for (uint64_t term = 2; term < 10; term++) {
        net_succeed(&s.net, term, NET_BOTH);
        net_run(&s.net, term % 3 == 0 ? 5000 : term % 3 * NET_STEP_MS);
    }
    EXPECT_STR(s.c.result, "open");
    EXPECT_UINT(s.net.index, index);
    EXPECT_UINT(lock_table_stats(lock_server_table(s.net.server)).held_count, 2);
    net_succeed(&s.net, 10, NET_BOTH);
    net_release(&s.b, 777);
    net_run(&s.net, 100);
    EXPECT_STR(s.c.result, "granted");
    EXPECT_UINT(s.c.call.response.index, 777);
    net_close(&s.net);
}

TEST(lock_server, nothing_is_granted_before_all_leases_are_claimed)
{
    struct scene s;
    net_open_with_locks(&s.net, &s.a, &s.b);
    net_succeed(&s.net, 2, NET_FIRST);
    net_ask(&s.net, &s.c, 12, 2, LOCK_NOWAIT);
    net_run(&s.net, NET_CLAIM_MS / 2);
    EXPECT_STR(s.c.result, "open");
    lock_client_set_leader(s.net.nodes[2].client, NET_LEADER, 2, s.net.now_ms);
    net_run(&s.net, 100);
    EXPECT_STR(s.c.result, "busy");
    net_close(&s.net);
}

TEST(lock_server, the_log_ends_a_lease_that_is_not_claimed_in_its_term_before_any_grant)
{
    for (uint64_t term = 1; term <= 4; term += term == 2 ? 2 : 1) {
        struct scene s;
        net_open_with_locks(&s.net, &s.a, &s.b);
        net_succeed(&s.net, 3, NET_FIRST);
        lock_client_set_leader(s.net.nodes[2].client, NET_LEADER, term, s.net.now_ms);
        net_ask(&s.net, &s.c, 12, 2, LOCK_WAIT);
        s.net.log_stalls = true;
        net_run(&s.net, NET_CLAIM_MS + LOCK_CLIENT_PING_MS + NET_STEP_MS);
        EXPECT_STR(s.c.result, "open");
        EXPECT_UINT(s.net.nodes[2].lease, 0);
        s.net.log_stalls = false;
        net_turn(&s.net);
        EXPECT_STR(s.c.result, "granted");
        EXPECT_UINT(s.c.call.response.index, s.net.index);
        EXPECT_UINT(s.net.nodes[1].lease, s.a.call.lease);
        net_close(&s.net);
    }
}

TEST(lock_server, a_node_that_has_no_lease_or_no_link_delays_nobody)
{
    for (int has_link = 0; has_link < 2; has_link++) {
        struct scene s;
        net_open_with_locks(&s.net, &s.a, &s.b);
        net_succeed(&s.net, 2, NET_FIRST);
        if (has_link != 0) {
            lock_client_lose(s.net.nodes[2].client, 0, "restarted");
        } else {
            lock_server_unlinked(s.net.server, 2);
        }
        net_ask(&s.net, &s.c, 12, 2, LOCK_WAIT);
        net_run(&s.net, 3 * NET_STEP_MS);
        EXPECT_STR(s.c.result, "granted");
        net_close(&s.net);
    }
}
