/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/series/series_growth.h"

#include "proto/transaction.h"
#include "testkit/test.h"
#include "tsdb/test/fixture_series.h"

static enum err_code commit_hosts(struct fixture *f, const char *const *tags, size_t count)
{
    struct buf body = {0};
    for (size_t i = 0; i < count; i++) {
        struct buf write = {0};
        make_write_request(&write, "m", tags[i], "1 1 - - -\n");
        transaction_put_step(&body, &(struct step){STEP_WRITE, buf_bytes(&write)});
        buf_deinit(&write);
    }
    enum err_code code = apply_body(f, COMMAND_TRANSACTION, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

TEST(series_growth, the_limit_of_a_table_counts_all_writes_of_a_transaction)
{
    struct fixture f = open_with_files("65536");
    EXPECT_OK(create_table(&f, "n"));
    EXPECT_OK(set_setting(&f, "ts.series.max_per_table", "4"));
    EXPECT_OK(put_hosts(&f, 0, 2, 1));
    EXPECT_ERR(commit_hosts(&f, (const char *[]){"a 1 -", "b 1 -", "c 1 -"}, 3), ERR_FULL);
    EXPECT(strstr(f.results.items[0].text, "ts.series.max_per_table") != NULL);
    EXPECT_OK(commit_hosts(&f, (const char *[]){"a 1 -", "b 1 -", "a 1 -"}, 3));
    EXPECT_ERR(put_hosts(&f, 2, 3, 1), ERR_FULL);
    EXPECT_OK(put_hosts(&f, 0, 2, 2));
    EXPECT_OK(put_hosts_in(&f, "n", 0, 4, 1));
    fixture_close(&f);
}
