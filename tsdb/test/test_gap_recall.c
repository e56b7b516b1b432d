/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/apply/gap_recall.h"

#include "tsdb/test/changes_fixture.h"
#include "tsdb/test/recall_fixture.h"

static const char old_rows[] = "10 1 0.5 true x\n20 2 - - y\n30 3 - - z\n";

static struct recall_fixture *open_replay(const char *rule)
{
    struct recall_fixture *w = recall_open_with(rule, old_rows);
    tsdb_expect_gaps(w->f.db, UINT64_MAX);
    gap_recall_begin(w->f.db, false);
    return w;
}

static void expect_rows(struct fixture *f, const char *rule, const char *late_rows)
{
    struct fixture model = fixture_open_two();
    EXPECT_OK(set_setting(&model, "ts.dedup.rule", rule));
    EXPECT_OK(checkpoint(&model, NULL));
    EXPECT_OK(put(&model, "a 1 -", old_rows));
    EXPECT_OK(put(&model, "a 1 -", late_rows));
    EXPECT_OK(checkpoint(f, NULL));
    EXPECT_STR(scan_all(f), scan_all(&model));
    fixture_close(&model);
}

TEST(gap_recall, only_a_write_after_the_gap_is_combined_with_the_cold_rows)
{
    static const char *const rules[] = {"merge", "discard"};
    for (size_t i = 0; i < 2; i++) {
        struct recall_fixture *w = open_replay(rules[i]);
        EXPECT(is_refused(&w->f, put(&w->f, "a 1 -", "30 9\n")));
        w->f.index++;
        EXPECT_OK(put(&w->f, "a 1 -", "10 7\n15 8\n"));
        expect_rows(&w->f, rules[i], "10 7\n15 8\n");
        recall_close(w);
    }
}

TEST(gap_recall, a_transaction_with_a_snapshot_does_not_conflict_with_its_recall)
{
    struct recall_fixture *w = open_replay("merge");
    struct buf steps = {0};
    step_write(&steps, "m", "a 1 -", "20 7\n");
    transaction_put_stamp(&steps, &(struct stamp){.snapshot = ++w->f.index});
    EXPECT_OK(commit_steps(&w->f, &steps));
    expect_rows(&w->f, "merge", "20 7\n");
    recall_close(w);
}

TEST(gap_recall, the_second_attempt_of_a_transaction_has_no_effect)
{
    struct recall_fixture *w = open_replay("merge");
    struct buf steps = {0};
    step_write(&steps, "m", "a 1 -", "20 7\n");
    w->f.index++;
    for (uint64_t attempt = 0; attempt < 3; attempt++) {
        EXPECT_OK(apply_body(&w->f, COMMAND_TRANSACTION, buf_bytes(&steps)));
        EXPECT_UINT(w->f.result.rows, attempt == 1 ? 0 : 1);
    }
    buf_deinit(&steps);
    recall_close(w);
}

TEST(gap_recall, a_write_sees_the_earlier_ones_of_its_entry)
{
    struct recall_fixture *w = open_replay("merge");
    static const char *const rows[] = {"15 8\n20 4\n", "12 6\n18 5\n20 - 1.5\n30 1\n"};
    struct buf entry = {0};
    for (size_t i = 0; i < 2; i++) {
        struct buf body = {0};
        make_write_request(&body, "m", "a 1 -", rows[i]);
        command_put(&entry, &(struct command){COMMAND_WRITE, .body = buf_bytes(&body)});
        buf_deinit(&body);
    }
    w->f.index += 2;
    EXPECT_OK(tsdb_apply(w->f.db, w->f.index, tsdb_applied_term(w->f.db), buf_bytes(&entry),
                         &w->f.results, &w->f.err));
    expect_rows(&w->f, "merge", "12 6\n15 8\n18 5\n20 4 1.5\n30 1\n");
    buf_deinit(&entry);
    recall_close(w);
}
