/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/tier/tier_audit.h"

#include "node/test/tier_case.h"

TEST(tier_audit, the_listing_finds_a_missing_object)
{
    struct tiered t;
    case_open_cold(&t, 2);
    tiered_cool_batch(&t);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.scrub_rate", "0"));
    uint64_t downloaded_size = tiered_status(&t).counters.downloaded_size;
    solo_run(&t.solo, 2 * CASE_LISTING_MS);
    EXPECT_UINT(tiered_status(&t).counters.downloaded_size, downloaded_size);
    EXPECT_UINT(tiered_status(&t).orphans.count, 0);
    tiered_lose_object(&t);
    RUN_UNTIL(&t, tiered_status(&t).damaged_count == 1);
    EXPECT_UINT(tiered_status(&t).counters.scrubbed_size, 0);
    tiered_close(&t);
}

TEST(tier_audit, the_scrub_keeps_to_its_rate_and_finds_a_flipped_bit)
{
    struct tiered t;
    case_open_cold(&t, 2);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.scrub_rate", "100"));
    tiered_find_object(&t)->content.data[0] ^= 1;
    RUN_UNTIL(&t, tiered_status(&t).counters.scrubbed_size > 0);
    uint64_t began_ms = t.solo.now_ms;
    RUN_UNTIL(&t, tiered_status(&t).damaged_count == 1);
    EXPECT(t.solo.now_ms - began_ms >= (tiered_status(&t).cold.size - 20) * 10);
    tiered_close(&t);
}

TEST(tier_audit, an_orphan_is_reported_and_stays)
{
    struct tiered t;
    char url[IO_PATH_MAX];
    case_open_cold(&t, 2);
    struct cold_key key = case_key(&t);
    key.random++;
    cold_object_url(TIERED_URL, &key, 0, url);
    REQUIRE_OK(object_store_put(t.place.store, url, bytes_str("late"), NULL));
    solo_run(&t.solo, 3 * CASE_LISTING_MS);
    EXPECT_UINT(tiered_status(&t).orphans.count, 1);
    EXPECT_UINT(tiered_status(&t).orphans.size, 4);
    EXPECT_UINT(case_count_objects(&t, key), 1);
    tiered_close(&t);
}
