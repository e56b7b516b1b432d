/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/tier/tier_fetch.h"

#include "node/test/tier_case.h"

/* The process ends when its part is cold and the file is still there. */
static struct cold_key crash_before_unlinking(struct tiered *t)
{
    case_open(t, 2);
    t->solo.hold[LANE_TIER] = true;
    case_add_part(t);
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(t->solo.member));
    t->solo.hold[LANE_TIER] = false;
    RUN_UNTIL(t, tiered_status(t).cold.count == 1);
    struct cold_key key = case_key(t);
    tsdb_view_unpin(view);
    solo_crash(&t->solo, false);
    REQUIRE(case_has_file(t, key));
    return key;
}

TEST(tier_fetch, a_restarted_node_verifies_again_before_it_unlinks)
{
    struct tiered t;
    struct cold_key key = crash_before_unlinking(&t);
    case_set_outage(&t, true);
    case_start(&t);
    solo_run(&t.solo, 2000);
    case_checkpoint(&t);
    EXPECT(case_has_file(&t, key));
    EXPECT_UINT(tiered_status(&t).unverified.count, 1);
    case_set_outage(&t, false);
    RUN_UNTIL(&t, !case_has_file(&t, key));
    EXPECT_INT(solo_count(&t.solo), TIERED_BATCH);
    tiered_close(&t);
}

TEST(tier_fetch, the_last_file_repairs_a_damaged_object_under_a_new_key)
{
    struct tiered t;
    struct cold_key key = crash_before_unlinking(&t);
    fake_store_damage(&t.store, tiered_find_object(&t));
    case_start(&t);
    RUN_UNTIL(&t, tiered_status(&t).counters.cooled_count == 1);
    EXPECT_UINT(tiered_status(&t).counters.repaired_count, 1);
    EXPECT(case_key(&t).random != key.random);
    RUN_UNTIL(&t, !case_has_file(&t, case_key(&t)) && case_count_objects(&t, key) == 0);
    EXPECT_INT(solo_count(&t.solo), TIERED_BATCH);
    EXPECT_UINT(tiered_status(&t).damaged_count, 0);
    tiered_close(&t);
}

TEST(tier_fetch, damage_that_a_read_finds_is_reported_until_the_object_is_back)
{
    struct tiered t;
    case_open_cold(&t, 2);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.scrub_rate", "0"));
    struct fake_object *object = fake_store_find(&t.store, tiered_find_object(&t)->url) - 1;
    char url[IO_PATH_MAX];
    (void)snprintf(url, sizeof url, "%s", object->url);
    object->content.data[PART_HEADER_SIZE + 5] ^= 1;
    EXPECT_INT(solo_count(&t.solo), -1);
    RUN_UNTIL(&t, tiered_status(&t).damaged_count == 1);
    EXPECT_CONTAINS(member_status(t.solo.member).message, "missing or corrupt objects: 1");
    fake_store_find(&t.store, url)->content.data[PART_HEADER_SIZE + 5] ^= 1;
    RUN_UNTIL(&t, tiered_status(&t).damaged_count == 0);
    EXPECT_INT(solo_count(&t.solo), TIERED_BATCH);
    tiered_close(&t);
}

TEST(tier_fetch, bits_that_flip_in_transit_are_an_outage_and_no_damage)
{
    struct tiered t;
    struct cold_key key = crash_before_unlinking(&t);
    t.store.garbled_count = UINT64_MAX;
    case_start(&t);
    RUN_UNTIL(&t, tiered_status(&t).counters.failure_count >= 2);
    struct member_tier_status status = tiered_status(&t);
    EXPECT_CONTAINS(status.last_error, "bytes change in transit");
    EXPECT_UINT(status.counters.repaired_count, 0);
    EXPECT_UINT(status.damaged_count, 0);
    t.store.garbled_count = 1;
    RUN_UNTIL(&t, !case_has_file(&t, key));
    EXPECT(case_key(&t).random == key.random);
    tiered_close(&t);
}

TEST(tier_fetch, a_read_tells_bits_that_flip_in_transit_from_damage)
{
    struct tiered t;
    struct cold_key key;
    case_open_cold(&t, 2);
    t.store.garbled_count = UINT64_MAX;
    EXPECT_INT(solo_count(&t.solo), -1);
    EXPECT(!cold_store_take_damaged(t.cold, &key));
    t.store.garbled_count = 3;
    EXPECT_INT(solo_count(&t.solo), TIERED_BATCH);
    tiered_close(&t);
}
