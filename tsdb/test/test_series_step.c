/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_steps.h"
#include "tsdb/transaction/series_step.h"

TEST(series_step, each_series_keeps_the_latest_end_that_is_given_for_it)
{
    struct fixture f = fixture_open_two();
    EXPECT_OK(put(&f, "a 1 -", "1 1\n2 2\n3 3\n"));
    EXPECT_OK(put(&f, "b 1 -", "1 1\n2 2\n3 3\n"));
    EXPECT_OK(put(&f, "c 1 -", "1 1\n"));
    struct buf body = {0};
    struct buf lasts = {0};
    struct buf steps = {0};
    for (const char *at = "b1a1z3a2"; *at != '\0'; at += 2) {
        put_series_change(&body, (const char[]){at[0], '\0'}, 1, 3);
        buf_put_u64(&lasts, (uint64_t)(at[1] - '0'));
    }
    transaction_put_change(
        &body, &(struct series_change){.first = 1, .last = 3, .lasts = buf_bytes(&lasts)});
    end_step(&steps, STEP_DELETE, &body);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_STR(scan_all(&f),
               "a,1,- 3 3 - - -\nb,1,- 2 2 - - -\nb,1,- 3 3 - - -\nc,1,- 1 1 - - -\n");
    buf_deinit(&lasts);
    fixture_close(&f);
}

TEST(series_step, a_step_for_a_table_that_was_created_again_is_refused)
{
    struct fixture f = fixture_open_two();
    struct buf body = {0};
    struct buf steps = {0};
    EXPECT_OK(drop_table(&f, "m"));
    EXPECT_OK(create_table(&f, "m"));
    transaction_put_change(&body, &(struct series_change){.database = bytes_str("d"),
                                                          .table = bytes_str("m"),
                                                          .table_id = 1,
                                                          .all_series = true});
    end_step(&steps, STEP_DELETE, &body);
    EXPECT_ERR(commit_steps(&f, &steps), ERR_STATE);
    fixture_close(&f);
}
