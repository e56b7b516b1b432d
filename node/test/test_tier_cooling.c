/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/tier/tier_cooling.h"

#include "node/test/tier_case.h"

/* Until the log has an upload, of which nothing is sent yet. */
static struct cold_key begin_upload(struct tiered *t)
{
    RUN_UNTIL(t, tier_jobs_may_lead(t->solo.member));
    t->solo.hold[LANE_TIER] = true;
    case_add_part(t);
    RUN_UNTIL(t, case_key(t).cluster_id != 0);
    t->solo.hold[LANE_TIER] = false;
    return case_key(t);
}

static void cool_under_another_key(struct tiered *t, struct cold_key first)
{
    RUN_UNTIL(t, tiered_status(t).cold.count == 1 && !case_has_file(t, first));
    EXPECT(case_key(t).random != first.random);
    EXPECT_INT(solo_count(&t->solo), TIERED_BATCH);
    RUN_UNTIL(t, case_count_objects(t, first) == 0);
}

TEST(tier_cooling, nothing_is_sent_before_the_checkpoint_with_its_key_is_on_disk)
{
    struct tiered t;
    case_open(&t, 2);
    case_add_part(&t);
    while (case_key(&t).cluster_id == 0) {
        t.solo.hold[LANE_POOL] = t.solo.member->tier->cooler.count > 0;
        solo_run(&t.solo, 10);
        REQUIRE(t.solo.now_ms < CASE_LIMIT_MS);
    }
    solo_run(&t.solo, 1000);
    REQUIRE(member_checkpoint_is_running(t.solo.member));
    EXPECT_UINT(case_count_objects(&t, case_key(&t)), 0);
    t.solo.hold[LANE_POOL] = false;
    RUN_UNTIL(&t, tiered_status(&t).cold.count == 1);
    tiered_close(&t);
}

TEST(tier_cooling, a_new_process_abandons_the_open_upload)
{
    struct tiered t;
    case_open(&t, 2);
    struct cold_key first = begin_upload(&t);
    fake_store_fail(&t.store, 3, UINT64_MAX / 2, FAKE_STORE_DROPPED);
    RUN_UNTIL(&t, case_count_objects(&t, first) > 0);
    solo_crash(&t.solo, true);
    case_set_outage(&t, false);
    case_start(&t);
    cool_under_another_key(&t, first);
    tiered_close(&t);
}

TEST(tier_cooling, an_upload_that_the_store_damages_is_repeated_under_a_new_key)
{
    struct tiered t;
    case_open(&t, 2);
    struct cold_key first = begin_upload(&t);
    fake_store_set_faults(&t.store, (struct fake_store_faults){.damaged_puts = 1000, .seed = 1});
    RUN_UNTIL(&t, case_cause(&t, TIER_COOLING) == TIER_DAMAGED);
    EXPECT_UINT(tiered_status(&t).cold.count, 0);
    fake_store_set_faults(&t.store, (struct fake_store_faults){0});
    cool_under_another_key(&t, first);
    tiered_close(&t);
}

TEST(tier_cooling, an_upload_keeps_to_its_rate)
{
    struct tiered t;
    case_open(&t, 2);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.upload_rate", "100"));
    (void)begin_upload(&t);
    uint64_t began_ms = t.solo.now_ms;
    RUN_UNTIL(&t, tiered_status(&t).cold.count == 1);
    EXPECT(t.solo.now_ms - began_ms >= (tiered_status(&t).cold.size - 10) * 10);
    tiered_close(&t);
}

TEST(tier_cooling, turning_tiering_off_abandons_the_uploads)
{
    struct tiered t;
    case_open(&t, 2);
    struct cold_key key = begin_upload(&t);
    case_set_outage(&t, true);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "0ms"));
    RUN_UNTIL(&t, case_key(&t).cluster_id == 0);
    EXPECT(case_has_file(&t, key));
    tiered_close(&t);
}

TEST(tier_cooling, parts_cool_while_the_disk_is_too_full_for_writes)
{
    for (unsigned level = 2; level <= 3; level++) {
        test_context("level %u", level);
        struct tiered t;
        case_open(&t, level);
        case_set_outage(&t, true);
        case_add_part(&t);
        fake_disk_set_capacity(t.solo.disk, fake_disk_used(t.solo.disk) + 64 * LIMIT_KIB);
        RUN_UNTIL(&t, member_status(t.solo.member).disk_full);
        EXPECT_ERR(solo_write(&t.solo, 1000), ERR_NO_SPACE);
        case_set_outage(&t, false);
        RUN_UNTIL(&t, tiered_status(&t).cold.count == 1 && !case_has_file(&t, case_key(&t)));
        EXPECT(member_status(t.solo.member).disk_full);
        tiered_close(&t);
    }
}

/* Gives the part of the first upload the extents of 'count' tables. */
static void set_table_count(struct tiered *t, size_t count)
{
    struct version *v = tsdb_tier_pin(member_tsdb(t->solo.member));
    const struct part *p =
        tier_place_find(v->parts, &t->solo.member->tier->cooler.uploads[0].object.place);
    struct extents *x = (struct extents *)(uintptr_t)part_extents(p);
    for (x->count = 1; x->count < count;) {
        extents_add(x, &(struct extent){.table_id = 1000 + x->count, .row_count = 1});
    }
    version_unpin(v);
}

TEST(tier_cooling, the_steps_of_many_parts_with_many_tables_fit_in_one_entry)
{
    struct tiered t;
    struct buf body = {0};
    case_open(&t, 2);
    (void)begin_upload(&t);
    struct member *m = t.solo.member;
    struct tier_cooler *c = &m->tier->cooler;
    RUN_UNTIL(&t, c->uploads[0].stage == TIER_UPLOAD_SENT && m->tier->pacing.since_ms != 0);
    set_table_count(&t, 2000);
    while (c->count < TIER_OPEN_UPLOADS_MAX) {
        c->uploads[c->count++] = c->uploads[0];
    }
    tier_mover_put_steps(m, &body);
    EXPECT(body.size > LIMIT_ENTRY_SIZE_MAX / 2);
    EXPECT(body.size < LIMIT_ENTRY_SIZE_MAX - LIMIT_ENTRY_OVERHEAD_SIZE_MAX);
    EXPECT_UINT(c->uploads[c->count - 1].proposal_count, 0);
    c->count = 1;
    set_table_count(&t, 1);
    RUN_UNTIL(&t, tiered_status(&t).cold.count == 1);
    buf_deinit(&body);
    tiered_close(&t);
}

TEST(tier_cooling, a_part_whose_step_would_exceed_an_entry_stays_local_and_says_so)
{
    struct tiered t;
    case_open(&t, 2);
    case_add_part(&t);
    const struct tier_cooler *c = &t.solo.member->tier->cooler;
    RUN_UNTIL(&t, c->count > 0);
    set_table_count(&t, 50000);
    RUN_UNTIL(&t, c->backoff.failure_count > 0);
    EXPECT_CONTAINS(c->backoff.err.text, "too many tables");
    EXPECT_UINT(tiered_status(&t).cold.count, 0);
    tiered_close(&t);
}
