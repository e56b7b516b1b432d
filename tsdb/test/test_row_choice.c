/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/unordered/row_choice.h"

#include "tsdb/test/events_fixture.h"

TEST(row_choice, a_delete_hides_only_older_rows)
{
    struct fixture f = fixture_with_events(3000, 100);
    EXPECT_OK(delete_rows(&f, "host", "7", 0, 1000));
    EXPECT_UINT(compare_events(&f, events_query()).count, 2990);
    put_events(&f, 0, 100, 100);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(compare_events(&f, events_query()).count, 3090);
    fixture_close(&f);
}

TEST(row_choice, expired_rows_stay_hidden_without_their_series_and_the_retention)
{
    struct fixture f = fixture_open_events(NULL);
    put_events(&f, 0, 40, 20);
    EXPECT_OK(put_hosts_in(&f, "n", 0, 400, 1));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(compare_events(&f, events_query()).count, 40);
    EXPECT_OK(retain(&f, 86400000));
    expire(&f, UINT64_C(100) * 86400000);
    EXPECT_UINT(compare_events(&f, events_query()).count, 0);
    remove_empty_series(&f);
    EXPECT_OK(retain(&f, 0));
    put_events(&f, 0, 20, 20);
    EXPECT_UINT(compare_events(&f, events_query()).count, 20);
    fixture_close(&f);
}

TEST(row_choice, statistics_spare_the_columns_of_other_row_groups)
{
    struct fixture f = fixture_with_events(20000, 1);
    struct tsdb_query q = events_query();
    q.sieves = &(struct query_sieve){.integers = (const int64_t[]){-4, 20000}, .integer_count = 2};
    q.sieve_count = 1;
    EXPECT_UINT(scan_events(&f, q).count, 0);
    EXPECT(part_cache_size(f.db->column_cache) < LIMIT_BLOCK_ROWS_MAX);
    fixture_close(&f);
}
