/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/apply/definitions.h"

#include "tsdb/test/ordinary_fixture.h"
#include "tsdb/tsdb_series.h"

static enum err_code reopen_and_write(struct fixture *f, uint64_t closed_index)
{
    struct buf steps = {0};
    struct buf body = {0};
    table_control_put(&body, &(struct table_control){.action = CONTROL_REOPEN,
                                                     .table_id = table_named(f, "m")->id,
                                                     .closed_index = closed_index});
    end_step(&steps, STEP_CONTROL, &body);
    step_exchange(&steps, table_named(f, "m"), table_next_version(table_named(f, "m")));
    return commit_steps(f, &steps);
}

static uint64_t close_m(struct fixture *f)
{
    EXPECT_OK(control_table(f, (struct table_control){.action = CONTROL_CLOSE,
                                                      .table_id = table_named(f, "m")->id,
                                                      .table_version = 1,
                                                      .lease = 8}));
    return f->index;
}

TEST(definitions, a_closed_table_refuses_changes_also_after_a_restart)
{
    struct fixture f = fixture_open_ordinary();
    (void)close_m(&f);
    checkpoint_and_restart(&f);
    EXPECT(delete_rows(&f, NULL, NULL, 0, 10) == ERR_FULL);
    EXPECT(retain(&f, 1000) == ERR_FULL);
    definitions_end_lease(f.db, 8, f.index);
    EXPECT_OK(delete_rows(&f, NULL, NULL, 0, 10));
    fixture_close(&f);
}

TEST(definitions, a_commit_needs_its_closure_to_have_stood_throughout)
{
    struct fixture f = fixture_open_ordinary();
    uint64_t first = close_m(&f);
    definitions_end_lease(f.db, 8, f.index);
    (void)close_m(&f);
    EXPECT(reopen_and_write(&f, first) == ERR_STATE);
    fixture_close(&f);
}

TEST(definitions, a_plain_write_cannot_reach_an_ordinary_table)
{
    struct fixture f = fixture_open_ordinary();
    struct buf request = {0};
    make_ordinary_row(&request, "o", 1024, 1);
    EXPECT(apply_body(&f, COMMAND_WRITE, buf_bytes(&request)) == ERR_STATE);
    EXPECT_STR(f.results.items[0].text, "\"o\" is an ordinary table: change it through SQL");
    EXPECT(put_in(&f, "o", "a 1 true", "5 7 0.25 true x\n") == ERR_STATE);
    EXPECT_STR(f.results.items[0].text, "\"o\" is an ordinary table: change it through SQL");
    buf_deinit(&request);
    fixture_close(&f);
}

TEST(definitions, row_ids_count_toward_no_limit_on_series)
{
    struct fixture f = fixture_open_ordinary();
    struct buf steps = {0};
    EXPECT_OK(set_setting(&f, "ts.series.max_per_table", "1"));
    EXPECT_OK(put(&f, "a 1 true", "5 7 0.25 true x\n"));
    uint64_t memory = tsdb_series_memory(f.db);
    for (int64_t block = 1; block <= 3; block++) {
        step_insert(&steps, "o", 1, block * ROW_IDS_PER_SERIES, block);
    }
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_UINT(tsdb_series_memory(f.db), memory);
    checkpoint_and_restart(&f);
    EXPECT_UINT(tsdb_series_memory(f.db), memory);
    EXPECT(put(&f, "b 1 true", "5 7 0.25 true x\n") == ERR_FULL);
    fixture_close(&f);
}

TEST(definitions, reserved_table_ids_are_passed_over)
{
    struct fixture f = fixture_open_ordinary();
    EXPECT_OK(
        control_table(&f, (struct table_control){.action = CONTROL_RESERVE_TABLE_IDS, .count = 4}));
    EXPECT_UINT(f.results.items[0].rows, 3);
    EXPECT_OK(create_table(&f, "n"));
    EXPECT_UINT(table_named(&f, "n")->id, 7);
    fixture_close(&f);
}
