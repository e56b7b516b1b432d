/* SPDX-License-Identifier: Apache-2.0 */
/* Rule B6, and rule O10 for read replicas. The first node of each world is the replica. */
#include "sim/read_replicas.h"

#include <string.h>

#include "node/member/member_current.h"
#include "node/member/member_internal.h"
#include "sim/test/change_case.h"
#include "sim/test/tier_stage.h"

static void run_step(struct world *w, uint64_t since_us)
{
    if (w->now_us > since_us + (LIMIT_S * WORLD_SECOND)) {
        world_fail(w, "the scene has waited %d s for its situation", LIMIT_S);
    }
    world_run_for(w, 10 * WORLD_MS);
}

static void wait_for_replica(struct world *w)
{
    const struct node *n = &w->nodes[0];
    for (uint64_t since_us = w->now_us; !read_replicas_are_settled(w) || !node_is_serving(n) ||
                                        !member_has_caught_up(n->member);) {
        run_step(w, since_us);
    }
}

static struct world *open_world(struct world_options options)
{
    options.seed = 1;
    options.calm = true;
    options.replicas = 1;
    options.verbose = getenv("TIDEMARK_SIM_VERBOSE") != NULL;
    return world_create(&options);
}

static struct world *open_with_replica(size_t voters)
{
    struct world *w = open_world((struct world_options){.versions = WORLD_NEWEST, .nodes = voters});
    wait_for_replica(w);
    world_run_for(w, WORLD_SECOND);
    return w;
}

static void await(struct world *w, const struct ask *a)
{
    while (!a->done) {
        world_run_for(w, 10 * WORLD_MS); /* a goal ends after a minute */
    }
}

static enum err_code ask_for(struct world *w, enum member_change what, struct node *n,
                             struct ask *a)
{
    change(w, what, n, a);
    await(w, a);
    return a->code;
}

static void lose_disk(struct node *n)
{
    node_crash(n, false);
    node_wipe(n);
    node_start(n);
}

static const struct configuration *members(const struct world *w)
{
    return member_configuration(member_that_leads(w));
}

static struct node *leading(struct world *w)
{
    for (uint64_t since_us = w->now_us; leader_of(w) == NULL;) {
        run_step(w, since_us);
    }
    return &w->nodes[leader_of(w)->number];
}

TEST(read_replicas, b6_a_replica_keeps_its_mark_under_new_leaders_and_after_a_wipe)
{
    struct world *w = open_with_replica(3);
    struct node *replica = &w->nodes[0];
    uint64_t id = member_status(replica->member).directory_id;
    lose_disk(replica);
    struct node *first = leading(w);
    node_crash(first, false);
    wait_for_replica(w);
    node_start(first);
    world_run_for(w, 5 * WORLD_SECOND);
    EXPECT(configuration_find(members(w), id) == NULL);
    EXPECT(has_role(w, replica, SERVER_STANDBY));
    EXPECT_UINT(configuration_voters(members(w)), 3);
    EXPECT(w->counts.replica_reads > 0);
    world_destroy(w);
}

TEST(read_replicas, with_manual_replacement_a_wiped_replica_waits_for_the_operator)
{
    struct world *w = open_with_replica(3);
    struct node *replica = &w->nodes[0];
    struct ask a;
    set(w, "node.replace", "manual");
    EXPECT_ERR(ask_for(w, MEMBER_REPLACE, replica, &a), ERR_STATE);
    EXPECT_CONTAINS(a.text, "is a read replica");
    lose_disk(replica);
    world_run_for(w, 5 * WORLD_SECOND);
    EXPECT(has_role(w, replica, SERVER_SPARE));
    EXPECT_CONTAINS(member_status(replica->member).message, "tidemark node replace n1");
    EXPECT_OK(ask_for(w, MEMBER_REPLACE, replica, &a));
    EXPECT(read_replicas_are_settled(w));
    world_destroy(w);
}

TEST(read_replicas, b6_promoting_removes_the_mark_in_a_step_of_its_own)
{
    struct world *w = open_with_replica(3);
    struct node *replica = &w->nodes[0];
    uint64_t id = member_status(replica->member).directory_id;
    struct ask a;
    replica->is_read_replica = false;
    node_crash(replica, false);
    world_run_for(w, WORLD_SECOND);
    change(w, MEMBER_PROMOTE, replica, &a);
    world_run_for(w, 2 * WORLD_SECOND);
    EXPECT(configuration_is_read_replica(members(w), id)); /* while it is down */

    node_start(replica);
    bool was_plain = false;
    while (!a.done) {
        const struct server *s = configuration_find(&member_that_leads(w)->committed, id);
        was_plain |= s->role == SERVER_STANDBY && !s->is_read_replica;
        world_run_for(w, WORLD_MS);
    }
    EXPECT_OK(a.code);
    EXPECT(was_plain);
    EXPECT(has_role(w, replica, SERVER_VOTER));
    EXPECT_ERR(ask_for(w, MEMBER_MARK, replica, &a), ERR_STATE);
    EXPECT_CONTAINS(a.text, "is a voter");
    world_destroy(w);
}

TEST(read_replicas, a_replica_without_a_leader_is_not_healthy)
{
    struct world *w = open_with_replica(3);
    const struct member *replica = w->nodes[0].member;
    EXPECT(member_status(replica).healthy);
    /* The last leader stays connected to it. */
    const struct node *first = leading(w);
    for (size_t i = 1; i < w->node_count; i++) {
        if (&w->nodes[i] != first) {
            node_crash(&w->nodes[i], false);
        }
    }
    world_run_for(w, (MEMBER_CUT_OFF_MS + 4000) * WORLD_MS);
    EXPECT(!member_status(replica).healthy);
    EXPECT_CONTAINS(member_status(replica).message, "1 of 3 voters connected");
    EXPECT(member_is_cut_off(replica));
    node_start(&w->nodes[first->number == 1 ? 2 : 1]);
    for (uint64_t since_us = w->now_us; !member_status(replica).healthy;) {
        run_step(w, since_us);
    }
    world_destroy(w);
}

static void take_checkpoint(struct world *w)
{
    struct ask a = {.request = {.done = on_answer}};
    member_checkpoint(member_that_leads(w), &a.request);
    await(w, &a);
    EXPECT_OK(a.code);
    world_run_for(w, WORLD_SECOND);
}

TEST(read_replicas, b6_no_log_is_kept_for_a_replica)
{
    struct world *w = open_world((struct world_options){.versions = WORLD_NEWEST});
    struct node *replica = &w->nodes[0];
    w->log_keep = 0; /* as in production, from the next start on */
    for (size_t i = 0; i < w->node_count; i++) {
        node_crash(&w->nodes[i], false);
        node_start(&w->nodes[i]);
    }
    wait_for_replica(w);
    w->end_us = UINT64_MAX / 2; /* the clients go on */
    uint64_t index = member_applied_index(replica->member);
    node_crash(replica, false);
    for (uint64_t since_us = w->now_us;
         member_applied_index(member_that_leads(w)) < index + MEMBER_TRAILING_ENTRIES + 100;) {
        run_step(w, since_us);
    }
    take_checkpoint(w);
    EXPECT(member_status(member_that_leads(w)).replica.first_index > index + 50);
    uint64_t count = w->counts.replica_snapshots;
    node_start(replica);
    wait_for_replica(w);
    EXPECT(w->counts.replica_snapshots > count);
    world_destroy(w);
}

/* --- cold parts --- */

static struct world *open_with_cold_part(void)
{
    struct world_options options = calm_options();
    options.replicas = 1;
    struct world *w = open_stage(&options);
    wait_for_replica(w);
    cool(w);
    return w;
}

static const struct connection_result *send_to_replica(struct world *w, const char *text)
{
    tier_clients_send(w->tiering->clients, TIER_READER, text);
    return tier_script_await(w, TIER_READER);
}

static void connect_to_replica(struct world *w)
{
    tier_clients_connect(w->tiering->clients, TIER_READER, &w->nodes[0]);
    CHECK(tier_script_await(w, TIER_READER)->state[0] == '\0');
}

/* The clients compare the rows of an answer with the ledger. */
static const struct connection_result *read_at_replica(struct world *w)
{
    tier_clients_read(w->tiering->clients, 0);
    return tier_script_await(w, TIER_READER);
}

static void rewrite_and_delete_objects(struct world *w)
{
    struct cold_key key = cold_key(w);
    tier_script_change(w, (struct tier_change){.effect = TIER_DELETE, .slot_count = 1});
    tier_script_run(w, "VACUUM (COLD)");
    for (uint64_t since_us = w->now_us; tier_bucket_find(w->tiering->bucket, &key) != NULL;) {
        tier_script_wait(w, since_us, "the deletion");
    }
}

TEST(read_replicas, o10_a_replica_that_was_down_catches_up_without_the_deleted_objects)
{
    struct world *w = open_with_cold_part();
    node_crash(&w->nodes[0], false);
    rewrite_and_delete_objects(w);
    node_start(&w->nodes[0]);
    wait_for_replica(w);
    connect_to_replica(w);
    const struct connection_result *r = read_at_replica(w);
    EXPECT_STR(r->message, "");
    EXPECT_UINT(r->row_count, OLD_SLOTS - 1);
    close_stage(w);
}

TEST(read_replicas, o10_an_old_view_of_a_replica_fails_once_its_objects_are_deleted)
{
    struct world *w = open_with_cold_part();
    connect_to_replica(w);
    EXPECT_STR(send_to_replica(w, "BEGIN ISOLATION LEVEL REPEATABLE READ")->message, "");
    EXPECT_UINT(send_to_replica(w, "SELECT count(*) FROM gauge")->row_count, 1);
    rewrite_and_delete_objects(w);
    const struct connection_result *r = read_at_replica(w);
    EXPECT_STR(r->state, "57P03");
    EXPECT_CONTAINS(r->message, "this read replica may lag behind their deletion");
    EXPECT_STR(send_to_replica(w, "ROLLBACK")->message, "");
    EXPECT_UINT(read_at_replica(w)->row_count, OLD_SLOTS - 1);
    EXPECT_UINT(tier_script_status(w).damaged_count, 0);
    close_stage(w);
}

TEST(read_replicas, o10_a_paused_replica_holds_up_no_step_of_tiering)
{
    struct world_options options = calm_options();
    options.replicas = 1;
    struct world *w = open_stage(&options);
    struct node *replica = &w->nodes[0];
    wait_for_replica(w);
    replica->paused = true;
    replica->resume_us = UINT64_MAX;
    fake_net_pause(w->net, 0, true);
    tier_script_run(w, "SELECT tier_now()");
    struct cold_key key = cold_key(w);
    EXPECT(tier_bucket_find(w->tiering->bucket, &key) != NULL);
    rewrite_and_delete_objects(w);
    EXPECT(member_applied_index(replica->member) < member_applied_index(member_that_leads(w)));
    replica->paused = false;
    fake_net_pause(w->net, 0, false);
    close_stage(w);
}
