/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tier/tier_apply.h"

#include "tsdb/test/fixture_tier.h"
#include "tsdb/test/fixture_vacuum.h"

static bool guards(struct fixture *f, int64_t time)
{
    return tier_state_guards(tier_of(f), part_info(part_at(f, 0))->vgroup, id_of_m(f), time, time);
}

TEST(tier_apply, a_part_is_guarded_from_its_upload_on_and_cold_from_the_freeze_on)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_local_part(b);
    struct buf begin = {0};
    struct buf cool = {0};
    EXPECT(!guards(&f, 1));
    plan_cooling(&f, b, &begin, &cool);
    take_steps(&f, &begin);
    restart(&f);
    EXPECT_UINT(stage_at(&f, 0), TIER_UPLOADING);
    EXPECT(guards(&f, 1) && guards(&f, 2) && !guards(&f, 3));
    freeze_with_steps(&f, &cool, false);
    EXPECT(part_is_cold(part_at(&f, 0)));
    struct hash128 frozen = state_hash(&f);
    EXPECT_OK(finish_frozen(&f, NULL));
    remove_cold_files(&f);
    restart(&f);
    EXPECT_SAME_HASH(state_hash(&f), frozen);
    EXPECT(guards(&f, 2) && !guards(&f, 3));
    EXPECT_STR(scan_all(&f), ONE_SERIES_ROWS);
    fixture_close(&f);
    tier_bucket_close(b);
}

TEST(tier_apply, cooling_needs_an_earlier_begin_with_its_key_and_tiering_on)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_local_part(b);
    const struct tier_step begin = step_on(TIER_STEP_BEGIN, part_at(&f, 0), 1);
    const struct tier_step cool = upload_part(&f, b, part_at(&f, 0), 1);
    take_step(&f, cool);
    EXPECT(f.db->versions.current->tier == NULL);
    struct buf both = {0};
    tier_step_put(&both, &begin);
    tier_step_put(&both, &cool);
    take_steps(&f, &both);
    take_step(&f, upload_part(&f, b, part_at(&f, 0), 2));
    EXPECT_OK(set_setting(&f, "ts.tier.cold_after", "0ms"));
    take_step(&f, cool);
    EXPECT_UINT(stage_at(&f, 0), TIER_UPLOADING);
    take_step(&f, (struct tier_step){.kind = TIER_STEP_ABANDON, .key = begin.key});
    EXPECT_OK(set_setting(&f, "ts.tier.cold_after", "1h"));
    take_step(&f, cool);
    EXPECT_UINT(stage_at(&f, 0), TIER_LOCAL);
    REQUIRE_UINT(tier_of(&f)->retired_count, 1);
    EXPECT(cold_key_equal(&tier_of(&f)->retired[0].key, &begin.key));
    fixture_close(&f);
    tier_bucket_close(b);
}

TEST(tier_apply, steps_mean_nothing_below_cluster_version_3)
{
    struct fixture f = fixture_open_two();
    take_step(&f, (struct tier_step){.kind = TIER_STEP_CLAIM, .claim = 5});
    EXPECT(f.db->versions.current->tier == NULL);
    fixture_close(&f);
}

/* The old bytes would bring the deleted row back, because its tombstone is gone. */
TEST(tier_apply, an_upload_does_not_outlive_a_rewrite_of_its_part)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_local_part(b);
    struct version *old = tsdb_tier_pin(f.db);
    const struct tier_step begin = step_on(TIER_STEP_BEGIN, part_at(&f, 0), 1);
    const struct tier_step cool = upload_part(&f, b, part_at(&f, 0), 1);
    take_step(&f, begin);
    EXPECT_OK(delete_rows(&f, NULL, NULL, 1, 2));
    start_vacuum(&f, false);
    EXPECT_OK(checkpoint(&f, NULL));
    struct buf steps = {0};
    tier_step_put(&steps, &cool);
    freeze_with_steps(&f, &steps, true);
    EXPECT_OK(finish_frozen(&f, NULL));
    EXPECT_UINT(stage_at(&f, 0), TIER_UPLOADING);
    (void)run_vacuum(&f, false);
    EXPECT_UINT(tier_of(&f)->retired_count, 1);
    take_step(&f, begin);
    take_step(&f, cool);
    EXPECT_UINT(stage_at(&f, 0), TIER_LOCAL);
    EXPECT_STR(scan_all(&f), "a,1,- 2 2 - - -\n");
    version_unpin(old);
    fixture_close(&f);
    tier_bucket_close(b);
}

TEST(tier_apply, a_node_with_other_bytes_adopts_the_uploaded_ones_unless_it_ignores_keys)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture leader = open_with_local_part(b);
    const struct tier_step cool = upload_part(&leader, b, part_at(&leader, 0), 1);
    for (int ignores = 0; ignores < 2; ignores++) {
        struct fixture f = fixture_open_tiered(b);
        EXPECT_OK(put(&f, "a 1 -", "1 7\n2 7\n"));
        EXPECT_OK(checkpoint(&f, NULL));
        f.ignores_keys = ignores == 1;
        restart(&f);
        struct hash128 own = part_info(part_at(&f, 0))->hash;
        take_step(&f, step_on(TIER_STEP_BEGIN, part_at(&leader, 0), 1));
        take_step(&f, cool);
        clean_older(&f);
        EXPECT(has_file_of(&f, own));
        EXPECT_UINT(stage_at(&f, 0), TIER_COLD);
        EXPECT_SAME_HASH(part_info(part_at(&f, 0))->hash, ignores == 1 ? own : cool.info.hash);
        if (ignores == 0) {
            EXPECT_STR(scan_all(&f), ONE_SERIES_ROWS);
        }
        fixture_close(&f);
    }
    fixture_close(&leader);
    tier_bucket_close(b);
}

TEST(tier_apply, a_drop_and_retention_retire_a_part_unread)
{
    for (int drops = 0; drops < 2; drops++) {
        struct tier_bucket *b = tier_bucket_open();
        struct fixture f = open_with_cold_part(b);
        uint64_t attempts = b->store.attempt_count;
        EXPECT_OK(drops == 1 ? drop_table(&f, "m") : retain(&f, 1000));
        EXPECT(tsdb_retention_due(f.db, 5000) == (drops == 0));
        expire(&f, 5000);
        EXPECT_OK(freeze(&f));
        struct hash128 frozen = state_hash(&f);
        EXPECT_OK(finish_frozen(&f, NULL));
        clean_older(&f);
        restart(&f);
        EXPECT_SAME_HASH(state_hash(&f), frozen);
        EXPECT_UINT(count_files(&f, "part-"), 0);
        REQUIRE_UINT(tier_of(&f)->retired_count, 1);
        EXPECT_UINT(tier_of(&f)->retired[0].index_retired, f.index);
        EXPECT_UINT(b->store.attempt_count, attempts);
        fixture_close(&f);
        tier_bucket_close(b);
    }
}

static void claim(struct fixture *f, enum tier_step_kind kind, uint64_t random, bool is_periodic)
{
    take_step(f, (struct tier_step){.kind = kind, .claim = random, .is_periodic = is_periodic});
}

/* Whether the retired key is released and at least 'claim_count' periodic claims were made since
 * then (rule O11). */
static bool has_waited(const struct tier_state *s, const struct tier_retired *r,
                       uint64_t claim_count)
{
    return r->index_released != 0 && s->claim_total - r->claim_total >= claim_count;
}

TEST(tier_apply, a_key_waits_for_its_release_and_then_for_periodic_claims)
{
    struct fixture f = open_with_local_part(NULL);
    struct tier_step step = step_on(TIER_STEP_BEGIN, part_at(&f, 0), 1);
    take_step(&f, step);
    step.kind = TIER_STEP_ABANDON;
    take_step(&f, step);
    uint64_t retired = f.index;
    step.kind = TIER_STEP_DELETED;
    take_step(&f, step);
    take_step(&f, (struct tier_step){.kind = TIER_STEP_RELEASE, .index = retired - 1});
    claim(&f, TIER_STEP_CLAIM, 10, true);
    REQUIRE_UINT(tier_of(&f)->retired_count, 1);
    EXPECT(!has_waited(tier_of(&f), &tier_of(&f)->retired[0], 0));
    take_step(&f, (struct tier_step){.kind = TIER_STEP_RELEASE, .index = retired});
    claim(&f, TIER_STEP_CLAIM, 11, true);
    claim(&f, TIER_STEP_CLAIM, 11, true);
    claim(&f, TIER_STEP_CLAIM, 12, false);
    restart(&f);
    EXPECT(has_waited(tier_of(&f), &tier_of(&f)->retired[0], 1));
    EXPECT(!has_waited(tier_of(&f), &tier_of(&f)->retired[0], 2));
    take_step(&f, step);
    EXPECT_UINT(tier_of(&f)->retired_count, 0);
    fixture_close(&f);
}

/* Considers only this cluster's own claims. */
static const struct tier_claim *newest_claim(const struct tier_state *s)
{
    for (size_t i = s->claim_count; i-- > 0;) {
        if (!s->claims[i].is_dismissed) {
            return &s->claims[i];
        }
    }
    return NULL;
}

TEST(tier_apply, claims_are_bounded_and_the_newest_and_the_dismissed_ones_stay)
{
    struct fixture f = fixture_open_tiered(NULL);
    claim(&f, TIER_STEP_DISMISS_CLAIM, 1, false);
    EXPECT(newest_claim(tier_of(&f)) == NULL);
    struct buf steps = {0};
    for (uint64_t i = 2; i <= TIER_CLAIMS_MAX + 1; i++) {
        tier_step_put(&steps, &(struct tier_step){.kind = TIER_STEP_CLAIM, .claim = i});
    }
    take_steps(&f, &steps);
    restart(&f);
    const struct tier_state *s = tier_of(&f);
    EXPECT_UINT(s->claim_count, TIER_CLAIMS_MAX);
    EXPECT(tier_state_find_claim(s, 1) != NULL && tier_state_find_claim(s, 2) == NULL);
    EXPECT_UINT(newest_claim(s)->random, TIER_CLAIMS_MAX + 1);
    fixture_close(&f);
}

static void rekey(struct fixture *f, struct tier_bucket *b, bool begins)
{
    download_part(f, b, part_at(f, 0));
    uint64_t random = 1000 + f->index;
    if (begins) {
        take_step(f, step_on(TIER_STEP_BEGIN, part_at(f, 0), random));
    }
    take_step(f, upload_part(f, b, part_at(f, 0), random));
}

TEST(tier_apply, a_new_key_retires_the_old_one)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    const struct cold_key old = part_location(part_at(&f, 0))->key;
    rekey(&f, b, false);
    EXPECT(tier_state_find_key(tier_of(&f), &old) != NULL);
    rekey(&f, b, true);
    restart(&f);
    EXPECT(tier_state_find_key(tier_of(&f), &old) == NULL);
    REQUIRE_UINT(tier_of(&f)->retired_count, 1);
    EXPECT(cold_key_equal(&tier_of(&f)->retired[0].key, &old));
    EXPECT_STR(scan_all(&f), ONE_SERIES_ROWS);
    fixture_close(&f);
    tier_bucket_close(b);
}

TEST(tier_apply, a_fork_retires_no_key_of_its_parent)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    rekey(&f, b, true);
    claim(&f, TIER_STEP_CLAIM, 5, true);
    take_step(&f, (struct tier_step){.kind = TIER_STEP_FORK});
    restart(&f);
    EXPECT_UINT(tier_of(&f)->claim_count, 0);
    rekey(&f, b, false);
    EXPECT_UINT(tier_of(&f)->retired_count, 0);
    const struct cold_key own = part_location(part_at(&f, 0))->key;
    EXPECT(!tier_state_is_borrowed(tier_of(&f), tier_state_find_key(tier_of(&f), &own)));
    EXPECT_OK(drop_table(&f, "m"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(tier_of(&f)->retired_count, 1);
    fixture_close(&f);
    tier_bucket_close(b);
}

TEST(tier_apply, only_a_borrowed_part_can_be_made_local_or_dropped)
{
    for (int drops = 0; drops < 2; drops++) {
        struct tier_bucket *b = tier_bucket_open();
        struct fixture f = open_with_cold_part(b);
        const struct tier_step step =
            step_on(drops == 1 ? TIER_STEP_DROP : TIER_STEP_LOCAL, part_at(&f, 0), 0);
        download_part(&f, b, part_at(&f, 0));
        take_step(&f, step);
        EXPECT_UINT(stage_at(&f, 0), TIER_COLD);
        struct buf steps = {0};
        tier_step_put(&steps, &(struct tier_step){.kind = TIER_STEP_FORK});
        tier_step_put(&steps, &step);
        take_steps(&f, &steps);
        tier_bucket_set_down(b, true);
        for (int life = 0; life < 2; life++) {
            EXPECT(f.db->versions.current->tier == NULL);
            EXPECT_STR(scan_all(&f), drops == 1 ? "" : ONE_SERIES_ROWS);
            clean_older(&f);
            restart(&f);
        }
        fixture_close(&f);
        tier_bucket_close(b);
    }
}
