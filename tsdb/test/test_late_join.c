/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/keep_fixture.h"

/* The frozen bucket has the value 1 at the time 5, and 2 at 15. */
TEST(late_join, only_rows_within_the_span_of_a_bucket_are_in_doubt)
{
    static const struct {
        int rows[3][2]; /* time and value */
        const char *written;
        const char *copied;
        size_t gap_count;
    } cases[] = {
        {{{4, 10}, {16, 20}}, "a 0 4 33\n", "a 0 4 33\n", 0},
        {{{5, 1}, {15, 2}, {16, 20}}, "a 0 3 23\n", "a 0 3 23\n", 0},
        {{{10, 10}}, "a 0 3 13\n", "a 0 2 3\n", 1},
        {{{15, 2}}, "a 0 2 3\n", "a 0 2 3\n", 1},
        {{{5, 10}, {15, 20}}, "a 0 2 30\n", "a 0 2 3\n", 1},
        {{{5, 1}, {10, 10}, {15, 2}}, "a 0 3 13\n", "a 0 3 13\n", 1},
    };
    for (size_t i = 0; i < 2 * (sizeof cases / sizeof cases[0]); i++) {
        bool copies = i % 2 == 1;
        struct fixture f = open_extended(CLUSTER_VERSION_6);
        uint64_t id = finest_level(&f)->id;
        for (size_t k = 0; k < 3 && cases[i / 2].rows[k][0] != 0; k++) {
            put_value(&f, "a", cases[i / 2].rows[k][0], cases[i / 2].rows[k][1]);
        }
        struct rollup_use use = {0};
        EXPECT_CONTAINS(buckets_of(&f, bucket_query(1000, id), &use), cases[i / 2].written);
        EXPECT(use.has_doubts == (cases[i / 2].gap_count > 0));
        EXPECT_OK(ask_view(&f, "m", copies ? ROLLUP_ABSORB_COPIES : ROLLUP_ABSORB, 0, INT64_MAX));
        (void)refresh(&f);
        EXPECT(rollup_first_late(state_of(&f, id)) == INT64_MAX);
        EXPECT_CONTAINS(content(&f, id), copies ? cases[i / 2].copied : cases[i / 2].written);
        EXPECT_UINT(state_of(&f, id)->coverage.count, copies ? 0 : cases[i / 2].gap_count);
        fixture_close(&f);
    }
}
