/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/tier/tier_deleting.h"

#include "node/test/tier_case.h"

enum { FOREIGN_CLAIM = 0xabc };

TEST(tier_deleting, objects_go_after_the_claims_that_follow_their_release)
{
    struct tiered t;
    case_open_cold(&t, 2);
    struct cold_key key = case_key(&t);
    case_drop_all(&t);
    RUN_UNTIL(&t, tiered_status(&t).released.count == 1);
    uint64_t released_ms = t.solo.now_ms;
    RUN_UNTIL(&t, case_count_objects(&t, key) == 0);
    EXPECT(t.solo.now_ms >= released_ms + CASE_CLAIM_MS);
    RUN_UNTIL(&t, tiered_status(&t).released.count == 0);
    tiered_close(&t);
}

TEST(tier_deleting, claims_that_cannot_be_stored_do_not_count)
{
    struct tiered t;
    case_open_cold(&t, 2);
    struct cold_key key = case_key(&t);
    case_drop_all(&t);
    RUN_UNTIL(&t, tiered_status(&t).released.count == 1);
    case_set_outage(&t, true);
    solo_run(&t.solo, 5 * CASE_CLAIM_MS);
    EXPECT(case_cause(&t, TIER_DELETING) == TIER_STORE_FAILS);
    EXPECT(t.solo.member->tier->deleter.claim_total <= 1);
    case_set_outage(&t, false);
    RUN_UNTIL(&t, case_count_objects(&t, key) == 0);
    tiered_close(&t);
}

TEST(tier_deleting, a_stale_listing_deletes_nothing)
{
    struct tiered t;
    case_open_cold(&t, 2);
    struct cold_key key = case_key(&t);
    fake_store_list_stale(&t.store, true);
    case_drop_all(&t);
    solo_run(&t.solo, 5 * CASE_CLAIM_MS);
    EXPECT(case_count_objects(&t, key) > 0);
    EXPECT_CONTAINS(tiered_status(&t).blockers[TIER_DELETING].text, "lacks the claim");
    tiered_close(&t);
}

TEST(tier_deleting, a_foreign_claim_blocks_until_it_is_dismissed)
{
    struct tiered t;
    struct solo_ask ask;
    case_open_cold(&t, 2);
    struct cold_key key = case_key(&t);
    REQUIRE_OK(cold_claim_put(&t.place, key.cluster_id, FOREIGN_CLAIM, NULL));
    case_drop_all(&t);
    solo_run(&t.solo, 10 * CASE_CLAIM_MS);
    EXPECT(case_count_objects(&t, key) > 0);
    EXPECT(case_cause(&t, TIER_DELETING) == TIER_FOREIGN_CLAIM);
    EXPECT_UINT(tiered_status(&t).foreign_claims[0], FOREIGN_CLAIM);
    struct cold_claims claims = {0};
    REQUIRE_OK(cold_claims_list(&t.place, key.cluster_id, &claims, NULL));
    EXPECT_UINT(claims.count, 6); /* our older ones are removed */
    mem_free(claims.items);

    member_tier_dismiss(t.solo.member, FOREIGN_CLAIM + 1, solo_request(&ask));
    EXPECT_ERR(ask.reply.code, ERR_NOT_FOUND);
    member_tier_dismiss(t.solo.member, FOREIGN_CLAIM, solo_request(&ask));
    RUN_UNTIL(&t, ask.answered);
    EXPECT_OK(ask.reply.code);
    EXPECT_UINT(tiered_status(&t).foreign_claim_count, 0);
    member_tier_dismiss(t.solo.member, FOREIGN_CLAIM, solo_request(&ask));
    RUN_UNTIL(&t, ask.answered);
    EXPECT_OK(ask.reply.code);
    RUN_UNTIL(&t, case_count_objects(&t, key) == 0);
    tiered_close(&t);
}

TEST(tier_deleting, a_release_waits_for_a_backup)
{
    struct tiered t;
    struct member_checkpoint_held held;
    case_open_cold(&t, 2);
    REQUIRE_OK(member_checkpoint_hold(t.solo.member, 0, &held, NULL));
    case_drop_all(&t);
    solo_run(&t.solo, 2 * CASE_CLAIM_MS);
    EXPECT(case_cause(&t, TIER_DELETING) == TIER_MEMBER_NEEDS);
    EXPECT_UINT(tiered_status(&t).retired.count, 1);
    member_checkpoint_release(t.solo.member, held.index);
    RUN_UNTIL(&t, tiered_status(&t).released.count == 1);
    tiered_close(&t);
}

TEST(tier_deleting, a_release_waits_for_a_silent_or_lagging_member)
{
    struct tiered t;
    case_open_cold(&t, 3);
    solo_add_standby(&t.solo);
    member_peer_down(t.solo.member, CASE_STANDBY);
    struct tier_report report = {.store = case_store_hash(&t),
                                 .needed_index = member_applied_index(t.solo.member)};
    case_drop_all(&t);
    RUN_UNTIL(&t, case_cause(&t, TIER_DELETING) == TIER_MEMBER_SILENT);
    solo_connect(&t.solo, CASE_STANDBY, "n2");
    case_report(&t, &report);
    solo_run(&t.solo, CASE_CLAIM_MS);
    EXPECT(case_cause(&t, TIER_DELETING) == TIER_MEMBER_NEEDS);
    EXPECT_STR(tiered_status(&t).blockers[TIER_DELETING].node, "n2");
    report.needed_index = member_applied_index(t.solo.member);
    case_report(&t, &report);
    RUN_UNTIL(&t, tiered_status(&t).released.count == 1);
    tiered_close(&t);
}
