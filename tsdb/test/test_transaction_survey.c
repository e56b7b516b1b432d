/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/transaction_survey.h"

#include "tsdb/test/fixture_steps.h"

TEST(transaction_survey, a_row_that_is_updated_twice_is_stored_once_under_the_rule_discard)
{
    struct fixture f = fixture_open_two();
    struct buf steps = {0};
    EXPECT_OK(set_setting(&f, "ts.dedup.rule", "discard"));
    EXPECT_OK(checkpoint(&f, NULL));
    step_write(&steps, "m", "a 1 -", "1 1\n2 2\n3 3\n");
    step_rows(&steps, "a 1 -", "2 2\n", "2 20\n");
    step_rows(&steps, "a 1 -", "2 20\n", "2 21\n");
    step_rows(&steps, "a 1 -", "3 3\n", NULL);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_STR(scan_all(&f), "a,1,- 1 1 - - -\na,1,- 2 21 - - -\n");
    fixture_close(&f);
}

TEST(transaction_survey, a_reservation_of_an_id_changes_nothing)
{
    struct fixture f = fixture_open_two();
    struct buf steps = {0};
    transaction_put_stamp(&steps, &(struct stamp){.begins = true});
    EXPECT_OK(commit_steps(&f, &steps));
    step_write(&steps, "m", "a 1 -", "1 1\n");
    transaction_put_stamp(&steps, &(struct stamp){.begins = true});
    EXPECT_ERR(commit_steps(&f, &steps), ERR_INVALID);
    fixture_close(&f);
}
