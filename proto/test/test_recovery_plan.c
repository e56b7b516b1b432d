/* SPDX-License-Identifier: Apache-2.0 */
/* The choices and refusals of a recovery. The simulator's disasters play whole recoveries. */
#include "proto/message.h"
#include "proto/recovery_plan.h"
#include "testkit/test.h"

/* The read replicas b1 and b2 have lost the only voter, a1. */
struct site {
    Tidemark__V1__RecoverPeer peers[3];
    Tidemark__V1__RecoverPeer *list[3];
    Tidemark__V1__RecoverResponse b[2];
    struct recovery_wish wish;
};

static void site_init(struct site *s)
{
    static const char *const names[] = {"b1", "b2", "a1"};
    s->wish = (struct recovery_wish){.lost = "a1"};
    for (size_t i = 0; i < 3; i++) {
        s->peers[i] = (Tidemark__V1__RecoverPeer){.id = i + 1,
                                                  .name = message_text(names[i]),
                                                  .member = true,
                                                  .voter = i == 2,
                                                  .connected = i < 2};
        s->list[i] = &s->peers[i];
    }
    for (size_t i = 0; i < 2; i++) {
        s->b[i] =
            (Tidemark__V1__RecoverResponse){.id = i + 1,
                                            .name = s->peers[i].name,
                                            .cluster_id = 7,
                                            .settled = true,
                                            .last_term = 2,
                                            .last_index = 50,
                                            .cluster_version = 6,
                                            .hold = TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_ON,
                                            .peers = s->list,
                                            .n_peers = 3};
    }
}

static size_t expect_step(struct site *s, enum recovery_step_kind kind, const char *text)
{
    struct recovery_plan plan =
        recovery_plan_next(&(struct recovery_survey){2, {&s->b[0], &s->b[1]}}, &s->wish);
    EXPECT_UINT(plan.kind, kind);
    EXPECT_CONTAINS(plan.text, text);
    return plan.seed;
}

TEST(recovery_plan, the_last_term_counts_before_the_last_index)
{
    struct site s;
    site_init(&s);
    s.b[1].last_index = 54;
    EXPECT_UINT(expect_step(&s, RECOVERY_STEP_SEED, ""), 1);
    s.b[0].last_term = 3;
    EXPECT_UINT(expect_step(&s, RECOVERY_STEP_SEED, ""), 0);
}

TEST(recovery_plan, a_damaged_seed_must_be_named)
{
    struct site s;
    site_init(&s);
    s.b[0].damaged = true;
    EXPECT_UINT(expect_step(&s, RECOVERY_STEP_SEED, ""), 1);
    s.b[0].last_index++;
    expect_step(&s, RECOVERY_STEP_REFUSE, "--from b1");
    s.wish.from = "b1";
    EXPECT_UINT(expect_step(&s, RECOVERY_STEP_SEED, ""), 0);
    s.wish.from = "a1";
    expect_step(&s, RECOVERY_STEP_REFUSE, "--from names none");
}

TEST(recovery_plan, every_member_is_named_once)
{
    struct site s;
    site_init(&s);
    s.wish.lost = "a,a11";
    expect_step(&s, RECOVERY_STEP_REFUSE, "a1 is not named");
    s.wish.lost = ",a1,b2";
    expect_step(&s, RECOVERY_STEP_REFUSE, "b2 is named twice");
}

TEST(recovery_plan, only_a_dry_run_ignores_running_nodes)
{
    struct site s;
    site_init(&s);
    s.peers[2].connected = true;
    expect_step(&s, RECOVERY_STEP_WAIT, "a1 is running");
    s.b[0].has_leader = true;
    expect_step(&s, RECOVERY_STEP_WAIT, "has a leader");
    s.wish.is_dry = true;
    expect_step(&s, RECOVERY_STEP_SEED, "");
}

TEST(recovery_plan, a_majority_is_recovered_only_from_corruption)
{
    struct site s;
    site_init(&s);
    s.peers[0].voter = s.peers[1].voter = true;
    s.wish.from = "b1";
    expect_step(&s, RECOVERY_STEP_WAIT, "are a majority");
    s.b[1].damaged = true;
    expect_step(&s, RECOVERY_STEP_SEED, "");
}

TEST(recovery_plan, an_old_version_and_another_cluster_are_refused)
{
    struct site s;
    site_init(&s);
    s.b[1].cluster_id = 8;
    expect_step(&s, RECOVERY_STEP_REFUSE, "different clusters");
    s.b[0].cluster_version = 5;
    expect_step(&s, RECOVERY_STEP_REFUSE, "cluster version 6");
}

TEST(recovery_plan, undo_goes_only_with_fenced_nodes)
{
    struct site s;
    site_init(&s);
    s.wish.undoes = true;
    expect_step(&s, RECOVERY_STEP_REFUSE, "is not fenced");
    s.b[0].successor_id = s.b[1].successor_id = 8;
    expect_step(&s, RECOVERY_STEP_SEED, "");
    s.wish.undoes = false;
    expect_step(&s, RECOVERY_STEP_REFUSE, "add --undo");
}

TEST(recovery_plan, an_unfinished_successor_without_a_majority_is_recovered_again)
{
    struct site s;
    site_init(&s);
    s.b[0].successor_id = s.b[1].successor_id = 7;
    s.b[0].unfinished = true;
    expect_step(&s, RECOVERY_STEP_SEED, "");
    s.peers[2].voter = false;
    expect_step(&s, RECOVERY_STEP_WAIT, "no leader yet");
}

TEST(recovery_plan, equal_logs_give_the_same_seed_in_any_order)
{
    struct site s;
    site_init(&s);
    EXPECT_UINT(expect_step(&s, RECOVERY_STEP_SEED, ""), 0);
    const struct recovery_survey reversed = {2, {&s.b[1], &s.b[0]}};
    EXPECT_UINT(recovery_plan_next(&reversed, &s.wish).seed, 1);
}

TEST(recovery_plan, a_silent_survivor_may_be_the_seed_so_no_other_is_chosen)
{
    struct site s;
    site_init(&s);
    for (size_t i = 0; i < 2; i++) {
        struct recovery_survey survey = {2, {&s.b[0], &s.b[1]}};
        survey.reports[i] = NULL;
        struct recovery_plan plan = recovery_plan_next(&survey, &s.wish);
        EXPECT_UINT(plan.kind, RECOVERY_STEP_WAIT);
        EXPECT(!plan.has_begun);
    }
}

TEST(recovery_plan, a_starting_survivor_is_awaited)
{
    struct site s;
    site_init(&s);
    s.b[1].settled = false;
    expect_step(&s, RECOVERY_STEP_WAIT, "b2 is starting");
}

TEST(recovery_plan, two_addresses_of_one_node_are_refused)
{
    struct site s;
    site_init(&s);
    s.b[1] = s.b[0];
    expect_step(&s, RECOVERY_STEP_REFUSE, "b1 is named twice");
}

TEST(recovery_plan, an_older_survivor_can_be_chosen)
{
    struct site s;
    site_init(&s);
    s.b[1].last_index = 40;
    s.wish.from = "b2";
    EXPECT_UINT(expect_step(&s, RECOVERY_STEP_SEED, ""), 1);
}

TEST(recovery_plan, an_empty_voter_is_named_but_counts_for_no_majority)
{
    struct site s;
    site_init(&s);
    s.peers[0].voter = s.peers[1].voter = true;
    s.peers[1].connected = false;
    s.b[1] = (Tidemark__V1__RecoverResponse){.id = 9, .name = s.peers[1].name, .settled = true};
    EXPECT_UINT(expect_step(&s, RECOVERY_STEP_SEED, ""), 0);
    s.wish.from = "b2";
    expect_step(&s, RECOVERY_STEP_REFUSE, "b2 has no data");
}

TEST(recovery_plan, half_of_the_voters_are_no_majority)
{
    struct site s;
    site_init(&s);
    s.peers[0].voter = true;
    expect_step(&s, RECOVERY_STEP_SEED, "");
}

TEST(recovery_plan, a_running_node_that_is_no_member_must_be_named_too)
{
    struct site s;
    site_init(&s);
    s.peers[2] =
        (Tidemark__V1__RecoverPeer){.id = 9, .name = message_text("c1"), .connected = true};
    expect_step(&s, RECOVERY_STEP_WAIT, "c1 is running");
}

TEST(recovery_plan, a_fenced_majority_is_recovered)
{
    struct site s;
    site_init(&s);
    s.peers[0].voter = s.peers[1].voter = true;
    s.b[0].successor_id = s.b[1].successor_id = 8;
    s.wish.undoes = true;
    expect_step(&s, RECOVERY_STEP_SEED, "");
}

TEST(recovery_plan, a_recovered_cluster_can_rehearse_its_next_disaster)
{
    struct site s;
    site_init(&s);
    s.b[0].successor_id = s.b[1].successor_id = 7;
    s.b[0].has_leader = s.b[1].has_leader = true;
    expect_step(&s, RECOVERY_STEP_WAIT, "has a leader");
    s.wish.is_dry = true;
    expect_step(&s, RECOVERY_STEP_SEED, "");
}

TEST(recovery_plan, a_node_that_answers_without_a_link_is_running)
{
    struct site s;
    site_init(&s);
    s.peers[2].answers = true;
    expect_step(&s, RECOVERY_STEP_WAIT, "a1 is running and answers b1");
    s.b[0].last_index = s.b[1].last_index = s.b[0].last_term = s.b[1].last_term = 0;
    expect_step(&s, RECOVERY_STEP_WAIT, "a1 is running");
    s.peers[0].answers = true;
    expect_step(&s, RECOVERY_STEP_WAIT, "b1 runs twice");
}

/* --- holds --- */

TEST(recovery_plan, every_survivor_that_serves_is_held_before_the_seed)
{
    struct site s;
    site_init(&s);
    s.b[1].hold = TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_OFF;
    expect_step(&s, RECOVERY_STEP_HOLD, "");
    s.wish.is_dry = true;
    expect_step(&s, RECOVERY_STEP_SEED, "");
}

TEST(recovery_plan, a_fenced_node_and_a_spare_without_a_login_need_no_hold)
{
    struct site s;
    site_init(&s);
    s.b[1] = (Tidemark__V1__RecoverResponse){.id = 2, .name = s.peers[1].name, .settled = true};
    expect_step(&s, RECOVERY_STEP_SEED, "");
    site_init(&s);
    s.b[0].hold = s.b[1].hold = TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_UNSUPPORTED;
    s.b[0].successor_id = s.b[1].successor_id = 8;
    s.wish.undoes = true;
    expect_step(&s, RECOVERY_STEP_SEED, "");
}

TEST(recovery_plan, no_survivor_is_held_for_a_recovery_that_is_refused)
{
    struct site s;
    site_init(&s);
    s.b[0].hold = s.b[1].hold = TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_OFF;
    s.b[1].has_leader = true;
    expect_step(&s, RECOVERY_STEP_WAIT, "b2 has a leader");
    s.b[1].has_leader = false;
    s.wish.lost = "";
    expect_step(&s, RECOVERY_STEP_REFUSE, "a1 is not named");
    s.wish.lost = "a1";
    s.peers[0].voter = s.peers[1].voter = true;
    expect_step(&s, RECOVERY_STEP_WAIT, "are a majority");
}

TEST(recovery_plan, a_survivor_that_has_moved_on_prevents_a_cancellation)
{
    struct site s;
    site_init(&s);
    s.wish.cancels = true;
    s.b[0].settled = false;
    expect_step(&s, RECOVERY_STEP_WAIT, "b1 is starting");
    s.b[0].settled = true;
    s.b[0].cluster_id = s.b[0].successor_id = 8;
    expect_step(&s, RECOVERY_STEP_REFUSE, "different clusters");
    s.b[0].cluster_id = 7;
    expect_step(&s, RECOVERY_STEP_REFUSE, "b1 is fenced");
}

TEST(recovery_plan, an_older_release_is_refused_before_any_hold_unless_it_is_alone)
{
    struct site s;
    site_init(&s);
    s.b[0].hold = TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_OFF;
    s.b[1].hold = TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_UNSUPPORTED;
    expect_step(&s, RECOVERY_STEP_REFUSE, "b2 runs release 0.6.0");
    s.wish.lost = "a1,b1";
    s.peers[0].connected = false;
    const struct recovery_survey alone = {1, {&s.b[1]}};
    EXPECT_UINT(recovery_plan_next(&alone, &s.wish).kind, RECOVERY_STEP_SEED);
}

TEST(recovery_plan, a_cancellation_needs_every_survivor_and_releases_the_seed_first)
{
    struct site s;
    site_init(&s);
    s.wish.cancels = true;
    s.peers[2].answers = true;
    s.b[1].last_index++;
    struct recovery_survey survey = {1, {&s.b[0]}};
    EXPECT_CONTAINS(recovery_plan_next(&survey, &s.wish).text, "b2 is not named");
    survey.count = 2;
    EXPECT_UINT(recovery_plan_next(&survey, &s.wish).kind, RECOVERY_STEP_WAIT);
    survey.reports[1] = &s.b[1];
    for (size_t i = 2; i-- > 0;) {
        struct recovery_plan plan = recovery_plan_next(&survey, &s.wish);
        EXPECT_UINT(plan.kind, RECOVERY_STEP_RELEASE);
        EXPECT_UINT(plan.target, i);
        s.b[i].hold = TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_OFF;
    }
    expect_step(&s, RECOVERY_STEP_DONE, "");
    s.b[1].unfinished = s.b[1].has_leader = true;
    expect_step(&s, RECOVERY_STEP_REFUSE, "cannot be cancelled");
}

/* --- after the seed --- */

/* b1 has started cluster 8, and b2 votes in it. Only FINISH is left. */
static void site_init_joined(struct site *s)
{
    site_init(s);
    for (size_t i = 0; i < 2; i++) {
        s->peers[i].voter = true;
        s->b[i].n_peers = 2;
        s->b[i].cluster_id = 8;
        s->b[i].successor_id = 8;
        s->b[i].has_leader = true;
        s->b[i].healthy = true;
        s->b[i].wal_level = 3;
    }
    s->b[0].unfinished = true;
}

TEST(recovery_plan, the_steps_come_in_order)
{
    struct site s;
    site_init_joined(&s);
    s.b[0].healthy = s.b[1].healthy = false;
    s.b[0].wal_level = 1;
    s.b[0].archive_was_on = true;
    s.peers[1].member = s.peers[1].voter = false;
    expect_step(&s, RECOVERY_STEP_WAIT, "no leader yet");
    s.b[0].healthy = true;
    expect_step(&s, RECOVERY_STEP_SET_LEVEL, "");
    s.b[0].wal_level = 3;
    expect_step(&s, RECOVERY_STEP_WAIT, "b2 has not joined");
    s.peers[1].member = true;
    expect_step(&s, RECOVERY_STEP_PROMOTE, "b2");
    s.peers[1].voter = true;
    expect_step(&s, RECOVERY_STEP_WAIT, "b2 is not healthy");
    s.b[1].healthy = true;
    expect_step(&s, RECOVERY_STEP_ARCHIVE, "");
    s.b[0].archive_on = true;
    expect_step(&s, RECOVERY_STEP_FINISH, "");
    s.b[0].unfinished = false;
    expect_step(&s, RECOVERY_STEP_DONE, "");
}

TEST(recovery_plan, an_archive_that_was_off_stays_off)
{
    struct site s;
    site_init_joined(&s);
    expect_step(&s, RECOVERY_STEP_FINISH, "");
}

TEST(recovery_plan, the_seed_stays_although_another_survivor_has_a_longer_log)
{
    struct site s;
    site_init_joined(&s);
    s.b[1].cluster_id = 7;
    s.b[1].successor_id = 0;
    s.b[1].last_term = 9;
    s.b[0].n_peers = 1;
    s.wish.from = "b2";
    EXPECT_UINT(expect_step(&s, RECOVERY_STEP_WAIT, "b2 has not joined"), 0);
}

TEST(recovery_plan, a_silent_survivor_delays_only_the_steps_that_need_it)
{
    struct site s;
    site_init_joined(&s);
    const struct recovery_survey survey = {2, {NULL, &s.b[0]}};
    s.b[0].wal_level = 1;
    struct recovery_plan plan = recovery_plan_next(&survey, &s.wish);
    EXPECT_UINT(plan.kind, RECOVERY_STEP_SET_LEVEL);
    EXPECT_UINT(plan.seed, 1);
    EXPECT(plan.has_begun);
    s.b[0].wal_level = 3;
    EXPECT_UINT(recovery_plan_next(&survey, &s.wish).kind, RECOVERY_STEP_WAIT);
}

TEST(recovery_plan, a_disconnected_spare_is_not_promoted)
{
    struct site s;
    site_init_joined(&s);
    s.peers[1].voter = false;
    s.peers[1].connected = false;
    expect_step(&s, RECOVERY_STEP_WAIT, "b2 has not joined");
}

TEST(recovery_plan, a_fenced_node_does_not_become_a_survivor_later)
{
    struct site s;
    site_init_joined(&s);
    s.b[1].cluster_id = 7;
    expect_step(&s, RECOVERY_STEP_REFUSE, "b2 was not a survivor");
}

TEST(recovery_plan, a_survivor_of_an_undo_is_awaited_while_it_is_still_fenced)
{
    struct site s;
    site_init_joined(&s);
    s.b[1].cluster_id = 6;
    s.b[1].successor_id = 7;
    s.b[0].n_peers = 1;
    expect_step(&s, RECOVERY_STEP_WAIT, "b2 has not joined");
}

TEST(recovery_plan, a_finished_recovery_promotes_no_later_replica)
{
    struct site s;
    site_init_joined(&s);
    s.b[0].unfinished = false;
    s.peers[1].voter = false;
    expect_step(&s, RECOVERY_STEP_DONE, "");
}

TEST(recovery_plan, a_repetition_during_an_election_starts_no_second_recovery)
{
    struct site s;
    site_init_joined(&s);
    s.b[0].unfinished = false;
    s.b[0].has_leader = s.b[1].has_leader = false;
    expect_step(&s, RECOVERY_STEP_WAIT, "are a majority");
    s.wish.from = "b2";
    expect_step(&s, RECOVERY_STEP_WAIT, "are a majority");
    s.wish.undoes = true;
    expect_step(&s, RECOVERY_STEP_WAIT, "are a majority");
}

TEST(recovery_plan, two_successors_are_not_one_finished_recovery)
{
    struct site s;
    site_init_joined(&s);
    s.b[0].unfinished = false;
    s.b[1].cluster_id = s.b[1].successor_id = 9;
    s.wish.is_dry = true;
    expect_step(&s, RECOVERY_STEP_REFUSE, "different clusters");
}

TEST(recovery_plan, a_lost_voter_does_not_restart_a_recovery_that_has_a_leader)
{
    struct site s;
    site_init_joined(&s);
    s.b[0].n_peers = 3;
    expect_step(&s, RECOVERY_STEP_FINISH, "");
}
