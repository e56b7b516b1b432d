/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tier/tier_steps.h"

#include "testkit/test.h"

static struct tier_step example(enum tier_step_kind kind, struct extent *extent)
{
    const struct cold_key key = {1, {2, 3}, 4};
    *extent = (struct extent){9, -5, 5, 11, 100};
    return (struct tier_step){.kind = kind,
                              .place = {3, 10, 20, 30},
                              .key = key,
                              .index = 300,
                              .claim = UINT64_MAX,
                              .is_periodic = true,
                              .info = {key.hash, 500, 11, 10, 20, 30, 3},
                              .location = {key, 64, 80, {5, 6}},
                              .extents = {extent, 1, 1}};
}

TEST(tier_steps, every_kind_reads_back_and_is_refused_when_cut_short)
{
    for (unsigned kind = TIER_STEP_BEGIN; kind < TIER_STEP_END; kind++) {
        struct extent extent;
        struct tier_step step = example((enum tier_step_kind)kind, &extent);
        struct buf bytes = {0};
        struct buf again = {0};
        tier_step_put(&bytes, &step);
        struct cursor in = cursor_of(buf_bytes(&bytes));
        REQUIRE(tier_step_next(&in, &step));
        EXPECT(cursor_done(&in));
        tier_step_put(&again, &step);
        EXPECT(bytes_equal(buf_bytes(&again), buf_bytes(&bytes)));
        extents_deinit(&step.extents);
        for (size_t size = 1; size < bytes.size; size++) {
            in = cursor_of(bytes_of(bytes.data, size));
            EXPECT(!tier_step_next(&in, &step) && in.bad);
        }
        buf_deinit(&bytes);
        buf_deinit(&again);
    }
}

TEST(tier_steps, the_bytes_of_a_place_are_fixed_and_never_name_the_ordinary_vgroup)
{
    static const uint8_t thaw[] = {5, 3, 10, 20, 30, 5, VGROUP_ORDINARY, 10, 20, 30};
    struct cursor in = cursor_of(bytes_of(thaw, sizeof thaw));
    struct tier_step step;
    REQUIRE(tier_step_next(&in, &step));
    EXPECT_UINT(step.kind, TIER_STEP_THAW);
    EXPECT(tier_place_equal(&step.place, &(struct tier_place){3, 10, 20, 30}));
    EXPECT(!tier_step_next(&in, &step) && in.bad);
}
