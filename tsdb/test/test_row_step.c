/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/row_step.h"

#include "tsdb/test/fixture_steps.h"

TEST(row_step, an_update_cannot_move_a_row)
{
    struct fixture f = fixture_open_two();
    EXPECT_OK(put(&f, "a 1 -", "1 10\n"));
    EXPECT_ERR(change_rows(&f, "a 1 -", "1 10\n", "2 10\n"), ERR_INVALID);
    EXPECT_ERR(change_rows(&f, "a 1 -", "1 10\n", "1 10\n2 10\n"), ERR_INVALID);
    EXPECT_OK(change_rows(&f, "a 1 -", "1 10\n", "1 11\n"));
    EXPECT_STR(scan_all(&f), "a,1,- 1 11 - - -\n");
    fixture_close(&f);
}

TEST(row_step, its_rows_must_be_of_the_table_that_it_names)
{
    struct fixture f = fixture_open_two();
    struct buf request = {0};
    struct buf body = {0};
    struct buf steps = {0};
    make_write_request(&request, "m", "a 1 -", "1 10\n");
    row_change_put(&body, &(struct row_change){bytes_str("d"), bytes_str("n"), 1,
                                               .old_rows = buf_bytes(&request)});
    end_step(&steps, STEP_REMOVE_ROWS, &body);
    EXPECT_ERR(commit_steps(&f, &steps), ERR_INVALID);
    buf_deinit(&request);
    fixture_close(&f);
}
