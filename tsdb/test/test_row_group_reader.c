/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/row_group_reader.h"

#include "tsdb/test/events_fixture.h"

TEST(row_group_reader, the_second_scan_reads_no_file)
{
    struct fixture f = fixture_with_events(3000, 100);
    EXPECT(compare_events(&f, events_query()).disk_calls > 0);
    EXPECT_UINT(compare_events(&f, events_query()).disk_calls, 0);
    fixture_close(&f);
}

TEST(row_group_reader, a_cache_without_space_changes_no_result_and_a_failed_read_marks_the_part)
{
    struct fixture f = fixture_with_events(9000, 1);
    part_cache_close(f.db->column_cache);
    f.db->column_cache = part_cache_new(1024);
    EXPECT(compare_events(&f, events_query()).has_dictionary);
    fake_disk_fail_next(f.disk, FAKE_DISK_READ, ERR_IO);
    EXPECT(scan_events(&f, events_query()).code != ERR_OK);
    EXPECT(part_is_damaged(part_at(&f, 0)));
    fixture_close(&f);
}
