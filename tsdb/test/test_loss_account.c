/* SPDX-License-Identifier: Apache-2.0 */
/* What an applied write adds to the write account. */
#include "tsdb/apply/loss_account.h"

#include "tsdb/test/fixture.h"

TEST(loss_account, an_expired_row_counts_under_no_other_reason)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(retain(&f, 1000));
    EXPECT_OK(put(&f, "a 1 true", "5 1 1 true x"));
    expire(&f, 1010);
    EXPECT_OK(put(&f, "a 1 true",
                  "9 1 1 true x\n9 2 1 true x\n31535999999 1 1 true x\n31536000000 1 1 true "
                  "x\n31536000000 1 1 true y"));
    struct catalog *c = tsdb_catalog(f.db);
    struct write_tally t = {0};
    loss_account_tally(&f.results.items[0].losses, c, bytes_str(""), &t);
    EXPECT_UINT(write_tally_total(&t, WRITE_REASON_EXPIRED), 2);
    EXPECT_UINT(write_tally_total(&t, WRITE_REASON_TIME_IN_1970), 1);
    EXPECT_UINT(write_tally_total(&t, WRITE_REASON_REPLACED), 1);
    EXPECT_STR(t.items[0].table, "m");
    write_tally_deinit(&t);
    catalog_unref(c);
    fixture_close(&f);
}
