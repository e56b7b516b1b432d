/* SPDX-License-Identifier: Apache-2.0 */
/* Locks in a cluster, and the safety rules L. lockers.c plays them in random seeds. */
#include <inttypes.h>

#include "locks/lock_list.h"
#include "node/member/member_internal.h"
#include "node/test/weaken_skip.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "sim/test/change_case.h"
#include "sim/test/child_run.h"
#include "sim/test/scene_case.h"
#include "tsdb/state/leases.h"

static const struct lock the_lock = {1, 0, LOCK_SPACE_ADVISORY, LOCK_EXCLUSIVE};

/* A session that wants the lock. */
struct holder {
    struct lock_call call; /* first */
    struct node *node;
    bool answered;
    enum err_code code;
};

struct commit {
    struct member_request request; /* first */
    bool answered;
    struct member_reply reply;
    size_t row_count; /* of a list of locks */
    size_t local_count;
};

struct scene {
    struct world *world;
    struct node *leader;
    struct node *others[2];
};

static struct scene open_locking(struct world_options options)
{
    options.versions = WORLD_NEWEST;
    options.fixed_sizes = true;
    struct scene s = {.world = open_scene(&options)};
    stop_clients(s.world);
    s.leader = wait_for_leader(s.world, s.others);
    return s;
}

static void on_grant(struct lock_call *call, enum err_code code, const char *why)
{
    (void)why;
    ((struct holder *)call)->answered = true;
    ((struct holder *)call)->code = code;
}

static void request(struct holder *h, struct node *n, enum lock_policy policy)
{
    *h = (struct holder){
        .call = {.done = on_grant, .session = 1, .request = {&the_lock, 1, policy, NULL}},
        .node = n};
    member_time(n->member, n->world->now_us / WORLD_MS);
    member_lock(n->member, &h->call);
}

/* As a session without locks does, it asks again after a failover. */
static enum lock_outcome await(struct holder *h)
{
    struct world *w = h->node->world;
    for (uint64_t since_us = w->now_us; !h->answered || h->code != ERR_OK;) {
        if (h->answered) {
            request(h, h->node, h->call.request.policy);
        }
        run_step(w, since_us, 100);
    }
    return h->call.response.outcome;
}

static void take(struct holder *h, struct node *n)
{
    request(h, n, LOCK_WAIT);
    enum lock_outcome outcome = await(h);
    CHECK(outcome == LOCK_GRANTED);
}

static void release(const struct holder *h, uint64_t index)
{
    member_unlock(h->node->member, &(struct lock_release){h->call.lease, 1, index, &the_lock, 1});
}

static uint64_t lease_of(const struct node *n)
{
    return member_lock_stats(n->member).client.lease;
}

static void on_reply(struct member_request *r, const struct member_reply *reply)
{
    struct commit *c = (struct commit *)r;
    c->answered = true;
    c->reply = *reply;
    struct cursor list = cursor_of(reply->data);
    (void)lock_list_open(&list);
    for (struct lock_row row; lock_list_next(&list, &row); c->row_count++) {
        c->local_count += row.is_local ? 1 : 0;
    }
}

static void await_reply(struct world *w, const struct commit *c)
{
    for (uint64_t since_us = w->now_us; !c->answered;) {
        run_step(w, since_us, 100);
    }
}

/* Until it is applied. */
static struct member_reply propose(struct node *n, struct command command)
{
    struct commit c;
    uint64_t since_us = n->world->now_us;
    do {
        run_step(n->world, since_us, WORLD_MS);
        c = (struct commit){.request.done = on_reply};
        member_propose(n->member, &command, &c.request);
        await_reply(n->world, &c);
    } while (c.reply.index == 0);
    return c.reply;
}

/* A transaction without rows. With a session, it is that session's first request. */
static struct member_reply commit(struct node *n, uint64_t lease, uint64_t session)
{
    struct buf body = {0};
    transaction_put_stamp(&body, &(struct stamp){.begins = true});
    struct member_reply reply =
        propose(n, (struct command){COMMAND_TRANSACTION, session, session != 0 ? 1 : 0, 0,
                                    buf_bytes(&body), lease});
    buf_deinit(&body);
    return reply;
}

static void cut_off(struct node *n)
{
    unsigned groups[WORLD_NODES_MAX] = {0};
    groups[n->number] = 1;
    fake_net_partition(n->world->net, groups, n->world->now_us);
}

TEST(locking, a_waiter_gets_the_lock_and_the_commit_before_it_without_a_heartbeat)
{
    struct scene s = open_locking((struct world_options){.seed = 1});
    struct holder a;
    struct holder b;
    take(&a, s.others[0]);
    request(&b, s.others[1], LOCK_WAIT);
    world_run_for(s.world, 10 * WORLD_SECOND);
    EXPECT(!b.answered);
    struct commit list = {.request.done = on_reply};
    member_list_locks(s.others[1]->member, &list.request);
    await_reply(s.world, &list);
    EXPECT(list.row_count == 2 && list.local_count == 1);

    for (size_t round = 0; round < 10; round++) {
        struct holder *from = round % 2 == 0 ? &a : &b;
        struct holder *to = round % 2 == 0 ? &b : &a;
        uint64_t index = commit(from->node, from->call.lease, 0).index;
        release(from, index);
        EXPECT_UINT(await(to), LOCK_GRANTED);
        EXPECT_UINT(to->call.response.index, index);
        world_run_for(s.world, 10 * WORLD_MS);
        EXPECT(member_applied_index(to->node->member) >= index);
        request(from, from->node, LOCK_WAIT);
    }
    world_destroy(s.world);
}

/* The release is made, and has not reached the member. */
static void pass_release(void *holder)
{
    release(holder, 0);
}

TEST(locking, a_try_succeeds_after_a_release_on_any_other_node)
{
    struct scene s = open_locking((struct world_options){.seed = 2});
    for (size_t i = 0; i < 6; i++) {
        struct node *from = &s.world->nodes[i % 3];
        struct node *to = &s.world->nodes[(i + 1 + i / 3) % 3];
        struct holder a;
        struct holder b;
        take(&a, from);
        request(&b, to, LOCK_NOWAIT);
        EXPECT_UINT(await(&b), LOCK_BUSY);
        member_locks_set_user(from->member, &(struct member_lock_user){&a, NULL, pass_release});
        request(&b, to, LOCK_NOWAIT);
        EXPECT_UINT(await(&b), LOCK_GRANTED);
        member_locks_set_user(from->member, NULL);
        release(&b, 0);
    }
    world_destroy(s.world);
}

TEST(locking, a_broken_connection_costs_no_lease)
{
    struct scene s = open_locking((struct world_options){.seed = 3});
    struct holder a;
    struct holder b;
    take(&a, s.others[0]);
    request(&b, s.leader, LOCK_WAIT);
    set(s.world, "raft.election_timeout", "2s");
    fake_net_reset(s.world->net, s.leader->number, a.node->number, s.world->now_us);
    release(&a, 0);
    EXPECT_UINT(await(&b), LOCK_GRANTED);
    world_run_for(s.world, 10 * WORLD_SECOND);
    EXPECT_UINT(lease_of(a.node), a.call.lease);
    world_destroy(s.world);
}

TEST(locking, l5_a_node_that_is_cut_off_gives_up_before_its_successor_gets_the_lock)
{
    struct scene s = open_locking((struct world_options){.seed = 4});
    struct holder a;
    struct holder b;
    take(&a, s.others[0]);
    request(&b, s.others[1], LOCK_WAIT);
    cut_off(a.node);
    for (uint64_t since_us = s.world->now_us; lease_of(a.node) != 0;) {
        run_step(s.world, since_us, WORLD_MS);
    }
    world_run_for(s.world, 900 * WORLD_MS);
    EXPECT(!b.answered);
    EXPECT_UINT(await(&b), LOCK_GRANTED);
    EXPECT(!tsdb_lease_is_live(member_tsdb(s.leader->member), a.call.lease));
    world_destroy(s.world);
}

TEST(locking, l1_a_new_leader_ends_the_lease_of_a_lost_one_and_a_waiter_just_waits)
{
    for (int fault = 0; fault < 3; fault++) {
        test_context("fault %d", fault);
        struct scene s = open_locking((struct world_options){.seed = 5});
        struct holder a;
        struct holder b;
        take(&a, s.leader);
        request(&b, s.others[1], LOCK_WAIT);
        world_run_for(s.world, 100 * WORLD_MS);
        if (fault == 0) {
            restart_node(s.leader);
        } else if (fault == 1) {
            cut_off(s.leader);
        } else {
            pause_node(s.leader, true);
        }
        EXPECT_UINT(await(&b), LOCK_GRANTED);
        pause_node(s.leader, false);
        fake_net_heal(s.world->net, s.world->now_us);
        EXPECT_ERR(commit(a.node, a.call.lease, 0).code, ERR_FENCED);
        EXPECT_UINT(lease_of(a.node), 0);
        EXPECT_OK(commit(b.node, b.call.lease, 0).code);
        world_destroy(s.world);
    }
}

TEST(locking, l10_a_holder_keeps_its_lock_through_a_transfer_or_the_loss_of_the_leader)
{
    for (int fault = 0; fault < 6; fault++) {
        test_context("fault %d", fault);
        struct scene s = open_locking((struct world_options){.seed = 5});
        struct commit transfer = {.request.done = on_reply};
        struct holder a;
        struct holder b;
        take(&a, fault == 0 ? s.leader : s.others[0]);
        request(&b, s.others[1], LOCK_WAIT);
        world_run_for(s.world, 100 * WORLD_MS);
        uint64_t term = member_status(b.node->member).replica.term;
        if (fault < 3) {
            member_transfer(s.leader->member, s.others[fault % 2]->name, &transfer.request);
        } else if (fault == 3) {
            restart_node(s.leader);
        } else if (fault == 4) {
            cut_off(s.leader);
        } else {
            pause_node(s.leader, true);
        }
        world_run_for(s.world, 10 * WORLD_SECOND);
        EXPECT(member_status(b.node->member).replica.term > term);
        EXPECT(!b.answered);
        struct member_reply reply = commit(a.node, a.call.lease, 0);
        EXPECT_OK(reply.code);
        release(&a, reply.index);
        EXPECT_UINT(await(&b), LOCK_GRANTED);
        EXPECT(b.call.response.index >= reply.index);
        world_destroy(s.world);
    }
}

TEST(locking, no_lease_outlasts_its_node_or_a_restart_of_all)
{
    struct scene s = open_locking((struct world_options){.seed = 6});
    struct holder a;
    take(&a, s.others[0]);
    restart_node(a.node);
    take(&a, s.others[1]);
    for (size_t i = 0; i < 3; i++) {
        restart_node(&s.world->nodes[i]);
    }
    s.leader = wait_for_leader(s.world, s.others);
    wait_for_rest(s.world);
    EXPECT_UINT(tsdb_lease_count(member_tsdb(s.leader->member)), 0);

    struct ask removal;
    take(&a, s.others[0]);
    change(s.world, MEMBER_REMOVE, a.node, &removal);
    take(&a, s.others[1]);
    EXPECT_UINT(tsdb_lease_count(member_tsdb(s.leader->member)), 1);
    world_destroy(s.world);
}

/* --- rules that can be disabled. A violation ends the process. --- */

static void expect_needed(void (*scene)(const struct world_options *), unsigned rule,
                          const char *says)
{
    char text[TEXT_SIZE];
    struct world_options options = {.seed = 7};
    scene(&options);
    if (!weaken_skip()) {
        options.weaken_state = rule;
        EXPECT(dies(scene, &options, text));
        EXPECT_CONTAINS(text, says);
    }
}

static void paused_holder(const struct world_options *options)
{
    struct scene s = open_locking(*options);
    struct holder a;
    struct holder b;
    take(&a, s.others[0]);
    pause_node(a.node, true);
    take(&b, s.others[1]);
    pause_node(a.node, false);
    if (commit(a.node, a.call.lease, 0).code != ERR_FENCED) {
        world_fail(s.world, "a holder has committed after its successor got the lock");
    }
    world_destroy(s.world);
}

TEST(locking, l2_applying_refuses_an_ended_lease)
{
    expect_needed(paused_holder, TSDB_WEAKEN_FENCING, "after its successor got the lock");
}

/* The option 'weaken_state' stands for the switch. */
static void absent_holder(const struct world_options *options)
{
    struct scene s = open_locking((struct world_options){.seed = options->seed});
    struct holder a;
    struct holder b;
    for (size_t i = 0; i < 3; i++) {
        s.world->nodes[i].member->handover.weaken = options->weaken_state;
    }
    for (size_t i = 0; i < 2; i++) {
        take(&b, s.others[i]);
        release(&b, 0);
    }
    take(&a, s.leader);
    pause_node(a.node, true);
    take(&b, s.others[1]);
    if (commit(b.node, a.call.lease, 0).code != ERR_FENCED) {
        world_fail(s.world, "a holder has committed after its successor got the lock");
    }
    world_destroy(s.world);
}

TEST(locking, l10_a_lease_that_is_not_claimed_ends_before_any_grant)
{
    expect_needed(absent_holder, HANDOVER_WEAKEN_LEASES, "after its successor got the lock");
}

static void repeat_after_failover(const struct world_options *options)
{
    struct scene s = open_locking(*options);
    struct node *n = s.others[0];
    struct buf body = {0};
    struct holder a;
    struct holder b;
    wire_put_fixed64(&body, PB_OPEN_SESSION_NONCE, 77);
    uint64_t session =
        propose(n, (struct command){.kind = COMMAND_OPEN_SESSION, .body = buf_bytes(&body)})
            .result.session;
    buf_deinit(&body);
    take(&a, n);
    struct member_reply first = commit(n, a.call.lease, session);
    CHECK(first.code == ERR_OK);
    restart_node(s.leader);
    member_give_up_lease(n->member, a.call.lease);
    take(&b, s.others[1]);
    struct member_reply again = commit(n, a.call.lease, session);
    if (again.code != ERR_OK || again.index != first.index) {
        world_fail(s.world, "a commit that took effect is reported as %s", err_name(again.code));
    }
    world_destroy(s.world);
}

TEST(locking, l3_the_lease_is_checked_after_the_request_id)
{
    expect_needed(repeat_after_failover, TSDB_WEAKEN_FENCED_REPEATS, "is reported as FENCED");
}

static void restart_from_checkpoint(const struct world_options *options)
{
    struct scene s = open_locking(*options);
    struct commit checkpoint = {.request.done = on_reply};
    struct holder a;
    take(&a, s.others[0]);
    member_checkpoint(s.leader->member, &checkpoint.request);
    await_reply(s.world, &checkpoint);
    wait_for_rest(s.world);
    CHECK(member_status(s.others[1]->member).checkpoint_index > a.call.lease);
    restart_node(s.others[1]);
    struct buf body = {0};
    wire_put_str(&body, 1, "locked");
    struct member_reply reply = propose(a.node, (struct command){.kind = COMMAND_CREATE_DATABASE,
                                                                 .body = buf_bytes(&body),
                                                                 .lease = a.call.lease});
    buf_deinit(&body);
    CHECK(reply.code == ERR_OK);
    world_run_for(s.world, 3 * WORLD_SECOND);
    check_end(s.world);
    world_destroy(s.world);
}

TEST(locking, l4_leases_are_in_the_checkpoint)
{
    expect_needed(restart_from_checkpoint, TSDB_WEAKEN_STORED_LEASES, "has another");
}
