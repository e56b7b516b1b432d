/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/tier/tier_mover.h"

#include "node/test/tier_case.h"

TEST(tier_mover, a_node_with_a_store_leaves_it_alone_while_tiering_is_off)
{
    struct tiered t;
    case_open(&t, 2);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "0ms"));
    uint64_t attempt_count = t.store.attempt_count;
    solo_crash(&t.solo, false);
    case_start(&t);
    case_add_part(&t);
    solo_run(&t.solo, 2 * CASE_LISTING_MS);
    EXPECT_UINT(t.store.attempt_count, attempt_count);
    tiered_close(&t);
}

TEST(tier_mover, an_idle_node_takes_checkpoints_only_for_its_claims)
{
    struct tiered t;
    case_open_cold(&t, 2);
    uint64_t index = member_applied_index(t.solo.member);
    solo_run(&t.solo, 5 * CASE_CLAIM_MS);
    EXPECT(member_applied_index(t.solo.member) >= index + 4);
    EXPECT(member_applied_index(t.solo.member) <= index + 6);
    tiered_close(&t);
}

TEST(tier_mover, a_member_without_the_same_store_blocks_cooling)
{
    struct tiered t;
    struct solo_ask ask;
    case_open(&t, 3);
    solo_add_standby(&t.solo);
    case_report(&t, &(struct tier_report){.store = 0});
    case_add_part(&t);
    EXPECT_ERR(case_tier_now(&t, &ask), ERR_STATE);
    EXPECT_CONTAINS(ask.text, "n2 runs without --object-store");
    EXPECT_STR(tiered_status(&t).blockers[TIER_COOLING].node, "n2");

    case_report(&t, &(struct tier_report){.store = case_store_hash(&t) + 2});
    member_peer_down(t.solo.member, CASE_STANDBY); /* its last word still counts */
    solo_run(&t.solo, 1000);
    EXPECT(case_cause(&t, TIER_COOLING) == TIER_OTHER_STORE);
    EXPECT_UINT(tiered_status(&t).counters.uploaded_size, 0);

    solo_connect(&t.solo, CASE_STANDBY, "n2");
    case_report(&t, &(struct tier_report){.store = case_store_hash(&t)});
    RUN_UNTIL(&t, tiered_status(&t).cold.count == 1);
    tiered_close(&t);
}
