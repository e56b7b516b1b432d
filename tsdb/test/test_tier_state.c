/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tier/tier_state.h"

#include "tsdb/test/fixture_tier.h"
#include "tsdb/test/fixture_vacuum.h"
#include "tsdb/test/many_cold_parts.h"

static struct fixture open_with_parts(size_t count)
{
    struct fixture f = fixture_open_tiered(NULL);
    add_many_cold_parts(f.db, count);
    f.index = tsdb_applied_index(f.db);
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

TEST(tier_state, a_place_finds_only_its_own_version_of_a_part)
{
    struct fixture f = open_with_parts(5);
    for (size_t i = 0; i < 5; i++) {
        struct tier_place place = tier_place_of(part_info(part_at(&f, i)));
        EXPECT(tier_state_find(tier_of(&f), &place) == &tier_of(&f)->parts[0][i]);
        EXPECT(tier_place_find(f.db->versions.current->parts, &place) == part_at(&f, i));
        place.index_deletes++;
        EXPECT(tier_state_find(tier_of(&f), &place) == NULL);
        EXPECT(tier_place_find(f.db->versions.current->parts, &place) == NULL);
    }
    fixture_close(&f);
}

/* Otherwise a node that restarts would refuse other writes than one that does not. */
TEST(tier_state, the_guarded_span_shrinks_with_the_parts_and_keeps_their_gaps)
{
    struct fixture f = open_with_parts(4);
    struct buf steps = {0};
    tier_step_put(&steps, &(struct tier_step){.kind = TIER_STEP_FORK});
    for (size_t i = 0; i < 4; i += 2) {
        const struct tier_step drop = step_on(TIER_STEP_DROP, part_at(&f, i), 0);
        tier_step_put(&steps, &drop);
    }
    take_steps(&f, &steps);
    struct hash128 hash = tier_of(&f)->parts_hash;
    for (int life = 0; life < 2; life++) {
        const struct tier_state *s = tier_of(&f);
        for (int64_t n = 1; n <= 5; n++) {
            int64_t time = n * MANY_PART_SPAN;
            EXPECT(tier_state_guards(s, 0, id_of_m(&f), time, time) == (n >= 2 && n <= 4));
        }
        EXPECT(!tier_state_guards(s, VGROUP_ORDINARY, id_of_m(&f), INT64_MIN, INT64_MAX));
        EXPECT_SAME_HASH(s->parts_hash, hash);
        restart(&f);
    }
    fixture_close(&f);
}
