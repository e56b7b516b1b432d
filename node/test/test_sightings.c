/* SPDX-License-Identifier: Apache-2.0 */
#include "node/rules/sightings.h"
#include "testkit/test.h"

TEST(sightings, labels_stay_sorted_and_an_empty_value_removes_one)
{
    static const char *const pairs[] = {"z1", "x2", "y3", "x4", "y"};
    struct buf labels = {0};
    for (size_t i = 0; i < SQL_COUNT(pairs); i++) {
        labels_set(&labels, bytes_of(pairs[i], 1), bytes_str(pairs[i] + 1));
    }
    EXPECT(bytes_equal(buf_bytes(&labels), bytes_str("\1x\0014\1z\0011")));
    buf_deinit(&labels);
}

TEST(sightings, a_label_without_its_value_is_malformed)
{
    struct cursor in = cursor_of(bytes_str("\3\1x\5"));
    EXPECT_UINT(labels_read(&in).size, 0);
    EXPECT(in.bad);
}
