/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tier/tier_plan.h"

#include "tsdb/test/fixture_series.h"
#include "tsdb/test/fixture_tier.h"
#include "tsdb/test/fixture_vacuum.h"

static struct tsdb_tier_due due_at(struct fixture *f, uint64_t now_ms, bool is_thorough)
{
    const struct tsdb_tier_question question = {.now_ms = now_ms, .is_thorough = is_thorough};
    return tsdb_tier_due(f->db->versions.current, &question, NULL, 0);
}

static size_t count_thaws(struct fixture *f, enum tsdb_thaw_reason reason)
{
    struct tsdb_thaw first;
    size_t count = tsdb_tier_thaws(f->db->versions.current, &first, 1);
    EXPECT(count == 0 || first.reason == reason);
    return count;
}

/* Leaves no thawed part. The checkpoints run during an outage. */
static void thaw_and_rewrite(struct fixture *f, struct tier_bucket *b)
{
    struct buf steps = {0};
    EXPECT(plan_thawing(f, b, &steps) > 0);
    uint64_t attempts = b->store.attempt_count;
    take_steps(f, &steps);
    EXPECT_UINT(stage_at(f, 0), TIER_THAWED);
    for (int i = 0; i < 10 && tier_of(f)->thawed_count > 0; i++) {
        clean_older(f);
        restart(f);
        EXPECT_OK(freeze(f));
        struct hash128 frozen = state_hash(f);
        EXPECT_OK(finish_frozen(f, NULL));
        EXPECT_SAME_HASH(state_hash(f), frozen);
    }
    EXPECT_UINT(stage_at(f, 0), TIER_LOCAL);
    EXPECT_UINT(b->store.attempt_count, attempts);
}

TEST(tier_plan, a_part_is_due_once_its_last_row_is_old_and_nothing_can_join_it)
{
    enum { HOUR_MS = 3600 * 1000 };
    struct fixture f = open_with_local_part(NULL);
    EXPECT_UINT(due_at(&f, HOUR_MS + 2, true).count, 0);
    EXPECT_UINT(due_at(&f, HOUR_MS + 3, true).size, part_info(part_at(&f, 0))->size);
    EXPECT_UINT(due_at(&f, HOUR_MS + 3, false).count, 0);
    EXPECT_UINT(due_at(&f, HOUR_MS + 3, false).joinable_count, 1);
    EXPECT_OK(put(&f, "a 1 -", "3 3\n"));
    EXPECT_OK(checkpoint(&f, NULL));
    take_step(&f, step_on(TIER_STEP_BEGIN, part_at(&f, 1), 1));
    EXPECT_UINT(due_at(&f, TIER_NOW_MS, false).count, 1); /* no merge passes the upload */
    part_set_damaged(part_at(&f, 0));
    EXPECT_UINT(due_at(&f, TIER_NOW_MS, true).damaged_count, 1);
    EXPECT_OK(set_setting(&f, "ts.tier.cold_after", "0ms"));
    EXPECT_UINT(due_at(&f, TIER_NOW_MS, true).damaged_count, 0);
    fixture_close(&f);
}

TEST(tier_plan, parts_in_a_merge_wait_for_its_end)
{
    struct fixture f = open_with_local_part(NULL);
    for (int i = 1; i < LIMIT_PARTS_PER_VGROUP; i++) {
        EXPECT_OK(put(&f, "a 1 -", "2 2\n"));
        EXPECT_OK(checkpoint(&f, NULL));
    }
    restart(&f);
    EXPECT_UINT(due_at(&f, TIER_NOW_MS, true).merging_count, LIMIT_PARTS_PER_VGROUP);
    take_step(&f, step_on(TIER_STEP_BEGIN, part_at(&f, 0), 1));
    EXPECT_UINT(tier_of(&f)->upload_count, 0);
    EXPECT_UINT(due_at(&f, TIER_NOW_MS, true).count, 1);
    fixture_close(&f);
}

TEST(tier_plan, a_part_with_live_change_records_stays_local)
{
    struct fixture f = open_with_local_part(NULL);
    struct table log = {.id = id_of_m(&f), .internal = true, .time_floor = 2};
    const struct table *tables[] = {&log};
    const struct compaction_rules rules = {tables, 1, 1};
    EXPECT(tier_plan_has_changes(&rules, part_at(&f, 0)));
    log.time_floor = 3;
    EXPECT(!tier_plan_has_changes(&rules, part_at(&f, 0)));
    fixture_close(&f);
}

TEST(tier_plan, checkpoints_compaction_and_plain_vacuum_never_ask_the_store)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    uint64_t attempts = b->store.attempt_count;
    EXPECT_OK(set_setting(&f, "autovacuum_vacuum_threshold", "0"));
    EXPECT_OK(change_rows(&f, "a 1 -", "1 1\n", NULL));
    for (int i = 0; i < 3 * LIMIT_PARTS_PER_VGROUP; i++) {
        EXPECT_OK(put(&f, "a 1 -", "2 5\n"));
        EXPECT_OK(checkpoint(&f, NULL));
    }
    (void)run_vacuum(&f, true);
    struct buf body = {0};
    EXPECT(!tsdb_autovacuum_body(f.db, 1, &body));
    buf_deinit(&body);
    EXPECT_UINT(part_set_count(f.db->versions.current->parts), 2);
    EXPECT_UINT(count_thaws(&f, TSDB_THAW_VACUUM), 0);
    EXPECT_UINT(b->store.attempt_count, attempts);
    restart(&f);
    EXPECT_STR(scan_all(&f), "a,1,- 2 5 - - -\n");
    fixture_close(&f);
    tier_bucket_close(b);
}

TEST(tier_plan, a_cold_vacuum_lasts_until_its_parts_are_thawed_and_rewritten)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    struct buf body = {0};
    EXPECT_OK(delete_rows(&f, NULL, NULL, 1, 2));
    vacuum_put_order(&body, &(struct vacuum_order){.vacuums = true, .cold = true});
    vacuum_put_table(&body, id_of_m(&f), 0);
    EXPECT_OK(apply_body(&f, COMMAND_VACUUM, buf_bytes(&body)));
    buf_deinit(&body);
    for (int i = 0; i < 4; i++) {
        EXPECT_OK(checkpoint(&f, NULL));
    }
    restart(&f);
    EXPECT(tsdb_vacuum_awaits_thaw(f.db));
    EXPECT_UINT(count_thaws(&f, TSDB_THAW_VACUUM), 1);
    thaw_and_rewrite(&f, b);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT(!tsdb_vacuum_is_running(f.db));
    EXPECT_UINT(stored_rows(&f), 1);
    EXPECT(tombstones_oldest(f.db->versions.current->tombstones, id_of_m(&f)) == UINT64_MAX);
    EXPECT_UINT(tier_of(&f)->retired_count, 1);
    fixture_close(&f);
    tier_bucket_close(b);
}

TEST(tier_plan, a_part_with_old_and_newer_rows_is_reported_as_held)
{
    enum { HOUR_MS = 3600 * 1000 };
    struct fixture f = open_with_local_part(NULL);
    char text[400];
    EXPECT_UINT(due_at(&f, HOUR_MS + 1, true).held_count, 0);
    EXPECT_UINT(due_at(&f, HOUR_MS + 3, true).held_count, 0);
    struct tsdb_tier_due due = due_at(&f, HOUR_MS + 2, true);
    EXPECT_UINT(due.held_size, part_info(part_at(&f, 0))->size);
    tsdb_tier_explain_held(&due, HOUR_MS, text, sizeof text);
    EXPECT_CONTAINS(text, "they also have newer rows: 1; they move within 1 h");
    fixture_close(&f);
}

static uint64_t order_vacuum(struct fixture *f, bool is_cold)
{
    struct buf body = {0};
    vacuum_put_order(&body, &(struct vacuum_order){.vacuums = true, .cold = is_cold});
    vacuum_put_table(&body, id_of_m(f), 0);
    EXPECT_OK(apply_body(f, COMMAND_VACUUM, buf_bytes(&body)));
    buf_deinit(&body);
    return f->index;
}

/* After some checkpoints, each of which is loaded again. */
static bool gets_done(struct fixture *f, uint64_t index, bool is_cold)
{
    for (int i = 0; i < 6; i++) {
        EXPECT_OK(checkpoint(f, NULL));
        struct hash128 hash = state_hash(f);
        restart(f);
        EXPECT_SAME_HASH(state_hash(f), hash);
    }
    return vacuum_state_has_done(f->db->versions.current->vacuum, index, is_cold);
}

TEST(tier_plan, from_version_4_on_a_cold_vacuum_delays_no_other)
{
    for (unsigned i = 0; i < 4; i++) {
        test_context("case %u", i);
        bool is_new = i < 2;
        bool cold_is_first = i % 2 == 0;
        struct tier_bucket *b = tier_bucket_open();
        struct fixture f = open_with_cold_part(b);
        if (is_new) {
            EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
        }
        EXPECT_OK(delete_rows(&f, NULL, NULL, 1, 2));
        uint64_t first = order_vacuum(&f, cold_is_first);
        uint64_t second = order_vacuum(&f, !cold_is_first);
        uint64_t cold = cold_is_first ? first : second;
        uint64_t plain = cold_is_first ? second : first;
        EXPECT_UINT(count_thaws(&f, TSDB_THAW_VACUUM), 1);
        EXPECT(gets_done(&f, plain, false) == is_new);
        EXPECT(!gets_done(&f, cold, true));
        thaw_and_rewrite(&f, b);
        EXPECT(gets_done(&f, cold, true));
        EXPECT(gets_done(&f, plain, false));
        EXPECT_UINT(stored_rows(&f), 1);
        fixture_close(&f);
        tier_bucket_close(b);
    }
}

TEST(tier_plan, many_tombstones_a_dead_half_and_turning_tiering_off_thaw_a_part)
{
    static const enum tsdb_thaw_reason reasons[] = {TSDB_THAW_DELETES, TSDB_THAW_WORN,
                                                    TSDB_THAW_OFF};
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
        test_context("reason %d", (int)reasons[i]);
        struct tier_bucket *b = tier_bucket_open();
        struct fixture f = fixture_open_tiered(b);
        EXPECT_OK(put(&f, "a 1 -", "1 1\n2 2\n"));
        char row[1024] = "1 1 1 true ";
        struct random r = random_seeded(1);
        for (size_t at = strlen(row); at + 1 < sizeof row; at++) {
            row[at] = (char)('a' + random_below(&r, 26));
        }
        EXPECT_OK(put_in(&f, "n", "a 1 -", row));
        cool_all(&f, b);
        EXPECT_UINT(count_thaws(&f, reasons[i]), 0);
        if (reasons[i] == TSDB_THAW_DELETES) {
            for (int n = 0; n <= LIMIT_TOMBSTONES / 2; n++) {
                struct version v = versions_copy(&f.db->versions);
                struct tombstones *before = v.tombstones;
                v.tombstones = tombstones_with(before, id_of_m(&f), &(struct hidden){f.index, 1, 1},
                                               &(struct series_run){100, 100}, 1);
                tombstones_unref(before);
                versions_put(&f.db->versions, v);
                tsdb_apply_barrier(f.db, ++f.index, f.term);
            }
        } else {
            EXPECT_OK(reasons[i] == TSDB_THAW_WORN ? drop_table(&f, "n")
                                                   : set_setting(&f, "ts.tier.cold_after", "0ms"));
        }
        EXPECT_UINT(count_thaws(&f, reasons[i]), 1);
        thaw_and_rewrite(&f, b);
        tier_bucket_set_down(b, true);
        EXPECT_STR(scan_all(&f), ONE_SERIES_ROWS);
        fixture_close(&f);
        tier_bucket_close(b);
    }
}

TEST(tier_plan, a_series_stays_while_a_cold_part_lists_it_or_cannot_be_asked)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = fixture_open_tiered(b);
    EXPECT_OK(put_hosts(&f, 0, 12, 1));
    EXPECT_OK(delete_rows(&f, "host", "h3", 0, 9));
    cool_all(&f, b);
    EXPECT_OK(delete_rows(&f, "host", "h4", 0, 9));
    tier_bucket_set_down(b, true);
    remove_empty_series(&f);
    EXPECT_UINT(f.db->series_count, 12);
    tier_bucket_set_down(b, false);
    fake_store_pass_time(&b->store, 60 * 1000);
    remove_empty_series(&f);
    EXPECT_UINT(f.db->series_count, 11);
    EXPECT_OK(retain(&f, 1000));
    expire(&f, 5000);
    tier_bucket_set_down(b, true);
    remove_empty_series(&f);
    EXPECT_UINT(f.db->series_count, 0);
    fixture_close(&f);
    tier_bucket_close(b);
}
