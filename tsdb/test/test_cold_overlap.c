/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/cold_overlap.h"

#include "tsdb/test/recall_fixture.h"

static const char old_rows[] = "10 1 - - x\n20 2 - - y\n30 3 - - z\n";

TEST(cold_overlap, only_merge_and_discard_refuse_a_row_in_a_cold_extent)
{
    static const char *const rules[] = {"override", "merge", "discard"};
    for (size_t i = 0; i < 3; i++) {
        test_context("rule %s", rules[i]);
        struct recall_fixture *w = recall_open_with(rules[i], old_rows);
        tier_bucket_set_down(w->bucket, true);
        EXPECT_OK(put(&w->f, "a 1 -", "9 9\n31 9\n"));
        EXPECT(is_refused(&w->f, put(&w->f, "a 1 -", "40 9\n10 9\n")) == (i > 0));
        EXPECT(is_refused(&w->f, put(&w->f, "a 1 -", "25 9\n")) == (i > 0));
        EXPECT(is_refused(&w->f, put(&w->f, "a 1 -", "30 9\n")) == (i > 0));
        EXPECT_OK(checkpoint(&w->f, NULL));
        EXPECT_UINT(cold_store_counts(w->bucket->cold).request_count, 0);
        recall_close(w);
    }
}

TEST(cold_overlap, a_refused_command_has_no_effect_and_leaves_its_request_id_unused)
{
    struct recall_fixture *w = recall_open_with("merge", old_rows);
    struct fixture *f = &w->f;
    struct buf steps = {0};
    struct buf recall = {0};
    step_write(&steps, "m", "b 1 -", "50 5\n");
    step_write(&steps, "m", "a 1 -", "20 7\n");
    const struct command command = {
        COMMAND_TRANSACTION, open_session(f, 0), 1, 1, buf_bytes(&steps), 0};
    char *before = mem_strdup(scan_all(f));
    EXPECT(is_refused(f, apply_command_of(f, command)));
    EXPECT_STR(scan_all(f), before);
    EXPECT_OK(make_recall(f, &command, SIZE_MAX, &recall));
    EXPECT_OK(commit_steps(f, &recall));
    for (int i = 0; i < 2; i++) {
        EXPECT_OK(apply_command_of(f, command));
        EXPECT_UINT(f->result.rows, 2);
        EXPECT(f->result.repeated == (i == 1));
    }
    mem_free(before);
    buf_deinit(&steps);
    recall_close(w);
}

TEST(cold_overlap, new_series_and_deleted_times_need_no_cold_part)
{
    struct recall_fixture *w = recall_open_with("merge", old_rows);
    struct fixture *f = &w->f;
    for (int i = 0; i < 2 * 8; i++) { /* some are of the part's VGroup */
        char tags[16];
        (void)snprintf(tags, sizeof tags, "n%d 1 -", i / 2);
        EXPECT_OK(put(f, tags, "20 1\n"));
    }
    EXPECT_OK(delete_rows(f, "host", "a", 10, 15));
    EXPECT_OK(change_rows(f, "a 1 -", "30 3 - - z\n", NULL));
    EXPECT_OK(checkpoint(f, NULL));
    EXPECT_OK(put(f, "a 1 -", "10 4\n14 4\n30 4\n"));
    EXPECT(is_refused(f, put(f, "a 1 -", "15 4\n")));
    recall_close(w);
}

TEST(cold_overlap, the_rule_of_the_memory_tables_decides_until_the_next_checkpoint)
{
    struct recall_fixture *w = recall_open_with("override", old_rows);
    struct fixture *f = &w->f;
    EXPECT_OK(set_setting(f, "ts.dedup.rule", "merge"));
    EXPECT_OK(put(f, "a 1 -", "10 9\n"));
    EXPECT_OK(checkpoint(f, NULL));
    EXPECT_OK(set_setting(f, "ts.dedup.rule", "override"));
    EXPECT(is_refused(f, put(f, "a 1 -", "20 9\n")));
    EXPECT_OK(checkpoint(f, NULL));
    EXPECT_OK(put(f, "a 1 -", "20 9\n"));
    recall_close(w);
}

TEST(cold_overlap, a_part_is_guarded_from_the_start_of_its_upload)
{
    struct recall_fixture *w = recall_open("merge");
    EXPECT_OK(put(&w->f, "a 1 -", old_rows));
    EXPECT_OK(checkpoint(&w->f, NULL));
    take_step(&w->f, step_on(TIER_STEP_BEGIN, part_at(&w->f, 0), 1));
    EXPECT(is_refused(&w->f, put(&w->f, "a 1 -", "20 9\n")));
    recall_close(w);
}

TEST(cold_overlap, a_replay_with_gaps_refuses_the_same_writes)
{
    struct recall_fixture *w = recall_open_with("merge", old_rows);
    tsdb_expect_gaps(w->f.db, w->f.index + 1);
    EXPECT(is_refused(&w->f, put(&w->f, "a 1 -", "10 9\n")));
    recall_close(w);
}

static bool is_likely(struct fixture *f, const char *rows)
{
    struct buf body = {0};
    make_write_request(&body, "m", "a 1 -", rows);
    bool result = cold_overlap_is_likely(f->db->versions.current, buf_bytes(&body));
    buf_deinit(&body);
    return result;
}

TEST(cold_overlap, the_quick_test_looks_at_the_lowest_time)
{
    struct recall_fixture *w = recall_open_with("merge", old_rows);
    EXPECT(is_likely(&w->f, "50 1\n30 1\n40 1\n"));
    EXPECT(!is_likely(&w->f, "50 1\n31 1\n"));
    recall_close(w);
}
