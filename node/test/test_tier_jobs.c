/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/tier/tier_jobs.h"

#include "node/test/tier_case.h"

TEST(tier_jobs, a_hanging_store_stops_neither_writes_nor_checkpoints_nor_a_stop)
{
    struct tiered t;
    struct solo_ask ask;
    case_open(&t, 3);
    t.solo.hold[LANE_TIER] = true;
    case_add_part(&t);
    member_tier_now(t.solo.member, solo_request(&ask));
    solo_run(&t.solo, 5 * MEMBER_DISK_STALL_MS);
    REQUIRE(t.solo.lanes[LANE_TIER].first != NULL);
    EXPECT(!member_status(t.solo.member).sickness.is_stalled);
    EXPECT_OK(solo_write(&t.solo, 1000));
    case_checkpoint(&t);

    member_stop(t.solo.member, t.solo.now_ms + CASE_LIMIT_MS);
    solo_run(&t.solo, 100);
    EXPECT(ask.answered);
    EXPECT_ERR(ask.reply.code, ERR_UNAVAILABLE);
    EXPECT(object_store_is_cancelled(t.solo.member->tier->jobs.site.place.store));
    t.solo.hold[LANE_TIER] = false;
    solo_run(&t.solo, 100);
    EXPECT(t.solo.stopped);
    EXPECT_INT(t.solo.exit_code, 0);
    solo_end(&t.solo);
    tiered_close(&t);
}

TEST(tier_jobs, requests_pause_during_an_outage)
{
    struct tiered t;
    case_open(&t, 2);
    case_set_outage(&t, true);
    case_add_part(&t);
    uint64_t attempt_count = t.store.attempt_count;
    solo_run(&t.solo, 8000);
    EXPECT(t.store.attempt_count - attempt_count < 100);
    EXPECT(tiered_status(&t).failing_ms > 7000);
    EXPECT_CONTAINS(tiered_status(&t).last_error, TIERED_URL);
    case_set_outage(&t, false);
    RUN_UNTIL(&t, tiered_status(&t).cold.count == 1 && tiered_status(&t).failing_ms == 0);
    tiered_close(&t);
}

TEST(tier_jobs, the_identity_is_written_again_only_beside_the_cold_parts)
{
    struct tiered t;
    char url[IO_PATH_MAX];
    case_open_cold(&t, 2);
    cold_cluster_url(TIERED_URL, case_key(&t).cluster_id, "identity", url);
    REQUIRE_OK(object_store_remove(t.place.store, url, NULL));
    solo_crash(&t.solo, false);
    t.solo.options.tier.url = "s3://wrong/data";
    case_start(&t);
    RUN_UNTIL(&t, case_cause(&t, TIER_COOLING) == TIER_STORE_FAILS);
    solo_run(&t.solo, CASE_LISTING_MS);
    EXPECT_UINT(fake_store_count(&t.store, "s3://wrong"), 0);
    EXPECT_UINT(tiered_status(&t).damaged_count, 0);

    solo_crash(&t.solo, false);
    t.solo.options.tier.url = TIERED_URL;
    case_start(&t);
    RUN_UNTIL(&t, fake_store_find(&t.store, url) != NULL);
    tiered_close(&t);
}
