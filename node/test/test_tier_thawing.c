/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/tier/tier_thawing.h"

#include "node/test/tier_case.h"
#include "tsdb/vacuum/vacuum.h"

TEST(tier_thawing, turning_tiering_off_brings_all_parts_back_and_empties_the_store)
{
    struct tiered t;
    struct solo_ask ask;
    case_open(&t, 2);
    for (size_t i = 0; i < TIER_THAWS_MAX + 2; i++) {
        tiered_cool_batch(&t);
    }
    struct cold_key key = case_key(&t);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "0ms"));
    EXPECT_OK(case_tier_now(&t, &ask));
    EXPECT_UINT(tiered_status(&t).counters.thawed_count, TIER_THAWS_MAX + 2);
    case_set_outage(&t, true);
    EXPECT_INT(solo_count(&t.solo), t.row_count);
    case_set_outage(&t, false);
    RUN_UNTIL(&t, !t.solo.member->tier->is_used);
    EXPECT_UINT(case_count_objects(&t, key), 0);
    EXPECT_UINT(tiered_status(&t).counters.deleted_count, TIER_THAWS_MAX + 2);
    tiered_close(&t);
}

TEST(tier_thawing, a_member_without_space_delays_the_thaw)
{
    struct tiered t;
    case_open_cold(&t, 3);
    solo_add_standby(&t.solo);
    struct tier_report report = {.store = case_store_hash(&t)};
    tier_block(&report.trouble, TIER_NO_SPACE, "n2", "n2 is full");
    case_report(&t, &report);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "0ms"));
    RUN_UNTIL(&t, case_cause(&t, TIER_THAWING) == TIER_NO_SPACE);
    EXPECT_STR(tiered_status(&t).blockers[TIER_THAWING].text, "n2 is full");
    EXPECT(case_has_file(&t, case_key(&t)));
    EXPECT_UINT(tiered_status(&t).counters.thawed_count, 0);
    member_peer_down(t.solo.member, CASE_STANDBY);
    RUN_UNTIL(&t, tiered_status(&t).counters.thawed_count == 1);
    tiered_close(&t);
}

TEST(tier_thawing, the_lost_file_of_a_thawed_part_comes_from_the_store)
{
    struct tiered t;
    char name[PART_NAME_SIZE];
    char path[IO_PATH_MAX];
    case_open_cold(&t, 2);
    part_name(case_key(&t).hash, name);
    REQUIRE_OK(io_join(path, "/data/tsdb", name, NULL));
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "0ms"));
    RUN_UNTIL(&t, tiered_status(&t).thawed.count == 1);
    solo_crash(&t.solo, false);
    REQUIRE_OK(io_unlink(t.io, path, NULL));
    case_start(&t);
    RUN_UNTIL(&t, case_key(&t).cluster_id == 0);
    case_set_outage(&t, true);
    EXPECT_INT(solo_count(&t.solo), TIERED_BATCH);
    tiered_close(&t);
}

TEST(tier_thawing, a_cold_vacuum_waits_out_an_outage_without_taking_checkpoints)
{
    struct tiered t;
    struct buf body = {0};
    case_open_cold(&t, 2);
    case_set_outage(&t, true);
    struct catalog *catalog = tsdb_catalog(member_tsdb(t.solo.member));
    vacuum_put_table(&body, catalog_table(catalog, 0)->id, 0);
    catalog_unref(catalog);
    vacuum_put_order(&body, &(struct vacuum_order){.vacuums = true, .full = true, .cold = true});
    EXPECT_OK(solo_propose(&t.solo, COMMAND_VACUUM, buf_bytes(&body)));
    RUN_UNTIL(&t, case_cause(&t, TIER_THAWING) == TIER_STORE_FAILS);
    uint64_t index = member_applied_index(t.solo.member);
    solo_run(&t.solo, 3000);
    EXPECT(member_applied_index(t.solo.member) <= index + 1);
    case_set_outage(&t, false);
    RUN_UNTIL(&t, !tsdb_vacuum_is_running(member_tsdb(t.solo.member)));
    EXPECT_UINT(tiered_status(&t).counters.thawed_count, 1);
    buf_deinit(&body);
    tiered_close(&t);
}
