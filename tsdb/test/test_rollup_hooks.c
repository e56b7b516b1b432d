/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_hooks.h"

#include "tsdb/state/loss_recovery.h"
#include "tsdb/test/rollup_fixture.h"

TEST(rollup_hooks, rows_in_order_add_no_mark_and_late_ones_at_most_eight)
{
    struct fixture f = open_views();
    advance(&f, 1000000);
    (void)refresh(&f);
    put_value(&f, "a", 1000000, 1);
    EXPECT_UINT(state_of(&f, FINE)->marks.count, 0);
    EXPECT_OK(put(&f, "a 1 -", "5 1 - - -\n999999 1 - - -\n"));
    EXPECT_UINT(rollup_status_of(f.db->versions.current, relation(&f, FINE), 0).dirty_count, 2);
    (void)refresh(&f);
    put_many(&f, "b", 100, 1000);
    EXPECT_UINT(state_of(&f, FINE)->marks.count, 8);
    fixture_close(&f);
}

TEST(rollup_hooks, expiry_waits_for_marks_and_stops_at_a_boundary)
{
    struct fixture f = open_frozen();
    put_value(&f, "b", 155, 32);
    expire(&f, 1475);
    EXPECT(relation(&f, SOURCE_ID)->time_floor == 150);
    (void)refresh(&f);
    expire(&f, 1475);
    EXPECT(relation(&f, SOURCE_ID)->time_floor == 270);
    expire(&f, 9000);
    EXPECT(relation(&f, SOURCE_ID)->time_floor == 300);
    EXPECT_STR(content(&f, COARSE), FROZEN_COARSE "b 100 1 32\n");
    fixture_close(&f);
}

TEST(rollup_hooks, a_stacked_view_outlives_the_one_beneath)
{
    struct fixture f = open_frozen();
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT(!tsdb_retention_due(f.db, 1300));
    EXPECT_OK(retain_view(&f, "fine", 1200));
    EXPECT(tsdb_retention_due(f.db, 1305));
    expire(&f, 1450);
    EXPECT_OK(retain_view(&f, "fine", 0));
    EXPECT_STR(content(&f, FINE), "a 200 1 16\n");
    EXPECT_STR(content(&f, COARSE), FROZEN_COARSE);
    fixture_close(&f);
}

TEST(rollup_hooks, r9_a_stuck_clock_cannot_hold_up_expiry_and_its_rows_are_reported)
{
    for (int in_transaction = 0; in_transaction < 2; in_transaction++) {
        struct fixture f = open_frozen();
        struct buf steps = {0};
        put_value(&f, "b", 155, 32);
        expire(&f, 1400);
        (void)refresh(&f);
        const char *rows = "156 1 - - -\n250 64 - - -\n157 1 - - -\n";
        step_write(&steps, "m", "b 1 -", rows);
        EXPECT_OK(in_transaction ? commit_steps(&f, &steps) : put(&f, "b 1 -", rows));
        EXPECT_UINT(f.result.losses.of[WRITE_LOSS_EXPIRED_ROWS].count, 2);
        EXPECT_STR(buckets_of(&f, bucket_query(1, 0), NULL),
                   "a 205 1 16\nb 155 1 32\nb 250 1 64\n");
        expire(&f, 1400);
        EXPECT(relation(&f, SOURCE_ID)->time_floor == 200);
        EXPECT_STR(content(&f, COARSE), FROZEN_COARSE "b 100 1 32\nb 200 1 64\n");
        buf_deinit(&steps);
        fixture_close(&f);
    }
}

TEST(rollup_hooks, r9_spares_the_new_rows_of_an_update)
{
    struct fixture f = open_frozen();
    put_value(&f, "b", 155, 32);
    expire(&f, 1400);
    EXPECT_OK(change_rows(&f, "b 1 -", "155 32 - - -\n", "155 33 - - -\n"));
    EXPECT_STR(content(&f, COARSE), FROZEN_COARSE "b 100 1 33\n");
    fixture_close(&f);
}

/* The parts of the second checkpoint are lost. They have the stored buckets. */
TEST(rollup_hooks, r12_after_a_salvage_all_unfrozen_buckets_are_dirty)
{
    struct fixture f = open_views();
    put_value(&f, "a", 5, 1);
    EXPECT_OK(checkpoint(&f, NULL));
    advance(&f, 100);
    (void)refresh(&f);
    EXPECT_OK(checkpoint(&f, NULL));
    const struct part_set *parts = f.db->versions.current->parts;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        char name[PART_NAME_SIZE];
        char path[IO_PATH_MAX];
        if (parts->counts[i] > 0 && part_info(parts->items[i][0])->index_until == f.index) {
            part_name(part_info(parts->items[i][0])->hash, name);
            REQUIRE_OK(io_join(path, "tsdb", name, &f.err));
            REQUIRE_OK(io_unlink(f.io, path, &f.err));
        }
    }
    struct tsdb_rescued rescued;
    REQUIRE_OK(tsdb_rescue(
        &(struct tsdb_rescue_options){
            .io = f.io, .from = "tsdb", .to = "saved", .index_max = UINT64_MAX},
        &rescued, &f.err));
    tsdb_close(f.db);
    REQUIRE_OK(
        tsdb_open(&(struct tsdb_options){.io = f.io, .dir = "saved", .checkpoint_index = f.index},
                  &f.db, &f.err));
    EXPECT_STR(content(&f, COARSE), "");
    struct buf body = {0};
    REQUIRE(loss_recovery_body(f.db, &body));
    EXPECT_OK(apply_body(&f, COMMAND_TABLE_CONTROL, buf_bytes(&body)));
    EXPECT_STR(content(&f, COARSE), "a 0 1 1\n");
    buf_deinit(&body);
    fixture_close(&f);
}

TEST(rollup_hooks, a_row_in_a_frozen_bucket_is_reported_with_the_view_and_the_remedy)
{
    for (int in_transaction = 0; in_transaction < 2; in_transaction++) {
        struct fixture f = open_frozen();
        struct buf steps = {0};
        struct buf text = {0};
        const char *rows = "6 1 - - -\n99 1 - - -\n100 1 - - -\n";
        EXPECT_OK(put(&f, "a 1 -", rows));
        EXPECT_UINT(f.result.losses.of[WRITE_LOSS_FROZEN_ROWS].count, 0); /* they have expired */
        EXPECT_OK(retain(&f, 0));
        step_write(&steps, "m", "a 1 -", rows);
        EXPECT_OK(in_transaction ? commit_steps(&f, &steps) : put(&f, "a 1 -", rows));
        write_losses_describe(&f.result.losses, WRITE_LOSS_FROZEN_ROWS,
                              f.db->versions.current->catalog, &text);
        buf_put_u8(&text, 0);
        EXPECT_CONTAINS((const char *)text.data, "2 rows are stored but not counted");
        EXPECT_CONTAINS((const char *)text.data, "view \"fine\"");
        EXPECT_CONTAINS((const char *)text.data, "RECOMPUTE FROZEN");
        buf_deinit(&steps);
        buf_deinit(&text);
        fixture_close(&f);
    }
}

TEST(rollup_hooks, an_update_and_a_delete_are_reported_only_if_they_reach_frozen_buckets)
{
    struct fixture f = open_frozen();
    const struct write_loss *lost = f.result.losses.of;
    EXPECT_OK(retain(&f, 0));
    put_value(&f, "a", 99, 1);
    EXPECT_OK(change_rows(&f, "a 1 -", "105 8 - - -\n", "105 9 - - -\n"));
    f.result.losses.of[WRITE_LOSS_ROWS_IN_1970].count = 0; /* as all rows of the fixture are */
    EXPECT(!write_losses_any(&f.result.losses));
    EXPECT_OK(change_rows(&f, "a 1 -", "105 9 - - -\n", NULL));
    f.result.losses.of[WRITE_LOSS_ROWS_IN_1970].count = 0; /* as all rows of the fixture are */
    EXPECT(!write_losses_any(&f.result.losses));
    EXPECT_OK(delete_rows(&f, "host", "a", 100, INT64_MAX));
    f.result.losses.of[WRITE_LOSS_ROWS_IN_1970].count = 0; /* as all rows of the fixture are */
    EXPECT(!write_losses_any(&f.result.losses));

    EXPECT_OK(change_rows(&f, "a 1 -", "99 1 - - -\n", "99 2 - - -\n"));
    EXPECT_UINT(lost[WRITE_LOSS_FROZEN_ROWS].count, 1);
    EXPECT_OK(change_rows(&f, "a 1 -", "99 2 - - -\n", NULL));
    EXPECT_UINT(lost[WRITE_LOSS_FROZEN_DELETES].table_id, FINE);
    EXPECT_OK(delete_rows(&f, "host", "a", 99, INT64_MAX));
    EXPECT_UINT(lost[WRITE_LOSS_FROZEN_DELETES].count, 1);
    fixture_close(&f);
}
