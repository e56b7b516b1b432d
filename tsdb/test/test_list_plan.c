/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tier/list_plan.h"

#include "tsdb/checkpoint/manifest.h"
#include "tsdb/test/fixture_tier.h"
#include "tsdb/test/fixture_vacuum.h"
#include "tsdb/test/many_cold_parts.h"

enum { FILE_COUNT = 3, PER_VGROUP = FILE_COUNT * LIST_FILE_ENTRIES / HASH_VGROUP_COUNT + 20 };

static struct fixture open_with_many(void)
{
    struct fixture f = fixture_open_tiered(NULL);
    add_many_cold_parts(f.db, PER_VGROUP);
    f.index = tsdb_applied_index(f.db);
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

/* The oldest is number 0. */
static struct part *list_at(const struct fixture *f, size_t number)
{
    const struct part_set *parts = f->db->versions.current->parts;
    REQUIRE_UINT(parts->counts[PART_GROUP_LIST], FILE_COUNT);
    return parts->items[PART_GROUP_LIST][FILE_COUNT - 1 - number];
}

TEST(list_plan, the_manifest_stays_small_and_the_lists_have_every_entry)
{
    struct fixture f = open_with_many();
    take_step(&f, step_on(TIER_STEP_THAW, part_at(&f, 1), 0));
    struct hash128 before = state_hash(&f);
    restart(&f);
    EXPECT_SAME_HASH(state_hash(&f), before);
    EXPECT(tsdb_manifest_size(f.db) < 2048);
    struct manifest m;
    struct cold_entries entries;
    REQUIRE_OK(manifest_read(f.io, "tsdb", f.index, true, &m, &f.err));
    EXPECT_UINT(m.part_count, FILE_COUNT + 1);
    REQUIRE_OK(cold_list_read(f.io, "tsdb", &m, &entries, &f.err));
    REQUIRE_UINT(entries.count, (size_t)PER_VGROUP * HASH_VGROUP_COUNT);
    EXPECT(!entries.items[0].is_thawed && entries.items[HASH_VGROUP_COUNT].is_thawed);
    EXPECT(cold_key_equal(&entries.items[0].location.key, &part_location(part_at(&f, 0))->key));
    cold_entries_deinit(&entries);
    manifest_deinit(&m);
    fixture_close(&f);
}

TEST(list_plan, only_a_changed_or_corrupt_file_is_written_again)
{
    struct fixture f = open_with_many();
    struct version *old = tsdb_tier_pin(f.db);
    struct part *files[FILE_COUNT] = {list_at(&f, 0), list_at(&f, 1), list_at(&f, 2)};
    struct buf steps = {0};
    const struct tier_step drop =
        step_on(TIER_STEP_DROP, part_at(&f, LIST_FILE_ENTRIES / HASH_VGROUP_COUNT - 1), 0);
    tier_step_put(&steps, &(struct tier_step){.kind = TIER_STEP_FORK});
    tier_step_put(&steps, &drop);
    part_set_damaged(files[2]);
    take_steps(&f, &steps);
    EXPECT(!hash128_equal(part_info(list_at(&f, 0))->hash, part_info(files[0])->hash));
    EXPECT(list_at(&f, 1) == files[1]);
    EXPECT(!part_is_damaged(list_at(&f, 2)));
    EXPECT_SAME_HASH(part_info(list_at(&f, 2))->hash, part_info(files[2])->hash);
    version_unpin(old);
    clean_older(&f);
    restart(&f);
    EXPECT_UINT(tier_state_part_count(tier_of(&f)), (size_t)PER_VGROUP * HASH_VGROUP_COUNT - 1);
    fixture_close(&f);
}

TEST(list_plan, deletes_outlast_checkpoints_exactly_when_they_reach_into_many_cold_parts)
{
    struct fixture f = open_with_many();
    EXPECT_OK(put(&f, "a 1 -", "5 1\n300500 1\n"));
    EXPECT_OK(change_rows(&f, "a 1 -", "5 1\n300500 1\n", NULL));
    for (int i = 0; i < 2; i++) {
        struct buf steps = {0};
        step_delete(&steps, NULL, i * INT64_C(200000), i * INT64_C(200000) + 9);
        EXPECT_OK(commit_steps(&f, &steps));
    }
    for (int i = 0; i < 3; i++) {
        EXPECT_OK(checkpoint(&f, NULL));
    }
    const struct tombstones *t = f.db->versions.current->tombstones;
    uint64_t series_id = f.db->series_id_next - 1;
    EXPECT(!tombstones_overlap(t, id_of_m(&f), series_id, 0, 9));
    EXPECT(tombstones_overlap(t, id_of_m(&f), series_id, 200000, 200000));
    EXPECT(tombstones_overlap(t, id_of_m(&f), series_id, 300500, 300500));
    fixture_close(&f);
}
