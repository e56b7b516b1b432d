/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_steps.h"

static enum err_code commit_tag(struct fixture *f, const char *tag, const char *value)
{
    struct buf steps = {0};
    step_tag(&steps, "a", tag, value);
    return commit_steps(f, &steps);
}

TEST(tag_values, only_a_valid_value_of_a_tag_that_is_not_primary_is_taken)
{
    struct fixture f = fixture_open_two();
    EXPECT_OK(put(&f, "a 1 -", "1 10 - - -\n"));
    EXPECT_ERR(commit_tag(&f, "host", "b"), ERR_INVALID);
    EXPECT_ERR(commit_tag(&f, "up", "perhaps"), ERR_INVALID);
    EXPECT_ERR(commit_tag(&f, "missing", "true"), ERR_NOT_FOUND);
    EXPECT_OK(commit_tag(&f, "up", "true"));
    EXPECT_STR(scan_all(&f), "a,1,true 1 10 - - -\n");
    EXPECT_OK(commit_tag(&f, "up", "-"));
    EXPECT_STR(scan_all(&f), "a,1,- 1 10 - - -\n");
    fixture_close(&f);
}
