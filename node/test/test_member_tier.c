/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/tier/member_tier.h"

#include "node/test/tier_case.h"

TEST(member_tier, tier_now_moves_the_rows_in_memory_at_every_level)
{
    for (unsigned level = 0; level <= 3; level++) {
        test_context("level %u", level);
        struct tiered t;
        struct solo_ask ask;
        case_open(&t, level);
        EXPECT_OK(solo_write_rows(&t.solo, 1, TIERED_BATCH));
        EXPECT_OK(case_tier_now(&t, &ask));
        EXPECT_UINT(ask.reply.result.rows, 1);
        EXPECT(!case_has_file(&t, case_key(&t)));
        struct member_tier_status status = tiered_status(&t);
        EXPECT_UINT(status.cold.count, 1);
        EXPECT_UINT(status.due.count, 0);
        EXPECT(status.counters.uploaded_size > status.cold.size);
        EXPECT_UINT(status.counters.downloaded_size, status.counters.uploaded_size);
        solo_crash(&t.solo, false);
        case_start(&t);
        EXPECT_INT(solo_count(&t.solo), TIERED_BATCH);
        EXPECT_OK(case_tier_now(&t, &ask));
        EXPECT_UINT(ask.reply.result.rows, 0);
        EXPECT_UINT(tiered_status(&t).counters.downloaded_size, 0);
        solo_crash(&t.solo, true);
        case_start(&t);
        EXPECT_INT(solo_count(&t.solo), TIERED_BATCH);
        tiered_close(&t);
    }
}

TEST(member_tier, tier_now_fails_during_an_outage_and_works_after_it)
{
    struct tiered t;
    struct solo_ask ask;
    case_open(&t, 2);
    case_set_outage(&t, true);
    EXPECT_OK(solo_write_rows(&t.solo, 1, TIERED_BATCH));
    EXPECT_ERR(case_tier_now(&t, &ask), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(ask.text, "n1 cannot use the object store");
    EXPECT_CONTAINS(member_status(t.solo.member).message, "tiering is blocked: n1 cannot use");
    EXPECT_UINT(tiered_status(&t).due.count, 1);
    case_set_outage(&t, false);
    EXPECT_OK(case_tier_now(&t, &ask));
    EXPECT_STR(member_status(t.solo.member).message, "");
    tiered_close(&t);
}

TEST(member_tier, a_failed_read_shows_in_the_status_at_once)
{
    struct tiered t;
    case_open_cold(&t, 2);
    solo_crash(&t.solo, false);
    case_start(&t);
    case_set_outage(&t, true);
    t.solo.hold[LANE_TIER] = true;
    EXPECT_INT(solo_count(&t.solo), -1);
    EXPECT(tiered_status(&t).failing_ms > 0);
    EXPECT_CONTAINS(tiered_status(&t).last_error, TIERED_URL);
    EXPECT_CONTAINS(member_status(t.solo.member).message, "reads of cold rows fail");
    case_set_outage(&t, false);
    t.solo.hold[LANE_TIER] = false;
    EXPECT_INT(solo_count(&t.solo), TIERED_BATCH);
    EXPECT_UINT(tiered_status(&t).failing_ms, 0);
    EXPECT_STR(member_status(t.solo.member).message, "");
    tiered_close(&t);
}

TEST(member_tier, tier_now_leaves_the_rows_that_arrive_while_it_waits)
{
    struct tiered t;
    struct solo_ask ask;
    case_open(&t, 2);
    solo_crash(&t.solo, false);
    t.solo.options.tier.is_thorough = false;
    case_start(&t);
    t.solo.hold[LANE_TIER] = true;
    EXPECT_OK(solo_write_rows(&t.solo, 1, TIERED_BATCH));
    t.row_count = TIERED_BATCH;
    member_tier_now(t.solo.member, solo_request(&ask));
    case_checkpoint(&t);
    case_add_part(&t);
    t.solo.hold[LANE_TIER] = false;
    RUN_UNTIL(&t, ask.answered);
    EXPECT_OK(ask.reply.code);
    solo_run(&t.solo, 2000);
    EXPECT_UINT(tiered_status(&t).cold.count, 1);
    EXPECT_OK(case_tier_now(&t, &ask));
    EXPECT_UINT(tiered_status(&t).cold.count, 2);
    EXPECT_INT(solo_count(&t.solo), 2 * TIERED_BATCH);
    tiered_close(&t);
}

TEST(member_tier, tier_now_names_a_view_that_keeps_the_files)
{
    struct tiered t;
    struct solo_ask ask;
    case_open(&t, 2);
    t.solo.hold[LANE_TIER] = true;
    case_add_part(&t);
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(t.solo.member));
    t.solo.hold[LANE_TIER] = false;
    EXPECT_ERR(case_tier_now(&t, &ask), ERR_STATE);
    EXPECT_CONTAINS(ask.text, "the parts are cold, but n1 keeps their files");
    EXPECT(case_has_file(&t, case_key(&t)));
    tsdb_view_unpin(view);
    EXPECT_OK(case_tier_now(&t, &ask));
    EXPECT(!case_has_file(&t, case_key(&t)));
    tiered_close(&t);
}

TEST(member_tier, a_node_without_a_store_refuses_tiering_and_says_why)
{
    struct tiered t;
    struct solo_ask ask;
    case_open_cold(&t, 2);
    solo_crash(&t.solo, false);
    tiered_start(&t, false);
    EXPECT_CONTAINS(member_status(t.solo.member).message, "n1 runs without --object-store");
    EXPECT_ERR(case_tier_now(&t, &ask), ERR_STATE);
    EXPECT_ERR(solo_set(&t.solo, "ts.tier.cold_after", "2h"), ERR_STATE);
    EXPECT_CONTAINS(t.solo.text, "needs an object store");
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "0ms"));
    EXPECT_INT(solo_count(&t.solo), -1);
    tiered_close(&t);
}

TEST(member_tier, a_malformed_request_of_a_follower_is_refused)
{
    struct tiered t;
    struct solo_ask ask;
    case_open(&t, 2);
    member_start_request(t.solo.member, solo_request(&ask));
    tier_requests_take(t.solo.member, bytes_str("\001short"), &ask.request);
    EXPECT_ERR(ask.reply.code, ERR_INVALID);
    tiered_close(&t);
}
