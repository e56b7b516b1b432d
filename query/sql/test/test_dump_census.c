/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/dml/buckets/dump_census.h"

#include "testkit/test.h"

TEST(dump_census, only_a_whole_census_is_taken_from_its_record)
{
    static const uint8_t record[] = {0x43, [1] = 7, [9] = 8, [18] = 'G'};
    struct dump_census census;
    for (size_t size = 0; size < sizeof record - 1; size++) {
        EXPECT(dump_census_take(&census, bytes_of(record, size)).size == size);
    }
    EXPECT(bytes_equal(dump_census_take(&census, bytes_of(record, sizeof record)), bytes_str("G")));
    EXPECT(census.digests.are_known);
    EXPECT(census.digests.moved_rows == 7);
    EXPECT(census.digests.finer == 8);
    EXPECT(dump_census_take(&census, bytes_str("G")).size == 1);
    EXPECT(!census.digests.are_known);
}
