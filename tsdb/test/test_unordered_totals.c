/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/unordered/unordered_totals.h"

#include "tsdb/test/events_fixture.h"

static struct tsdb_query sum_query(struct query_aggregate *sum)
{
    struct tsdb_query q = events_query();
    *sum = (struct query_aggregate){.function = AGGREGATE_SUM, .column = bytes_str("v")};
    q.partial = true;
    q.aggregates = sum;
    q.aggregate_count = 1;
    return q;
}

TEST(unordered_totals, a_sum_over_short_series_decodes_no_column)
{
    struct fixture f = fixture_with_events(9000, 300);
    struct query_aggregate sum;
    EXPECT_UINT(scan_events(&f, sum_query(&sum)).sum, 9000 * 8999 / 2);
    EXPECT(part_cache_size(f.db->column_cache) > 0);
    EXPECT(part_cache_size(f.db->column_cache) < 9000);
    fixture_close(&f);
}

TEST(unordered_totals, many_buckets_are_returned_in_several_rounds)
{
    struct fixture f = fixture_with_events(40000, 1);
    struct query_aggregate sum;
    struct tsdb_query q = sum_query(&sum);
    q.thread_count = SCAN_PARTITIONS_MAX;
    q.has_bucket = true;
    q.bucket.width = 1;
    EXPECT_UINT(compare_events(&f, q).count, 40000);
    fixture_close(&f);
}
