/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/keep_fixture.h"

TEST(delete_rule, a_delete_by_tags_removes_whole_frozen_buckets)
{
    struct fixture f = open_keeping();
    (void)refresh(&f);
    expire(&f, 11000);
    EXPECT_OK(delete_rows(&f, "host", "a", 1, 1999));
    EXPECT_STR(content(&f, finest_level(&f)->id), KEPT_BUCKETS);
    EXPECT_OK(delete_rows(&f, "host", "a", 0, 1999));
    EXPECT_STR(content(&f, finest_level(&f)->id), "a 1000 1 4\na 9000 1 16\nb 0 1 8\n");
    fixture_close(&f);
}

TEST(delete_rule, a_purge_waits_for_the_history_and_keeps_it)
{
    struct fixture f = open_keeping();
    EXPECT(delete_rows(&f, NULL, NULL, INT64_MIN, 1500) == ERR_FULL);
    (void)refresh(&f);
    EXPECT_OK(delete_rows(&f, NULL, NULL, INT64_MIN, 1500));
    EXPECT_STR(content(&f, finest_level(&f)->id), KEPT_BUCKETS);
    fixture_close(&f);
}
