/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/series/series_removal.h"

#include "testkit/test.h"
#include "tsdb/test/fixture_series.h"

/* Hosts h0, h1 and h2 have no rows, and h3 has one. 'body' removes the three. */
static struct fixture open_emptied(struct buf *body)
{
    struct fixture f = open_with_files("65536");
    EXPECT_OK(put_hosts(&f, 0, 3, 1));
    EXPECT_OK(put_hosts(&f, 3, 4, 2));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(delete_rows(&f, NULL, NULL, 1, 2));
    make_removal(&f, body);
    return f;
}

TEST(series_removal, a_removed_series_comes_back_with_a_new_id_and_new_tags)
{
    struct buf body = {0};
    struct fixture f = open_emptied(&body);
    checkpoint_with(&f, &body);
    EXPECT_UINT(f.db->series_count, 1);
    EXPECT_OK(put(&f, "h1 1 false", "1 7 - - -\n"));
    EXPECT_UINT(f.db->series_id_next, 6);
    EXPECT_STR(scan_all(&f), "h3,0,true 2 3 - - -\nh1,1,false 1 7 - - -\n");
    EXPECT_OK(checkpoint(&f, NULL));
    expect_same_after_restart(&f);
    buf_deinit(&body);
    fixture_close(&f);
}

TEST(series_removal, a_series_that_was_written_after_the_search_stays)
{
    struct buf body = {0};
    struct fixture f = open_emptied(&body);
    EXPECT_OK(put_hosts(&f, 1, 2, 5));
    checkpoint_with(&f, &body);
    EXPECT_UINT(f.db->series_count, 2);
    EXPECT_STR(scan_all(&f), "h1,1,true 5 1 - - -\nh3,0,true 2 3 - - -\n");
    buf_deinit(&body);
    fixture_close(&f);
}

TEST(series_removal, a_list_from_before_another_checkpoint_removes_nothing)
{
    struct buf body = {0};
    struct fixture f = open_emptied(&body);
    EXPECT_OK(put_hosts(&f, 1, 2, 5));
    EXPECT_OK(checkpoint(&f, NULL));
    checkpoint_with(&f, &body);
    EXPECT_UINT(f.db->series_count, 4);
    buf_deinit(&body);
    fixture_close(&f);
}

TEST(series_removal, a_list_after_a_gap_in_the_log_removes_nothing)
{
    struct buf body = {0};
    struct fixture f = open_emptied(&body);
    tsdb_expect_gaps(f.db, f.index + 1);
    checkpoint_with(&f, &body);
    EXPECT_UINT(f.db->series_count, 4);
    buf_deinit(&body);
    fixture_close(&f);
}

TEST(series_removal, an_older_view_keeps_the_series_and_their_rows)
{
    struct fixture f = open_with_files("2");
    struct buf request = {0};
    struct scan_totals totals;
    EXPECT_OK(put_hosts(&f, 0, 5, 1));
    struct tsdb_view *before = tsdb_view_pin(f.db);
    EXPECT_OK(delete_rows(&f, NULL, NULL, 0, 2));
    remove_empty_series(&f);
    EXPECT_UINT(f.db->series_count, 0);
    scan_of(&request, "m");
    EXPECT_OK(scan_view(&f, before, buf_bytes(&request), LIMIT_MIB, &totals));
    EXPECT_UINT(totals.rows, 5);
    tsdb_view_unpin(before);
    buf_deinit(&request);
    fixture_close(&f);
}

TEST(series_removal, a_list_ends_at_its_size_limit)
{
    const uint64_t ids[] = {3, 4, 5, 9, 20};
    struct buf list = {0};
    series_removal_put_table(&list, 7, ids, 5, 4);
    EXPECT(bytes_equal(buf_bytes(&list), bytes_of((const uint8_t[]){7, 2, 3, 3, 3, 1}, 6)));
    buf_deinit(&list);
}
