/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/state/loss_recovery.h"

#include "tsdb/test/ordinary_fixture.h"

static int64_t draw(struct fixture *f, const char *name)
{
    EXPECT_OK(control_table(f, (struct table_control){.action = CONTROL_DRAW,
                                                      .table_id = table_named(f, name)->id,
                                                      .table_version = 1,
                                                      .count = 1}));
    return (int64_t)f->results.items[0].rows;
}

TEST(loss_recovery, only_rows_after_a_gap_move_the_sequence_of_their_column)
{
    struct fixture f = fixture_open_ordinary();
    struct buf steps = {0};
    struct table *t = draft_ordinary("p", 4);
    t->columns[1].declared.sequence_id = 3;
    step_exchange(&steps, NULL, draft_sequence("s", 3));
    step_exchange(&steps, NULL, t);
    step_insert(&steps, "p", 1, 1024, 70);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_INT(draw(&f, "s"), 1);
    tsdb_expect_gaps(f.db, UINT64_MAX);
    step_insert(&steps, "p", 1, 5000, 40);
    step_insert(&steps, "p", 1, 5001, 1000);
    step_insert(&steps, "p", 1, 5002, 30);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_INT(draw(&f, "s"), 41);
    EXPECT_INT(draw(&f, "p"), 5120);
    fixture_close(&f);
}

TEST(loss_recovery, from_version_4_on_a_tag_moves_its_sequence_too)
{
    struct fixture f = fixture_open_ordinary();
    struct buf steps = {0};
    struct table *t = draft_ordinary("p", 4);
    t->tags[0].declared.sequence_id = 3;
    step_exchange(&steps, NULL, draft_sequence("s", 3));
    step_exchange(&steps, NULL, t);
    EXPECT_OK(commit_steps(&f, &steps));
    tsdb_expect_gaps(f.db, UINT64_MAX);
    step_insert(&steps, "p", 1, INT64_C(7) * ROW_IDS_PER_SERIES, 0);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_INT(draw(&f, "s"), 1);
    EXPECT_OK(raise_cluster_version(&f, 4));
    step_insert(&steps, "p", 1, INT64_C(8) * ROW_IDS_PER_SERIES, 0);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_INT(draw(&f, "s"), 9);
    fixture_close(&f);
}

TEST(loss_recovery, an_update_whose_insert_is_lost_raises_the_row_ids)
{
    struct fixture f = fixture_open_ordinary();
    struct buf steps = {0};
    struct buf row = {0};
    struct buf body = {0};
    tsdb_expect_gaps(f.db, UINT64_MAX);
    make_ordinary_row(&row, "o", 5000, 1);
    row_change_put(&body, &(struct row_change){bytes_str("d"), bytes_str("o"), 1, buf_bytes(&row),
                                               buf_bytes(&row), 6});
    end_step(&steps, STEP_UPDATE_ROWS, &body);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_INT(draw(&f, "o"), 5120);
    buf_deinit(&row);
    fixture_close(&f);
}

TEST(loss_recovery, constraints_are_marked_once_and_stay_so)
{
    struct fixture f = fixture_open_ordinary();
    struct buf body = {0};
    EXPECT(loss_recovery_body(f.db, &body));
    EXPECT_OK(apply_body(&f, COMMAND_TABLE_CONTROL, buf_bytes(&body)));
    EXPECT_UINT(f.results.items[0].rows, 1);
    checkpoint_and_restart(&f);
    EXPECT(table_named(&f, "o")->declared.constraints[0].is_unvalidated);
    EXPECT(!loss_recovery_body(f.db, &body));
    buf_deinit(&body);
    fixture_close(&f);
}
