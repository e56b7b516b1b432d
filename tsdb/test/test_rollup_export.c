/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_export.h"

#include "tsdb/test/rollup_fixture.h"

/* The body of a load of all that the view has. */
static struct buf export_view(struct fixture *f, uint64_t id, uint64_t load_ms)
{
    struct buf body = {0};
    put_change(&body, relation(f, id)->name,
               (struct rollup_change){.action = ROLLUP_LOAD, .time_ms = load_ms});
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct rollup_export *x = rollup_export_open(v, relation(f, id), INT64_MIN, INT64_MIN, NULL);
    for (bool done = false; !done;) {
        struct bytes record;
        REQUIRE_OK(rollup_export_next(x, &record, &done, &f->err));
        if (record.size > 0) {
            rollup_change_put_record(&body, record);
        }
    }
    rollup_export_close(x);
    tsdb_view_unpin(v);
    return body;
}

/* An import at 1400 or later finds that rows have expired which the export had. */
TEST(rollup_export, a_load_gives_equal_buckets_however_late_it_comes)
{
    struct fixture from = open_frozen();
    for (uint64_t load_ms = 1300; load_ms < 1600; load_ms += 101) {
        struct fixture f = open_views();
        EXPECT_OK(retain(&f, 1200));
        advance(&f, load_ms - ROLLUP_GRACE_MS);
        put_value(&f, "a", 105, 8);
        for (uint64_t id = COARSE; id >= FINE; id--) {
            struct buf body = export_view(&from, id, load_ms);
            EXPECT_OK(apply_body(&f, COMMAND_ROLLUP, buf_bytes(&body)));
            buf_deinit(&body);
        }
        put_value(&f, "a", 205, 16);
        for (int i = 0; i < 2; i++) {
            EXPECT_STR(content(&f, FINE), FROZEN_FINE);
            EXPECT_STR(content(&f, COARSE), FROZEN_COARSE);
            (void)refresh(&f);
            expire(&f, load_ms);
        }
        fixture_close(&f);
    }
    fixture_close(&from);
}

/* The row of c came too late for the exported view. Version 3 applies a load as 0.3.0 does. */
TEST(rollup_export, a_load_replaces_what_the_refresher_has_stored_of_the_frozen_time)
{
    struct fixture from = open_frozen();
    struct buf body = export_view(&from, FINE, 0);
    for (uint32_t version = CLUSTER_VERSION_3; version <= CLUSTER_VERSION_4; version++) {
        struct fixture f = open_views();
        if (version == CLUSTER_VERSION_4) {
            EXPECT_OK(raise_cluster_version(&f, version));
        }
        put_value(&f, "a", 5, 64);
        put_value(&f, "b", 25, 4);
        put_value(&f, "c", 35, 32);
        put_value(&f, "a", 105, 8);
        put_value(&f, "a", 205, 16);
        advance(&f, 300);
        (void)refresh(&f);
        EXPECT_OK(apply_body(&f, COMMAND_ROLLUP, buf_bytes(&body)));
        for (int i = 0; i < 2; i++) {
            EXPECT_STR(content(&f, FINE),
                       version == CLUSTER_VERSION_4 ? FROZEN_FINE : FROZEN_FINE "c 30 1 32\n");
            EXPECT_OK(checkpoint(&f, NULL));
            restart(&f);
        }
        fixture_close(&f);
    }
    buf_deinit(&body);
    fixture_close(&from);
}

TEST(rollup_export, a_transaction_may_create_a_view_and_load_it_unless_its_definition_differs)
{
    struct fixture from = open_frozen();
    struct buf body = export_view(&from, FINE, 0);
    struct fixture f = open_source();
    for (int64_t width = 5; width <= FINE_WIDTH; width += 5) {
        struct buf steps = {0};
        struct buf step = {0};
        step_view(&f, &steps, "fine", FINE, SOURCE_ID, width);
        definition_step_put(
            &step, &(struct definition_step){.command = COMMAND_ROLLUP, .body = buf_bytes(&body)});
        end_step(&steps, STEP_DEFINITION, &step);
        EXPECT_UINT(commit_steps(&f, &steps), width == FINE_WIDTH ? ERR_OK : ERR_INVALID);
    }
    EXPECT_OK(checkpoint(&f, NULL));
    restart(&f);
    EXPECT_STR(content(&f, FINE), "a 0 1 1\na 10 1 2\nb 20 1 4\n");
    buf_deinit(&body);
    fixture_close(&f);
    fixture_close(&from);
}

/* The due cutoff, 150, lies within the only bucket. */
TEST(rollup_export, a_load_freezes_no_bucket_that_can_still_take_rows)
{
    struct fixture both[2];
    for (int i = 0; i < 2; i++) {
        both[i] = open_source();
        add_view(&both[i], "wide", COARSE, SOURCE_ID, 10000);
        EXPECT_OK(retain(&both[i], 1200));
        advance(&both[i], 350);
        put_value(&both[i], "a", 5, 1);
    }
    struct fixture *f = &both[1];
    struct buf body = export_view(&both[0], COARSE, 1350);
    EXPECT_OK(apply_body(f, COMMAND_ROLLUP, buf_bytes(&body)));
    put_value(f, "a", 1350, 2);
    put_value(f, "b", 1350, 4);
    EXPECT_STR(content(f, COARSE), "a 0 2 3\nb 0 1 4\n");
    buf_deinit(&body);
    fixture_close(&both[0]);
    fixture_close(f);
}
