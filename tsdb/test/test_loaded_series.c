/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"

TEST(loaded_series, queries_stop_at_the_budget_and_deletes_and_retags_do_not)
{
    struct fixture f = open_ended(60, 0);
    tsdb_series_set_budget(f.db, 2000);
    struct buf request = {0};
    scan_of(&request, "m");
    wire_put_uint(&request, PB_SCAN_REQUEST_NEWEST, 1);
    EXPECT(strstr(scan_text(&f, buf_bytes(&request)), "select a shorter time range") != NULL);
    buf_deinit(&request);
    EXPECT_UINT(f.db->loaded_size, 0);
    EXPECT_UINT(count_lines(scan_between(&f, "h5", 0, 100)), 1);
    EXPECT_OK(set_tag(&f, "up", "true", "up", "false"));
    EXPECT_UINT(f.result.rows, 60);
    EXPECT_OK(delete_rows(&f, "up", "false", 0, 100));
    EXPECT_UINT(f.result.rows, 60);
    remove_empty_series(&f);
    EXPECT_UINT(count_all(&f), 0);
    EXPECT_UINT(count_ended_files(&f), 0);
    fixture_close(&f);
}
