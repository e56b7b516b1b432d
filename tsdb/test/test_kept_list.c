/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/kept/kept_list.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "testkit/test.h"

static void add(struct kept_list *l, uint64_t index, char name, uint64_t row_count)
{
    const struct kept_cause cause = {
        .kind = KEPT_DELETE, .row_count = row_count, .database = "d", .name = {name}};
    kept_causes_add(&kept_list_put(l, index, 5)->causes, &cause);
}

TEST(kept_list, a_list_is_decoded_unless_a_bit_has_flipped)
{
    struct kept_list l = {0};
    struct buf file = {0};
    add(&l, 9, 'a', 1);
    add(&l, 3, 'b', 2);
    add(&l, 3, 'b', 4);
    kept_list_encode(&l, CLUSTER_VERSION_5, &file);
    kept_list_deinit(&l);
    REQUIRE(kept_list_decode(buf_bytes(&file), &l));
    REQUIRE(l.count == 2);
    EXPECT_UINT(l.items[0].causes.count, 1);
    EXPECT_UINT(kept_causes_row_count(&l.items[0].causes), 6);
    kept_list_deinit(&l);
    for (size_t i = 0; i < file.size; i++) {
        file.data[i] ^= 1;
        EXPECT(!kept_list_decode(buf_bytes(&file), &l));
        file.data[i] ^= 1;
    }
    buf_deinit(&file);
}

TEST(kept_list, a_recurring_job_ranks_below_a_single_change_except_for_its_largest_runs)
{
    struct kept_list l = {0};
    add(&l, 1, 'a', 7);
    for (uint64_t index = 2; index <= 20; index++) {
        add(&l, index, 'j', index == 5 ? 9000 : 100);
    }
    uint64_t *ranked = kept_list_rank(&l);
    EXPECT_UINT(ranked[0], 5);
    EXPECT_UINT(ranked[1], 20);
    EXPECT_UINT(ranked[4], 1);
    EXPECT_UINT(ranked[19], 2);
    mem_free(ranked);
    kept_list_deinit(&l);
}

TEST(kept_list, too_many_causes_leave_out_the_smallest)
{
    struct kept_causes all = {0};
    for (uint64_t id = 1; id <= KEPT_CAUSES_MAX + 1; id++) {
        kept_causes_add(&all, &(struct kept_cause){.relation_id = id, .row_count = id});
    }
    EXPECT_UINT(all.count, KEPT_CAUSES_MAX);
    EXPECT(kept_causes_find(&all, &(struct kept_cause){.relation_id = 1}) == NULL);
    kept_causes_deinit(&all);
}

TEST(kept_list, a_released_checkpoint_leaves_its_changes_while_an_earlier_one_is_kept)
{
    struct kept_list l = {0};
    struct buf file = {0};
    const struct kept_cause drop = {.kind = KEPT_DROP, .index = 10, .database = "d", .user = "u"};
    add(&l, 3, 'a', 1);
    kept_causes_add(&kept_list_put(&l, 9, 5)->causes, &drop);
    add(&l, 20, 'a', 1);
    kept_list_remove(&l, &l.items[1]);
    kept_list_encode(&l, CLUSTER_VERSION_6, &file);
    kept_list_deinit(&l);
    REQUIRE(kept_list_decode(buf_bytes(&file), &l));
    REQUIRE(l.uncovered.count == 1);
    EXPECT_STR(l.uncovered.items[0].user, "u");
    kept_list_remove(&l, &l.items[0]);
    EXPECT_UINT(l.uncovered.count, 0);
    kept_list_deinit(&l);
    buf_deinit(&file);
}

TEST(kept_list, uncovered_changes_that_do_not_fit_leave_a_mark)
{
    struct kept_list l = {0};
    add(&l, 1, 'a', 1);
    for (uint64_t id = 2; id <= 2000; id++) {
        EXPECT(kept_list_note(
            &l, &(struct kept_cause){.index = id, .relation_id = id, .database = "d"}));
    }
    REQUIRE(l.uncovered.count == KEPT_CAUSES_MAX);
    EXPECT_STR(l.uncovered.items[KEPT_CAUSES_MAX - 1].database, "");
    EXPECT_UINT(l.uncovered.items[KEPT_CAUSES_MAX - 1].index, 2000);
    kept_list_deinit(&l);
}

TEST(kept_list, traces_need_no_checkpoint_and_the_most_frequent_kind_gives_way)
{
    struct kept_list l = {0};
    struct buf file = {0};
    const struct kept_cause rename = {
        .kind = KEPT_RENAMED, .index = 1, .relation_id = 1, .name = "a"};
    EXPECT(kept_list_note(&l, &rename));
    for (uint64_t id = 2; id <= 2000; id++) {
        EXPECT(kept_list_note(
            &l, &(struct kept_cause){.kind = KEPT_MOVED, .index = id, .relation_id = id}));
    }
    kept_list_encode(&l, CLUSTER_VERSION_6, &file);
    kept_list_deinit(&l);
    REQUIRE(kept_list_decode(buf_bytes(&file), &l));
    EXPECT(kept_causes_find(&l.traces, &rename) != NULL);
    const struct kept_cause *rest =
        kept_causes_find(&l.traces, &(struct kept_cause){.kind = KEPT_MOVED});
    REQUIRE(rest != NULL);
    EXPECT_UINT(rest->index, 2000 - (l.traces.count - 2));
    kept_list_deinit(&l);
    buf_deinit(&file);
}
