/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/unordered/source_list.h"

#include "tsdb/test/events_fixture.h"

TEST(source_list, few_rows_and_few_short_series_are_read_by_series)
{
    struct fixture f = fixture_with_events(1000, 100);
    struct tsdb_query q = events_query();
    EXPECT(compare_events(&f, q).has_dictionary);
    q.rows_min = 1001;
    EXPECT(!compare_events(&f, q).has_dictionary);
    const struct bytes host = bytes_str("7");
    q = events_query();
    q.tag_filters = &(struct query_tag_filter){bytes_str("host"), &host, 1};
    q.tag_filter_count = 1;
    EXPECT(!compare_events(&f, q).has_dictionary);
    fixture_close(&f);
}

TEST(source_list, the_windows_of_memory_have_each_row_once)
{
    struct fixture f = fixture_with_events(10, 2);
    put_events(&f, 10, 9000, 2);
    for (int down = 0; down < 2; down++) {
        struct tsdb_query q = events_query();
        q.unordered = &(struct query_unordered){.top = {9000, 0, down == 1}};
        EXPECT_UINT(compare_events(&f, q).count, 9000);
    }
    fixture_close(&f);
}
