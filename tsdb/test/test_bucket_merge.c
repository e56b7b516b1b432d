/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/bucket_merge.h"

#include "testkit/test.h"

/* The own bucket has 5 rows and the strings a and b. The copied one has B and C. */
static void expect_merged(enum bucket_merge_rule rule, uint64_t row_count, const char *strings,
                          bool contributes)
{
    const struct rollup_measure last = {.function = MEASURE_LAST, .type = VALUE_STRING};
    struct rollup_measure measures[] = {last, last, last};
    const struct rollup_definition d = {.measures = measures, .measure_count = 3};
    const uint64_t own[] = {5, 1, 1, 'a', 1, 1, 'b', 0, 0, 0};
    const uint64_t copied[] = {row_count, 0, 0, 0, 1, 1, 'B', 1, 1, 'C'};
    struct bucket_words b = {0, copied, bytes_str("BC")};
    struct bucket_merge m = {.rule = rule};
    EXPECT(bucket_merge(&m, &d, (struct bucket_words){0, own, bytes_str("ab")}, &b) == contributes);
    EXPECT_UINT(b.words[0], row_count > 5 ? row_count : 5);
    EXPECT_UINT(b.words[6], row_count > 5 ? 'B' : 'b');
    EXPECT(bytes_equal(b.strings, bytes_str(strings)));
    bucket_merge_deinit(&m);
}

TEST(bucket_merge, a_whole_bucket_wins_only_with_more_rows)
{
    expect_merged(BUCKET_MERGE_WHOLE, 5, "ab", false);
    expect_merged(BUCKET_MERGE_WHOLE, 6, "BC", true);
}

TEST(bucket_merge, the_other_bucket_fills_the_measures_without_values)
{
    expect_merged(BUCKET_MERGE_BY_MEASURE, 4, "abC", true);
    expect_merged(BUCKET_MERGE_BY_MEASURE, 5, "abC", true);
    expect_merged(BUCKET_MERGE_BY_MEASURE, 6, "aBC", true);
}
