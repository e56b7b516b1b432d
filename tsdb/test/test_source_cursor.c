/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/unordered/source_cursor.h"

#include "tsdb/test/events_fixture.h"

TEST(source_cursor, cold_parts_are_read_only_if_they_may_have_first_rows)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = fixture_open_events(b);
    put_events(&f, 0, 500, 3);
    cool_all(&f, b);
    remove_cold_files(&f);
    REQUIRE(stage_at(&f, 0) == TIER_COLD);
    put_events(&f, 500, 510, 3);
    struct query_unordered newest = {.top = {.count = 2, .is_descending = true}};
    struct tsdb_query q = events_query();
    q.unordered = &newest;
    tier_bucket_set_down(b, true);
    struct scanned_events x = scan_events(&f, q);
    EXPECT_OK(x.code);
    EXPECT_UINT(x.sum, 508 + 509);
    tier_bucket_set_down(b, false);
    newest.top.count = 510;
    EXPECT(compare_events(&f, q).has_dictionary);
    EXPECT_UINT(compare_events(&f, events_query()).count, 510);
    fixture_close(&f);
    tier_bucket_close(b);
}
