/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/vacuum/vacuum_plan.h"

#include "tsdb/test/fixture_vacuum.h"

static void put_part(struct fixture *f, const char *rows)
{
    EXPECT_OK(put(f, "a 1 -", rows));
    EXPECT_OK(checkpoint(f, NULL));
}

TEST(vacuum_plan, only_parts_with_dead_rows_are_rewritten)
{
    struct fixture f = fixture_open_two();
    put_part(&f, "1 1\n2 2\n");
    put_part(&f, "3 3\n4 4\n");
    EXPECT_UINT(run_vacuum(&f, false), 0);
    EXPECT_OK(change_rows(&f, "a 1 -", "3 3\n", NULL));
    EXPECT_UINT(run_vacuum(&f, false), 1);
    EXPECT_UINT(stored_rows(&f), 3);
    EXPECT_UINT(run_vacuum(&f, true), 2);
    fixture_close(&f);
}

TEST(vacuum_plan, rows_that_a_write_has_replaced_are_removed)
{
    struct fixture f = fixture_open_two();
    put_part(&f, "1 1\n2 2\n");
    put_part(&f, "3 3\n");
    EXPECT_OK(put(&f, "a 1 -", "1 10\n"));
    (void)run_vacuum(&f, false);
    EXPECT_UINT(stored_rows(&f), 3);
    EXPECT_STR(scan_all(&f), "a,1,- 1 10 - - -\na,1,- 2 2 - - -\na,1,- 3 3 - - -\n");
    fixture_close(&f);
}

TEST(vacuum_plan, expired_rows_are_removed)
{
    struct fixture f = fixture_open_two();
    put_part(&f, "1 1\n50000 2\n50001 3\n");
    EXPECT_OK(retain(&f, 10000));
    expire(&f, 20000);
    EXPECT_UINT(run_vacuum(&f, false), 1);
    EXPECT_UINT(stored_rows(&f), 2);
    fixture_close(&f);
}
